package console_test

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"sojourn/http/api/apitest"
	"sojourn/internal/realm"
)

func TestSearchFindsObjects(t *testing.T) {
	s := newServer(t)
	s.AddUser("/", "wiki", "")
	for _, d := range []realm.Document{
		{Kind: realm.KindClient, Realm: "/", ID: "wiki", Body: []byte(`{}`)},
		{Kind: realm.KindForwardAuthApp, Realm: "/", ID: "docs", Body: []byte(`{"url":"https://wiki.example.com"}`)},
		{Kind: realm.KindTree, Realm: "/", ID: "WikiLogin", Body: []byte(apitest.Tree)},
	} {
		if _, _, err := s.Docs.PutDocument(t.Context(), d, realm.Precondition{}); err != nil {
			t.Fatal(err)
		}
	}
	chief := s.SignIn("/", "chief")
	for i := range 11 {
		chief.Get("/groups/add").Submit("Add group", url.Values{"name": {fmt.Sprint("wiki-", i)}}).Expect(http.StatusOK)
	}
	chief.Get("?q=wiki").Expect(http.StatusOK, "Users wiki", "Applications wiki docs https://wiki.example.com", "Groups (the first 10) wiki-0", "Journeys WikiLogin")
	chief.Get("?q=passkey").Expect(http.StatusOK, "Settings Sign-in methods and MFA", "mfa.requirePasskey")
	if text := s.SignIn("/", "helper").Get("?q=wik").Expect(http.StatusOK, "wiki-0").Text(); strings.Contains(text, "Journeys") {
		t.Errorf("support staff get results or errors for journeys: %s", text)
	}
}
