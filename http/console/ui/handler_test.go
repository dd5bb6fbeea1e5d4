package ui_test

import (
	"errors"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"testing/fstest"

	"sojourn/cts/session"
	"sojourn/http/client"
	"sojourn/http/console/consoletest"
	"sojourn/http/console/ui"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// newServer returns a console with one form at /form, whose submission is handled by save.
func newServer(t *testing.T, save func(*ui.Request) error) *consoletest.Server {
	form := func(r *ui.Request) error {
		dialog := ui.Dialog{Title: "Edit", Commands: []string{r.Command("users", "show", "a b")}, Form: ui.Form{Submit: "Save", Fields: []ui.Field{
			{Type: ui.Hidden, Name: "rev", Value: "1"},
			{Name: "name", Label: "Name", Value: "stored"},
			{Type: ui.Password, Name: "secret", Label: "Secret"},
			{Type: ui.Checkbox, Name: "active", Label: "Active", Checked: true},
		}}}
		if !r.IsPost() {
			return r.RenderDialog(dialog, nil)
		}
		if err := save(r); err != nil {
			return r.RenderDialog(dialog, err)
		}
		return r.Redirect(r.URL("/form"), ui.Notice{Text: "Saved " + r.Field("name")})
	}
	files := fstest.MapFS{"broken.html": {Data: []byte(`{{define "broken"}}{{.Data.Missing}}{{end}}`)}}
	return consoletest.New(t, consoletest.Config{Screens: []ui.Screen{{Tab: "Form", Files: []fs.FS{files}, Routes: []ui.Route{
		{Path: "/form", Get: form, Post: form, Role: realm.Administrator, MaxBodyBytes: 8 << 10},
		{Path: "/broken", Role: realm.Reader, Get: func(r *ui.Request) error { return r.Render(ui.Page{Template: "broken", Data: 1}) }},
	}}}})
}

func saveNothing(*ui.Request) error { return nil }

func TestNoticeIsShownOnce(t *testing.T) {
	chief := newServer(t, saveNothing).SignIn("/", "chief")
	page := chief.Get("/form?realm=/alpha").Expect(http.StatusOK, "sojourn users show 'a b' --realm /alpha")
	if page = page.Submit("Save", url.Values{"name": {"<b>Jörg;"}}).Expect(http.StatusOK, "Saved <b>Jörg;"); strings.Contains(page.HTML, "<b>") {
		t.Error("markup in a notice is not escaped")
	}
	if text := chief.Get("/form").Text(); strings.Contains(text, "Saved") {
		t.Errorf("the notice is shown again: %s", text)
	}
	page.Submit("Save", url.Values{"name": {strings.Repeat("x", 5000)}}).Expect(http.StatusOK, "Done.")
}

// A journey of any realm can set the cookie that carries a notice.
func TestNoticeBelongsToItsSession(t *testing.T) {
	s := newServer(t, saveNothing)
	shown := httptest.NewRecorder()
	token, _ := s.Login("/", "chief")
	consoletest.NewBrowser(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			w = shown
		}
		s.Mux.ServeHTTP(w, r)
	}), string(token)).Post("/form", url.Values{"name": {"planted"}})
	other, _ := s.Login("/", "chief")
	for token, want := range map[session.TokenID]bool{token: true, other: false} {
		browser := consoletest.NewBrowser(t, s.Mux, "")
		cookies := "iPlanetDirectoryPro=" + string(token)
		for _, cookie := range (&http.Response{Header: shown.Header()}).Cookies() {
			cookies += "; " + cookie.Name + "=" + cookie.Value
		}
		browser.Header.Set("Cookie", cookies)
		if got := strings.Contains(browser.Get("/form").Text(), "Saved planted"); got != want {
			t.Errorf("the notice is shown: %t, want %t", got, want)
		}
	}
}

func TestRefusedFormKeepsInput(t *testing.T) {
	for _, tc := range []struct {
		err    error
		status int
		text   string
	}{
		{ui.Invalid("name", "the name is taken"), http.StatusBadRequest, "Name The name is taken."},
		{&client.Error{Status: http.StatusPreconditionFailed}, http.StatusPreconditionFailed, "Someone else changed this"},
		{&unavailable.Error{Reason: "no leader"}, http.StatusServiceUnavailable, "may or may not have been saved"},
		{errors.New("internal detail"), http.StatusInternalServerError, "The server's log has the details."},
	} {
		s := newServer(t, func(*ui.Request) error { return tc.err })
		page := s.SignIn("/", "chief").Get("/form").Submit("Save", url.Values{"rev": {"0"}, "name": {"typed"}, "secret": {"hunter2"}, "active": nil}).Expect(tc.status, tc.text)
		for part, want := range map[string]bool{`value="typed"`: true, `name="rev" value="0"`: true, "hunter2": false, " checked>": false, "internal detail": false} {
			if strings.Contains(page.HTML, part) != want {
				t.Errorf("%v: the page contains %s: %t", tc.err, part, !want)
			}
		}
	}
}

func TestInvalidRequests(t *testing.T) {
	s := newServer(t, func(*ui.Request) error { return errors.New("the form was accepted") })
	chief := s.SignIn("/", "chief")
	chief.Post("/form", url.Values{"name": {strings.Repeat("x", 9<<10)}}).Expect(http.StatusRequestEntityTooLarge, "The limit is 8 KB.")
	chief.Post("/form", url.Values{"name": {"\xff"}}).Expect(http.StatusBadRequest, "The form data is invalid.")
	chief.Send(http.MethodDelete, "/form", "", http.NoBody).Expect(http.StatusMethodNotAllowed)
	chief.Get("/nothing").Expect(http.StatusNotFound, "This page does not exist")
	chief.Get("/form?realm=/missing").Expect(http.StatusNotFound, "The realm does not exist")
	chief.Get("/broken").Expect(http.StatusInternalServerError, "Something went wrong")
	s.SignIn("/alpha", "local").Get("/form?realm=/missing").Expect(http.StatusForbidden, "applies only to the realm /alpha")
}

func TestOutageDoesNotSignOut(t *testing.T) {
	s := newServer(t, saveNothing)
	chief := s.SignIn("/", "chief")
	s.Store.Fail = &unavailable.Error{Reason: "no leader"}
	chief.Get("/form").Expect(http.StatusServiceUnavailable, "This is not available right now")
}

func TestExpiredSessionReturnsToTheViewersRealm(t *testing.T) {
	s := newServer(t, saveNothing)
	chief := s.SignIn("/", "chief")
	chief.Get("/form?realm=/alpha").Expect(http.StatusOK)
	clear(s.Store.All)
	const returnURL = "/am/XUI/?goto=%2Fam%2Foperate%2Fform%3Frealm%3D%2Falpha"
	if got := chief.Post("/form?realm=/alpha", nil).Header.Get("Location"); got != returnURL+"&realm=%2F" {
		t.Errorf("a known browser is sent to %s", got)
	}
	if got := consoletest.NewBrowser(t, s.Mux, "").Get("/form?realm=/alpha").Header.Get("Location"); got != returnURL+"&realm=%2Falpha" {
		t.Errorf("a new browser is sent to %s", got)
	}
}

func TestWeakLoginIsExplained(t *testing.T) {
	s := newServer(t, saveNothing)
	s.Realms["/"].Administrators.Level = 2
	s.SignIn("/", "chief").Get("/form").Expect(http.StatusForbidden, "requires authentication level 2")
	token, _ := s.Login("/", "chief", func(s *session.Session) { s.AuthLevel = 2 })
	consoletest.NewBrowser(t, s.Mux, string(token)).Get("/form").Expect(http.StatusOK)
}
