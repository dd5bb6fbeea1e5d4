package e2e

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// TestKill9 repeatedly kills a member with SIGKILL while clients log in, validate and log out. After each restart,
// every acknowledged result must still hold: a session is valid until its logout is acknowledged, and never after
// that. A request without a response may or may not have taken effect, but at most once. Repeating the last step
// of a login must return that login's only session, and must not undo a logout.
func TestKill9(t *testing.T) {
	testenv.SkipUnlessSlow(t, "kills real members")
	const workers = 8
	rounds := pick(100, 20, 4)
	p := newMemberEnv(t)
	m := p.start(t)
	importUsers(t, m.client(t), "user", workers)
	seed := uint64(time.Now().UnixNano())
	t.Logf("seed %d", seed)
	random := rand.New(rand.NewPCG(seed, 0))

	books := make([]*clientHistory, workers)
	for i := range books {
		books[i] = &clientHistory{user: fmt.Sprint("user", i), random: rand.New(rand.NewPCG(seed, uint64(i)+1))}
	}
	var restarts []time.Duration
	for round := range rounds {
		c := m.client(t)
		var logins atomic.Int64
		var group sync.WaitGroup
		for _, b := range books {
			group.Go(func() { b.runLoad(t, c, &logins) })
		}
		enough := int64(30 + random.IntN(100))
		eventually(t, time.Minute, fmt.Sprint(enough, " logins"), func() bool { return logins.Load() >= enough || t.Failed() })
		m.kill(t)
		group.Wait()
		c.Close()
		m = p.start(t)
		restarts = append(restarts, m.startupTime)
		c = m.client(t)
		for _, b := range books {
			group.Go(func() { b.check(t, c) })
		}
		group.Wait()
		if t.Failed() {
			t.Fatalf("after kill %d of %d\n%s", round+1, rounds, m.log)
		}
	}
	m.terminate(t)
	m = p.start(t)
	for _, b := range books {
		b.check(t, m.client(t))
	}

	var all figures
	for _, b := range books {
		all.add(b.figures)
	}
	slices.Sort(restarts)
	t.Logf("%d kills: %d logins and %d logouts acknowledged; no response to %d logins (%d had taken effect) and %d logouts (%d had taken effect)",
		rounds, all.logins, all.logouts, all.lostLogins, all.madeLogins, all.lostLogouts, all.madeLogouts)
	t.Logf("%d validations under load, %d checks after restarts, %d last steps sent again", all.validations, all.checks, all.repeats)
	t.Logf("exec to ready: min %v, median %v, max %v", restarts[0], restarts[len(restarts)/2], restarts[len(restarts)-1])
	if all.lostLogins == 0 || all.logouts == 0 {
		t.Error("no login was in flight at any kill, or none was logged out: nothing was tested")
	}
}

// maxAlive limits each user's sessions, because a session query returns at most 120.
const maxAlive = 80

// clientHistory records the responses that one user's clients received. Only one goroutine uses it at a time, so nothing
// else ends the user's sessions.
type clientHistory struct {
	user    string
	random  *rand.Rand
	entries []*loginRecord
	figures figures
}

// loginRecord is a login whose last step was sent, and its session.
type loginRecord struct {
	last  wire.Step // the last request: authId and answers
	token wire.TokenID
	state state
}

type state int

const (
	stateLoginPending  state = iota // the last step was sent, but got no response
	stateValid                      // the session was acknowledged
	stateLogoutPending              // the logout was sent, but got no response
	stateLoggedOut                  // its logout was acknowledged
)

type figures struct {
	logins, logouts, validations, checks, repeats    int
	lostLogins, madeLogins, lostLogouts, madeLogouts int
}

func (f *figures) add(g figures) {
	f.logins += g.logins
	f.logouts += g.logouts
	f.validations += g.validations
	f.checks += g.checks
	f.repeats += g.repeats
	f.lostLogins += g.lostLogins
	f.madeLogins += g.madeLogins
	f.lostLogouts += g.lostLogouts
	f.madeLogouts += g.madeLogouts
}

// runLoad logs in, validates and logs out until the member is gone.
func (h *clientHistory) runLoad(t *testing.T, c *client.Client, logins *atomic.Int64) {
	for !t.Failed() {
		if err := h.login(t, c); err != nil {
			failOnErrorResponse(t, "login", err)
			return
		}
		logins.Add(1)
		for range 2 {
			e := h.pick(stateValid)
			v, err := c.Validate(t.Context(), e.token)
			if err != nil {
				failOnErrorResponse(t, "validate", err)
				return
			}
			h.figures.validations++
			if !v.Valid {
				t.Errorf("%s: an acknowledged session is not valid", h.user)
			}
		}
		ends := min(h.random.IntN(3), 1) // two of three logins
		if h.count(stateValid) > maxAlive {
			ends = 2
		}
		for range ends {
			if err := h.logout(t, c, h.pick(stateValid)); err != nil {
				failOnErrorResponse(t, "logout", err)
				return
			}
		}
	}
}

// failOnErrorResponse fails the test if err is an error response from the server. A network error is expected when the member
// stops, but a client with valid credentials must never be rejected.
func failOnErrorResponse(t *testing.T, what string, err error) {
	t.Helper()
	if e, ok := errors.AsType[*client.Error](err); ok {
		t.Errorf("%s: refused: %v", what, e)
	}
}

