package smtp_test

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"sojourn/internal/mail/smtp"
)

// tokenEndpoint is an OAuth token endpoint without a socket. Its first token is t1, its second t2.
type tokenEndpoint struct {
	mu       sync.Mutex
	requests []url.Values
	// refusal, if not empty, is the body of a response with status 401.
	refusal string
}

func (e *tokenEndpoint) RoundTrip(r *http.Request) (*http.Response, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	r.ParseForm()
	e.requests = append(e.requests, r.PostForm)
	status, body := http.StatusOK, fmt.Sprintf(`{"access_token":"t%d","refresh_token":"r%[1]d","expires_in":1200}`, len(e.requests))
	if e.refusal != "" {
		status, body = http.StatusUnauthorized, e.refusal
	}
	return &http.Response{StatusCode: status, Header: http.Header{"Content-Type": {"application/json"}}, Body: io.NopCloser(strings.NewReader(body))}, nil
}

// sent returns the values of a parameter in all requests.
func (e *tokenEndpoint) sent(parameter string) (values []string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, form := range e.requests {
		values = append(values, form.Get(parameter))
	}
	return values
}

// newOAuthServer returns an SMTP server that accepts one access token, and the settings for using it.
func newOAuthServer(t *testing.T, accepted string, endpoint *tokenEndpoint, refreshToken string) (*server, func(*smtp.Config)) {
	security, authorities := certificate(t)
	server := newServer(t, func(s *server) {
		s.tls, s.offers, s.user = security, "AUTH LOGIN XOAUTH2", "user=robot\x01auth=Bearer "+accepted+"\x01\x01"
	})
	return server, func(c *smtp.Config) {
		c.TLS, c.RootCAs, c.User = smtp.StartTLS, authorities, "robot"
		c.OAuth = &smtp.OAuth{
			TokenURL: "https://127.0.0.1/token", ClientID: "app", Scope: "mail", Transport: endpoint,
			ReadSecrets: func() (string, string, error) { return "client-s3cret", refreshToken, nil },
		}
	}
}

func TestOAuth(t *testing.T) {
	inBubble(t, "a token is reused until it expires", func(t *testing.T) {
		endpoint := new(tokenEndpoint)
		server, configure := newOAuthServer(t, "t1", endpoint, "")
		sender, _ := newSender(t, server, configure)
		for i := range 6 {
			send(t, sender, message(fmt.Sprint("a", i)))
		}
		waitFor(t, func() bool { return sender.Metrics().Sent == 6 })
		if got := fmt.Sprint(endpoint.sent("grant_type"), endpoint.sent("scope"), endpoint.sent("client_secret")); got != "[client_credentials] [mail] [client-s3cret]" {
			t.Errorf("the token requests had %s", got)
		}
		time.Sleep(20 * time.Minute)
		send(t, sender, message("b"))
		waitFor(t, func() bool { return len(endpoint.sent("scope")) == 2 })
	})
	inBubble(t, "a rejected token is replaced, with the rotated refresh token", func(t *testing.T) {
		endpoint := new(tokenEndpoint)
		server, configure := newOAuthServer(t, "t2", endpoint, "r0")
		sender, out := newSender(t, server, configure)
		send(t, sender, message("a"))
		time.Sleep(10 * time.Minute) // in simulated time, and before the first token expires
		if got := fmt.Sprint(endpoint.sent("refresh_token")); got != "[r0 r1]" || sender.Metrics().Sent != 1 || !strings.Contains(out.String(), "may send as mail.user") {
			t.Errorf("the refresh tokens were %s, and the log has %s", got, out)
		}
	})
	inBubble(t, "the token endpoint's reason is logged", func(t *testing.T) {
		endpoint := &tokenEndpoint{refusal: `{"error":"invalid_client","error_description":"AADSTS7000222: client-s3cret has expired."}`}
		server, configure := newOAuthServer(t, "t1", endpoint, "")
		sender, out := newSender(t, server, configure)
		send(t, sender, message("a"))
		waitFor(t, func() bool { return strings.Contains(out.String(), "will retry") })
		if text := out.String(); !strings.Contains(text, "level=ERROR") || !strings.Contains(text, "AADSTS7000222: [redacted] has expired.): check mail.oauthClientID") {
			t.Errorf("the log has %s", text)
		}
	})
}

func TestProbeAuthenticatesWithOAuth(t *testing.T) {
	for accepted, want := range map[string]string{"t1": "<nil>", "another": "refused with code 535"} {
		inBubble(t, accepted, func(t *testing.T) {
			server, configure := newOAuthServer(t, accepted, new(tokenEndpoint), "")
			c := smtp.Config{Host: "127.0.0.1", From: "a@b.example", Dial: server.dial}
			configure(&c)
			if err := smtp.Probe(t.Context(), c); !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("got %v, want %s", err, want)
			}
		})
	}
}

func TestDisabledPasswordsPointToOAuth(t *testing.T) {
	security, authorities := certificate(t)
	inBubble(t, "Microsoft 365", func(t *testing.T) {
		server := newServer(t, func(s *server) {
			s.tls, s.user = security, "robot s3cret"
			s.quirk = func(verb, _ string) string {
				return map[string]string{"AUTH": "550 5.7.30 Basic authentication is not supported for Client Submission."}[verb]
			}
		})
		sender, out := newSender(t, server, withRobotAuth(authorities))
		send(t, sender, message("a"))
		waitFor(t, func() bool { return strings.Contains(out.String(), "mail.oauthClientID") })
	})
}
