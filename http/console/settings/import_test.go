package settings_test

import (
	"bytes"
	"fmt"
	"mime/multipart"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"sojourn/http/console/consoletest"
	"sojourn/internal/realm"
)

const amExport = `{"authentication":{"core":{"orgConfig":"ldapService"}},"<b>kind":{"<i>name":{}},
	"application":{"app":{"coreOAuth2ClientConfig":{"userpassword":"a-secret-of-the-export","redirectionUris":["https://&{fqdn}/cb"]}}}}`

func uploadExport(t *testing.T, browser *consoletest.Browser, path, content string) consoletest.Page {
	t.Helper()
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	file, err := form.CreateFormFile("file", "am.json")
	if err != nil {
		t.Fatal(err)
	}
	fmt.Fprint(file, content)
	form.Close()
	return browser.Send(http.MethodPost, path, form.FormDataContentType(), &body)
}

func TestImportFromPingAM(t *testing.T) {
	s, chief := newServer(t)
	isStored := func() bool {
		_, err := s.Docs.Document(t.Context(), realm.KindClient, "/shop", "app")
		return err == nil
	}
	uploadExport(t, chief, "/settings/import", "{").Expect(http.StatusBadRequest, "The file cannot be read")
	page := uploadExport(t, chief, "/settings/import", amExport).Expect(http.StatusBadRequest, "does not name its realm")
	page = page.Submit("Update preview", url.Values{"target": {"/shop"}}).Expect(http.StatusOK, "have no value: fqdn", "<b>kind", "<i>name", "--stock-chain")
	for _, hidden := range []string{"<b>kind", "<i>name", "a-secret"} {
		if strings.Contains(page.HTML, hidden) {
			t.Errorf("the preview contains %s", hidden)
		}
	}
	page = page.Submit("Import 2 objects", url.Values{"values": {"fqdn=a.example"}, "stock-chain": {"on"}}).Expect(http.StatusOK, "because you changed the options")
	if isStored() {
		t.Fatal("a preview has stored the client")
	}
	page.Submit("Import 5 objects", nil).Expect(http.StatusOK, "The import is stored, but blockers remain", "--to /shop")
	if !isStored() {
		t.Error("the client was not stored")
	}
}

func TestImportFromPingAMNeedsTheRole(t *testing.T) {
	s, _ := newServer(t)
	s.store(realm.KindRealm, "/", "/alpha", "{}")
	uploadExport(t, s.SignIn("/", "helper"), "/settings/import", amExport).Expect(http.StatusForbidden)
	page := uploadExport(t, s.SignIn("/alpha", "local"), "/settings/import?realm=/alpha", amExport)
	page.Submit("Update preview", url.Values{"target": {"/"}}).Expect(http.StatusForbidden)
	page.Submit("Update preview", url.Values{"target": {"/alpha"}}).Expect(http.StatusOK, "Realm /alpha")
}
