package oauth2_test

import (
	"net/http"
	"testing"
	"time"

	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// These results of a login need a race or a failure, so the tests of a whole member do not reach them.
func TestPasswordGrantAfterUnusualLogins(t *testing.T) {
	f := newFixture(t)
	app := f.clients["app"]
	app.PasswordGrant = true
	app.GrantTypes = append(app.GrantTypes, realm.GrantTypePassword)
	changed := f.clock.Now().Add(-time.Millisecond)
	ann := f.Users.All["/alpha"]["ann"]
	ann.Attributes = map[string][]string{identity.AttributeRevocation: identity.Revocation{Logins: changed, Tokens: changed}.Values()}
	f.Users.All["/alpha"]["ann"] = ann
	loginAt := func(revocationSeen time.Time) journey.Done {
		sess := session.New(session.Policy{}, session.Principal{Realm: "/alpha", Username: "ann"}, f.clock.Now())
		return journey.Done{Success: true, Session: sess.WithProperties(map[string]string{session.PropertyRevocationSeen: revocationSeen.Format(time.RFC3339Nano)})}
	}
	for name, c := range map[string]struct {
		done   journey.Done
		status int
	}{
		"the current password":                 {loginAt(changed), http.StatusOK},
		"a password that has changed since":    {loginAt(time.Time{}), http.StatusBadRequest},
		"a repeated step, which has no result": {journey.Done{Success: true}, http.StatusServiceUnavailable},
		"a node's failure":                     {journey.Done{Because: node.InternalError}, http.StatusServiceUnavailable},
	} {
		f.loginReply = journey.Reply{Done: &c.done}
		if _, out := f.exchange("grant_type", "password", "username", "ann", "password", "secret"); out.Code != c.status {
			t.Errorf("%s: got %d %s, want %d", name, out.Code, out.Body, c.status)
		}
	}
}
