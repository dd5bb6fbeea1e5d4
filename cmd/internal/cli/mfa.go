package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/manage/clients"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

func newMFACommand(env Env) *cobra.Command {
	cmd := &cobra.Command{Use: "mfa", Short: "Require multi-factor authentication (MFA) for a realm, group, role or client"}
	member := command.AddRealmFlags(env, cmd)
	return command.Group(cmd, newMFARequireCommand(env, member), newMFARemoveCommand(env, member), newMFAShowCommand(env, member))
}

// Values of the settings mfa.mode and mfa.role.
const (
	modeAlways   = "always"
	modeEnrolled = "enrolled"
	noRole       = "none"
)

// mfaPolicy is a realm's MFA policy, with the values of its settings.
type mfaPolicy struct {
	Realm   string   `json:"realm"`
	Mode    string   `json:"mode"`
	Groups  []string `json:"groups"`
	Role    string   `json:"role"`
	Clients []string `json:"clients"`
	// RequirePasskey is true if only a passkey meets the requirements.
	RequirePasskey bool `json:"requirePasskey,omitempty"`

	// inheritsWeakMode is true if resetting the realm's own mode would let journeys skip second factors.
	inheritsWeakMode bool
	// revision is that of the settings document. Only the commands that change the policy read it.
	revision string
}

// fetchMFAPolicy reads from a realm's effective settings which users must use MFA. It does not look
// up the OAuth clients that require MFA, so the Clients field is empty.
func fetchMFAPolicy(ctx context.Context, c *client.Client, realmPath string) (mfaPolicy, error) {
	all, err := c.SettingsInForce(ctx, realmPath)
	if err != nil {
		return mfaPolicy{}, fmt.Errorf("read the settings of realm %s: %w", realmPath, err)
	}
	p := mfaPolicy{Realm: realmPath, Groups: []string{}, Clients: []string{}}
	fields := map[string]any{"mfa.mode": &p.Mode, "mfa.groups": &p.Groups, "mfa.role": &p.Role, "mfa.requirePasskey": &p.RequirePasskey}
	for _, s := range all {
		if s.Setting == "mfa.mode" && s.Inherited != nil {
			_, p.inheritsWeakMode = settings.BelowBaseline(s.Document, s.Setting, s.Inherited.Value)
		}
		if field := fields[s.Setting]; field != nil && s.Document == realm.DocumentSojourn {
			if err := json.Unmarshal(s.Value, field); err != nil {
				return p, fmt.Errorf("read %s of realm %s: %w", s.Setting, realmPath, err)
			}
		}
	}
	return p, nil
}

func newMFAShowCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{Use: "show", Aliases: []string{"list"}, Short: "Show which users of a realm need MFA", Args: command.RequireArgs()}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			p, err := fetchMFAPolicy(ctx, c, realmPath)
			if err != nil {
				return err
			}
			apps, err := clients.List(ctx, c, realmPath)
			if err != nil {
				return err
			}
			for _, app := range apps {
				if app.RequireMFA {
					p.Clients = append(p.Clients, app.ID)
				}
			}
			if *asJSON {
				return command.WriteJSON(env.Stdout, p)
			}
			return printMFAPolicy(env, p)
		})
	}
	return cmd
}

func printMFAPolicy(env Env, p mfaPolicy) error {
	meaning := map[string]string{
		"journey":  "each journey decides whether to ask for a second factor",
		"builtIn":  "users who have a second factor must use it in the built-in journeys",
		"enrolled": "users who have a second factor must use it in every journey",
		modeAlways: "all users need MFA",
	}
	list := func(names []string) string {
		if len(names) == 0 {
			return "none"
		}
		return command.Printable(strings.Join(names, "; ")) // separate with semicolons, because LDAP group names contain commas
	}
	role := p.Role
	if role != noRole {
		role += " or higher"
	}
	t := tabwriter.NewWriter(env.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintf(t, "realm\t%s\nmode\t%s: %s\ngroups\t%s\nrole\t%s\nclients\t%s\n", p.Realm, p.Mode, meaning[p.Mode], list(p.Groups), role, list(p.Clients))
	if p.RequirePasskey {
		fmt.Fprintln(t, "factor\tonly passkeys")
	}
	return t.Flush()
}
