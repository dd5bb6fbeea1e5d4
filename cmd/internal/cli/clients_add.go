package cli

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

func newClientsAddCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "add ID (--redirect URL | --service)", Short: "Register an OAuth client and print its credentials", Args: command.RequireArgs("ID"),
		Long: `Register an application as an OpenID Connect client. The command prints the values to enter
in the application: issuer, client ID, client secret and endpoint URLs. The secret cannot be
shown again.

Adding the first client enables OpenID Connect for the realm, with user IDs as the "sub" claim.

By default, the client may request the scopes openid, profile, email, groups and
offline_access. Users see no consent page unless you pass --consent.`,
	}
	flags := addClientFlags(cmd)
	fs := cmd.Flags()
	public := fs.Bool("public", false, "create a public client without a secret, for single-page and mobile apps")
	service := fs.Bool("service", false, "create a machine-to-machine client that uses the client credentials grant")
	consent := fs.Bool("consent", false, "show users a consent page")
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		mfa, _ := flags.mfa()
		switch err := realm.CheckClientID(args[0]); {
		case err != nil:
			return command.UsageErrorf("%w", err)
		case *service == (len(*flags.redirects) > 0):
			return command.UsageErrorf("pass either --redirect URL or --service; the application's documentation gives its redirect URI (callback URL)")
		case *service && (*public || *consent || mfa || len(*flags.access.groups) > 0):
			return command.UsageErrorf("a --service client has a secret and no users: omit --public, --consent, --group and --require-mfa")
		}
		grants := []string{"authorization_code", "refresh_token"}
		if *service {
			grants = []string{"client_credentials"}
		} else if len(*flags.scopes) == 0 {
			*flags.scopes = defaultScopes()
		}
		body, err := flags.buildPatch()
		if err != nil {
			return err
		}
		if *flags.tokens.jwt {
			body[clientGroupCore]["accessTokenLifetime"] = newJWTLifetimeSeconds
		}
		secret := ""
		if *public {
			body[clientGroupCore]["clientType"] = "Public"
			body[clientGroupAdvanced]["javascriptOrigins"] = extractOrigins(*flags.redirects)
		} else {
			secret = rand.Text()
			body[clientGroupCore]["userpassword"] = secret
		}
		body[clientGroupAdvanced]["grantTypes"], body[clientGroupAdvanced]["isConsentImplied"] = grants, !*consent
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			if err := flags.checkRestrictions(ctx, env, c, realmPath); err != nil {
				return err
			}
			if err := flags.tokens.checkSupport(ctx, c, realmPath); err != nil {
				return err
			}
			if err := ensureOpenIDProvider(ctx, env, c, realmPath, *consent || *service); err != nil {
				return err
			}
			if err := createClient(ctx, c, realmPath, args[0], body); err != nil {
				return err
			}
			fmt.Fprintf(env.Stderr, "added client %s to realm %s\n", command.Printable(args[0]), realmPath)
			warnIfClientJourneyMissing(ctx, env, c, realmPath, *flags.journey)
			created, err := fetchClient(ctx, c, realmPath, args[0])
			if err != nil {
				return err
			}
			created.Secret = secret
			return printClient(ctx, env, c, created, *asJSON)
		})
	}
	return cmd
}

