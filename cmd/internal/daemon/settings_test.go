package daemon

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sojourn/cmd/internal/config"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
	"sojourn/internal/testenv"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
)

// alphaRealm is the realm whose settings are changed.
const alphaRealm = realm.Name("/alpha")

// testServer is a member whose settings are changed over the API.
type testServer struct {
	*member
	t      *testing.T
	emails *fakeSMTPServer
}

// context returns the test's context without its cancellation, so that cleanup functions can use it too.
func (s *testServer) context() context.Context { return context.WithoutCancel(s.t.Context()) }

func newTestServer(t *testing.T, also ...func(*config.Config)) *testServer {
	t.Helper()
	mails := newFakeSMTPServer(t)
	c := testConfig(t, func(c *config.Config) {
		c.Cookie.LBValue, c.HTTP.PublicURL = "07", "https://login.example.com"
		c.Mail = config.Mail{Host: "127.0.0.1", Port: mails.port(), TLS: "none", From: "a@example.com"}
		c.Metrics.PasswordFile = passwordFile(t)
		for _, change := range also {
			change(c)
		}
	})
	c.Hashing = password.Params{Memory: 64, Time: 1, Threads: 1}
	return &testServer{start(t, c, nil), t, mails}
}

// apiResponse is the response to an API request.
type apiResponse struct {
	status int
	header http.Header
	text   string
}

func (a apiResponse) field(t *testing.T, path ...string) string {
	t.Helper()
	raw := json.RawMessage(a.text)
	for _, name := range path {
		var members map[string]json.RawMessage
		if err := json.Unmarshal(raw, &members); err != nil {
			t.Fatalf("%d %s: %v", a.status, a.text, err)
		}
		raw = members[name]
	}
	var text string
	if json.Unmarshal(raw, &text) == nil {
		return text
	}
	return string(raw)
}

// cookie returns the first Set-Cookie line that begins with prefix.
func (a apiResponse) cookie(prefix string) string {
	for _, line := range a.header["Set-Cookie"] {
		if strings.HasPrefix(line, prefix) {
			return line
		}
	}
	return ""
}

// do sends a request to a path under /json. headers holds name-value pairs, and the value "-" omits a header.
func (s *testServer) do(method, path, body string, headers ...string) apiResponse {
	s.t.Helper()
	r, err := http.NewRequestWithContext(s.context(), method, s.base+"/json"+path, strings.NewReader(body))
	if err != nil {
		s.t.Fatal(err)
	}
	r.Close = true
	r.Header.Set("X-Requested-With", "test")
	if strings.Contains(path, "-config/") {
		r.Header.Set("Accept-API-Version", "protocol=1.0,resource=1.0")
	}
	if body != "" {
		r.Header.Set("Content-Type", "application/json")
	}
	for i := 0; i < len(headers); i += 2 {
		if r.Header.Del(headers[i]); headers[i+1] != "-" {
			r.Header.Set(headers[i], headers[i+1])
		}
	}
	return s.send(r)
}

// send sends a request and reads the whole response. It does not follow redirects.
func (s *testServer) send(r *http.Request) apiResponse {
	s.t.Helper()
	response, err := http.DefaultTransport.RoundTrip(r)
	if err != nil {
		s.t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		s.t.Fatal(err)
	}
	return apiResponse{response.StatusCode, response.Header, string(text)}
}

// alphaPath is the path prefix of the realm /alpha.
const alphaPath = "/realms/root/realms/alpha"

// settingsPath returns the path of a settings document.
func settingsPath(id string, global bool) string {
	root := alphaPath + "/realm-config/"
	if global {
		root = "/global-config/"
	}
	switch server, ok := strings.CutPrefix(id, "server-"); {
	case ok:
		return root + "servers/server-default/properties/" + server
	case id == realm.DocumentAuthentication:
		return root + id
	}
	return root + "services/" + id
}

// set writes a settings document of the realm, and setGlobal writes one of the whole deployment. Both delete the
// document when the test ends.
func (s *testServer) set(id, body string)       { s.t.Helper(); s.write(id, body, false) }
func (s *testServer) setGlobal(id, body string) { s.t.Helper(); s.write(id, body, true) }

