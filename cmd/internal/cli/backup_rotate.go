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

// rotateBackups calls write to create a backup in dir. Only if that succeeds, it deletes the oldest
// backups until keep remain.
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

// selectExpiredBackups returns the backups in names except for the newest keep, and the abandoned
// partial files. names must be sorted. Other files are never selected.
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
