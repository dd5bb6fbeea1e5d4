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

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

func clientsAdd(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "add ID (--redirect URL | --service)", Short: "Register an OAuth client and print its credentials", Args: command.Wants("ID"),
		Long: `Register an application as an OpenID Connect client. The command prints the values to enter
in the application: issuer, client ID, client secret and endpoint URLs. The secret cannot be
shown again.

Adding the first client enables OpenID Connect for the realm, with user IDs as the "sub" claim.

By default, the client may request the scopes openid, profile, email, groups and
offline_access. Users see no consent page unless you pass --consent.`,
	}
	w := addWishes(cmd)
	fs := cmd.Flags()
	public := fs.Bool("public", false, "create a public client without a secret, for single-page and mobile apps")
	service := fs.Bool("service", false, "create a machine-to-machine client that uses the client credentials grant")
	consent := fs.Bool("consent", false, "show users a consent page")
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		mfa, _ := w.mfa()
		switch err := realm.CheckClientID(args[0]); {
		case err != nil:
			return command.Misuse("%w", err)
		case *service == (len(*w.redirects) > 0):
			return command.Misuse("pass either --redirect URL or --service; the application's documentation gives its redirect URI (callback URL)")
		case *service && (*public || *consent || mfa):
			return command.Misuse("a --service client has a secret and no users: omit --public, --consent and --require-mfa")
		}
		grants := []string{"authorization_code", "refresh_token"}
		if *service {
			grants = []string{"client_credentials"}
		} else if len(*w.scopes) == 0 {
			*w.scopes = usualScopes()
		}
		body, err := w.patch()
		if err != nil {
			return err
		}
		secret := ""
		if *public {
			body[coreClient]["clientType"] = "Public"
			body[advancedClient]["javascriptOrigins"] = origins(*w.redirects)
		} else {
			secret = rand.Text()
			body[coreClient]["userpassword"] = secret
		}
		body[advancedClient]["grantTypes"], body[advancedClient]["isConsentImplied"] = grants, !*consent
		return member.In(cmd.Context(), func(ctx context.Context, c *client.Client, in string) error {
			if err := w.checkMember(ctx, c, in); err != nil {
				return err
			}
			if err := provide(ctx, env, c, in, *consent || *service); err != nil {
				return err
			}
			if err := createClient(ctx, c, in, args[0], body); err != nil {
				return err
			}
			fmt.Fprintf(env.Stderr, "added client %s to realm %s\n", command.Printable(args[0]), in)
			made, err := readClient(ctx, c, in, args[0])
			if err != nil {
				return err
			}
			made.Secret = secret
			return describeClient(ctx, env, c, made, *asJSON)
		})
	}
	return cmd
}

// usualScopes are what applications ask for. One that they may not ask for ends the login.
func usualScopes() []string {
	return []string{"openid", "profile", "email", "groups", "offline_access"}
}

// origins are the sites of addresses. The pages of a public client ask for their tokens themselves.
func origins(addresses []string) []string {
	all := []string{}
	for _, address := range addresses {
		if u, err := url.Parse(address); err == nil && (u.Scheme == "https" || u.Scheme == "http") {
			all = append(all, u.Scheme+"://"+u.Host)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func createClient(ctx context.Context, c *client.Client, in, id string, body clientBody) error {
	members := map[string]any{"_id": id}
	for group, attributes := range body {
		members[group] = attributes
	}
	raw, err := json.Marshal(members)
	if err != nil {
		return err
	}
	err = c.CreateOAuthClient(ctx, in, raw)
	if client.IsStatus(err, http.StatusConflict) {
		return fmt.Errorf("realm %s already has a client %q: change it with \"sojourn clients set\" or \"sojourn clients rotate-secret\"", in, id)
	}
	if err != nil {
		return fmt.Errorf("add client %s to realm %s: %w", id, in, err)
	}
	return nil
}

// provide sees to it that a realm gives tokens. Where it does, and asks all users first, that is
// said, unless they are to be asked.
func provide(ctx context.Context, env Env, c *client.Client, in string, asks bool) error {
	err := createProvider(ctx, env, c, in)
	if err == nil {
		fmt.Fprintf(env.Stderr, "enabled OpenID Connect for realm %s (see: sojourn realms get %[1]s %s)\n", in, realm.DocumentProvider)
		return nil
	}
	if !client.IsStatus(err, http.StatusConflict) {
		return fmt.Errorf("enable OpenID Connect for realm %s: %w", in, err)
	}
	if asks {
		return nil
	}
	raw, err := c.Settings(ctx, in, realm.DocumentProvider)
	if err != nil {
		return fmt.Errorf("read %s of realm %s: %w", realm.DocumentProvider, in, err)
	}
	now, err := settings.Layers{Process: realm.DefaultDeployment(), Realm: map[string]json.RawMessage{realm.DocumentProvider: raw}}.Settings()
	if err == nil && !now.Provider.AllowSkipConsent {
		fmt.Fprintf(env.Stderr, "users will see a consent page, because realm %s requires it. To let clients skip it, run:\n  sojourn realms set %s %s consent.clientsCanSkipConsent=true\n",
			in, in, realm.DocumentProvider)
	}
	return nil
}

// createProvider creates a realm's OpenID provider, and returns status 409 if it has one. The subject is
// the user's ID, unless the cluster has a member of release 0.3.0, which would issue names all the same.
func createProvider(ctx context.Context, env Env, c *client.Client, in string) error {
	create := func(subject string) error {
		body, err := json.Marshal(map[string]map[string]any{
			"consent": {"clientsCanSkipConsent": true}, "advancedOAuth2Config": {"supportedScopes": usualScopes()},
			"advancedOIDCConfig": {"alwaysAddClaimsToToken": true}, // many programs never ask userinfo
			"sojournConfig":      {"subject": subject},
		})
		if err != nil {
			return err
		}
		return c.CreateSettings(ctx, in, realm.DocumentProvider, body)
	}
	_, err := readMFAPolicy(ctx, c, in) // a member that knows the policy knows the subject setting too
	if err == nil {
		err = create("id")
	}
	if !errors.Is(err, errOldMember) && !client.IsStatus(err, http.StatusConflict) {
		return err
	}
	if err = create("username"); err == nil {
		fmt.Fprintf(env.Stderr, "warning: the claim sub will be the user's name, because not all members run release 0.4.0. To use IDs, finish the upgrade and run this before the first login:\n"+
			"  sojourn realms set %s %s sojournConfig.subject=id\n", in, realm.DocumentProvider)
	}
	return err
}
