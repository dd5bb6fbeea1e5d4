package daemon

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/cmd/internal/builtin"
	"sojourn/cmd/internal/config"
	"sojourn/http/client"
	"sojourn/http/logbook"
	"sojourn/http/manage/journeys"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
	"sojourn/internal/users/password"
)

// sandboxJourneys are formatted with the port of a server that must receive nothing.
const sandboxJourneys = `
journeys:
  Login:
    nodes:
      Sign in: {type: PageNode, nodes: [UsernameCollectorNode, PasswordCollectorNode], then: Check}
      Check: {type: DataStoreDecisionNode, then: {true: success, false: failure}}
  Effects:
    nodes:
      Script:
        type: ScriptedDecisionNode
        outcomes: [done]
        script: |
          nodeState.putShared('username', 'plain')
          nodeState.putShared('value', 'is ' + systemEnv.getProperty('esv.key') + ' &{esv.key|unset}')
          try { logger.error(secrets.getGenericSecret('esv.key').getAsUtf8()) } catch (e) {}
          httpClient.send('http://127.0.0.1:%[1]d/', {method: 'POST'}).get()
          action.goTo('done')
        then: Call
      Call: {type: RESTNode, restURL: "http://127.0.0.1:%[1]d/&{esv.key|unset}", headersMap: {Authorization: real-header}, then: {else: Code}}
      Code: {type: OneTimePasswordGeneratorNode, then: Email}
      Email: {type: OneTimePasswordSmtpSenderNode, hostName: 127.0.0.1, hostPort: %[1]d, fromEmailAddress: a@example.com, password: real-password, then: Lock}
      Lock: {type: AccountLockoutNode, lockAction: LOCK, then: failure}
  Social:
    nodes:
      Provider: {type: SelectIdPNode, then: {else: success}}
  Loop: # inside a built-in function, which only killing a worker process can stop
    nodes:
      Script: {type: ScriptedDecisionNode, outcomes: [done], script: "new Array(4294967295).indexOf(1)", then: success}
  Allocate: # in large steps, because a script that computes for long gets no CPU on a busy machine
    nodes:
      Script: {type: ScriptedDecisionNode, outcomes: [done], script: "var a = []; for (;;) a.push(new ArrayBuffer(1 << 30))", then: success}
`

// The administrator of a sub-realm tries journeys on a member that could send emails and HTTP requests.
func TestTryingAJourneyHasNoRealEffects(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs scripts up to their time and memory limits")
	t.Parallel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	var connections atomic.Int32
	outside := httptest.NewUnstartedServer(http.NotFoundHandler())
	outside.Config.ConnState = func(net.Conn, http.ConnState) { connections.Add(1) }
	outside.Start()
	defer outside.Close()
	address := outside.Listener.Addr().(*net.TCPAddr)
	values := t.TempDir()
	must(os.WriteFile(filepath.Join(values, "esv.key"), []byte("real-value\n"), 0o600))
	cfg := testConfig(t, func(c *config.Config) {
		c.Scripts.Hosts, c.Scripts.Values = []string{address.String()}, values
		c.Limits.RequestTime = 50 * time.Second // the sandbox gets half, and so stops before member.request gives up
		c.Mail.Host, c.Mail.Port, c.Mail.From = "127.0.0.1", address.Port, "sojourn@example.com"
	})
	cfg.Hashing = password.Params{Memory: 64, Time: 1, Threads: 1}
	m := start(t, cfg, nil)

	const realm, userPassword = "/staff", "Correct-Horse-7"
	ctx, c := t.Context(), m.operatorClient(t)
	must(c.CreateRealm(ctx, "/", "staff"))
	must(c.CreateUser(ctx, realm, wire.User{Name: "local", Password: userPassword, Admin: new(true)}))
	must(c.CreateUser(ctx, realm, wire.User{Name: "plain", Password: userPassword}))
	_, err := c.PutIdentityProvider(ctx, realm, "oidcConfig", "idp", fmt.Appendf(nil, `{"clientId":"c","clientSecret":"real-client-secret","issuer":%q}`, outside.URL))
	must(err)
	export, err := builtin.Decode(fmt.Appendf(nil, sandboxJourneys, address.Port))
	must(err)
	for _, j := range export.Journeys {
		_, err := journeys.Store(ctx, c, realm, j, client.JourneyOptions{})
		must(err)
	}
	signIn := func(user string) (token string) {
		t.Helper()
		var success struct{ TokenID string }
		_, body := m.request(t, http.MethodPost, "/json/realms/root/realms/staff/authenticate?authIndexType=service&authIndexValue=Login", nil, "X-OpenAM-Username", user, "X-OpenAM-Password", userPassword)
		if json.Unmarshal([]byte(body), &success) != nil || success.TokenID == "" {
			t.Fatalf("%s cannot sign in: %s", user, body)
		}
		return success.TokenID
	}
	cookie := "iPlanetDirectoryPro=" + signIn("local")
	expectPage := func(method, path string, fields url.Values, texts ...string) {
		t.Helper()
		status, page := m.request(t, method, "/operate/journeys/"+path, strings.NewReader(fields.Encode()), "Cookie", cookie, "Content-Type", "application/x-www-form-urlencoded")
		if _, content, isHTML := strings.Cut(page, "<main"); isHTML {
			page = content
		}
		for _, text := range texts {
			if status != http.StatusOK || !strings.Contains(page, text) || strings.Contains(page, "real-") {
				t.Fatalf("%s: status %d, and %q is missing or a secret is shown: %s", path, status, text, page)
			}
		}
	}

	expectPage(http.MethodGet, "try?name=Effects", nil, "plain@example.com", "POST "+outside.URL, "/unset", "The login has failed")
	expectPage(http.MethodGet, "tests/download?name=Effects&file=journeys", nil, "Authorization")
	expectPage(http.MethodGet, "tests/download?name=Social&file=journeys", nil, "clientId")
	expectPage(http.MethodGet, "try?name=Loop", nil, "time limit")
	expectPage(http.MethodGet, "try?name=Allocate", nil, "The login has failed", "Error: ", "memory")
	expectPage(http.MethodPost, "try?name=Login", url.Values{
		"state": {"{}"}, "do": {"answer"}, "authId": {"test"}, "t": {"Name,Password"}, "IDToken1": {"plain"}, "IDToken2": {"Try-it-2468"},
	}, "The login has succeeded")

	sessions, err := c.SessionsOf(ctx, realm, "plain")
	must(err)
	logins, err := c.Logins(ctx, logbook.Query{Realm: realm, User: "plain"})
	must(err)
	traffic, err := c.JourneyTraffic(ctx, logbook.TrafficQuery{Realm: realm, Journey: "Effects"})
	must(err)
	if _, err := c.User(ctx, realm, "totp"); !client.IsStatus(err, http.StatusNotFound) || len(sessions)+len(logins)+len(traffic.Edges) > 0 {
		t.Errorf("test logins have left a user (%v), sessions %v, logins %v or counts %v", err, sessions, logins, traffic)
	}
	signIn("plain") // the real user with the test user's name is not locked
	must(m.stop())  // which also sends queued emails
	if count := connections.Load(); count > 0 {
		t.Errorf("the outside server has received %d connection events", count)
	}
}
