package daemon

import (
	"fmt"
	"io"
	"mime/quotedprintable"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"sojourn/cmd/internal/config"
	"sojourn/internal/testenv"
	"sojourn/internal/users/identity"
)

const (
	secondNodeID = "5e771265-0000-4000-8000-000000000031"
	thirdNodeID  = "5e771265-0000-4000-8000-000000000032"
	lastNodeID   = "5e771265-0000-4000-8000-000000000033"
)

// addOTPJourney stores a journey that sends a one-time code, and logs in the user who enters it.
func (s *testServer) addOTPJourney(name, sender, settings string) {
	s.t.Helper()
	s.putNode(usernameNodeID, "UsernameCollectorNode", "{}")
	s.putNode(secondNodeID, "OneTimePasswordGeneratorNode", "{}")
	s.putNode(thirdNodeID, sender, settings)
	s.putNode(lastNodeID, "OneTimePasswordCollectorDecisionNode", "{}")
	s.putJourney(name, `{"entryNodeId":"`+usernameNodeID+`","nodes":{
		"`+usernameNodeID+`":{"nodeType":"UsernameCollectorNode","displayName":"Name","connections":{"outcome":"`+secondNodeID+`"}},
		"`+secondNodeID+`":{"nodeType":"OneTimePasswordGeneratorNode","displayName":"Code","connections":{"outcome":"`+thirdNodeID+`"}},
		"`+thirdNodeID+`":{"nodeType":"`+sender+`","displayName":"Send","connections":{"outcome":"`+lastNodeID+`"}},
		"`+lastNodeID+`":{"nodeType":"OneTimePasswordCollectorDecisionNode","displayName":"Prove","connections":{"true":"`+success+`","false":"`+failure+`"}}}}`)
}

// nextCode returns the one-time code in the next email, which must have the given sender.
func (p *fakeSMTPServer) nextCode(t *testing.T, from string) string {
	t.Helper()
	head, text, _ := strings.Cut(<-p.emails, "\r\n\r\n")
	body, err := io.ReadAll(quotedprintable.NewReader(strings.NewReader(text)))
	code := regexp.MustCompile(`\b\d{8}\b`).FindString(string(body))
	if err != nil || code == "" || !strings.Contains(head, "From: <"+from+">") {
		t.Fatalf("%v: %s\n%s", err, head, body)
	}
	return code
}

// A one-time code is sent through the deployment's SMTP server, or through the journey's own server if the
// operator has allowed it. A user without an email address is still asked for the code.
func TestOneTimeCodeByEmail(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	theirs := newFakeSMTPServer(t)
	s := newTestServer(t, func(c *config.Config) { c.Scripts.Hosts = []string{fmt.Sprintf("127.0.0.1:%d", theirs.port())} })
	own := func(port int) string {
		return fmt.Sprintf(`{"hostName":"127.0.0.1","hostPort":%d,"sslOption":"NON_SSL","fromEmailAddress":"codes@example.org"}`, port)
	}
	for name, tt := range map[string]struct {
		settings, from string
		to             *fakeSMTPServer
	}{
		"Ours":     {`{}`, "a@example.com", s.emails},
		"Theirs":   {own(theirs.port()), "codes@example.org", theirs},
		"Unlisted": {own(theirs.port() - 1), "a@example.com", s.emails},
	} {
		s.addOTPJourney(name, "OneTimePasswordSmtpSenderNode", tt.settings)
		asked := s.reply(s.begin(name), s.demo.User)
		code := tt.to.nextCode(t, tt.from)
		if a := s.reply(asked, code); a.status != http.StatusOK || a.field(t, "tokenId") == "" {
			t.Errorf("%s: %d %s", name, a.status, a.text)
		}
		nobody := s.reply(s.begin(name), "nobody")
		if a, b := asked.field(t, "callbacks"), nobody.field(t, "callbacks"); a != b {
			t.Errorf("%s: an existing user gets the callbacks %s, but an unknown user gets %s", name, a, b)
		}
		if a := s.reply(nobody, "00000000"); a.status != http.StatusUnauthorized {
			t.Errorf("%s: an unknown user got %d %s, want 401", name, a.status, a.text)
		}
	}
}

