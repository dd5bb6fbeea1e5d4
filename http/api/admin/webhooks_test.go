package admin_test

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	"sojourn/http/api/apitest"
	"sojourn/internal/realm"
)

func TestWebhooks(t *testing.T) {
	r := apitest.New(t, func(c *apitest.Config) {
		c.Admin.Service.CheckWebhook = func(w realm.Webhook, _ []string) error {
			if strings.HasPrefix(w.URL, "http:") {
				return errors.New("this host needs TLS")
			}
			return nil
		}
	})
	ask := func(method, name, body string) apitest.Request {
		return apitest.Request{Method: method, Path: "/realms/root/realms/alpha/realm-config/webhooks" + name, Body: body, Header: apitest.Bearer(apitest.OperatorToken)}
	}
	const body = `{"url":"https://h/p","body":"${WebhookEventType}","headers":{"X-Key":"k"}}`
	const shown = `{"_id":"End of it","_rev":"1","_type":{"_id":"webhooks","name":"Webhook Service","collection":true},` +
		`"body":"${WebhookEventType}","headers":{"X-Key":"k"},"url":"https://h/p"}`
	r.Expect("none yet", ask(http.MethodGet, "/End%20of%20it", ""), 404, `{"code":404,"reason":"Not Found","message":"Not Found"}`)
	r.Expect("make", ask(http.MethodPut, "/End%20of%20it", body), 201, shown)
	r.Expect("read", ask(http.MethodGet, "/End%20of%20it", ""), 200, shown)
	r.Expect("list", ask(http.MethodGet, "?_queryFilter=true", ""), 200,
		`{"result":[`+shown+`],"resultCount":1,"pagedResultsCookie":null,"totalPagedResultsPolicy":"NONE","totalPagedResults":-1,"remainingPagedResults":-1}`)
	r.Expect("write again what was read", ask(http.MethodPut, "/End%20of%20it", shown), 200, strings.Replace(shown, `"1"`, `"2"`, 1))
	r.Expect("a URL that is none", ask(http.MethodPut, "/w", `{"url":"${x}"}`), 400,
		apitest.InvalidAttributeBody("url", "the scheme must be http or https"))
	r.Expect("one that is not called", ask(http.MethodPut, "/w", `{"url":"http://h/"}`), 400,
		apitest.InvalidAttributeBody("url", "this host needs TLS"))
	r.Expect("a name that cannot be kept", ask(http.MethodPut, "/a%7Cb", body), 400,
		apitest.InvalidAttributeBody("_id", "the name must have 1 to 128 bytes and must not contain \"|\" or \"/\""))
	r.Expect("remove", ask(http.MethodDelete, "/End%20of%20it", ""), 200, strings.Replace(shown, `"1"`, `"2"`, 1))
	r.Expect("gone", ask(http.MethodDelete, "/End%20of%20it", ""), 404, `{"code":404,"reason":"Not Found","message":"Not Found"}`)
}

// Deleting a realm deletes its webhooks.
func TestDeletingRealmDeletesItsWebhooks(t *testing.T) {
	r := apitest.New(t)
	made := r.Do(apitest.Request{Path: "/global-config/realms?_action=create", Body: `{"name":"beta","parentPath":"/"}`, Header: apitest.Bearer(apitest.OperatorToken)})
	if made.Code != 201 {
		t.Fatal(made.Code, made.Body)
	}
	d := realm.Document{Kind: realm.KindWebhook, Realm: "/beta", ID: "w", Body: []byte(`{"url":"https://h/"}`)}
	if _, _, err := r.Docs.PutDocument(t.Context(), d, realm.Precondition{}); err != nil {
		t.Fatal(err)
	}
	if w := r.Do(apitest.Request{Method: http.MethodDelete, Path: "/global-config/realms/" + "L2JldGE", Header: apitest.Bearer(apitest.OperatorToken)}); w.Code != 200 {
		t.Fatal(w.Code, w.Body)
	}
	if _, err := r.Docs.Document(t.Context(), realm.KindWebhook, "/beta", "w"); !errors.Is(err, realm.ErrNoDocument) {
		t.Errorf("reading a webhook of a deleted realm: got %v, want ErrNoDocument", err)
	}
}
