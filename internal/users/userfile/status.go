package userfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"sojourn/internal/users/identity"
)

// decodeStatusField handles fields that enable, disable or expire an account, so that a user who is
// blocked in the source system is imported as inactive. handled is false for unrelated fields.
func (u *foreignUser) decodeStatusField(key string, value json.RawMessage) (handled bool, err error) {
	switch key {
	case "accountstatus", "inetuserstatus", "userstatus", "status", "zimbraaccountstatus":
		if s, _ := decodeSingleString(value); key == "userstatus" && s == "0" {
			return true, nil // WordPress's default user_status of 0 has no meaning
		}
		status, err := decodeStatus(value)
		if err == nil && u.namedStatus != "" && status != "" && u.namedStatus != status {
			err = errors.New("conflicts with another status in this entry")
		}
		if status != "" {
			u.namedStatus = status
		}
		return true, err
	case "state": // either an account state or part of a postal address, where "NO" is Norway and not false
		status, err := decodeStatus(value)
		if s, _ := decodeSingleString(value); err != nil || len(s) < len("active") {
			return false, nil
		}
		u.disabled = u.disabled || status == identity.Inactive
		return true, nil
	case "enabled", "isenabled", "accountenabled", "active", "isactive", "accountactive", "accountnonlocked", "accountnonexpired":
		return true, u.decodeStatusFlag(value, true)
	case "disabled", "isdisabled", "accountdisabled", "blocked", "isblocked", "suspended", "issuspended", "locked", "islocked",
		"accountlocked", "nsaccountlock", "logindisabled", "dspwpaccountdisabled", "banned", "isbanned", "deactivated", "isdeactivated",
		"deleted", "isdeleted", "archived", "isarchived", "blockcredential", "ibmpwdaccountlocked":
		return true, u.decodeStatusFlag(value, false)
	case "useraccountcontrol":
		s, err := decodeSingleString(value)
		bits, parseErr := strconv.ParseInt(s, 0, 64)
		const disabled = 2
		u.disabled = u.disabled || parseErr == nil && bits&disabled != 0
		return true, errors.Join(err, parseErr)
	case "sambaacctflags": // Samba's flags, such as [UDX ], where D means disabled
		s, err := decodeSingleString(value)
		u.disabled = u.disabled || strings.Contains(s, "D")
		return true, err
	case "nsrole", "nsroledn": // 389 DS: older versions of "dsidm account lock" assign a role instead of setting nsAccountLock
		roles, _ := decodeStrings(value)
		u.disabled = u.disabled || slices.ContainsFunc(roles, func(role string) bool { return strings.Contains(strings.ToLower(role), "=nsmanageddisabledrole") })
		return true, nil
	case "softdeletiontimestamp": // Microsoft 365 sets this field for deleted users
		u.disabled = u.disabled || isTruthy(value)
		return true, nil
	case "lockedout":
		if isTruthy(value) {
			u.noteNotImported("an account lockout")
		}
		return true, nil
	}
	return u.decodeExpiryField(key, value)
}

// decodeStatusFlag decodes a boolean field such as "enabled" or "blocked", and records whether it
// enables or disables the account.
func (u *foreignUser) decodeStatusFlag(value json.RawMessage, trueMeansEnabled bool) error {
	s, err := decodeSingleString(value)
	if err != nil || s == "" {
		return err
	}
	yes, ok := parseBool(s)
	if !ok {
		return fmt.Errorf("%.40q is neither true nor false", s)
	}
	u.enabled, u.disabled = u.enabled || yes == trueMeansEnabled, u.disabled || yes != trueMeansEnabled
	return nil
}

// decodeExpiryField handles fields with an account's expiry date, and disables an account that has
// already expired. Sojourn cannot expire accounts later, so a future date is noted as not imported.
func (u *foreignUser) decodeExpiryField(key string, value json.RawMessage) (handled bool, err error) {
	s, err := decodeSingleString(value)
	if err != nil {
		return false, nil //nolint:nilerr // a value that is not a single string is not an expiry date
	}
	var expiresAt time.Time
	switch key {
	case "pwdaccountlockedtime": // OpenLDAP: a permanent lock by an administrator, or the start of a temporary lockout
		if u.disabled = u.disabled || s == "000001010000Z"; !u.disabled && s != "" {
			u.noteNotImported("an account lockout")
		}
		return true, nil
	case "accountexpires": // Active Directory: 100 ns intervals since 1601; zero and the maximum mean never
		n, err := strconv.ParseInt(s, 10, 64)
		const secondsFrom1601To1970 = 11644473600
		if err != nil || n <= 0 || n >= 1<<62 {
			return true, nil //nolint:nilerr // an unparsable value, such as "never", also means no expiry
		}
		expiresAt = time.Unix(n/1e7-secondsFrom1601To1970, 0)
	case "shadowexpire": // Unix shadow file: days since 1970
		n, err := strconv.ParseInt(s, 10, 32)
		if err != nil || n < 0 {
			return true, nil //nolint:nilerr // an unparsable or negative value means no expiry
		}
		expiresAt = time.Unix(n*24*60*60, 0)
	case "dspwpaccountexpirationtime", "pwdendtime", "krbprincipalexpiration", "loginexpirationtime", "accountexpirationdate",
		"accountexpiry", "validuntil", "terminationdate":
		if s == "" {
			return true, nil
		}
		expiresAt = parseDate(s)
	default:
		return false, nil
	}
	if expiresAt.IsZero() || u.now.Before(expiresAt) {
		u.noteNotImported("an account expiry date")
	} else {
		u.disabled = true
	}
	return true, nil
}

// parseDate parses a date in one of several unambiguous layouts. It returns the zero time for any
// other input.
func parseDate(s string) time.Time {
	for _, layout := range []string{"20060102150405Z0700", time.RFC3339, time.DateTime, time.DateOnly, "2.1.2006"} {
		if at, err := time.Parse(layout, s); err == nil {
			return at
		}
	}
	return time.Time{}
}
