package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// realmWith creates a realm with the journey Steps and the user user0, and applies changes to its authentication
// settings. Each key of changes has the form "group.name".
func realmWith(t *testing.T, m *member, name string, changes map[string]any) string {
	t.Helper()
	c, path := m.client(t), "/"+name
	must(t, c.CreateRealm(t.Context(), "/", name))
	m.importJourneys(t, "steps.json", "--realm", path)
	importUsersTo(t, c, path, "user", 1)
	raw, err := c.Settings(t.Context(), path, "authentication")
	must(t, err)
	var settings map[string]json.RawMessage
	must(t, json.Unmarshal(raw, &settings))
	for at, value := range changes {
		group, name, _ := strings.Cut(at, ".")
		var members map[string]any
		must(t, json.Unmarshal(settings[group], &members))
		members[name] = value
		settings[group], err = json.Marshal(members)
		must(t, err)
	}
	raw, err = json.Marshal(settings)
	must(t, err)
	must(t, c.PutSettings(t.Context(), path, "authentication", raw))
	return path
}

// rotationLoad runs logins and validates sessions in one realm while keys are rotated.
type rotationLoad struct {
	realm   string
	turn    int
	clients []*client.Client

	// old is a login that started before the first rotation. tokens lists all sessions, oldest first.
	old    wire.Step
	tokens []wire.TokenID
	logins int
	// completed signals that a login has completed. It buffers one signal.
	completed chan struct{}
}

