package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/daemon"
	"sojourn/http/client"
)

func newBackupCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "backup FILE", Short: "Back up the cluster while it is running",
		Long: `Back up the cluster's users, journeys, settings and sessions to FILE ("-" for standard
output). FILE is created only after the whole backup has been written. The backup is
encrypted with the cluster secret and cannot be restored without it.

With --keep N, FILE is a directory. The command writes sojourn-TIME.backup there, verifies
it, and then deletes all but the newest N backups with such a name.

With --data, the command reads the data directory of a stopped member, without changing
it, instead of contacting a server. It needs enough free space next to FILE for a copy of
that directory. To recover from a permanent loss of quorum, see "sojourn new-cluster".`,
		Args: command.RequireArgs("FILE"),
	}
	member := command.AddMemberFlags(env, cmd)
	dataDir := cmd.PersistentFlags().String("data", "", "back up the data `directory` of a stopped member")
	keyFile := cmd.PersistentFlags().String("encryption-key", "", "with --data: the member's encryption.keyFile `file`, if it uses one")
	keep := cmd.Flags().Int("keep", 0, "treat FILE as a directory, and retain this `number` of backups in it")
	backUp := func(ctx context.Context, file string) error {
		if *dataDir == "" {
			if *keyFile != "" {
				return command.UsageErrorf("--encryption-key requires --data")
			}
			return member.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
				if file == "-" {
					return writeBackup(ctx, env, file, c.Backup)
				}
				return member.Retry.Do(ctx, func() error { return writeBackup(ctx, env, file, c.Backup) }) // each attempt starts a new temporary file
			})
		}
		secret, err := member.Secret()
		if err != nil {
			return err
		}
		return writeBackup(ctx, env, file, func(ctx context.Context, w io.Writer) error {
			tempDir := ""
			if file != "-" {
				tempDir = filepath.Dir(file)
			}
			return daemon.BackupDataDir(ctx, *dataDir, secret, readVersion().Version, *keyFile, tempDir, w)
		})
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !cmd.Flags().Changed("keep") {
			return backUp(cmd.Context(), args[0])
		}
		return rotateBackups(env, args[0], *keep, time.Now(), func(file string) error {
			if err := backUp(cmd.Context(), file); err != nil {
				return err
			}
			if _, err := verifyBackup(env, member, file); err != nil {
				return errors.Join(fmt.Errorf("check %s: %w", file, err), os.Remove(file))
			}
			return nil
		})
	}
	cmd.AddCommand(newBackupCheckCommand(env, member, cmd.RunE))
	return member.AddRetryFlag(cmd)
}

// writeBackup calls write to produce a backup, and saves the backup in file. If file is "-", the
// backup goes to standard output.
func writeBackup(ctx context.Context, env Env, file string, write func(context.Context, io.Writer) error) error {
	if file == "-" {
		progress := command.NewProgress(env)
		defer progress.Done()
		return write(ctx, io.MultiWriter(env.Stdout, newProgressCounter(progress)))
	}
	command.WarnIfOverwriting(env, file)
	n, err := writeFileAtomically(ctx, env, write, file)
	if err != nil {
		return fmt.Errorf("back up: %w", err)
	}
	fmt.Fprintf(env.Stderr, "wrote the backup to %s (%d bytes)\n", file, n)
	return nil
}

// partialFileMarker follows the final name in the name of a file that is still being written.
const partialFileMarker = ".part-"

// writeFileAtomically calls write to fill a temporary file in the directory of path, syncs the file
// and renames it to path, so path never holds partial content. It shows a progress line and returns
// the number of bytes written.
func writeFileAtomically(ctx context.Context, env Env, write func(context.Context, io.Writer) error, path string) (size int64, err error) {
	f, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+partialFileMarker)
	if err != nil {
		return 0, fmt.Errorf("create file: %w", err)
	}
	defer func() {
		if err != nil {
			_ = f.Close()
			err = errors.Join(err, os.Remove(f.Name()))
		}
	}()
	progress := command.NewProgress(env)
	counter := newProgressCounter(progress)
	err = write(ctx, io.MultiWriter(f, counter))
	progress.Done()
	if err == nil {
		err = f.Sync()
	}
	if err == nil {
		err = f.Close()
	}
	if err == nil {
		err = os.Rename(f.Name(), path)
	}
	return counter.N, err
}

// newProgressCounter returns a writer that counts bytes and shows the total, in whole MiB, on the
// progress line.
func newProgressCounter(progress command.Progress) *command.CountingWriter {
	return &command.CountingWriter{OnWrite: func(n int64) { progress.Show("%s", config.Size(n>>20<<20)) }}
}