func (h *clientHistory) login(t *testing.T, c *client.Client) error {
	reply, err := c.Start(t.Context(), client.Journey{Tree: "Login"})
	if err != nil {
		return err
	}
	if err := client.Credentials(h.user, cheapPassword)(reply.Step); err != nil {
		return err
	}
	e := &loginRecord{last: *reply.Step}
	h.entries = append(h.entries, e)
	reply, err = c.Next(t.Context(), "/", e.last)
	if err != nil {
		return err
	}
	if reply.Success == nil {
		return errors.New("the journey asks again")
	}
	e.token, e.state = reply.Success.TokenID, stateValid
	h.figures.logins++
	return nil
}

func (h *clientHistory) logout(t *testing.T, c *client.Client, e *loginRecord) error {
	e.state = stateLogoutPending
	ended, err := c.Logout(t.Context(), e.token)
	if err != nil {
		return err
	}
	if !ended {
		t.Errorf("%s: logging out a valid session reported that no session was ended", h.user)
	}
	e.state = stateLoggedOut
	h.figures.logouts++
	v, err := c.Peek(t.Context(), e.token)
	if err == nil && v.Valid {
		t.Errorf("%s: valid after an acknowledged logout", h.user)
	}
	return err
}

// pick returns a random entry in state s. At least one must exist.
func (h *clientHistory) pick(s state) *loginRecord {
	var found []*loginRecord
	for _, e := range h.entries {
		if e.state == s {
			found = append(found, e)
		}
	}
	return found[h.random.IntN(len(found))]
}

func (h *clientHistory) count(s state) int {
	n := 0
	for _, e := range h.entries {
		if e.state == s {
			n++
		}
	}
	return n
}

// newest returns the most recent entry in state s, or nil if there is none. Its authId has not expired yet.
func (h *clientHistory) newest(s state) *loginRecord {
	for _, e := range slices.Backward(h.entries) {
		if e.state == s {
			return e
		}
	}
	return nil
}

// check compares a restarted member with the history, and resolves the requests that got no response.
func (h *clientHistory) check(t *testing.T, c *client.Client) {
	before, err := c.SessionsOf(t.Context(), "/", h.user)
	if err != nil {
		t.Errorf("sessions of %s: %v", h.user, err)
		return
	}
	known := 0
	for _, e := range h.entries {
		if e.state == stateLoginPending {
			continue
		}
		is, err := c.Peek(t.Context(), e.token)
		if err != nil {
			t.Errorf("%s: validate after the restart: %v", h.user, err)
			return
		}
		h.figures.checks++
		switch {
		case e.state == stateLogoutPending && is.Valid:
			e.state = stateValid
			h.figures.lostLogouts++
		case e.state == stateLogoutPending:
			e.state = stateLoggedOut
			h.figures.lostLogouts++
			h.figures.madeLogouts++
		case e.state == stateValid && !is.Valid:
			t.Errorf("%s: an acknowledged session is lost", h.user)
		case e.state == stateLoggedOut && is.Valid:
			t.Errorf("%s: a session is valid again after its acknowledged logout", h.user)
		}
		if e.state == stateValid {
			known++
		}
	}
	h.figures.madeLogins += len(before) - known
	for _, e := range h.entries {
		if e.state == stateLoginPending {
			h.repeat(t, c, e)
		}
	}
	for _, s := range []state{stateValid, stateLoggedOut} {
		if e := h.newest(s); e != nil {
			h.repeat(t, c, e)
		}
	}
	after, err := c.SessionsOf(t.Context(), "/", h.user)
	if err != nil {
		t.Errorf("sessions of %s: %v", h.user, err)
		return
	}
	if want := h.count(stateValid); len(after) != want {
		t.Errorf("%s has %d sessions, want %d: one for each login that was not logged out", h.user, len(after), want)
	}
}

// repeat resends the last step of a login, as a client does when it gets no response.
func (h *clientHistory) repeat(t *testing.T, c *client.Client, e *loginRecord) {
	reply, err := c.Next(t.Context(), "/", e.last)
	h.figures.repeats++
	if e.state == stateLoggedOut {
		// After its session has ended, the login is over, and PingAM's error 110 is expected.
		if !client.IsStatus(err, 401) {
			t.Errorf("%s: repeating the last step after the logout: %+v, %v; want 401", h.user, reply, err)
		}
		if v, err := c.Peek(t.Context(), e.token); err != nil || v.Valid {
			t.Errorf("%s: repeating the last step restored a logged-out session (error %v)", h.user, err)
		}
		return
	}
	if err != nil || reply.Success == nil {
		t.Errorf("%s: repeating the last step: %+v, %v; want success", h.user, reply, err)
		return
	}
	token := reply.Success.TokenID
	switch {
	case e.state == stateLoginPending:
		e.token, e.state = token, stateValid
		h.figures.lostLogins++
		h.repeat(t, c, e)
	case token != e.token:
		t.Errorf("%s: repeating the last step returned a different token", h.user)
	}
	if v, err := c.Peek(t.Context(), token); err != nil || !v.Valid {
		t.Errorf("%s: the token from a repeated step is not valid (error %v)", h.user, err)
	}
}