// defaultScopes returns the scopes that a new OAuth client may request by default. The list covers
// what applications commonly request, because requesting a scope that is not allowed fails the
// login.
func defaultScopes() []string {
	return []string{"openid", "profile", "email", "groups", "offline_access"}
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

func createClient(ctx context.Context, c *client.Client, realmPath, id string, body clientAttributes) error {
	fields := map[string]any{"_id": id}
	for group, attributes := range body {
		fields[group] = attributes
	}
	raw, err := json.Marshal(fields)
	if err != nil {
		return err
	}
	err = c.CreateOAuthClient(ctx, realmPath, raw)
	if client.IsStatus(err, http.StatusConflict) {
		return fmt.Errorf("realm %s already has a client %q: change it with \"sojourn clients set\" or \"sojourn clients rotate-secret\"", realmPath, id)
	}
	if err != nil {
		return fmt.Errorf("add client %s to realm %s: %w", id, realmPath, err)
	}
	return nil
}

// ensureOpenIDProvider enables OpenID Connect for a realm if it is not enabled yet. If the realm is
// already set up and shows a consent page to all users, ensureOpenIDProvider prints how to turn
// that page off, unless skipConsentHint is true.
func ensureOpenIDProvider(ctx context.Context, env Env, c *client.Client, realmPath string, skipConsentHint bool) error {
	err := createOpenIDProvider(ctx, env, c, realmPath)
	if err == nil {
		fmt.Fprintf(env.Stderr, "enabled OpenID Connect for realm %s (see: sojourn realms get %[1]s %s)\n", realmPath, realm.DocumentProvider)
		return nil
	}
	if !client.IsStatus(err, http.StatusConflict) {
		return fmt.Errorf("enable OpenID Connect for realm %s: %w", realmPath, err)
	}
	if skipConsentHint {
		return nil
	}
	raw, err := c.Settings(ctx, realmPath, realm.DocumentProvider)
	if err != nil {
		return fmt.Errorf("read %s of realm %s: %w", realm.DocumentProvider, realmPath, err)
	}
	current, err := settings.Layers{Process: realm.DefaultDeployment(), Realm: map[string]json.RawMessage{realm.DocumentProvider: raw}}.Settings()
	if err == nil && !current.Provider.AllowSkipConsent {
		fmt.Fprintf(env.Stderr, "users will see a consent page, because realm %s requires it. To let clients skip it, run:\n  sojourn realms set %s %s consent.clientsCanSkipConsent=true\n",
			realmPath, realmPath, realm.DocumentProvider)
	}
	return nil
}

// defaultRefreshMaxSeconds is the absolute refresh token lifetime of a new OpenID provider: 30 days.
const defaultRefreshMaxSeconds = 30 * 24 * 60 * 60

// createOpenIDProvider enables OpenID Connect for a realm by creating its OpenID provider settings.
// It returns an error with status 409 if the settings already exist. The settings make the "sub"
// claim the user ID, or the username if a member still runs release 0.3.0, which supports only
// usernames. That release also lacks offline access and the absolute refresh token lifetime.
func createOpenIDProvider(ctx context.Context, env Env, c *client.Client, realmPath string) error {
	create := func(extensions map[string]any) error {
		extensions["scopeClaim"] = "string"
		body, err := json.Marshal(map[string]map[string]any{
			"consent": {"clientsCanSkipConsent": true}, "advancedOAuth2Config": {"supportedScopes": defaultScopes()},
			"advancedOIDCConfig": {"alwaysAddClaimsToToken": true}, // many applications never call the userinfo endpoint
			"sojournConfig":      extensions,
			"coreOIDCConfig":     {"supportedClaims": strings.Fields("sub name given_name family_name preferred_username zoneinfo locale email email_verified groups")},
		})
		if err != nil {
			return err
		}
		return c.CreateSettings(ctx, realmPath, realm.DocumentProvider, body)
	}
	_, err := fetchMFAPolicy(ctx, c, realmPath) // version probe: releases with MFA policies also support the subject setting
	if err == nil {
		err = create(map[string]any{"subject": "id", "offlineAccess": true, "refreshTokenMaxLifetime": defaultRefreshMaxSeconds})
	}
	if !errors.Is(err, errOldMember) && !client.IsStatus(err, http.StatusConflict) {
		return err
	}
	if err = create(map[string]any{"subject": "username"}); err == nil {
		fmt.Fprintf(env.Stderr, "warning: the claim sub will be the user's name, because not all members run release 0.4.0. To use IDs, finish the upgrade and run this before the first login:\n"+
			"  sojourn realms set %s %s sojournConfig.subject=id\n", realmPath, realm.DocumentProvider)
	}
	return err
}
