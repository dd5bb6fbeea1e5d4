package clients

import (
	"cmp"
	"strconv"
	"time"

	"sojourn/internal/realm"
)

// Flags returns the flags of "sojourn clients add" or "sojourn clients set" that select the options.
// logoFile is the name of the file that a new logo was read from.
func (o Options) Flags(logoFile string) []string {
	var f flagList
	f.addText("name", o.Name)
	f.addText("url", o.URL)
	if o.Logo != nil {
		f.addText("logo", &logoFile)
	}
	f.addList("redirect", o.Redirects)
	f.addList("logout-redirect", o.LogoutRedirects, "--no-logout-redirects")
	f.addText("backchannel-logout", o.BackchannelLogout)
	f.addSwitch("backchannel-logout-on-timeout", o.BackchannelLogoutOnTimeout)
	f.addList("group", o.Groups, "--all-users")
	if o.Journey != nil {
		f.addText("journey", new(cmp.Or(*o.Journey, realm.Unset)))
	}
	f.addSwitch("require-mfa", o.RequireMFA)
	f.addText("role", o.Role)
	f.addSwitch("device", o.Device)
	f.addSwitch("password-grant", o.PasswordGrant)
	f.addSwitch("client-credentials", o.ClientCredentials)
	f.addList("scope", o.Scopes)
	f.addList("audience", o.Audiences, "--audience", "")
	f.addList("claim-group", o.ClaimGroups, "--claim-group", "")
	f.addList("claim", o.Claims, "--claim", "")
	f.addSwitch("consent", o.Consent)
	f.addSwitch("jwt", o.JWT)
	f.addDuration("access-token-lifetime", o.AccessTokenLifetime)
	f.addDuration("refresh-token-lifetime", o.RefreshTokenLifetime)
	f.addDuration("id-token-lifetime", o.IDTokenLifetime)
	f.addSwitch("enabled", o.Enabled)
	return f
}

// flagList collects command-line arguments. Its methods add nothing for an option that is nil.
type flagList []string

func (f *flagList) addText(flag string, value *string) {
	if value != nil {
		*f = append(*f, "--"+flag, *value)
	}
}

// addList adds the flag once for each value. For an empty list it adds ifEmpty instead: the
// command-line arguments that clear the setting.
func (f *flagList) addList(flag string, values []string, ifEmpty ...string) {
	if values != nil && len(values) == 0 {
		*f = append(*f, ifEmpty...)
	}
	for _, value := range values {
		f.addText(flag, &value)
	}
}

func (f *flagList) addSwitch(flag string, value *bool) {
	if value != nil {
		*f = append(*f, "--"+flag+map[bool]string{false: "=false"}[*value])
	}
}

func (f *flagList) addDuration(flag string, value *time.Duration) {
	if value != nil {
		f.addText(flag, new(FormatDuration(*value)))
	}
}

// FormatDuration formats whole seconds as the commands accept them, such as "15m" or "7d".
func FormatDuration(d time.Duration) string {
	if d == 0 {
		return "0"
	}
	unit, suffix := time.Second, "s"
	for larger, name := range map[time.Duration]string{time.Minute: "m", time.Hour: "h", 24 * time.Hour: "d"} {
		if d%larger == 0 && larger > unit {
			unit, suffix = larger, name
		}
	}
	return strconv.FormatInt(int64(d/unit), 10) + suffix
}
