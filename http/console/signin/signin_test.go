package signin_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"sojourn/http/console/consoletest"
	"sojourn/http/console/signin"
	"sojourn/http/console/ui"
	"sojourn/internal/realm"
)

func TestSavingChangesOnlyWhatTheViewerTouched(t *testing.T) {
	s := consoletest.New(t, consoletest.Config{Screens: []ui.Screen{signin.Screen()}})
	s.Realms[realm.Root].SignIn[realm.MethodPasswordReset] = realm.Enabled
	b := s.SignIn(realm.Root, "chief")
	stale := b.Get("/sign-in").Expect(http.StatusOK, "Password reset (on, but the server cannot send email yet)", "Require passkeys")
	b.Get("/sign-in").Submit("Save", url.Values{"registration": {"true"}, "groups": {"finance"}}).Expect(http.StatusOK, "were saved", `has no group “finance”`)
	stale.Submit("Save", url.Values{"passkey": {"true"}}).Expect(http.StatusOK, "were saved")
	stored, err := s.Docs.Document(t.Context(), realm.KindSettings, realm.Root, realm.DocumentSojourn)
	if want := `{"mfa":{"groups":["finance"]},"signIn":{"passkey":"enabled","registration":"enabled"}}`; err != nil || string(stored.Body) != want {
		t.Errorf("stored %s, want %s: %v", stored.Body, want, err)
	}
}

func TestLockoutNeedsConfirmation(t *testing.T) {
	s := consoletest.New(t, consoletest.Config{Screens: []ui.Screen{signin.Screen()}})
	refused := s.SignIn(realm.Root, "chief").Get("/sign-in").Submit("Save", url.Values{"password": nil}).
		Expect(http.StatusUnprocessableEntity, `"chief"`, "no enabled way to sign in")
	refused.Submit("Save", url.Values{"confirm": {"true"}}).Expect(http.StatusOK, "were saved")
	stored, err := s.Docs.Document(t.Context(), realm.KindSettings, realm.Root, realm.DocumentSojourn)
	if err != nil || !strings.Contains(string(stored.Body), `"password":"disabled"`) {
		t.Errorf("stored %s: %v", stored.Body, err)
	}
}
