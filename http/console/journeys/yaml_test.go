package journeys_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"sojourn/actors/shortform"
	"sojourn/actors/tree"
	"sojourn/http/console/consoletest"
	"sojourn/internal/unavailable"
)

const draftYAMLPath = "/journeys/yaml?draft=1&name=Login"

// readYAML returns the content of the text area that the page would submit.
func readYAML(t testing.TB, page consoletest.Page) string {
	t.Helper()
	for _, form := range page.Forms() {
		if form.Fields.Has("text") {
			return form.Fields.Get("text")
		}
	}
	t.Fatalf("no text area in: %s", page.Text())
	return ""
}

// applyYAML replaces a part of the page's text, and submits it with the line endings of a browser.
func applyYAML(t testing.TB, page consoletest.Page, old, replacement string) consoletest.Page {
	t.Helper()
	text := readYAML(t, page)
	if !strings.Contains(text, old) {
		t.Fatalf("no %q in:\n%s", old, text)
	}
	return page.Submit("Apply", url.Values{"text": {strings.ReplaceAll(strings.Replace(text, old, replacement, 1), "\n", "\r\n")}})
}

func TestPublishedYAMLIsReadOnly(t *testing.T) {
	s, chief := newServer(t)
	if page := chief.Get("/journeys/yaml?name=Login").Expect(http.StatusOK, "retryLimit: 7", "journeys export Login --format yaml"); len(page.Forms()) > 0 {
		t.Error("the page has a form")
	}
	if chief.Get(draftYAMLPath).Submit("Apply", nil).Expect(http.StatusOK); s.readDraft("Login") != nil {
		t.Error("applying the unchanged text has stored a draft")
	}
}

func TestYAMLAndDiagramEditOneDraft(t *testing.T) {
	s, chief := newServer(t)
	first := chief.Get(draftYAMLPath).Expect(http.StatusOK, "No problems found")
	for range 2 { // a form that is sent twice is applied once
		applyYAML(t, first, "retryLimit: 7", "retryLimit: 2 # </textarea> agreed").Expect(http.StatusOK, "was applied")
	}
	s.expectAttributes("Login", "Again", map[string]string{"retryLimit": "2"})

	chief.Get(editorPath("Login", "Second factor")).Submit("Remove", nil)
	page := chief.Get(draftYAMLPath).Expect(http.StatusOK, `Line 9 : outcome "true" is not connected`)
	if text := readYAML(t, page); !strings.Contains(text, "2 # </textarea> agreed") || strings.Contains(text, "Second factor") {
		t.Errorf("after an edit in the diagram:\n%s", text)
	}
	if text := readYAML(t, page.Submit("Undo", nil).Submit("Undo", nil)); text != readYAML(t, first) || s.readDraft("Login").HasChanges() {
		t.Errorf("after undoing both steps:\n%s", text)
	}
}

func TestRejectedYAMLIsNotLost(t *testing.T) {
	s, chief := newServer(t)
	page, colleague := chief.Get(draftYAMLPath), chief.Get(draftYAMLPath)
	page = applyYAML(t, page, "then: Check", "then: Chek # mine").Expect(http.StatusBadRequest, `Line 6 : there is no node "Chek"`)
	applyYAML(t, colleague, "retryLimit: 7", "retryLimit: 9").Expect(http.StatusOK)
	page = applyYAML(t, page, "Chek", "Again").Expect(http.StatusPreconditionFailed, "Current draft", "retryLimit: 9", "# mine")
	s.expectAttributes("Login", "Again", map[string]string{"retryLimit": "9"})

	s.Docs.FailWith(&unavailable.Error{Reason: "no leader"})
	page = page.Submit("Apply", nil).Expect(http.StatusServiceUnavailable, "# mine")
	s.Docs.FailWith(nil)
	page.Submit("Apply again", nil).Expect(http.StatusOK, "then: Again # mine")
	s.expectAttributes("Login", "Again", map[string]string{"retryLimit": "7"})
}

func TestYAMLAndDownloadsHaveNoSecrets(t *testing.T) {
	s, chief := newServer(t)
	s.storeJourney("Login", true, node{"Call", "RESTNode", `"restURL":"https://example.com/","basicAuthnPassword":"stored-password",`, nil})
	page := applyYAML(t, chief.Get(draftYAMLPath), "basicAuthnPassword: null", "basicAuthnPassword: typed-password # rotated")
	page = applyYAML(t, page, "example.com/", "example.com/a").Expect(http.StatusOK, "basicAuthnPassword: null # rotated")
	s.expectAttributes("Login", "Call", map[string]string{"basicAuthnPassword": `"typed-password"`})
	shown := page.HTML + s.readDraft("Login").YAML() + chief.Get("/journeys/yaml?name=Login").HTML
	for _, query := range []string{"format=yaml", "format=json", "format=yaml&draft=1", "format=json&draft=1"} {
		file := chief.Get("/journeys/download?name=Login&" + query).Expect(http.StatusOK)
		shown += file.HTML
		data, isYAML, err := shortform.Expand([]byte(file.HTML))
		if !isYAML {
			data = []byte(file.HTML)
		}
		export, decodeErr := tree.DecodeExport(data)
		if err != nil || decodeErr != nil || len(export.Journeys) != 1 || strings.Contains(file.HTML, "example.com/a") != strings.Contains(query, "draft") {
			t.Errorf("%s: %v, %v, in:\n%s", query, err, decodeErr, file.HTML)
		}
		if got := file.Header.Get("Content-Disposition"); got != "attachment; filename=Login."+query[7:11] {
			t.Errorf("%s: Content-Disposition %q", query, got)
		}
	}
	if strings.Contains(shown, "stored-password") || strings.Contains(shown, "typed-password") {
		t.Error("a secret is shown")
	}
}

func TestJourneyThatYAMLCannotExpress(t *testing.T) {
	s, chief := newServer(t)
	s.storeJourney("Login", true, node{"SAML", "Saml2Node", "", nil})
	chief.Get(draftYAMLPath).Expect(http.StatusOK, `the node type "Saml2Node" is not supported`, "Open the diagram")
	chief.Get("/journeys/download?name=Login&format=yaml").Expect(http.StatusBadRequest, "download it as JSON")
	chief.Get("/journeys/download?name=Login&format=xml").Expect(http.StatusBadRequest)
}

// BenchmarkApplyYAML measures the request that applies a change to a journey with 150 nodes, together with the
// request for the page that shows the result.
func BenchmarkApplyYAML(b *testing.B) {
	s, chief := newServer(b)
	s.storeJourney("Login", true, newChain("", 150)...)
	page := applyYAML(b, chief.Get(draftYAMLPath), "    nodes:", "    treeTimeout: 1\n    nodes:")
	old, replacement := "treeTimeout: 1", "treeTimeout: 2"
	for b.Loop() {
		page, old, replacement = applyYAML(b, page, old, replacement), replacement, old
	}
}
