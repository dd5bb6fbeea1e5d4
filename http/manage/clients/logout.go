package clients

import (
	"context"
	"time"

	"sojourn/http/client"
)

// WarnOfLogoutProblems returns a warning if the server refuses to call the client's back-channel logout
// URI, or if deliveries to it have failed. It ignores a lookup that fails.
func WarnOfLogoutProblems(ctx context.Context, c *client.Client, app Client) []Note {
	if app.BackchannelLogout == "" {
		return nil
	}
	status, err := c.LogoutStatus(ctx, app.Realm, app.ID)
	switch {
	case err != nil:
		return nil
	case status.Problem != "":
		return []Note{warningf("client %s gets no logout tokens, because %s", app.ID, status.Problem)}
	case len(status.Failures) == 0:
		return nil
	}
	warning := warningf("client %s has failed back-channel logouts, most recently for a logout at %s. To list them, run:", app.ID, status.Failures[0].EndedAt.Format(time.RFC3339))
	warning.Command = []string{"clients", "failed-logouts", app.ID, "--realm", app.Realm}
	return []Note{warning}
}
