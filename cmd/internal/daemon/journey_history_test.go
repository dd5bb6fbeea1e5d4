package daemon

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"sojourn/cmd/internal/realmdir"
	"sojourn/http/changelog"
	"sojourn/http/journeyhistory"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

const (
	journeysPath  = alphaPath + "/realm-config/sojourn/journeys/"
	verdictScript = "cccccccc-0000-4000-8000-000000000003"
)

// verdictJourney returns a journey that asks for a username, and then runs a shared script that chooses the
// outcome. The IDs of its nodes start with the digit idPrefix.
func verdictJourney(name string, idPrefix int, outcome string) string {
	ask, decide := fmt.Sprint(idPrefix, "aaaaaaa-0000-4000-8000-000000000001"), fmt.Sprint(idPrefix, "bbbbbbb-0000-4000-8000-000000000002")
	return fmt.Sprintf(`{"trees":{%q:{"tree":{"entryNodeId":%q,"nodes":{%[2]q:{"nodeType":"UsernameCollectorNode","connections":{"outcome":%[3]q}},
		%[3]q:{"nodeType":"ScriptedDecisionNode","connections":{"true":%[4]q,"false":%[5]q}}}},
		"nodes":{%[2]q:{"_type":{"_id":"UsernameCollectorNode"}},%[3]q:{"_type":{"_id":"ScriptedDecisionNode"},"script":%[6]q,"outcomes":["true","false"]}},
		"scripts":{%[6]q:{"name":"Verdict","language":"JAVASCRIPT","script":["outcome = '%[7]s'"]}}}}}`, name, ask, decide, success, failure, verdictScript, outcome)
}

func (s *testServer) wantJourneyVersions(journey string, want ...string) {
	s.t.Helper()
	a := s.do(http.MethodGet, journeysPath+journey+"/versions", "", s.operatorHeader()...)
	var page struct{ Result []changelog.JourneyVersion }
	err := json.Unmarshal([]byte(a.text), &page)
	var got []string
	for _, v := range page.Result {
		got = append(got, strings.Join(strings.Fields(fmt.Sprintln(v.Number, v.Author, v.Via, v.Note, v.ChangedWith)), " "))
	}
	if err != nil || !slices.Equal(got, want) {
		s.t.Errorf("versions of %s: %q, %v; want %q", journey, got, err, want)
	}
}

func (s *testServer) journeyRevision(journey string) string {
	return s.do(http.MethodGet, journeysPath+journey, "", s.operatorHeader()...).header.Get("Etag")
}

func TestJourneyRollbackDuringALogin(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	s := newTestServer(t)
	s.changeAs(http.MethodPut, journeysPath+"Verdict?note=closed", verdictJourney("Verdict", 1, "false"))
	s.changeAs(http.MethodPut, journeysPath+"Other?note=open", verdictJourney("Other", 2, "true"))
	inProgress := s.begin("Verdict")

	for _, body := range []string{`{"version":1,"dryRun":true}`, `{"version":1,"note":"again"}`} {
		a := s.do(http.MethodPost, journeysPath+"Verdict?_action=rollback", body, s.operatorHeader()...)
		if want := `{"version":3,"affectedJourneys":["Other"]}`; a.text != want {
			t.Fatalf("%s: %d %s, want %s", body, a.status, a.text, want)
		}
	}
	if a := s.reply(s.begin("Verdict"), "demo"); a.status != http.StatusUnauthorized {
		t.Errorf("a new login: %d %s", a.status, a.text)
	}
	if a := s.reply(inProgress, "demo"); a.field(t, "tokenId") == "" {
		t.Errorf("the login in progress: %d %s", a.status, a.text)
	}
	s.wantJourneyVersions("Verdict", "3 operator rest again", "2 operator rest open Other", "1 operator rest closed")
	s.wantJourneyVersions("Other", "2 operator rest again Verdict", "1 operator rest open")
}

// Of several writers that have read the same revision, one succeeds, whichever members they use.
func TestJourneyIfMatchIsAtomic(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	s.changeAs(http.MethodPut, journeysPath+"Verdict", verdictJourney("Verdict", 1, "true"), "If-None-Match", "*")
	precondition := realm.Precondition{IfMatch: strings.Trim(s.journeyRevision("Verdict"), `"`)}
	errs := make([]error, 8)
	var writers sync.WaitGroup
	for i := range errs {
		member := s.newChangeHistory(s.changes.realms.Catalog).newService(filesOrigin, "")
		script := realm.Document{Kind: realm.KindScript, Realm: alphaRealm, ID: verdictScript, Body: fmt.Appendf(nil, `{"name":"Verdict","script":["// %d"]}`, i)}
		writers.Go(func() {
			p := journeyhistory.Publication{Journey: "Verdict", Precondition: precondition, Writes: []realm.DocumentWrite{{Document: script}}}
			_, errs[i] = member.Apply(t.Context(), member.History.Log, func(tx *config.Tx) error { return tx.Publish(t.Context(), p) })
		})
	}
	writers.Wait()
	if failed := slices.DeleteFunc(errs, func(err error) bool { return err == nil }); len(failed) != 7 {
		t.Errorf("7 of 8 writers must fail: %v", failed)
	}
	s.wantJourneyVersions("Verdict", "2 files", "1 operator rest")
}

