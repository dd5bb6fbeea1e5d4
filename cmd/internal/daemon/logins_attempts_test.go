package daemon

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"

	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/cmd/internal/builtin"
	"sojourn/http/logbook"
	"sojourn/internal/users/identity"
)

// retryingJourneys never end after a wrong password or code.
const retryingJourneys = `
journeys:
  Guess:
    nodes:
      Is it known: {type: IdentifyExistingUserNode, identityAttribute: userName, then: {else: Headers}}
      Headers: {type: ZeroPageLoginNode, usernameHeader: X-User, passwordHeader: X-Password, then: {true: Check, false: Sign in}}
      Sign in: {type: PageNode, nodes: [UsernameCollectorNode, PasswordCollectorNode], then: Check}
      Check: {type: DataStoreDecisionNode, then: {true: App, false: Sign in}}
      App: {type: OathTokenVerifierNode, then: {failureOutcome: App, else: Generate}}
      Generate: {type: OneTimePasswordGeneratorNode, then: Code}
      Code: {type: PageNode, nodes: [OneTimePasswordCollectorDecisionNode], then: {true: success, false: Code}}
`

// listFailures returns the user and reason of each failed login, sorted.
func (s *testServer) listFailures() (failures []string) {
	s.t.Helper()
	a := s.do(http.MethodGet, "/global-config/sojourn/logins?failed=true", "", s.operatorHeader()...)
	var page struct{ Result []logbook.Login }
	if err := json.Unmarshal([]byte(a.text), &page); err != nil {
		s.t.Fatalf("%d %s: %v", a.status, a.text, err)
	}
	for _, l := range page.Result {
		failures = append(failures, l.User+": "+l.Reason)
	}
	slices.Sort(failures)
	return failures
}

func TestGuessesInUnfinishedLoginsAreListed(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	export, err := builtin.Decode([]byte(retryingJourneys))
	if err != nil {
		t.Fatal(err)
	}
	body, err := tree.EncodeExport(export.Journeys, tree.ExportMeta{}, nodes.Builtin())
	if err != nil {
		t.Fatal(err)
	}
	if a := s.do(http.MethodPut, alphaPath+"/realm-config/sojourn/journeys/Guess", string(body), s.operatorHeader()...); a.status != http.StatusCreated {
		t.Fatalf("%d %s", a.status, a.text)
	}
	var want []string
	expect := func(a apiResponse, failures ...string) apiResponse {
		t.Helper()
		want = slices.Sorted(slices.Values(append(want, failures...)))
		if got := s.listFailures(); a.status != http.StatusOK || !slices.Equal(got, want) {
			t.Fatalf("status %d; failures %q, want %q", a.status, got, want)
		}
		return a
	}
	a := expect(s.begin("Guess"))
	a = expect(s.reply(a, "demo", "wrong"), "demo: wrong password")
	a = expect(s.reply(a, "nobody", "wrong"), "no…: no such user")
	a = expect(s.reply(a, "demo", s.demo.Password))
	expect(s.reply(a, "not the code"), "demo: wrong code")
	expect(s.begin("Guess", "X-OpenAM-Username", "demo", "X-OpenAM-Password", "wrong"), "demo: wrong password")
	expect(s.begin("Guess", "X-User", "demo", "X-Password", "wrong"), "demo: wrong password")

	s.user(func(who *identity.Identity) {
		who.Attributes["oathDeviceProfiles"] = []string{`{"uuid":"1","sharedSecret":"` + strings.Repeat("31", 20) + `"}`}
	})
	a = expect(s.begin("Guess", "X-OpenAM-Username", "demo", "X-OpenAM-Password", s.demo.Password))
	expect(s.reply(a, "1", "0"), "demo: wrong authenticator app code")

	counts := s.do(http.MethodGet, "/global-config/sojourn/logins?count=client", "", s.operatorHeader()...)
	if !strings.Contains(counts.text, `{"name":"127.0.0.1","succeeded":0,"failed":6}`) {
		t.Errorf("counts by client: %s", counts.text)
	}
	admin := s.user(func(who *identity.Identity) { who.RealmAdmin = true; delete(who.Attributes, "oathDeviceProfiles") })
	page := s.consolePage("?realm="+string(admin.Realm), s.token())
	if !strings.Contains(page.text, "6 of 7 in the last hour") || !strings.Contains(page.text, "wrong authenticator app code") {
		t.Errorf("the operators' page: %d %s", page.status, page.text)
	}
}
