package userfile

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"sojourn/internal/users/identity"
)

// targetStatus is what the fields that enable or disable an account are stored as.
const targetStatus = "account status"

// statusKind returns the kind of a field that enables, disables or expires an account, and
// plainField for all others.
func statusKind(name fieldName) fieldKind {
	switch name.key {
	case "accountstatus", "inetuserstatus", "userstatus", "status", "zimbraaccountstatus", "newstatus", "state", "accountstate",
		"useraccountcontrol", "sambaacctflags", "nsrole", "nsroledn", "lockedout", "pwdaccountlockedtime":
		return statusField
	case "enabled", "isenabled", "accountenabled", "active", "isactive", "accountactive", "accountnonlocked", "accountnonexpired":
		return enabledField
	case "nsaccountlock", "dspwpaccountdisabled", "blockcredential", "ibmpwdaccountlocked", "isdisabled", "accountdisabled", "isblocked",
		"issuspended", "islocked", "accountlocked", "logindisabled", "isbanned", "isdeactivated", "isdeleted", "isarchived":
		return disabledField
	case "softdeletiontimestamp", "suspensiontime", "deletiontime":
		return disabledSinceField
	case "accountexpires", "shadowexpire", "dspwpaccountexpirationtime", "pwdendtime", "krbprincipalexpiration", "loginexpirationtime",
		"accountexpirationdate", "accountexpiry", "accountexpirydate", "validuntil", "terminationdate", "expires", "expiresat", "expiry", "expirydate",
		"expirationdate", "employeeleavedatetime", "ablaufdatum", "gultigbis", "datedexpiration", "fechadecaducidad":
		return expiryField
	}
	words := slices.DeleteFunc(slices.Clone(name.words), func(word string) bool {
		return slices.Contains([]string{"is", "account", "user", "username", "sign", "in", "signin", "login", "logon", "yes", "no", "konto", "compte", "cuenta"}, word)
	})
	switch {
	case len(words) == 0:
	case len(words) == 1 && (words[0] == "enabled" || words[0] == "active"):
		return enabledField
	case !slices.Contains([]string{"disabled", "blocked", "block", "suspended", "locked", "banned", "deactivated", "deleted", "archived", "inactive", "expired", "terminated"}, words[0]):
	case len(words) == 1 && (words[0] != "block" || len(name.words) > 1): // a column "Block" is part of an address
		return disabledField
	case slices.Contains([]string{"at", "on", "since", "date", "time", "datetime"}, strings.Join(words[1:], "")):
		return disabledSinceField
	}
	return plainField
}

// decodeStatusField decodes a field that states an account's status in words or in the flags of an
// LDAP directory.
func (u *entry) decodeStatusField(f field, name fieldName) error {
	if name.key == "nsrole" || name.key == "nsroledn" { // 389 DS: older versions of "dsidm account lock" assign a role instead of setting nsAccountLock
		u.disableIf(f, slices.ContainsFunc(f.values, func(role string) bool { return strings.Contains(strings.ToLower(role), "=nsmanageddisabledrole") }))
		return nil
	}
	s, err := f.single()
	switch name.key {
	case "state", "newstatus": // a state may also be part of a postal address, where "NO" is Norway and not false
		if status, err := decodeStatus(f); err == nil && len(s) >= len("active") {
			u.disableIf(f, status == identity.Inactive)
		} else {
			u.decodeAttribute(f, name)
		}
		return nil
	case "useraccountcontrol":
		const disabled, smartCardRequired, passwordExpired = 0x2, 0x40000, 0x800000
		bits, parseErr := strconv.ParseInt(s, 0, 64)
		u.disableIf(f, bits&disabled != 0)
		u.mustChangePassword = u.mustChangePassword || bits&passwordExpired != 0
		if bits&smartCardRequired != 0 {
			u.claimedFactors = append(u.claimedFactors, "smart card")
		}
		return errors.Join(err, parseErr)
	case "sambaacctflags": // Samba's flags, such as [UDX ], where D means disabled
		u.disableIf(f, strings.Contains(s, "D"))
	case "lockedout", "pwdaccountlockedtime":
		if s == "000001010000Z" { // OpenLDAP: a permanent lock by an administrator
			u.disableIf(f, true)
		} else if u.leaveOut(f, "a lockout after wrong passwords is temporary"); f.isTruthy() {
			u.noteNotImported("an account lockout")
		}
	default:
		return u.decodeNamedStatus(f, name, s)
	}
	return err
}

// decodeNamedStatus decodes a field whose value s is a word such as "active" or "suspended".
func (u *entry) decodeNamedStatus(f field, name fieldName, s string) error {
	if name.key == "userstatus" && s == "0" {
		u.leaveOut(f, "WordPress does not use it")
		return nil
	}
	status, err := decodeStatus(f)
	if err == nil && u.namedStatus != "" && u.namedStatus != status {
		err = errors.New("conflicts with another status in this entry")
	}
	u.namedStatus = status
	u.store(f, targetStatus)
	if slices.Contains([]string{"passwordexpired", "forcechangepassword", "resetrequired", "recovery", "passwordreset"}, normalizeFieldName(s)) {
		u.mustChangePassword = true
		u.store(f, targetMustChange)
	}
	return err
}

// disableIf records that a field decides whether the account is disabled.
func (u *entry) disableIf(f field, disabled bool) {
	u.disabled = u.disabled || disabled
	u.store(f, targetStatus)
}

// decodeStatusFlag decodes a boolean field such as "enabled" or "blocked", and records whether it
// enables or disables the account.
func (u *entry) decodeStatusFlag(f field, trueMeansEnabled bool) error {
	yes, err := decodeFlag(f)
	u.enabled, u.disabled = u.enabled || yes == trueMeansEnabled, u.disabled || yes != trueMeansEnabled
	if trueMeansEnabled {
		u.store(f, targetStatus+" (yes is active)")
	} else {
		u.store(f, targetStatus+" (yes is disabled)")
	}
	return err
}

func decodeFlag(f field) (bool, error) {
	s, err := f.single()
	yes, ok := parseBool(s)
	if err == nil && !ok {
		err = fmt.Errorf("%.40q is neither true nor false", s)
	}
	return yes, err
}

// decodeStatus maps the account status names of other systems, such as "enabled" or "suspended", to
// Active or Inactive. It returns "" for an empty value.
func decodeStatus(f field) (identity.Status, error) {
	s, err := f.single()
	if err != nil || s == "" {
		return "", err
	}
	word := strings.TrimPrefix(normalizeFieldName(s), "userstate") // Zitadel writes values such as USER_STATE_ACTIVE
	if active, ok := parseBool(word); ok {
		return statusFromBool(active), nil
	}
	switch {
	case slices.Contains([]string{
		"active", "enabled", "normal", "confirmed", "lockedout", "lockout", "passwordexpired", "recovery",
		"provisioned", "pendinguseraction", "passwordreset", "forcechangepassword", "resetrequired", "externalprovider",
	}, word):
		return identity.Active, nil
	case slices.Contains([]string{
		"inactive", "disabled", "blocked", "locked", "suspended", "deactivated", "deprovisioned", "staged",
		"terminated", "banned", "archived", "deleted", "ldapblocked", "closed", "expired", "revoked",
		"unconfirmed", "compromised", "maintenance", "initial", "retired",
	}, word):
		return identity.Inactive, nil
	}
	return "", fmt.Errorf("%.40q is not a valid status: use active or inactive, or map the field to another name if it is not the account status", s)
}

func statusFromBool(active bool) identity.Status {
	if active {
		return identity.Active
	}
	return identity.Inactive
}
