package daemon

import (
	"encoding/base64"
	"encoding/json"
	"net/http"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"sojourn/cmd/internal/config"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/users/passkey/passkeytest"
)

// signInServer is a member whose realm /alpha is new, so that it stores only the journey Login.
type signInServer struct {
	*testServer

	printed printedEmails
}

const (
	loginPage   = "?realm=/alpha"
	passkeyPage = "service=Passkey"
	fromSite    = "https://login.example.com"
)

func TestSignInMethods(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	provider := newOAuthProvider(t, new(atomic.Int32))
	for name, test := range map[string]func(*testing.T, signInServer){
		"new realm": testNewRealmOffersMethods, "registration": testRegistrationSwitch, "disabled reset": testDisabledReset,
		"disabled factors": testDisabledFactorsStayRequired, "emailed code": testEmailedCode, "no passwords": testWithoutPasswords,
		"required passkeys": testRequiredPasskeys, "lockout": testSignInLockout, "stored journeys": testSwitchesAndStoredJourneys,
		"reset with a passkey": testResetWithUnverifiedEmailAndPasskey,
		"providers":            func(t *testing.T, s signInServer) { testProvidersSwitch(t, s, provider.URL) },
	} {
		t.Run(name, func(t *testing.T) {
			s, printed := newPrintingServer(t, func(c *config.Config) { c.Scripts.Hosts = []string{provider.Listener.Addr().String()} })
			if name != "stored journeys" {
				const realms = "/json/global-config/realms"
				s.requireOK(s.do(http.MethodDelete, realms+"/"+base64.RawURLEncoding.EncodeToString([]byte(alphaRealm)), "", s.operatorHeader()...))
				s.requireOK(s.do(http.MethodPost, realms+"?_action=create&"+wire.ParamDefaultJourney+"=true", `{"name":"alpha"}`, s.operatorHeader()...))
			}
			server := signInServer{testServer: s, printed: printed}
			server.change(`{"account":{"notifications":false}}`)
			s.addWithEmail("ann", "ann@example.com")
			test(t, server)
		})
	}
}

func (s signInServer) tryChange(query, patch string) apiResponse {
	s.t.Helper()
	return s.do(http.MethodPatch, settingsPath(realm.DocumentSojourn, false)+query, patch, s.operatorHeader()...)
}

func (s signInServer) change(patch string) {
	s.t.Helper()
	s.requireOK(s.tryChange("", patch))
}

// wantText checks that a response has the given status and contains text.
func (s signInServer) wantText(a apiResponse, status int, text string) apiResponse {
	s.t.Helper()
	if a.status != status || !strings.Contains(a.text, text) {
		s.t.Fatalf("want status %d and %q, got %d %.2000s", status, text, a.status, a.text)
	}
	return a
}

func (s signInServer) wantSession(a apiResponse) (header []string) {
	s.t.Helper()
	return []string{"iPlanetDirectoryPro", s.wantText(a, http.StatusOK, `"tokenId"`).field(s.t, "tokenId")}
}

func (s signInServer) wantUnavailable(journeys ...string) {
	s.t.Helper()
	for _, journey := range journeys {
		s.wantText(s.begin(journey), http.StatusBadRequest, "")
	}
}

func (b *formBrowser) wantNo(texts ...string) *formBrowser {
	b.s.t.Helper()
	for _, text := range texts {
		if strings.Contains(b.page, text) {
			b.s.t.Fatalf("the page has %q:\n%s", text, b.page)
		}
	}
	return b
}

// answerPasskey answers a WebAuthn step with what respond returns for the step's options.
func (s signInServer) answerPasskey(a apiResponse, respond func(map[string]any) string, headers ...string) apiResponse {
	s.t.Helper()
	step, err := wire.DecodeReply([]byte(s.wantText(a, http.StatusOK, "webAuthnOutcome").text))
	if err != nil {
		s.t.Fatal(err)
	}
	script, _ := step.Step.Callbacks[0].Output[0].Value.(string)
	var options map[string]any
	if err := json.NewDecoder(strings.NewReader(strings.TrimPrefix(script, "var scriptContext = "))).Decode(&options); err != nil {
		s.t.Fatal(err)
	}
	input := regexp.MustCompile(`("IDToken\d+","value":)"webAuthnOutcome"`)
	quoted, _ := json.Marshal(respond(options)) // cannot fail for a string
	return s.do(http.MethodPost, alphaPath+"/authenticate", input.ReplaceAllString(a.text, "${1}"+string(quoted)), append(headers, "Origin", fromSite)...)
}

