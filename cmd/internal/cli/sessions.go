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

func newSessionsCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{Use: "sessions", Short: "List, end and watch sessions"}
	member := command.AddRealmFlags(env, cmd)
	return command.Group(cmd, newSessionsListCommand(env, member), newSessionsEndCommand(env, member), newSessionsWatchCommand(env, member))
}

type sessionRow struct {
	User         string    `json:"user"`
	Realm        string    `json:"realm"`
	Handle       string    `json:"handle"`
	LatestAccess time.Time `json:"latestAccess"`
	IdleEnd      time.Time `json:"idleEnd"`
	End          time.Time `json:"end"`
}

func newSessionsListCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list [--user NAME] [--handle HANDLE]", Short: "List the server-side sessions of a realm",
		Long: "List the server-side sessions of a realm. Each session has a handle, an identifier that\n" +
			"does not reveal the session token. Client-side sessions are not stored on the server and\n" +
			"cannot be listed, but the audit log records their handles.",
		Args: command.RequireArgs(),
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
			return command.UsageErrorf("--page-size and --limit must not be negative")
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			var all []sessionRow
			for s, err := range c.Sessions(ctx, realmPath, q) {
				if err != nil {
					return fmt.Errorf("list sessions: %w", err)
				}
				all = append(all, sessionRow{s.Username, s.Realm, s.Handle, s.LatestAccessTime, s.MaxIdleExpirationTime, s.MaxSessionExpirationTime})
				if len(all) == *limit {
					break
				}
			}
			header := []string{"USER", "REALM", "LATEST ACCESS", "IDLE END", "END", "HANDLE"}
			return command.WriteList(env, *asJSON, all, header, func(s sessionRow) []string {
				return []string{s.User, s.Realm, formatUTC(s.LatestAccess), formatUTC(s.IdleEnd), formatUTC(s.End), s.Handle}
			})
		})
	}
	return member.AddRetryFlag(cmd)
}

func formatUTC(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05Z") }

func newSessionsEndCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "end (--user NAME | HANDLE...)", Aliases: []string{"revoke", "delete", "remove"},
		Short: "End (revoke) sessions by user or by handle", Args: command.RequireArgs("HANDLE..."),
	}
	name := cmd.Flags().String("user", "", "end all sessions of the user with this `name`, including client-side sessions and remembered logins")
	asJSON := cmd.Flags().Bool("json", false, "print the result for each handle as JSON")
	cmd.RunE = func(cmd *cobra.Command, handles []string) error {
		if (*name == "") == (len(handles) == 0) {
			return command.UsageErrorf("pass either --user NAME or session handles; \"sojourn sessions list\" shows handles")
		}
		for _, handle := range handles {
			if _, err := session.Handle(handle).ID(); err != nil {
				return command.UsageErrorf("%q is not a session handle; to end a user's sessions, run \"sojourn sessions end --user %s\"", handle, handle)
			}
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) error {
			if *name != "" {
				return endUserSessions(ctx, env, c, realmPath, *name)
			}
			return endSessionsByHandle(ctx, env, c, realmPath, handles, *asJSON)
		})
	}
	return cmd
}

// endUserSessions revokes all sessions of a user. If the user had no server-side session, it
// returns an error, because the name may be mistyped. That error is omitted if the realm may use
// client-side sessions, which cannot be listed.
func endUserSessions(ctx context.Context, env Env, c *client.Client, realm, username string) error {
	sessions, err := c.SessionsOf(ctx, realm, username)
	if err != nil {
		return fmt.Errorf("list sessions of %s: %w", username, err)
	}
	if err := c.LogoutByUser(ctx, realm, username); err != nil {
		return fmt.Errorf("end sessions of %s: %w", username, err)
	}
	if len(sessions) > 0 {
		fmt.Fprintf(env.Stderr, "ended sessions of %s: %d\n", command.Printable(username), len(sessions))
		return nil
	}
	settings, err := c.SettingsInForce(ctx, realm)
	settingsForbidden := client.IsStatus(err, http.StatusForbidden) // the support role cannot read realm settings
	if err != nil && !settingsForbidden {
		return fmt.Errorf("read the settings of %s: %w", realm, err)
	}
	for _, s := range append(settings, wire.SettingInForce{}) {
		if settingsForbidden || s.Setting == "general.statelessSessionsEnabled" && string(s.Value) == "true" {
			fmt.Fprintf(env.Stderr, "ended sessions of %s: all client-side sessions, if there were any\n", command.Printable(username))
			return nil
		}
	}
	return fmt.Errorf("%q has no session in realm %s, so only remembered logins were revoked; check the name and --realm", username, realm)
}

