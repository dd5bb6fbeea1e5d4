package access

import (
	"time"

	"sojourn/actors/account"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Predict returns the decision for a user who logs in now, through the rule's journey and with every factor that is
// required. needsMFA is true if a password would not be enough.
func Predict(user *identity.Identity, settings *realm.Settings, rule Rule, now time.Time) (d Decision, needsMFA bool) {
	sess := session.Session{
		Trees:      []string{rule.Journey},
		Properties: map[string]string{session.PropertyMethods: account.Methods{}.With(account.Password, now).String()},
	}
	req := Request{Session: &sess, Settings: settings, Rule: rule, Now: now}
	needsMFA = Decide(&req, user).Outcome == NeedsMFA
	req.MethodsUnknown = true
	return Decide(&req, user), needsMFA
}
