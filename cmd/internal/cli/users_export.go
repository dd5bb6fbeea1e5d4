package cli

import (
	"bufio"
	"context"
	"encoding/csv"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/userfile"
)

func usersExport(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "export [FILE]", Short: "Export users with their password hashes",
		Long: `Export the users of a realm to FILE, or to standard output, in the format that "sojourn
users import" reads: one JSON object per line, sorted by name. The export contains IDs,
attributes, password hashes, statuses, roles, and devices with their secrets. The export
does not contain temporary lockouts or failure counters.

Protect FILE like a backup. The export file is readable only by its owner. You can import
the exported users into a cluster with a different cluster secret, and the passwords still
work.

With --csv, the command writes a CSV table of the attributes that you list, without secrets.
Multiple values are separated by ";". The CSV columns can include userName, inetUserStatus
and entryUUID (the user's ID).

If the realm's users are in an LDAP directory, the export contains no password hashes.`,
		Args: wantsOptionalFile,
	}
	plain := cmd.Flags().Bool("without-secrets", false, "omit password hashes, devices and answers to security questions")
	columns := cmd.Flags().StringSlice("csv", nil, "write CSV with these comma-separated `attributes`")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return member.In(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
			e := &exporting{left: map[string]int{}}
			write := e.lines
			if len(*columns) > 0 {
				write = func(to io.Writer) error { return e.table(to, *columns) }
			}
			e.users = func(yield func(wire.User, error) bool) {
				c.ExportUsers(ctx, realm, !*plain && len(*columns) == 0)(yield)
			}
			take := func(_ context.Context, to io.Writer) error {
				buffered := bufio.NewWriterSize(to, 1<<16)
				if err := write(buffered); err != nil {
					return err
				}
				return buffered.Flush()
			}
			var err error
			if len(args) == 0 || args[0] == "-" {
				err = take(ctx, env.Stdout)
			} else {
				command.TellReplaced(env, args[0])
				_, err = backupTo(ctx, env, take, args[0])
			}
			if err != nil {
				return fmt.Errorf("export users: %w", err)
			}
			e.tell(env.Stderr)
			return nil
		})
	}
	return cmd
}

// exporting are users on their way into a file.
type exporting struct {
	users func(yield func(wire.User, error) bool)
	n     int
	left  map[string]int // names of attributes that cannot be imported, and of how many users
}

func (e *exporting) each(write func(wire.User) error) error {
	for u, err := range e.users {
		if err == nil {
			err = write(u)
		}
		if err != nil {
			return err
		}
		for _, name := range u.Left {
			e.left[name]++
		}
		e.n++
	}
	return nil
}

// lines writes users as package userfile does.
func (e *exporting) lines(to io.Writer) error {
	return e.each(func(u wire.User) error {
		return userfile.Write(to, identity.Identity{
			Name: u.Name, Attributes: u.Attributes, Hash: identity.Hash(u.Hash), Status: identity.Status(u.Status), Admin: u.Admin != nil && *u.Admin,
		})
	})
}

// table writes users for a spreadsheet.
func (e *exporting) table(to io.Writer, columns []string) error {
	rows := csv.NewWriter(to)
	if err := rows.Write(columns); err != nil {
		return err
	}
	if err := e.each(func(u wire.User) error {
		cells := make([]string, len(columns))
		for i, name := range columns {
			cells[i] = cellOf(u, name)
		}
		return rows.Write(cells)
	}); err != nil {
		return err
	}
	rows.Flush()
	return rows.Error()
}

// cellOf is what a table says of a user. People choose their own names, and a spreadsheet takes
// what begins in certain ways for a formula.
func cellOf(u wire.User, column string) string {
	var text string
	switch {
	case strings.EqualFold(column, "username"):
		text = u.Name
	case strings.EqualFold(column, "inetUserStatus"):
		text = u.Status
	default:
		for name, values := range u.Attributes {
			if strings.EqualFold(name, column) {
				text = strings.Join(values, ";")
			}
		}
	}
	isNumber := !strings.ContainsFunc(text, func(r rune) bool { return !strings.ContainsRune("+-0123456789 ()/.", r) })
	if strings.HasPrefix(text, "=") || strings.HasPrefix(text, "@") || strings.ContainsAny(text[:min(1, len(text))], "+-\t\r") && !isNumber {
		return "'" + text
	}
	return text
}

// tell says how many there were, and what is missing of them.
func (e *exporting) tell(to io.Writer) {
	fmt.Fprintf(to, "%d users\n", e.n)
	names := make([]string, 0, len(e.left))
	for name := range e.left {
		names = append(names, name)
	}
	slices.Sort(names)
	for _, name := range names {
		fmt.Fprintf(to, "omitted the attribute %s of %d users, because an import would reject its name\n", command.Printable(name), e.left[name])
	}
}
