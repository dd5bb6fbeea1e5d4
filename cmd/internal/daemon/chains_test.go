package daemon

import (
	"encoding/base32"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"sojourn/cmd/internal/config"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/ldap/ldaptest"
)

const (
	modulesPath = alphaPath + "/realm-config/authentication/modules/"
	chainsPath  = alphaPath + "/realm-config/authentication/chains/"
)

// newChainServer returns a server with the module Password and the user ann.
func newChainServer(t *testing.T, also ...func(*config.Config)) *testServer {
	t.Helper()
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	s := newTestServer(t, also...)
	s.putModule("datastore/Password", `{"authenticationLevel":1}`)
	s.addWithEmail("ann", "ann@example.com")
	return s
}

func (s *testServer) putModule(typeAndName, settings string) {
	s.t.Helper()
	s.requireOK(s.asOperator(http.MethodPut, modulesPath+typeAndName, settings))
}

// putChain stores a chain of entries such as "Password REQUIRED", which may end with "reuse", "reuseOnly" or "private".
func (s *testServer) putChain(name string, entries ...string) {
	s.t.Helper()
	options := map[string]map[string]string{
		"reuse":     {"iplanet-am-auth-shared-state-enabled": "true"},
		"reuseOnly": {"iplanet-am-auth-shared-state-enabled": "true", "iplanet-am-auth-shared-state-behavior-pattern": "useFirstPass"},
		"private":   {"iplanet-am-auth-store-shared-state-enabled": "false"},
	}
	var list []any
	for _, entry := range entries {
		words := strings.Fields(entry)
		list = append(list, map[string]any{"module": words[0], "criteria": words[1], "options": options[words[len(words)-1]]})
	}
	body, err := json.Marshal(map[string]any{"authChainConfiguration": list})
	if err != nil {
		s.t.Fatal(err)
	}
	s.requireOK(s.asOperator(http.MethodPut, chainsPath+name, string(body)))
}

// wantSession checks the user and the modules of the session that a response has created.
func (s *testServer) wantSession(a apiResponse, user, modules string) {
	s.t.Helper()
	s.expect(a, http.StatusOK, "tokenId")
	if got := s.storedSession(a.field(s.t, "tokenId")); got.Principal.Username != user || got.Property("AuthType") != modules {
		s.t.Errorf("a session of %s with %s, want %s with %s", got.Principal.Username, got.Property("AuthType"), user, modules)
	}
}

// visible returns a response without what differs between any two logins.
func (a apiResponse) visible() string {
	return fmt.Sprint(a.status, a.header.Get("Sojourn-Reason"), regexp.MustCompile(`"authId":"[^"]*"`).ReplaceAllString(a.text, ""))
}

func TestChainWireFormat(t *testing.T) {
	s := newChainServer(t)
	s.requireOK(s.asOperator(http.MethodPut, chainsPath+"ldapService",
		`{"authChainConfiguration":[{"module":"Password","criteria":"REQUIRED"}],"loginSuccessUrl":["/in"],"loginFailureUrl":["genericHTML|/out"]}`))
	first := s.begin("ldapService")
	s.expect(first, http.StatusOK, `"template":"","stage":"DataStore1","header":"Sign in"`, `"value":"User Name:"`, `"value":"Password:"`)
	s.expect(s.fill(first, []string{"ann", "wrong"}), http.StatusUnauthorized, `"message":"Authentication Failed"`, `"failureUrl":"/out"`)
	echoed := s.begin("ldapService")
	echoed.text = strings.Replace(echoed.text, `"stage"`, `"infoText":["",""],"stage"`, 1)
	done := s.fill(echoed, []string{"ann", firstPassword})
	s.expect(done, http.StatusOK, `"successUrl":"/in"`)
	if got := s.storedSession(done.field(t, "tokenId")); got.Property("Service") != "ldapService" || got.AuthLevel != 1 {
		t.Errorf("the session is %+v", got)
	}

	s.addPasswordJourney("ldapService")
	if a := s.begin("ldapService"); strings.Contains(a.text, "DataStore1") {
		t.Error("the chain runs instead of the stored journey")
	}
}

