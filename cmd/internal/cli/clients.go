package cli

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

func newClientsCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{Use: "clients", Short: "Manage OAuth 2.0 and OpenID Connect clients (applications)"}
	member := command.AddRealmFlags(env, cmd)
	return command.Group(cmd, newClientsAddCommand(env, member), newClientsListCommand(env, member), newClientsShowCommand(env, member), newClientsSetCommand(env, member),
		newClientsRotateSecretCommand(env, member), newClientsRemoveCommand(env, member))
}

// oauthClient is an OAuth client as the "clients" commands print it.
type oauthClient struct {
	ID              string   `json:"id"`
	Realm           string   `json:"realm"`
	Secret          string   `json:"secret,omitempty"`
	Public          bool     `json:"public"`
	Status          string   `json:"status"`
	Redirects       []string `json:"redirects"`
	LogoutRedirects []string `json:"logoutRedirects"`
	Origins         []string `json:"origins"`
	Scopes          []string `json:"scopes"`
	Journey         string   `json:"journey,omitempty"`
	RequireMFA      bool     `json:"requireMfa"`
	StableID        string   `json:"stableId"`
	Groups          []string `json:"groups"`
	Name            string   `json:"name,omitempty"`
	URL             string   `json:"url,omitempty"`
	HasLogo         bool     `json:"hasLogo"`
	Issuer          string   `json:"issuer,omitempty"`
	AuthorizeURL    string   `json:"authorizeURL,omitempty"`
	TokenURL        string   `json:"tokenURL,omitempty"`
	UserInfoURL     string   `json:"userInfoURL,omitempty"`
	LogoutURL       string   `json:"logoutURL,omitempty"`

	// NoEffect holds the paths of the settings in ineffective.
	NoEffect    []string `json:"noEffect,omitempty"`
	ineffective []settings.Ineffective

	Audiences         []string `json:"audiences,omitempty"`
	AccessTokenFormat string   `json:"accessTokenFormat,omitempty"`
}

// decodeOAuthClient converts an OAuth client from the REST API's JSON to the form that the
// "clients" commands print.
func decodeOAuthClient(realmPath string, raw json.RawMessage) (oauthClient, error) {
	var named struct {
		ID string `json:"_id"`
	}
	if err := json.Unmarshal(raw, &named); err != nil {
		return oauthClient{}, err
	}
	c, err := settings.DecodeAPIClient(named.ID, raw)
	if err != nil {
		return oauthClient{}, err
	}
	list := func(values []string) []string { return append([]string{}, values...) } // an empty list must encode as [] instead of null
	app := oauthClient{
		ID: c.ID, Realm: realmPath, Public: c.Public, Status: statusActive,
		Redirects: list(c.RedirectURIs), LogoutRedirects: list(c.PostLogoutRedirectURIs), Origins: list(c.Origins), Scopes: list(c.Scopes), Journey: c.Journey,
		RequireMFA: c.RequireMFA, StableID: c.StableID,
		Groups: list(c.AllowedGroups), Name: c.Name[""], URL: c.HomeURL[""], HasLogo: c.Logo != "",
	}
	app.ineffective = settings.IneffectiveInClient(raw)
	for _, setting := range app.ineffective {
		app.NoEffect = append(app.NoEffect, setting.Path)
	}
	app.NoEffect = slices.Compact(app.NoEffect)
	app.Audiences, app.AccessTokenFormat = c.Audiences, describeTokenFormat(c)
	if c.Disabled {
		app.Status = statusInactive
	}
	return app, nil
}

func newClientsListCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "List the OAuth clients of a realm", Args: command.RequireArgs()}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			all, err := listClients(ctx, c, realmPath)
			if err != nil {
				return err
			}
			for _, app := range all {
				warnOfIneffective(env, "client "+app.ID, app.ineffective)
			}
			return command.WriteList(env, *asJSON, all, []string{"CLIENT", "TYPE", "STATUS", "REDIRECTS TO"}, func(app oauthClient) []string {
				kind := "confidential"
				if app.Public {
					kind = "public"
				}
				return []string{app.ID, kind, app.Status, strings.Join(app.Redirects, " ")}
			})
		})
	}
	return cmd
}

