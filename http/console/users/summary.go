package users

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/console/ui"
	"sojourn/http/wire"
	"sojourn/internal/users/identity"
)

// Summary is a user as lists show it.
type Summary struct{ wire.User }

// profile returns the user's attributes in the form that package identity interprets.
func (u Summary) profile() identity.Identity {
	return identity.Identity{Name: u.Name, Attributes: u.Attributes}
}

// account returns the user's account state, which is zero if it was not requested.
func (u Summary) account() wire.AccountState { return *cmp.Or(u.Account, &wire.AccountState{}) }

// DisplayName returns the user's full name, or the username if there is none.
func (u Summary) DisplayName() string { return cmp.Or(u.profile().FullName(), u.Name) }

// Email returns the user's first email address, or "".
func (u Summary) Email() string { return u.profile().FirstValue(identity.AttributeEmail) }

// GroupNames returns the names of the user's groups.
func (u Summary) GroupNames() []string { return u.profile().Groups() }

// Description returns the user's full name and email addresses, separated by commas.
func (u Summary) Description() string {
	parts := append([]string{u.profile().FullName()}, u.profile().Values(identity.AttributeEmail)...)
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), ", ")
}

// IsLDAP reports whether the user is stored in an LDAP directory.
func (u Summary) IsLDAP() bool { return u.account().LDAP }

// IsDisabled reports whether the account is inactive for a reason other than wrong passwords.
func (u Summary) IsDisabled() bool {
	return u.Status == string(identity.Inactive) && !u.account().LockedOut
}

// IsBlocked reports whether the account is disabled or locked out, so that the user cannot sign in.
func (u Summary) IsBlocked() bool {
	return u.Status == string(identity.Inactive) || u.LockedUntil != ""
}

// LockEnd returns when the account's lockout ends, or the zero time if it is not locked.
func (u Summary) LockEnd() time.Time {
	end, _ := time.Parse(time.RFC3339, u.LockedUntil)
	return end
}

// obstacle is the main reason why a user cannot simply sign in.
type obstacle string

// The obstacles, from the most to the least serious. The zero value means that there is none.
const (
	expired       obstacle = "expired"
	disabled      obstacle = "disabled"
	locked        obstacle = "locked"
	invited       obstacle = "invited"
	noCredentials obstacle = "no-credentials"
	codesLocked   obstacle = "codes-locked"
	mustChange    obstacle = "must-change"
)

// signInState says whether a user can sign in.
type signInState struct {
	Obstacle obstacle
	// Verdict follows the user's name in a heading, Label is the text in a list, and Tone is a CSS class.
	Verdict, Label, Tone string
}

// State returns whether the user can sign in and, if not, why.
func (u Summary) State() signInState {
	switch account := u.account(); {
	case account.Expired:
		return signInState{expired, "cannot sign in: the account has expired", "Expired", "bad"}
	case u.IsDisabled():
		return signInState{disabled, "cannot sign in: the account is disabled", "Disabled", "bad"}
	case u.IsBlocked():
		return signInState{locked, "cannot sign in: the account is locked", "Locked", "bad"}
	case account.Invitation != nil:
		return signInState{invited, "cannot sign in yet: the invitation is pending", "Invited", "info"}
	case account.Invitable:
		return signInState{noCredentials, "cannot sign in yet: there is no password", "No password", "warn"}
	case len(u.CodeLocks) > 0:
		return signInState{codesLocked, "may be unable to sign in: an authenticator is locked", "Authenticator locked", "bad"}
	case account.PasswordExpired || u.profile().MustChangePassword():
		return signInState{mustChange, "can sign in, but must then choose a new password", "Must change password", "warn"}
	}
	return signInState{"", "can sign in", "Active", "good"}
}

func isViewer(r *ui.Request, username string) bool {
	return api.IsSessionOf(r.Viewer, session.Principal{Realm: r.Realm, Username: username})
}

func userURL(r *ui.Request, username string) string { return r.URL("", "user", username) }
