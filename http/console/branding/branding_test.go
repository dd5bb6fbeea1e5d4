package branding_test

import (
	"bytes"
	"encoding/base64"
	"mime/multipart"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"sojourn/http/api/apitest"
	"sojourn/http/console/branding"
	"sojourn/http/console/consoletest"
	"sojourn/http/console/ui"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

const markup = `<script>run()</script>`

func newServer(t testing.TB, edit func(*apitest.Config)) (*consoletest.Server, *consoletest.Browser) {
	s := consoletest.New(t, consoletest.Config{Screens: []ui.Screen{branding.Screen()}, API: edit})
	return s, s.SignIn("/", "chief")
}

func storedDocument(s *consoletest.Server, kind realm.DocumentKind, id string) string {
	return string(s.Docs.All[apitest.DocumentKey{Kind: kind, Realm: "/", ID: id}].Body)
}

func expectHTML(t *testing.T, page consoletest.Page, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(page.HTML, part) {
			t.Errorf("%s does not contain %q", page.Path, part)
		}
	}
	if strings.Contains(page.HTML, markup) {
		t.Errorf("%s contains unescaped markup", page.Path)
	}
}

// expectFrame checks that a preview is isolated, and contains the parts.
func expectFrame(t *testing.T, page consoletest.Page, parts ...string) {
	t.Helper()
	expectHTML(t, page, parts...)
	policy := page.Header.Get("Content-Security-Policy")
	if !strings.HasPrefix(policy, "sandbox; default-src 'none';") || !strings.HasSuffix(policy, "frame-ancestors 'self'") || strings.Contains(page.HTML, "<script") {
		t.Errorf("%s has a script, or the policy %q", page.Path, policy)
	}
}

// upload submits the appearance form with a file that claims to be a PNG image.
func upload(b *consoletest.Browser, file, accent string) consoletest.Page {
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	form.WriteField("revision", regexp.MustCompile(`name="revision" value="([^"]*)`).FindStringSubmatch(b.Get("/branding").HTML)[1])
	form.WriteField("accent", accent)
	part, _ := form.CreateFormFile("logo", "logo.png")
	part.Write([]byte(file))
	form.Close()
	return b.Send(http.MethodPost, "/branding", form.FormDataContentType(), &body)
}

func TestAppearance(t *testing.T) {
	s, b := newServer(t, nil)
	form, changes := b.Get("/branding"), url.Values{"name": {markup}, "accent": {"#8a1c4a"}, "links": {"Privacy|/privacy"}, "stylesheet": {"main { border: 0 }"}}
	expectFrame(t, form.Submit("Update the preview", changes), "--accent:#8a1c4a", "main { border: 0 }", `href="/privacy"`, `type="password"`, "<body inert>")
	expectFrame(t, form.Submit("Update the preview", url.Values{"stylesheet": {"</style>" + markup}}), "This cannot be saved")
	if storedDocument(s, realm.KindSettings, "sojourn") != "" {
		t.Error("a preview has stored settings")
	}
	expectHTML(t, form.Submit("Save changes", url.Values{"name": {markup}, "accent": {"#ffee00"}}).Expect(http.StatusBadRequest, "Color #ffee00 has a contrast ratio of 1.2"), `value="#ffee00"`)
	expectHTML(t, form.Submit("Save changes", changes).Expect(http.StatusOK, "have been saved", "sojourn realms set / sojourn", "'pages.accent=#8a1c4a'", "contrast of 8."))
	form.Submit("Save changes", changes).Expect(http.StatusOK, "already have these settings")
	expectHTML(t, form.Submit("Save changes", url.Values{"name": {"Late"}}).Expect(http.StatusPreconditionFailed, "Someone else"), `value="Late"`)
	form.Submit("Save changes", nil).Expect(http.StatusOK, "already have these settings")
	expectFrame(t, b.Get("/branding/preview"), "--accent:#8a1c4a")
}

func TestLogoUpload(t *testing.T) {
	const withScript = `<svg xmlns="http://www.w3.org/2000/svg" onload="run()">` + markup + `</svg>`
	encode := func(svg string) string {
		return "data:image/svg+xml;base64," + base64.StdEncoding.EncodeToString([]byte(svg))
	}
	clean := encode(`<svg xmlns="http://www.w3.org/2000/svg"/>`)
	s, b := newServer(t, nil)
	expectStored := func(want string) {
		t.Helper()
		if got := storedDocument(s, realm.KindSettings, "sojourn"); !strings.Contains(got, `"logo":"`+want+`"`) {
			t.Errorf("stored %s, want the logo %q", got, want)
		}
	}
	upload(b, "<html>"+markup, "").Expect(http.StatusBadRequest, "Logo The file is not an image")
	upload(b, strings.Repeat("x", 3<<20), "").Expect(http.StatusBadRequest, "larger than 2 MiB")

	// The file survives a refusal of another field.
	saved := upload(b, withScript, "yellow").Expect(http.StatusBadRequest).Submit("Save changes", url.Values{"accent": {""}})
	saved.Expect(http.StatusOK, "sojourn realms set-logo / logo.png")
	expectStored(clean)
	removed := saved.Submit("Save changes", url.Values{"remove-logo": {"true"}})
	expectStored("")
	removed.Submit("Save changes", url.Values{"upload": {encode(withScript)}})
	expectStored(clean)
}

func TestTexts(t *testing.T) {
	s, b := newServer(t, nil)
	const inherited = `{"defaults":{"pages":{"texts":{"de":{"signIn":"Los"},"en":{"prompts":{"Badge No.":"Badge"}}}}}}`
	s.Docs.PutDocument(t.Context(), realm.Document{Kind: realm.KindGlobal, Realm: "/", ID: "sojourn", Body: []byte(inherited)}, realm.Precondition{})
	form, changes := b.Get("/branding/texts"), url.Values{"text.signIn": {markup}, "text.prompts.User+Name": {"Employee ID"}}
	expectFrame(t, form.Submit("Update the preview", changes), "Employee ID")
	saved := form.Submit("Save changes", changes).Expect(http.StatusOK, "have been saved")
	expectHTML(t, saved, `value="Employee ID"`, `value="Badge"`)
	saved.Submit("Save changes", url.Values{"text.signIn": {""}}).Expect(http.StatusOK, `"signIn":null`)
	const want = `{"pages":{"texts":{"de":{"signIn":"Los"},"en":{"prompts":{"Badge No.":"Badge","User Name":"Employee ID"}}}}}`
	if got := storedDocument(s, realm.KindSettings, "sojourn"); got != want {
		t.Errorf("stored %s", got)
	}
	expectFrame(t, b.Get("/branding/texts/preview?language=de"), "Los", "Passwort")
}

func TestRolesFilesAndOutage(t *testing.T) {
	s, b := newServer(t, nil)
	s.SignIn("/", "helper").Get("/branding/preview").Expect(http.StatusForbidden)
	s.SignIn("/alpha", "local").Get("/branding/emails?realm=/").Expect(http.StatusForbidden)
	s.Service.RealmsDir = "realms"
	paths := []string{"/branding", "/branding/texts", "/branding/emails", "/branding/emails/edit?name=invitation", "/branding/emails/reset?name=invitation"}
	for _, path := range paths {
		if page := b.Get(path).Expect(http.StatusOK, "managed from files"); regexp.MustCompile(`<button class="(primary|danger)`).MatchString(page.HTML) {
			t.Errorf("%s offers a change", path)
		}
	}
	s.Docs.FailWith(&unavailable.Error{Reason: "no leader"})
	for _, path := range paths {
		b.Get(path).Expect(http.StatusServiceUnavailable)
	}
}