func newPasskey() *passkeytest.Authenticator {
	key := passkeytest.New(1)
	key.Origin = fromSite
	key.Domain = "login.example.com"
	return key
}

// addPasskey adds a passkey for ann on the account page.
func (s signInServer) addPasskey() *passkeytest.Authenticator {
	s.t.Helper()
	key := newPasskey()
	session := s.wantSession(s.loginAs("Login", "ann", firstPassword))
	create := s.fill(s.begin("AddPasskey", session...), []string{firstPassword}, session...)
	s.wantSession(s.fill(s.answerPasskey(create, key.Register, session...), nil, session...))
	return key
}

// signInByCode answers the two steps of the login by emailed code.
func (s signInServer) signInByCode(name string) apiResponse {
	s.t.Helper()
	step := s.fill(s.begin(realm.JourneyEmailSignIn), []string{name + "@example.com"})
	return s.fill(step, []string{regexp.MustCompile(`\b\d{6}\b`).FindString(s.printed.expect(s.t, name+"@example.com"))})
}

func testNewRealmOffersMethods(t *testing.T, s signInServer) {
	s.visit(loginPage).want(passkeyPage, "Forgot your password?").wantNo("Create an account", "emailed code")
	key := s.addPasskey()
	s.wantSession(s.answerPasskey(s.begin("Passkey"), key.Authenticate))

	s.addWithEmail("bob", "bob@example.com")
	s.requireOK(s.reply(s.begin("ResetPassword"), "bob"))
	session := s.wantSession(s.fill(s.resume(findLink(t, s.printed.expect(t, "bob@example.com"))), []string{secondPassword}))
	s.wantText(s.fill(s.begin("AddAuthenticatorApp", session...), []string{secondPassword}, session...), http.StatusOK, "otpauth://")
}

func testRegistrationSwitch(t *testing.T, s signInServer) {
	s.wantUnavailable("Registration")
	s.change(`{"signIn":{"registration":"enabled"}}`)
	s.visit(loginPage).want("Create an account")
	s.visit(loginPage+"&service=Registration").submit("IDToken1", "IDToken1", "Cy", "IDToken2", "Lee", "IDToken3", "cy@example.com")
	s.visit(findLink(t, s.printed.expect(t, "cy@example.com")).String()).submit("Continue").choosePassword().want("/am/console")
	s.change(`{"signIn":{"registration":"journeys"}}`)
	s.visit(loginPage).wantNo("Create an account")
	s.wantUnavailable("Registration")
}

func testDisabledReset(t *testing.T, s signInServer) {
	s.requireOK(s.reply(s.begin("ResetPassword"), "ann"))
	link := findLink(t, s.printed.expect(t, "ann@example.com"))
	s.change(`{"signIn":{"passwordReset":"disabled"},"pages":{"forgottenPasswordUrl":"?service=ResetPassword"}}`)
	s.visit(loginPage).wantNo("Forgot your password?")
	s.wantUnavailable("ResetPassword")
	s.wantText(s.resume(link), http.StatusUnauthorized, "")
}

