package ldap

import (
	"time"

	"sojourn/internal/users/identity"
)

// Attributes and flags in which Active Directory reports the state of an account.
const (
	computedAttribute    = "msDS-User-Account-Control-Computed"
	expiresAttribute     = "accountExpires"
	lockoutAttribute     = "lockoutTime"
	passwordSetAttribute = "pwdLastSet" // zero if the password must be changed at the next logon
	// resultantPolicyAttribute names the fine-grained password policy that replaces the domain's.
	resultantPolicyAttribute = "msDS-ResultantPSO"

	computedLockout         = 0x10     // in computedAttribute
	computedPasswordExpired = 0x800000 // in computedAttribute
	passwordNeverExpires    = 0x10000  // in userAccountControl
)

// stateAttributes returns the LDAP attributes to read for the status of an account's password and, in
// Active Directory, for the account's expiry and lockout. The attributes that can disable an account
// are not included.
func (dom domain) stateAttributes() []string {
	if dom.isActiveDirectory() {
		return []string{computedAttribute, expiresAttribute, lockoutAttribute, passwordSetAttribute}
	}
	return []string{changedTimeAttribute, identity.AttributeReset}
}

// addState reads the account expiry, lockout and password status from an Active Directory entry, and
// sets them in e.user. The attribute map of e.user must not be nil.
func (dom domain) addState(e *entry, now time.Time) {
	user, computed := &e.user, intValue(e.raw, computedAttribute)
	if expires := parseFileTime(intValue(e.raw, expiresAttribute)); !expires.IsZero() && !now.Before(expires) {
		user.Status, user.Directory.AccountExpired = identity.Inactive, true
	}
	user.Failures.Until = dom.lockedUntil(e, now)
	user.Directory.PasswordChanged = parseFileTime(intValue(e.raw, passwordSetAttribute))
	mustChange := e.raw.GetEqualFoldAttributeValue(passwordSetAttribute) == "0" && intValue(e.raw, controlAttribute)&passwordNeverExpires == 0
	if e.raw.GetEqualFoldAttributeValue(computedAttribute) != "" {
		mustChange = mustChange && computed&computedPasswordExpired != 0 // smart card users have no password to change
	}
	user.Directory.PasswordExpired = mustChange || computed&computedPasswordExpired != 0
	if mustChange {
		user.Attributes[identity.AttributeReset] = []string{"TRUE"}
	}
}

// lockedUntil returns when an account's lock ends, or the zero time if it is not locked. The
// domain controller's computed flag decides whether it is locked, because lockoutTime stays set
// after a lock has ended, and a fine-grained policy can replace the domain's lockout duration.
func (dom domain) lockedUntil(e *entry, now time.Time) time.Time {
	lockedAt := parseFileTime(intValue(e.raw, lockoutAttribute))
	until := lockedAt.Add(dom.lockoutDuration)
	locked := intValue(e.raw, computedAttribute)&computedLockout != 0
	if e.raw.GetEqualFoldAttributeValue(computedAttribute) == "" {
		locked = !lockedAt.IsZero() && (dom.lockoutDuration == 0 || now.Before(until))
	}
	switch {
	case !locked:
		return time.Time{}
	case dom.lockoutDuration > 0 && now.Before(until):
		return until
	}
	return indefinitely()
}

// showsState reports whether the service account can read the attributes that disable and expire an
// account. Every account in Active Directory has them.
func (e entry) showsState() bool {
	for _, name := range []string{controlAttribute, expiresAttribute, passwordSetAttribute} {
		if e.domain.isActiveDirectory() && e.raw.GetEqualFoldAttributeValue(name) == "" {
			return false
		}
	}
	return true
}