// waitForNewLogin waits for a login that began after now.
func (r *rotationLoad) waitForNewLogin(ctx context.Context) error {
	select {
	case <-r.completed: // discard an earlier signal
	default:
	}
	for range 2 { // the first login may have started before this call
		select {
		case <-r.completed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

// next returns the client of the next member in turn.
func (r *rotationLoad) next() *client.Client {
	r.turn++
	return r.clients[r.turn%len(r.clients)]
}

func (r *rotationLoad) begin(ctx context.Context) (wire.Step, error) {
	reply, err := r.next().Start(ctx, client.Journey{Realm: r.realm, Tree: "Steps"})
	if err != nil || reply.Step == nil {
		return wire.Step{}, fmt.Errorf("begin a journey in %s: %+v, %w", r.realm, reply, err)
	}
	return r.step(ctx, *reply.Step, "user0")
}

func (r *rotationLoad) step(ctx context.Context, step wire.Step, value string) (wire.Step, error) {
	step.Callbacks[0].Input[0].Value = value
	reply, err := r.next().Next(ctx, r.realm, step)
	if err != nil || reply.Step == nil {
		return wire.Step{}, fmt.Errorf("a step in %s: %+v, %w", r.realm, reply, err)
	}
	return *reply.Step, nil
}

func (r *rotationLoad) end(ctx context.Context, step wire.Step) error {
	step.Callbacks[0].Input[0].Value = cheapPassword
	reply, err := r.next().Next(ctx, r.realm, step)
	if err != nil || reply.Success == nil || reply.Success.TokenID == "" {
		return fmt.Errorf("the end of a journey in %s: %+v, %w", r.realm, reply, err)
	}
	r.tokens = append(r.tokens, reply.Success.TokenID)
	r.logins++
	select {
	case r.completed <- struct{}{}:
	default:
	}
	return nil
}

// checkSessions checks that the three oldest and three newest sessions are valid, each at the next member in turn.
func (r *rotationLoad) checkSessions(ctx context.Context) error {
	for i, token := range r.tokens {
		if i >= 3 && i < len(r.tokens)-3 {
			continue
		}
		v, err := r.next().Peek(ctx, token)
		if err != nil || !v.Valid {
			return fmt.Errorf("session %d of %d in %s: %+v, %w", i, len(r.tokens), r.realm, v, err)
		}
	}
	return nil
}

// TestKeyRotationFailsNoRequests rotates every key twice, through different members, while logins and sessions of all
// kinds are in use on three members. Each request goes to a different member, and none may fail. Logins that
// started before the rotations must finish after them, and sessions must also survive a restart of all members.
func TestKeyRotationFailsNoRequests(t *testing.T) {
	testenv.SkipUnlessLong(t, "starts three members, twice")
	members := bootstrapCluster(t, 3)
	clients := make([]*client.Client, len(members))
	for i, m := range members {
		clients[i] = m.client(t)
	}
	held := realmWith(t, members[0], "held", map[string]any{
		"trees.authenticationSessionsStateManagement": "JWT", "general.statelessSessionsEnabled": true,
	})
	kept := realmWith(t, members[0], "kept", map[string]any{"trees.authenticationSessionsStateManagement": "CTS"})
	realms := []*rotationLoad{{realm: "/", clients: clients}, {realm: kept, clients: clients}, {realm: held, clients: clients}}
	for _, r := range realms {
		r.completed = make(chan struct{}, 1)
		step, err := r.begin(t.Context())
		must(t, err)
		must(t, r.end(t.Context(), step))
		r.old, err = r.begin(t.Context())
		must(t, err)
	}

	traffic, alive := errgroup.WithContext(t.Context())
	ctx, stop := context.WithCancel(alive)
	defer stop()
	for _, r := range realms {
		traffic.Go(func() error {
			for ctx.Err() == nil {
				step, err := r.begin(t.Context())
				if err == nil {
					err = r.end(t.Context(), step)
				}
				if err == nil {
					err = r.checkSessions(t.Context())
				}
				if err != nil {
					return err
				}
			}
			return nil
		})
	}
	rings, err := clients[0].Keys(t.Context())
	must(t, err)
	for round := range 2 {
		for i, ring := range rings {
			var operators sync.WaitGroup
			for who := range 1 + i%2 { // one, or two at once
				operators.Go(func() {
					if _, err := clients[(round+i+who)%3].RotateKeys(t.Context(), wire.KeyRotation{Purposes: []string{ring.Purpose}}); err != nil {
						t.Errorf("rotate %s: %v", ring.Purpose, err)
					}
				})
			}
			operators.Wait()
			for _, r := range realms {
				if err := r.waitForNewLogin(alive); err != nil {
					t.Fatal(errors.Join(err, traffic.Wait()))
				}
			}
		}
	}
	stop()
	must(t, traffic.Wait())
	after := func() {
		t.Helper()
		for _, r := range realms {
			must(t, r.checkSessions(t.Context()))
		}
	}
	after()
	for _, r := range realms {
		must(t, r.end(t.Context(), r.old))
		t.Logf("%s: %d logins during the rotations", r.realm, r.logins)
		if r.logins < len(rings) {
			t.Errorf("%s: only %d logins during the rotations, want at least one for each key ring", r.realm, r.logins)
		}
	}
	for _, m := range clients {
		now, err := m.Keys(t.Context())
		must(t, err)
		for _, ring := range now {
			if n := len(ring.Generations); n < 3 || ring.Generations[n-1].State != "active" || ring.Generations[0].State != "accepted" {
				t.Errorf("%s has the generations %+v, want at least 3, with the oldest accepted and the newest active", ring.Purpose, ring.Generations)
			}
		}
	}

	for _, m := range members {
		m.kill(t)
	}
	var starts sync.WaitGroup
	for i, m := range members {
		starts.Go(func() { members[i] = m.restartWith(t, "", []*member{members[(i+1)%3], members[(i+2)%3]}) })
	}
	starts.Wait()
	for i, m := range members {
		clients[i] = m.client(t)
	}
	eventually(t, readyLimit, "all members answer again", func() bool {
		for _, c := range clients {
			if c.Ready(t.Context()) != nil {
				return false
			}
		}
		return true
	})
	after()
}

// TestRotationAfterKeyCompromise checks the response to a key compromise. As soon as a rotation that retains no old
// keys returns, every session and authId that was issued earlier is invalid.
func TestRotationAfterKeyCompromise(t *testing.T) {
	m := newMemberEnv(t).start(t)
	m.importJourneys(t, "steps.json")
	c := m.client(t)
	importUsers(t, c, "user", 1)
	held := realmWith(t, m, "held", map[string]any{"general.statelessSessionsEnabled": true})
	at := []*client.Client{c}
	stored, kept := &rotationLoad{realm: "/", clients: at}, &rotationLoad{realm: held, clients: at}
	for _, r := range []*rotationLoad{stored, kept} {
		step, err := r.begin(t.Context())
		must(t, err)
		must(t, r.end(t.Context(), step))
	}
	step, err := stored.begin(t.Context())
	must(t, err)
	none := time.Duration(0)
	_, err = c.RotateKeys(t.Context(), wire.KeyRotation{Keep: &none})
	must(t, err)
	for _, r := range []*rotationLoad{stored, kept} {
		if v, err := c.Peek(t.Context(), r.tokens[0]); err != nil || v.Valid {
			t.Errorf("a session of %s after all keys were revoked: %+v, %v; want it invalid", r.realm, v, err)
		}
	}
	if err := stored.end(t.Context(), step); err == nil || !strings.Contains(err.Error(), "Signature not valid") {
		t.Errorf("continuing a login after all keys were revoked: got %v, want a signature error", err)
	}
	for _, r := range []*rotationLoad{stored, kept} {
		step, err := r.begin(t.Context())
		must(t, err)
		must(t, r.end(t.Context(), step))
		must(t, func() error { r.tokens = r.tokens[1:]; return r.checkSessions(t.Context()) }())
	}
	if strings.Contains(m.log.String(), string(stored.tokens[0])) {
		t.Error("a token is in the log")
	}
}

// TestAMSessionsStayValidDuringMigration checks that sessions issued by PingAM are valid until the date in migration.until. A logout
// is final: it applies to every token of the session, and survives a restart.
func TestAMSessionsStayValidDuringMigration(t *testing.T) {
	p := newMemberEnv(t)
	am, settings := newAMKeys(t, p.dir)
	m := p.start(t, settings...)
	realmWith(t, m, "held", map[string]any{"general.statelessSessionsEnabled": true})
	one, two := wire.TokenID(am.session(t, "held", "one")), wire.TokenID(am.session(t, "held", "two"))
	valid := func(token wire.TokenID, want bool) {
		t.Helper()
		if v, err := m.client(t).Peek(t.Context(), token); err != nil || v.Valid != want || want && v.UID != "user0" {
			t.Errorf("valid: %+v, %v; want %v", v, err, want)
		}
	}
	valid(one, true)
	valid(two, true)
	if reply, err := m.client(t).Start(t.Context(), client.Journey{Realm: "/held", Tree: "Steps", Session: one}); err != nil || reply.Success == nil {
		t.Errorf("starting a login with a PingAM session: %+v, %v; want success without a prompt", reply, err)
	}
	if ended, err := m.client(t).Logout(t.Context(), one); err != nil || !ended {
		t.Errorf("logout: %v, %v", ended, err)
	}
	again := wire.TokenID(am.session(t, "held", "one"))
	valid(one, false)
	valid(again, false)
	m.kill(t)
	m = p.start(t, settings...)
	valid(again, false)
	valid(two, true)
	m.terminate(t)
	m = p.start(t, append(settings, "--set", "migration.until="+time.Now().AddDate(0, 0, -2).Format(time.DateOnly))...)
	valid(two, false)
}