func (s *testServer) write(id, body string, global bool) {
	s.t.Helper()
	path := settingsPath(id, global)
	if a := s.do(http.MethodPut, path, body, s.operatorHeader()...); a.status != http.StatusOK && a.status != http.StatusCreated {
		s.t.Fatalf("%s: %d %s", path, a.status, a.text)
	}
	s.t.Cleanup(func() {
		if a := s.do(http.MethodDelete, path, "", s.operatorHeader()...); a.status != http.StatusOK && a.status != http.StatusNotFound {
			s.t.Errorf("%s: %d %s", path, a.status, a.text)
		}
	})
}

// begin starts a login with the named journey, or with the default journey if the name is empty.
func (s *testServer) begin(tree string, headers ...string) apiResponse {
	s.t.Helper()
	path := alphaPath + "/authenticate"
	if tree != "" {
		path += "?authIndexType=service&authIndexValue=" + tree
	}
	return s.do(http.MethodPost, path, "", headers...)
}

// login logs the demo user in with one request.
func (s *testServer) login(headers ...string) apiResponse {
	s.t.Helper()
	return s.begin("", append([]string{"X-OpenAM-Username", s.demo.User, "X-OpenAM-Password", s.demo.Password}, headers...)...)
}

// token logs the demo user in and returns the session token.
func (s *testServer) token() string {
	s.t.Helper()
	a := s.login()
	token := a.field(s.t, "tokenId")
	if a.status != http.StatusOK || token == "" {
		s.t.Fatalf("login: %d %s", a.status, a.text)
	}
	return token
}

// sessionAction calls an action of the sessions endpoint with a token.
func (s *testServer) sessionAction(action, token string) apiResponse {
	s.t.Helper()
	return s.do(http.MethodPost, alphaPath+"/sessions?_action="+action, "{}", "iPlanetDirectoryPro", token)
}

func (s *testServer) valid(token string) bool {
	s.t.Helper()
	return s.sessionAction("validate&refresh=false", token).field(s.t, "valid") == "true"
}

// storedSession returns the member's session for a token.
func (s *testServer) storedSession(token string) session.Session {
	s.t.Helper()
	x, err := s.sessions.Session(s.context(), session.TokenID(token))
	if err != nil {
		s.t.Fatal(err)
	}
	return x
}

// claims returns the claims of a step's authId.
func (s *testServer) claims(a apiResponse) map[string]any {
	s.t.Helper()
	parts := strings.Split(a.field(s.t, "authId"), ".")
	if len(parts) != 3 {
		s.t.Fatalf("%d %s", a.status, a.text)
	}
	raw, err := base64.RawURLEncoding.DecodeString(parts[1])
	if err != nil {
		s.t.Fatal(err)
	}
	var claims map[string]any
	if err := json.Unmarshal(raw, &claims); err != nil {
		s.t.Fatal(err)
	}
	return claims
}

// user returns the stored demo user. If edit is not nil, user applies it, and restores the user when the test
// ends.
func (s *testServer) user(edit func(*identity.Identity)) identity.Identity {
	s.t.Helper()
	who, err := s.store.Identity(s.context(), alphaRealm, s.demo.User)
	if err != nil {
		s.t.Fatal(err)
	}
	if edit == nil {
		return who
	}
	before := who
	before.Attributes = maps.Clone(who.Attributes)
	edit(&who)
	if err := s.store.PutIdentity(s.context(), who, false); err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() {
		if err := s.store.PutIdentity(s.context(), before, false); err != nil {
			s.t.Error(err)
		}
	})
	return who
}

// putNode and putJourney write a node and a journey into the realm.
func (s *testServer) putNode(id, kind, body string) {
	s.t.Helper()
	s.define("nodes/"+kind+"/"+id, body)
}

func (s *testServer) putJourney(name, body string) {
	s.t.Helper()
	s.define("trees/"+name, body)
}

func (s *testServer) define(path, body string) {
	s.t.Helper()
	a := s.do(http.MethodPut, alphaPath+"/realm-config/authentication/authenticationtrees/"+path, body, s.operatorHeader()...)
	if a.status != http.StatusOK && a.status != http.StatusCreated {
		s.t.Fatalf("%s: %d %s", path, a.status, a.text)
	}
}

