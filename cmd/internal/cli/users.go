package cli

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/manage/users"
	"sojourn/http/wire"
	"sojourn/internal/textencoding"
	"sojourn/internal/users/identity"
)

// Status values of users, OAuth clients and identity providers.
const (
	statusActive   = "Active"
	statusInactive = "Inactive"
)

func newUsersCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{Use: "users", Short: "Manage users"}
	member := command.AddRealmFlags(env, cmd)
	return command.Group(
		cmd, newUsersAddCommand(env, member), newUsersListCommand(env, member), newUsersStatusCommand(env, member, "enable", statusActive), newUsersStatusCommand(env, member, "disable", statusInactive),
		newUsersPasswdCommand(env, member), newUsersShowCommand(env, member), newUsersSetCommand(env, member), newUsersRenameCommand(env, member), newUsersDuplicatesCommand(env, member),
		newUsersRemoveDeviceCommand(env, member),
		newUsersPromoteCommand(env, member), newUsersDemoteCommand(env, member), newUsersDeleteCommand(env, member), newUsersImportCommand(env, member), newUsersExportCommand(env, member),
		newUsersInviteCommand(env, member), newUsersRevokeClientCommand(env, member), newUsersUnlinkCommand(env, member),
		newUsersTimelineCommand(env, member), newUsersCheckAccessCommand(env, member),
	)
}

func newUsersAddCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{Use: "add NAME (--password-stdin | --no-password)", Short: "Add a user", Args: command.RequireArgs("NAME")}
	fs := cmd.Flags()
	stdin := addPasswordStdinFlag(cmd)
	noPassword := fs.Bool("no-password", false, "create the user without a password")
	admin := fs.Bool("admin", false, "make the user an administrator of the realm and its sub-realms; same as --role administrator")
	role := addRoleFlag(cmd, "")
	attributes := fs.StringArray("attribute", nil, "profile attribute as `name=value`, such as givenName=Bob; repeatable")
	email, groups := addEmailFlags(cmd), addUserGroupFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		user := wire.User{Name: args[0], Status: statusActive, Attributes: map[string][]string{}}
		if *stdin == *noPassword {
			return command.UsageErrorf("pass either --password-stdin or --no-password")
		}
		if err := setNewAttributes(env, user.Attributes, *attributes, email); err != nil {
			return err
		}
		if *admin {
			*role = cmp.Or(*role, roleAdministrator)
		}
		if *admin && *role != roleAdministrator {
			return command.UsageErrorf("--admin conflicts with --role %s: pass only one of them", *role)
		}
		if err := setUserRole(&user, *role); err != nil {
			return err
		}
		if *stdin {
			var err error
			if user.Password, err = readPassword(cmd.Context(), env); err != nil {
				return err
			}
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
			if err := checkGroupFlag(*groups); err != nil {
				return err
			}
			newGroups, err := users.Add(ctx, c, realm, user, *groups)
			reportNewGroups(env, newGroups...)
			if client.IsStatus(err, http.StatusConflict) {
				err = fmt.Errorf("%w; to change an existing user, use \"sojourn users set\" or \"sojourn users passwd\"", err)
			}
			if err != nil {
				return fmt.Errorf("add %s to realm %s: %w", user.Name, realm, err)
			}
			fmt.Fprintf(env.Stderr, "added %s to realm %s\n", command.Printable(user.Name), realm)
			return nil
		})
	}
	return cmd
}

// setNewAttributes adds a new user's attributes from the flags --attribute, --email and --email-verified.
func setNewAttributes(env Env, attributes map[string][]string, pairs []string, email *emailFlags) error {
	addresses, err := email.assignments()
	if err != nil {
		return err
	}
	for _, pair := range slices.Concat(addresses, pairs) {
		name, value, ok := strings.Cut(pair, "=")
		if !ok || name == "" {
			return command.UsageErrorf("--attribute: %q is not name=value: use the form mail=bob@example.com", pair)
		}
		name = storedAttributeName(env, name)
		attributes[name] = append(attributes[name], value)
	}
	if !email.verified {
		attributes[identity.AttributeUnverifiedEmail] = attributes[identity.AttributeEmail]
	}
	return nil
}

