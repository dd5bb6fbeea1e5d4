package oauth2_test

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
)

// browser holds ann's session, which each login upgrades.
type browser struct {
	*fixture
	cookie  session.TokenID
	session session.Session
}

func (b *browser) logIn(journey string, methods ...account.Method) {
	b.cookie, b.session = b.login("ann", func(c *session.CreateRequest) {
		used := account.SessionMethods(b.session)
		for _, m := range methods {
			used = used.With(m, b.clock.Now())
		}
		c.Session.Trees = []string{journey}
		c.Session = c.Session.WithProperties(map[string]string{session.PropertyMethods: used.String()})
		if old := b.session; b.cookie != "" {
			c.Session, c.Replaces = c.Session.UpgradedFrom(old), &old
		}
	})
}

// completeLogins follows an authorization request through every login that it asks for. It returns those
// journeys and the claim acr.
func (b *browser) completeLogins(changes ...string) (journeys []string, acr any) {
	b.T.Helper()
	to, reply := b.authorize(b.cookie, changes...)
	for to != appRedirectURI {
		if journeys = append(journeys, reply.Get("service")); len(journeys) > 3 {
			b.T.Fatalf("a loop: %q", journeys)
		}
		b.clock.Advance(10 * time.Second)
		b.logIn(reply.Get("service"))
		to, reply = b.follow(b.returnPath(to, reply), b.cookie)
	}
	got, _ := b.redeem(reply.Get("code"))
	return journeys, idTokenClaims(b.T.(*testing.T), got.IDToken)["acr"]
}

func TestRequestCannotReplaceTheClientsJourney(t *testing.T) {
	for name, tt := range map[string]struct {
		before, request, defaults, want []string
		acr                             any
	}{
		"a weaker acr":           {before: []string{"Login"}, request: []string{"acr_values", "pwd"}, want: []string{"Own"}, acr: "pwd"},
		"a weaker default":       {before: []string{"Login"}, defaults: []string{"pwd"}, want: []string{"Own"}, acr: "pwd"},
		"an unknown acr":         {before: []string{"Login"}, request: []string{"acr_values", "x"}, want: []string{"Own"}, acr: "0"},
		"a service":              {request: []string{"service", "Login"}, want: []string{"Own"}},
		"a stronger acr":         {before: []string{"Own"}, request: []string{"acr_values", "mfa"}, want: []string{"Second"}, acr: "mfa"},
		"no session":             {request: []string{"acr_values", "mfa"}, want: []string{"Own", "Second"}, acr: "mfa"},
		"the acr of its journey": {request: []string{"acr_values", "own"}, want: []string{"Own"}, acr: "own"},
		"both were completed":    {before: []string{"Own", "Login"}, request: []string{"acr_values", "pwd"}, acr: "pwd"},
		"prompt=login":           {before: []string{"Login", "Own"}, request: []string{"acr_values", "pwd", "prompt", "login"}, want: []string{"Own", "Login"}, acr: "pwd"},
		"max_age":                {before: []string{"Own", "Login"}, request: []string{"acr_values", "pwd", "max_age", "1"}, want: []string{"Own", "Login"}, acr: "pwd"},
	} {
		t.Run(name, func(t *testing.T) {
			b := &browser{fixture: newFixture(t)}
			b.clients["app"].Journey, b.clients["app"].DefaultACR = "Own", tt.defaults
			b.Realms["/alpha"].Provider.ACRJourneys = map[string]string{"pwd": "Login", "mfa": "Second", "own": "Own"}
			for _, journey := range tt.before {
				b.logIn(journey)
			}
			b.clock.Advance(10 * time.Minute)
			if got, acr := b.completeLogins(tt.request...); !slices.Equal(got, tt.want) || acr != tt.acr {
				t.Errorf("logins %q with acr %v, want %q with %v", got, acr, tt.want, tt.acr)
			}
		})
	}
}

