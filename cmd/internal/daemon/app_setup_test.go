package daemon

import (
	"strings"
	"testing"
)

// The built-in journey tells the login page that it may show the QR code and the code field together.
func TestAppSetupAnnouncesItsCode(t *testing.T) {
	t.Parallel()
	s, _ := newPrintingServer(t, nil)
	s.addWithEmail("ann", "ann@example.com")
	if step := s.requireOK(s.loginAs("AuthenticatorApp", "ann", firstPassword)); !strings.Contains(step.text, `{"name":"codeFollows","value":true}`) {
		t.Errorf("the step with the QR code: %s", step.text)
	}
}
