package daemon

import (
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"sojourn/actors/nodes"
	"sojourn/cmd/internal/builtin/builtintest"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/users/identity"
)

const allowSharedEmail = `{"account":{"uniqueEmail":false}}`

// newUpgradedServer starts a member whose realm has the built-in journeys of release 0.3.0.
func newUpgradedServer(t *testing.T) (*testServer, printedEmails) {
	t.Helper()
	s, emails := newPrintingServer(t, nil)
	for _, j := range builtintest.LoadJourneys(t, "0.3.0").Journeys {
		documents, err := j.Documents(alphaRealm, nodes.Builtin())
		if err != nil {
			t.Fatal(err)
		}
		writes := make([]realm.DocumentWrite, len(documents))
		for i, d := range documents {
			writes[i].Document = d
		}
		if _, err := s.store.WriteDocuments(t.Context(), writes); err != nil {
			t.Fatal(err)
		}
	}
	return s, emails
}

// fill enters the values into the first callbacks that have an input, and sends the step with the headers.
func (s *testServer) fill(a apiResponse, values []string, headers ...string) apiResponse {
	s.t.Helper()
	step := regexp.MustCompile(`("IDToken\d+","value":)("[^"]*"|\d+)`).ReplaceAllStringFunc(s.requireOK(a).text, func(input string) string {
		if len(values) == 0 {
			return input
		}
		name, _, _ := strings.Cut(input, ":")
		value := values[0]
		values = values[1:]
		return fmt.Sprintf("%s:%q", name, value)
	})
	return s.do(http.MethodPost, alphaPath+"/authenticate", step, headers...)
}

// signIn returns the name in the session that a journey of one page creates, or "" if it creates none.
func (s *testServer) signIn(journey, name, password string) string {
	s.t.Helper()
	if token := s.fill(s.begin(journey), []string{name, password}).field(s.t, "tokenId"); token != "" {
		return s.storedSession(token).Principal.Username
	}
	return ""
}

func findLink(t *testing.T, email string) *url.URL {
	t.Helper()
	link, err := url.Parse(regexp.MustCompile(`https://\S+suspendedId=\S+`).FindString(email))
	if err != nil || link.Host == "" {
		t.Fatalf("no link in %s", email)
	}
	return link
}

func TestLoginByEmail(t *testing.T) {
	t.Parallel()
	s, _ := newUpgradedServer(t)
	s.set(realm.DocumentSojourn, allowSharedEmail)
	s.addWithEmail("ann", "ann@example.com")
	s.addWithEmail("bob@example.com", "robert@example.com")
	s.addWithEmail("cy", "office@example.com")
	s.addWithEmail("di", "office@example.com")
	s.requireOK(s.putUser("aaa", `{"userpassword":"`+firstPassword+`","mail":["ann@example.com","bob@example.com","own@example.com"],"sojournUnverifiedMail":["ann@example.com","own@example.com"]}`))
	for entered, want := range map[string]string{
		" ANN@example.com\u200b": "ann", // not the account with the unverified address
		"bob@example.com":        "bob@example.com",
		"robert@example.com":     "bob@example.com",
		"own@example.com":        "aaa",
		"office@example.com":     "",
		"cy":                     "cy",
		"nobody@example.com":     "",
	} {
		for _, journey := range []string{"Login", "RememberMe"} {
			a := s.fill(s.begin(journey), []string{entered, firstPassword})
			if strings.Contains(a.text, "Stay signed in") {
				a = s.do(http.MethodPost, alphaPath+"/authenticate", a.text)
			}
			got := ""
			if token := a.field(t, "tokenId"); token != "" {
				got = s.storedSession(token).Principal.Username
			}
			if got != want {
				t.Errorf("%s with %q: logged in as %q, want %q", journey, entered, got, want)
			}
		}
	}
	a := s.requireOK(s.begin("Login", "X-OpenAM-Username", "ann@example.com", "X-OpenAM-Password", firstPassword))
	if got := s.storedSession(a.field(t, "tokenId")).Principal; got.Username != "ann" || !strings.HasPrefix(got.UniversalID, "id=ann,") {
		t.Errorf("zero-page login: %+v", got)
	}
}

// A node that treated the email address as a username found no second factor, so a login with the address must
// fail.
func TestEmailDoesNotSkipEarlierChecks(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	s := newTestServer(t)
	s.addWithEmail("ann", "ann@example.com")
	name, password := [3]string{"UsernameCollectorNode", `{}`, "outcome"}, [3]string{"PasswordCollectorNode", `{}`, "outcome"}
	check := [3]string{"DataStoreDecisionNode", `{}`, "true"}
	for want, between := range map[int][3]string{
		http.StatusOK:           {"AccountActiveDecisionNode", `{}`, "true"},
		http.StatusUnauthorized: {"WebAuthnAuthenticationNode", `{}`, "noDevice"},
	} {
		s.defineSequence("Steps", name, between, password, check)
		s.requireOK(s.reply(s.reply(s.begin("Steps"), "ann"), firstPassword))
		if a := s.reply(s.reply(s.begin("Steps"), "ann@example.com"), firstPassword); a.status != want {
			t.Errorf("after %s: %d %s", between[0], a.status, a.text)
		}
	}
}

