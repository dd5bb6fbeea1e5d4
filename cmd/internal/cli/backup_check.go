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

// backupCheck is a command below "backup". Without a file its name is that of a file, to
// which take writes a backup.
func backupCheck(env Env, member *command.Member, take func(*cobra.Command, []string) error) *cobra.Command {
	cmd := &cobra.Command{
		Use: "check FILE", Short: "Verify a backup and summarize its contents",
		Long: `Verify that the backup in FILE ("-" for standard input) can be restored. A valid backup is
complete, can be decrypted with the cluster secret, and comes from a compatible release. No
server is contacted. The exit code is 0 for a valid backup. For an invalid backup, the exit
code is 1 and the reason is printed on standard error.

In the summary of the backup's contents, the column OTHERS counts journey nodes, scripts,
settings, email templates, webhooks and identity providers.

If you omit FILE, the word "check" is read as a file name, so "sojourn backup check" writes
a new backup to that file.`,
		Args: command.Wants("FILE..."),
	}
	asJSON := command.JSONFlag(cmd)
	maxAge := cmd.Flags().Duration("max-age", 0, "fail if the backup is older than this `duration`, such as 26h or 7d")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		switch {
		case len(args) == 0 && !*asJSON && *maxAge == 0:
			return take(cmd, []string{"check"})
		case len(args) != 1:
			return command.Misuse("pass exactly one FILE; usage: %s", cmd.UseLine())
		case cmd.Flags().Changed("data") || cmd.Flags().Changed("encryption-key"):
			return command.Misuse("--data and --encryption-key apply only to creating a backup: omit them")
		}
		found, err := checkBackup(env, member, args[0])
		if err != nil {
			return fmt.Errorf("check %s: %w", command.InputName(args[0]), err)
		}
		if err := found.tell(env, *asJSON); err != nil {
			return err
		}
		if at := found.notBefore(); *maxAge > 0 && time.Since(at) > *maxAge {
			return fmt.Errorf("check %s: the backup is valid but dates from %s, more than %s ago; check your backup schedule", command.InputName(args[0]), at.Format(time.DateTime+" MST"), *maxAge)
		}
		return nil
	}
	return cmd
}

// checkedBackup is what is told of a backup.
type checkedBackup struct {
	File  string `json:"file"`
	Bytes int64  `json:"bytes"`
	// Made and Release are missing where an earlier release made it. Latest is the time of the
	// newest document or session in it.
	Made    *time.Time `json:"made,omitempty"`
	Release string     `json:"release,omitempty"`
	Latest  time.Time  `json:"latest"`

	Users    int           `json:"users"`
	Journeys int           `json:"journeys"`
	Clients  int           `json:"clients"`
	Others   int           `json:"others"`
	Sessions int           `json:"sessions"`
	Realms   []backupRealm `json:"realms"`
}

type backupRealm struct {
	Realm    string `json:"realm"`
	Users    int    `json:"users"`
	Journeys int    `json:"journeys"`
	Clients  int    `json:"clients"`
	Others   int    `json:"others"`
	Sessions int    `json:"sessions"`
}

func checkBackup(env Env, member *command.Member, file string) (checkedBackup, error) {
	secret, err := member.Secret()
	if err != nil {
		return checkedBackup{}, err
	}
	from, size, err := command.OpenInput(env, file)
	if err != nil {
		return checkedBackup{}, err
	}
	defer from.Close() //nolint:errcheck // nothing was written
	line := command.NewProgress(env)
	defer line.Done()
	read := &command.Counter{Tell: func(n int64) {
		if size > 0 {
			line.Show("%d %%", 100*n/size)
		}
	}}
	contents, err := daemon.CheckBackup(io.TeeReader(from, read), secret)
	if err != nil {
		return checkedBackup{}, err
	}
	found := checkedBackup{File: file, Bytes: read.N, Release: contents.Release, Latest: contents.LatestWrite, Realms: []backupRealm{}}
	if !contents.Created.IsZero() {
		found.Made = &contents.Created
	}
	for _, r := range contents.Realms {
		found.Users += r.Users
		found.Journeys += r.Journeys
		found.Clients += r.Clients
		found.Others += r.Others
		found.Sessions += r.Sessions
		found.Realms = append(found.Realms, backupRealm{string(r.Realm), r.Users, r.Journeys, r.Clients, r.Others, r.Sessions})
	}
	return found, nil
}

// notBefore is when the backup was made, or a time before.
func (b checkedBackup) notBefore() time.Time {
	if b.Made != nil {
		return *b.Made
	}
	return b.Latest
}

func (b checkedBackup) tell(env Env, asJSON bool) error {
	if asJSON {
		return command.WriteJSON(env.Stdout, b)
	}
	if err := command.List(env, false, b.Realms, []string{"REALM", "USERS", "JOURNEYS", "CLIENTS", "OTHERS", "SESSIONS"}, func(r backupRealm) []string {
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