func listClients(ctx context.Context, c *client.Client, realmPath string) ([]oauthClient, error) {
	bodies, err := c.OAuthClients(ctx, realmPath)
	all := make([]oauthClient, len(bodies))
	for i, raw := range bodies {
		if err == nil {
			all[i], err = decodeOAuthClient(realmPath, raw)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("list the clients of realm %s: %w", realmPath, err)
	}
	return all, nil
}

func newClientsShowCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{Use: "show ID", Short: "Show a client's settings and endpoint URLs, without its secret", Args: command.RequireArgs("ID")}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			app, err := fetchClient(ctx, c, realmPath, args[0])
			if err != nil {
				return err
			}
			return printClient(ctx, env, c, app, *asJSON)
		})
	}
	return cmd
}

func fetchClient(ctx context.Context, c *client.Client, realmPath, id string) (oauthClient, error) {
	raw, err := c.OAuthClient(ctx, realmPath, id)
	if err != nil {
		return oauthClient{}, wrapClientError("read", realmPath, id, err)
	}
	app, err := decodeOAuthClient(realmPath, raw)
	return app, wrapClientError("read", realmPath, id, err)
}

// wrapClientError adds the failed action, the OAuth client ID and the realm to err, and turns a 404
// into a "no such client" message. It returns nil if err is nil.
func wrapClientError(action, realmPath, id string, err error) error {
	if client.IsStatus(err, http.StatusNotFound) {
		return fmt.Errorf("there is no client %q in realm %s; \"sojourn clients list\" shows all", id, realmPath)
	}
	if err != nil {
		return fmt.Errorf("%s client %s in realm %s: %w", action, id, realmPath, err)
	}
	return nil
}

// printClient prints the settings of the OAuth client app, together with the realm's issuer and
// endpoint URLs. If app includes a client secret, printClient also warns that the secret cannot be
// shown again.
func printClient(ctx context.Context, env Env, c *client.Client, app oauthClient, asJSON bool) error {
	if urls, err := c.Discovery(ctx, app.Realm); err != nil {
		fmt.Fprintf(env.Stderr, "warning: cannot read the issuer and endpoint URLs from the discovery document: %v\n", err)
	} else {
		app.Issuer, app.AuthorizeURL, app.TokenURL, app.UserInfoURL, app.LogoutURL = urls.Issuer, urls.Authorization, urls.Token, urls.UserInfo, urls.EndSession
	}
	warnOfIneffective(env, "client "+app.ID, app.ineffective)
	if app.Secret != "" {
		fmt.Fprintln(env.Stderr, "copy the client secret now: it cannot be shown again")
	}
	if asJSON {
		return command.WriteJSON(env.Stdout, app)
	}
	mfa := ""
	if app.RequireMFA {
		mfa = "required"
	}
	t := tabwriter.NewWriter(env.Stdout, 0, 0, 2, ' ', 0)
	for _, line := range [][2]string{
		{"issuer", app.Issuer},
		{"client ID", app.ID},
		{"client secret", app.Secret},
		{"authorize URL", app.AuthorizeURL},
		{"token URL", app.TokenURL},
		{"userinfo URL", app.UserInfoURL},
		{"logout URL", app.LogoutURL},
		{"redirects to", strings.Join(app.Redirects, " ")},
		{"after a logout", strings.Join(app.LogoutRedirects, " ")},
		{"pages at", strings.Join(app.Origins, " ")},
		{"scopes", strings.Join(app.Scopes, " ")},
		{"audiences", strings.Join(app.Audiences, " ")},
		{"access tokens", app.AccessTokenFormat},
		{"journey", app.Journey},
		{"MFA", mfa},
		{"groups", quoteGroups(app.Groups)},
		{"name", app.Name},
		{"URL", app.URL},
		{"no effect", strings.Join(app.NoEffect, " ")},
	} {
		if line[1] != "" {
			fmt.Fprintf(t, "%s\t%s\n", line[0], command.Printable(line[1]))
		}
	}
	return t.Flush()
}

// clientFlags holds the values of the flags that "clients add" and "clients set" share.
type clientFlags struct {
	redirects, logoutRedirects, scopes *[]string
	journey                            *string
	tokens                             tokenFlags
	// mfa returns the value of --require-mfa, and whether the user passed that flag.
	mfa    func() (required, given bool)
	access accessFlags
}