func TestChainWithOneTimePassword(t *testing.T) {
	s := newChainServer(t)
	s.putModule("hotp/Code", `{"authenticationLevel":5,"otpMaxRetry":2,"smtpHostname":"smtp.example.com"}`)
	s.putChain("twoFactors", "Password REQUIRED", "Code REQUIRED", "Password REQUIRED reuse")
	s.addWithEmail("bob", "bob@example.com")

	wrong := s.fill(s.begin("twoFactors"), []string{"bob", "wrong"})
	right := s.fill(s.begin("twoFactors"), []string{"ann", firstPassword})
	if email := <-s.emails.emails; !strings.Contains(email, "ann@example.com") {
		t.Errorf("a wrong password has sent %s", email)
	}
	for range 2 {
		if wrong.visible() != right.visible() {
			t.Errorf("a wrong password leads to %s, and a right one to %s", wrong.visible(), right.visible())
		}
		wrong = s.fill(wrong, []string{"00000000"})
		right = s.fill(right, []string{"00000000"})
	}
	if s.expect(right, http.StatusUnauthorized); wrong.visible() != right.visible() {
		t.Errorf("a wrong password ends with %s, and a right one with %s", wrong.visible(), right.visible())
	}

	asked := s.fill(s.begin("twoFactors"), []string{"ann", firstPassword})
	s.wantSession(s.fill(asked, []string{s.emails.nextCode(t, "a@example.com")}), "ann", "Password|Code")

	s.putChain("codeOnly", "Code REQUIRED")
	s.expect(s.begin("codeOnly"), http.StatusUnauthorized)
	session := []string{"iPlanetDirectoryPro", s.loginAs("", "ann", firstPassword).field(t, "tokenId")}
	asked = s.begin("codeOnly", session...)
	s.wantSession(s.fill(asked, []string{s.emails.nextCode(t, "a@example.com")}, session...), "ann", "Code")
}

func TestChainWithAuthenticatorApp(t *testing.T) {
	s := newChainServer(t)
	s.putModule("authenticatoroath/App", `{"oathAlgorithm":"TOTP","oathIssuerName":"Example"}`)
	s.putChain("withApp", "Password REQUIRED", "App REQUIRED")
	s.addUserWithApp("kim")

	wrong := s.fill(s.begin("withApp"), []string{"kim", "wrong"})
	right := s.fill(s.begin("withApp"), []string{"kim", firstPassword})
	if stranger := s.fill(s.begin("withApp"), []string{"ann", "wrong"}); wrong.visible() != right.visible() || stranger.visible() != right.visible() {
		t.Errorf("wrong passwords lead to %s and %s, and a right one to %s", wrong.visible(), stranger.visible(), right.visible())
	}
	code := currentCode()
	s.expect(s.fill(wrong, []string{code}), http.StatusOK, "Enter verification code")
	s.wantSession(s.fill(right, []string{code}), "kim", "Password|App")

	scan := s.fill(s.begin("withApp"), []string{"ann", firstPassword})
	s.expect(scan, http.StatusOK, "otpauth://totp/Example")
	secret, err := base32.StdEncoding.WithPadding(base32.NoPadding).DecodeString(regexp.MustCompile(`secret=([A-Z2-7]+)`).FindStringSubmatch(scan.text)[1])
	if err != nil {
		t.Fatal(err)
	}
	recoveryCodes := s.fill(s.fill(scan, nil), []string{factor.Generator{Secret: factor.Secret(hex.EncodeToString(secret))}.TOTPCode(time.Now(), 30*time.Second)})
	s.wantSession(s.fill(recoveryCodes, nil), "ann", "Password|App")
	s.wantLogin("withApp", "ann", "code")
}

func TestChainWithPersistentCookie(t *testing.T) {
	s := newChainServer(t)
	s.putModule("persistentcookie/Cookie", `{"cookieName":"remember","hmacKey":"c2VjcmV0"}`)
	s.putChain("remembered", "Cookie SUFFICIENT", "Password REQUIRED")
	if failed := s.fill(s.begin("remembered"), []string{"ann", "wrong"}); failed.cookie("remember=") != "" {
		t.Error("a failed login sets the cookie")
	}
	cookie, _, _ := strings.Cut(s.fill(s.begin("remembered"), []string{"ann", firstPassword}).cookie("remember="), ";")
	s.wantSession(s.begin("remembered", "Cookie", cookie), "ann", "Cookie")

	for _, name := range []string{"Weak", "Strong"} {
		s.putModule("persistentcookie/"+name, `{"cookieName":"remember"}`)
		s.putChain(name, name+" SUFFICIENT", "Password REQUIRED")
	}
	cookie, _, _ = strings.Cut(s.fill(s.begin("Weak"), []string{"ann", firstPassword}).cookie("remember="), ";")
	s.expect(s.begin("Strong", "Cookie", cookie), http.StatusOK, "DataStore1")
	s.wantSession(s.begin("Weak", "Cookie", cookie), "ann", "Weak")
}

