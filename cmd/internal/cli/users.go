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
	cmd := &cobra.Command{Use: "users", Short: "Add, list, change, import and export users"}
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
	none := fs.Bool("no-password", false, "the user cannot log in with a password")
	admin := fs.Bool("admin", false, "the user may administer the realm and all below it, as with --role administrator")
	role := roleFlag(cmd, "")
	attributes := fs.StringArray("attribute", nil, "`name=value`, as in mail=bob@example.com; may be repeated")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		who := wire.User{Name: args[0], Status: active, Attributes: map[string][]string{}}
		if *stdin == *none {
			return command.Misuse("one of --password-stdin and --no-password is needed")
		}
		for _, text := range *attributes {
			name, value, ok := strings.Cut(text, "=")
			if !ok || name == "" {
				return command.Misuse("--attribute: %q is not name=value", text)
			}
			who.Attributes[name] = append(who.Attributes[name], value)
		}
		if *admin {
			*role = cmp.Or(*role, administrator)
		}
		if *admin && *role != administrator {
			return command.Misuse("--admin and --role %s exclude each other", *role)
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
			if err := c.CreateUser(ctx, realm, who); err != nil {
				return fmt.Errorf("add %s to realm %s: %w", who.Name, realm, err)
			}
			fmt.Fprintf(env.Stderr, "added %s to realm %s\n", command.Printable(who.Name), realm)
			return nil
		})
	}
	return cmd
}

func passwordFlag(cmd *cobra.Command) *bool {
	return cmd.Flags().Bool("password-stdin", false, "read the password from the standard input, or ask for it on a terminal")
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
		return "", errors.New("the standard input has no password on its first line")
	case strings.ContainsRune(line, utf8.RuneError):
		return "", errors.New("the password has lost a letter on its way here (U+FFFD stands in its place): nobody could type it")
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
	short := "Enable a user, and unlock the password and one-time codes"
	if status == inactive {
		short = "Keep a user from logging in"
	}
	return &cobra.Command{
		Use: verb + " NAME", Short: short, Args: command.Wants("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return changeUser(cmd.Context(), env, member, verb, wire.User{Name: args[0], Status: status}, "is "+strings.ToLower(status)+" now")
		},
	}
}

func usersPasswd(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "passwd NAME --password-stdin", Short: "Give a user another password and end the user's sessions", Args: command.Wants("NAME"),
		Long: `Give a user another password. It ends the user's sessions, and browsers that remember
the login ask for the password again.

With --must-change it is good for one login, at which the user chooses another one. The
journey asks for that if it checks passwords by the node Identity Store Decision; others
refuse the user.`,
	}
	stdin := passwordFlag(cmd)
	keep := cmd.Flags().Bool("keep-sessions", false, "leave the user's sessions and remembered logins as they are")
	change := cmd.Flags().Bool("must-change", false, "the user has to choose another one at the next login")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !*stdin {
			return command.Misuse("--password-stdin is needed; passwords are never arguments")
		}
		password, err := readPassword(cmd.Context(), env)
		if err != nil {
			return err
		}
		return member.In(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
			if *change {
				return changed(env, realm, "change", args[0], "has a new password, and must change it", c.SetTemporaryPassword(ctx, realm, args[0], password, *keep))
			}
			return changed(env, realm, "change", args[0], "has a new password", c.SetPassword(ctx, realm, args[0], password, *keep))
		})
	}
	return cmd
}

// changeUser changes a user, and then says what became of who.
func changeUser(ctx context.Context, env Env, member *command.Member, verb string, who wire.User, became string) error {
	return member.In(ctx, func(ctx context.Context, c *client.Client, realm string) error {
		if was, err := c.User(ctx, realm, who.Name); err == nil && was.Status == who.Status && was.LockedUntil == "" && len(was.CodeLocks) == 0 {
			became += ", as before"
		}
		_, err := c.UpdateUser(ctx, realm, who)
		return changed(env, realm, verb, who.Name, became, err)
	})
}

// changed says what became of a user who was to be changed.
func changed(env Env, realm, verb, name, became string, err error) error {
	if client.IsStatus(err, http.StatusNotFound) {
		return fmt.Errorf("there is no user %q in realm %s; \"sojourn users add\" makes one", name, realm)
	}
	if err != nil {
		return fmt.Errorf("%s %s in realm %s: %w", verb, name, realm, err)
	}
	fmt.Fprintf(env.Stderr, "%s: done, %s\n", command.Printable(name), became)
	return nil
}

func usersDelete(env Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "delete NAME", Short: "Remove a user and end the user's sessions", Args: command.Wants("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return member.In(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
				err := c.DeleteUser(ctx, realm, args[0])
				if client.IsStatus(err, http.StatusNotFound) {
					return fmt.Errorf("delete %s in realm %s: %w: there is no such user", args[0], realm, err)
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
