package journeys_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"sojourn/http/api/apitest"
	"sojourn/http/console/consoletest"
	"sojourn/http/journeyhistory"
	"sojourn/internal/realm"
)

func (s server) hasDocument(kind realm.DocumentKind, id string) bool {
	_, err := s.Docs.Document(s.T.Context(), kind, realm.Root, id)
	return err == nil
}

func createDraft(viewer *consoletest.Browser, name, source string) consoletest.Page {
	return viewer.Get("/journeys/new").Submit("Create draft", url.Values{"name": {name}, "source": {source}})
}

func TestCreateJourney(t *testing.T) {
	s, chief := newServer(t)
	s.Service.RealmsDir = "realms"
	createDraft(chief, "<b>Staff", "").Expect(http.StatusOK, "<b>Staff Draft", "Check password")
	if s.hasDocument(realm.KindTree, "<b>Staff") {
		t.Error("the new journey is published")
	}
	list := chief.Get("/journeys").Expect(http.StatusOK, "<b>Staff Draft by chief", "Not published")
	chief.Get(findLink(t, list, "Staff")).Expect(http.StatusOK, "Check password")

	for name, want := range map[string]string{"<b>Staff": "A draft with this name", "Login": "A journey with this name", "a/b": "slash", "..": "dots", "": "empty"} {
		createDraft(chief, name, "").Expect(http.StatusBadRequest, want)
	}
	createDraft(chief, "Other", "Gone").Expect(http.StatusBadRequest, "has been deleted")
	chief.Get(findLink(t, list, "Discard")).Submit("Discard draft", nil).Expect(http.StatusOK, "The draft was discarded")
}

func TestPublishedJourneyShowsItsLoginPage(t *testing.T) {
	s, chief := newServer(t)
	s.storeJourney("A&B", true, node{"Ask", "UsernameCollectorNode", "", nil})
	s.storeJourney("Off", false, node{"Ask", "UsernameCollectorNode", "", nil})
	chief.Get("/journeys/view?name=A%26B").Expect(http.StatusOK, "/am/XUI/?realm=/&service=A%26B", "Make default")
	for name, unwanted := range map[string]string{"Off": "Login page", "Login": "Make default"} {
		if text := chief.Get("/journeys/view?name=" + name).Expect(http.StatusOK).Text(); strings.Contains(text, unwanted) {
			t.Errorf("%s offers %q", name, unwanted)
		}
	}
}

func TestCopyJourney(t *testing.T) {
	s, chief := newServer(t)
	s.storeJourney("Directory", true, node{"Bind", "LdapDecisionNode", `"adminPassword":"bind-secret",`, nil})
	form := chief.Get(findLink(t, chief.Get("/journeys"), "Copy.*Directory"))
	form.Submit("Create draft", url.Values{"name": {"Second"}}).Expect(http.StatusOK, "Second Draft", "Bind")
	stored := string(s.Docs.All[apitest.DocumentKey{Kind: journeyhistory.KindDraft, Realm: realm.Root, ID: "Second"}].Body)
	if !strings.Contains(stored, "LdapDecisionNode") || strings.Contains(stored, "bind-secret") || strings.Contains(stored, nodeID("Bind")) {
		t.Errorf("draft: %s", stored)
	}
}

func TestDeleteJourney(t *testing.T) {
	s, chief := newServer(t)
	createDraft(chief, "Old", "")
	s.storeJourney("Old", true, node{"Own", "UsernameCollectorNode", "", map[string]string{"outcome": "Ask"}}, node{"Ask", "UsernameCollectorNode", "", nil})
	s.storeJourney("Outer", true, node{"Call", "InnerTreeEvaluatorNode", `"tree":"Old",`, nil})
	s.store(realm.KindClient, "wiki", `{"advancedOAuth2ClientConfig":{"treeName":"Old"}}`)

	list := chief.Get("/journeys").Expect(http.StatusOK, "Old Draft of Old by chief")
	outdated := chief.Get(findLink(t, list, "Delete.*Old")).Expect(http.StatusOK, "sign in to wiki", "inner journey of Outer", "with 1 node that", "which chief edited last")
	s.store(realm.KindNode, nodeID("Own"), `{"_type":{"_id":"UsernameCollectorNode"},"changed":true}`)
	outdated.Submit("Delete journey", nil).Expect(http.StatusPreconditionFailed, "was not deleted")

	form := chief.Get(outdated.Path)
	form.Submit("Delete journey", nil).Expect(http.StatusOK)
	if s.hasDocument(realm.KindTree, "Old") || s.hasDocument(journeyhistory.KindDraft, "Old") || s.hasDocument(realm.KindNode, nodeID("Own")) || !s.hasDocument(realm.KindNode, nodeID("Ask")) {
		t.Error("exactly the journey, its draft and its own node must be deleted")
	}
	form.Submit("Delete journey", nil).Expect(http.StatusNotFound, "The journey does not exist")
}

func TestDeleteIsRefused(t *testing.T) {
	s, chief := newServer(t)
	s.storeJourney("Login", true,
		node{"Ask", "UsernameCollectorNode", "", map[string]string{"outcome": "Password"}},
		node{"Password", "PasswordCollectorNode", "", map[string]string{"outcome": "Check"}},
		node{"Check", "DataStoreDecisionNode", "", map[string]string{"true": "success", "false": "failure"}})
	chief.Get("/journeys/delete?name=Login").Expect(http.StatusUnprocessableEntity, "lock administrators out")
	chief.Post("/journeys/delete?name=Login", url.Values{"acknowledged": {"true"}}).Expect(http.StatusUnprocessableEntity)

	s.Service.RealmsDir = "realms"
	chief.Get("/journeys/delete?name=Factor").Expect(http.StatusConflict, "managed from files")
	if strings.Contains(chief.Get("/journeys").Text(), "Delete") {
		t.Error("the list offers to delete journeys that are managed from files")
	}
}

func TestNewJourneyAsksForANewPassword(t *testing.T) {
	_, chief := newServer(t)
	createDraft(chief, "Staff", "")
	const file = `
journey: Staff
users: {ann: {password: Given-123, pwdReset: "TRUE"}}
cases:
  - name: temporary password
    steps: [[ann, Given-123], [Given-123, Chosen-456, Chosen-456]]
    stored: {ann: {password: Chosen-456}}`
	chief.Get("/journeys/tests?name=Staff&draft=1").Submit("Save and run", url.Values{"text": {file}}).Expect(http.StatusOK, "1 of 1 test passed")
}
