package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/manage/providers"
	"sojourn/internal/realm"
)

// addProviderFlags registers the flags that "providers add" and "providers set" share. The function
// that it returns converts the parsed flags to options.
func addProviderFlags(env Env, cmd *cobra.Command) func() (providers.Options, error) {
	fs := cmd.Flags()
	var o providers.Options
	clientID := fs.String("client-id", "", "client `ID` issued by the identity provider")
	secretFile := fs.String("client-secret-file", "", "`file` with the client secret, or with the private key for Apple; - for standard input")
	issuer := fs.String("issuer", "", "issuer `URL` of an OpenID Connect provider, exactly as in its tokens")
	tenant := fs.String("tenant", "", "Microsoft tenant `ID`; without it, any Microsoft account can sign in, and email addresses count as unverified")
	teamID := fs.String("team-id", "", "Apple team `ID`")
	keyID := fs.String("key-id", "", "Apple key `ID`")
	fs.StringVar(&o.Title, "title", "", "display `name` on the login page")
	fs.StringSliceVar(&o.Scopes, "scope", nil, "`scope` to request instead of the defaults; repeatable")
	redirect := fs.String("redirect", "", "redirect `URL` for applications with their own login pages; empty for this server's")
	trustEmail := fs.Bool("trust-email", false, "treat email addresses as verified if the provider sends no email_verified claim; on by default for the built-in types, except microsoft without --tenant")
	fs.BoolVar(&o.SkipCheck, "skip-check", false, "do not make the server read the discovery document of --issuer")

	fs.StringSliceVar(&o.AllowedDomains, "allow-domain", nil, "accept only users of this `domain`: the Google Workspace domain, or else that of the verified email address; repeatable, empty for all")
	fs.StringSliceVar(&o.AllowedTenants, "allow-tenant", nil, "accept only users of the Microsoft Entra ID tenant with this `ID`; repeatable, empty for all")
	fs.StringSliceVar(&o.AllowedOrganizations, "allow-organization", nil, "accept only members of this GitHub `organization`; repeatable, empty for all")
	syncGroups := fs.Bool("sync-groups", false, "grant and withdraw the user's groups at each login")
	mappedOnly := fs.Bool("mapped-groups-only", false, "ignore groups that --map-group does not name")
	syncProfile := fs.Bool("sync-profile", false, "update the user's name, postal address and email address at each login")
	ignoreVerified := fs.Bool("ignore-email-verified", false, "treat email addresses as verified even if email_verified is false; only for providers whose users cannot choose their address")
	missingNonce := fs.Bool("allow-missing-nonce", false, "accept ID tokens without a nonce, for providers that never return it")
	groupsClaim := fs.String("groups-claim", "", "`claim` that lists the user's groups, with dots for a nested claim (default: groups)")
	fs.StringArrayVar(&o.MapGroups, "map-group", nil, "grant a group for one of the provider's, as `THEIRS=OURS` or THEIRS=>OURS; required for a group with a role; repeatable")
	fs.StringArrayVar(&o.UnmapGroups, "unmap-group", nil, "remove the mapping of the provider's `group`; repeatable")
	fs.StringVar(&o.ClientAuth, "client-auth", "", "`method` of sending the client secret: basic, post, or auto to follow the discovery document")

	return func() (_ providers.Options, err error) {
		o.ClientID, o.Issuer, o.Tenant = ifChanged(fs, "client-id", clientID), ifChanged(fs, "issuer", issuer), ifChanged(fs, "tenant", tenant)
		o.TeamID, o.KeyID, o.RedirectURI = ifChanged(fs, "team-id", teamID), ifChanged(fs, "key-id", keyID), ifChanged(fs, "redirect", redirect)
		o.TrustEmail, o.IgnoreEmailVerified = ifChanged(fs, "trust-email", trustEmail), ifChanged(fs, "ignore-email-verified", ignoreVerified)
		o.SyncGroups, o.MappedGroupsOnly = ifChanged(fs, "sync-groups", syncGroups), ifChanged(fs, "mapped-groups-only", mappedOnly)
		o.SyncProfile, o.GroupsClaim = ifChanged(fs, "sync-profile", syncProfile), ifChanged(fs, "groups-claim", groupsClaim)
		o.AllowMissingNonce = ifChanged(fs, "allow-missing-nonce", missingNonce)
		if *secretFile != "" {
			var secret string
			secret, err = readClientSecret(cmd.Context(), env, *secretFile)
			o.Secret = realm.ProviderSecret(secret)
		}
		return o, err
	}
}

// readClientSecret reads a client secret from file. If file is "-", it reads
// standard input, or prompts without echo on a terminal.
func readClientSecret(ctx context.Context, env Env, file string) (clientSecret string, err error) {
	if terminal := command.NewTerminal(env); terminal != nil && file == "-" {
		clientSecret, err = terminal.ReadPassword(ctx, "Client secret: ")
	} else {
		var raw []byte
		raw, err = command.ReadInput(env, file, 16<<10)
		clientSecret = string(raw)
	}
	if clientSecret = strings.TrimSpace(strings.ReplaceAll(clientSecret, "\r\n", "\n")); err == nil && clientSecret == "" {
		err = fmt.Errorf("%s is empty: put the secret there", command.InputName(file))
	}
	if err != nil {
		return "", fmt.Errorf("read the client secret: %w", err)
	}
	return clientSecret, nil
}

// explainProviderError converts an invalid option to a usage error, and makes an identity provider's
// text printable. It returns other errors unchanged.
func explainProviderError(err error) error {
	if _, ok := errors.AsType[*providers.OptionError](err); ok {
		return command.UsageErrorf("%w", err)
	}
	if _, ok := errors.AsType[*providers.IssuerError](err); ok {
		return errors.New(command.Printable(err.Error()))
	}
	return err
}

// printProviderNotes prints the warnings and reminders about an identity provider that was stored.
func printProviderNotes(env Env, result providers.Result) {
	for _, warning := range result.Warnings {
		fmt.Fprintln(env.Stderr, "warning: "+command.Printable(warning))
	}
	for _, note := range result.Notes {
		fmt.Fprintln(env.Stderr, command.Printable(note))
	}
}
