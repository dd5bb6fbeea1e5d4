package clients

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode"

	"sojourn/http/client"
	"sojourn/internal/realm"
)

// Options holds the settings that Add and Change can write. A nil field leaves its setting
// unchanged, and an empty value removes it.
type Options struct {
	Redirects, LogoutRedirects, Scopes []string
	Journey                            *string
	RequireMFA                         *bool
	Enabled                            *bool
	// Device allows the device flow (RFC 8628).
	Device *bool
	// ClientCredentials allows an existing client the client credentials grant.
	ClientCredentials *bool
	// PasswordGrant allows the password grant (RFC 6749 section 4.3).
	PasswordGrant *bool
	// Role is the name of a service client's administrative role, or "none".
	Role *string
	// Secret is a client secret that the administrator has chosen. It revokes the previous one.
	Secret *string

	// Groups lists the groups whose users may use the client. An empty list allows every user.
	Groups    []string
	Name, URL *string
	// Logo is an image data URL, as logo.Read returns it.
	Logo *string

	Audiences []string
	JWT       *bool
	// A token lifetime of zero selects the realm's setting.
	AccessTokenLifetime, RefreshTokenLifetime, IDTokenLifetime *time.Duration
	// ClaimGroups limits the groups claim to these groups. An empty list removes the limit.
	ClaimGroups []string
	// Claims holds the entries that realm.ParseClaimMappings reads.
	Claims []string
	// Consent shows users a consent page.
	Consent *bool

	// BackchannelLogout is the URI that receives logout tokens.
	BackchannelLogout          *string
	BackchannelLogoutOnTimeout *bool
}

// An OptionError reports invalid options. Nothing has been written.
type OptionError struct {
	// Flag names the invalid option by its command-line flag, without dashes. It is empty if only a
	// combination of options is invalid.
	Flag string
	Err  error
}

func (e *OptionError) Error() string {
	if e.Flag == "" {
		return e.Err.Error()
	}
	return "--" + e.Flag + ": " + e.Err.Error()
}

func (e *OptionError) Unwrap() error { return e.Err }

func optionErrorf(flag, format string, args ...any) error {
	return &OptionError{Flag: flag, Err: fmt.Errorf(format, args...)}
}

// Check returns an *OptionError for the first invalid option.
func (o Options) Check() error {
	for _, list := range []struct {
		flag   string
		values []string
		check  func(string) error
	}{
		{"redirect", o.Redirects, withoutWildcard(realm.CheckRedirectURI)},
		{"logout-redirect", o.LogoutRedirects, withoutWildcard(realm.CheckPostLogoutRedirectURI)},
		{"scope", o.Scopes, func(string) error { return nil }},
		{"audience", o.Audiences, checkAudience},
	} {
		for _, value := range list.values {
			err := list.check(value)
			if value == "" {
				err = errors.New("the value is empty: pass a value, or omit the flag")
			}
			if err != nil {
				return &OptionError{Flag: list.flag, Err: err}
			}
		}
	}
	if err := realm.CheckBackchannelLogoutURI(valueOf(o.BackchannelLogout)); err != nil {
		return &OptionError{Flag: "backchannel-logout", Err: err}
	}
	if _, err := realm.ParseClaimMappings(o.Claims); err != nil {
		return &OptionError{Flag: "claim", Err: err}
	}
	if o.Secret != nil {
		if err := realm.CheckClientSecret(*o.Secret); err != nil {
			return &OptionError{Flag: "client-secret-file", Err: err}
		}
	}
	for _, lifetime := range o.lifetimes() {
		if d := valueOf(lifetime.value); d < 0 || d%time.Second != 0 {
			return optionErrorf(lifetime.flag, "%s is negative or not a whole number of seconds: pass a duration such as 15m, or 0 for the realm's setting", d)
		}
	}
	switch {
	case slices.Contains(o.Groups, ""): // an unset shell variable must not remove the access rule
		return optionErrorf("group", "the value is empty: pass a group's name, or --all-users to allow every user")
	case o.grantsRole() && !slices.Contains([]string{realm.Reader.String(), realm.Support.String(), realm.Administrator.String()}, *o.Role):
		return optionErrorf("role", "%.40q is not one of reader, support, administrator and none", *o.Role)
	case strings.Contains(valueOf(o.Name), "|"):
		return optionErrorf("name", `the name contains "|", which separates a locale from the text: use another character`)
	case valueOf(o.URL) != "" && realm.WebOrigin(*o.URL) == "":
		return optionErrorf("url", "%.200q is not a web URL: start it with https:// or http://", *o.URL)
	}
	return nil
}