func TestChainWithLDAP(t *testing.T) {
	directory := ldaptest.Start(t)
	directory.Add(t, "dn: o=example\nobjectClass: organization\n\ndn: cn=sojourn,o=example\nuserPassword: s3cret\n\n"+
		"dn: uid=ann,o=example\nobjectClass: inetOrgPerson\nuid: ann\nuserPassword: "+secondPassword+"\n")
	s := newChainServer(t, func(c *config.Config) { c.Scripts.Hosts = []string{directory.Addr} })
	settings := `{"primaryLdapServer":["` + directory.Addr + `"],"userSearchStartDN":["o=example"],"userBindDN":"cn=sojourn,o=example","userBindPassword":%s}`
	s.putModule("ldap/ldap", fmt.Sprintf(settings, `"s3cret"`))
	s.putModule("ldap/ldap", fmt.Sprintf(settings, "null"))
	for _, path := range []string{modulesPath + "ldap/ldap", alphaPath + configurationPath, alphaPath + "/realm-config/sojourn/changes?_queryFilter=true"} {
		if a := s.requireOK(s.asOperator(http.MethodGet, path, "")); strings.Contains(a.text, "s3cret") || !strings.Contains(a.text, "userBindPassword") {
			t.Errorf("%s: %s", path, a.text)
		}
	}

	s.putChain("either", "LDAP SUFFICIENT", "Password REQUIRED reuse")
	s.wantSession(s.fill(s.begin("either"), []string{"ann", secondPassword}), "ann", "LDAP")
	s.wantSession(s.fill(s.begin("either"), []string{"ann", firstPassword}), "ann", "Password")
	s.expect(s.asOperator(http.MethodDelete, modulesPath+"ldap/ldap", ""), http.StatusConflict, "either")

	s.putChain("both", "Password REQUIRED", "LDAP REQUIRED reuse")
	again := s.fill(s.begin("both"), []string{"ann", firstPassword})
	s.expect(again, http.StatusOK, "LDAP1")
	s.wantSession(s.fill(again, []string{"ann", secondPassword}), "ann", "Password|LDAP")
	s.putChain("both", "Password REQUIRED", "LDAP REQUIRED reuseOnly")
	s.expect(s.fill(s.begin("both"), []string{"ann", firstPassword}), http.StatusUnauthorized)

	// A lockout warning after the code would reveal that the password was wrong.
	s.set(realm.DocumentAuthentication, `{"accountlockout":{"loginFailureLockoutMode":true,"loginFailureCount":5,"lockoutWarnUserCount":1}}`)
	s.putModule("hotp/Code", `{"otpMaxRetry":1}`)
	s.putChain("withCode", "LDAP REQUIRED", "Code REQUIRED")
	end := func(password string) string {
		return s.fill(s.fill(s.begin("withCode"), []string{"ann", password}), []string{"00000000"}).visible()
	}
	if wrong, right := end("wrong"), end(secondPassword); wrong != right {
		t.Errorf("a wrong password ends with %s, and a right one with %s", wrong, right)
	}

	directory.SetDown(true)
	s.expect(s.fill(s.begin("either"), []string{"ann", firstPassword}), http.StatusServiceUnavailable)
}

func TestChainCountsOneWrongPasswordOnce(t *testing.T) {
	s := newChainServer(t)
	s.set(realm.DocumentAuthentication, `{"accountlockout":{"loginFailureLockoutMode":true,"loginFailureCount":5}}`)
	s.putModule("datastore/Other", "{}")
	s.putChain("thrice", "Password OPTIONAL", "Other OPTIONAL reuse", "Password OPTIONAL private", "Other REQUIRED reuse")
	s.expect(s.fill(s.fill(s.begin("thrice"), []string{"ann", "wrong"}), []string{"nobody", "wrong"}), http.StatusUnauthorized)
	if ann, err := s.store.Identity(t.Context(), alphaRealm, "ann"); err != nil || ann.Failures.Count != 1 {
		t.Errorf("ann has %+v: %v", ann.Failures, err)
	}
	s.wantSession(s.fill(s.fill(s.begin("thrice"), []string{"ann", firstPassword}), []string{"nobody", "wrong"}), "ann", "Password|Other")
}

