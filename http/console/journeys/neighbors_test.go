package journeys_test

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"sojourn/actors/shortform"
	"sojourn/actors/tree"
	"sojourn/http/client"
	"sojourn/http/console/consoletest"
	manage "sojourn/http/manage/journeys"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

// importYAML stores the only journey of a YAML file.
func (p publishFixture) importYAML(text string) {
	p.T.Helper()
	raw, _, err := shortform.Expand([]byte(text))
	p.must(err)
	export, err := tree.DecodeExport(raw)
	p.must(err)
	_, err = manage.Store(p.T.Context(), p.api, "/", export.Journeys[0], client.JourneyOptions{})
	p.must(err)
}

const builtInLoginYAML = `journeys:
  Login:
    nodes:
      Ask: {type: PageNode, nodes: [UsernameCollectorNode, PasswordCollectorNode], then: Check}
      Check: {type: DataStoreDecisionNode, then: {true: success, false: failure}}
`

func TestReviewWarnsAboutASkippedSecondFactor(t *testing.T) {
	const warning = "users who have a second factor can sign in without it"
	p := newPublishFixture(t)
	p.importYAML(builtInLoginYAML)
	expectNoText(t, p.review("Login"), warning)
	createDraft(p.admin, "Copy", "Login")
	p.review("Copy").Expect(http.StatusOK, warning)

	p.importYAML(strings.NewReplacer("Login", "Strict", "true: success", "true: Code").Replace(builtInLoginYAML) +
		"      Code: {type: OathTokenVerifierNode, then: {successOutcome: success, failureOutcome: failure, notRegisteredOutcome: failure}}")
	expectNoText(t, p.review("Strict"), warning)

	p.admin.Get("/journeys/rollback?name=Login&version=1").Expect(http.StatusOK, "stops being a built-in journey")
}

func TestChosenScriptDoesNotOverwriteANewerVersion(t *testing.T) {
	testenv.SkipUnlessSlow(t, "renders many pages")
	p := newPublishFixture(t)
	storeRisk := func(line string) {
		p.store(realm.KindScript, riskScriptID, `{"name":"Risk","language":"JAVASCRIPT","script":["`+line+`","outcome = 'true';"]}`)
	}
	chooseRisk := func(name string) consoletest.Page {
		createDraft(p.admin, name, "")
		return addNode(t, p.admin, p.admin.Get(editorPath(name, "")), "Add a node at the start", "Scripted Decision").
			Submit("Apply", url.Values{"attribute-script": {riskScriptID}, "next-1": {nodeID("failure")}})
	}
	chooseRisk("Chosen")
	storeRisk("var newer;")
	p.review("Chosen").Submit("Publish", checkBoxes("accept-findings")).Expect(http.StatusOK, "was published")
	if published, _ := p.export("Chosen"); !strings.Contains(string(published), "var newer;") {
		t.Errorf("the script was overwritten: %s", published)
	}

	p.admin.Get(findLink(t, chooseRisk("Edited"), "Edit the script")).Submit("Apply to the draft", url.Values{"source": {"var mine;"}})
	review := p.review("Edited").Expect(http.StatusOK, `replaces the realm's script "Risk"`, "Removed: var newer;")
	storeRisk("var newest;")
	review.Submit("Publish", checkBoxes("accept-findings")).Expect(http.StatusPreconditionFailed, "Removed: var newest;")
}

func TestDraftIsRedundantAfterItsDownloadIsImported(t *testing.T) {
	p := newPublishFixture(t)
	addNode(t, p.admin, p.admin.Get(editorPath("Password", "")), "Add a node at the start", "Password Collector")
	p.importYAML(p.admin.Get("/journeys/download?draft=1&name=Password").HTML)
	p.review("Password").Expect(http.StatusOK, "The draft equals the published journey").Submit("Close the draft", nil)
	if p.readDraft("Password") != nil {
		t.Error("the draft remains")
	}
}

func TestUnreadableDraftIsNotReplaced(t *testing.T) {
	p := newPublishFixture(t)
	for _, name := range []string{"Login", "Unpublished"} {
		_, err := p.api.PutJourneyDraft(t.Context(), "/", name, "", json.RawMessage(`{"format":2}`))
		p.must(err)
		p.admin.Get(editorPath(name, "")).Expect(http.StatusConflict, "format version 2", "journeys drafts discard "+name)
	}
	createDraft(p.admin, "Unpublished", "").Expect(http.StatusBadRequest, "A draft with this name already exists")
	p.admin.Get("/journeys").Expect(http.StatusOK)
	p.admin.Get("/journeys/view?name=Login").Expect(http.StatusOK, "Continue editing")
}

// frodo reads the script of each such node, and exports nothing if the attribute is missing.
func TestNewNodesHaveTheAttributesThatFrodoReads(t *testing.T) {
	s, chief := newServer(t)
	for _, title := range []string{"Social Provider Handler", "Configuration Provider"} {
		addNode(t, chief, chief.Get(editorPath("Factor", "")), "Add a node at the start", title)
		if j := s.readDraft("Factor").Journey(); j.Nodes[j.Tree.Entry].Attributes["script"] == nil {
			t.Errorf("a new %s has no attribute script", title)
		}
	}
}