func testDisabledFactorsStayRequired(_ *testing.T, s signInServer) {
	key := s.addPasskey()
	s.addUserWithApp("bob")
	s.addWithEmail("cy", "cy@example.com")
	s.change(`{"signIn":{"authenticatorApp":"disabled"},"mfa":{"mode":"always"}}`)
	s.wantText(s.loginAs("Login", "cy", firstPassword), http.StatusOK, "Your account needs a passkey")
	s.change(`{"signIn":{"passkey":"disabled"}}`)
	s.visit(loginPage).wantNo(passkeyPage)
	s.wantUnavailable("Passkey", "AddPasskey", "AddAuthenticatorApp")
	s.wantText(s.loginAs("Login", "cy", firstPassword), http.StatusUnauthorized, "")
	s.change(`{"mfa":{"mode":"enrolled"}}`)
	s.wantLogin("Login", "bob", "code")
	s.wantSession(s.answerPasskey(s.loginAs("Login", "ann", firstPassword), key.Authenticate))
}

func testEmailedCode(_ *testing.T, s signInServer) {
	s.wantUnavailable(realm.JourneyEmailSignIn)
	s.change(`{"signIn":{"emailedCode":"enabled"}}`)
	s.visit(loginPage).want("Sign in with an emailed code")
	s.wantSession(s.signInByCode("ann"))
	s.addPasskey()
	s.wantText(s.signInByCode("ann"), http.StatusOK, "webAuthnOutcome")

	s.requireOK(s.putUser("plain", `{"mail":"plain@example.com"}`))
	session := s.wantSession(s.signInByCode("plain"))
	s.wantText(s.begin("AddAuthenticatorApp", session...), http.StatusOK, "otpauth://")
	s.requireOK(s.putUser("linked", `{"mail":"linked@example.com","aliasList":"office-1"}`))
	s.wantText(s.signInByCode("linked"), http.StatusUnauthorized, "")
	s.requireOK(s.putUser("typo", `{"mail":"typo@example.com","sojournUnverifiedMail":"typo@example.com"}`))
	s.wantText(s.signInByCode("typo"), http.StatusUnauthorized, "")
	s.addInvitee("ivy")
	s.requireOK(s.invite("ivy", `{"returnLink":true}`))
	s.wantText(s.signInByCode("ivy"), http.StatusUnauthorized, "")
}

func testWithoutPasswords(_ *testing.T, s signInServer) {
	started := s.begin("Login")
	s.change(`{"signIn":{"password":"disabled","emailedCode":"enabled"}}`)
	s.visit(loginPage).want(passkeyPage, "emailed code").wantNo(`type="password"`, "Forgot your password?")
	s.wantText(s.reply(started, "ann", firstPassword), http.StatusUnauthorized, "")
	s.wantUnavailable("ResetPassword")

	session := s.wantSession(s.signInByCode("ann"))
	key := newPasskey()
	s.wantSession(s.fill(s.answerPasskey(s.begin("AddPasskey", session...), key.Register, session...), nil, session...))
	s.wantSession(s.answerPasskey(s.begin("Passkey"), key.Authenticate))

	s.addInvitee("ivy")
	s.visit(s.requireOK(s.invite("ivy", `{"returnLink":true}`)).field(s.t, "link")).want("Create a passkey").wantNo("Choose a password")
}

func testProvidersSwitch(_ *testing.T, s signInServer, providerURL string) {
	s.addProvider(providerURL)
	s.requireOK(s.putUser("ann", `{"aliasList":"office-1"}`))
	s.visit(loginPage).wantNo("Sign in with office")
	s.change(`{"signIn":{"providers":"enabled"}}`)
	s.visit(loginPage).want("Sign in with office")
	const button = loginPage + "&service=Provider&provider=office"
	s.visit(button).returnFromProvider("code=1").want("/am/console")
	atProvider := s.visit(button)
	s.change(`{"signIn":{"providers":"disabled"}}`)
	atProvider.returnFromProvider("code=1").wantNo("/am/console")
	s.visit(loginPage).wantNo("Sign in with office")
}