func (o Options) grantsRole() bool { return o.Role != nil && *o.Role != "none" }

var errRoleNeedsService = optionErrorf("role", "only a --service client can have a role: add a separate client")

var errSecretOfPublicClient = optionErrorf("client-secret-file", "a public client has no secret: omit the flag")

// checkSupport returns an error if the options grant a role or map claims, and the server would store that
// without effect.
func (o Options) checkSupport(ctx context.Context, c *client.Client) error {
	var flag string
	switch {
	case len(o.Claims) > 0:
		flag = "--claim"
	case o.grantsRole():
		flag = "--role"
	case valueOf(o.PasswordGrant):
		flag = "--password-grant"
	default:
		return nil
	}
	version, err := c.Version(ctx)
	if err != nil {
		return fmt.Errorf("read the server's release: %w", err)
	}
	if strings.HasPrefix(version.FullVersion, "Sojourn 0.4.") {
		return fmt.Errorf("the server runs release 0.4.0, which would ignore %s: upgrade all members first", flag)
	}
	return nil
}

// lifetimeOption is a token lifetime, with its flag and its attribute.
type lifetimeOption struct {
	value                  *time.Duration
	flag, group, attribute string
}

func (o Options) lifetimes() []lifetimeOption {
	return []lifetimeOption{
		{o.AccessTokenLifetime, "access-token-lifetime", groupCore, "accessTokenLifetime"},
		{o.RefreshTokenLifetime, "refresh-token-lifetime", groupCore, "refreshTokenLifetime"},
		{o.IDTokenLifetime, "id-token-lifetime", groupOIDC, "jwtTokenLifetime"},
	}
}

// withoutWildcard extends the check of a URI so that it also rejects wildcards.
func withoutWildcard(check func(string) error) func(string) error {
	return func(uri string) error {
		err := check(uri)
		if err == nil && strings.Contains(uri, "*") {
			return fmt.Errorf("%q: wildcards are not supported, because redirect URIs must match exactly: pass each URI separately", uri)
		}
		return err
	}
}

func checkAudience(uri string) error {
	if strings.ContainsAny(uri, "#*") || strings.ContainsFunc(uri, unicode.IsSpace) {
		return fmt.Errorf("%q has a space, a fragment or a wildcard: pass each API's exact URI separately", uri)
	}
	return nil
}

// valueOf returns the value of an option, or the zero value if the option is not set.
func valueOf[T any](option *T) (value T) {
	if option != nil {
		value = *option
	}
	return value
}

// attributes holds an OAuth client's attributes as the REST API expects them: by group name,
// then by attribute name.
type attributes map[string]map[string]any

const (
	groupCore     = "coreOAuth2ClientConfig"
	groupAdvanced = "advancedOAuth2ClientConfig"
	groupOIDC     = "coreOpenIDClientConfig"
	// groupSojourn is the group of OAuth client attributes that PingAM does not have, such as
	// requireMfa.
	groupSojourn = "sojournConfig"
)

func (a attributes) set(group, name string, value any) {
	if a[group] == nil {
		a[group] = map[string]any{}
	}
	a[group][name] = value
}

// setList sets a list attribute, unless values is nil.
func (a attributes) setList(group, name string, values []string) {
	if values != nil {
		a.set(group, name, values)
	}
}

