package daemon

import (
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sojourn/cmd/internal/config"
	"sojourn/internal/testenv"
)

func (s *testServer) wantAttachments(when string, draftStatus, testsStatus int) {
	s.t.Helper()
	for path, want := range map[string]int{"Verdict/draft": draftStatus, "Verdict/tests": testsStatus} {
		if a := s.do(http.MethodGet, journeysPath+path, "", s.operatorHeader()...); a.status != want {
			s.t.Errorf("%s: %s: %d %s, want %d", when, path, a.status, a.text, want)
		}
	}
}

func TestJourneyAttachmentsFollowTheirRealm(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	s := newTestServer(t)
	s.changeAs(http.MethodPut, journeysPath+"Verdict/draft", `{"content":{}}`)
	s.changeAs(http.MethodPut, journeysPath+"Verdict/tests", `{"content":"old"}`)
	backup := s.do(http.MethodGet, "/global-config/sojourn/backup", "", s.operatorHeader()...).text
	restore := func(query string) {
		s.changeAs(http.MethodPost, "/global-config/sojourn/"+query, backup, "Content-Type", "application/octet-stream")
	}

	s.changeAs(http.MethodDelete, "/global-config/realms/L2FscGhh", "")
	s.changeAs(http.MethodPost, "/global-config/realms?_action=create", `{"name":"alpha","parentPath":"/","active":true,"aliases":[]}`)
	restore("backup?_action=restoreRealm&realm=/alpha")
	s.wantAttachments("in a new realm, after a dry run", http.StatusNotFound, http.StatusNotFound)

	s.changeAs(http.MethodDelete, "/global-config/realms/L2FscGhh", "")
	restore("backup?_action=restoreRealm&realm=/alpha&yes=true")
	s.wantAttachments("after the restore of the realm", http.StatusNotFound, http.StatusOK)

	s.changeAs(http.MethodPut, journeysPath+"Verdict/tests", `{"content":"new"}`)
	restore("backup?_action=restoreRealm&realm=/alpha&yes=true")
	if a := s.do(http.MethodGet, journeysPath+"Verdict/tests", "", s.operatorHeader()...); a.field(t, "content") != "new" {
		t.Errorf("the restore replaced stored tests: %s", a.text)
	}

	restore("backup")
	s.wantAttachments("after the restore of the cluster", http.StatusOK, http.StatusOK)
}

func TestJourneyDraftIsOnlyAudited(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := newTestServer(t, func(c *config.Config) { c.Audit.Dir = dir })
	history := s.listChanges(alphaPath, "")
	s.changeAs(http.MethodPut, journeysPath+"Verdict/draft", `{"content":{"typedField":"typedSecret"}}`)
	s.changeAs(http.MethodPut, journeysPath+"Verdict/draft", `{"content":{"typedField":"typedAgain"}}`)
	s.changeAs(http.MethodDelete, journeysPath+"Verdict/draft", "")
	if got := s.listChanges(alphaPath, ""); !slices.Equal(got, history) {
		t.Errorf("change history: %q, want %q", got, history)
	}
	var logged string
	eventually(t, "three audit events", func() bool {
		text, _ := os.ReadFile(filepath.Join(dir, "config.audit.json")) // the file may not exist yet
		logged = string(text)
		return strings.Count(logged, "journeyDraft/Verdict") == 3
	})
	if strings.Contains(logged, "typed") {
		t.Errorf("the audit log has the draft's content: %s", logged)
	}
}
