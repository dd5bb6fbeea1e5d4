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

	"sojourn/actors/realm"
	"sojourn/actors/settings"
	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
)

func clientsAdd(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "add ID (--redirect URL | --service)", Short: "Let an application log users in, and print what it wants to know", Args: command.Wants("ID"),
		Long: `Let an application log users in by OpenID Connect, and print what it wants to know: the
issuer, by which most find all else, its client ID, its secret, which is shown this once,
and addresses for those that want each by itself. A realm that gives no tokens yet does so
from then on, with user IDs as the claim "sub".

The application may ask for the scopes openid, profile, email, groups and offline_access,
or for those of --scope. Its users are not asked whether it may know who they are, unless
--consent is given.`,
	}
	w := addWishes(cmd)
	fs := cmd.Flags()
	public := fs.Bool("public", false, "it can keep no secret, as it runs in browsers or on phones")
	service := fs.Bool("service", false, "it logs nobody in, and acts for itself (client credentials)")
	consent := fs.Bool("consent", false, "its users are asked first")
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		mfa, _ := w.mfa()
		switch err := realm.CheckClientID(args[0]); {
		case err != nil:
			return command.Misuse("%w", err)
		case *service == (len(*w.redirects) > 0):
			return command.Misuse("one of --redirect and --service is needed: the application's documentation names its redirect or callback URL")
		case *service && (*public || *consent || mfa):
			return command.Misuse("a service has a secret, and no users")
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
		return fmt.Errorf("realm %s has a client %q already: \"sojourn clients set\" and \"rotate-secret\" change it", in, id)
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
		fmt.Fprintf(env.Stderr, "realm %s gives tokens from now on, as its settings %s say\n", in, realm.DocumentProvider)
		return nil
	}
	if !client.IsStatus(err, http.StatusConflict) {
		return fmt.Errorf("let realm %s give tokens: %w", in, err)
	}
	if asks {
		return nil
	}
	raw, err := c.Settings(ctx, in, realm.DocumentProvider)
	if err != nil {
		return fmt.Errorf("read %s of realm %s: %w", realm.DocumentProvider, in, err)
	}
	now, err := settings.Layers{Process: realm.DefaultDeployment(), Own: map[string]json.RawMessage{realm.DocumentProvider: raw}}.Settings()
	if err == nil && !now.Provider.SkipsConsent {
		fmt.Fprintf(env.Stderr, "users will be asked first, as realm %s wants it; this changes that:\n  echo '{\"consent.clientsCanSkipConsent\":true}' | sojourn realms set %s %s -\n",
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
			"  echo '{\"sojournConfig.subject\":\"id\"}' | sojourn realms set %s %s -\n", in, realm.DocumentProvider)
	}
	return err
}
