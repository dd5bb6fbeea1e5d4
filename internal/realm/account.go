package realm

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Account says what people may do with their own account.
type Account struct {
	// Fresh is how long after they have shown who they are people may do what matters: remove
	// a device, get new recovery codes, delete the account. Zero: at any time.
	Fresh time.Duration
	// StrongestLogin requires the strongest login that the account can do for changes to its password,
	// email address, authenticators, recovery codes and linked providers.
	StrongestLogin bool
	// Notifications emails users when one of those settings changes.
	Notifications bool
	// Attributes are those of the own profile that they may change.
	Attributes []string
	// Deletable lets them delete the account.
	Deletable bool
}

// DefaultAccount is what holds in a realm that says nothing of it.
func DefaultAccount() Account {
	return Account{
		Fresh:          15 * time.Minute,
		StrongestLogin: true,
		Notifications:  true,
		Attributes:     []string{"cn", "displayName", "givenName", "preferredLanguage", "sn", "telephoneNumber"},
	}
}

// Stale reports whether people have to show again who they are before what matters.
func (a Account) Stale(proved, now time.Time) bool { return a.Fresh > 0 && now.Sub(proved) >= a.Fresh }

// Changes reports whether people may change an attribute of their own profile. An earlier release may
// have stored a list that is refused today. Who could write the own links would be anybody at an identity provider.
func (a Account) Changes(attribute string) bool {
	return slices.Contains(a.Attributes, attribute) && CheckOwnAttribute(attribute) == nil && !strings.EqualFold(attribute, "aliasList")
}

// Reaches reports whether an attribute says where somebody is sent codes and links.
func Reaches(attribute string) bool {
	return slices.Contains([]string{"mail", "mobile", "telephonenumber"}, strings.ToLower(attribute))
}

// Credential reports whether an attribute is one by which somebody logs in: a password, and
// what AM keeps of devices and of answers to questions.
func Credential(attribute string) bool {
	return slices.Contains([]string{
		"userpassword", "password", "authpassword", "unicodepwd", "kbainfo", "iplanet-am-user-password-reset-question-answer",
		"oathdeviceprofiles", "pushdeviceprofiles", "webauthndeviceprofiles", "deviceprintprofiles", "bounddevices",
	}, strings.ToLower(attribute))
}

// CheckOwnAttribute refuses an attribute that nobody may change of themselves: one by which
// people log in or are administered.
func CheckOwnAttribute(attribute string) error {
	name := strings.ToLower(attribute)
	administers := slices.Contains([]string{
		"", "uid", "username", "realm", "dn", "universalid", "objectclass", "inetuserstatus", "entryuuid", "createtimestamp",
		"memberof", "ismemberof", "deviceprofiles", "agenttype", "thingtype", "thingkeys", "retrylimitnodecount",
	}, name) || strings.HasSuffix(name, "2faenabled") || slices.ContainsFunc([]string{"_", "iplanet-am-", "pwd", "ds-", "nsrole", "sojourn"}, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
	if administers || Credential(name) {
		return fmt.Errorf("%.80q controls login or administration, so users cannot be allowed to edit it", attribute)
	}
	return nil
}
