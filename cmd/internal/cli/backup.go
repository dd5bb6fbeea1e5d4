package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/daemon"
	"sojourn/http/client"
)

func backupCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "backup FILE", Short: "Back up the cluster while it is running",
		Long: `Back up the cluster's users, journeys, settings and sessions to FILE ("-" for standard
output). FILE is created only after the whole backup has been written. The backup is
encrypted with the cluster secret and cannot be restored without it.

With --data, the command reads the data directory of a stopped member instead of contacting
a server. Use --data for disaster recovery after a permanent loss of quorum, and restore the
backup into a new cluster. The data directory is not changed. With --data, the directory
that contains FILE needs enough free space for a copy of the data directory.`,
		Args: command.Wants("FILE"),
	}
	member := command.AddMember(env, cmd)
	data := cmd.PersistentFlags().String("data", "", "back up the data `directory` of a stopped member")
	keyFile := cmd.PersistentFlags().String("encryption-key", "", "with --data: the member's encryption.keyFile `file`, if it uses one")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *data == "" {
			if *keyFile != "" {
				return command.Misuse("--encryption-key requires --data")
			}
			return member.With(cmd.Context(), func(ctx context.Context, c *client.Client) error {
				return backup(ctx, env, args[0], c.Backup)
			})
		}
		secret, err := member.Secret()
		if err != nil {
			return err
		}
		return backup(cmd.Context(), env, args[0], func(ctx context.Context, to io.Writer) error {
			temp := ""
			if args[0] != "-" {
				temp = filepath.Dir(args[0])
			}
			return daemon.BackupFolder(ctx, *data, secret, readVersion().Version, *keyFile, temp, to)
		})
	}
	cmd.AddCommand(backupCheck(env, member, cmd.RunE))
	return cmd
}

// backup has take write a backup to a file, or to the standard output for "-".
func backup(ctx context.Context, env Env, file string, take func(context.Context, io.Writer) error) error {
	if file == "-" {
		line := command.NewProgress(env)
		defer line.Done()
		return take(ctx, io.MultiWriter(env.Stdout, counting(line)))
	}
	command.TellReplaced(env, file)
	n, err := backupTo(ctx, env, take, file)
	if err != nil {
		return fmt.Errorf("back up: %w", err)
	}
	fmt.Fprintf(env.Stderr, "wrote the backup to %s (%d bytes)\n", file, n)
	return nil
}

// backupTo writes beside path and renames at the end: what has the name is
// whole and on the disk.
func backupTo(ctx context.Context, env Env, take func(context.Context, io.Writer) error, path string) (n int64, err error) {
	f, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".part-")
	if err != nil {
		return 0, fmt.Errorf("create file: %w", err)
	}
	defer func() {
		if err != nil {
			_ = f.Close()
			err = errors.Join(err, os.Remove(f.Name()))
		}
	}()
	line := command.NewProgress(env)
	count := counting(line)
	err = take(ctx, io.MultiWriter(f, count))
	line.Done()
	if err == nil {
		err = f.Sync()
	}
	if err == nil {
		err = f.Close()
	}
	if err == nil {
		err = os.Rename(f.Name(), path)
	}
	return count.N, err
}

// counting shows how much was written to it.
func counting(line command.Progress) *command.Counter {
	return &command.Counter{Tell: func(n int64) { line.Show("%s", config.Size(n>>20<<20)) }}
}
