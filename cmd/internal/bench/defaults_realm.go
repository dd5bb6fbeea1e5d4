package bench

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"sync"

	"sojourn/http/client"
	"sojourn/http/wire"
)

// defaultsName is the realm that keeps the settings of a new cluster. bench turns account lockout
// off in the top-level realm only, and other realms do not inherit that.
const defaultsName = "defaults"

// defaultsRealm tracks the setup of that realm, which happens only if a subject needs it.
type defaultsRealm struct {
	mu    sync.Mutex
	users int // created so far; the first one creates the realm
}

// newDefaultLogin returns a subject that logs in with a correct password under the default lockout.
// Each worker gets its own user, because the lockout limits concurrent checks for one account.
func newDefaultLogin(name string, t *benchTarget) Subject {
	server := t.server
	server.Realm, server.Journey = "/"+defaultsName, "Login"
	return server.subject(name, func(ctx context.Context, r *ring) (func(context.Context) error, error) {
		user, err := t.addDefaultsUser(ctx)
		if err != nil {
			return nil, err
		}
		pages, _, err := travel(ctx, r, server, user)
		if err != nil {
			return nil, err
		}
		return func(ctx context.Context) error { return again(ctx, r, server.Realm, pages) }, nil
	})
}

func (t *benchTarget) addDefaultsUser(ctx context.Context) (user User, err error) {
	t.defaults.mu.Lock()
	defer t.defaults.mu.Unlock()
	t.defaults.users++
	err = t.operator().With(ctx, func(ctx context.Context, c *client.Client) (err error) {
		if t.defaults.users == 1 {
			if err := t.createDefaultsRealm(ctx, c); err != nil {
				return fmt.Errorf("set up realm /%s: %w", defaultsName, err)
			}
		}
		user, err = importUser(ctx, c, "/"+defaultsName, fmt.Sprintf("bench-%d", t.defaults.users), LeastHash)
		return err
	})
	return user, err
}

// createDefaultsRealm has the members' own binary add its built-in Login, so that each release is
// measured with the journey that it ships.
func (t *benchTarget) createDefaultsRealm(ctx context.Context, c *client.Client) error {
	if err := c.CreateRealm(ctx, "/", defaultsName); err != nil {
		return err
	}
	operator := t.operator()
	add := exec.CommandContext(ctx, t.binary, "journeys", "add", "login", //nolint:gosec // the binary that the members run
		"--realm", "/"+defaultsName, "--server", operator.Server, "--secret", operator.SecretFile)
	if out, err := add.CombinedOutput(); err != nil {
		return fmt.Errorf("add the built-in Login: %w: %s", err, out)
	}
	settings, err := c.SettingsInForce(ctx, "/"+defaultsName)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(settings, func(s wire.SettingInForce) bool {
		return s.Setting == "accountlockout.loginFailureLockoutMode" && string(s.Value) == "true"
	}) {
		return errors.New("account lockout is off, so the default configuration would not be measured")
	}
	return nil
}
