package cli

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/realmdir"
	"sojourn/http/client"
	"sojourn/http/manage/users"
	"sojourn/http/wire"
)

func addGroupDescriptionFlag(cmd *cobra.Command) *string {
	return cmd.Flags().String("description", "", "one line of `text` that explains the group's purpose")
}

func newGroupsAddCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{Use: "add NAME", Short: "Add a group", Args: command.RequireArgs("NAME")}
	description := addGroupDescriptionFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
			g, err := c.CreateGroup(ctx, realm, args[0], wire.GroupFields{Description: description})
			if err != nil {
				return fmt.Errorf("add group %s to realm %s: %w", args[0], realm, err)
			}
			reportNewGroups(env, g)
			return nil
		})
	}
	return cmd
}

// reportNewGroups prints that groups were added, and the roles that the realm's settings give them.
func reportNewGroups(env Env, groups ...wire.Group) {
	for _, g := range groups {
		fmt.Fprintf(env.Stderr, "added group %s to realm %s\n", command.Printable(g.Name), g.Realm)
		if g.Role != "" {
			fmt.Fprintf(env.Stderr, "its members have the role %s, because the realm settings roles.* list this group\n", g.Role)
		}
	}
}

func newGroupsSetCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{Use: "set NAME --description TEXT", Short: "Change a group's description", Args: command.RequireArgs("NAME")}
	description := addGroupDescriptionFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !cmd.Flags().Changed("description") {
			return command.UsageErrorf("nothing to change: pass --description")
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
			if _, err := c.UpdateGroup(ctx, realm, args[0], wire.GroupFields{Description: description}); err != nil {
				return explainGroupError("change group "+args[0], realm, err)
			}
			fmt.Fprintf(env.Stderr, "%s: description changed\n", command.Printable(args[0]))
			return nil
		})
	}
	return cmd
}

func newGroupsRenameCommand(env Env, member *command.Member) *cobra.Command {
	return member.AddRetryFlag(&cobra.Command{
		Use: "rename NAME NEW-NAME", Short: "Rename a group, which keeps its ID and members", Args: command.RequireArgs("NAME", "NEW-NAME"),
		Long: `Rename a group, keeping its ID, description and members. Sojourn updates the realm's roles,
MFA policy, OAuth clients and identity provider mappings. Applications receive the new name,
so update their own rules, and any journey, script or proxy that checks for the old one.

If the command is interrupted, the server finishes the rename.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
				if err := c.RenameGroup(ctx, realm, args[0], args[1]); err != nil {
					return explainGroupError("rename group "+args[0], realm, err)
				}
				fmt.Fprintf(env.Stderr, "renamed group %s to %s\n", command.Printable(args[0]), command.Printable(args[1]))
				return nil
			})
		},
	})
}

func newGroupsDeleteCommand(env Env, member *command.Member) *cobra.Command {
	return member.AddRetryFlag(&cobra.Command{
		Use: "delete NAME", Short: "Delete a group and its memberships", Args: command.RequireArgs("NAME"),
		Long: `Remove all members from a group, and delete the group. The users are not deleted. If the
command is interrupted, the server finishes the deletion.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
				if err := c.DeleteGroup(ctx, realm, args[0]); err != nil {
					return explainGroupError("delete group "+args[0], realm, err)
				}
				fmt.Fprintf(env.Stderr, "deleted group %s\n", command.Printable(args[0]))
				return nil
			})
		},
	})
}

func newGroupsAddMemberCommand(env Env, member *command.Member) *cobra.Command {
	return member.AddRetryFlag(&cobra.Command{
		Use: "add-member GROUP USER...", Short: "Add users to a group", Args: command.RequireArgs("GROUP", "USER", "..."),
		RunE: func(cmd *cobra.Command, args []string) error {
			return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
				for _, username := range args[1:] {
					if err := c.AddGroupMember(ctx, realm, args[0], username); err != nil {
						return explainGroupError("add "+username+" to group "+args[0], realm, err)
					}
					reportMembership(env, username, args[0])
				}
				return nil
			})
		},
	})
}

func reportMembership(env Env, username, group string) {
	fmt.Fprintf(env.Stderr, "%s is a member of %s\n", command.Printable(username), command.Printable(group))
}

func newGroupsRemoveMemberCommand(env Env, member *command.Member) *cobra.Command {
	return member.AddRetryFlag(&cobra.Command{
		Use: "remove-member GROUP USER...", Aliases: []string{"delete-member"}, Short: "Remove users from a group", Args: command.RequireArgs("GROUP", "USER", "..."),
		RunE: func(cmd *cobra.Command, args []string) error {
			return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
				for _, username := range args[1:] {
					if err := c.RemoveGroupMember(ctx, realm, args[0], username); err != nil {
						return explainGroupError("remove "+username+" from group "+args[0], realm, err)
					}
					fmt.Fprintf(env.Stderr, "%s is not a member of %s\n", command.Printable(username), command.Printable(args[0]))
				}
				return nil
			})
		},
	})
}

func addUserGroupFlag(cmd *cobra.Command) *[]string {
	return cmd.Flags().StringArray("group", nil, "add the user to the group with this `name`, and create the group if necessary; repeatable")
}

// checkGroupFlag returns a usage error if a value of --group is empty.
func checkGroupFlag(names []string) error {
	if slices.Contains(names, "") {
		return command.UsageErrorf("--group needs the name of a group")
	}
	return nil
}

// joinGroups adds an existing user to the named groups, and creates those that do not exist.
func joinGroups(ctx context.Context, env Env, c *client.Client, realm, username string, names []string) error {
	if len(names) == 0 {
		return nil
	}
	if _, err := c.User(ctx, realm, username); err != nil { // create no group for a mistyped user
		return reportUserChange(env, realm, "change", username, "", err)
	}
	if err := checkGroupFlag(names); err != nil {
		return err
	}
	joined, newGroups, err := users.JoinGroups(ctx, c, realm, username, names)
	if err != nil {
		return explainGroupError("change the groups of "+username, realm, err)
	}
	reportNewGroups(env, newGroups...)
	for _, name := range joined {
		reportMembership(env, username, name)
	}
	return nil
}

// exportGroups returns a realm's groups for a realm export. It returns none for a realm whose users
// are in an LDAP directory, and for a server that has no groups endpoint.
func exportGroups(ctx context.Context, c *client.Client, realm string) (all []realmdir.ExportedGroup, err error) {
	for g, err := range c.Groups(ctx, realm) {
		switch {
		case client.IsStatus(err, http.StatusConflict), client.IsStatus(err, http.StatusNotFound):
			return nil, nil
		case err != nil:
			return nil, fmt.Errorf("list groups of realm %s: %w", realm, err)
		case !g.Deleting && g.RenamingTo == "":
			all = append(all, realmdir.ExportedGroup{Name: g.Name, Description: g.Description, ID: g.StableID})
		}
	}
	return all, nil
}

// importGroups creates the groups of a realm export, and sets the descriptions of those that exist.
func importGroups(ctx context.Context, env Env, c *client.Client, realm string, all []realmdir.ExportedGroup) error {
	for _, g := range all {
		if _, _, err := c.PutGroup(ctx, realm, g.Name, wire.GroupFields{Description: &g.Description, StableID: g.ID}); err != nil {
			return fmt.Errorf("import group %q into realm %s: %w", g.Name, realm, err)
		}
		fmt.Fprintf(env.Stderr, "set group %s\n", command.Printable(g.Name))
	}
	return nil
}
