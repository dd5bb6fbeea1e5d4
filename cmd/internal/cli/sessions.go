package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/cts/session"
	"sojourn/http/client"
	"sojourn/http/wire"
)

func sessionsCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{Use: "sessions", Short: "List, end and watch sessions"}
	member := command.AddRealm(env, cmd)
	return command.Group(cmd, sessionsList(env, member), sessionsEnd(env, member), sessionsWatch(env, member))
}

type sessionRow struct {
	User         string    `json:"user"`
	Realm        string    `json:"realm"`
	Handle       string    `json:"handle"`
	LatestAccess time.Time `json:"latestAccess"`
	IdleEnd      time.Time `json:"idleEnd"`
	End          time.Time `json:"end"`
}

func sessionsList(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list [--user NAME] [--handle HANDLE]", Short: "List the server-side sessions of a realm",
		Long: "List the server-side sessions of a realm. Each session has a handle, an identifier that\n" +
			"does not reveal the session token. Client-side sessions are not stored on the server and\n" +
			"cannot be listed, but the audit log records their handles.",
		Args: command.Wants(),
	}
	var q client.SessionQuery
	fs := cmd.Flags()
	fs.StringVar(&q.Username, "user", "", "only sessions of the user with this `name`")
	fs.StringVar(&q.Handle, "handle", "", "only the session with this `handle`")
	fs.IntVar(&q.PageSize, "page-size", 0, "`number` of sessions to fetch per request (default: the server's limit)")
	limit := fs.Int("limit", 0, "maximum `number` of sessions to list; 0 lists all")
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if q.PageSize < 0 || *limit < 0 {
			return command.Misuse("--page-size and --limit must not be negative")
		}
		return member.In(cmd.Context(), func(ctx context.Context, c *client.Client, in string) error {
			var all []sessionRow
			for s, err := range c.Sessions(ctx, in, q) {
				if err != nil {
					return fmt.Errorf("list sessions: %w", err)
				}
				all = append(all, sessionRow{s.Username, s.Realm, s.Handle, s.LatestAccessTime, s.MaxIdleExpirationTime, s.MaxSessionExpirationTime})
				if len(all) == *limit {
					break
				}
			}
			head := []string{"USER", "REALM", "LATEST ACCESS", "IDLE END", "END", "HANDLE"}
			return command.List(env, *asJSON, all, head, func(s sessionRow) []string {
				return []string{s.User, s.Realm, stamp(s.LatestAccess), stamp(s.IdleEnd), stamp(s.End), s.Handle}
			})
		})
	}
	return cmd
}

func stamp(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05Z") }

func sessionsEnd(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "end (--user NAME | HANDLE...)", Aliases: []string{"revoke", "delete", "remove"},
		Short: "End (revoke) sessions by user or by handle", Args: command.Wants("HANDLE..."),
	}
	name := cmd.Flags().String("user", "", "end all sessions of the user with this `name`, including client-side sessions and remembered logins")
	asJSON := cmd.Flags().Bool("json", false, "print the result for each handle as JSON")
	cmd.RunE = func(cmd *cobra.Command, handles []string) error {
		if (*name == "") == (len(handles) == 0) {
			return command.Misuse("pass either --user NAME or session handles; \"sojourn sessions list\" shows handles")
		}
		for _, handle := range handles {
			if _, err := session.Handle(handle).ID(); err != nil {
				return command.Misuse("%q is not a session handle; to end a user's sessions, run \"sojourn sessions end --user %s\"", handle, handle)
			}
		}
		return member.In(cmd.Context(), func(ctx context.Context, c *client.Client, in string) error {
			if *name != "" {
				return endSessionsOf(ctx, env, c, in, *name)
			}
			return endHandles(ctx, env, c, in, handles, *asJSON)
		})
	}
	return cmd
}

// endSessionsOf ends the sessions of a user. That none was listed is an error, unless the
// realm has clients keep them: those are in no list.
func endSessionsOf(ctx context.Context, env Env, c *client.Client, realm, name string) error {
	listed, err := c.SessionsOf(ctx, realm, name)
	if err != nil {
		return fmt.Errorf("list sessions of %s: %w", name, err)
	}
	if err := c.LogoutByUser(ctx, realm, name); err != nil {
		return fmt.Errorf("end sessions of %s: %w", name, err)
	}
	if len(listed) > 0 {
		fmt.Fprintf(env.Stderr, "ended sessions of %s: %d\n", command.Printable(name), len(listed))
		return nil
	}
	settings, err := c.SettingsInForce(ctx, realm)
	hidden := client.IsStatus(err, http.StatusForbidden) // from support
	if err != nil && !hidden {
		return fmt.Errorf("read the settings of %s: %w", realm, err)
	}
	for _, s := range append(settings, wire.SettingInForce{}) {
		if hidden || s.Setting == "general.statelessSessionsEnabled" && string(s.Value) == "true" {
			fmt.Fprintf(env.Stderr, "ended sessions of %s: all client-side sessions, if there were any\n", command.Printable(name))
			return nil
		}
	}
	return fmt.Errorf("%q has no session in realm %s, so only remembered logins were revoked; check the name and --realm", name, realm)
}

