package webhooks_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"sojourn/cts/job"
	"sojourn/cts/token"
	"sojourn/http/api/apitest"
	"sojourn/http/console/consoletest"
	"sojourn/http/console/ui"
	"sojourn/http/console/webhooks"
	"sojourn/internal/realm"
)

func newServer(t *testing.T, edit func(*apitest.Config)) (*consoletest.Server, *consoletest.Browser) {
	s := consoletest.New(t, consoletest.Config{Screens: []ui.Screen{webhooks.Screen()}, API: edit})
	chief := s.SignIn("/", "chief")
	chief.Get("/webhooks/add").Submit("Add webhook", url.Values{
		"name": {"ended"}, "url": {"https://app.example/path-secret"}, "body": {"${to}"}, "headers": {"X-Key: header-secret\r\nX-Old: 1"},
	}).Expect(http.StatusOK, "POST to app.example", "Nothing yet")
	return s, chief
}

func TestEdit(t *testing.T) {
	s, chief := newServer(t, nil)
	wantStored := func(want string) {
		t.Helper()
		if d, _ := s.Docs.Document(t.Context(), realm.KindWebhook, realm.Root, "ended"); string(d.Body) != want {
			t.Errorf("stored %s, want %s", d.Body, want)
		}
	}
	chief.Get("/webhooks/add").Submit("Add webhook", url.Values{"name": {"ended"}, "url": {"https://b.example/"}}).Expect(http.StatusConflict, "already exists")
	form := chief.Get("/webhooks/edit?name=ended")
	refused := form.Submit("Save", url.Values{"headers": {"header-secret"}}).Expect(http.StatusBadRequest, "NAME: VALUE")
	if strings.Contains(form.HTML+refused.HTML, "header-secret") || strings.Contains(chief.Get("/webhooks").HTML, "-secret") {
		t.Error("a page contains a secret")
	}
	form.Submit("Save", url.Values{"url": {"https://app.example/a b"}, "kept": nil}).Expect(http.StatusBadRequest, "Contains a space")
	form.Submit("Save", url.Values{"url": {"https://b.example/"}}).Expect(http.StatusBadRequest, "enter these headers again or uncheck them: X-Key, X-Old")
	confirmation := chief.Get("/webhooks/delete?name=ended")
	form.Submit("Save", url.Values{"kept": {"X-Key"}}).Expect(http.StatusOK)
	form.Submit("Save", url.Values{"method": {"PUT"}}).Expect(http.StatusOK)
	wantStored(`{"body":"${to}","headers":{"X-Key":"header-secret"},"method":"PUT","url":"https://app.example/path-secret"}`)

	confirmation.Submit("Delete webhook", nil).Expect(http.StatusPreconditionFailed)
	chief.Get("/webhooks/delete?name=ended").Submit("Delete webhook", nil).Expect(http.StatusOK, "no webhooks yet")
}

func TestTriggers(t *testing.T) {
	s, chief := newServer(t, nil)
	const nodeType = "RegisterLogoutWebhookNode"
	for _, d := range []realm.Document{
		{Kind: realm.KindNode, Realm: "/", ID: apitest.NodeID, Body: fmt.Appendf(nil, `{"_id":%q,"_type":{"_id":%q},"webhookName":"ended"}`, apitest.NodeID, nodeType)},
		{Kind: realm.KindTree, Realm: "/", ID: "Staff", Body: []byte(strings.ReplaceAll(apitest.Tree, "DataStoreDecisionNode", nodeType))},
	} {
		if _, _, err := s.Docs.PutDocument(t.Context(), d, realm.Precondition{}); err != nil {
			t.Fatal(err)
		}
	}
	chief.Get("/webhooks").Expect(http.StatusOK, "Logouts of the journey Staff")
	chief.Get("/webhooks/delete?name=ended").Expect(http.StatusOK, "Logouts of the journey Staff will no longer be sent")
}

type queue struct{ retried token.ID }

func (*queue) List(context.Context, func(job.Job) bool) ([]job.Job, error) {
	return []job.Job{
		{ID: token.ID{1}, Realm: "/", Destination: "logout webhook ended in /", Error: "responded with status 404"},
		{Realm: "/alpha", Destination: "webhook sms in /alpha", Error: "another job"},
		{Realm: "/", Destination: "smtp.example:25", Error: "another job"},
	}, nil
}

func (q *queue) Retry(_ context.Context, id token.ID, _ func(job.Job) bool) error {
	q.retried = id
	return nil
}

func TestFailedCalls(t *testing.T) {
	var jobs queue
	_, chief := newServer(t, func(c *apitest.Config) { c.Admin.Jobs = &jobs })
	page := chief.Get("/webhooks").Expect(http.StatusOK, "ended responded with status 404")
	if page.Submit("Retry", nil); jobs.retried != (token.ID{1}) || strings.Contains(page.Text(), "another job") {
		t.Errorf("retried %x from the page %s", jobs.retried, page.Text())
	}
}

func TestSendATest(t *testing.T) {
	_, chief := newServer(t, func(c *apitest.Config) {
		c.Admin.CallWebhook = func(_ context.Context, _ realm.Name, name string, values map[string]string) error {
			if name != "ended" || values["to"] != "+1555" {
				return errors.New("responded with status 400")
			}
			return nil
		}
	})
	form := chief.Get("/webhooks/test?name=ended")
	form.Submit("Send a test", url.Values{"to": {"+1555"}}).Expect(http.StatusOK, "app.example has accepted the test")
	for range 29 {
		form.Submit("Send a test", nil).Expect(http.StatusBadGateway, "responded with status 400")
	}
	form.Submit("Send a test", nil).Expect(http.StatusTooManyRequests)
}