// A realm's webhook serves as the SMS gateway, with an API key from the operator's values directory.
func TestCodeByWebhook(t *testing.T) {
	t.Parallel()
	received := make(chan string, 10)
	gateway := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		received <- r.Header.Get("Authorization") + " " + string(body)
	}))
	defer gateway.Close()
	values := t.TempDir()
	if err := os.WriteFile(filepath.Join(values, "esv.texts.key"), []byte("s3cret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	s := newTestServer(t, func(c *config.Config) {
		c.Webhooks.Hosts, c.Scripts.Values = []string{strings.TrimPrefix(gateway.URL, "http://")}, values
	})
	s.user(func(who *identity.Identity) {
		who.Attributes = map[string][]string{"telephoneNumber": {"+1 555 010-9999"}}
	})
	s.addOTPJourney("Texted", "OneTimePasswordSmsSenderNode", `{"smsGatewayImplementationClass":"texts"}`)
	if a := s.reply(s.begin("Texted"), s.demo.User); a.status != http.StatusUnauthorized {
		t.Errorf("without the webhook: %d %s", a.status, a.text)
	}
	hook := s.do(http.MethodPut, alphaPath+"/realm-config/webhooks/texts",
		`{"url":"`+gateway.URL+`","body":"{\"to\":\"${to}\",\"text\":\"${text}\"}","headers":{"Authorization":"Key &{esv.texts.key}"}}`, s.operatorHeader()...)
	if hook.status != http.StatusCreated {
		t.Fatalf("%d %s", hook.status, hook.text)
	}
	asked := s.reply(s.begin("Texted"), s.demo.User)
	text := <-received
	code, said := strings.CutPrefix(text, `Key s3cret {"to":"+15550109999","text":"Your one-time code: `)
	if a := s.reply(asked, strings.TrimSuffix(code, `"}`)); !said || a.status != http.StatusOK {
		t.Errorf("the gateway received %s, and the login returned %d %s", text, a.status, a.text)
	}
}

// Nodes can call the servers that the operator has allowed, to check whether a password appears in data breaches
// or to send a journey's own REST requests.
func TestNodesCallAllowedExternalServers(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	asked := make(chan string, 10)
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		asked <- r.Method + " " + r.URL.Path + " " + string(body)
		switch r.URL.Path {
		case "/range/5BAA6": // the SHA-1 prefix of "password"
			_, _ = io.WriteString(w, "1D72CD07550416C216D8AD296BF5C0AE8E0:10\r\n1E4C9B93F3F0682250B6CF8331B7EE68FD8:9545824")
		case "/people":
			_, _ = io.WriteString(w, `{"tier":"gold"}`)
		}
	}))
	defer other.Close()
	s := newTestServer(t, func(c *config.Config) { c.Scripts.Hosts = []string{strings.TrimPrefix(other.URL, "http://")} })
	const leaked, people = secondNodeID, thirdNodeID
	s.putNode(usernameNodeID, "UsernameCollectorNode", "{}")
	s.putNode(lastNodeID, "PasswordCollectorNode", "{}")
	s.putNode(leaked, "HaveIBeenPwnedPasswordNode", `{"url":"`+other.URL+`/range/"}`)
	rest := func(url string) {
		s.putNode(people, "RESTNode", `{"restURL":"`+url+`/people","requestMode":"POST","payload":"{\"name\":\"${username}\"}","responseCodes":["404"],"jpToOutcomeMapper":{"Gold":"$.[?(@.tier == 'gold')]"}}`)
		s.putJourney("Asking", `{"entryNodeId":"`+usernameNodeID+`","nodes":{
			"`+usernameNodeID+`":{"nodeType":"UsernameCollectorNode","displayName":"Name","connections":{"outcome":"`+lastNodeID+`"}},
			"`+lastNodeID+`":{"nodeType":"PasswordCollectorNode","displayName":"Password","connections":{"outcome":"`+leaked+`"}},
			"`+leaked+`":{"nodeType":"HaveIBeenPwnedPasswordNode","displayName":"Leaked","connections":{"true":"`+failure+`","false":"`+people+`"}},
			"`+people+`":{"nodeType":"RESTNode","displayName":"People","connections":{"Gold":"`+success+`","404":"`+failure+`","NOMATCHRESPONSE":"`+failure+`","ERROR":"`+failure+`"}}}}`)
	}
	enter := func(password string) int {
		return s.reply(s.reply(s.begin("Asking"), s.demo.User), password).status
	}
	rest(other.URL)
	if status := enter("password"); status != http.StatusUnauthorized || <-asked != "GET /range/5BAA6 " {
		t.Errorf("with a breached password: %d", status)
	}
	if status := enter("none of them"); status != http.StatusOK || !strings.HasPrefix(<-asked, "GET /range/") || <-asked != `POST /people {"name":"`+s.demo.User+`"}` {
		t.Errorf("with a password that is not breached: %d", status)
	}
	rest("https://unlisted.example")
	if status := enter("none of them"); status != http.StatusUnauthorized || len(asked) != 1 {
		t.Errorf("with a server that is not listed: %d", status)
	}
	if why := s.latestLogin().Reason; !strings.Contains(why, "unlisted.example") {
		t.Errorf("the login history has the reason %q, want it to name the server", why)
	}
}
