package journeys_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"sojourn/actors/draft"
	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/http/console/consoletest"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/unavailable"
)

// editorPath returns the path of a journey's editor with the named node selected, if any.
func editorPath(journey, nodeName string) string {
	path := "/journeys/view?draft=1&name=" + url.QueryEscape(journey)
	if nodeName != "" {
		path += "&node=" + nodeID(nodeName)
	}
	return path
}

// readDraft returns the stored draft of a journey, or nil if it has none.
func (s server) readDraft(name string) *draft.Draft {
	s.T.Helper()
	stored, err := s.Client(s.T).JourneyDraft(s.T.Context(), "/", name)
	if err != nil {
		return nil
	}
	d, err := draft.Decode(name, stored.Content)
	if err != nil {
		s.T.Fatal(err)
	}
	return d
}

func (s server) expectAttributes(journey, nodeName string, want map[string]string) {
	s.T.Helper()
	attributes := s.readDraft(journey).Journey().Nodes[tree.NodeID(nodeID(nodeName))].Attributes
	for name, value := range want {
		if got := string(attributes[name]); got != value {
			s.T.Errorf("%s is %s, want %s", name, got, value)
		}
	}
}

// addNode follows the link with the given label, and adds a node of the type with the given title.
func addNode(t *testing.T, browser *consoletest.Browser, page consoletest.Page, link, title string) consoletest.Page {
	t.Helper()
	for _, form := range browser.Get(findLink(t, page, link)).Forms() {
		if strings.HasPrefix(form.Button, title+" ") {
			return browser.Post(form.Action, form.Fields).Expect(http.StatusOK)
		}
	}
	t.Fatalf("the type %s is not offered", title)
	return page
}

func TestAddConnectAndUndo(t *testing.T) {
	s, chief := newServer(t)
	page := chief.Get(findLink(t, chief.Get("/journeys/view?name=Login&node="+nodeID("Second factor")), "edit-journey")).Expect(http.StatusOK, "Login Draft")
	if s.readDraft("Login") != nil {
		t.Fatal("opening the editor has stored a draft")
	}
	page = addNode(t, chief, page, "Add a node after False", "Retry Limit Decision")
	page = page.Submit("Apply", url.Values{"title": {"Twice"}, "attribute-retryLimit": {" 2 "}, "next-0": {nodeID("Second factor")}}).Expect(http.StatusOK, "Twice Close")
	if nodes, edges := strings.Count(page.HTML, `class="node changed`), strings.Count(page.HTML, `class="edge changed"`); nodes != 1 || edges != 2 {
		t.Errorf("%d nodes and %d edges are marked as changed, want 1 and 2", nodes, edges)
	}
	const draftList = "/journeys/nodes?name=Login&draft=1"
	chief.Get(draftList).Expect(http.StatusOK, "False → Twice", "Retry → Second factor Reject → Failure")
	if published := chief.Get("/journeys/nodes?name=Login").Expect(http.StatusOK, "Draft by chief", "Continue editing"); strings.Contains(published.Text(), "Twice") {
		t.Error("the published journey has changed")
	}

	page = page.Submit("Undo", nil).Expect(http.StatusOK).Submit("Undo", nil).Expect(http.StatusOK)
	if s.readDraft("Login").HasChanges() {
		t.Error("changes remain after undo")
	}
	page.Submit("Redo", nil)
	chief.Get(draftList).Expect(http.StatusOK, "False → Retry Limit Decision")
}

func TestConnectByDragging(t *testing.T) {
	s, chief := newServer(t)
	connect := func(from, outcome, to string) consoletest.Page {
		fields := url.Values{"edit": {"connect"}, "from": {from}, "outcome": {outcome}, "to": {to}}
		for _, form := range chief.Get(editorPath("Login", "")).Forms() {
			fields["rev"] = append(fields["rev"], form.Fields["rev"]...)
		}
		return chief.Post(editorPath("Login", ""), fields)
	}
	connect("", "", nodeID("Check")).Expect(http.StatusOK, "Start → Check")
	connect(nodeID("Check"), "maybe", nodeID("Ask")).Expect(http.StatusBadRequest, `The node has no outcome "maybe"`)
	if entry := s.readDraft("Login").Journey().Tree.Entry; string(entry) != nodeID("Check") {
		t.Errorf("the journey starts at %s", entry)
	}
}