func TestJourneyVersionsOfEveryPath(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	s := newTestServer(t)
	putIfMatch := func(revision string, want int) apiResponse {
		t.Helper()
		a := s.do(http.MethodPut, journeysPath+"Verdict", verdictJourney("Verdict", 1, "true"), append(s.operatorHeader(), "If-Match", revision)...)
		if a.status != want {
			t.Fatalf("If-Match %s: %d %s, want %d", revision, a.status, a.text, want)
		}
		return a
	}
	putIfMatch("*", http.StatusPreconditionFailed)
	s.changeAs(http.MethodPut, journeysPath+"Verdict", verdictJourney("Verdict", 1, "true"))
	revision := s.journeyRevision("Verdict")
	s.changeAs(http.MethodPut, alphaPath+"/scripts/"+verdictScript, `{"name":"Verdict","script":["outcome = 'false'"]}`)
	putIfMatch(revision, http.StatusPreconditionFailed)
	if a := putIfMatch(s.journeyRevision("Verdict"), http.StatusOK); a.header.Get("Etag") != s.journeyRevision("Verdict") {
		t.Errorf("the write returned the revision %s", a.header.Get("Etag"))
	}

	backup := s.do(http.MethodGet, "/global-config/sojourn/backup", "", s.operatorHeader()...).text
	s.changeAs(http.MethodDelete, alphaPath+"/realm-config/authentication/authenticationtrees/trees/Verdict", "")
	s.changeAs(http.MethodPost, journeysPath+"Verdict?_action=rollback", `{"version":2}`)
	s.wantJourneyVersions("Verdict", "4 operator rest", "3 operator rest", "2 operator rest", "1 operator rest")
	s.changeAs(http.MethodPost, "/global-config/sojourn/backup", backup, "Content-Type", "application/octet-stream")

	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "alpha"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "alpha", "Verdict.json"), []byte(verdictJourney("Verdict", 1, "false")), 0o600); err != nil {
		t.Fatal(err)
	}
	syncer, err := realmdir.Open(dir, s.changes.newService(filesOrigin, ""), s.changes.Log)
	if err != nil {
		t.Fatal(err)
	}
	syncer.InitialSync(t.Context())
	s.wantJourneyVersions("Verdict", "4 files", "3 operator rest", "2 operator rest", "1 operator rest")

	s.changeAs(http.MethodDelete, "/global-config/realms/L2FscGhh", "")
	if left, err := s.store.Documents(t.Context(), journeyhistory.Kind, alphaRealm); err != nil || len(left) > 0 {
		t.Errorf("%d versions outlive their realm: %v", len(left), err)
	}
}

// A member finds the journeys that use a script in an index of its own.
func TestJourneyIndexFollowsOtherMembersAndRestores(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts three members on real sockets")
	t.Parallel()
	members := startThreeServers(t)
	publish := func(member int, name string, idPrefix int, outcome, want string) {
		t.Helper()
		s := members[member]
		var a apiResponse
		eventually(t, "the member is available", func() bool {
			a = s.do(http.MethodPut, journeysPath+name, verdictJourney(name, idPrefix, outcome), s.operatorHeader()...)
			return a.status != http.StatusServiceUnavailable
		})
		var got changelog.Publication
		if err := json.Unmarshal([]byte(a.text), &got); err != nil || a.status > http.StatusCreated || strings.Join(got.AffectedJourneys, " ") != want {
			t.Errorf("publishing %s on member %d: %d %s; want it to affect %q", name, member, a.status, a.text, want)
		}
	}
	publish(0, "A", 1, "true", "")
	publish(1, "B", 2, "false", "A")
	publish(2, "C", 3, "true", "A B")
	backup := members[0].do(http.MethodGet, "/global-config/sojourn/backup", "", members[0].operatorHeader()...).text
	members[2].changeAs(http.MethodDelete, journeysPath+"B", "")
	publish(0, "A", 1, "false", "C")
	publish(1, "A", 1, "true", "C")
	members[0].changeAs(http.MethodPost, "/global-config/sojourn/backup", backup, "Content-Type", "application/octet-stream")
	publish(1, "A", 1, "false", "B C")
	publish(0, "A", 1, "true", "B C")
}
