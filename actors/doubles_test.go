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

// testUsers is a user store in which every name exists and has the same password. If gate is set, each password
// check waits to receive from it.
type testUsers struct {
	password identity.Secret
	checks   atomic.Int32
	err      atomic.Pointer[error]
	panics   atomic.Bool
	permits  atomic.Int32 // permits of correct passwords that were not released
	gate     chan struct{}
	entered  chan struct{} // if not nil, each check sends on it before waiting at the gate
	newLogin atomic.Bool   // whether the last check was marked as part of a new login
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
	u.newLogin.Store(userstore.IsNewLogin(ctx))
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

// memorySessions stores one session for each login, as the token store does.
type memorySessions struct {
	mu              sync.Mutex
	byJourney       map[[16]byte]session.Session
	calls           atomic.Int32
	err             atomic.Pointer[unavailable.Error]
	replaced        atomic.Pointer[session.ID]
	alreadyRevoked  atomic.Bool // makes Create report that the login's session was already revoked
	loseReply       atomic.Bool // makes the next Create report an outage after it has stored the session
	refuse          atomic.Pointer[error]
	tokensIssued    atomic.Int32 // the number of client-side session tokens created
	clientSide      atomic.Bool  // whether the test expects client-side sessions
	failRevoke      atomic.Bool  // makes revoking sessions fail
	quotaRejectsNth atomic.Int32 // if n, the quota rejects the nth next session
	revoked         []session.Handle
}

// End records the revoked sessions.
func (s *memorySessions) End(ctx context.Context, why session.Cause, all ...session.Session) ([]bool, error) {
	handles := make([]session.Handle, len(all))
	for i := range all {
		handles[i] = all[i].Handle()
	}
	return s.EndByHandle(ctx, why, handles...)
}

func (s *memorySessions) EndByHandle(_ context.Context, why session.Cause, handles ...session.Handle) ([]bool, error) {
	if s.failRevoke.Load() {
		return nil, &unavailable.Error{Reason: "stuck"}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch why.Reason {
	case session.Destroyed: // a login revokes the session that it created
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
	s.revoked = append(s.revoked, handles...)
	return make([]bool, len(handles)), nil
}

func (s *memorySessions) ByHandle(_ context.Context, handle session.Handle) (session.Session, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, x := range s.byJourney {
		if x.Handle() == handle {
			return x, nil
		}
	}
	return session.Session{}, session.ErrNotFound
}

func (s *memorySessions) revokedHandles() []session.Handle {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.revoked)
}

func (s *memorySessions) Create(_ context.Context, c session.CreateRequest) (session.CreateResult, error) {
	if err := s.err.Load(); err != nil {
		return session.CreateResult{}, err
	}
	if s.alreadyRevoked.Load() {
		return session.CreateResult{}, session.ErrNotFound
	}
	if err := s.refuse.Load(); err != nil {
		return session.CreateResult{}, *err
	}
	if s.quotaRejectsNth.Add(-1) == 0 {
		return session.CreateResult{}, session.ErrQuotaExceeded
	}
	s.calls.Add(1)
	x := c.Session
	if c.ClientSide {
		// Each call returns a different token, even for the same session.
		token := fmt.Sprintf("%s %d for %s", x.ID, s.tokensIssued.Add(1), x.Principal.Username)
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
	if s.loseReply.Swap(false) {
		return session.CreateResult{}, &unavailable.Error{Reason: "the leader did not respond"}
	}
	return session.CreateResult{Session: x, Token: token}, nil
}