// effects returns a test for each setting, keyed by document and path. Each test checks that a change through the
// API takes effect immediately.
func effects() map[string]func(*testing.T, *testServer) {
	all := map[string]func(*testing.T, *testServer){}
	for _, some := range []map[string]func(*testing.T, *testServer){
		journeyEffects(), lockoutEffects(), loginEffects(), sessionEffects(), quotaEffects(), cookieEffects(), apiEffects(), storeEffects(), clientSideEffects(), suspendEffects(), pageEffects(), termsAndQuestionsEffects(), passwordEffects(), administratorEffects(), accountEffects(), mfaEffects(), providerEffects(), accessTokenEffects(),
		deviceFlowEffects(), dynamicClientEffects(),
	} {
		maps.Copy(all, some)
	}
	return all
}

// elsewhere are the settings whose effect needs more than one member, a new realm, a slow store or a
// simulated clock, with the file and the test that show the effect.
var elsewhere = map[string][2]string{
	"authentication security.moduleBasedAuthEnabled":     {"cmd/internal/daemon/chains_test.go", "TestModuleLogin"},
	"oauth-oidc sojournConfig.dynamicClientIdleLifetime": {"http/oauth2/dynamic_test.go", "TestRegistrationsExpire"},
	"session search.sessionListRetrievalTimeout":         {"http/api/session/list_test.go", "TestSessionListTimeout"},
	"sojourn journeys.replicas":                          {"cmd/internal/daemon/settings_cluster_test.go", "TestReplicasOfARealm"},
	"sojourn webhooks.httpHosts":                         {"cmd/internal/daemon/webhooks_test.go", "TestStoredWebhookHosts"},

	"oauth-oidc advancedOAuth2Config.passwordGrantAuthService": {"cmd/internal/daemon/password_grant_test.go", "TestPasswordGrantIsNoWeakerThanALogin"},

	"sojourn signIn.password":         {"cmd/internal/daemon/sign_in_methods_test.go", "TestSignInMethods"},
	"sojourn signIn.passkey":          {"cmd/internal/daemon/sign_in_methods_test.go", "TestSignInMethods"},
	"sojourn signIn.authenticatorApp": {"cmd/internal/daemon/sign_in_methods_test.go", "TestSignInMethods"},
	"sojourn signIn.emailedCode":      {"cmd/internal/daemon/sign_in_methods_test.go", "TestSignInMethods"},
	"sojourn signIn.providers":        {"cmd/internal/daemon/sign_in_methods_test.go", "TestSignInMethods"},
	"sojourn signIn.registration":     {"cmd/internal/daemon/sign_in_methods_test.go", "TestSignInMethods"},
	"sojourn signIn.passwordReset":    {"cmd/internal/daemon/sign_in_methods_test.go", "TestSignInMethods"},
	"sojourn mfa.requirePasskey":      {"cmd/internal/daemon/sign_in_methods_test.go", "TestSignInMethods"},
}

func TestSettingsTakeEffect(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries every realm setting")
	t.Parallel()
	s := newTestServer(t)
	all := effects()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		t.Run(name, func(t *testing.T) {
			at := &testServer{s.member, t, s.emails}
			all[name](t, at)
		})
	}
}

// Every setting that is not ignored has a test of its effect.
func TestEverySettingIsTested(t *testing.T) {
	all := effects()
	known := map[string]bool{}
	for _, setting := range settings.Reference() {
		name := setting.Document + " " + setting.Path
		known[name] = true
		_, here := all[name]
		place, there := elsewhere[name]
		shown := 0
		for _, is := range []bool{here, there} {
			if is {
				shown++
			}
		}
		switch {
		case setting.Ignored && shown > 0:
			t.Errorf("%s is marked as ignored, but has a test of its effect", name)
		case !setting.Ignored && shown != 1:
			t.Errorf("%s needs one test of its effect, and has %d", name, shown)
		case there:
			source, err := os.ReadFile(filepath.Join("../../..", filepath.FromSlash(place[0])))
			if err != nil || !strings.Contains(string(source), "func "+place[1]+"(") {
				t.Errorf("%s: no %s in %s: %v", name, place[1], place[0], err)
			}
		}
	}
	for _, listed := range [][]string{slices.Collect(maps.Keys(all)), slices.Collect(maps.Keys(elsewhere))} {
		for _, name := range listed {
			if !known[name] {
				t.Errorf("there is no setting %s", name)
			}
		}
	}
}
