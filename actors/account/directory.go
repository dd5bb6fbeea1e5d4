package account

import (
	"strconv"
	"time"

	"sojourn/cts/session"
	"sojourn/internal/users/identity"
)

// An LDAP directory enforces its account state only in a bind. The functions in this file apply that
// state to everything that skips the bind. A password change in the LDAP directory needs no check here
// for logins, cookies and grants, because it advances the account's revocation time, which revokes
// them.

// IsBlocked reports whether an account must get no new session or token, however its user
// authenticates. That is the case if the account is inactive, which includes an expired LDAP
// account, or if its LDAP directory has locked it or awaits a new password.
func IsBlocked(user identity.Identity, now time.Time) bool {
	return user.Status == identity.Inactive || user.InDirectory && (user.Locked(now) || user.Directory.AwaitsNewPassword())
}

// BindSession records, in the properties of a new session, what IsSessionRevoked needs to know
// about its user.
func BindSession(user identity.Identity, properties map[string]string) {
	if id := user.AccountID(); id != "" {
		properties[session.PropertyAccount] = id
	}
	if user.InDirectory {
		properties[session.PropertyPasswordChange] = strconv.FormatInt(max(user.Directory.SessionsRevoked.UnixMicro(), 0), 10)
	}
}

// IsSessionRevoked reports whether the session with the given properties belongs to an earlier account
// of the same name, or whether a change in the LDAP directory has invalidated it: the entry was disabled
// or has expired, or its password was changed. A lock does not invalidate sessions, because an attacker
// could otherwise log a user out by guessing passwords.
func IsSessionRevoked(user identity.Identity, properties map[string]string) bool {
	isLDAPSession := properties[session.PropertyPasswordChange] != ""
	// The realm may have gained or lost a directory whose IDs are hidden. LDAP sessions of release 0.3.0 lack the properties.
	isOfOtherStore := isLDAPSession != user.InDirectory && user.Name != ""
	if isOfOtherStore && properties[session.PropertyAccount] != user.AccountID() && (isLDAPSession || user.AccountID() == "") {
		return true
	}
	if !user.InDirectory {
		return isReplaced(user, properties)
	}
	if isReplaced(user, properties) || user.Status == identity.Inactive || user.Directory.AwaitsNewPassword() {
		return true
	}
	seen, err := strconv.ParseInt(properties[session.PropertyPasswordChange], 10, 64)
	return err == nil && user.Directory.SessionsRevoked.UnixMicro() > seen // sessions of release 0.3.0 lack the property
}

// ReplacedSince reports whether the session's account was deleted and another account was created
// with the same name. Deleting an LDAP entry does not revoke its sessions immediately. For other users,
// this backs up the cutoff of their sessions.
func ReplacedSince(user identity.Identity, sess session.Session) bool {
	return isReplaced(user, sess.Properties)
}

func isReplaced(user identity.Identity, properties map[string]string) bool {
	id := properties[session.PropertyAccount]
	return id != "" && user.AccountID() != "" && id != user.AccountID()
}
