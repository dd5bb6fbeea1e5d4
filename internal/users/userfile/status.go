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

// standing reads whether the account may be used. Whatever keeps somebody out where he
// comes from does so here.
func (p *person) standing(key string, value json.RawMessage) (done bool, err error) {
	switch key {
	case "accountstatus", "inetuserstatus", "userstatus", "status", "zimbraaccountstatus":
		if text, _ := single(value); key == "userstatus" && text == "0" {
			return true, nil // WordPress: nothing is said
		}
		status, err := decodeStatus(value)
		if err == nil && p.word != "" && status != "" && p.word != status {
			err = errors.New("conflicts with another status in this entry")
		}
		if status != "" {
			p.word = status
		}
		return true, err
	case "state": // of an account, or where somebody lives: NO is Norway
		status, err := decodeStatus(value)
		if text, _ := single(value); err != nil || len(text) < len("active") {
			return false, nil
		}
		p.off = p.off || status == identity.Inactive
		return true, nil
	case "enabled", "isenabled", "accountenabled", "active", "isactive", "accountactive", "accountnonlocked", "accountnonexpired":
		return true, p.flag(value, true)
	case "disabled", "isdisabled", "accountdisabled", "blocked", "isblocked", "suspended", "issuspended", "locked", "islocked",
		"accountlocked", "nsaccountlock", "logindisabled", "dspwpaccountdisabled", "banned", "isbanned", "deactivated", "isdeactivated",
		"deleted", "isdeleted", "archived", "isarchived", "blockcredential", "ibmpwdaccountlocked":
		return true, p.flag(value, false)
	case "useraccountcontrol":
		text, err := single(value)
		bits, isNumber := strconv.ParseInt(text, 0, 64)
		const disabled = 2
		p.off = p.off || isNumber == nil && bits&disabled != 0
		return true, errors.Join(err, isNumber)
	case "sambaacctflags": // such as [UDX        ]
		text, err := single(value)
		p.off = p.off || strings.Contains(text, "D")
		return true, err
	case "nsrole", "nsroledn": // 389 DS: that of "dsidm account lock" before it knew nsAccountLock
		roles, _ := texts(value)
		p.off = p.off || slices.ContainsFunc(roles, func(role string) bool { return strings.Contains(strings.ToLower(role), "=nsmanageddisabledrole") })
		return true, nil
	case "softdeletiontimestamp": // Microsoft 365
		p.off = p.off || given(value)
		return true, nil
	case "lockedout":
		if given(value) {
			p.miss("an account lockout")
		}
		return true, nil
	}
	return p.expiry(key, value)
}

// flag reads a member that says yes or no.
func (p *person) flag(value json.RawMessage, yesMeans bool) error {
	text, err := single(value)
	if err != nil || text == "" {
		return err
	}
	yes, ok := truth(text)
	if !ok {
		return fmt.Errorf("%.40q is neither true nor false", text)
	}
	p.on, p.off = p.on || yes == yesMeans, p.off || yes != yesMeans
	return nil
}

// expiry reads when an account ends. Nobody here ends it then, so that one that has not
// ended yet is told of.
func (p *person) expiry(key string, value json.RawMessage) (done bool, err error) {
	text, err := single(value)
	if err != nil {
		return false, nil //nolint:nilerr // it is something else
	}
	var ends time.Time
	switch key {
	case "pwdaccountlockedtime": // OpenLDAP: locked by hand, or by wrong passwords for some time
		if p.off = p.off || text == "000001010000Z"; !p.off && text != "" {
			p.miss("an account lockout")
		}
		return true, nil
	case "accountexpires": // Active Directory: tenths of microseconds since 1601; two values are never
		n, err := strconv.ParseInt(text, 10, 64)
		const untilUnix = 11644473600
		if err != nil || n <= 0 || n >= 1<<62 {
			return true, nil //nolint:nilerr // also "never", in words
		}
		ends = time.Unix(n/1e7-untilUnix, 0)
	case "shadowexpire": // Unix: days
		n, err := strconv.ParseInt(text, 10, 32)
		if err != nil || n < 0 {
			return true, nil //nolint:nilerr // none
		}
		ends = time.Unix(n*24*60*60, 0)
	case "dspwpaccountexpirationtime", "pwdendtime", "krbprincipalexpiration", "loginexpirationtime", "accountexpirationdate",
		"accountexpiry", "validuntil", "terminationdate":
		if text == "" {
			return true, nil
		}
		ends = date(text)
	default:
		return false, nil
	}
	if ends.IsZero() || p.now.Before(ends) {
		p.miss("an account expiry date")
	} else {
		p.off = true
	}
	return true, nil
}

// date reads one that can be read in one way only; else it is zero.
func date(text string) time.Time {
	for _, form := range []string{"20060102150405Z0700", time.RFC3339, time.DateTime, time.DateOnly, "2.1.2006"} {
		if at, err := time.Parse(form, text); err == nil {
			return at
		}
	}
	return time.Time{}
}
