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
	"sojourn/cmd/internal/textfile"
	"sojourn/http/client"
	"sojourn/http/wire"
)

// userStatus is what an account may be.
const (
	active   = "Active"
	inactive = "Inactive"
)

func usersCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{Use: "users", Short: "Manage users"}
	member := command.AddRealm(env, cmd)
	return command.Group(
		cmd, usersAdd(env, member), usersList(env, member), usersStatus(env, member, "enable", active), usersStatus(env, member, "disable", inactive),
		usersPasswd(env, member), usersShow(env, member), usersSet(env, member), usersRemoveDevice(env, member),
		usersPromote(env, member), usersDemote(env, member), usersDelete(env, member), usersImport(env, member), usersExport(env, member),
	)
}

func usersAdd(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{Use: "add NAME (--password-stdin | --no-password)", Short: "Add a user", Args: command.Wants("NAME")}
	fs := cmd.Flags()
	stdin := passwordFlag(cmd)
	none := fs.Bool("no-password", false, "create the user without a password")
	admin := fs.Bool("admin", false, "make the user an administrator of the realm and its sub-realms; same as --role administrator")
	role := roleFlag(cmd, "")
	attributes := fs.StringArray("attribute", nil, "profile attribute as `name=value`, such as mail=bob@example.com; repeatable")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		who := wire.User{Name: args[0], Status: active, Attributes: map[string][]string{}}
		if *stdin == *none {
			return command.Misuse("pass either --password-stdin or --no-password")
		}
		for _, text := range *attributes {
			name, value, ok := strings.Cut(text, "=")
			if !ok || name == "" {
				return command.Misuse("--attribute: %q is not name=value: use the form mail=bob@example.com", text)
			}
			who.Attributes[name] = append(who.Attributes[name], value)
		}
		if *admin {
			*role = cmp.Or(*role, administrator)
		}
		if *admin && *role != administrator {
			return command.Misuse("--admin conflicts with --role %s: pass only one of them", *role)
		}
		if err := give(&who, *role); err != nil {
			return err
		}
		if *stdin {
			var err error
			if who.Password, err = readPassword(cmd.Context(), env); err != nil {
				return err
			}
		}
		return member.In(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
			err := c.CreateUser(ctx, realm, who)
			if client.IsStatus(err, http.StatusConflict) {
				err = fmt.Errorf("%w; to change an existing user, use \"sojourn users set\" or \"sojourn users passwd\"", err)
			}
			if err != nil {
				return fmt.Errorf("add %s to realm %s: %w", who.Name, realm, err)
			}
			fmt.Fprintf(env.Stderr, "added %s to realm %s\n", command.Printable(who.Name), realm)
			return nil
		})
	}
	return cmd
}

func passwordFlag(cmd *cobra.Command) *bool {
	return cmd.Flags().Bool("password-stdin", false, "read the password from standard input, or prompt for it on a terminal")
}

// readPassword reads one line: from the standard input, or unseen from a
// terminal.
func readPassword(ctx context.Context, env Env) (wire.Password, error) {
	if terminal := command.NewTerminal(env); terminal != nil {
		text, err := terminal.Hidden(ctx, "Password: ")
		if err != nil {
			return "", fmt.Errorf("read the password: %w", err)
		}
		return wire.Password(text), nil
	}
	line, err := bufio.NewReader(textfile.NewReader(io.LimitReader(env.Stdin, 64<<10))).ReadString('\n')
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

type user struct {
	Name        string              `json:"name"`
	Realm       string              `json:"realm"`
	Status      string              `json:"status"`
	Admin       bool                `json:"admin"`
	LockedUntil string              `json:"lockedUntil,omitempty"`
	Attributes  map[string][]string `json:"attributes,omitempty"`
	Role        string              `json:"role,omitempty"`
}

func shownUser(who wire.User) user {
	role := roleOf(who)
	return user{who.Name, who.Realm, who.Status, role == administrator, who.LockedUntil, who.Attributes, role}
}

func usersList(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "List the users of a realm", Args: command.Wants()}
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return member.In(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
			var all []user
			for who, err := range c.Users(ctx, realm) {
				if err != nil {
					return fmt.Errorf("list users of realm %s: %w", realm, err)
				}
				all = append(all, shownUser(who))
			}
			head := []string{"NAME", "STATUS", "ADMIN", "LOCKED UNTIL", "MAIL"}
			others := slices.ContainsFunc(all, func(u user) bool { return u.Role != "" && !u.Admin })
			if others { // a list of administrators alone says it all by ADMIN
				head = append(head, "ROLE")
			}
			return command.List(env, *asJSON, all, head, func(u user) []string {
				admin := ""
				if u.Admin {
					admin = "yes"
				}
				row := []string{u.Name, u.Status, admin, u.LockedUntil, strings.Join(u.Attributes["mail"], " ")}
				if others {
					row = append(row, u.Role)
				}
				return row
			})
		})
	}
	return cmd
}

