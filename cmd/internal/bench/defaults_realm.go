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

// defaultsRealmName names the realm that keeps the settings of a new cluster. The benchmark turns
// account lockout off in the top-level realm only, and other realms do not inherit that.
const defaultsRealmName = "defaults"

// defaultsRealm tracks the setup of the realm with default settings, which is created only if a
// subject needs it.
type defaultsRealm struct {
	mu    sync.Mutex
	users int // number of users created; the realm is created with the first user
}

// defaultLoginSubject returns a benchmark case that logs in with a correct password to a realm with
// default settings, which include account lockout. Each worker gets its own user, because the
// lockout limits concurrent password checks for one account.
func defaultLoginSubject(name string, t *benchTarget) Subject {
	server := t.server
	server.Realm, server.Journey = "/"+defaultsRealmName, "Login"
	return server.newSubject(name, func(ctx context.Context, r *connRing) (func(context.Context) error, error) {
		user, err := t.addDefaultsUser(ctx)
		if err != nil {
			return nil, err
		}
		pages, _, err := recordLogin(ctx, r, server, user)
		if err != nil {
			return nil, err
		}
		return func(ctx context.Context) error { return replayLogin(ctx, r, server.Realm, pages) }, nil
	})
}

// addDefaultsUser creates a user in the realm with default settings. The first call also creates
// the realm.
func (t *benchTarget) addDefaultsUser(ctx context.Context) (user User, err error) {
	t.defaults.mu.Lock()
	defer t.defaults.mu.Unlock()
	t.defaults.users++
	err = t.operator().WithClient(ctx, func(ctx context.Context, c *client.Client) (err error) {
		if t.defaults.users == 1 {
			if err := t.createDefaultsRealm(ctx, c); err != nil {
				return fmt.Errorf("set up realm /%s: %w", defaultsRealmName, err)
			}
		}
		user, err = importUser(ctx, c, "/"+defaultsRealmName, fmt.Sprintf("bench-%d", t.defaults.users), TrivialHash)
		return err
	})
	return user, err
}

// createDefaultsRealm creates the realm with default settings and checks that account lockout is
// on. It installs the built-in Login journey by running the members' binary, so that each release
// is measured with the journey that it ships.
func (t *benchTarget) createDefaultsRealm(ctx context.Context, c *client.Client) error {
	if err := c.CreateRealm(ctx, "/", defaultsRealmName); err != nil {
		return err
	}
	operator := t.operator()
	add := exec.CommandContext(ctx, t.binary, "journeys", "add", "login", //nolint:gosec // the binary that the members run
		"--realm", "/"+defaultsRealmName, "--server", operator.Server, "--secret", operator.SecretFile)
	if out, err := add.CombinedOutput(); err != nil {
		return fmt.Errorf("add the built-in Login: %w: %s", err, out)
	}
	settings, err := c.SettingsInForce(ctx, "/"+defaultsRealmName)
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
