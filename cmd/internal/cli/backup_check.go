package cli

import (
	"fmt"
	"io"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/daemon"
)

// newBackupCheckCommand returns the "backup check FILE" command, which verifies a backup and
// summarizes its contents. A bare "sojourn backup check" is instead read as "sojourn backup FILE",
// so it calls runBackup to write a new backup to a file named "check".
func newBackupCheckCommand(env Env, member *command.Member, runBackup func(*cobra.Command, []string) error) *cobra.Command {
	cmd := &cobra.Command{
		Use: "check FILE", Short: "Verify a backup and summarize its contents",
		Long: `Verify, without contacting a server, that the backup in FILE ("-" for standard input) can be
restored. It must be complete, decrypt with the cluster secret, and come from a compatible
release. If so, the exit code is 0. Otherwise it is 1, and the reason is printed on standard
error.

In the summary of the backup's contents, the column OTHERS counts journey nodes, scripts,
settings, email templates, webhooks and identity providers.

If you omit FILE, the word "check" is read as a file name, so "sojourn backup check" writes
a new backup to that file.`,
		Args: command.RequireArgs("FILE..."),
	}
	asJSON := command.JSONFlag(cmd)
	maxAge := cmd.Flags().Duration("max-age", 0, "fail if the backup is older than this `duration`, such as 26h or 7d")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		switch {
		case len(args) == 0 && !*asJSON && *maxAge == 0:
			return runBackup(cmd, []string{"check"})
		case len(args) != 1:
			return command.UsageErrorf("pass exactly one FILE; usage: %s", cmd.UseLine())
		case cmd.Flags().Changed("data") || cmd.Flags().Changed("encryption-key"):
			return command.UsageErrorf("--data and --encryption-key apply only to creating a backup: omit them")
		}
		summary, err := verifyBackup(env, member, args[0])
		if err != nil {
			return fmt.Errorf("check %s: %w", command.InputName(args[0]), err)
		}
		if err := summary.print(env, *asJSON); err != nil {
			return err
		}
		if at := summary.earliestCreationTime(); *maxAge > 0 && time.Since(at) > *maxAge {
			return fmt.Errorf("check %s: the backup is valid but dates from %s, more than %s ago; check your backup schedule", command.InputName(args[0]), at.Format(time.DateTime+" MST"), *maxAge)
		}
		return nil
	}
	return cmd
}

// backupSummary describes a valid backup. It is the output of "backup check".
type backupSummary struct {
	File  string `json:"file"`
	Bytes int64  `json:"bytes"`
	// Made is the backup's creation time, and Release is the version that created it. Backups from
	// earlier releases record neither. Latest is the time of the newest document or session in the
	// backup.
	Made    *time.Time `json:"made,omitempty"`
	Release string     `json:"release,omitempty"`
	Latest  time.Time  `json:"latest"`

	Users    int                 `json:"users"`
	Journeys int                 `json:"journeys"`
	Clients  int                 `json:"clients"`
	Others   int                 `json:"others"`
	Sessions int                 `json:"sessions"`
	Realms   []backupRealmCounts `json:"realms"`
}

// backupRealmCounts counts the objects of one realm in a backup.
type backupRealmCounts struct {
	Realm    string `json:"realm"`
	Users    int    `json:"users"`
	Journeys int    `json:"journeys"`
	Clients  int    `json:"clients"`
	Others   int    `json:"others"`
	Sessions int    `json:"sessions"`
}

// verifyBackup reads a whole backup file, verifies it with the cluster secret, and counts its
// contents. It does not contact a server.
func verifyBackup(env Env, member *command.Member, file string) (backupSummary, error) {
	secret, err := member.Secret()
	if err != nil {
		return backupSummary{}, err
	}
	input, size, err := command.OpenInput(env, file)
	if err != nil {
		return backupSummary{}, err
	}
	defer input.Close() //nolint:errcheck // the file is only read, so a failed Close loses no data
	progress := command.NewProgress(env)
	defer progress.Done()
	counter := &command.CountingWriter{OnWrite: func(n int64) {
		if size > 0 {
			progress.Show("%d %%", 100*n/size)
		}
	}}
	contents, err := daemon.CheckBackup(io.TeeReader(input, counter), secret)
	if err != nil {
		return backupSummary{}, err
	}
	summary := backupSummary{File: file, Bytes: counter.N, Release: contents.Release, Latest: contents.LatestWrite, Realms: []backupRealmCounts{}}
	if !contents.Created.IsZero() {
		summary.Made = &contents.Created
	}
	for _, r := range contents.Realms {
		summary.Users += r.Users
		summary.Journeys += r.Journeys
		summary.Clients += r.Clients
		summary.Others += r.Others
		summary.Sessions += r.Sessions
		summary.Realms = append(summary.Realms, backupRealmCounts{string(r.Realm), r.Users, r.Journeys, r.Clients, r.Others, r.Sessions})
	}
	return summary, nil
}

// earliestCreationTime returns the backup's creation time. If the backup does not record that time,
// the time of its newest entry is returned as a lower bound.
func (b backupSummary) earliestCreationTime() time.Time {
	if b.Made != nil {
		return *b.Made
	}
	return b.Latest
}

// print writes the backup summary to standard output, as JSON or as a table with one row per realm.
func (b backupSummary) print(env Env, asJSON bool) error {
	if asJSON {
		return command.WriteJSON(env.Stdout, b)
	}
	if err := command.WriteList(env, false, b.Realms, []string{"REALM", "USERS", "JOURNEYS", "CLIENTS", "OTHERS", "SESSIONS"}, func(r backupRealmCounts) []string {
		return []string{r.Realm, strconv.Itoa(r.Users), strconv.Itoa(r.Journeys), strconv.Itoa(r.Clients), strconv.Itoa(r.Others), strconv.Itoa(r.Sessions)}
	}); err != nil {
		return err
	}
	made := "made by an earlier release that recorded no time; its newest entry is from " + b.Latest.Format(time.DateTime+" MST")
	if b.Made != nil {
		made = fmt.Sprintf("made %s by release %s", b.Made.Format(time.DateTime+" MST"), command.Printable(b.Release))
	}
	_, err := fmt.Fprintf(env.Stdout, "%s is valid: %d bytes, %s\n", command.InputName(b.File), b.Bytes, made)
	return err
}