func TestModuleLogin(t *testing.T) {
	s := newChainServer(t)
	start := func(kind, value string) apiResponse {
		return s.do(http.MethodPost, alphaPath+"/authenticate?"+url.Values{"authIndexType": {kind}, "authIndexValue": {value}}.Encode(), "")
	}
	advise := func(name, value string) apiResponse {
		return start("composite_advice", `<Advices><AttributeValuePair><Attribute name="`+name+`"/><Value>`+value+`</Value></AttributeValuePair></Advices>`)
	}
	s.putModule("datastore/strong", `{"authenticationLevel":77}`)
	s.expect(start("module", "Password"), http.StatusUnauthorized, "Module Based Authentication is not allowed")
	s.expect(advise("AuthSchemeConditionAdvice", "Password"), http.StatusUnauthorized)
	s.expect(start("level", "77"), http.StatusBadRequest)

	s.set(realm.DocumentSojourn, `{"journeys":{"allowedForLogin":["Login"]}}`)
	s.addTemporaryUser("gateway", `{"agentType":"IdentityGatewayAgent"}`)
	s.wantSession(s.fill(start("module", "Application"), []string{"gateway", firstPassword}), "gateway", "Application")
	s.expect(s.fill(start("module", "Application"), []string{"ann", firstPassword}), http.StatusUnauthorized)
	s.expect(s.asOperator(http.MethodPut, modulesPath+"datastore/application", "{}"), http.StatusBadRequest, "reserved")

	s.set(realm.DocumentSojourn, `{"mfa":{"mode":"builtIn"}}`)
	s.set(realm.DocumentAuthentication, `{"security":{"moduleBasedAuthEnabled":true}}`)
	for _, first := range []apiResponse{start("module", "Strong"), advise("AuthSchemeConditionAdvice", "/alpha:strong"), start("level", "77")} {
		s.wantSession(s.fill(first, []string{"ann", firstPassword}), "ann", "strong")
	}
	s.expect(start("module", "Missing"), http.StatusNotFound)
	s.expect(start("service", "sojourn/module/strong"), http.StatusBadRequest)
	s.expect(advise("AuthenticateToServiceConditionAdvice", "sojourn/module/strong</Value><Value>Missing"), http.StatusBadRequest)
	s.addUserWithApp("kim")
	s.expect(s.fill(start("module", "strong"), []string{"kim", firstPassword}), http.StatusOK, "Enter verification code")
}

func TestDerivedJourneyCanBeTheDefault(t *testing.T) {
	s := newChainServer(t)
	s.putChain("ldapService", "Password REQUIRED")
	s.putChain("empty")
	s.set(realm.DocumentSojourn, `{"signIn":{"emailedCode":"enabled"}}`)
	for name, status := range map[string]int{
		"ldapService": http.StatusOK, realm.JourneyEmailSignIn: http.StatusOK, "empty": http.StatusUnprocessableEntity, "Missing": http.StatusUnprocessableEntity,
	} {
		s.expect(s.asOperator(http.MethodPatch, alphaPath+"/realm-config/authentication?keepAccess=true", `{"core":{"orgConfig":"`+name+`"}}`), status)
	}
}

func TestChainAsOpenIDConnectLogin(t *testing.T) {
	s := newChainServer(t)
	s.putChain("ldapService", "Password REQUIRED")
	s.configureProvider(`{"consent":{"clientsCanSkipConsent":true}}`)
	s.requireOK(s.asOperator(http.MethodPatch, alphaPath+"/realm-config/agents/OAuth2Client/app", `{"advancedOAuth2ClientConfig":{"treeName":"ldapService"}}`))
	if login := s.authorize(s.token()); login.Query().Get("service") != "ldapService" {
		t.Fatalf("the client sends its user to %s", login)
	}
	if back := s.authorize(s.loginAs("ldapService", "ann", firstPassword).field(t, "tokenId")); back.Query().Get("code") == "" {
		t.Errorf("after the chain, the user is sent to %s", back)
	}
}
