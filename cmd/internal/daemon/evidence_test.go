package daemon

import (
	"encoding/base64"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// nextCode returns the one-time password in the next email, which must go to the given address.
func (p printedEmails) nextCode(t *testing.T, to string) []string {
	t.Helper()
	return regexp.MustCompile(`code: (\d{8})`).FindStringSubmatch(p.expect(t, to, "code: "))[1:]
}

func TestEmailedCodeProvesOnlyItsRecipient(t *testing.T) {
	t.Parallel()
	s, emails := newPrintingServer(t, nil)
	s.addWithEmail("eve", "eve@example.com")
	s.addWithEmail("boss", "boss@example.com")
	wrongCode := []string{"00000000"}

	s.defineGraph("Restart", 1,
		[3]string{"UsernameCollectorNode", "{}", "outcome=1"},
		[3]string{"OneTimePasswordGeneratorNode", "{}", "outcome=2"},
		[3]string{"OneTimePasswordSmtpSenderNode", "{}", "outcome=3"},
		[3]string{"OneTimePasswordCollectorDecisionNode", "{}", "true=success false=0"})
	step := s.fill(s.begin("Restart"), []string{"eve"})
	emails.nextCode(t, "eve@example.com")
	step = s.fill(s.fill(step, wrongCode), []string{"boss"})
	wantResponse(t, "the second user's own code", s.fill(step, emails.nextCode(t, "boss@example.com")), http.StatusOK, "tokenId")

	s.defineGraph("Typed", 2,
		[3]string{"UsernameCollectorNode", "{}", "outcome=1"},
		[3]string{"OneTimePasswordGeneratorNode", "{}", "outcome=2"},
		[3]string{"AttributeCollectorNode", `{"attributesToCollect":["mail"]}`, "outcome=3"},
		[3]string{"OneTimePasswordSmtpSenderNode", "{}", "outcome=4"},
		[3]string{"OneTimePasswordCollectorDecisionNode", "{}", "true=success false=2"})
	sendToEve := func() (apiResponse, []string) {
		return s.fill(s.fill(s.begin("Typed"), []string{"boss"}), []string{"eve@example.com"}), emails.nextCode(t, "eve@example.com")
	}
	step, code := sendToEve()
	wantResponse(t, "a code to a foreign address", s.fill(step, code), http.StatusUnauthorized, "Login failure")

	step, code = sendToEve()
	step = s.fill(s.fill(step, wrongCode), []string{"boss@example.com"})
	wantResponse(t, "a code that was then sent to the stored address", s.fill(step, code), http.StatusOK, "StringAttributeInputCallback")
}

func TestLoginWithoutProofChangesNoCredential(t *testing.T) {
	t.Parallel()
	s, _ := newPrintingServer(t, nil)
	s.addWithEmail("boss", "boss@example.com")
	s.addUsernameOnlyJourney()
	name := [3]string{"UsernameCollectorNode", "{}", "outcome=1"}
	store := [3]string{"PatchObjectNode", "{}", "PATCHED=success FAILURE=failure"}
	s.defineGraph("Password", 1, name, [3]string{"ValidatedPasswordNode", "{}", "outcome=2"}, store)
	s.defineGraph("Phone", 2, name, [3]string{"AttributeCollectorNode", `{"attributesToCollect":["telephoneNumber"]}`, "outcome=2"}, store)
	run := func(journey, value string) apiResponse {
		return s.fill(s.fill(s.begin(journey), []string{"boss"}), []string{value})
	}
	for _, policy := range []string{`{"freshLogin":0}`, `{"strongestLogin":false}`, `{"freshLogin":15,"strongestLogin":true}`} {
		s.set(realm.DocumentSojourn, `{"account":`+policy+`}`)
		wantResponse(t, policy+": a new password", run("Password", secondPassword), http.StatusOK, `"PasswordCallback"`)
		wantResponse(t, policy+": a first phone number", run("Phone", "+15550100"), http.StatusOK, `"PasswordCallback"`)
		token := s.fill(s.begin("Believing"), []string{"boss"}).field(t, "tokenId")
		wantResponse(t, policy+": the session of such a login", s.resetPasskeys("boss", token), http.StatusForbidden, "freshLogin")
	}

	s.defineGraph("Declared", 3, name, [3]string{"ExternalAuthenticationNode", "{}", "outcome=2"}, [3]string{"ValidatedPasswordNode", "{}", "outcome=3"}, store)
	s.requireOK(s.resetPasskeys("boss", run("Declared", secondPassword).field(t, "tokenId")))
	s.requireOK(s.loginAs("", "boss", secondPassword))
}

func TestSessionOfAnotherUserIsNoRecentLogin(t *testing.T) {
	t.Parallel()
	s, _ := newPrintingServer(t, nil)
	_, cookie := s.loginWithCookie("ann")
	cookies := []string{"Cookie", cookie + "; iPlanetDirectoryPro=" + s.token(), "Sec-Fetch-Dest", "empty"}
	for kind, option := range map[string]string{"a passkey": "0", "an app": "1"} {
		step := s.fill(s.begin("Remember&requireMfa=true", cookies...), []string{option}, cookies...)
		wantResponse(t, "enrollment of "+kind+" with a cookie", step, http.StatusOK, `"PasswordCallback"`)
	}
}

func TestRemovedAuthenticatorNoLongerCounts(t *testing.T) {
	t.Parallel()
	s, _ := newPrintingServer(t, nil)
	s.addRememberMeJourneys()
	s.addUserWithApp("ann")
	const journey = "Remember&requireMfa=true"
	login := s.fill(s.fill(s.fill(s.begin(journey), []string{"ann"}), []string{firstPassword}), []string{currentCode()})
	cookie, _, _ := strings.Cut(login.cookie("session-jwt="), ";")
	setApps := func(apps ...string) {
		must(s.store.UpdateIdentity(s.context(), alphaRealm, "ann", identity.SetAttributes{Attributes: map[string][]string{string(factor.OATH): apps}}))
	}
	const other = `{"uuid":"2","deviceName":"\"uuid\":\"1\"","sharedSecret":"` + totpSecret + `"}`

	setApps(other, `{"uuid": "1", "sharedSecret": "`+totpSecret+`"}`)
	wantResponse(t, "the cookie, with both apps", s.begin(journey, "Cookie", cookie), http.StatusOK, "tokenId")
	s.requireOK(s.resetPasskeys("ann", login.field(t, "tokenId")))

	setApps(other)
	wantResponse(t, "the cookie, without its app", s.begin(journey, "Cookie", cookie), http.StatusOK, "Enter verification code")
	wantResponse(t, "the session, without its app", s.resetPasskeys("ann", login.field(t, "tokenId")), http.StatusForbidden, "secondFactor")
}

func TestSessionWithoutProofGetsNoCookie(t *testing.T) {
	t.Parallel()
	s, _ := newPrintingServer(t, nil)
	s.addUser("ann", firstPassword)
	s.defineGraph("Trust", 1,
		[3]string{"SessionDataNode", `{"sessionDataKey":"UserToken","sharedStateKey":"username"}`, "outcome=1"},
		[3]string{"SetPersistentCookieNode", "{}", "outcome=success"})
	for method, wantsCookie := range map[account.Method]bool{account.Password: true, account.Passkey: false} {
		token := s.loginAs("", "ann", firstPassword).field(t, "tokenId")
		used := account.Methods{}.With(method, time.Now()) // the account has no passkey
		must(s.sessions.SetProperties(s.context(), s.storedSession(token), map[string]string{session.PropertyMethods: used.String()}, ""))
		upgraded := s.begin("Trust&ForceAuth=true", "iPlanetDirectoryPro", token)
		s.requireOK(upgraded)
		if got := upgraded.cookie("session-jwt=") != ""; got != wantsCookie {
			t.Errorf("a session by %s gets a cookie: %t, want %t", method, got, wantsCookie)
		}
	}
}

// Eve has put the name of another user into her profile.
func TestProofOfOneAccountOpensNoOther(t *testing.T) {
	t.Parallel()
	s, emails := newPrintingServer(t, nil)
	s.addWithEmail("boss", "boss@example.com")
	s.addWithEmail("eve", "eve@example.com")
	s.requireOK(s.putUser("eve", `{"cn":"boss"}`))
	name := [3]string{"UsernameCollectorNode", "{}", "outcome=1"}

	s.defineGraph("ByName", 1, name, [3]string{"EmailTemplateNode", `{"emailTemplateName":"resetPassword","identityAttribute":"cn"}`, "EMAIL_SENT=success EMAIL_NOT_SENT=failure"})
	wantResponse(t, "a search for the entered name", s.fill(s.begin("ByName"), []string{"boss"}), http.StatusUnauthorized, "Login failure")

	s.defineGraph("ByAddress", 2, name, [3]string{"AttributeCollectorNode", `{"attributesToCollect":["mail"]}`, "outcome=2"},
		[3]string{"EmailSuspendNode", `{"emailTemplateName":"resetPassword","objectLookup":true,"identityAttribute":"mail"}`, "outcome=success"})
	s.requireOK(s.fill(s.fill(s.begin("ByAddress"), []string{"boss"}), []string{"eve@example.com"}))
	link := findLink(t, emails.expect(t, "eve@example.com"))
	opened := s.do(http.MethodPost, alphaPath+"/authenticate?suspendedId="+link.Query().Get("suspendedId"), "")
	wantResponse(t, "the link of another account", opened, http.StatusUnauthorized, "Login failure")
}

// Eve has put values of another user into her profile, so that two searches find different accounts.
func TestProofDoesNotPassToALaterAccount(t *testing.T) {
	t.Parallel()
	s, emails := newPrintingServer(t, nil)
	s.addWithEmail("boss", "boss@example.com")
	s.addWithEmail("eve", "eve@example.com")
	s.requireOK(s.putUser("boss", `{"sn":"Chief"}`))
	s.requireOK(s.putUser("eve", `{"cn":"Chief","givenName":"boss@example.com"}`))
	name := [3]string{"UsernameCollectorNode", "{}", "outcome=1"}

	s.defineGraph("ByAddress", 1, name, [3]string{"EmailTemplateNode", `{"emailTemplateName":"resetPassword","identityAttribute":"givenName"}`, "EMAIL_SENT=success EMAIL_NOT_SENT=2"},
		[3]string{"MessageNode", "{}", "true=failure false=failure"})
	wantResponse(t, "a search for the entered address", s.fill(s.begin("ByAddress"), []string{"boss@example.com"}), http.StatusOK, "ConfirmationCallback")

	s.defineGraph("Twice", 2, name,
		[3]string{"EmailSuspendNode", `{"emailTemplateName":"resetPassword","objectLookup":true,"identityAttribute":"cn"}`, "outcome=2"},
		[3]string{"IdentifyExistingUserNode", `{"identityAttribute":"sn","identifier":"userName"}`, "true=3 false=failure"},
		[3]string{"PasswordCollectorNode", "{}", "outcome=success"}) // only makes the login wait
	s.requireOK(s.fill(s.begin("Twice"), []string{"Chief"}))
	link := findLink(t, emails.expect(t, "eve@example.com"))
	opened := s.do(http.MethodPost, alphaPath+"/authenticate?suspendedId="+link.Query().Get("suspendedId"), "")
	wantResponse(t, "the link of the account found first", s.fill(opened, []string{"anything"}), http.StatusUnauthorized, "Login failure")
}

// addCodeTemplate adds the email template "code", which contains the one-time password.
func (s *testServer) addCodeTemplate() {
	s.t.Helper()
	s.requireOK(s.do(http.MethodPut, alphaPath+"/realm-config/emailTemplates/code",
		`{"mimeType":"text/plain","subject":{"en":"Code"},"message":{"en":"code: {{object.oneTimePassword}}"}}`, s.operatorHeader()...))
}

func TestEachRecipientOfATemplateGetsAnotherCode(t *testing.T) {
	t.Parallel()
	s, emails := newPrintingServer(t, nil)
	s.addWithEmail("boss", "boss@example.com")
	s.addWithEmail("eve", "eve@example.com")
	s.addCodeTemplate()
	s.defineGraph("Retry", 1,
		[3]string{"OneTimePasswordGeneratorNode", "{}", "outcome=1"},
		[3]string{"AttributeCollectorNode", `{"attributesToCollect":["mail"]}`, "outcome=2"},
		[3]string{"EmailTemplateNode", `{"emailTemplateName":"code","identityAttribute":"mail"}`, "EMAIL_SENT=3 EMAIL_NOT_SENT=failure"},
		[3]string{"OneTimePasswordCollectorDecisionNode", "{}", "true=4 false=1"},
		[3]string{"IdentifyExistingUserNode", `{"identityAttribute":"mail"}`, "true=success false=failure"})
	step := s.fill(s.begin("Retry"), []string{"boss@example.com"})
	first := emails.nextCode(t, "boss@example.com")
	step = s.fill(s.fill(step, []string{"00000000"}), []string{"eve@example.com"})
	second := emails.nextCode(t, "eve@example.com")
	if first[0] == second[0] {
		t.Error("two accounts received the same code")
	}
	wantResponse(t, "the second code", s.fill(step, second), http.StatusOK, "tokenId")

	step = s.fill(s.begin("Retry"), []string{"eve@example.com"})
	code := emails.nextCode(t, "eve@example.com")
	s.requireOK(s.do(http.MethodDelete, alphaPath+"/users/eve", "", s.operatorHeader()...))
	s.addWithEmail("successor", "eve@example.com")
	wantResponse(t, "the code of an account that is gone", s.fill(step, code), http.StatusOK, "StringAttributeInputCallback")
}

func TestUserChangeInAnInnerJourneyEndsTheCode(t *testing.T) {
	t.Parallel()
	s, emails := newPrintingServer(t, nil)
	s.addWithEmail("boss", "boss@example.com")
	s.addWithEmail("eve", "eve@example.com")
	s.addCodeTemplate()
	s.defineGraph("Identify", 1, [3]string{"IdentifyExistingUserNode", `{"identityAttribute":"mail"}`, "true=success false=failure"})
	s.defineGraph("Outer", 2,
		[3]string{"UsernameCollectorNode", "{}", "outcome=1"},
		[3]string{"AttributeCollectorNode", `{"attributesToCollect":["mail"]}`, "outcome=2"},
		[3]string{"OneTimePasswordGeneratorNode", "{}", "outcome=3"},
		[3]string{"EmailTemplateNode", `{"emailTemplateName":"code"}`, "EMAIL_SENT=4 EMAIL_NOT_SENT=failure"},
		[3]string{"InnerTreeEvaluatorNode", `{"tree":"Identify"}`, "true=5 false=failure"},
		[3]string{"OneTimePasswordSmsSenderNode", "{}", "outcome=6"}, // sends nothing, because no user has a phone
		[3]string{"OneTimePasswordCollectorDecisionNode", "{}", "true=success false=failure"})
	for address, status := range map[string]int{"eve@example.com": http.StatusOK, "boss@example.com": http.StatusUnauthorized} {
		step := s.fill(s.fill(s.begin("Outer"), []string{"eve"}), []string{address})
		wantResponse(t, address, s.fill(step, emails.nextCode(t, "eve@example.com")), status, "")
	}
}

// These journeys send a code or link first, and identify the user only after it has come back.
func TestProofBeforeIdentification(t *testing.T) {
	t.Parallel()
	s, emails := newPrintingServer(t, nil)
	s.addWithEmail("boss", "boss@example.com")
	s.addWithEmail("eve", "eve@example.com")
	s.addCodeTemplate()
	const scriptID = "00000003-0000-4000-8000-000000000001"
	s.requireOK(s.do(http.MethodPut, alphaPath+"/scripts/"+scriptID, `{"name":"log","language":"JAVASCRIPT","context":"AUTHENTICATION_TREE_DECISION_NODE","script":"`+
		base64.StdEncoding.EncodeToString([]byte(`outcome = "done";`))+`"}`, s.operatorHeader()...))

	for i, c := range []struct{ title, attribute, sender, config, outcomes, eve, boss string }{
		{title: "template", attribute: "mail", sender: "EmailTemplateNode", config: `{"emailTemplateName":"code","identityAttribute":"mail"}`, outcomes: "EMAIL_SENT=3 EMAIL_NOT_SENT=failure", eve: "eve@example.com", boss: "boss@example.com"},
		{title: "entered address", attribute: "mail", sender: "OneTimePasswordSmtpSenderNode", config: "{}", outcomes: "outcome=3", eve: "eve@example.com", boss: "boss@example.com"},
		{title: "stored address", attribute: "userName", sender: "OneTimePasswordSmtpSenderNode", config: "{}", outcomes: "outcome=3", eve: "eve", boss: "boss"},
	} {
		collect := `{"attributesToCollect":["` + c.attribute + `"]}`
		s.defineGraph("Code", i+1,
			[3]string{"AttributeCollectorNode", collect, "outcome=1"},
			[3]string{"OneTimePasswordGeneratorNode", "{}", "outcome=2"},
			[3]string{c.sender, c.config, c.outcomes},
			[3]string{"AttributeCollectorNode", collect, "outcome=4"},
			[3]string{"OneTimePasswordCollectorDecisionNode", "{}", "true=5 false=failure"},
			[3]string{"IdentifyExistingUserNode", `{"identityAttribute":"` + c.attribute + `"}`, "true=success false=failure"})
		logInAs := func(second string) apiResponse {
			step := s.fill(s.fill(s.begin("Code"), []string{c.eve}), []string{second})
			return s.fill(step, emails.nextCode(t, "eve@example.com"))
		}
		wantResponse(t, c.title+": the code's own account", logInAs(c.eve), http.StatusOK, "tokenId")
		wantResponse(t, c.title+": another account", logInAs(c.boss), http.StatusUnauthorized, "Login failure")
	}

	address := `{"attributesToCollect":["mail"]}`
	s.defineGraph("Link", 4,
		[3]string{"AttributeCollectorNode", address, "outcome=1"},
		[3]string{"EmailSuspendNode", `{"emailTemplateName":"resetPassword","objectLookup":true,"identityAttribute":"mail"}`, "outcome=2"},
		[3]string{"AttributeCollectorNode", address, "outcome=3"},
		[3]string{"IdentifyExistingUserNode", `{"identityAttribute":"mail"}`, "true=4 false=failure"},
		[3]string{"ScriptedDecisionNode", `{"script":"` + scriptID + `","outcomes":["done"]}`, "done=success"})
	logInAs := func(second string) apiResponse {
		s.requireOK(s.fill(s.begin("Link"), []string{"eve@example.com"}))
		link := findLink(t, emails.expect(t, "eve@example.com"))
		return s.fill(s.do(http.MethodPost, alphaPath+"/authenticate?suspendedId="+link.Query().Get("suspendedId"), ""), []string{second})
	}
	wantResponse(t, "the link's own account", logInAs("eve@example.com"), http.StatusOK, "tokenId")
	wantResponse(t, "another account, in a journey with a script", logInAs("boss@example.com"), http.StatusUnauthorized, "Login failure")

	name := [3]string{"UsernameCollectorNode", "{}", "outcome=1"}
	generate := [3]string{"OneTimePasswordGeneratorNode", "{}", "outcome=2"}
	s.defineGraph("SendFirst", 5, name, generate,
		[3]string{"EmailTemplateNode", `{"emailTemplateName":"code","identityAttribute":"mail"}`, "EMAIL_SENT=3 EMAIL_NOT_SENT=failure"},
		[3]string{"OneTimePasswordCollectorDecisionNode", "{}", "true=4 false=failure"},
		[3]string{"IdentifyExistingUserNode", `{"identityAttribute":"mail"}`, "true=success false=failure"})
	s.defineGraph("GenerateFirst", 6, name, generate,
		[3]string{"IdentifyExistingUserNode", `{"identityAttribute":"mail"}`, "true=3 false=failure"},
		[3]string{"OneTimePasswordSmtpSenderNode", "{}", "outcome=4"},
		[3]string{"OneTimePasswordCollectorDecisionNode", "{}", "true=success false=failure"})
	for _, journey := range []string{"SendFirst", "GenerateFirst"} {
		step := s.fill(s.begin(journey), []string{"boss@example.com"})
		wantResponse(t, journey+": an address entered as the username", s.fill(step, emails.nextCode(t, "boss@example.com")), http.StatusOK, "tokenId")
	}
}

func TestAnyAttributeThatReceivesCodesIsACredential(t *testing.T) {
	t.Parallel()
	s, _ := newPrintingServer(t, nil)
	s.addWithEmail("boss", "boss@example.com")
	name := [3]string{"UsernameCollectorNode", "{}", "outcome=1"}
	s.defineGraph("Edit", 1, name,
		[3]string{"AttributeCollectorNode", `{"attributesToCollect":["description"]}`, "outcome=2"},
		[3]string{"PatchObjectNode", "{}", "PATCHED=success FAILURE=failure"})
	edit := func(value string) apiResponse {
		return s.fill(s.fill(s.begin("Edit"), []string{"boss"}), []string{value})
	}
	for sender, attribute := range map[string]string{
		"OneTimePasswordSmtpSenderNode": "emailAttribute",
		"EmailSuspendNode":              "emailAttribute",
		"OneTimePasswordSmsSenderNode":  "mobileCarrierAttributeName",
	} {
		s.defineGraph("Code", 2, name, [3]string{"UsernameCollectorNode", "{}", "outcome=failure"})
		wantResponse(t, "while no node uses the attribute", edit(sender), http.StatusOK, "tokenId")
		s.defineGraph("Code", 2, name, [3]string{sender, `{"` + attribute + `":"Description"}`, "outcome=failure"})
		wantResponse(t, sender, edit("eve@example.com"), http.StatusOK, `"PasswordCallback"`)
	}
}

func TestOnlyTheGuestAccountNeedsNoProofOfItsOwn(t *testing.T) {
	t.Parallel()
	s, emails := newPrintingServer(t, nil)
	for _, name := range []string{"guest", "eve", "boss"} {
		s.addWithEmail(name, name+"@example.com")
	}
	askAddress := func(next string) [3]string {
		return [3]string{"AttributeCollectorNode", `{"attributesToCollect":["mail"]}`, "outcome=" + next}
	}
	s.defineGraph("Guest", 1,
		[3]string{"AnonymousUserNode", `{"anonymousUserName":"guest"}`, "outcome=1"},
		askAddress("2"),
		[3]string{"OneTimePasswordGeneratorNode", "{}", "outcome=3"},
		[3]string{"OneTimePasswordSmtpSenderNode", "{}", "outcome=4"},
		[3]string{"OneTimePasswordCollectorDecisionNode", "{}", "true=5 false=failure"},
		askAddress("6"),
		[3]string{"IdentifyExistingUserNode", `{"identityAttribute":"mail"}`, "true=success false=failure"})
	for address, want := range map[string]int{"guest@example.com": http.StatusOK, "boss@example.com": http.StatusUnauthorized} {
		step := s.fill(s.fill(s.begin("Guest"), []string{"eve@example.com"}), emails.nextCode(t, "eve@example.com"))
		wantResponse(t, address, s.fill(step, []string{address}), want, "")
	}
}