// buildAttributes returns the attributes that the options set.
func (o Options) buildAttributes() attributes {
	body := attributes{}
	body.setList(groupCore, "redirectionUris", o.Redirects)
	body.setList(groupOIDC, "postLogoutRedirectUri", o.LogoutRedirects)
	body.setList(groupCore, "scopes", o.Scopes)
	body.setList(groupSojourn, "allowedGroups", o.Groups)
	body.setList(groupSojourn, "claimGroups", o.ClaimGroups)
	body.setList(groupSojourn, "claimMappings", o.Claims)
	body.setList(groupAdvanced, "allowedResourceServerAudienceValues", o.Audiences)
	if slices.ContainsFunc(o.Redirects, isLoopbackWithoutPort) {
		body.set(groupCore, "loopbackInterfaceRedirection", true)
	}
	if o.Journey != nil {
		body.set(groupAdvanced, "treeName", cmp.Or(*o.Journey, realm.Unset))
	}
	if o.RequireMFA != nil {
		body.set(groupSojourn, "requireMfa", *o.RequireMFA)
	}
	if o.PasswordGrant != nil {
		body.set(groupSojourn, "allowPasswordGrant", *o.PasswordGrant)
	}
	if o.Consent != nil {
		body.set(groupAdvanced, "isConsentImplied", !*o.Consent)
	}
	if o.Role != nil {
		body.set(groupSojourn, "role", *o.Role)
	}
	if o.Secret != nil {
		body.set(groupCore, "userpassword", *o.Secret)
	}
	if o.Enabled != nil {
		body.set(groupCore, "status", map[bool]string{true: StatusActive, false: StatusInactive}[*o.Enabled])
	}
	if o.Name != nil {
		body.set(groupCore, "clientName", listOfNonEmpty(*o.Name))
		body.set(groupAdvanced, "name", []string{}) // it would override clientName
	}
	if o.URL != nil {
		body.set(groupAdvanced, "clientUri", listOfNonEmpty(*o.URL))
	}
	if o.Logo != nil {
		body.set(groupSojourn, "logo", *o.Logo)
	}
	if o.BackchannelLogout != nil {
		body.set(groupOIDC, "backchannel_logout_uri", *o.BackchannelLogout)
	}
	if o.BackchannelLogoutOnTimeout != nil {
		body.set(groupSojourn, "backchannelLogoutOnTimeout", *o.BackchannelLogoutOnTimeout)
	}
	for _, lifetime := range o.lifetimes() {
		if lifetime.value != nil {
			body.set(lifetime.group, lifetime.attribute, int64(*lifetime.value/time.Second))
		}
	}
	if o.JWT != nil {
		body.set(groupSojourn, "accessTokenFormat", map[bool]string{true: "jwt", false: "opaque"}[*o.JWT])
	}
	return body
}

// changeGrantTypes returns a client's current grant types, with those added or removed that o specifies.
func (o Options) changeGrantTypes(current []string) []string {
	types := append([]string{}, current...)
	change := func(grantType string, allowed *bool) {
		switch {
		case allowed == nil:
		case !*allowed:
			types = slices.DeleteFunc(types, func(name string) bool { return name == grantType })
		case !slices.Contains(types, grantType):
			types = append(types, grantType)
		}
	}
	change(realm.GrantTypeDeviceCode, o.Device)
	change(realm.GrantTypePassword, o.PasswordGrant)
	change("client_credentials", o.ClientCredentials)
	return types
}

func listOfNonEmpty(value string) []string {
	if value == "" {
		return []string{}
	}
	return []string{value}
}

// isLoopbackWithoutPort reports whether redirectURI is an http URL with a loopback IP address and
// no port. Native apps register such a URI and listen on a different port each time (RFC 8252).
func isLoopbackWithoutPort(redirectURI string) bool {
	u, err := url.Parse(redirectURI)
	if err != nil || u.Scheme != "http" || u.Port() != "" {
		return false
	}
	host, err := netip.ParseAddr(u.Hostname())
	return err == nil && host.IsLoopback()
}

// extractOrigins returns the sorted, distinct origins of the http and https URLs in redirectURIs. A
// public client needs these CORS origins because its pages call the token endpoint from the
// browser.
func extractOrigins(redirectURIs []string) []string {
	all := []string{}
	for _, uri := range redirectURIs {
		if u, err := url.Parse(uri); err == nil && (u.Scheme == "https" || u.Scheme == "http") {
			all = append(all, u.Scheme+"://"+u.Host)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}
