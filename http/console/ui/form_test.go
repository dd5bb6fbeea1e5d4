package ui_test

import (
	"bytes"
	"fmt"
	"maps"
	"mime/multipart"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"testing"
	"time"

	"sojourn/http/client"
	"sojourn/http/console/consoletest"
	"sojourn/http/console/ui"
	"sojourn/internal/realm"
)

// objectScreen edits an object at /edit, and creates secrets at /secret.
type objectScreen struct {
	stored            url.Values
	revision, secrets int
}

func (o *objectScreen) serve(t *testing.T) *consoletest.Server {
	return consoletest.New(t, consoletest.Config{Screens: []ui.Screen{{Routes: []ui.Route{
		{Path: "/edit", Get: o.edit, Post: o.edit, Role: realm.Administrator},
		{Path: "/secret", Get: o.createSecret, Post: o.createSecret, Role: realm.Administrator},
	}}}})
}

func (o *objectScreen) edit(r *ui.Request) error {
	dialog := ui.Dialog{Form: ui.Form{Submit: "Save", Fields: []ui.Field{
		{Type: ui.Hidden, Name: "rev", Value: strconv.Itoa(o.revision)},
		{Name: "name", Value: o.stored.Get("name")},
		{Type: ui.TextArea, Name: "text", Value: o.stored.Get("text")},
		{Type: ui.Checkbox, Name: "on", Checked: o.stored.Has("on")},
		{Type: ui.Checkboxes, Name: "groups", Values: o.stored["groups"], Options: []ui.Option{{Value: "a"}, {Value: "b"}}},
		{Type: ui.Checkbox, Name: "verified", Checked: o.stored.Has("verified"), Dependent: true},
		{Type: ui.Password, Name: "password"},
	}}}
	if err := dialog.Form.Merge(r); err != nil || !r.IsPost() {
		return r.RenderDialog(dialog, err)
	}
	if r.Field("rev") != strconv.Itoa(o.revision) {
		return r.RenderDialog(dialog, &client.Error{Status: http.StatusPreconditionFailed})
	}
	o.revision++
	o.stored = url.Values{}
	for _, name := range []string{"name", "text", "on", "groups", "verified", "password"} {
		if r.Checked(name) {
			o.stored[name] = r.Fields(name)
		}
	}
	return r.Redirect(r.URL("/edit"), ui.Notice{})
}

func (o *objectScreen) createSecret(r *ui.Request) error {
	if !r.IsPost() {
		return r.RenderDialog(ui.Dialog{Form: ui.Form{Submit: "Create"}}, nil)
	}
	o.secrets++
	return r.Render(ui.Page{Template: "dialog", Data: ui.Dialog{Title: "The secret"}, ShowsSecret: true})
}

func TestMerge(t *testing.T) {
	type fields = url.Values
	for name, tc := range map[string]struct {
		theirs, mine fields
		conflict     string // the mark on a field, if the form must be sent twice
		want         fields // the differences from the first version
	}{
		"other fields":        {fields{"on": nil, "groups": {"a"}}, fields{"name": {"mine"}}, "", fields{"name": {"mine"}, "on": nil, "groups": {"a"}}},
		"line endings":        {fields{"text": {"theirs"}}, fields{"text": {"one\r\ntwo"}}, "", fields{"text": {"theirs"}}},
		"only indentation":    {fields{"on": nil}, fields{"text": {"one\n two"}}, "", fields{"text": {"one\n two"}, "on": nil}},
		"the same change":     {fields{"name": {"ours"}}, fields{"name": {"ours"}}, "", fields{"name": {"ours"}}},
		"the same field":      {fields{"name": {"theirs"}, "on": nil}, fields{"name": {"mine"}}, "Stored value: theirs", fields{"name": {"mine"}, "on": nil}},
		"the same checkboxes": {fields{"groups": {"a"}}, fields{"groups": {"b"}}, "Stored value: a", fields{"groups": {"b"}}},
		"a dependent field":   {fields{"name": {"theirs"}}, fields{"verified": {"true"}}, "Stored value: off", fields{"name": {"theirs"}, "verified": {"true"}}},
		"a secret":            {fields{"name": {"theirs"}}, fields{"password": {"hunter2"}}, "Enter it again", fields{"name": {"theirs"}}},
		"an older release":    {fields{"on": nil}, fields{"original": nil}, "Reload the page", fields{"on": nil}},
	} {
		t.Run(name, func(t *testing.T) {
			want := fields{"name": {"first"}, "text": {"one\ntwo"}, "on": {"true"}, "groups": {"b", "a"}}
			o := &objectScreen{stored: maps.Clone(want)}
			chief := o.serve(t).SignIn("/", "chief")
			mine := chief.Get("/edit")
			chief.Get("/edit").Submit("Save", tc.theirs).Expect(http.StatusOK)
			if result := mine.Submit("Save", tc.mine); tc.conflict != "" {
				result.Expect(http.StatusPreconditionFailed, tc.conflict).Submit("Save", nil)
			} else {
				result.Expect(http.StatusOK)
			}
			want["groups"] = []string{"a", "b"}
			if maps.Copy(want, tc.want); o.stored.Encode() != want.Encode() {
				t.Errorf("stored %v, want %v", o.stored, want)
			}
		})
	}
}

