package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

func newScriptsAttachCommand(env Env, member *command.Member) *cobra.Command {
	return withScriptAttachment(env, member, true, &cobra.Command{
		Use: "attach NAME", Short: "Use a claims or access-token script for a realm or an OAuth client",
		Long: `Use the script NAME for the tokens of a realm, instead of the previous script of its kind.
An access-token script runs only for JWT access tokens.

With --client, only that OAuth client uses the script. This turns on the client's overrides
of the realm's settings for refresh tokens, consent and the access token format, which start
with the realm's current values.`,
	})
}

func newScriptsDetachCommand(env Env, member *command.Member) *cobra.Command {
	return withScriptAttachment(env, member, false, &cobra.Command{
		Use: "detach NAME", Short: "Stop using a claims or access-token script",
		Long: "Stop using the script NAME. A realm returns to its default script, and an OAuth client to\nthe script of its realm.",
	})
}

// withScriptAttachment completes the command that attaches or detaches a script.
func withScriptAttachment(env Env, member *command.Member, attach bool, cmd *cobra.Command) *cobra.Command {
	clientID := cmd.Flags().String("client", "", "`ID` of the OAuth client to change instead of the realm")
	cmd.Args = command.RequireArgs("NAME")
	cmd.RunE = runOnFound(member, findScript, func(ctx context.Context, c *client.Client, realmPath string, s storedScript) error {
		a := scriptAttachment{script: s, attach: attach, realmPath: realmPath}
		if a.plugin = map[string]string{"claims": "oidcClaims", "access-token": "accessTokenModification"}[s.kind()]; a.plugin == "" {
			return fmt.Errorf("script %q has the kind %s, and only claims and access-token scripts can be attached", s.Name, s.kind())
		}
		raw, revision, err := c.SettingsWithRevision(ctx, realmPath, realm.DocumentProvider)
		if client.IsStatus(err, http.StatusNotFound) {
			return fmt.Errorf(`realm %s does not serve OpenID Connect: add a client first, with "sojourn clients add"`, realmPath)
		}
		if err != nil {
			return fmt.Errorf("read %s of realm %s: %w", realm.DocumentProvider, realmPath, err)
		}
		current, err := settings.Layers{Process: realm.DefaultDeployment(), Realm: map[string]json.RawMessage{realm.DocumentProvider: raw}}.Settings()
		if current.Provider == nil { // an invalid value does not affect the others
			return fmt.Errorf("decode %s of realm %s: %w", realm.DocumentProvider, realmPath, err)
		}
		target := "realm " + realmPath
		if cmd.Flags().Changed("client") { // an unset shell variable must not select the whole realm
			target = "client " + *clientID
			err = a.changeClient(ctx, env, c, *clientID, current.Provider)
		} else {
			err = a.changeRealm(ctx, c, revision, current.Provider)
		}
		if err != nil {
			return fmt.Errorf("%s script %s: %w", cmd.Name(), s.Name, err)
		}
		verb := map[bool]string{true: "now uses", false: "no longer uses"}[attach]
		fmt.Fprintf(env.Stderr, "%s %s script %s\n", command.Printable(target), verb, command.Printable(s.Name))
		return nil
	})
	return cmd
}

// scriptAttachment is a request to attach or detach a script.
type scriptAttachment struct {
	script    storedScript
	attach    bool
	realmPath string
	// plugin is the start of the names of the settings that select the script.
	plugin string
}

// isAmong reports whether the script has one of two IDs.
func (a scriptAttachment) isAmong(claimsScript, accessTokenScript string) bool {
	return strings.EqualFold(a.script.ID, claimsScript) || strings.EqualFold(a.script.ID, accessTokenScript)
}

func (a scriptAttachment) changeRealm(ctx context.Context, c *client.Client, revision string, provider *realm.Provider) error {
	plugins := map[string]any{a.plugin + "Script": nil}
	if a.attach {
		plugins = map[string]any{a.plugin + "Script": a.script.ID, a.plugin + "PluginType": "SCRIPTED"}
	} else if !a.isAmong(provider.ClaimsScript, provider.AccessTokens.Script) {
		return fmt.Errorf("there is nothing to detach, because realm %s does not use it; for an OAuth client, pass --client", a.realmPath)
	}
	patch, err := json.Marshal(map[string]any{"pluginsConfig": plugins})
	if err != nil {
		return err
	}
	return c.ChangeSettingsIfMatch(ctx, a.realmPath, realm.DocumentProvider, revision, patch)
}

func (a scriptAttachment) changeClient(ctx context.Context, env Env, c *client.Client, id string, provider *realm.Provider) error {
	if err := realm.CheckClientID(id); err != nil {
		return command.UsageErrorf("--client: %w", err)
	}
	raw, err := c.OAuthClient(ctx, a.realmPath, id)
	if client.IsStatus(err, http.StatusNotFound) {
		return fmt.Errorf("there is no client %q in realm %s; \"sojourn clients list\" shows all", id, a.realmPath)
	}
	if err != nil {
		return err
	}
	app, err := settings.DecodeAPIClient(id, raw)
	if app == nil {
		return err
	}
	overrides := map[string]any{}
	switch {
	case !a.attach && (app.Overrides == nil || !a.isAmong(app.Overrides.ClaimsScript, app.Overrides.AccessTokenScript)):
		return fmt.Errorf("there is nothing to detach, because client %s does not use it as its own script", id)
	case app.Overrides == nil: // one switch enables all overrides, so the others must start with the values in effect
		overrides = map[string]any{
			"providerOverridesEnabled":          true,
			"issueRefreshToken":                 provider.IssueRefreshTokens,
			"issueRefreshTokenOnRefreshedToken": provider.RotateRefreshTokens,
			"clientsCanSkipConsent":             provider.AllowSkipConsent,
			"statelessTokensEnabled":            provider.AccessTokens.JWT,
			"oidcClaimsScript":                  realm.Unset,
			"accessTokenModificationScript":     realm.Unset,
		}
	}
	overrides[a.plugin+"Script"] = realm.Unset
	if a.attach {
		overrides[a.plugin+"Script"] = a.script.ID
	}
	patch, err := json.Marshal(map[string]any{"overrideOAuth2ClientConfig": overrides})
	if err != nil {
		return err
	}
	revision, _ := wire.Member(raw, "_rev") // DecodeAPIClient has accepted the JSON
	err = c.ChangeOAuthClientIfMatch(ctx, a.realmPath, id, revision, patch, 0)
	if err == nil && app.Overrides == nil {
		fmt.Fprintf(env.Stderr, "client %s no longer follows changes of the realm's settings for refresh tokens, consent and the access token format\n", command.Printable(id))
	}
	return err
}
