package cli

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/userfile"
)

func newUsersExportCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "export [FILE]", Short: "Export users with their password hashes",
		Long: `Export the users of a realm to FILE, or to standard output, in the format that
"sojourn users import" reads: one JSON object per line, sorted by name. The export contains
IDs, attributes, password hashes, statuses, roles, and devices with their secrets, but no
temporary lockouts or failure counters.

FILE is readable only by its owner. Protect it like a backup: the passwords work even if you
import it into a cluster with a different cluster secret.

With --csv, the command writes a CSV table of the attributes that you list, without secrets.
The CSV columns can include userName, inetUserStatus and entryUUID (the user's ID). You can
edit the table and import it with --overwrite. Multiple values are separated by ";", or are
written as a JSON list if that would be ambiguous. An attribute whose name means something
else to an import, such as "status", gets the heading "attributes.status".

If the realm's users are in an LDAP directory, the export contains no password hashes.`,
		Args: acceptOptionalFileArg,
	}
	withoutSecrets := cmd.Flags().Bool("without-secrets", false, "omit password hashes, devices and answers to security questions")
	columns := cmd.Flags().StringSlice("csv", nil, "write CSV with these comma-separated `attributes`")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
			e := &userExporter{omitted: map[string]int{}}
			write := e.writeJSONLines
			if len(*columns) > 0 {
				write = func(w io.Writer) error { return e.writeCSV(w, *columns) }
			}
			e.users = func(yield func(wire.User, error) bool) {
				c.ExportUsers(ctx, realm, !*withoutSecrets && len(*columns) == 0)(yield)
			}
			writeBuffered := func(_ context.Context, w io.Writer) error {
				buffered := bufio.NewWriterSize(w, 1<<16)
				if err := write(buffered); err != nil {
					return err
				}
				return buffered.Flush()
			}
			var err error
			if len(args) == 0 || args[0] == "-" {
				err = writeBuffered(ctx, env.Stdout)
			} else {
				command.WarnIfOverwriting(env, args[0])
				_, err = writeFileAtomically(ctx, env, writeBuffered, args[0])
			}
			if err != nil {
				return fmt.Errorf("export users: %w", err)
			}
			e.printSummary(env.Stderr)
			return nil
		})
	}
	return member.AddRetryFlag(cmd)
}

// userExporter writes a stream of users to an export file and counts them for the summary.
type userExporter struct {
	users   func(yield func(wire.User, error) bool)
	count   int
	omitted map[string]int // number of users per attribute that was omitted because an import would reject its name
}

// forEachUser calls write for each exported user and updates the counts for the summary. It stops
// at the first error.
func (e *userExporter) forEachUser(write func(wire.User) error) error {
	for u, err := range e.users {
		if err == nil {
			err = write(u)
		}
		if err != nil {
			return err
		}
		for _, name := range u.Left {
			e.omitted[name]++
		}
		e.count++
	}
	return nil
}

// writeJSONLines writes one JSON object per user to w, in the format that "users import" reads.
func (e *userExporter) writeJSONLines(w io.Writer) error {
	return e.forEachUser(func(u wire.User) error {
		return userfile.Write(w, identity.Identity{
			Name: u.Name, Attributes: u.Attributes, Hash: identity.Hash(u.Hash), Status: identity.Status(u.Status), Admin: u.Admin != nil && *u.Admin,
		})
	})
}

// writeCSV writes the users to w as CSV, with a header row and one column for each attribute in
// columns.
func (e *userExporter) writeCSV(w io.Writer, columns []string) error {
	table, err := userfile.NewTableWriter(w, columns)
	if err != nil {
		return err
	}
	if err := e.forEachUser(func(u wire.User) error {
		return table.Write(identity.Identity{Name: u.Name, Attributes: u.Attributes, Status: identity.Status(u.Status)})
	}); err != nil {
		return err
	}
	return table.Flush()
}

// printSummary writes the number of exported users to w, and lists the attributes that were
// omitted.
func (e *userExporter) printSummary(w io.Writer) {
	fmt.Fprintf(w, "%d users\n", e.count)
	names := make([]string, 0, len(e.omitted))
	for name := range e.omitted {
		names = append(names, name)
	}
	slices.Sort(names)
	for _, name := range names {
		fmt.Fprintf(w, "omitted the attribute %s of %d users, because an import would reject its name\n", command.Printable(name), e.omitted[name])
	}
}
