package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// administrator is the role that has a flag of its own, as the first release had no others.
var administrator = realm.Administrator.String() //nolint:gochecknoglobals // a constant that Go cannot spell

func roleFlag(cmd *cobra.Command, byDefault string) *string {
	return cmd.Flags().String("role", byDefault, "the user's `role` in the realm and its sub-realms: reader, support or administrator")
}

// give has a user get a role, none for an empty one.
func give(who *wire.User, role string) error {
	held, err := realm.ParseRole(role)
	switch {
	case role == "":
	case err != nil || held == realm.User:
		return command.Misuse("--role: %q is not a role: use reader, support or administrator", role)
	case held == realm.Administrator:
		who.Admin = new(true)
	default:
		if who.Attributes == nil {
			who.Attributes = map[string][]string{}
		}
		who.Attributes[identity.AttributeRole] = []string{held.String()}
	}
	return nil
}

// roleOf is the role that a member tells, or that one of an earlier release tells by other means; empty
// for none.
func roleOf(who wire.User) string {
	switch given := who.Attributes[identity.AttributeRole]; {
	case who.Role != "":
		return who.Role
	case who.Admin != nil && *who.Admin:
		return administrator
	case len(given) > 0:
		return strings.ToLower(given[0])
	}
	return ""
}

func usersPromote(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "promote NAME", Short: "Assign an administrative role to a user", Args: command.Wants("NAME"),
		Long: `Assign a role to a user, replacing any previous role. A user's role applies to the user's
realm and its sub-realms.

  reader          can view logins, sessions and users
  support         can also help users who cannot log in
  administrator   can do everything

To assign a role to a group, use the realm settings roles.*.`,
	}
	role := roleFlag(cmd, administrator)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		who := wire.User{Name: args[0]}
		if err := give(&who, *role); err != nil {
			return err
		}
		became := "now has the role " + strings.ToLower(*role)
		if who.Admin != nil {
			became = "is now an administrator of the realm and its sub-realms"
		}
		return changeRole(cmd.Context(), env, member, "promote", who, became)
	}
	return cmd
}

func usersDemote(env Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "demote NAME", Short: "Remove a user's role and end the user's sessions", Args: command.Wants("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			who := wire.User{Name: args[0], Admin: new(false), Attributes: map[string][]string{identity.AttributeRole: {}}}
			return changeRole(cmd.Context(), env, member, "demote", who, "is no longer an administrator")
		},
	}
}

// changeRole gives a user the role that who has, and no other.
func changeRole(ctx context.Context, env Env, member *command.Member, verb string, who wire.User, became string) error {
	return member.In(ctx, func(ctx context.Context, c *client.Client, in string) error {
		was, err := c.User(ctx, in, who.Name)
		if err != nil {
			return changed(env, in, verb, who.Name, "", err)
		}
		if who.Admin == nil && was.Admin != nil && *was.Admin {
			who.Admin = new(false)
		}
		if verb == "demote" && roleOf(was) != administrator {
			became = "now has no role"
		}
		now, err := c.UpdateUser(ctx, in, who)
		if err != nil {
			return changed(env, in, verb, who.Name, "", err)
		}
		if held := roleOf(now); held != roleOf(who) {
			return fmt.Errorf("%s still has the role %s through a group: remove the user from the group, or change the settings roles.* of realm %s", who.Name, held, in)
		}
		return changed(env, in, verb, who.Name, became, nil)
	})
}
