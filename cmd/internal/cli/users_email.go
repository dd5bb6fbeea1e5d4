package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/doctor"
	"sojourn/http/client"
	"sojourn/http/manage/users"
	"sojourn/http/wire"
	"sojourn/internal/users/identity"
)

// emailFlags holds the flags --email and --email-verified of "users add" and "users set".
type emailFlags struct {
	cmd       *cobra.Command
	addresses []string
	verified  bool
}

func addEmailFlags(cmd *cobra.Command) *emailFlags {
	f := &emailFlags{cmd: cmd}
	cmd.Flags().StringArrayVar(&f.addresses, "email", nil, "email `ADDRESS`, with which the user can also log in; repeatable")
	cmd.Flags().BoolVar(&f.verified, "email-verified", true, "whether the user's email addresses count as verified")
	return f
}

// setsVerified reports whether --email-verified was passed.
func (f *emailFlags) setsVerified() bool { return f.cmd.Flags().Changed("email-verified") }

// assignments returns the addresses as ATTRIBUTE=VALUE arguments, or an error if one is malformed.
func (f *emailFlags) assignments() (args []string, err error) {
	for _, address := range f.addresses {
		if address, err = parseEmailFlag(address); err != nil {
			return nil, err
		}
		args = append(args, identity.AttributeEmail+"="+address)
	}
	return args, nil
}

// parseEmailFlag returns the trimmed value of --email, or a usage error if it is malformed.
func parseEmailFlag(address string) (string, error) {
	address, err := users.ParseEmail(address)
	if err != nil {
		return "", command.UsageErrorf("--email: %v", err)
	}
	return address, nil
}

// storedAttributeName returns the name of the user attribute that stores a commonly used name such as
// "email". It prints a note if the two names differ.
func storedAttributeName(env Env, name string) string {
	stored, _ := identity.StoredAttributeName(name)
	if stored != name {
		fmt.Fprintf(env.Stderr, "note: %s is stored as the attribute %s\n", command.Printable(name), stored)
	}
	return stored
}

// isEmailVerified reports whether the user's first email address is verified. It is nil for a user who
// has no address.
func isEmailVerified(user wire.User) *bool {
	addresses := user.Attributes[identity.AttributeEmail]
	if len(addresses) == 0 {
		return nil
	}
	return new(identity.Identity{Attributes: user.Attributes}.EmailVerified(addresses[0]))
}

func newUsersRenameCommand(env Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "rename NAME NEW_NAME", Short: "Change a user's name", Args: command.RequireArgs("NAME", "NEW_NAME"),
		Long: `Change a user's name. The user keeps the ID, password, second factors, groups and linked
identity providers. Renaming revokes the user's sessions, tokens and emailed links.

Applications that identify users by name see a different user afterward. These are
applications behind forward auth, and OAuth clients in a realm whose claim "sub" is the name.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
				user, err := c.RenameUser(ctx, realm, args[0], args[1])
				return reportUserChange(env, realm, "rename", args[0], "renamed to "+command.Printable(user.Name), err)
			})
		},
	}
}

func newUsersDuplicatesCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "duplicates", Short: "List email addresses that several users share", Args: command.RequireArgs(),
		Long: `List the email addresses that several users share, or that are another user's name. Users
who share an address must log in with their names. To resolve a duplicate, change one user's
address with "sojourn users set NAME --email ADDRESS".`,
	}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
			report, err := c.DuplicateEmails(ctx, realm)
			if err != nil {
				return fmt.Errorf("list duplicate email addresses of realm %s: %w", realm, err)
			}
			if report.Truncated {
				fmt.Fprintf(env.Stderr, "only %d addresses are listed: resolve them, then run the command again\n", len(report.Result))
			}
			return command.WriteList(env, *asJSON, report.Result, []string{"EMAIL", "USERS"}, func(d wire.DuplicateEmail) []string {
				return []string{d.Email, describeDuplicateUsers(d.Users)}
			})
		})
	}
	return cmd
}

// describeDuplicateUsers lists the users who share an address. It notes if a user is disabled, has not
// verified the address or has it only as a username.
func describeDuplicateUsers(users []wire.DuplicateUser) string {
	names := make([]string, len(users))
	for i, user := range users {
		switch names[i] = user.Name; {
		case user.NameOnly:
			names[i] += " (name)"
		case user.Unverified:
			names[i] += " (unverified)"
		case !user.Active:
			names[i] += " (inactive)"
		}
	}
	return strings.Join(names, ", ")
}

// findDuplicateEmails returns a warning for each of the realms that has duplicate email addresses. The
// realm client.Global stands for all realms.
func findDuplicateEmails(ctx context.Context, c *client.Client, realmPath string) (findings []doctor.Finding, err error) {
	realms := []string{realmPath}
	if realmPath == client.Global {
		if realms, err = c.Realms(ctx); err != nil {
			return nil, err
		}
	}
	for _, name := range realms {
		report, err := c.DuplicateEmails(ctx, name)
		if err != nil {
			return findings, err
		}
		if len(report.Result) > 0 {
			findings = append(findings, doctor.DuplicateEmails(name, len(report.Result), report.Truncated))
		}
	}
	return findings, nil
}

// warnOfDuplicateEmails prints the warnings of findDuplicateEmails. It prints no error if the lookup
// fails, because the settings were stored.
func warnOfDuplicateEmails(ctx context.Context, env Env, c *client.Client, realmPath string) {
	findings, _ := findDuplicateEmails(ctx, c, realmPath)
	for _, f := range findings {
		fmt.Fprintf(env.Stderr, "warning: %s; %s\n", f.Message, f.Remedy)
	}
}

// checkDuplicateEmails is the doctor check for duplicate email addresses. It reports no failure of its
// own, because the cluster check explains an unavailable server.
func checkDuplicateEmails(ctx context.Context, member command.Member) (findings []doctor.Finding) {
	_ = member.WithClient(ctx, func(ctx context.Context, c *client.Client) (err error) {
		findings, err = findDuplicateEmails(ctx, c, client.Global)
		return err
	})
	return findings
}
