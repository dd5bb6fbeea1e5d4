package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/users/identity"
)

func newUsersSetCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "set NAME [ATTRIBUTE=VALUE...]", Short: "Change a user's attributes", Args: command.RequireArgs("NAME", "..."),
		Long: `Change a user's attributes, such as the email address (mail), or add the user to groups.

  ATTRIBUTE=VALUE    replaces the attribute; repeat it to set several values
  ATTRIBUTE+=VALUE   adds a value
  ATTRIBUTE=         removes the attribute

Common names such as email, firstName, lastName and groups mean the same attributes as in
"sojourn users import", unless the user already has an attribute of exactly that name.`,
	}
	email, groups := addEmailFlags(cmd), addUserGroupFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		addresses, err := email.assignments()
		if err != nil {
			return err
		}
		patch, err := parseAttributeAssignments(slices.Concat(addresses, args[1:]))
		if err != nil {
			return err
		}
		changesProfile := len(patch) > 0 || email.setsVerified()
		if !changesProfile && len(*groups) == 0 {
			return command.UsageErrorf("ATTRIBUTE=VALUE is missing; usage: %s", cmd.UseLine())
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			if !changesProfile {
				return joinGroups(ctx, env, c, realmPath, args[0], *groups)
			}
			patch, err := resolveCommonNames(ctx, env, c, realmPath, args[0], patch)
			if err != nil {
				return reportUserChange(env, realmPath, "change", args[0], "", err)
			}
			user, err := patchUser(ctx, c, realmPath, args[0], patch, email)
			message := "attributes updated"
			if identity.MayBeEmail(args[0]) && !identity.SameName(user.Name, args[0]) {
				message += "; the user's name is " + command.Printable(user.Name)
			}
			if err := reportUserChange(env, realmPath, "change", args[0], message, err); err != nil {
				return err
			}
			return joinGroups(ctx, env, c, realmPath, user.Name, *groups)
		})
	}
	return cmd
}

// resolveCommonNames returns the patch with common names such as "email" replaced by the attributes
// that they stand for. A name is retained if the user has an attribute of exactly that name, which
// release 0.3.0 or the REST API stored.
func resolveCommonNames(ctx context.Context, env Env, c *client.Client, realmPath, userName string, patch []wire.PatchOperation) ([]wire.PatchOperation, error) {
	loadUser := sync.OnceValues(func() (wire.User, error) { return c.User(ctx, realmPath, userName) })
	var resolved []wire.PatchOperation
	for _, op := range patch {
		name := strings.NewReplacer("~1", "/", "~0", "~").Replace(op.Field[1:])
		if stored, _ := identity.StoredAttributeName(name); stored != name {
			user, err := loadUser()
			if err != nil {
				return nil, err
			}
			if len(user.Attributes[name]) == 0 {
				op.Field = "/" + storedAttributeName(env, name)
			} else {
				fmt.Fprintf(env.Stderr, "note: changing the user's attribute %s, which is separate from %s\n", command.Printable(name), stored)
			}
		}
		if op.Operation == "replace" && slices.ContainsFunc(resolved, func(other wire.PatchOperation) bool { return other.Field == op.Field }) {
			op.Operation = "add" // two names of one attribute set several values, as a repeated name does
		}
		resolved = append(resolved, op)
	}
	return resolved, nil
}

// patchUser applies the patch to a user, together with the flag --email-verified.
func patchUser(ctx context.Context, c *client.Client, realmPath, name string, patch []wire.PatchOperation, email *emailFlags) (user wire.User, err error) {
	if !email.setsVerified() {
		return c.PatchUser(ctx, realmPath, name, patch...)
	}
	unverified := wire.PatchOperation{Operation: "remove", Field: "/" + identity.AttributeUnverifiedEmail}
	if email.verified {
		return c.PatchUser(ctx, realmPath, name, append(patch, unverified)...)
	}
	err = client.RetryOnConflict(ctx, func() error {
		before, err := c.User(ctx, realmPath, name)
		if err != nil {
			return err
		}
		unverified.Operation = "replace"
		unverified.Values = addressesAfterPatch(before, patch)
		user, err = c.PatchUserIfMatch(ctx, realmPath, name, before.Rev, append(patch, unverified)...)
		return err
	})
	return user, err
}

// addressesAfterPatch returns the email addresses that the user has once the patch is applied.
func addressesAfterPatch(user wire.User, patch []wire.PatchOperation) []string {
	addresses := user.Attributes[identity.AttributeEmail]
	for _, op := range patch {
		switch {
		case op.Field != "/"+identity.AttributeEmail:
		case op.Operation == "add":
			addresses = slices.Concat(addresses, op.Values)
		default:
			addresses = op.Values
		}
	}
	return addresses
}

// parseAttributeAssignments converts command-line arguments to patch operations on a user:
// "name=value" replaces an attribute, "name+=value" adds a value, and "name=" removes the
// attribute.
func parseAttributeAssignments(args []string) ([]wire.PatchOperation, error) {
	var patch []wire.PatchOperation
	for _, arg := range args {
		name, value, ok := strings.Cut(arg, "=")
		name, adds := strings.CutSuffix(name, "+")
		switch {
		case !ok || name == "":
			return nil, command.UsageErrorf("%q is not ATTRIBUTE=VALUE: use the form mail=bob@example.com", arg)
		case strings.EqualFold(name, "userpassword") || strings.EqualFold(name, "password"):
			return nil, command.UsageErrorf("passwords are not accepted as arguments: use \"sojourn users passwd\"")
		case strings.EqualFold(name, "username"):
			return nil, command.UsageErrorf("the name is not an attribute: use \"sojourn users rename\"")
		}
		field := "/" + strings.NewReplacer("~", "~0", "/", "~1").Replace(name)
		before := slices.IndexFunc(patch, func(p wire.PatchOperation) bool { return p.Field == field })
		switch {
		case adds:
			patch = append(patch, wire.PatchOperation{Operation: "add", Field: field, Values: []string{value}})
		case before >= 0 && value != "":
			patch[before].Operation, patch[before].Values = "replace", append(patch[before].Values, value)
		case value == "":
			patch = append(patch, wire.PatchOperation{Operation: "remove", Field: field})
		default:
			patch = append(patch, wire.PatchOperation{Operation: "replace", Field: field, Values: []string{value}})
		}
	}
	return patch, nil
}
