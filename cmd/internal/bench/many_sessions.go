package bench

import (
	"context"
	"errors"
	"fmt"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
)

// startHeld starts a member and has users log in until it keeps so many sessions.
func startHeld(ctx context.Context, program string, sessions int, line command.Progress) (*benchTarget, error) {
	t, err := startMembers(ctx, program, 1, false)
	if err != nil {
		return nil, err
	}
	err = t.operator().With(ctx, func(ctx context.Context, c *client.Client) error { return t.fill(ctx, c, sessions, line) })
	if err != nil {
		err = errors.Join(err, t.close())
		return nil, fmt.Errorf("fill a member with %d sessions: %w", sessions, err)
	}
	return t, nil
}

// fill gives each of a hundred users their part of the sessions.
func (t *benchTarget) fill(ctx context.Context, c *client.Client, sessions int, line command.Progress) error {
	const users, workers = 100, 64
	for i := range users {
		line.Show("creating %d sessions: %d %%", sessions, 100*i/users)
		user, err := importUser(ctx, c, "/", fmt.Sprintf("held-%d", i), LeastHash)
		if err != nil {
			return err
		}
		part := int64(sessions*(i+1)/users - sessions*i/users)
		if err := Do(ctx, ZeroPage("held", t.server, user), workers, part); err != nil {
			return err
		}
	}
	return nil
}