func TestConcurrentEditsAreNoticed(t *testing.T) {
	_, chief := newServer(t)
	for _, name := range []string{"the first edit", "a later edit"} {
		mine := chief.Get(editorPath("Login", "Again"))
		chief.Get(editorPath("Login", "Check")).Submit("Apply", url.Values{"title": {name}})
		refused := mine.Submit("Apply", url.Values{"title": {"Mine after " + name}}).Expect(http.StatusPreconditionFailed, "The draft has changed")
		refused.Submit("Apply", nil).Expect(http.StatusOK, "Mine after "+name+" Close", name)
	}
}

func TestApplyingAgainRetainsAConcurrentEditOfTheSameNode(t *testing.T) {
	s, chief := newServer(t)
	s.storeJourney("Shared", true, node{"Retry", "RetryLimitDecisionNode", `"retryLimit":3,"incrementUserAttributeOnFailure":false,`, nil})
	mine := chief.Get(editorPath("Shared", "Retry"))
	for i, theirs := range []url.Values{
		{"attribute-retryLimit": {"5"}, "next-1": {string(tree.Failure)}},
		{"attribute-retryLimit": {"7"}, "attribute-incrementUserAttributeOnFailure": {"true"}},
	} {
		chief.Get(editorPath("Shared", "Retry")).Submit("Apply", theirs).Expect(http.StatusOK)
		var typed url.Values
		if i == 0 {
			typed = url.Values{"title": {"Mine"}}
		}
		mine = mine.Submit("Apply", typed).Expect(http.StatusPreconditionFailed)
	}
	mine.Submit("Apply", nil).Expect(http.StatusOK, "Mine Close")
	s.expectAttributes("Shared", "Retry", map[string]string{"retryLimit": "7", "incrementUserAttributeOnFailure": "true"})
	chief.Get("/journeys/nodes?name=Shared&draft=1").Expect(http.StatusOK, "Reject → Failure")
}

func TestApplyingAgainRetainsConcurrentSettings(t *testing.T) {
	s, chief := newServer(t)
	mine := chief.Get(editorPath("Login", ""))
	chief.Get(editorPath("Login", "")).Submit("Apply", url.Values{"description": {"Theirs"}, "start": {nodeID("Check")}})
	mine.Submit("Apply", url.Values{"mustRun": {"true"}}).Expect(http.StatusPreconditionFailed).Submit("Apply", nil).Expect(http.StatusOK)
	if got := s.readDraft("Login").Journey().Tree; got.Description != "Theirs" || string(got.Entry) != nodeID("Check") || !got.MustRun {
		t.Errorf("settings: %+v", got)
	}
}

func TestScriptFormRetainsAnotherChange(t *testing.T) {
	p := newPublishFixture(t)
	path := "/journeys/script?name=Staff&draft=1&node=" + nodeID("Staff risk")
	mine := p.admin.Get(path)
	p.admin.Get(path).Submit("Apply to the draft", url.Values{"source": {"outcome = 'theirs';"}})
	mine.Submit("Apply to the draft", url.Values{"title": {"Mine"}}).Expect(http.StatusOK)
	mine.Submit("Apply to the draft", url.Values{"source": {"outcome = 'mine';"}}).Expect(http.StatusPreconditionFailed, "Stored value: outcome = 'theirs';")
	if got := p.readDraft("Staff").Journey().Scripts[riskScriptID]; got.Name != "Mine" || got.Text != "outcome = 'theirs';" {
		t.Errorf("the script is %+v", got)
	}
}

func TestLocalizedTextNeedsNoLocale(t *testing.T) {
	s, chief := newServer(t)
	s.storeJourney("Ask", true, node{"Say", "MessageNode", `"message":{"DE":"Hallo"},`, nil})
	apply := func(text, translations string) consoletest.Page {
		return chief.Get(editorPath("Ask", "Say")).Submit("Apply", url.Values{"attribute-message": {text}, "translations-message": {translations}})
	}
	for _, tc := range [][3]string{
		{"Tell us more", "DE: Mehr", `{"DE":"Mehr","en":"Tell us more"}`},
		{"Step 2: your details", "pt-BR: Passo 2: dados", `{"en":"Step 2: your details","pt-BR":"Passo 2: dados"}`},
		{"tip: look twice", "", `{"en":"tip: look twice"}`},
	} {
		apply(tc[0], tc[1]).Expect(http.StatusOK)
		s.expectAttributes("Ask", "Say", map[string]string{"message": tc[2]})
	}
	apply("Hello", "Step 2: Ihre Daten").Expect(http.StatusBadRequest, "Line 1 must start with a language code")
}

