package builtin

import (
	"crypto/rand"
	"net/http"
	"strings"
	"testing"

	"sojourn/actors/draft"
	"sojourn/http/console/consoletest"
	editor "sojourn/http/console/journeys"
	"sojourn/http/console/ui"
	manage "sojourn/http/manage/journeys"
	"sojourn/internal/testenv"
)

// The console's review has no finding for an unchanged journey, and requires an acknowledgment once a
// password check is removed.
func TestReviewFlagsARemovedPasswordCheck(t *testing.T) {
	testenv.SkipUnlessSlow(t, "takes every built-in journey through the console")
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	s := consoletest.New(t, consoletest.Config{Screens: []ui.Screen{editor.Screen(rand.Reader, consoletest.NewSandbox())}})
	api, chief := s.Client(t), s.SignIn("/", "chief")
	all, err := LoadAllJourneys()
	must(err)
	_, err = manage.AddMissing(t.Context(), api, "/", all.Journeys)
	must(err)

	set, removed := loadSet(t, LoadAllJourneys), 0
	for name, definition := range set.Trees {
		path := "/journeys/publish?draft=1&name=" + name
		chief.Get(path).Expect(http.StatusOK, "check found no path", "No new findings", "No problems")
		for id, v := range definition.Nodes {
			if v.Type != "IdentityStoreDecisionNode" {
				continue
			}
			_, revision, err := api.ExportJourney(t.Context(), "/", name)
			must(err)
			published, _ := set.Journey(name)
			edited, _ := withoutNode(set, name, id, v.Connections["TRUE"]).Journey(name)
			d := draft.New(name, published, revision)
			must(d.Commit("remove", edited))
			content, err := d.Encode()
			must(err)
			rev, err := api.PutJourneyDraft(t.Context(), "/", name, "", content)
			must(err)
			page := chief.Get(path).Expect(http.StatusOK, "New In ", "a path to success verifies")
			if refused := page.Submit("Publish", map[string][]string{"acknowledged": {"true"}}); !strings.Contains(refused.Text(), "credentials Check this box") {
				t.Errorf("%s without its password check: %s", name, refused.Text())
			}
			must(api.DeleteJourneyDraft(t.Context(), "/", name, rev))
			removed++
		}
	}
	if removed == 0 {
		t.Error("no journey has a password check")
	}
}
