package admin_test

import (
	"encoding/json"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"sojourn/http/api/apitest"
	"sojourn/http/client"
	"sojourn/internal/unavailable"
)

func wantStatus(t *testing.T, what string, err error, status int, text string) {
	t.Helper()
	if !client.IsStatus(err, status) || !strings.Contains(err.Error(), text) {
		t.Errorf("%s: %v, want status %d and %q", what, err, status, text)
	}
}

func TestJourneyDraft(t *testing.T) {
	rig, ctx := apitest.New(t), t.Context()
	rig.Service.RealmsDir = "realms"
	c := rig.Client(t)
	const name, content = "a/b <c>", "{\"z\": 1.0,\n\"a\":\"<\\n>\"}"

	_, err := c.JourneyDraft(ctx, "/alpha", name)
	wantStatus(t, "missing draft", err, http.StatusNotFound, "has no draft")
	first, err := c.PutJourneyDraft(ctx, "/alpha", name, "", json.RawMessage(`{}`))
	if err != nil {
		t.Fatal(err)
	}
	_, err = c.PutJourneyDraft(ctx, "/alpha", name, "", json.RawMessage(`{}`))
	wantStatus(t, "second creation", err, http.StatusPreconditionFailed, "read it again")
	second, err := c.PutJourneyDraft(ctx, "/alpha", name, first, json.RawMessage(content))
	if err != nil {
		t.Fatal(err)
	}
	_, err = c.PutJourneyDraft(ctx, "/alpha", name, first, json.RawMessage(`{}`))
	wantStatus(t, "outdated write", err, http.StatusPreconditionFailed, "")
	wantStatus(t, "outdated deletion", c.DeleteJourneyDraft(ctx, "/alpha", name, first), http.StatusPreconditionFailed, "")

	d, err := c.JourneyDraft(ctx, "/alpha", name)
	if err != nil || d.Journey != name || d.Rev != second || d.Author != "operator" || !d.Time.Equal(rig.Now) || string(d.Content) != content {
		t.Errorf("draft: %+v, %v", d, err)
	}
	if list, err := c.JourneyDrafts(ctx, "/alpha"); err != nil || len(list) != 1 || list[0].Rev != second || list[0].Content != nil {
		t.Errorf("list: %+v, %v", list, err)
	}
	if list, err := c.JourneyDrafts(ctx, "/"); err != nil || len(list) != 0 {
		t.Errorf("list of another realm: %+v, %v", list, err)
	}

	if err := c.DeleteJourneyDraft(ctx, "/alpha", name, second); err != nil {
		t.Fatal(err)
	}
	_, err = c.PutJourneyDraft(ctx, "/alpha", name, second, json.RawMessage(`{}`))
	wantStatus(t, "write after the deletion", err, http.StatusPreconditionFailed, "")

	rig.Docs.FailWith(&unavailable.Error{Reason: "no leader"})
	_, err = c.JourneyDraft(ctx, "/alpha", name)
	wantStatus(t, "outage", err, http.StatusServiceUnavailable, "")
}

func TestJourneyTests(t *testing.T) {
	c, ctx := apitest.New(t).Client(t), t.Context()
	const text = "# \"quoted\" <é>\njourney: Login\n"
	stored, err := c.PutJourneyTests(ctx, "/", "Login", "", text)
	if err != nil {
		t.Fatal(err)
	}
	if got, rev, err := c.JourneyTests(ctx, "/", "Login"); err != nil || got != text || rev != stored {
		t.Errorf("tests: %q, %q, %v", got, rev, err)
	}
	if err := c.DeleteJourneyTests(ctx, "/", "Login", ""); err != nil {
		t.Fatal(err)
	}
	_, _, err = c.JourneyTests(ctx, "/", "Login")
	wantStatus(t, "deleted tests", err, http.StatusNotFound, "has no test file")
}

func TestJourneyAttachmentLimits(t *testing.T) {
	c, ctx := apitest.New(t).Client(t), t.Context()
	putDraft := func(name, rev, content string) error {
		_, err := c.PutJourneyDraft(ctx, "/", name, rev, json.RawMessage(content))
		return err
	}
	for _, content := range []string{``, `null`, `[]`, `"text"`, `{"open":`} {
		wantStatus(t, "content "+content, putDraft("Login", "", content), http.StatusBadRequest, "JSON object")
	}
	wantStatus(t, "long name", putDraft(strings.Repeat("n", 300), "", `{}`), http.StatusBadRequest, "")
	wantStatus(t, "large draft", putDraft("Login", "", `{"a":"`+strings.Repeat("x", 1_000_000)+`"}`), http.StatusRequestEntityTooLarge, "at most 1000000 bytes")
	_, err := c.PutJourneyTests(ctx, "/", "Login", "", strings.Repeat("x", 250_000))
	wantStatus(t, "large test file", err, http.StatusRequestEntityTooLarge, "at most 250000 bytes")

	for i := range 200 {
		if err := putDraft(strconv.Itoa(i), "", `{}`); err != nil {
			t.Fatal(err)
		}
	}
	wantStatus(t, "draft 201", putDraft("Login", "", `{}`), http.StatusConflict, "at most 200 drafts")
	wantStatus(t, "second creation in a full realm", putDraft("0", "", `{}`), http.StatusPreconditionFailed, "")
	if err := putDraft("0", "*", `{}`); err != nil {
		t.Errorf("edit in a full realm: %v", err)
	}
}