// The mark that records the client's journey is in the URL, and must not replace that journey.
func TestMarkDoesNotReplaceTheClientsJourney(t *testing.T) {
	b := &browser{fixture: newFixture(t)}
	b.clients["app"].Journey = "Own"
	path := b.returnPath(b.authorize("", "acr_values", "mfa", "prompt", "login"))
	b.logIn("Own")
	path = b.returnPath(b.follow(path, b.cookie))
	other := &browser{fixture: b.fixture}
	other.logIn("Second")
	if to, reply := b.follow(path, other.cookie); to == appRedirectURI || reply.Get("service") != "Own" {
		t.Errorf("a session without the client's journey gets %s %v", to, reply)
	}
}

func TestMFARequirement(t *testing.T) {
	for name, require := range map[string]func(*fixture){
		"client": func(s *fixture) { s.clients["app"].RequireMFA = true },
		"realm":  func(s *fixture) { s.Realms["/alpha"].MFA.Mode = realm.MFAAlways },
		"group":  func(s *fixture) { s.Realms["/alpha"].MFA.Groups = []string{"staff"} },
	} {
		t.Run(name, func(t *testing.T) {
			b := &browser{fixture: newFixture(t)}
			b.setAnnsAttribute("isMemberOf", "staff")
			b.logIn("Login", account.Password)
			weak := b.issue(b.cookie)
			require(b.fixture)
			if got := b.acceptingEndpoints(weak); got != "" {
				t.Errorf("tokens of a password login are accepted at %q", got)
			}
			if to, reply := b.authorize(b.cookie, "prompt", "none"); to != appRedirectURI || reply.Get("error") != "interaction_required" {
				t.Errorf("prompt=none: %s %v", to, reply)
			}
			to, reply := b.authorize(b.cookie, "service", "Other", "requireMfa", "false")
			path := b.returnPath(to, reply)
			if reply.Get("requireMfa") != "true" || reply.Has("ForceAuth") || reply.Has("service") {
				t.Errorf("the login page gets %v, and should ask only for the missing factor", reply)
			}
			if to, reply := b.follow(path, b.cookie); to != appRedirectURI || reply.Get("error") != "access_denied" {
				t.Errorf("after a login page that ignores requireMfa: %s %v", to, reply)
			}

			b.setAnnsAttribute(string(factor.OATH), "{}")
			b.logIn("Login", account.TOTP)
			_, reply = b.follow(path, b.cookie)
			first, _ := b.redeem(reply.Get("code"))
			next, _ := b.refresh(first.Refresh)
			if got := fmt.Sprint(idTokenClaims(t, first.IDToken)["amr"], idTokenClaims(t, next.IDToken)["amr"]); got != "[mfa otp pwd] [mfa otp pwd]" {
				t.Errorf("amr before and after a refresh: %s", got)
			}
			b.setAnnsAttribute(string(factor.OATH))
			if got, status := b.refresh(next.Refresh); status != http.StatusBadRequest || got.Error != "invalid_grant" {
				t.Errorf("a refresh after the authenticator was removed: %d %+v", status, got)
			}
		})
	}
}

func TestFirstLoginIncludesTheClientsMFA(t *testing.T) {
	s := newFixture(t)
	s.clients["app"].RequireMFA = true
	if _, reply := s.authorize(""); reply.Get("requireMfa") != "true" {
		t.Errorf("the login page gets %v", reply)
	}
	if got, _ := s.exchange("grant_type", "client_credentials"); got.Access == "" {
		t.Errorf("the client gets no token for itself: %+v", got)
	}
}

func TestEnrolledMode(t *testing.T) {
	b := &browser{fixture: newFixture(t)}
	b.Realms["/alpha"].MFA.Mode = realm.MFAEnrolled
	b.logIn("Login", account.Password)
	b.code(b.cookie)
	b.setAnnsAttribute(string(factor.OATH), "{}")
	if _, reply := b.authorize(b.cookie); reply.Get("requireMfa") != "enrolled" {
		t.Errorf("a user with an authenticator app gets %v", reply)
	}
}