// addClientFlags registers the flags that "clients add" and "clients set" share.
func addClientFlags(cmd *cobra.Command) clientFlags {
	fs := cmd.Flags()
	required := fs.Bool("require-mfa", false, "require a login with two factors; --require-mfa=false removes the requirement")
	return clientFlags{
		tokens:          addTokenFlags(cmd),
		access:          addAccessFlags(fs),
		mfa:             func() (bool, bool) { return *required, fs.Changed("require-mfa") },
		redirects:       fs.StringArray("redirect", nil, "redirect URI (callback `URL`); repeatable; http://127.0.0.1 without a port matches any port, as does http://localhost for a public client"),
		logoutRedirects: fs.StringArray("logout-redirect", nil, "post-logout redirect `URL`; repeatable"),
		scopes:          fs.StringSlice("scope", nil, "`scope` that the client may request; repeatable"),
		journey:         fs.String("journey", "", "`name` of the journey for logins to this client (default: the realm's default journey)"),
	}
}

// buildPatch returns the OAuth client attributes that the flags set, grouped as in PingAM's REST
// API. It returns a usage error for an empty value or an invalid redirect URI.
func (f clientFlags) buildPatch() (clientAttributes, error) {
	body := clientAttributes{clientGroupCore: {}, clientGroupAdvanced: {}, clientGroupOIDC: {}}
	for _, field := range []struct {
		flag, group, name string
		list              []string
		check             func(string) error
	}{
		{"--redirect", clientGroupCore, "redirectionUris", *f.redirects, realm.CheckRedirectURI},
		{"--logout-redirect", clientGroupOIDC, "postLogoutRedirectUri", *f.logoutRedirects, realm.CheckPostLogoutRedirectURI},
		{"--scope", clientGroupCore, "scopes", *f.scopes, func(string) error { return nil }},
	} {
		for _, value := range field.list {
			err := field.check(value)
			switch {
			case value == "":
				err = errors.New("the value is empty: pass a value, or omit the flag")
			case err == nil && strings.Contains(value, "*") && field.flag != "--scope":
				err = fmt.Errorf("%q: wildcards are not supported, because redirect URIs must match exactly: pass each URI separately", value)
			}
			if err != nil {
				return nil, command.UsageErrorf("%s: %w", field.flag, err)
			}
		}
		if len(field.list) > 0 {
			body[field.group][field.name] = field.list
		}
	}
	if slices.ContainsFunc(*f.redirects, isLoopbackWithoutPort) {
		body[clientGroupCore]["loopbackInterfaceRedirection"] = true
	}
	if *f.journey != "" {
		body[clientGroupAdvanced]["treeName"] = *f.journey
	}
	if required, given := f.mfa(); given {
		body[clientGroupSojourn] = map[string]any{attributeRequireMFA: required}
	}
	if err := f.tokens.addTo(body); err != nil {
		return nil, err
	}
	return body, f.access.addTo(body)
}

