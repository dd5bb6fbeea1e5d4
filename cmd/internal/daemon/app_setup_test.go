package daemon

import (
	"html"
	"net/url"
	"strings"
	"testing"

	"sojourn/cmd/internal/config"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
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

const enrollmentPage = "?realm=/alpha&service=Login&requireMfa=true"

// enrollmentURI signs a user in at a page that asks for an authenticator app, and returns what the QR code holds.
func (b *formBrowser) enrollmentURI(name string) url.Values {
	b.s.t.Helper()
	b.open(enrollmentPage).submit("IDToken1", "IDToken1", name, "IDToken2", firstPassword)
	if strings.Contains(b.page, "Create a passkey") {
		b.submit("Set up an authenticator app", "IDToken2", "1")
	}
	_, uri, _ := strings.Cut(b.want("otpauth://").page, "otpauth://")
	uri, _, _ = strings.Cut(uri, `"`)
	_, query, _ := strings.Cut(html.UnescapeString(uri), "?")
	values, err := url.ParseQuery(query)
	if err != nil {
		b.s.t.Fatal(err)
	}
	return values
}

func TestAppListsTheAccountUnderTheRealmsName(t *testing.T) {
	t.Parallel()
	s, _ := newPrintingServer(t, nil)
	s.addWithEmail("ann", "ann@example.com")
	if issuer := s.visit(enrollmentPage).enrollmentURI("ann").Get("issuer"); issuer != "login.example.com" {
		t.Errorf("without a name, the issuer is %q", issuer)
	}
	s.set(realm.DocumentSojourn, `{"pages":{"name":"Shop"}}`)
	if issuer := s.visit(enrollmentPage).enrollmentURI("ann").Get("issuer"); issuer != "Shop" {
		t.Errorf("in a required enrollment, the issuer is %q", issuer)
	}
	if step := s.loginAs("AuthenticatorApp", "ann", firstPassword); !strings.Contains(step.text, "otpauth://totp/Shop:ann") {
		t.Errorf("in a built-in journey: %s", step.text)
	}
}

func TestEnrollmentRetainsItsSecretInOneBrowser(t *testing.T) {
	t.Parallel()
	s, _ := newPrintingServer(t, nil)
	s.addWithEmail("ann", "ann@example.com")
	s.addWithEmail("bob", "bob@example.com")
	browser := s.visit(enrollmentPage)
	scanned := browser.enrollmentURI("ann").Get("secret")
	if browser.enrollmentURI("bob").Get("secret") == scanned || s.visit(enrollmentPage).enrollmentURI("ann").Get("secret") == scanned {
		t.Error("another user or another browser gets the same secret")
	}
	beforeReset := browser.enrollmentURI("bob").Get("secret")
	if s.requireOK(s.putUser("bob", `{"userpassword":"`+firstPassword+`"}`)); browser.enrollmentURI("bob").Get("secret") == beforeReset {
		t.Error("a cookie from before a password reset yields the same secret")
	}
	if again := browser.enrollmentURI("ann").Get("secret"); again != scanned {
		t.Fatalf("a second login shows the secret %s instead of %s", again, scanned)
	}
	browser.enterAppCode(scanned).want("recovery-codes.txt")
	removal := identity.SetAttributes{Attributes: map[string][]string{string(factor.OATH): nil}}
	if _, err := s.store.UpdateIdentity(s.context(), alphaRealm, "ann", removal); err != nil {
		t.Fatal(err)
	}
	if browser.enrollmentURI("ann").Get("secret") == scanned {
		t.Error("the replacement of a removed app gets its secret")
	}
}

func TestEnrollmentOffersTheAllowedFactors(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	s.addWithEmail("ann", "ann@example.com")
	signIn := func(s *testServer) *formBrowser {
		return s.visit(enrollmentPage).submit("IDToken1", "IDToken1", "ann", "IDToken2", firstPassword)
	}
	b := signIn(s).want("Create a passkey", "Set up an authenticator app")
	b.submit("Create a passkey", "IDToken2", "0").want("pubKeyCredParams")
	b.submit("webAuthnOutcome", "IDToken3", "unsupported").submit("Set up an authenticator app", "IDToken2", "1").want("otpauth://")
	s.set(realm.DocumentSojourn, `{"signIn":{"passkey":"enabled"},"mfa":{"mode":"always"}}`)
	if step := s.loginAs("Login", "ann", firstPassword); !strings.Contains(step.text, "otpauth://") {
		t.Errorf("a client that is no browser gets %s", step.text)
	}
	for _, state := range []string{"disabled", "journeys"} {
		s.set(realm.DocumentSojourn, `{"signIn":{"passkey":"`+state+`"}}`)
		signIn(s).want("otpauth://")
	}

	atAddress := newTestServer(t, func(c *config.Config) { c.HTTP.PublicURL = "https://192.0.2.1" })
	atAddress.addWithEmail("ann", "ann@example.com")
	signIn(atAddress).want("otpauth://")
}