func TestDraftWithoutChangesFollowsThePublishedJourney(t *testing.T) {
	s, chief := newServer(t)
	stale := chief.Get(editorPath("Factor", "Restart")).Submit("Remove", nil).Submit("Undo", nil)
	s.storeJourney("Factor", true, node{"Newer", "UsernameCollectorNode", "", nil})
	chief.Get(editorPath("Factor", "Newer")).Expect(http.StatusOK, "Newer Close")
	stale.Submit("Apply", nil).Expect(http.StatusPreconditionFailed)
}

// Applying the panel of any node type without touching a field must not change the node.
func TestUnchangedPanelChangesNothing(t *testing.T) {
	testenv.SkipUnlessSlow(t, "renders many pages")
	s, chief := newServer(t)
	for _, nodeType := range nodes.Builtin().Types() {
		s.storeJourney("Single", true, node{"Only", nodeType.Name, `"vendorOption":{"a":1},`, map[string]string{"stale": "Missing"}})
		chief.Get(editorPath("Single", "Only")).Submit("Apply", nil).Expect(http.StatusOK, "cannot be edited here: vendorOption")
		if d := s.readDraft("Single"); d != nil && d.HasChanges() {
			t.Fatalf("%s has changed: %s", nodeType.Name, d.Journey().Nodes[tree.NodeID(nodeID("Only"))].Attributes)
		}
	}
}

func TestAttributesAndSecrets(t *testing.T) {
	s, chief := newServer(t)
	s.storeJourney("Call", true, node{
		"HTTP", "RESTNode", `"restURL":"https://api.example.com","basicAuthnPassword":"hush","privateKey":"hush","headersMap":{"Authorization":"hush","Accept":"a"},`, nil,
	})
	page := chief.Get(editorPath("Call", "HTTP"))
	page.Submit("Apply", url.Values{"attribute-headersMap": {"Accept"}}).Expect(http.StatusBadRequest, `Entry 1 must have the form "name: value"`)
	page = page.Submit("Apply", url.Values{
		"attribute-headersMap": {"Authorization: (secret)\r\nX-Token: hush2\r\nAccept: <b>"}, "remove-privateKey": {"true"}, "attribute-basicAuthnPassword": {"hush3"},
	}).Expect(http.StatusOK, "X-Token: (secret)")
	page = page.Submit("Apply", url.Values{"attribute-headersMap": {"Authorization: (secret)\nX-Token: (secret)"}})
	s.expectAttributes("Call", "HTTP", map[string]string{
		"headersMap": `{"Authorization":null,"X-Token":"hush2"}`, "privateKey": `""`, "basicAuthnPassword": `"hush3"`,
	})
	if strings.Contains(page.HTML, "hush") {
		t.Error("the panel shows a secret")
	}
}

func TestPlaceholdersAndUnusualValues(t *testing.T) {
	s, chief := newServer(t)
	s.storeJourney("Odd", true,
		node{"Retry", "RetryLimitDecisionNode", `"retryLimit":"&{tries|3}","incrementUserAttributeOnFailure":"&{count}",`, nil},
		node{"Choice", "ChoiceCollectorNode", `"choices":["a\nb"," c"],`, nil})
	page := chief.Get(editorPath("Odd", "Retry"))
	page.Submit("Apply", url.Values{"attribute-retryLimit": {"many"}}).Expect(http.StatusBadRequest, "Enter a whole number")
	page.Submit("Apply", url.Values{"attribute-retryLimit": {"&{tries|5}"}})
	s.expectAttributes("Odd", "Retry", map[string]string{"retryLimit": `"&{tries|5}"`, "incrementUserAttributeOnFailure": `"&{count}"`})
	page = chief.Get(editorPath("Odd", "Choice")).Expect(http.StatusOK, "shown as JSON")
	page.Submit("Apply", url.Values{"attribute-choices": {`["a`}}).Expect(http.StatusBadRequest, "Enter valid JSON")
}