func TestReloadDoesNotReplaceASecret(t *testing.T) {
	o := &objectScreen{}
	members := []*consoletest.Server{o.serve(t), o.serve(t)}
	token, session := members[0].Login("/", "chief")
	members[1].Store.All[session.ID] = session
	requests := 0
	chief := consoletest.NewBrowser(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests++
		members[requests%2].Mux.ServeHTTP(w, r)
	}), string(token))
	first := chief.Get("/secret")
	otherTab := chief.Get("/secret")
	first.Submit("Create", nil).Expect(http.StatusOK, "The secret")
	first.Submit("Create", nil).Expect(http.StatusConflict, "This form was already sent")
	otherTab.Submit("Create", nil).Expect(http.StatusOK, "The secret")
	const more = 40 // than the cookie holds
	for range more {
		chief.Get("/secret").Submit("Create", nil).Expect(http.StatusOK, "The secret")
	}
	if first.Submit("Create", nil).Expect(http.StatusConflict); o.secrets != 2+more {
		t.Errorf("%d secrets were created", o.secrets)
	}
}

// expireSessions ends all sessions, and returns a function that lets their browsers sign in again.
func expireSessions(s *consoletest.Server) (signIn func()) {
	sessions := maps.Clone(s.Store.All)
	clear(s.Store.All)
	return func() { maps.Copy(s.Store.All, sessions) }
}

func TestExpiredSessionRetainsInput(t *testing.T) {
	o := &objectScreen{}
	s := o.serve(t)
	form := s.SignIn("/", "chief").Get("/edit?realm=/alpha")
	signIn := expireSessions(s)
	typed := url.Values{"name": {`"><b>`}, "text": {"one\ntwo"}, "groups": {"a", "b"}}
	held := form.Submit("Save", typed).Expect(http.StatusUnauthorized, "Your session has expired")
	expectLink(t, held, "Sign in in a new tab", "/am/XUI/?goto=%2Fam%2Foperate&realm=%2F")
	held = held.Submit("Send the form again", nil).Expect(http.StatusUnauthorized)
	signIn()
	if held.Submit("Send the form again", nil).Expect(http.StatusOK); o.stored.Encode() != typed.Encode() {
		t.Errorf("stored %v", o.stored)
	}
}

func TestExpiredSessionDoesNotRepeatASecret(t *testing.T) {
	s := new(objectScreen).serve(t)
	form := s.SignIn("/", "chief").Get("/secret")
	signIn := expireSessions(s)
	held := form.Submit("Create", nil)
	signIn()
	held.Submit("Send the form again", nil).Expect(http.StatusOK, "The secret")
	held.Submit("Send the form again", nil).Expect(http.StatusConflict)
	form.Submit("Create", nil).Expect(http.StatusConflict)
}

func TestExpiredSessionLeavesSecretsAndFilesToTheBrowser(t *testing.T) {
	s := new(objectScreen).serve(t)
	chief := s.SignIn("/", "chief")
	form := chief.Get("/edit")
	expireSessions(s)
	var body bytes.Buffer
	upload := multipart.NewWriter(&body)
	file, _ := upload.CreateFormFile("logo", "mark.svg")
	fmt.Fprint(file, "<svg/>")
	upload.Close()
	for name, page := range map[string]consoletest.Page{
		"password":    form.Submit("Save", url.Values{"password": {"hunter2"}}),
		"file":        chief.Send(http.MethodPost, "/edit", upload.FormDataContentType(), &body),
		"long value":  form.Submit("Save", url.Values{"text": {strings.Repeat("x", 300<<10)}}),
		"many values": form.Submit("Save", url.Values{"groups": make([]string, 1001)}),
	} {
		if page.Expect(http.StatusUnauthorized, "reload it"); len(page.Forms()) > 0 || strings.Contains(page.HTML, "hunter2") {
			t.Errorf("%s: the page holds the form", name)
		}
	}
}

func TestNewLoginLeavesTheFormOpen(t *testing.T) {
	s := newServer(t, func(r *ui.Request) error {
		return r.Client.ResetPassword(r.Context(), "/", "wall", "Correct-Horse-9")
	})
	s.Realms["/"].Administrators.MaxAuthAge = time.Minute
	s.Now = s.Now.Add(-2 * time.Minute)
	page := s.SignIn("/", "chief").Get("/form").Submit("Save", url.Values{"name": {"typed"}}).Expect(http.StatusForbidden)
	if !strings.Contains(page.HTML, `target="_blank">Sign in again`) || !strings.Contains(page.HTML, `value="typed"`) {
		t.Errorf("signing in again loses the input: %s", page.Text())
	}
}