// endHandles ends the sessions that handles name. That they name none is an
// error; of those that their holders keep, nobody knows.
func endHandles(ctx context.Context, env Env, c *client.Client, realm string, handles []string, asJSON bool) error {
	handles = slices.Compact(slices.Sorted(slices.Values(handles)))
	there := 0
	for _, handle := range handles {
		_, clientSide := session.Handle(handle).Revocation()
		found, err := clientSide, error(nil)
		if !clientSide {
			found, err = listed(ctx, c, realm, handle)
		}
		if err != nil {
			return fmt.Errorf("look for session %s: %w", handle, err)
		}
		if found {
			there++
		}
	}
	gone, err := c.LogoutByHandle(ctx, handles...)
	if err != nil {
		return fmt.Errorf("end %d sessions: %w", len(handles), err)
	}
	if asJSON {
		if err := command.WriteJSON(env.Stdout, gone); err != nil {
			return err
		}
	}
	var left []string
	for handle, ended := range gone {
		if !ended {
			left = append(left, command.Printable(handle))
		}
	}
	switch {
	case len(left) > 0:
		slices.Sort(left)
		return fmt.Errorf("%d of %d sessions may still be valid; try again with these handles: %s", len(left), len(gone), strings.Join(left, ", "))
	case there == 0:
		return errors.New("no active session has any of these handles; \"sojourn sessions list\" shows the active sessions")
	}
	fmt.Fprintf(env.Stderr, "ended %d sessions\n", there)
	return nil
}

// listed reports whether the token store has the session of a handle, in the realm
// first, else in any that the caller may see.
func listed(ctx context.Context, c *client.Client, realm, handle string) (bool, error) {
	others, err := c.Realms(ctx)
	if err != nil && !client.IsStatus(err, http.StatusForbidden) {
		return false, err
	}
	for _, in := range append([]string{realm}, others...) {
		for _, err := range c.Sessions(ctx, in, client.SessionQuery{Handle: handle}) {
			return err == nil, err
		}
	}
	return false, nil
}

const watchPause = time.Second

func sessionsWatch(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "watch", Short: "Show sessions as they end", Args: command.Wants(),
		Long: `Print a line whenever a session of the realm ends on any member, until you interrupt the
command. Each line shows when and why a session ended, and the session's user, realm and
handle (identifier). Changes to session properties are also shown if the realm's
notifications.* settings enable them.

If the connection is lost, the command reconnects and resumes where it stopped.`,
	}
	asJSON := cmd.Flags().Bool("json", false, "print JSON, one object on each line")
	count := cmd.Flags().Int("count", 0, "exit after this `number` of events; 0 means no limit")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *count < 0 {
			return command.Misuse("--count must not be negative")
		}
		w := &watcher{env: env, asJSON: *asJSON, left: *count}
		return member.In(cmd.Context(), w.watch)
	}
	return cmd
}

type watcher struct {
	env    Env
	asJSON bool
	left   int    // changes to come before it ends; 0 and less: no end
	after  string // the place of the last one
	heard  bool   // the member has been heard once
}

var errWatched = errors.New("reached --count")

func (w *watcher) watch(ctx context.Context, c *client.Client, realm string) error {
	for {
		err := w.stream(ctx, c, realm)
		var refused *client.Error
		switch {
		case errors.Is(err, errWatched):
			return nil
		case ctx.Err() != nil:
			return nil // interrupted, as is usual
		case !w.heard, errors.As(err, &refused) && refused.Status < 500:
			return fmt.Errorf("watch sessions: %w", err)
		case !errors.Is(err, io.EOF):
			fmt.Fprintf(w.env.Stderr, "lost the connection: %v; reconnecting\n", err)
		}
		select {
		case <-time.After(watchPause):
		case <-ctx.Done():
			return nil
		}
	}
}

func (w *watcher) stream(ctx context.Context, c *client.Client, realm string) error {
	for change, err := range c.Changes(ctx, realm, w.after) {
		if err != nil {
			return err
		}
		w.heard = true
		switch change.Kind {
		case wire.ChangeOpen:
			continue
		case wire.ChangeMissed:
			fmt.Fprintln(w.env.Stderr, "some events were missed: \"sojourn sessions list\" shows the current sessions")
			continue
		case wire.ChangeOver:
			fmt.Fprintf(w.env.Stderr, "the server closed the stream: %s\n", command.Printable(change.Reason))
			continue
		}
		if change.Place != "" {
			w.after = change.Place
		}
		if err := w.print(change); err != nil {
			return err
		}
		if w.left--; w.left == 0 {
			return errWatched
		}
	}
	return nil
}

type shownChange struct {
	Kind string `json:"kind"`
	wire.SessionChange
}

func (w *watcher) print(c wire.SessionChange) error {
	if w.asJSON {
		enc := json.NewEncoder(w.env.Stdout)
		enc.SetEscapeHTML(false)
		return enc.Encode(shownChange{c.Kind, c})
	}
	var at string
	if c.Time != nil {
		at = stamp(*c.Time)
	}
	what := c.Reason
	if c.Kind == wire.ChangeChanged {
		what = "changed " + strings.Join(c.Properties, ",")
	}
	line := strings.Join(known(at, what, c.Username, c.Realm, c.Handle), "  ")
	_, err := fmt.Fprintln(w.env.Stdout, command.Printable(line))
	return err
}