func addPasswordStdinFlag(cmd *cobra.Command) *bool {
	return cmd.Flags().Bool("password-stdin", false, "read the password from standard input, or prompt for it on a terminal")
}

func errPasswordNeedsStdin() error {
	return command.UsageErrorf("pass --password-stdin: passwords are not accepted as arguments, which other users can see")
}

// readPassword prompts for a password without echo if there is a terminal, and otherwise reads the
// first line of standard input.
func readPassword(ctx context.Context, env Env) (wire.Password, error) {
	if terminal := command.NewTerminal(env); terminal != nil {
		password, err := terminal.ReadPassword(ctx, "Password: ")
		if err != nil {
			return "", fmt.Errorf("read the password: %w", err)
		}
		return wire.Password(password), nil
	}
	line, err := bufio.NewReader(textencoding.NewReader(io.LimitReader(env.Stdin, 64<<10))).ReadString('\n')
	if err != nil && !errors.Is(err, io.EOF) {
		return "", fmt.Errorf("read the password: %w", err)
	}
	line = strings.TrimRight(line, "\r\n")
	switch {
	case line == "":
		return "", errors.New("the first line of standard input is empty: put the password there")
	case strings.ContainsRune(line, utf8.RuneError):
		return "", errors.New("the password contains the replacement character U+FFFD, so it was damaged by an encoding conversion: pass it as UTF-8")
	}
	return wire.Password(line), nil
}

// userRow is one user in the output of "users list".
type userRow struct {
	Name        string              `json:"name"`
	Realm       string              `json:"realm"`
	Status      string              `json:"status"`
	Admin       bool                `json:"admin"`
	LockedUntil string              `json:"lockedUntil,omitempty"`
	Attributes  map[string][]string `json:"attributes,omitempty"`
	Role        string              `json:"role,omitempty"`
	// EmailVerified is nil if the user has no email address.
	EmailVerified *bool `json:"emailVerified,omitempty"`
}

func newUserRow(user wire.User) userRow {
	role := users.Role(user)
	return userRow{user.Name, user.Realm, user.Status, role == roleAdministrator, user.LockedUntil, user.Attributes, role, isEmailVerified(user)}
}

func newUsersListCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "List the users of a realm", Args: command.RequireArgs()}
	asJSON := command.JSONFlag(cmd)
	email := cmd.Flags().String("email", "", "list only the users with this email `ADDRESS`")
	search := cmd.Flags().String("search", "", "list only the users with a name or an email address that starts with this `TEXT`")
	only := cmd.Flags().String("only", "", "list only the users in this `STATE`: role, disabled, locked, invited, notInvited, secondFactor or noSecondFactor")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *email != "" && *search+*only != "" {
			return command.UsageErrorf("pass either --email or --search and --only")
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
			found := c.Users(ctx, realm)
			if *email != "" {
				found = c.UsersWithEmail(ctx, realm, *email)
			} else if *search+*only != "" {
				found = searchUsers(ctx, env, c, realm, client.UserQuery{Search: *search, Only: wire.UserSelection(*only)})
			}
			var all []userRow
			for user, err := range found {
				if err != nil {
					return fmt.Errorf("list users of realm %s: %w", realm, err)
				}
				all = append(all, newUserRow(user))
			}
			header := []string{"NAME", "STATUS", "ADMIN", "LOCKED UNTIL", "MAIL"}
			showRole := slices.ContainsFunc(all, func(u userRow) bool { return u.Role != "" && !u.Admin })
			if showRole { // the ROLE column is needed only for roles other than administrator
				header = append(header, "ROLE")
			}
			return command.WriteList(env, *asJSON, all, header, func(u userRow) []string {
				admin := ""
				if u.Admin {
					admin = "yes"
				}
				row := []string{u.Name, u.Status, admin, u.LockedUntil, strings.Join(u.Attributes["mail"], " ")}
				if showRole {
					row = append(row, u.Role)
				}
				return row
			})
		})
	}
	return member.AddRetryFlag(cmd)
}