func testRequiredPasskeys(_ *testing.T, s signInServer) {
	s.addUserWithApp("bob")
	s.addPasswordJourney("PasswordOnly")
	s.addUserWithApp("chief")
	s.requireOK(s.putUser("chief", `{"sojournRole":"support"}`))
	withApp := s.wantSession(s.reply(s.loginAs("Login", "chief", firstPassword), currentCode(), "0"))
	useRole := func() apiResponse { return s.do(http.MethodGet, alphaPath+"/users/ann", "", withApp...) }
	s.change(`{"mfa":{"role":"support"}}`)
	s.requireOK(useRole())
	s.change(`{"mfa":{"requirePasskey":true}}`)
	s.wantText(useRole(), http.StatusForbidden, "")
	s.wantLogin("Login", "ann", "session")

	s.change(`{"mfa":{"mode":"always"}}`)
	asksForApp := s.wantText(s.loginAs("PasswordOnly", "bob", firstPassword), http.StatusOK, "Enter verification code")
	key := newPasskey()
	s.wantSession(s.fill(s.answerPasskey(s.reply(asksForApp, currentCode(), "0"), key.Register), nil))
	s.wantSession(s.answerPasskey(s.loginAs("PasswordOnly", "bob", firstPassword), key.Authenticate))
	s.wantText(s.tryChange("", `{"signIn":{"passkey":"disabled"}}`), http.StatusBadRequest, "mfa.requirePasskey")
}

func testSignInLockout(_ *testing.T, s signInServer) {
	const checked = "?keepAccess=true"
	s.requireOK(s.putUser("ann", `{"isMemberOf":["admins"]}`))
	s.change(`{"roles":{"administrators":["admins"]}}`)
	s.wantText(s.tryChange(checked, `{"signIn":{"password":"disabled"}}`), http.StatusUnprocessableEntity, "ann")
	s.wantText(s.tryChange(checked, `{"signIn":{"passkey":"disabled","authenticatorApp":"disabled"},"mfa":{"role":"administrator"}}`), http.StatusUnprocessableEntity, "second factor")
	s.addPasskey()
	s.change(`{"administrators":{"journey":"Login"}}`)
	s.wantText(s.tryChange(checked, `{"signIn":{"password":"disabled"}}`), http.StatusUnprocessableEntity, "Login")
	s.change(`{"administrators":{"journey":null}}`)
	s.requireOK(s.tryChange(checked, `{"signIn":{"password":"disabled"}}`))
	s.wantText(s.tryChange(checked, `{"signIn":{"passkey":"journeys"}}`), http.StatusUnprocessableEntity, "ann")
}

// The realm stores all built-in journeys, as one of release 0.4.0 may.
func testSwitchesAndStoredJourneys(_ *testing.T, s signInServer) {
	methods := func() apiResponse {
		return s.do(http.MethodGet, alphaPath+"/realm-config/sojourn/sign-in-methods", "", s.operatorHeader()...)
	}
	s.wantText(methods(), http.StatusOK, `{"name":"registration","enabled":true}`)
	s.change(`{"signIn":{"registration":"disabled","emailedCode":"disabled"}}`)
	s.wantText(methods(), http.StatusOK, `{"name":"registration","enabled":false}`)
	s.visit(loginPage).wantNo("Create an account")
	s.wantUnavailable("Registration", "ProviderRegistration", "MailCode")

	s.addPasswordJourney("Passkey")
	s.wantLogin("Passkey", "ann", "session")
	s.wantText(methods(), http.StatusOK, "journey Passkey is disabled or has no link")
	s.addPasswordJourney("Own")
	s.change(`{"signIn":{"password":"disabled"}}`)
	s.wantLogin("Own", "ann", "session")
}

func TestEmailsOfProvidedJourneysAreListed(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	s.requireOK(s.do(http.MethodPost, "/json/global-config/realms?_action=create&"+wire.ParamDefaultJourney+"=true", `{"name":"real"}`, s.operatorHeader()...))
	const configuration = "/realms/root/realms/real/realm-config"
	for _, state := range []string{"enabled", "journeys"} {
		s.changeAs(http.MethodPatch, configuration+"/services/sojourn", `{"signIn":{"passwordReset":"`+state+`"}}`)
		list := s.requireOK(s.asOperator(http.MethodGet, configuration+"/sojourn/emails", "")).text
		if strings.Contains(list, `"name":"resetPassword"`) != (state == "enabled") {
			t.Errorf("%s: %.300s", state, list)
		}
	}
}
