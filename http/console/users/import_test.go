package users_test

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"mime/multipart"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"sojourn/http/api"
	"sojourn/http/console/consoletest"
	"sojourn/http/console/ui"
	"sojourn/http/console/users"
	"sojourn/internal/unavailable"
)

func uploadFile(t *testing.T, browser *consoletest.Browser, content string) consoletest.Page {
	t.Helper()
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	file, err := form.CreateFormFile("file", "people.csv")
	if err != nil {
		t.Fatal(err)
	}
	fmt.Fprint(file, content)
	form.Close()
	return browser.Send(http.MethodPost, "/users/import", form.FormDataContentType(), &body)
}

// signInEverywhere returns a browser each of whose requests reaches a console that has not seen any other.
func signInEverywhere(t *testing.T, s *consoletest.Server) *consoletest.Browser {
	token, _ := s.Login("/", "chief")
	return consoletest.NewBrowser(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		console, err := ui.NewHandler(ui.Config{API: s.Handler}, users.Screen(rand.Reader))
		if err != nil {
			t.Fatal(err)
		}
		s.MountPage(api.AllRealms, console.Serve).ServeHTTP(w, r)
	}), string(token))
}

func TestImportInSteps(t *testing.T) {
	const password = "Plain-Horse-9"
	s := newServer(t)
	file := "login,Vorname,password\nanna,Anne," + password + "\n<b>,Bad," + password + "\n"
	for i := range 60 {
		file += fmt.Sprintf("u%02d,Uwe,%s\n", i, password)
	}
	page := uploadFile(t, signInEverywhere(t, s), file).Expect(http.StatusOK, "To add 0", "Invalid 62", "is not hashed", "Vorname Stored as givenName", "password Left out")
	page = page.Submit("Update preview", url.Values{"plaintext": {"true"}}).Expect(http.StatusOK, "To add 60 To update 0 Existing, unchanged 1 Invalid 1", "--plaintext-passwords")
	state := regexp.MustCompile(`name="state" value="([^"]+)"`).FindStringSubmatch(page.HTML)[1]
	if raw, _ := base64.RawURLEncoding.DecodeString(state); strings.Contains(page.HTML+string(raw), password) || strings.Contains(page.HTML, "<b>") {
		t.Error("the preview contains a password or markup")
	}
	s.SignIn("/", "chief").Post("/users/import/preview", url.Values{"state": {state}}).Expect(http.StatusBadRequest, "another session")
	page.Submit("Import 60 users", url.Values{"overwrite": {"true"}}).Expect(http.StatusOK, "Nothing was imported yet", "To update 1")
	if _, err := s.Users.Identity(t.Context(), "/", "u00"); err == nil {
		t.Fatal("a preview has added a user")
	}

	page = page.Submit("Import 60 users", nil).Expect(http.StatusOK, "of 62 entries are done")
	s.Docs.Fail = &unavailable.Error{Reason: "no leader"}
	page = page.Submit("Continue", nil).Expect(http.StatusServiceUnavailable, "It is safe to continue", "of 62 entries are done")
	s.Docs.Fail = nil
	page.Submit("Continue", nil).Expect(http.StatusOK, "Added 60 Updated 0 Existing, unchanged 1 Failed 1", "entry 2, line 3")
	if last := storedUser(s, "u59"); !last.MustChangePassword() || last.FirstValue("givenName") != "Uwe" || storedUser(s, "anna").Hash != "x" {
		t.Errorf("the last user is %+v", last)
	}
}

func TestImportWithMappedColumns(t *testing.T) {
	s := newServer(t)
	if err := s.Client(t).ChangeSettings(t.Context(), "/", "sojourn", []byte(`{"account":{"uniqueEmail":true}}`)); err != nil {
		t.Fatal(err)
	}
	utf16 := "\xff\xfe" + strings.Join(strings.Split("who;post;extra\nbob;bob@example.com;x\ncy;anna@example.com;y\n", ""), "\x00") + "\x00"
	page := uploadFile(t, s.SignIn("/", "chief"), utf16).Expect(http.StatusOK, "unknown file format", "Column with the user name")
	page = page.Submit("Update preview", url.Values{"nameColumn": {"who"}}).Expect(http.StatusOK, "To add 2")
	page.Submit("Update preview", url.Values{"groupMappings": {"nonsense"}}).Expect(http.StatusOK, "were not applied", "To add 2")
	page = page.Submit("Update preview", url.Values{"target1": {"email"}, "target2": {"-"}}).Expect(http.StatusOK, "already belongs to user anna", "--drop extra --map post=email --map who=userName")
	page.Submit("Import 1 user", nil).Expect(http.StatusOK, "Added")
	if bob := storedUser(s, "bob"); bob.FirstValue("mail") != "bob@example.com" || bob.FirstValue("extra") != "" {
		t.Errorf("bob is %+v", bob)
	}
}

func TestImportLimits(t *testing.T) {
	chief := newServer(t).SignIn("/", "chief")
	chief.Get("/users/import").Expect(http.StatusOK, "4 MB and 10,000 users")
	uploadFile(t, chief, strings.Repeat("x", 5<<20)).Expect(http.StatusRequestEntityTooLarge, "too large")
	uploadFile(t, chief, strings.Repeat("x", 4<<20+1)).Expect(http.StatusRequestEntityTooLarge, "The limit is 4 MB")
	uploadFile(t, chief, "login\n"+strings.Repeat("x\n", 10_001)).Expect(http.StatusRequestEntityTooLarge, "10,000 users")
	uploadFile(t, chief, "login\nJ\xfcrgen\n").Expect(http.StatusOK, "is not UTF-8")
	uploadFile(t, chief, "").Expect(http.StatusOK, "the file has no users")
	chief.Post("/users/import", nil).Expect(http.StatusBadRequest, "Choose a file.")
}
