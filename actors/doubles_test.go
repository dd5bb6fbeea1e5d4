package actors

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/userstore"
)

// slowUser is the user whose password check blocks until its context ends.
const slowUser = "slow"

// testUsers knows everybody, by one password. A gate makes each check wait
// for a token.
type testUsers struct {
	password identity.Secret
	checks   atomic.Int32
	err      atomic.Pointer[error]
	panics   atomic.Bool
	permits  atomic.Int32 // permits of correct passwords that were not released
	gate     chan struct{}
	entered  chan struct{} // told of each check that waits, when not nil
	newcomer atomic.Bool   // the last check was one's who began the journey
}

func (u *testUsers) identity(r realm.Name, name string) (identity.Identity, error) {
	if err := u.err.Load(); err != nil {
		return identity.Identity{}, *err
	}
	return identity.Identity{Realm: r, Name: name}, nil
}

func (u *testUsers) Lookup(_ context.Context, r realm.Name, name string) (identity.Identity, error) {
	return u.identity(r, name)
}

func (u *testUsers) Search(_ context.Context, r realm.Name, _, value string) (identity.Identity, error) {
	return u.identity(r, value)
}

func (u *testUsers) Authenticate(ctx context.Context, r realm.Name, name string, password identity.Secret, guess identity.Guess) (identity.Verdict, identity.Identity, error) {
	u.checks.Add(1)
	u.newcomer.Store(userstore.IsNewLogin(ctx))
	if u.panics.Load() {
		panic("a store that breaks")
	}
	if name == slowUser {
		<-ctx.Done()
		return 0, identity.Identity{}, context.Cause(ctx)
	}
	if u.entered != nil {
		u.entered <- struct{}{}
	}
	if u.gate != nil {
		select {
		case <-u.gate:
		case <-ctx.Done():
			return 0, identity.Identity{}, context.Cause(ctx)
		}
	}
	who, err := u.identity(r, name)
	if password == u.password {
		if err == nil && guess.Defer != nil {
			u.permits.Add(1)
			guess.Defer(identity.Release{Done: func(bool) { u.permits.Add(-1) }})
		}
		return identity.Match, who, err
	}
	return identity.Mismatch, who, err
}

func (u *testUsers) AuthenticateFactor(ctx context.Context, r realm.Name, name string, _ identity.Guess, check identity.CheckFunc) (identity.Verdict, identity.Identity, error) {
	who, err := u.identity(r, name)
	if ok, _ := check(ctx, who); ok {
		return identity.Match, who, err
	}
	return identity.Mismatch, who, err
}

func (u *testUsers) Update(_ context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	who, err := u.identity(r, name)
	return identity.Apply(who, c), err
}

func (u *testUsers) Create(_ context.Context, who identity.Identity, _ identity.Secret) (identity.Identity, error) {
	_, err := u.identity(who.Realm, who.Name)
	return who, err
}

func testKeys() session.TokenKeys {
	return session.NewTokenKeys(make([]byte, 32), make([]byte, 32))
}

// memorySessions keeps one session for each journey, as the token store does.
type memorySessions struct {
	mu        sync.Mutex
	byJourney map[[16]byte]session.Session
	calls     atomic.Int32
	err       atomic.Pointer[unavailable.Error]
	replaced  atomic.Pointer[session.ID]
	ended     atomic.Bool // the journey's session was there and is gone
	refuse    atomic.Pointer[error]
	made      atomic.Int32 // how many tokens of sessions that their holders keep
	held      atomic.Bool  // there ought to be some
	stuck     atomic.Bool  // nothing can be ended
	full      atomic.Int32 // which of the next ones is denied by a quota
	over      []session.Handle
}

// End notes what has ended.
func (s *memorySessions) End(ctx context.Context, why session.Cause, all ...session.Session) ([]bool, error) {
	handles := make([]session.Handle, len(all))
	for i := range all {
		handles[i] = all[i].Handle()
	}
	return s.EndByHandle(ctx, why, handles...)
}

func (s *memorySessions) EndByHandle(_ context.Context, why session.Cause, handles ...session.Handle) ([]bool, error) {
	if s.stuck.Load() {
		return nil, &unavailable.Error{Reason: "stuck"}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch why.Reason {
	case session.Destroyed: // a journey's own
		for _, x := range s.byJourney {
			if slices.Contains(handles, x.Handle()) {
				delete(s.byJourney, x.Journey)
			}
		}
		return make([]bool, len(handles)), nil
	case session.Upgraded:
	default:
		panic("a session ends for " + why.Reason.String())
	}
	s.over = append(s.over, handles...)
	return make([]bool, len(handles)), nil
}

func (s *memorySessions) gone() []session.Handle {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.over)
}

func (s *memorySessions) Create(_ context.Context, c session.CreateRequest) (session.CreateResult, error) {
	if err := s.err.Load(); err != nil {
		return session.CreateResult{}, err
	}
	if s.ended.Load() {
		return session.CreateResult{}, session.ErrNotFound
	}
	if err := s.refuse.Load(); err != nil {
		return session.CreateResult{}, *err
	}
	if s.full.Add(-1) == 0 {
		return session.CreateResult{}, session.ErrQuotaExceeded
	}
	s.calls.Add(1)
	x := c.Session
	if c.ClientSide {
		// Each token of one session is another.
		token := fmt.Sprintf("%s %d for %s", x.ID, s.made.Add(1), x.Principal.Username)
		return session.CreateResult{Session: x.AsClientSide(), Token: session.TokenID(token)}, nil
	}
	s.replaced.Store(nil)
	if c.Replaces != nil {
		s.replaced.Store(&c.Replaces.ID)
	}
	token := testKeys().NewToken(x.Journey, 1, "01")
	s.mu.Lock()
	defer s.mu.Unlock()
	if first, ok := s.byJourney[x.Journey]; ok {
		return session.CreateResult{Session: first, Token: token, Existed: true}, nil
	}
	s.byJourney[x.Journey] = x
	return session.CreateResult{Session: x, Token: token}, nil
}
