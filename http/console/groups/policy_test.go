package groups_test

import (
	"net/http"
	"net/url"
	"testing"

	"sojourn/internal/realm"
)

func TestRoleAndMFA(t *testing.T) {
	s := newServer(t)
	chief := s.SignIn("/", "chief")
	wantStored := func(want string) {
		t.Helper()
		if d, _ := s.Docs.Document(t.Context(), realm.KindSettings, realm.Root, realm.DocumentSojourn); string(d.Body) != want {
			t.Errorf("stored %s, want %s", d.Body, want)
		}
	}
	for _, name := range []string{"desk", "ops"} {
		chief.Get("/groups/add").Submit("Add group", url.Values{"name": {name}}).Expect(http.StatusOK, "Change role and MFA")
	}
	desk := chief.Get("/groups/policy?name=desk")
	desk.Submit("Save", nil).Expect(http.StatusOK)
	wantStored("")
	chief.Get("/groups/policy?name=ops").Submit("Save", url.Values{"role": {"administrator"}}).Expect(http.StatusOK)
	for range 2 {
		desk.Submit("Save", url.Values{"role": {"administrator"}, "mfa": {"true"}}).Expect(http.StatusOK, "were saved")
	}
	wantStored(`{"mfa":{"groups":["desk"]},"roles":{"administrators":["ops","desk"]}}`)

	warning := chief.Get("/groups/policy?name=desk").Submit("Save", url.Values{"role": {"support"}, "mfa": nil})
	warning.Expect(http.StatusUnprocessableEntity, "would lose the administrator role").Submit("Save", url.Values{"confirm": {"true"}}).Expect(http.StatusOK)
	wantStored(`{"mfa":{"groups":[]},"roles":{"administrators":["ops"],"support":["desk"]}}`)
}
