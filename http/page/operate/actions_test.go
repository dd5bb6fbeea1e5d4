package operate_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
)

func TestRemoveDeviceEndsSessions(t *testing.T) {
	for name, tc := range map[string]struct {
		device, keep, says string
		signedIn           bool
	}{
		"by default":     {"key-1", "", "The device was removed, and all sessions were revoked.", false},
		"keep sessions":  {"key-1", "true", "The device was removed. The user is still signed in.", true},
		"unknown device": {"key-9", "", `role="alert"`, true},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStage(t)
			s.people()
			token, _ := s.rig.Login("/", "helper")
			a := s.ask(http.MethodPost, "?user=anna", token, url.Values{"do": {"device"}, "kind": {"webauthn"}, "id": {tc.device}, "keepSessions": {tc.keep}})
			if _, query, redirected := strings.Cut(a.Header().Get("Location"), "?"); redirected {
				a = s.ask(http.MethodGet, "?"+query, token, nil)
			}
			page := a.Body.String()
			if s.signedIn("anna") != tc.signedIn || !strings.Contains(page, tc.says) {
				t.Errorf("signed in: %t; page: %s", s.signedIn("anna"), text(page))
			}
			if !strings.Contains(page, `<input type="checkbox" name="keepSessions" value="true">`) {
				t.Error("the form has no checkbox to keep sessions")
			}
		})
	}
}
