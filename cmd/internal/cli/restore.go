package cli

import (
	"context"
	"fmt"
	"io"
	"net/url"
	"os"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/daemon"
	"sojourn/http/client"
	"sojourn/http/wire"
)

func newRestoreCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "restore FILE --yes", Short: "Restore the cluster, a realm or a user from a backup", Args: command.RequireArgs("FILE"),
		Long: `Replace all users, journeys, settings and sessions of the cluster with those in a backup.
Run such a full restore against the raft leader; any other member responds by naming it. If
it is interrupted, the cluster is unavailable until you run it again. The command never
retries it by itself, because that could discard writes made in between.

Nothing is changed if the backup is incomplete or was encrypted with another cluster secret.
In the second case, pass that secret with --old-secret. All users must then log in again,
with their existing passwords.

With --realm, only that realm and its sub-realms are restored: their settings, journeys,
scripts, email templates, clients, and users with passwords and devices. Anything that was
added to them after the backup is deleted. Users who are deleted, or whose password changes,
lose their sessions. Add --user to restore only one user.

A realm restore works through any member, and the cluster stays available meanwhile. Without
--yes, it is a dry run that shows what would change. If it is interrupted, run it again.
When reading from a file, the command retries by itself.`,
	}
	member := command.AddMemberFlags(env, cmd)
	yes := cmd.Flags().Bool("yes", false, "confirm the restore")
	oldSecretFile := cmd.Flags().String("old-secret", "", "`file` with the cluster secret that the backup was made with")
	realm := cmd.Flags().String("realm", "", "restore only the realm with this `path`, such as /alpha, and its sub-realms")
	user := cmd.Flags().String("user", "", "with --realm: restore only the user with this `name`")
	asJSON := cmd.Flags().Bool("json", false, "with --realm: print JSON")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if cmd.Flags().Changed("realm") {
			if *realm == "" || cmd.Flags().Changed("user") && *user == "" {
				return command.UsageErrorf("--realm and --user must not be empty: pass a name")
			}
			return restoreRealm(cmd.Context(), env, member, args[0], *oldSecretFile, *realm, *user, *yes, *asJSON)
		}
		if *user != "" || *asJSON {
			return command.UsageErrorf("--user and --json require --realm")
		}
		if !*yes {
			return command.UsageErrorf("this replaces all data in the cluster: pass --yes to confirm")
		}
		return member.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
			if members, err := c.Members(ctx); err == nil { // if listing members fails, let the restore request report the error
				if err := requireLeader(members, member.URL()); err != nil {
					return err
				}
			}
			if err := sendBackup(env, member, args[0], *oldSecretFile, func(file io.Reader) error { return c.Restore(ctx, file) }); err != nil {
				return err
			}
			fmt.Fprintf(env.Stderr, "restored from %s\n", args[0])
			warnBelowBaseline(ctx, env, c, client.Global)
			return nil
		})
	}
	return member.AddRetryFlag(cmd)
}

// sendBackup opens backupFile and passes it to send while showing progress. If oldSecretFile is
// set, the backup is re-encrypted from that secret to the current cluster secret as it is read.
func sendBackup(env Env, member *command.Member, backupFile, oldSecretFile string, send func(io.Reader) error) error {
	input, size, err := command.OpenInput(env, backupFile)
	if err != nil {
		return err
	}
	defer input.Close() //nolint:errcheck // the file is only read, so a failed Close loses no data
	progress := command.NewProgress(env)
	reader := io.TeeReader(input, &command.CountingWriter{OnWrite: func(n int64) {
		if size > 0 {
			progress.Show("%d %%", 100*n/size)
		}
	}})
	if oldSecretFile != "" {
		reencrypted, err := reencryptBackup(member, oldSecretFile, reader)
		if err != nil {
			return err
		}
		defer reencrypted.Close() //nolint:errcheck // closing the pipe only stops the goroutine that writes to it
		reader = reencrypted
	}
	err = send(reader)
	progress.Done()
	if err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	return nil
}

// restoreRealm restores one realm, or one user if user is not empty, from a backup and prints the
// number of changes. If apply is false, it is a dry run.
func restoreRealm(ctx context.Context, env Env, member *command.Member, backupFile, oldSecretFile, realm, user string, apply, asJSON bool) error {
	return member.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
		var result wire.RealmRestore
		retry, attempts := member.Retry, 0
		if info, err := os.Stat(backupFile); backupFile == "-" || err != nil || !info.Mode().IsRegular() {
			retry = nil // a pipe cannot be read twice
		}
		err := retry.Do(ctx, func() error {
			attempts++
			return sendBackup(env, member, backupFile, oldSecretFile, func(input io.Reader) (err error) {
				result, err = c.RestoreRealm(ctx, input, realm, user, apply)
				return err
			})
		})
		if err == nil && apply && attempts > 1 {
			fmt.Fprintln(env.Stderr, "the counts omit changes that the interrupted attempts had already made")
		}
		if err == nil && apply && user == "" {
			warnBelowBaseline(ctx, env, c, realm)
		}
		switch {
		case err != nil:
			return err
		case asJSON:
			return command.WriteJSON(env.Stdout, result)
		}
		rows := []restoredRow{{"realms", result.Realms}, {"users", result.Users}, {"documents", result.Documents}}
		if err := command.WriteList(env, false, rows, []string{"", "COME BACK", "CHANGE", "GO"}, func(r restoredRow) []string {
			return []string{r.kind, strconv.Itoa(r.Back), strconv.Itoa(r.Changed), strconv.Itoa(r.Gone)}
		}); err != nil {
			return err
		}
		if result.Done {
			fmt.Fprintf(env.Stderr, "restored from %s\n", backupFile)
		} else {
			fmt.Fprintln(env.Stderr, "dry run, nothing was changed: pass --yes to restore")
		}
		return nil
	})
}

type restoredRow struct {
	kind string
	wire.Restored
}

// reencryptBackup returns a stream of the backup in input, decrypted with the secret in
// oldSecretFile and encrypted with the current cluster secret. The caller must close the stream.
func reencryptBackup(member *command.Member, oldSecretFile string, input io.Reader) (io.ReadCloser, error) {
	oldSecret, err := command.ReadSecret(oldSecretFile, member.SecretShared)
	if err != nil {
		return nil, err
	}
	currentSecret, err := member.Secret()
	if err != nil {
		return nil, err
	}
	pr, pw := io.Pipe()
	go func() { pw.CloseWithError(daemon.ReencryptBackup(pw, input, oldSecret, currentSecret)) }()
	return pr, nil
}

// requireLeader returns an error if a member other than the one at serverURL is the raft leader.
// The error gives the leader's URL, because only the leader can restore a full backup.
func requireLeader(members []wire.ClusterMember, serverURL string) error {
	i := slices.IndexFunc(members, func(m wire.ClusterMember) bool { return m.Leader && !m.Self && m.HTTP != "" })
	if i < 0 {
		return nil
	}
	u, err := url.Parse(serverURL)
	if err != nil {
		return command.UsageErrorf("--server: %w", err)
	}
	u.Host = members[i].HTTP
	return fmt.Errorf("restore: only the leader can restore a backup, and the leader is %s: run the command on its machine, or pass --server %s", formatMemberName(members[i]), u)
}
