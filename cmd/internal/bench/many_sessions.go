package bench

import (
	"context"
	"errors"
	"fmt"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
)

// startMemberWithSessions starts a single member and logs users in until the member holds the given
// number of sessions.
func startMemberWithSessions(ctx context.Context, binary string, sessions int, progress command.Progress) (*benchTarget, error) {
	t, err := startMembers(ctx, binary, 1, false)
	if err != nil {
		return nil, err
	}
	err = t.operator().WithClient(ctx, func(ctx context.Context, c *client.Client) error { return t.createSessions(ctx, c, sessions, progress) })
	if err != nil {
		err = errors.Join(err, t.close())
		return nil, fmt.Errorf("fill a member with %d sessions: %w", sessions, err)
	}
	return t, nil
}

// createSessions imports 100 users and creates the given number of sessions, spread evenly over the
// users.
func (t *benchTarget) createSessions(ctx context.Context, c *client.Client, sessions int, progress command.Progress) error {
	const users, workers = 100, 64
	for i := range users {
		progress.Show("creating %d sessions: %d %%", sessions, 100*i/users)
		user, err := importUser(ctx, c, "/", fmt.Sprintf("held-%d", i), TrivialHash)
		if err != nil {
			return err
		}
		count := int64(sessions*(i+1)/users - sessions*i/users)
		if err := RunOperations(ctx, ZeroPageLoginSubject("held", t.server, user), workers, count); err != nil {
			return err
		}
	}
	return nil
}
