package e2e

import (
	"context"
	"fmt"
	"net/http"
	"testing"

	"sojourn/http/client"
	"sojourn/http/wire"
)

// exerciseUserAdmin creates users with each kind of password hash that the previous release accepts. It then changes one
// user's password, logs the user out, and locks and unlocks the account. Each request goes to the next member, and
// a change at one member must apply at all.
func exerciseUserAdmin(t *testing.T, members []*client.Client, turn string) {
	t.Helper()
	lb := &roundRobin{clients: members} // a separate balancer, so that concurrent load does not make it skip members
	ask := func(what string, f func(ctx context.Context, c *client.Client) error) {
		t.Helper()
		if err := lb.tryMembers(t.Context(), f); err != nil {
			t.Errorf("%s: %s: %v", turn, what, err)
		}
	}
	lets := func(times int, name, password string, want bool) (token wire.TokenID) {
		t.Helper()
		for range times {
			ask("login of "+name, func(ctx context.Context, c *client.Client) error {
				reply, err := c.Start(ctx, client.Journey{Tree: "Login", Username: name, Password: wire.Password(password)})
				if err != nil && !client.IsStatus(err, http.StatusUnauthorized) {
					return err
				}
				if reply.Success != nil {
					token = reply.Success.TokenID
				}
				if in := reply.Success != nil; in != want {
					t.Errorf("%s: login of %s with password %q: succeeded=%t, want the opposite", turn, name, password, in)
				}
				return nil
			})
		}
		return token
	}
	const renewed = "another horse battery staple"
	for i := range members {
		for kind, hash := range hashes(t, cheapPassword) {
			name := fmt.Sprint(kind, i, turn)
			err := (&roundRobin{clients: members[i : i+1]}).tryMembers(t.Context(), func(ctx context.Context, c *client.Client) error {
				return c.CreateUser(ctx, "/", wire.User{Name: name, Hash: wire.Password(hash)})
			})
			if err != nil && !client.IsStatus(err, http.StatusConflict) { // a retried request gets 409
				t.Errorf("%s: creating a user at member %d: %v", turn, i, err)
				continue
			}
			lets(len(members), name, cheapPassword, true)
		}
	}
	name := "bcrypt0" + turn
	ask("a new password", func(ctx context.Context, c *client.Client) error {
		_, err := c.UpdateUser(ctx, "/", wire.User{Name: name, Password: renewed})
		return err
	})
	lets(len(members), name, cheapPassword, false)
	token := lets(len(members), name, renewed, true)
	ask("logout by name", func(ctx context.Context, c *client.Client) error { return c.LogoutByUser(ctx, "/", name) })
	if err := (&mixedVersionHistory{lb: lb}).validate(t.Context(), token, false); err != nil {
		t.Errorf("%s: after the logout by name: %v", turn, err)
	}
	const failures = 8
	locks := func(on bool) {
		t.Helper()
		ask("the rules for locks", func(ctx context.Context, c *client.Client) error {
			return c.PutSettings(ctx, "/", "authentication", fmt.Appendf(nil, `{"accountlockout":{"loginFailureLockoutMode":%t,"loginFailureCount":%d}}`, on, failures))
		})
	}
	locks(true)
	lets(failures, name, "a wrong password", false)
	lets(len(members), name, renewed, false)
	ask("the end of a lock", func(ctx context.Context, c *client.Client) error {
		_, err := c.UpdateUser(ctx, "/", wire.User{Name: name, Status: "Active"})
		return err
	})
	lets(len(members), name, renewed, true)
	locks(false)
}
