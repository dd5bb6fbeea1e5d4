package admin_test

import (
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"sojourn/http/api/apitest"
	"sojourn/http/client"
	"sojourn/http/clientstatus"
)

func TestClientStatusesArePagedAndSearched(t *testing.T) {
	fixture := apitest.New(t)
	server := httptest.NewServer(fixture.Handler)
	defer server.Close()
	c, err := client.New(client.Config{Base: server.URL + "/am", Operator: apitest.OperatorToken})
	if err != nil {
		t.Fatal(err)
	}
	const stableID = "3f0e6a1c-0000-4000-8000-000000000001"
	for _, body := range []string{
		`{"_id":"z","coreOAuth2ClientConfig":{"clientName":["Accounts"],"redirectionUris":["https://Books.example.com/back"]},"sojournConfig":{"stableId":"` + stableID + `"}}`,
		`{"_id":"y","coreOAuth2ClientConfig":{"clientName":["accounts"],"status":"Inactive"}}`,
		`{"_id":"books"}`,
	} {
		if err := c.CreateOAuthClient(t.Context(), "/alpha", []byte(body)); err != nil {
			t.Fatal(err)
		}
	}
	fixture.Clients.RecordRefusal(clientstatus.Key{Realm: "/alpha", ID: "z", StableID: stableID},
		clientstatus.Refusal{Endpoint: "authorize", Code: "redirect_uri_mismatch", RedirectURI: "https://books.example.com/new"}, fixture.Now.Add(time.Second))
	expect := func(q client.ClientQuery, total int, want ...string) string {
		t.Helper()
		page, err := c.OAuthClientStatuses(t.Context(), "/alpha", q)
		var got []string
		for _, s := range page.Clients {
			got = append(got, s.ID+" "+string(s.State))
		}
		if err != nil || page.Total != total || !slices.Equal(got, want) {
			t.Errorf("%+v: got %q of %d, %v; want %q of %d", q, got, page.Total, err, want, total)
		}
		return page.Next
	}
	next := expect(client.ClientQuery{Limit: 2}, 3, "y disabled", "z failing")
	if next = expect(client.ClientQuery{Limit: 2, After: next}, 3, "books unused"); next != "" {
		t.Errorf("the last page has the cursor %q", next)
	}
	expect(client.ClientQuery{Search: "BOOKS"}, 2, "z failing", "books unused")
	expect(client.ClientQuery{ID: "book"}, 0)
	if err := c.ChangeOAuthClient(t.Context(), "/alpha", "z", []byte(`{"coreOAuth2ClientConfig":{"redirectionUris":["https://books.example.com/new"]}}`), 0); err != nil {
		t.Fatal(err)
	}
	expect(client.ClientQuery{ID: "z"}, 1, "z unused")
}
