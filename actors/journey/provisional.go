package journey

import (
	"cmp"
	"slices"

	"sojourn/actors/node"
	"sojourn/internal/users/identity"
)

// A journey with an LDAP Decision node may try one password against several stores. This file counts that password
// toward lockout once, when the step ends, and only if no store has accepted it. Until then it holds one of the
// account's attempts, so parallel logins get no extra guesses.

// provisionalCheck is one store's answer about a password.
type provisionalCheck struct {
	user      string
	password  identity.Secret
	isCorrect bool
	// isNameless is true if the realm has no account under the entered name, which an LDAP directory may still know.
	isNameless bool
}

// markProvisional returns the effect to run in place of the requested one.
func (e *executor) markProvisional(effect any) any {
	if check, ok := effect.(node.Authenticate); ok && e.plan.bindsLDAP {
		check.Provisional = true
		return check
	}
	return effect
}

// recordProvisional remembers the result of an effect, if that is a provisional password check.
func (e *executor) recordProvisional(effect, result any) {
	if !e.env.Settings.Lockout.Enabled {
		return
	}
	switch check := effect.(type) {
	case node.Authenticate:
		if r, _ := result.(node.AuthenticateResult); check.Provisional && !r.Identity.InDirectory {
			e.provisional = append(e.provisional, provisionalCheck{
				user: cmp.Or(r.Identity.Name, check.User), password: check.Password, isCorrect: isCorrect(r.Verdict), isNameless: r.Identity.Name == "",
			})
		}
	case node.LDAPBind:
		if r, _ := result.(node.LDAPBindResult); check.NewPassword == "" && r.ErrorMessage == "" {
			e.provisional = slices.DeleteFunc(e.provisional, func(earlier provisionalCheck) bool { // those have reserved nothing
				return earlier.isNameless && r.Name != "" && identity.SameName(earlier.user, check.User)
			})
			e.provisional = append(e.provisional, provisionalCheck{user: cmp.Or(r.Name, check.User), password: check.Password, isCorrect: isCorrect(r.Verdict)})
			e.recordWrongPassword(r.Verdict, identity.Identity{})
		}
	}
}

// countProvisional settles the provisional checks of this step, with at most one write for each user.
func (e *executor) countProvisional() {
	for len(e.provisional) > 0 && e.outage == nil {
		user := e.provisional[0].user
		var own, others []provisionalCheck
		for _, check := range e.provisional {
			if identity.SameName(check.user, user) {
				own = append(own, check)
			} else {
				others = append(others, check)
			}
		}
		e.provisional = others
		e.countChecks(user, own)
	}
}

func (e *executor) countChecks(user string, checks []provisionalCheck) {
	isWrong := func(check provisionalCheck) bool {
		return !slices.ContainsFunc(checks, func(other provisionalCheck) bool { return other.isCorrect && other.password == check.password })
	}
	if slices.ContainsFunc(checks, isWrong) {
		counted := e.updateCounter(user, identity.CountFailure{At: e.env.Now, Policy: e.env.Settings.Lockout})
		if e.wrongPasswordUser != nil {
			e.wrongPasswordUser = &counted
		}
		return
	}
	if !checks[len(checks)-1].isCorrect { // a correct password has released the attempts before it
		e.updateCounter(user, identity.SettlePermit{Outcome: identity.Correct})
	}
	if e.wrongPasswordUser != nil && len(e.provisional) == 0 && identity.SameName(user, e.state.User()) {
		e.wrongPasswordUser = nil
		e.state.Login.Counted = false // the Failure node counts instead, or its message would reveal the correct password
	}
}

// updateCounter differs from Do in that the login learns nothing about the account, which it has not verified.
func (e *executor) updateCounter(user string, change identity.Change) identity.Identity {
	result, _, err := e.env.RunEffect(&e.state, node.Update{User: user, Change: change})
	e.outage = err
	updated, _ := result.(node.UserResult)
	return updated.Identity
}