func TestEditPage(t *testing.T) {
	s, chief := newServer(t)
	page := addNode(t, chief, chief.Get(editorPath("Login", "")), "Add a node at the start", "Page").Expect(http.StatusOK, "Needs configuration")
	pagePath := page.Path
	addNode(t, chief, page, "Add to the page", "Password Collector").Expect(http.StatusOK, "On the page Page")
	addNode(t, chief, chief.Get(pagePath), "Add to the page", "Username Collector").Submit("Apply", url.Values{"title": {"Name"}}).Submit("Move up", nil)
	page = chief.Get(pagePath).Expect(http.StatusOK, "On this page Name Password Collector")
	chief.Get(findLink(t, page, ">Password Collector</bdi>")).Submit("Remove", nil).Expect(http.StatusOK, "On this page Name Add to the page")
	chief.Get("/journeys/nodes?name=Login&draft=1").Expect(http.StatusOK, "starts at: Page", "Next → Ask")
	if count := len(s.readDraft("Login").Journey().Nodes); count != 6 {
		t.Errorf("the draft has %d nodes", count)
	}
}

func TestEditScripts(t *testing.T) {
	s, chief := newServer(t)
	shared := nodeID("shared script")
	s.store(realm.KindScript, shared, `{"name":"Shared","language":"JAVASCRIPT","script":["one();\r","two();"]}`)
	page := addNode(t, chief, chief.Get(editorPath("Login", "Check")), "Add a node after True", "Scripted Decision")
	page = chief.Get(findLink(t, page, "Edit the script")).Submit("Apply to the draft", url.Values{"source": {"if (1 < 2) {\r\n}"}}).Expect(http.StatusOK, "Scripted Decision Close")
	readScripts := func() string {
		var texts []string
		for _, script := range s.readDraft("Login").Journey().Scripts {
			texts = append(texts, script.Name, script.Text)
		}
		encoded, _ := json.Marshal(texts)
		return string(encoded)
	}
	if got := readScripts(); got != `["Login - Scripted Decision","if (1 \u003c 2) {\n}"]` {
		t.Errorf("scripts: %s", got)
	}
	page = page.Submit("Apply", url.Values{"attribute-script": {shared}})
	chief.Get(findLink(t, page, "Edit the script")).Submit("Apply to the draft", url.Values{"title": {"Common"}})
	if got := readScripts(); got != `["Common","one();\r\ntwo();"]` {
		t.Errorf("scripts: %s", got)
	}
}

func TestEditSettingsAndDiscard(t *testing.T) {
	s, chief := newServer(t)
	page := chief.Get(editorPath("Login", ""))
	page.Submit("Apply", url.Values{"idleTimeout": {"-1"}}).Expect(http.StatusBadRequest, "Enter a whole number of minutes")
	page = page.Submit("Apply", url.Values{"description": {"<i>Staff"}, "mustRun": {"true"}, "idleTimeout": {"15"}}).Expect(http.StatusOK, "Last edited by chief")
	if got := s.readDraft("Login").Journey().Tree; got.Description != "<i>Staff" || !got.MustRun || !got.Enabled || got.MaxIdle.Minutes() != 15 {
		t.Errorf("settings: %+v", got)
	}
	confirmation := chief.Get(findLink(t, page, "Discard draft"))
	for range 2 {
		confirmation.Submit("Discard draft", nil).Expect(http.StatusOK, "The draft was discarded")
	}
	if s.readDraft("Login") != nil {
		t.Error("the draft still exists")
	}
}

func TestEditorDuringAnOutage(t *testing.T) {
	s, chief := newServer(t)
	chief.Get(editorPath("Gone", "")).Expect(http.StatusNotFound)
	page := chief.Get(editorPath("Login", "Again"))
	s.Docs.FailWith(&unavailable.Error{Reason: "no leader"})
	page.Submit("Remove", nil).Expect(http.StatusServiceUnavailable)
}

// BenchmarkEdit measures the server's work for one edit of a journey with 150 nodes: the request that applies it,
// and the request for the page that shows the result.
func BenchmarkEdit(b *testing.B) {
	s, chief := newServer(b)
	s.storeJourney("Large", true, newChain("", 150)...)
	forms := chief.Get(editorPath("Large", "75")).Forms()
	form, edits := forms[len(forms)-1], 0 // the last button is Apply
	for b.Loop() {
		edits++
		form.Fields.Set("title", fmt.Sprint("Edit ", edits))
		page := chief.Post(form.Action, form.Fields)
		_, rev, _ := strings.Cut(page.HTML, `name="rev" value="`)
		rev, _, _ = strings.Cut(rev, `"`)
		if form.Fields.Set("rev", rev); page.Status != http.StatusOK {
			b.Fatal(page.Text())
		}
	}
}