// newUsersStatusCommand returns the "users enable" or "users disable" command. verb is the
// command's name, and status is the account status that it sets.
func newUsersStatusCommand(env Env, member *command.Member, verb, status string) *cobra.Command {
	short, alias := "Enable a user, and clear lockouts caused by wrong passwords or one-time codes", "unlock"
	if status == statusInactive {
		short, alias = "Disable a user, which blocks all logins", "lock"
	}
	return &cobra.Command{
		Use: verb + " NAME", Aliases: []string{alias}, Short: short, Args: command.RequireArgs("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return updateUserStatus(cmd.Context(), env, member, verb, wire.User{Name: args[0], Status: status}, "account is "+strings.ToLower(status))
		},
	}
}

func newUsersPasswdCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "passwd NAME --password-stdin", Aliases: []string{"password", "set-password", "reset-password"},
		Short: "Set a user's password and end the user's sessions", Args: command.RequireArgs("NAME"),
		Long: `Set a user's password. This revokes the user's sessions and remember-me cookies, unless you
pass --keep-sessions.

With --must-change, the password is temporary, and the user must choose a new one at the
next login. That works only in journeys that check passwords with the Identity Store
Decision node. Other journeys reject the user.`,
	}
	stdin := addPasswordStdinFlag(cmd)
	keepSessions := cmd.Flags().Bool("keep-sessions", false, "do not end the user's sessions and remembered logins")
	mustChange := cmd.Flags().Bool("must-change", false, "require the user to change the password at the next login")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !*stdin {
			return errPasswordNeedsStdin()
		}
		password, err := readPassword(cmd.Context(), env)
		if err != nil {
			return err
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
			if *mustChange {
				return reportUserChange(env, realm, "change", args[0], "temporary password set; the user must change it at the next login", c.SetTemporaryPassword(ctx, realm, args[0], password, *keepSessions))
			}
			return reportUserChange(env, realm, "change", args[0], "password changed", c.SetPassword(ctx, realm, args[0], password, *keepSessions))
		})
	}
	return cmd
}

// updateUserStatus sets an account's status to user.Status and prints successMessage. The message
// is marked "(unchanged)" if the account already had that status and was not locked.
func updateUserStatus(ctx context.Context, env Env, member *command.Member, verb string, user wire.User, successMessage string) error {
	return member.WithRealmClient(ctx, func(ctx context.Context, c *client.Client, realm string) error {
		if before, err := c.User(ctx, realm, user.Name); err == nil && before.Status == user.Status && before.LockedUntil == "" && len(before.CodeLocks) == 0 {
			successMessage += " (unchanged)"
		}
		_, err := c.UpdateUser(ctx, realm, user)
		return reportUserChange(env, realm, verb, user.Name, successMessage, err)
	})
}

// reportUserChange prints successMessage for the user if err, the result of a change, is nil.
// Otherwise it returns err with the action (verb), username and realm added, or a "no such user"
// error for a 404.
func reportUserChange(env Env, realm, verb, username, successMessage string, err error) error {
	if client.IsStatus(err, http.StatusNotFound) {
		return fmt.Errorf("there is no user %q in realm %s; check --realm, or list the users with \"sojourn users list\"", username, realm)
	}
	if err != nil {
		return fmt.Errorf("%s %s in realm %s: %w", verb, username, realm, err)
	}
	fmt.Fprintf(env.Stderr, "%s: %s\n", command.Printable(username), successMessage)
	return nil
}

func newUsersDeleteCommand(env Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "delete NAME", Short: "Delete a user and end the user's sessions", Args: command.RequireArgs("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
				err := c.DeleteUser(ctx, realm, args[0])
				if client.IsStatus(err, http.StatusNotFound) {
					return fmt.Errorf("delete %s in realm %s: %w: there is no such user; check --realm, or list the users with \"sojourn users list\"", args[0], realm, err)
				}
				if err != nil {
					return fmt.Errorf("delete %s in realm %s: %w", args[0], realm, err)
				}
				fmt.Fprintf(env.Stderr, "deleted %s\n", command.Printable(args[0]))
				return nil
			})
		},
	}
}
