package attacker

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"io"
	"mime/quotedprintable"
	"net"
	"net/http"
	"net/http/httptest"
	"net/textproto"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
)

// This file has the services that the server calls: an SMTP server, a push gateway and an identity provider.

// mailServer is an SMTP server. It discards emails without a link or a code, such as notifications.
type mailServer struct {
	port int

	mu      sync.Mutex
	inboxes map[string]chan email // by domain
}

// email holds the recipient of an email, and the ID of its link or its one-time code.
type email struct{ to, secret string }

var emailSecret = regexp.MustCompile(`(?:suspendedId=|one-time code: )([^&\s]+)`)

func startMailServer(t *testing.T) *mailServer {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { listener.Close() })
	m := &mailServer{port: listener.Addr().(*net.TCPAddr).Port, inboxes: map[string]chan email{}}
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go m.serve(textproto.NewConn(conn))
		}
	}()
	return m
}

func (m *mailServer) serve(conn *textproto.Conn) {
	defer conn.Close()
	to := ""
	for reply := "220 ready"; conn.PrintfLine("%s", reply) == nil; reply = "250 OK" {
		line, err := conn.ReadLine()
		switch {
		case err != nil:
			return
		case line == "QUIT":
			conn.PrintfLine("221 bye")
			return
		case strings.HasPrefix(line, "RCPT TO:"):
			to = strings.Trim(strings.TrimPrefix(line, "RCPT TO:"), "<>")
		case line == "DATA":
			conn.PrintfLine("354 continue")
			raw, _ := conn.ReadDotBytes()
			_, body, _ := strings.Cut(string(raw), "\n\n")
			text, _ := io.ReadAll(quotedprintable.NewReader(strings.NewReader(body)))
			if found := emailSecret.FindSubmatch(text); found != nil {
				_, domain, _ := strings.Cut(to, "@")
				m.openInbox(domain) <- email{to, string(found[1])}
			}
		}
	}
}

// openInbox returns the channel that receives the emails for all addresses of a domain.
func (m *mailServer) openInbox(domain string) chan email {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.inboxes[domain] == nil {
		m.inboxes[domain] = make(chan email, 8)
	}
	return m.inboxes[domain]
}

// pushGateway receives push notifications.
type pushGateway struct {
	url    string
	latest sync.Map // of pushMessage, by user
}

type pushMessage struct{ User, ID, Message string }

func startPushGateway(t *testing.T) *pushGateway {
	g := new(pushGateway)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var m pushMessage
		if err := json.NewDecoder(r.Body).Decode(&m); err != nil {
			t.Errorf("push notification: %v", err)
		}
		g.latest.Store(m.User, m)
	}))
	t.Cleanup(server.Close)
	g.url = server.URL
	return g
}

// takeMessage returns the notification that a user was sent since the last call, or nil.
func (g *pushGateway) takeMessage(user string) *pushMessage {
	if m, found := g.latest.LoadAndDelete(user); found {
		return new(m.(pushMessage))
	}
	return nil
}

const providerClient = "sojourn"

// startIdentityProvider starts an OpenID provider and returns its issuer. Its authorization codes are
// the claims to sign, URL-encoded, so that clients need not visit it.
func startIdentityProvider(t *testing.T) (issuer string) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: key}, nil)
	must(t, err)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		self := "http://" + r.Host
		w.Header().Set("Content-Type", "application/json")
		switch r.URL.Path {
		case "/keys":
			w.Write(encodeJSON(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: key.Public(), Algorithm: "ES256", Use: "sig"}}}))
		case "/token":
			claims, _ := url.ParseQuery(r.FormValue("code"))
			token, err := jwt.Signed(signer).Claims(object{
				"iss": self, "aud": providerClient, "iat": time.Now().Unix(), "exp": time.Now().Add(time.Hour).Unix(),
				"sub": claims.Get("sub"), "nonce": claims.Get("nonce"), "email": claims.Get("email"), "email_verified": true,
				"groups": claims["groups"], "given_name": "Kim", "family_name": "Lee",
			}).Serialize()
			if err != nil {
				t.Errorf("sign an ID token: %v", err)
			}
			w.Write(encodeJSON(object{"access_token": "unused", "token_type": "Bearer", "id_token": token}))
		default:
			w.Write(encodeJSON(object{"issuer": self, "authorization_endpoint": self + "/authorize", "token_endpoint": self + "/token", "jwks_uri": self + "/keys"}))
		}
	}))
	t.Cleanup(server.Close)
	return server.URL
}
