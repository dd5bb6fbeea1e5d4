package cts

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"sojourn/cts/internal/memory"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/internal/realm"
)

// Denials end sessions that their holders keep: single ones, and all that a user had before
// an instant. All are in memory, and asked with each request.
type Denials struct {
	ground
	all atomic.Pointer[memory.Denials]
}

// newDenials returns the denials of a store, of which none is known before load.
func newDenials(g ground) *Denials {
	d := &Denials{ground: g}
	d.all.Store(memory.NewDenials())
	return d
}

const (
	// slack is how far a member's clock may be behind this one's.
	slack = time.Minute
	// maxDenials bounds the denied sessions, and so the memory for them: 11 to 22
	// bytes each.
	maxDenials = 4 << 20
	// maxDeniedUsers bounds the users, about 50 bytes each. Every new password of a user
	// is a denial, for as long as a persistent cookie may live; and every logout is one that
	// takes back what applications were given, for as long as a refresh token may.
	maxDeniedUsers = 16 << 20
)

// ErrEndless says that a denial would have to be remembered for ever.
var ErrEndless = errors.New("a denylist entry must have an expiry time")

// Deny says of sessions that their holders keep, at most record.MaxDeny at once,
// that they are not valid any more. When it returns without an error, no member
// calls any of them valid. What would have ended by itself already is left out.
func (s *Denials) Deny(ctx context.Context, reason session.Reason, all ...session.Denial) (err error) {
	defer s.tasks.Done(ctx, aboutDenials, taskCreate, time.Now(), &err)
	now := s.config.Now()
	var left []session.Denial
	for _, d := range all {
		if d.Until.IsZero() {
			return ErrEndless
		}
		if now.Before(d.Until.Add(slack)) {
			left = append(left, d)
		}
	}
	if len(left) == 0 {
		return nil
	}
	_, err = s.actor.Write(ctx, record.Deny{Reason: reason, Denials: left})
	return err
}

// DenyUser says that no session is valid any more that a user keeps, and that was
// created before an instant. None of them may live longer than until. When it
// returns without an error, no member calls any of them valid. Names compare as
// identity.Key does.
func (s *Denials) DenyUser(ctx context.Context, r realm.Name, username string, before, until time.Time) (err error) {
	defer s.tasks.Done(ctx, aboutDenials, taskCreate, time.Now(), &err)
	if until.IsZero() {
		return ErrEndless
	}
	_, err = s.actor.Write(ctx, record.DenyUser{Realm: r, Username: username, Before: before, Until: until})
	return err
}

// Denied reports whether a session that its holder keeps was denied; its ID,
// Principal and Created are looked at. It is answered from memory. The error is a
// *unavailable.Error.
func (s *Denials) Denied(ctx context.Context, x session.Session) (_ bool, err error) {
	defer s.tasks.Done(ctx, aboutDenials, taskRead, time.Now(), &err)
	if err := s.leases.AwaitLease(ctx); err != nil {
		return false, err
	}
	// In this order: a tombstone goes when the denial is here.
	if s.leases.HasTombstone(x.ID) {
		return true, nil
	}
	all := s.all.Load()
	if all.Has(x.ID) || all.HasOf(x) {
		return true, nil
	}
	return false, s.unreplaced(all)
}

// DeniedBefore is the instant that DenyUser was given last for a user: no session
// that was created before it and is kept by its holder is valid. It is zero when
// there is none. Errors are as of Denied.
func (s *Denials) DeniedBefore(ctx context.Context, r realm.Name, username string) (time.Time, error) {
	if err := s.leases.AwaitLease(ctx); err != nil {
		return time.Time{}, err
	}
	all := s.all.Load()
	return all.Before(r, username), s.unreplaced(all)
}

// unreplaced is nil if all is what a reader was to look at to its end. A snapshot
// of another member takes away the tombstones of what it contains, and only then
// brings its denials.
func (s *Denials) unreplaced(all *memory.Denials) error {
	if err := s.gate.Err(); err != nil {
		return err
	}
	if s.all.Load() != all {
		return record.Unavailable("this member was catching up")
	}
	return nil
}

func (s *Denials) deny(ctx context.Context, o record.Deny) error {
	if n := s.all.Load().Len(); n+len(o.Denials) > maxDenials {
		return record.Unavailable("the session denylist is full (%d entries): shorten the lifetime of client-side sessions", n)
	}
	o.At = s.config.Now()
	denied, err := s.actor.Do(ctx, decision{term: s.actor.Term()}, o)
	if err != nil {
		return err
	}
	ids := make([]session.ID, len(o.Denials))
	for i, d := range o.Denials {
		ids[i] = d.ID
	}
	return s.leases.AwaitSessionsInvalidated(ctx, denied.At, ids...)
}

func (s *Denials) denyUser(ctx context.Context, o record.DenyUser) error {
	err := errors.Join(record.CheckName("a user name", o.Username), record.CheckName("a realm name", string(o.Realm)))
	if err != nil {
		return err
	}
	if n := s.all.Load().Users(); n >= maxDeniedUsers {
		return record.Unavailable("the denylist of users, logouts and OAuth clients is full (%d entries): shorten the refresh token lifetime", n)
	}
	denied, err := s.actor.Do(ctx, decision{term: s.actor.Term()}, o)
	if err != nil {
		return err
	}
	return s.leases.AwaitAppliedEverywhere(ctx, denied.At)
}

// load reads what is denied into memory, in the place of what was there.
// Nothing is applied meanwhile.
func (s *Denials) load() error {
	all := memory.NewDenials()
	err := s.fsm.View(func(v state.View) error {
		err := v.Keys(record.DenialsPrefix(), nil, func(key []byte) (bool, error) {
			if id, ok := record.SessionIDs(key); ok {
				all.Add(id)
			}
			return true, nil
		})
		if err != nil {
			return err
		}
		return v.Scan(record.UserDenialsPrefix(), nil, func(key, value []byte) (bool, error) {
			before, err := record.DecodeUserDenial(value)
			if user, ok := record.SessionIDs(key); ok && err == nil {
				all.AddUser(record.UserDigest(user), before)
			}
			return true, err
		})
	})
	if err != nil {
		return fmt.Errorf("load the session denylist: %w", err)
	}
	s.all.Store(all)
	return nil
}

// observe keeps what is in memory up to date with what was applied.
func (s *Denials) observe(effect record.Effect) {
	switch e := effect.(type) {
	case record.Denied:
		if !e.Again {
			s.all.Load().Add(e.ID)
		}
	case record.DenialOver:
		s.all.Load().Remove(e.ID)
	case record.UserDenied:
		s.all.Load().AddUser(e.User, e.Before)
	case record.UserDenialOver:
		s.all.Load().RemoveUser(e.User)
	}
}

// denialStats say what is denied now.
type denialStats struct {
	Sessions, Users int
	Bytes           int // of memory for them
}

// stats returns that.
func (s *Denials) stats() denialStats {
	all := s.all.Load()
	return denialStats{Sessions: all.Len(), Users: all.Users(), Bytes: all.Bytes()}
}