func usersStatus(env Env, member *command.Member, verb, status string) *cobra.Command {
	short, alias := "Enable a user, and clear lockouts caused by wrong passwords or one-time codes", "unlock"
	if status == inactive {
		short, alias = "Disable a user, which blocks all logins", "lock"
	}
	return &cobra.Command{
		Use: verb + " NAME", Aliases: []string{alias}, Short: short, Args: command.Wants("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return changeUser(cmd.Context(), env, member, verb, wire.User{Name: args[0], Status: status}, "account is "+strings.ToLower(status))
		},
	}
}

func usersPasswd(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "passwd NAME --password-stdin", Aliases: []string{"password", "set-password", "reset-password"},
		Short: "Set a user's password and end the user's sessions", Args: command.Wants("NAME"),
		Long: `Set a user's password. Setting a password revokes the user's sessions and remember-me
cookies, unless you pass --keep-sessions.

With --must-change, the password is temporary: the user must choose a new one at the next
login. A temporary password works only in a journey that checks passwords with the Identity
Store Decision node. Other journeys reject the user.`,
	}
	stdin := passwordFlag(cmd)
	keep := cmd.Flags().Bool("keep-sessions", false, "do not end the user's sessions and remembered logins")
	change := cmd.Flags().Bool("must-change", false, "require the user to change the password at the next login")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !*stdin {
			return command.Misuse("pass --password-stdin: passwords are not accepted as arguments, which other users can see")
		}
		password, err := readPassword(cmd.Context(), env)
		if err != nil {
			return err
		}
		return member.In(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
			if *change {
				return changed(env, realm, "change", args[0], "temporary password set; the user must change it at the next login", c.SetTemporaryPassword(ctx, realm, args[0], password, *keep))
			}
			return changed(env, realm, "change", args[0], "password changed", c.SetPassword(ctx, realm, args[0], password, *keep))
		})
	}
	return cmd
}

// changeUser changes a user, and then says what became of who.
func changeUser(ctx context.Context, env Env, member *command.Member, verb string, who wire.User, became string) error {
	return member.In(ctx, func(ctx context.Context, c *client.Client, realm string) error {
		if was, err := c.User(ctx, realm, who.Name); err == nil && was.Status == who.Status && was.LockedUntil == "" && len(was.CodeLocks) == 0 {
			became += " (unchanged)"
		}
		_, err := c.UpdateUser(ctx, realm, who)
		return changed(env, realm, verb, who.Name, became, err)
	})
}

// changed says what became of a user who was to be changed.
func changed(env Env, realm, verb, name, became string, err error) error {
	if client.IsStatus(err, http.StatusNotFound) {
		return fmt.Errorf("there is no user %q in realm %s; check --realm, or list the users with \"sojourn users list\"", name, realm)
	}
	if err != nil {
		return fmt.Errorf("%s %s in realm %s: %w", verb, name, realm, err)
	}
	fmt.Fprintf(env.Stderr, "%s: %s\n", command.Printable(name), became)
	return nil
}

func usersDelete(env Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "delete NAME", Short: "Delete a user and end the user's sessions", Args: command.Wants("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return member.In(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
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
