package cli

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/wire"
)

func newGroupsCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{Use: "groups", Short: "Manage groups and their members"}
	member := command.AddRealmFlags(env, cmd)
	return command.Group(
		cmd, newGroupsAddCommand(env, member), newGroupsListCommand(env, member), newGroupsShowCommand(env, member), newGroupsSetCommand(env, member),
		newGroupsRenameCommand(env, member), newGroupsDeleteCommand(env, member), newGroupsAddMemberCommand(env, member), newGroupsRemoveMemberCommand(env, member),
	)
}

// groupRow is one group in the output of "groups list".
type groupRow struct {
	Name        string `json:"name"`
	ID          string `json:"id,omitempty"`
	Realm       string `json:"realm"`
	Description string `json:"description,omitempty"`
	Role        string `json:"role,omitempty"`
	MemberCount int    `json:"memberCount"`
	Deleting    bool   `json:"deleting,omitempty"`
	RenamingTo  string `json:"renamingTo,omitempty"`
}

func newGroupRow(g wire.Group) groupRow {
	return groupRow{g.Name, g.StableID, g.Realm, g.Description, g.Role, g.MemberCount, g.Deleting, g.RenamingTo}
}

// describe returns the group's description, or the unfinished deletion or rename if there is one.
func (g groupRow) describe() string {
	switch {
	case g.Deleting:
		return "(being deleted)"
	case g.RenamingTo != "":
		return "(being renamed to " + g.RenamingTo + ")"
	}
	return g.Description
}

func newGroupsListCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "List the groups of a realm", Args: command.RequireArgs()}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
			var all []groupRow
			for g, err := range c.Groups(ctx, realm) {
				if err != nil {
					return fmt.Errorf("list groups of realm %s: %w", realm, err)
				}
				all = append(all, newGroupRow(g))
			}
			return command.WriteList(env, *asJSON, all, []string{"NAME", "MEMBERS", "ROLE", "DESCRIPTION"}, func(g groupRow) []string {
				return []string{g.Name, strconv.Itoa(g.MemberCount), g.Role, g.describe()}
			})
		})
	}
	return member.AddRetryFlag(cmd)
}

// groupDetails is the output of "groups show".
type groupDetails struct {
	groupRow

	Members []groupMember `json:"members"`
}

type groupMember struct {
	Name      string   `json:"name"`
	Providers []string `json:"providers,omitempty"`
}

func newGroupsShowCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{Use: "show NAME", Short: "Show a group and list its members", Args: command.RequireArgs("NAME")}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
			g, err := c.Group(ctx, realm, args[0])
			if err != nil {
				return explainGroupError("show group "+args[0], realm, err)
			}
			details := groupDetails{newGroupRow(g), []groupMember{}}
			for m, err := range c.GroupMembers(ctx, realm, g.Name) {
				if err != nil {
					return explainGroupError("list the members of "+g.Name, realm, err)
				}
				details.Members = append(details.Members, groupMember{m.Username, m.Providers})
			}
			if *asJSON {
				return command.WriteJSON(env.Stdout, details)
			}
			return printGroupDetails(env, details)
		})
	}
	return member.AddRetryFlag(cmd)
}

// printGroupDetails prints a group as aligned name-value lines, followed by a table of the users in it.
func printGroupDetails(env Env, d groupDetails) error {
	t := tabwriter.NewWriter(env.Stdout, 0, 0, 2, ' ', 0)
	for _, line := range [][2]string{
		{"name", d.Name}, {"ID", d.ID}, {"realm", d.Realm}, {"description", d.describe()}, {"role", d.Role}, {"members", strconv.Itoa(d.MemberCount)},
	} {
		if line[1] != "" {
			fmt.Fprintf(t, "%s\t%s\n", line[0], command.Printable(line[1]))
		}
	}
	if err := t.Flush(); err != nil || len(d.Members) == 0 {
		return err
	}
	fmt.Fprintln(env.Stdout)
	return command.WriteList(env, false, d.Members, []string{"MEMBER", "FROM IDENTITY PROVIDER"}, func(m groupMember) []string {
		return []string{m.Name, strings.Join(m.Providers, ", ")}
	})
}

// explainGroupError adds the failed action and the realm to err, and advice if a name was not found.
func explainGroupError(action, realm string, err error) error {
	if client.IsStatus(err, http.StatusNotFound) {
		return fmt.Errorf("%s in realm %s: %w; check --realm, and the names in \"sojourn groups list\" and \"sojourn users list\"", action, realm, err)
	}
	return fmt.Errorf("%s in realm %s: %w", action, realm, err)
}
