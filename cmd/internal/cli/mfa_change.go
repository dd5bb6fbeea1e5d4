package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/manage/clients"
	"sojourn/internal/realm"
)

// mfaTarget specifies the group, role or OAuth client that an MFA requirement applies to. With no
// field set, the target is the whole realm.
type mfaTarget struct{ group, role, client string }

// setUpMFATargetCommand adds the flags --group, --role and --client, which select whom an MFA
// requirement applies to, and returns cmd. When the command runs, it calls the function change with
// the realm's current MFA policy and that selection, and again after a concurrent change.
func setUpMFATargetCommand(member *command.Member, cmd *cobra.Command, change func(context.Context, *client.Client, mfaPolicy, mfaTarget) error) *cobra.Command {
	var t mfaTarget
	fs := cmd.Flags()
	fs.StringVar(&t.group, "group", "", "only the members of the group with this `name`")
	fs.StringVar(&t.role, "role", "", "only users with this `role` or a higher one: reader, support or administrator")
	fs.StringVar(&t.client, "client", "", "only logins to the OAuth client with this `ID`")
	cmd.Args = command.RequireArgs()
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		given := 0
		for name, value := range map[string]string{"group": t.group, "role": t.role, "client": t.client} {
			if !fs.Changed(name) {
				continue
			}
			if given++; strings.TrimSpace(value) == "" { // an unset shell variable must not select the whole realm
				return command.UsageErrorf("--%s is empty: pass a value, or omit the flag to select the whole realm", name)
			}
		}
		if given > 1 {
			return command.UsageErrorf("use only one of --group, --role and --client in each command")
		}
		if t.role = strings.ToLower(t.role); t.role != "" && roleRank(t.role) == realm.User {
			return command.UsageErrorf("--role: %q is not a role: use reader, support or administrator", t.role)
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			return client.RetryOnConflict(ctx, func() error {
				_, revision, revisionErr := c.SettingsWithRevision(ctx, realmPath, realm.DocumentSojourn) // first, so that it is never newer than the policy
				p, err := fetchMFAPolicy(ctx, c, realmPath)
				if err := cmp.Or(err, revisionErr); err != nil {
					return err
				}
				p.revision = revision
				return change(ctx, c, p, t)
			})
		})
	}
	return cmd
}

// roleRank parses a role name into a realm.Role, which can be compared by privilege. An unknown
// name returns realm.User, the lowest rank.
func roleRank(name string) realm.Role {
	role, _ := realm.ParseRole(name)
	return role
}

// describe returns a phrase for the target's users, such as "all users of realm /alpha", for use in
// messages.
func (t mfaTarget) describe(realmPath string) string {
	switch {
	case t.group != "":
		return fmt.Sprintf("members of group %s in realm %s", command.Printable(t.group), realmPath)
	case t.role != "":
		return fmt.Sprintf("users with the role %s or higher in realm %s", t.role, realmPath)
	case t.client != "":
		return fmt.Sprintf("users of client %s in realm %s", command.Printable(t.client), realmPath)
	}
	return "all users of realm " + realmPath
}

func (t mfaTarget) isGroup(name string) bool { return strings.EqualFold(name, t.group) }

// isRequiredBy reports whether policy p already requires MFA for the target group, role or realm.
// It does not handle OAuth client targets.
func (t mfaTarget) isRequiredBy(p mfaPolicy) bool {
	switch {
	case t.group != "":
		return slices.ContainsFunc(p.Groups, t.isGroup)
	case t.role != "":
		return p.Role != noRole && roleRank(p.Role) <= roleRank(t.role)
	}
	return p.Mode == modeAlways
}

// setMFASetting changes one "mfa.*" setting, unless the realm's settings have changed since the policy
// p was read. A nil value resets the setting to its default.
func setMFASetting(ctx context.Context, c *client.Client, p mfaPolicy, setting string, value any) error {
	patch, err := json.Marshal(map[string]map[string]any{"mfa": {setting: value}})
	if err == nil {
		err = c.ChangeSettingsIfMatch(ctx, p.Realm, realm.DocumentSojourn, p.revision, patch)
	}
	if err != nil {
		return fmt.Errorf("change the MFA policy of realm %s: %w", p.Realm, err)
	}
	return nil
}

func setClientMFA(ctx context.Context, c *client.Client, realmPath, id string, required bool) error {
	_, err := clients.Change(ctx, c, realmPath, id, clients.Options{RequireMFA: &required})
	if errors.Is(err, clients.ErrNotFound) && (realm.IsRegistrationID(id) || strings.HasPrefix(id, "https://")) {
		return fmt.Errorf(`self-registered clients share one MFA setting: run "sojourn realms set %s oauth-oidc sojournConfig.dynamicClientRequireMfa=%t"`, realmPath, required)
	}
	return err
}

func newMFARequireCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "require [--group NAME | --role ROLE | --client ID]", Aliases: []string{"add", "create"},
		Short: "Require MFA for a realm, a group, a role or an OAuth client",
		Long: `Require a login with two factors. Without --group, --role or --client, this applies to all
users of the realm, but not to its sub-realms. The server enforces it in every journey, and
prompts users who have no second factor to enroll one.

Existing sessions stay valid, but a user who logged in without a second factor is asked for
it at the next OpenID Connect login. Refresh tokens that were issued without one stop
working.`,
	}
	return setUpMFATargetCommand(member, cmd, func(ctx context.Context, c *client.Client, p mfaPolicy, t mfaTarget) (err error) {
		switch {
		case t.client != "":
			err = setClientMFA(ctx, c, p.Realm, t.client, true)
		case t.isRequiredBy(p):
			fmt.Fprintf(env.Stderr, "MFA is already required for %s\n", t.describe(p.Realm))
			return nil
		case t.group != "":
			err = setMFASetting(ctx, c, p, "groups", append(p.Groups, t.group))
		case t.role != "":
			err = setMFASetting(ctx, c, p, "role", t.role)
		default:
			err = setMFASetting(ctx, c, p, "mode", modeAlways)
		}
		if err != nil {
			return err
		}
		if t.group != "" {
			printNotes(env, clients.Options{Groups: []string{t.group}}.WarnOfMissingReferences(ctx, c, p.Realm))
		}
		when := "before their next OpenID Connect login or forward auth request, and cannot use a role without it"
		if t.client != "" {
			when = "at their next login to this client"
		}
		fmt.Fprintf(env.Stderr, "MFA is now required for %s\n"+
			"Users without a second factor must enroll one at their next login.\n"+
			"Existing sessions stay valid. Users who logged in without a second factor are asked for it %s.\n"+
			"Refresh tokens from such logins stop working.\n", t.describe(p.Realm), when)
		return nil
	})
}

func newMFARemoveCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "remove [--group NAME | --role ROLE | --client ID]", Short: "Remove an MFA requirement",
		Long: `Remove an MFA requirement, selected by the same flags that you passed to
"sojourn mfa require". Other requirements stay, and users keep their second factors and
sessions. After you remove the requirement for a whole realm, every journey still asks the
users who have a second factor.`,
	}
	return setUpMFATargetCommand(member, cmd, func(ctx context.Context, c *client.Client, p mfaPolicy, t mfaTarget) (err error) {
		switch {
		case t.client != "":
			err = setClientMFA(ctx, c, p.Realm, t.client, false)
		case t.role != "" && p.Role != noRole && p.Role != t.role:
			return fmt.Errorf("realm %s requires MFA for the role %s or higher: remove that with --role %[2]s", p.Realm, p.Role)
		case !t.isRequiredBy(p):
			fmt.Fprintf(env.Stderr, "there is no MFA requirement for %s: nothing was changed\n", t.describe(p.Realm))
			return nil
		default:
			err = removeRealmRequirement(ctx, c, p, t)
		}
		if err != nil {
			return err
		}
		fmt.Fprintf(env.Stderr, "removed the MFA requirement for %s\n"+
			"Users keep their second factors, and existing sessions stay valid. \"sojourn mfa show\" lists the remaining requirements.\n", t.describe(p.Realm))
		return nil
	})
}

// removeRealmRequirement changes a realm's settings to stop requiring MFA for target t, which is a
// group, a role or all users. It returns an error if MFA is still required afterward, because the
// realm inherits the requirement from the global settings.
func removeRealmRequirement(ctx context.Context, c *client.Client, p mfaPolicy, t mfaTarget) error {
	setting, value := "mode", any(nil)
	switch {
	case t.group != "":
		setting = "groups"
		if others := slices.DeleteFunc(p.Groups, t.isGroup); len(others) > 0 {
			value = others
		}
	case t.role != "":
		setting = "role"
	case p.inheritsWeakMode:
		value = modeEnrolled
	}
	if err := setMFASetting(ctx, c, p, setting, value); err != nil {
		return err
	}
	current, err := fetchMFAPolicy(ctx, c, p.Realm)
	if err == nil && t.isRequiredBy(current) {
		err = fmt.Errorf("MFA is still required for %s, because the default for all realms requires it: change mfa.%s with \"sojourn realms set\"", t.describe(p.Realm), setting)
	}
	return err
}
