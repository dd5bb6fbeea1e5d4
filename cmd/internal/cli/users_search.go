package cli

import (
	"context"
	"fmt"
	"iter"

	"sojourn/http/client"
	"sojourn/http/manage/users"
	"sojourn/http/wire"
)

// searchUsers yields the users that "users list" finds with --search and --only. An error ends the sequence.
func searchUsers(ctx context.Context, env Env, c *client.Client, realm string, q client.UserQuery) iter.Seq2[wire.User, error] {
	return func(yield func(wire.User, error) bool) {
		for {
			page, err := users.Find(ctx, c, realm, q)
			if err != nil {
				yield(wire.User{}, err)
				return
			}
			if page.Limited && q.Cursor == "" {
				fmt.Fprintln(env.Stderr, "warning: the server has too many users to search by name, so only user names and complete email addresses were searched")
			}
			for _, user := range page.Users {
				if !yield(user, nil) {
					return
				}
			}
			if q.Cursor = page.Next; q.Cursor == "" {
				return
			}
		}
	}
}