// Names, known addresses and unknown addresses get the same responses, up to and including the lock.
func TestLockoutByEmail(t *testing.T) {
	t.Parallel()
	s, _ := newUpgradedServer(t)
	s.addWithEmail("ann", "ann@example.com")
	s.addWithEmail("bob", "bob@example.com")
	guess := func(names ...string) (messages []string) {
		for i, password := range []string{"wrong-1", " ", "wrong-2", "wrong-3", " ", "wrong-4"} { // the Failure node counts a blank one
			messages = append(messages, s.fill(s.begin("Login"), []string{names[i%len(names)], password}).field(t, "message"))
		}
		return messages
	}
	want := fmt.Sprint(guess("ann", "ann@example.com"))
	if !strings.Contains(want, "Locked Out") || s.signIn("Login", "ann", firstPassword) != "" {
		t.Errorf("the name and the address do not share a counter: %s", want)
	}
	for _, entered := range []string{"bob@example.com", "nobody@example.com"} {
		if got := fmt.Sprint(guess(entered, entered+"\u200b")); got != want {
			t.Errorf("%s: got %s, want %s", entered, got, want)
		}
	}
}

func TestResetWithSharedEmail(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	const office = "office@example.com"
	s, emails := newUpgradedServer(t)
	s.set(realm.DocumentSojourn, `{"account":{"uniqueEmail":false,"notifications":false}}`)
	for _, name := range []string{"ann", "bob", "cy"} {
		s.addWithEmail(name, office)
	}
	s.requireOK(s.putUser("ann", `{"inetUserStatus":"Inactive"}`))
	s.requireOK(s.putUser("di", `{"mail":["di@example.com","`+office+`"]}`))
	requestLink := func() *url.URL {
		s.requireOK(s.reply(s.begin("ResetPassword"), office))
		emails.expect(t, office, "account bob ")
		return findLink(t, emails.expect(t, office, "account cy "))
	}
	open := func(link *url.URL, account string) apiResponse {
		return s.do(http.MethodPost, alphaPath+"/authenticate?account="+account+"&suspendedId="+link.Query().Get("suspendedId"), "")
	}

	link := requestLink()
	s.requireOK(s.fill(open(link, link.Query().Get("account")), []string{secondPassword}))
	if s.signIn("Login", "cy", secondPassword) != "cy" || s.signIn("Login", "bob", firstPassword) != "bob" {
		t.Error("the link did not reset only its own account")
	}

	choice := open(requestLink(), "di")
	if !strings.Contains(choice.text, `["bob","cy"]`) {
		t.Fatalf("a link for an account that got no email: %s", choice.text)
	}
	s.requireOK(s.putUser("bob", `{"userpassword":"`+secondPassword+`"}`))
	if a := s.do(http.MethodPost, alphaPath+"/authenticate", choice.text); a.status != http.StatusUnauthorized {
		t.Errorf("a link survived a password change: %d %s", a.status, a.text)
	}
}

func TestUnverifiedEmailDoesNotBlockRegistration(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	const address = "ann@example.com"
	s, emails := newUpgradedServer(t)
	s.requireOK(s.putUser("eve", `{"mail":"`+address+`","sojournUnverifiedMail":"`+address+`"}`))
	s.requireOK(s.fill(s.begin("Registration"), []string{"Ann", "Lee", address}))
	s.requireOK(s.fill(s.resume(findLink(t, emails.expect(t, address, "Confirm"))), []string{firstPassword}))
	if got := s.signIn("Login", address, firstPassword); got != address {
		t.Errorf("logged in as %q", got)
	}
}

func TestRegisteredNameCannotBlockAnAddress(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	s.set(realm.DocumentSojourn, allowSharedEmail)
	s.addWithEmail("ann", "ann@example.com")
	s.defineSequence("Register", [3]string{"ValidatedUsernameNode", `{}`, "outcome"},
		[3]string{"AttributeCollectorNode", `{"attributesToCollect":["mail","givenName","sn"]}`, "outcome"}, [3]string{"CreateObjectNode", `{}`, "CREATED"})
	for name, want := range map[string]int{"ann@example.com": http.StatusUnauthorized, "eve@example.com": http.StatusOK} {
		if a := s.fill(s.reply(s.begin("Register"), name), []string{"eve@example.com", "Eve", "Lee"}); a.status != want {
			t.Errorf("%s: %d %s", name, a.status, a.text)
		}
	}
}

