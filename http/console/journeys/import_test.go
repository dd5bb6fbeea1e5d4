package journeys_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"mime/multipart"
	"net/http"
	"strings"
	"testing"
	"unicode/utf16"

	"sojourn/actors/tree"
	"sojourn/http/console/consoletest"
	"sojourn/internal/realm"
)

func (p publishFixture) upload(content string) consoletest.Page {
	p.T.Helper()
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	file, err := form.CreateFormFile("file", "export.json")
	p.must(err)
	_, err = file.Write([]byte(content))
	p.must(err)
	p.must(form.Close())
	return p.admin.Send(http.MethodPost, "/journeys/import", form.FormDataContentType(), &body)
}

const askYAML = "journeys:\n  Ask:\n    description: Grüße\n    nodes:\n      Name: {type: UsernameCollectorNode, then: failure}\n"

// newExport returns an export in which Outer calls Inner and has an unsupported node.
func newExport() string {
	return fmt.Sprintf(`{"script":{"spare":{"name":"Spare","script":["1"]}},"trees":{
		"Broken":{"tree":{"nodes":7}},
		"Outer":{"themes":[{}],"tree":{"entryNodeId":%[1]q,"nodes":{
				%[1]q:{"displayName":"Call","nodeType":"InnerTreeEvaluatorNode","connections":{"true":%[2]q}},%[2]q:{"displayName":"Vendor","nodeType":"AcmeNode"}}},
			"nodes":{%[1]q:{"tree":"Inner"},%[2]q:{"level":3}}},
		"Inner":{"tree":{"entryNodeId":%[3]q,"nodes":{%[3]q:{"displayName":"Name","nodeType":"UsernameCollectorNode","connections":{"outcome":%[4]q}}}},
			"nodes":{%[3]q:{}},
			"scripts":{%[5]q:{"name":"Tools","context":"LIBRARY","language":"JAVASCRIPT","script":["exports.a = 1"]}},
			"emailTemplates":{"hello":{"subject":{"en":"Hi"},"message":{"en":"Hello"},"defaultLocale":"en","enabled":true}}}}}`,
		nodeID("Import call"), nodeID("Vendor"), nodeID("Import name"), tree.Failure, nodeID("Tools"))
}

func TestImportCreatesDraftsAndReportsTheRest(t *testing.T) {
	p := newPublishFixture(t)
	isStored := func(kind realm.DocumentKind, id string) bool {
		_, err := p.Docs.Document(t.Context(), kind, realm.Root, id)
		return err == nil
	}
	for range 2 {
		report := p.upload(newExport()).Expect(http.StatusOK, "as 2 drafts", "Inner Draft Open", "Outer Draft with errors", `"AcmeNode" is not supported`,
			"Broken Not imported It cannot be read", `section "themes"`, `script "Spare"`)
		if strings.Contains(report.Text(), "replaced") {
			t.Errorf("a repeated import replaces a draft: %s", report.Text())
		}
	}
	if isStored(realm.KindTree, "Inner") || isStored(realm.KindScript, nodeID("Tools")) || isStored(realm.KindEmailTemplate, "hello") {
		t.Error("the import has published something")
	}
	p.admin.Get("/journeys").Expect(http.StatusOK, "Outer Draft by chief")
	p.admin.Get("/journeys/view?draft=1&name=Outer").Expect(http.StatusOK, `"Inner" is only a draft: publish it first`, `"AcmeNode" is not supported`)

	editor := p.admin.Get("/journeys/view?draft=1&name=Inner").Expect(http.StatusOK, "Email template hello Script Tools")
	editor.Submit("Apply", map[string][]string{"description": {"Edited"}}).Expect(http.StatusOK, "Script Tools")
	p.review("Inner").Expect(http.StatusOK, `also adds the script "Tools"`, `also adds the email template "hello"`).Submit("Publish", nil).Expect(http.StatusOK, "was published")
	if !isStored(realm.KindScript, nodeID("Tools")) || !isStored(realm.KindEmailTemplate, "hello") {
		t.Error("the library or the template was not published")
	}
}

func TestImportOfOnlyAChangedTemplateIsPublished(t *testing.T) {
	p := newPublishFixture(t)
	p.upload(newExport())
	p.review("Inner").Submit("Publish", nil)
	p.upload(newExport()).Expect(http.StatusOK, "Inner Unchanged")
	p.upload(strings.Replace(newExport(), "Hello", "Welcome", 1))
	p.review("Inner").Expect(http.StatusOK, "also replaces the email template", "What the draft changes Email template hello").
		Submit("Publish", nil).Expect(http.StatusOK, "was published. The journey's nodes")
	if d, _ := p.Docs.Document(t.Context(), realm.KindEmailTemplate, realm.Root, "hello"); !bytes.Contains(d.Body, []byte("Welcome")) {
		t.Errorf("the template is %s", d.Body)
	}
}

func TestImportOverADraftCanBeUndone(t *testing.T) {
	p := newPublishFixture(t)
	p.edit("Staff", func(j tree.Journey) { j.Tree.Description = "Mine" })
	report := p.upload(strings.Replace(askYAML, "Ask", "Staff", 1)).Expect(http.StatusOK, "has replaced the draft by")
	editor := p.admin.Get(findLink(t, report, "Open the draft"))
	if !strings.Contains(editor.HTML, "Grüße") || !strings.Contains(editor.Submit("Undo", nil).HTML, "Mine") {
		t.Error("the import is not a step of the draft")
	}
}

func TestImportReadsAnyEncoding(t *testing.T) {
	inUTF16, _ := binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune("\ufeff"+askYAML)))
	for _, content := range []string{askYAML, "\ufeff" + askYAML, string(inUTF16)} {
		if editor := newPublishFixture(t).upload(content).Expect(http.StatusOK, "imported as a draft"); !strings.Contains(editor.HTML, "Grüße") {
			t.Errorf("%.10q: %s", content, editor.Text())
		}
	}
	p := newPublishFixture(t)
	for content, want := range map[string]string{
		strings.Replace(askYAML, "ü", "\xfc", 1): "line 3", "": "neither a JSON export", `{"trees":{}}`: "has no journeys", `{"trees":`: "unexpected end",
		askYAML + "clients: {}\n": `unknown key "clients"`,
	} {
		p.upload(content).Expect(http.StatusBadRequest, "Nothing was imported", want)
	}
	p.upload(strings.Repeat(" ", tree.MaxFileSize+5000)).Expect(http.StatusRequestEntityTooLarge)
}
