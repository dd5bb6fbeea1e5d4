package cli

import (
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/manage/clients"
	"sojourn/http/manage/logo"
)

// addClientFlags registers the flags that "clients add" and "clients set" share. The function that
// it returns converts the parsed flags to options.
func addClientFlags(env Env, cmd *cobra.Command) func() (clients.Options, error) {
	fs := cmd.Flags()
	var o clients.Options
	fs.StringArrayVar(&o.Redirects, "redirect", nil, "redirect URI (callback `URL`); repeatable; http://127.0.0.1 without a port matches any port, as does http://localhost for a public client")
	fs.StringArrayVar(&o.LogoutRedirects, "logout-redirect", nil, "post-logout redirect `URL`; repeatable")
	noLogoutRedirects := fs.Bool("no-logout-redirects", false, "remove all post-logout redirect URLs")
	scopes := fs.StringSlice("scope", nil, "`scope` that the client may request; repeatable")
	journey := fs.String("journey", "", "`name` of the journey for logins to this client (default: the realm's default journey)")
	requireMFA := fs.Bool("require-mfa", false, "require a login with two factors; --require-mfa=false removes the requirement")
	role := fs.String("role", "", "administrative `role` of a --service client in its realm: reader, support, administrator or none")
	secretFile := fs.String("client-secret-file", "", "`file` with the client secret to use, which immediately replaces any previous one; - for standard input")
	device := fs.Bool("device", false, "allow the device flow (RFC 8628), for command-line tools and TVs, which needs no redirect URI; --device=false turns it off")
	passwordGrant := fs.Bool("password-grant", false, "allow the password grant, for a legacy application that asks users for their password itself; --password-grant=false turns it off")

	fs.StringArrayVar(&o.Groups, "group", nil, "allow only members of the group with this `name` to use the client; repeatable")
	allUsers := fs.Bool("all-users", false, "allow every user of the realm to use the client, as is the default for a new client")
	fs.StringArrayVar(&o.ClaimGroups, "claim-group", nil, "limit the groups claim to the group with this `name`; repeatable; \"\" removes the limit")
	fs.StringArrayVar(&o.Claims, "claim", nil, "add a claim from an attribute, as `claim=attribute`, or claim=attribute[] for all values; username, id and groups also work; repeatable; \"\" removes all")
	consent := fs.Bool("consent", false, "show users a consent page; --consent=false skips it")
	name := fs.String("name", "", "display `name` that users see (default: the client ID)")
	logo := fs.String("logo", "", "PNG, JPEG, GIF, WebP or SVG `file` with the logo that users see")
	homeURL := fs.String("url", "", "`URL` that the signed-in page links to (default: the host of the first redirect URI)")

	fs.StringArrayVar(&o.Audiences, "audience", nil, "`URI` of an API that the client may request access tokens for (resource parameter); repeatable; \"\" removes all")
	jwt := fs.Bool("jwt", false, "issue JWT access tokens (RFC 9068), valid for 5 minutes for a new client; --jwt=false issues opaque tokens")
	accessLifetime := fs.Duration("access-token-lifetime", 0, "`duration` for which access tokens are valid; 0 selects the realm's setting")
	refreshLifetime := fs.Duration("refresh-token-lifetime", 0, "`duration` for which refresh tokens are valid; 0 selects the realm's setting")
	idLifetime := fs.Duration("id-token-lifetime", 0, "`duration` for which ID tokens are valid; 0 selects the realm's setting")

	backchannel := fs.String("backchannel-logout", "", "back-channel logout `URL`, which is notified when a user's session ends; \"\" removes it")
	onTimeout := fs.Bool("backchannel-logout-on-timeout", false, "also notify the back-channel logout URL when a session times out")

	return func() (_ clients.Options, err error) {
		if *allUsers && fs.Changed("group") {
			return o, command.UsageErrorf("pass either --group or --all-users")
		}
		if *allUsers {
			o.Groups = []string{}
		}
		if *noLogoutRedirects && o.LogoutRedirects != nil {
			return o, command.UsageErrorf("pass either --logout-redirect or --no-logout-redirects")
		}
		if *noLogoutRedirects {
			o.LogoutRedirects = []string{}
		}
		o.AccessTokenLifetime, o.RefreshTokenLifetime = ifChanged(fs, "access-token-lifetime", accessLifetime), ifChanged(fs, "refresh-token-lifetime", refreshLifetime)
		o.IDTokenLifetime = ifChanged(fs, "id-token-lifetime", idLifetime)
		if len(*scopes) > 0 {
			o.Scopes = *scopes
		}
		if *journey != "" {
			o.Journey = journey
		}
		isEmpty := func(value string) bool { return value == "" }
		o.Audiences, o.ClaimGroups = slices.DeleteFunc(o.Audiences, isEmpty), slices.DeleteFunc(o.ClaimGroups, isEmpty)
		o.RequireMFA, o.JWT = ifChanged(fs, "require-mfa", requireMFA), ifChanged(fs, "jwt", jwt)
		o.Claims = slices.DeleteFunc(o.Claims, isEmpty)
		o.Consent = ifChanged(fs, "consent", consent)
		o.Role = ifChanged(fs, "role", role)
		o.Device = ifChanged(fs, "device", device)
		o.PasswordGrant = ifChanged(fs, "password-grant", passwordGrant)
		o.Name, o.URL, o.Logo = ifChanged(fs, "name", name), ifChanged(fs, "url", homeURL), ifChanged(fs, "logo", logo)
		o.BackchannelLogout, o.BackchannelLogoutOnTimeout = ifChanged(fs, "backchannel-logout", backchannel), ifChanged(fs, "backchannel-logout-on-timeout", onTimeout)
		if fs.Changed("client-secret-file") {
			secret, err := readClientSecret(cmd.Context(), env, *secretFile)
			if err != nil {
				return o, err
			}
			o.Secret = &secret
		}
		if *logo != "" {
			if *o.Logo, err = readLogo(*logo); err != nil {
				return o, fmt.Errorf("--logo: %w", err)
			}
		}
		return o, nil
	}
}

// ifChanged returns value if the user passed the flag, and nil otherwise.
func ifChanged[T any](fs *pflag.FlagSet, flag string, value *T) *T {
	if !fs.Changed(flag) {
		return nil
	}
	return value
}

// readLogo returns an image file as a data URL.
func readLogo(path string) (string, error) {
	file, err := os.Open(path) //nolint:gosec // the operator names the file
	if err != nil {
		return "", err
	}
	dataURL, err := logo.Read(file)
	return dataURL, errors.Join(err, file.Close())
}