func TestNameFollowsEmail(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	const old, current = "old@example.com", "new@example.com"
	s, emails := newUpgradedServer(t)
	s.set(realm.DocumentSojourn, `{"account":{"notifications":false}}`)
	s.addWithEmail(old, old)
	s.addWithEmail("bob", "bob@example.com")
	before, _ := s.store.Identity(t.Context(), alphaRealm, old)
	other, own := s.loginAs("Login", old, firstPassword).field(t, "tokenId"), s.loginAs("Login", old, firstPassword).field(t, "tokenId")
	change := func(address string) apiResponse {
		session := []string{"iPlanetDirectoryPro", own}
		s.fill(s.fill(s.begin("UpdateMail", session...), []string{firstPassword}, session...), []string{address}, session...)
		email := receiveEmail(t, emails)
		for !strings.Contains(email, "--- mail to "+address) { // the journey also emails the old address
			email = receiveEmail(t, emails)
		}
		return s.resume(findLink(t, email), session...)
	}
	if a := change("bob@example.com"); a.status != http.StatusUnauthorized || a.header.Get("Sojourn-Reason") != "email" || !s.valid(other) {
		t.Errorf("another user's address: %d %v %s", a.status, a.header, a.text)
	}
	renewed := s.requireOK(change(current)).field(t, "tokenId")
	after, err := s.store.Identity(t.Context(), alphaRealm, current)
	if err != nil || after.StableID() != before.StableID() || s.storedSession(renewed).Principal.Username != current {
		t.Errorf("after the change: %+v, %v", after, err)
	}
	if s.valid(other) || s.valid(own) || s.signIn("Login", old, firstPassword) != "" {
		t.Error("the old name is still in use")
	}

	s.configureProvider(`{"sojournConfig":{"subject":"username"}}`)
	if a := s.requireOK(s.putUser(current, `{"mail":"third@example.com"}`)); a.field(t, "username") != current {
		t.Errorf("the name followed although it is the subject of tokens: %s", a.text)
	}
}

func TestRenameKeepsLocks(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	s.addWithEmail("ann", "ann@example.com")
	s.requireOK(s.putUser("ann", `{"oathDeviceProfiles":"{\"uuid\":\"o1\",\"sharedSecret\":\"3132333435363738393031323334353637383930\"}"}`))
	s.defineSequence("Code", [3]string{"UsernameCollectorNode", `{}`, "outcome"}, [3]string{"OathTokenVerifierNode", `{}`, "successOutcome"})
	for range 5 {
		s.fill(s.reply(s.begin("Code"), "ann"), []string{"wrong"})
	}
	s.loginAs("", "ann", "wrong")
	rename := func(body string, headers ...string) apiResponse {
		return s.do(http.MethodPost, alphaPath+"/users/ann?_action=rename", body, headers...)
	}
	for _, step := range []struct {
		got  apiResponse
		want int
	}{
		{rename(`{"username":"zoe"}`, "iPlanetDirectoryPro", s.token()), http.StatusForbidden},
		{rename(`{"username":"a,b"}`, s.operatorHeader()...), http.StatusBadRequest},
		{rename(`{"username":"`+s.demo.User+`"}`, s.operatorHeader()...), http.StatusConflict},
		{rename(`{"username":"zoe"}`, append(s.operatorHeader(), "If-Match", "1")...), http.StatusPreconditionFailed},
		{rename(`{"username":"zoe"}`, s.operatorHeader()...), http.StatusOK},
		{rename(`{"username":"zoe"}`, s.operatorHeader()...), http.StatusNotFound},
	} {
		if step.got.status != step.want {
			t.Errorf("got %d %s, want %d", step.got.status, step.got.text, step.want)
		}
	}
	s.addWithEmail("ann", "other@example.com")
	for name, locked := range map[string]bool{"zoe": true, "ann": false} {
		shown := s.do(http.MethodGet, alphaPath+"/users/"+name, "", s.operatorHeader()...)
		stored, err := s.store.Identity(t.Context(), alphaRealm, name)
		if err != nil || strings.Contains(shown.text, `"totp"`) != locked || (stored.Failures != identity.Failures{}) != locked {
			t.Errorf("%s: %s, %+v, %v", name, shown.text, stored.Failures, err)
		}
	}
}

func showUniqueEmailSetting(t *testing.T, s *testServer) {
	const taken = `{"mail":"unique@example.com"}`
	s.requireOK(s.putUser("holder", taken))
	if a := s.putUser("second", taken); a.status != http.StatusConflict || !strings.Contains(a.text, "belongs to user holder") {
		t.Errorf("in a new installation: %d %s", a.status, a.text)
	}
	s.set(realm.DocumentSojourn, `{"account":{"attributes":["mail"]}}`)
	if a := s.do(http.MethodPut, alphaPath+"/users/"+s.demo.User, taken, "iPlanetDirectoryPro", s.token()); a.status != http.StatusConflict || strings.Contains(a.text, "holder") {
		t.Errorf("in self-service: %d %s", a.status, a.text)
	}
	s.requireOK(s.putUser("third", `{"sn":"Lee"}`))
	report := s.do(http.MethodPost, alphaPath+"/users?_action=import&overwrite=true&allowDifferentId=true", `{"username":"third","entryUUID":"other","mail":"unique@example.com"}`,
		append(s.operatorHeader(), "Content-Type", "application/x-ndjson")...)
	if _, err := s.store.Identity(t.Context(), alphaRealm, "third"); err != nil || !strings.Contains(report.text, "belongs to user holder") {
		t.Errorf("an import that replaces an account: %s, %v", report.text, err)
	}
	s.set(realm.DocumentSojourn, allowSharedEmail)
	s.requireOK(s.putUser("second", taken))
}