// checkRestrictions returns an error if --require-mfa or --group is set and the server runs a release
// that would ignore the restriction.
func (f clientFlags) checkRestrictions(ctx context.Context, env Env, c *client.Client, realmPath string) error {
	if required, _ := f.mfa(); required {
		if _, err := fetchMFAPolicy(ctx, c, realmPath); err != nil {
			return err
		}
	}
	return f.access.checkGroups(ctx, env, c, realmPath)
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

// clientAttributes holds an OAuth client's attributes as the REST API expects them: by group name,
// then by attribute name.
type clientAttributes map[string]map[string]any

const (
	clientGroupCore     = "coreOAuth2ClientConfig"
	clientGroupAdvanced = "advancedOAuth2ClientConfig"
	clientGroupOIDC     = "coreOpenIDClientConfig"
	// clientGroupSojourn is the group of OAuth client attributes that PingAM does not have, such as
	// requireMfa.
	clientGroupSojourn  = "sojournConfig"
	attributeRequireMFA = "requireMfa"
)

func newClientsSetCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "set ID", Short: "Change a client's redirect URIs, scopes, allowed groups or other settings", Args: command.RequireArgs("ID"),
		Long: "Change a client's redirect URIs, scopes, allowed groups or other settings. A flag such as\n" +
			"--redirect replaces the client's whole stored list instead of adding to it.",
	}
	flags := addClientFlags(cmd)
	enabled := cmd.Flags().Bool("enabled", true, "allow the client to be used; --enabled=false disables it")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		_, mfa := flags.mfa()
		hasValues := len(*flags.redirects)+len(*flags.logoutRedirects)+len(*flags.scopes)+len(*flags.journey) > 0
		if !hasValues && !mfa && !flags.tokens.given() && !flags.access.isAnySet() && !cmd.Flags().Changed("enabled") {
			return command.UsageErrorf(`nothing to change: pass a flag such as --redirect, --scope or --group; "sojourn clients set --help" lists all`)
		}
		patch, err := flags.buildPatch()
		if err != nil {
			return err
		}
		if cmd.Flags().Changed("enabled") {
			patch[clientGroupCore]["status"] = map[bool]string{true: statusActive, false: statusInactive}[*enabled]
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			app, err := fetchClient(ctx, c, realmPath, args[0])
			if err != nil {
				return err
			}
			if err := flags.checkRestrictions(ctx, env, c, realmPath); err != nil {
				return err
			}
			if err := flags.tokens.checkSupport(ctx, c, realmPath); err != nil {
				return err
			}
			if app.Public && len(*flags.redirects) > 0 {
				patch[clientGroupAdvanced]["javascriptOrigins"] = extractOrigins(*flags.redirects)
			}
			raw, err := json.Marshal(patch)
			if err != nil {
				return err
			}
			if err := wrapClientError("change", realmPath, args[0], c.ChangeOAuthClient(ctx, realmPath, args[0], raw, 0)); err != nil {
				return err
			}
			fmt.Fprintf(env.Stderr, "changed client %s\n", command.Printable(args[0]))
			warnOfIneffective(env, "client "+app.ID, app.ineffective)
			warnIfClientJourneyMissing(ctx, env, c, realmPath, *flags.journey)
			return nil
		})
	}
	return cmd
}

func newClientsRotateSecretCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "rotate-secret ID", Short: "Create a new client secret and print it", Args: command.RequireArgs("ID"),
		Long: `Create a new client secret and print it. The secret cannot be shown again.

The old client secret stays valid for one day, which gives you time to update the
application. To revoke the old client secret immediately, pass --keep-old 0.`,
	}
	keepOld := cmd.Flags().Duration("keep-old", 24*time.Hour, "`duration` for which the old secret stays valid, such as 1h or 7d")
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *keepOld < 0 {
			return command.UsageErrorf("--keep-old: %s is negative: pass 0 to revoke the old secret immediately", *keepOld)
		}
		secret := rand.Text()
		raw, err := json.Marshal(clientAttributes{clientGroupCore: {"userpassword": secret}})
		if err != nil {
			return err
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			app, err := fetchClient(ctx, c, realmPath, args[0])
			if err != nil {
				return err
			}
			if app.Public {
				return fmt.Errorf("client %s is public and has no secret; to get one, remove the client and add it without --public", args[0])
			}
			if err := wrapClientError("change", realmPath, args[0], c.ChangeOAuthClient(ctx, realmPath, args[0], raw, *keepOld)); err != nil {
				return err
			}
			if *keepOld >= time.Second {
				fmt.Fprintf(env.Stderr, "the old secret stays valid for %s\n", keepOld.Truncate(time.Second))
			} else {
				fmt.Fprintln(env.Stderr, "the old secret is revoked")
			}
			app.Secret = secret
			return printClient(ctx, env, c, app, *asJSON)
		})
	}
	return cmd
}

func newClientsRemoveCommand(env Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "remove ID", Short: "Remove an OAuth client", Args: command.RequireArgs("ID"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
				if err := wrapClientError("remove", realmPath, args[0], c.DeleteOAuthClient(ctx, realmPath, args[0])); err != nil {
					return err
				}
				fmt.Fprintf(env.Stderr, "removed client %s\n", command.Printable(args[0]))
				return nil
			})
		},
	}
}
