package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"sojourn/cmd/internal/cli/command"
)

// rotatedBackupLayout is the time layout for the file names of "backup --keep". The names sort by
// time.
const rotatedBackupLayout = "sojourn-20060102T150405Z.backup"

// abandonedAfter is the age at which a partial backup file counts as left behind by a killed
// command.
const abandonedAfter = 24 * time.Hour

// rotateBackups calls the function write to create a timestamped backup file in dir. If that
// succeeds, it deletes the oldest backups there, so that the parameter keep gives the number that
// remain.
func rotateBackups(env Env, dir string, keep int, now time.Time, write func(file string) error) error {
	if keep < 1 {
		return command.UsageErrorf("--keep must be at least 1")
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return fmt.Errorf("%w; with --keep, pass an existing directory", err)
	}
	newest := now.UTC().Format(rotatedBackupLayout)
	if err := write(filepath.Join(dir, newest)); err != nil {
		return err
	}
	var earlier []string
	for _, entry := range entries {
		if entry.Type().IsRegular() && entry.Name() != newest {
			earlier = append(earlier, entry.Name())
		}
	}
	for _, name := range selectExpiredBackups(earlier, keep-1, now) {
		if err := os.Remove(filepath.Join(dir, name)); err != nil {
			return fmt.Errorf("delete an old backup: %w", err)
		}
		fmt.Fprintf(env.Stderr, "deleted %s\n", filepath.Join(dir, name))
	}
	return nil
}

// selectExpiredBackups returns the file names to delete when rotating backups: complete backups
// beyond the newest ones to retain, whose number is keep, and old partial files left by interrupted
// backups. names must be sorted. Files that are not backups are never selected.
func selectExpiredBackups(names []string, keep int, now time.Time) (expired []string) {
	for _, name := range slices.Backward(names) {
		final, _, partial := strings.Cut(name, partialFileMarker)
		created, err := time.Parse(rotatedBackupLayout, final)
		switch {
		case err != nil, partial && now.Sub(created) < abandonedAfter:
		case !partial && keep > 0:
			keep--
		default:
			expired = append(expired, name)
		}
	}
	return expired
}
