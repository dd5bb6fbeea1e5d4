package admin_test

import (
	"net/http"
	"testing"
	"time"

	"sojourn/http/api/apitest"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

func TestClientIdentity(t *testing.T) {
	r := apitest.New(t)
	request := func(method, body string) string {
		t.Helper()
		r.Now = r.Now.Add(time.Second)
		w := r.Do(apitest.Request{Method: method, Path: alphaClients + "/app", Body: body, Header: apitest.Bearer(apitest.OperatorToken)})
		if w.Code/100 != 2 {
			t.Fatalf("%s: %d %s", method, w.Code, w.Body)
		}
		return w.Body.String()
	}
	stored := func() *realm.Client {
		t.Helper()
		d, err := r.Docs.Document(t.Context(), realm.KindClient, "/alpha", "app")
		if err != nil {
			t.Fatal(err)
		}
		c, err := settings.DecodeStoredClient(d.ID, d.Body)
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	// Release 0.3.0 stored neither an ID nor a creation time.
	if _, _, err := r.Docs.PutDocument(t.Context(), realm.Document{Kind: realm.KindClient, Realm: "/alpha", ID: "app", Body: []byte(`{}`)}, realm.Precondition{}); err != nil {
		t.Fatal(err)
	}
	const other = `{"sojournConfig":{"stableId":"6f9619ff-8b86-4011-b42d-00c04fc964ff","created":"2020-01-01T00:00:00Z"}}`
	seen := map[string]bool{"": true}
	for range 3 {
		was, export := stored(), request(http.MethodGet, "")
		if seen[was.StableID] {
			t.Errorf("the client has the ID %q, which is empty or was used before", was.StableID)
		}
		seen[was.StableID] = true
		for _, edit := range [][2]string{{"PUT", export}, {"PUT", `{}`}, {"PUT", other}, {"PATCH", other}, {"PATCH", `{"sojournConfig":null}`}} {
			request(edit[0], edit[1])
			if is := stored(); is.StableID != was.StableID || !is.Created.Equal(was.Created) {
				t.Errorf("%s %.80s changed %s of %s to %s of %s", edit[0], edit[1], was.StableID, was.Created, is.StableID, is.Created)
			}
		}
		request(http.MethodDelete, "")
		request(http.MethodPut, export)
		if is := stored(); is.StableID != was.StableID || !is.Created.Equal(r.Now) {
			t.Errorf("an import of the removed client %s is %s of %s", was.StableID, is.StableID, is.Created)
		}
		request(http.MethodDelete, "")
		request(http.MethodPut, `{"sojournConfig":{"created":"2020-01-01T00:00:00Z"}}`)
		if is := stored(); !is.Created.Equal(r.Now) {
			t.Errorf("the request has set the creation time %s", is.Created)
		}
	}
}