// endSessionsByHandle revokes the sessions with the given handles. It returns an error if a session
// could not be revoked, or if no handle belongs to an active session. Client-side sessions cannot
// be looked up and are assumed to be active.
func endSessionsByHandle(ctx context.Context, env Env, c *client.Client, realm string, handles []string, asJSON bool) error {
	handles = slices.Compact(slices.Sorted(slices.Values(handles)))
	existing := 0
	for _, handle := range handles {
		_, clientSide := session.Handle(handle).Revocation()
		found, err := clientSide, error(nil)
		if !clientSide {
			found, err = sessionExists(ctx, c, realm, handle)
		}
		if err != nil {
			return fmt.Errorf("look for session %s: %w", handle, err)
		}
		if found {
			existing++
		}
	}
	results, err := c.LogoutByHandle(ctx, handles...)
	if err != nil {
		return fmt.Errorf("end %d sessions: %w", len(handles), err)
	}
	if asJSON {
		if err := command.WriteJSON(env.Stdout, results); err != nil {
			return err
		}
	}
	var notEnded []string
	for handle, ended := range results {
		if !ended {
			notEnded = append(notEnded, command.Printable(handle))
		}
	}
	switch {
	case len(notEnded) > 0:
		slices.Sort(notEnded)
		return fmt.Errorf("%d of %d sessions may still be valid; try again with these handles: %s", len(notEnded), len(results), strings.Join(notEnded, ", "))
	case existing == 0:
		return errors.New("no active session has any of these handles; \"sojourn sessions list\" shows the active sessions")
	}
	fmt.Fprintf(env.Stderr, "ended %d sessions\n", existing)
	return nil
}

// sessionExists reports whether a server-side session has the given handle. It searches firstRealm,
// and then all other realms if the caller may list them.
func sessionExists(ctx context.Context, c *client.Client, firstRealm, handle string) (bool, error) {
	others, err := c.Realms(ctx)
	if err != nil && !client.IsStatus(err, http.StatusForbidden) {
		return false, err
	}
	for _, realmPath := range append([]string{firstRealm}, others...) {
		for _, err := range c.Sessions(ctx, realmPath, client.SessionQuery{Handle: handle}) {
			return err == nil, err
		}
	}
	return false, nil
}

const watchReconnectDelay = time.Second

func newSessionsWatchCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "watch", Short: "Show sessions as they end", Args: command.RequireArgs(),
		Long: `Print a line whenever a session of the realm ends on any member, until you interrupt the
command. The line shows the time, reason, user, realm and session handle (identifier).
Changes to session properties are also shown if the realm's notifications.* settings enable
them.

If the connection is lost, the command reconnects and resumes where it stopped.`,
	}
	asJSON := cmd.Flags().Bool("json", false, "print JSON, one object on each line")
	count := cmd.Flags().Int("count", 0, "exit after this `number` of events; 0 means no limit")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *count < 0 {
			return command.UsageErrorf("--count must not be negative")
		}
		w := &sessionWatcher{env: env, asJSON: *asJSON, remaining: *count}
		return member.WithRealmClient(cmd.Context(), w.watch)
	}
	return cmd
}

// sessionWatcher holds the state of "sessions watch" across reconnections.
type sessionWatcher struct {
	env       Env
	asJSON    bool
	remaining int    // number of events to print before exiting; zero or less means no limit
	cursor    string // stream position of the last event, from which a new connection resumes
	connected bool   // true once the server has sent an event; only then are errors retried
}

var errCountReached = errors.New("reached --count")

// watch prints a realm's session events until ctx is canceled or --count is reached. It reconnects
// after a lost connection, but returns an error if the first connection fails or the server
// responds with a 4xx status.
func (w *sessionWatcher) watch(ctx context.Context, c *client.Client, realm string) error {
	for {
		err := w.streamChanges(ctx, c, realm)
		var apiErr *client.Error
		switch {
		case errors.Is(err, errCountReached):
			return nil
		case ctx.Err() != nil:
			return nil // an interrupt (Ctrl-C) is the normal way to stop watching
		case !w.connected, errors.As(err, &apiErr) && apiErr.Status < 500:
			return fmt.Errorf("watch sessions: %w", err)
		case !errors.Is(err, io.EOF):
			fmt.Fprintf(w.env.Stderr, "lost the connection: %v; reconnecting\n", err)
		}
		select {
		case <-time.After(watchReconnectDelay):
		case <-ctx.Done():
			return nil
		}
	}
}

// streamChanges opens one stream of a realm's session events and prints them, resuming after the
// last event that w has received. It returns errCountReached once it has printed the number of
// events that --count specifies.
func (w *sessionWatcher) streamChanges(ctx context.Context, c *client.Client, realm string) error {
	for change, err := range c.Changes(ctx, realm, w.cursor) {
		if err != nil {
			return err
		}
		w.connected = true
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
			w.cursor = change.Place
		}
		if err := w.printChange(change); err != nil {
			return err
		}
		if w.remaining--; w.remaining == 0 {
			return errCountReached
		}
	}
	return nil
}

type sessionChangeJSON struct {
	Kind string `json:"kind"`
	wire.SessionChange
}

func (w *sessionWatcher) printChange(change wire.SessionChange) error {
	if w.asJSON {
		enc := json.NewEncoder(w.env.Stdout)
		enc.SetEscapeHTML(false)
		return enc.Encode(sessionChangeJSON{change.Kind, change})
	}
	var at string
	if change.Time != nil {
		at = formatUTC(*change.Time)
	}
	what := change.Reason
	if change.Kind == wire.ChangeChanged {
		what = "changed " + strings.Join(change.Properties, ",")
	}
	line := strings.Join(dashIfEmpty(at, what, change.Username, change.Realm, change.Handle), "  ")
	_, err := fmt.Fprintln(w.env.Stdout, command.Printable(line))
	return err
}
