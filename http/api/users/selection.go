package users

import (
	"sojourn/actors/account"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// maxExaminedUsers limits the users that one request with the parameter "only" reads, because no index answers it.
const maxExaminedUsers = 2000

// parseSelection returns a function that reports whether a user meets the request's parameter "only". isSet is false
// if there is none, and all users do.
func parseSelection(r *api.Request) (selects func(identity.Identity) bool, isSet bool, _ error) {
	only := wire.UserSelection(r.Query.Get(wire.ParameterOnly))
	isInvited := func(user identity.Identity) bool {
		_, isPending := account.PendingInvitation(user, r.Settings, r.Now)
		return isPending
	}
	lockout := r.Settings.Lockout
	switch only {
	case "":
		selects = func(identity.Identity) bool { return true }
	case wire.OnlyWithRole:
		selects = func(user identity.Identity) bool { return user.Role(r.Settings.Roles) > realm.User }
	case wire.OnlyDisabled:
		selects = func(user identity.Identity) bool { return user.Disabled(lockout) }
	case wire.OnlyLocked:
		selects = func(user identity.Identity) bool { return user.LockedOut(lockout) || r.Now.Before(user.Failures.Until) }
	case wire.OnlyInvited:
		selects = isInvited
	case wire.OnlyNotInvited:
		selects = func(user identity.Identity) bool { return account.IsInvitable(user, lockout) && !isInvited(user) }
	case wire.OnlyWithSecondFactor:
		selects = account.HasSecondFactor
	case wire.OnlyWithoutSecondFactor:
		selects = func(user identity.Identity) bool { return !account.HasSecondFactor(user) }
	default:
		return nil, true, api.BadRequest("The parameter only must be role, disabled, locked, invited, notInvited, secondFactor or noSecondFactor")
	}
	return selects, only != "", nil
}
