package cli

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/daemon"
	"sojourn/http/client"
	"sojourn/http/wire"
)

func restoreCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "restore FILE --yes", Short: "Restore the cluster, a realm or a user from a backup", Args: command.Wants("FILE"),
		Long: `Replace all users, journeys, settings and sessions of the cluster with those in a backup.
Run a full restore against the raft leader; any other member responds by naming the leader.
If the backup is incomplete or was encrypted with another cluster secret, the restore
changes nothing. If a full restore is interrupted, the cluster is unavailable until you run
the restore again.

To restore a backup that was made with a different cluster secret, pass that secret with
--old-secret. After a restore with --old-secret, all users must log in again, with their
existing passwords.

With --realm, only that realm and its sub-realms are restored: their settings, journeys,
scripts, email templates, clients, and users with passwords and devices. Anything that was
added to the restored realms after the backup is deleted. If the restore deletes a user or
changes a user's password, that user's sessions end. Add --user to restore only one user.

You can restore a single realm through any member, and the cluster stays available
meanwhile. Without --yes, a realm restore is a dry run that shows what would change. If a
realm restore is interrupted, run it again.`,
	}
	member := command.AddMember(env, cmd)
	yes := cmd.Flags().Bool("yes", false, "confirm the restore")
	oldFile := cmd.Flags().String("old-secret", "", "`file` with the cluster secret that the backup was made with")
	realm := cmd.Flags().String("realm", "", "restore only the realm with this `path`, such as /alpha, and its sub-realms")
	user := cmd.Flags().String("user", "", "with --realm: restore only the user with this `name`")
	asJSON := cmd.Flags().Bool("json", false, "with --realm: print JSON")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if cmd.Flags().Changed("realm") {
			if *realm == "" || cmd.Flags().Changed("user") && *user == "" {
				return command.Misuse("--realm and --user must not be empty: pass a name")
			}
			return restoreRealm(cmd.Context(), env, member, args[0], *oldFile, *realm, *user, *yes, *asJSON)
		}
		if *user != "" || *asJSON {
			return command.Misuse("--user and --json require --realm")
		}
		if !*yes {
			return command.Misuse("this replaces all data in the cluster: pass --yes to confirm")
		}
		return member.With(cmd.Context(), func(ctx context.Context, c *client.Client) error {
			if all, err := c.Members(ctx); err == nil { // else the restore says what is wrong
				if err := leaderElsewhere(all, member.URL()); err != nil {
					return err
				}
			}
			if err := sendBackup(env, member, args[0], *oldFile, func(file io.Reader) error { return c.Restore(ctx, file) }); err != nil {
				return err
			}
			fmt.Fprintf(env.Stderr, "restored from %s\n", args[0])
			return nil
		})
	}
	return cmd
}

// sendBackup gives send a backup to read, under the secret of the member.
func sendBackup(env Env, member *command.Member, name, oldFile string, send func(io.Reader) error) error {
	from, size, err := command.OpenInput(env, name)
	if err != nil {
		return err
	}
	defer from.Close() //nolint:errcheck // nothing was written
	line := command.NewProgress(env)
	file := io.TeeReader(from, &command.Counter{Tell: func(n int64) {
		if size > 0 {
			line.Show("%d %%", 100*n/size)
		}
	}})
	if oldFile != "" {
		resealed, err := resealed(member, oldFile, file)
		if err != nil {
			return err
		}
		defer resealed.Close() //nolint:errcheck // it ends who writes
		file = resealed
	}
	err = send(file)
	line.Done()
	if err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	return nil
}

func restoreRealm(ctx context.Context, env Env, member *command.Member, file, oldFile, realm, user string, yes, asJSON bool) error {
	return member.With(ctx, func(ctx context.Context, c *client.Client) error {
		var found wire.RealmRestore
		err := sendBackup(env, member, file, oldFile, func(from io.Reader) (err error) {
			found, err = c.RestoreRealm(ctx, from, realm, user, yes)
			return err
		})
		switch {
		case client.IsStatus(err, http.StatusNotImplemented):
			return fmt.Errorf("%w: this member's release cannot restore a single realm: upgrade it, or select an upgraded member with --server", err)
		case err != nil:
			return err
		case asJSON:
			return command.WriteJSON(env.Stdout, found)
		}
		rows := []restoredRow{{"realms", found.Realms}, {"users", found.Users}, {"documents", found.Documents}}
		if err := command.List(env, false, rows, []string{"", "COME BACK", "CHANGE", "GO"}, func(r restoredRow) []string {
			return []string{r.what, strconv.Itoa(r.Back), strconv.Itoa(r.Changed), strconv.Itoa(r.Gone)}
		}); err != nil {
			return err
		}
		if found.Done {
			fmt.Fprintf(env.Stderr, "restored from %s\n", file)
		} else {
			fmt.Fprintln(env.Stderr, "dry run, nothing was changed: pass --yes to restore")
		}
		return nil
	})
}

type restoredRow struct {
	what string
	wire.Restored
}

// resealed is a backup that was made under the secret of a file, as one under the member's.
func resealed(member *command.Member, oldFile string, from io.Reader) (io.ReadCloser, error) {
	was, err := command.ReadSecret(oldFile, member.SecretShared)
	if err != nil {
		return nil, err
	}
	is, err := member.Secret()
	if err != nil {
		return nil, err
	}
	read, write := io.Pipe()
	go func() { write.CloseWithError(daemon.Reseal(write, from, was, is)) }()
	return read, nil
}

// leaderElsewhere says which member to ask in place of the one at asked, if another
// leads.
func leaderElsewhere(all []wire.ClusterMember, asked string) error {
	i := slices.IndexFunc(all, func(m wire.ClusterMember) bool { return m.Leader && !m.Self && m.HTTP != "" })
	if i < 0 {
		return nil
	}
	u, err := url.Parse(asked)
	if err != nil {
		return command.Misuse("--server: %w", err)
	}
	u.Host = all[i].HTTP
	return fmt.Errorf("restore: only the leader can restore a backup, and the leader is %s: run the command on its machine, or pass --server %s", called(all[i]), u)
}
