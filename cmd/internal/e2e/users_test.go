package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/crypto/bcrypt"
	"golang.org/x/sync/errgroup"

	"sojourn/http/client"
	"sojourn/http/wire"
)

// cheapPassword is the password of imported users.
const cheapPassword = "correct horse battery staple"

// importUsers imports the users name0, name1 and so on, with a password hash that takes about a millisecond, so
// that tests can run many logins. It uses the operator's import format: JSON lines with a hash from another
// system.
func importUsers(t *testing.T, c *client.Client, name string, n int) {
	t.Helper()
	importUsersTo(t, c, "/", name, n)
}

// importUsersTo is importUsers for another realm.
func importUsersTo(t *testing.T, c *client.Client, realm, name string, n int) {
	t.Helper()
	hash, err := bcrypt.GenerateFromPassword([]byte(cheapPassword), bcrypt.MinCost)
	must(t, err)
	var lines strings.Builder
	for i := range n {
		line, err := wire.User{Name: fmt.Sprint(name, i), Hash: wire.Password(hash)}.MarshalJSON()
		must(t, err)
		lines.Write(line)
		lines.WriteByte('\n')
	}
	report, err := c.ImportUsers(t.Context(), realm, strings.NewReader(lines.String()), true, nil)
	if err != nil || report.Created+report.Replaced != n {
		t.Fatalf("import %d users: %+v, %v", n, report, err)
	}
}

// login runs the journey Login step by step and returns the token.
func login(t *testing.T, c *client.Client, user, password string) wire.TokenID {
	t.Helper()
	s, err := c.Login(t.Context(), client.Journey{Tree: "Login"}, client.Credentials(user, wire.Password(password)))
	if err != nil {
		t.Fatalf("login of %s: %v", user, err)
	}
	if s.TokenID == "" {
		t.Fatalf("login of %s: no token", user)
	}
	return s.TokenID
}

// valid reports whether a session is valid, without resetting its idle timeout.
func valid(t *testing.T, c *client.Client, token wire.TokenID) bool {
	t.Helper()
	v, err := c.Peek(t.Context(), token)
	if err != nil {
		t.Fatalf("validate: %v", err)
	}
	return v.Valid
}

// makeSessions logs in n times, users in turn, each in one request, and returns
// the tokens in order.
func makeSessions(t *testing.T, c *client.Client, user string, users, n int) []wire.TokenID {
	t.Helper()
	tokens := make([]wire.TokenID, n)
	forEachParallel(t, n, func(i int) error {
		reply, err := retryUnavailable(t, func() (wire.Reply, error) {
			return c.Start(t.Context(), client.Journey{Tree: "Login", Username: fmt.Sprint(user, i%users), Password: cheapPassword})
		})
		if err != nil {
			return fmt.Errorf("login %d: %w", i, err)
		}
		if reply.Success == nil || reply.Success.TokenID == "" {
			return fmt.Errorf("login %d made no session", i)
		}
		tokens[i] = reply.Success.TokenID
		return nil
	})
	return tokens
}

// retryUnavailable retries a request after a 503, as Retry-After specifies. How many concurrent logins overload a member
// depends on the machine.
func retryUnavailable(t *testing.T, ask func() (wire.Reply, error)) (wire.Reply, error) {
	t.Helper()
	limit := time.After(time.Minute)
	for {
		reply, err := ask()
		var busy *client.Error
		if !errors.As(err, &busy) || busy.Status != http.StatusServiceUnavailable || busy.RetryAfter <= 0 {
			return reply, err
		}
		select {
		case <-time.After(busy.RetryAfter):
		case <-limit:
			return reply, err
		}
	}
}

// countInvalid returns how many of the sessions are not valid.
func countInvalid(t *testing.T, c *client.Client, tokens []wire.TokenID) int {
	t.Helper()
	var count atomic.Int64
	forEachParallel(t, len(tokens), func(i int) error {
		v, err := c.Peek(t.Context(), tokens[i])
		if err != nil {
			return fmt.Errorf("validate token %d: %w", i, err)
		}
		if !v.Valid {
			count.Add(1)
		}
		return nil
	})
	return int(count.Load())
}

// forEachParallel calls f for 0 to n-1 from several goroutines, until one fails.
func forEachParallel(t *testing.T, n int, f func(i int) error) {
	t.Helper()
	const workers = 32
	var next atomic.Int64
	var group errgroup.Group
	for range workers {
		group.Go(func() error {
			for {
				i := int(next.Add(1)) - 1
				if i >= n {
					return nil
				}
				if err := f(i); err != nil {
					next.Store(int64(n))
					return err
				}
			}
		})
	}
	if err := group.Wait(); err != nil {
		t.Fatal(err)
	}
}
