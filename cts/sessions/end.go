package sessions

import (
	"context"
	"errors"
	"slices"
	"time"

	"sojourn/cts/session"
	"sojourn/internal/realm"
)

// MaxEnd is how many sessions one call may end.
const MaxEnd = 500

// End ends sessions, at most MaxEnd, and tells which of them were there. It
// returns when no member calls any of them valid any more, nor what applications were given in
// them. Where a realm has no denylist, the holder of a session keeps it until its end, as in AM.
func (s *Service) End(ctx context.Context, why session.Cause, all ...session.Session) ([]bool, error) {
	// First: whoever is told that it failed comes again, and finds the session.
	if err := s.endGrants(ctx, why, all...); err != nil {
		return nil, err
	}
	were := make([]bool, len(all))
	var ids []session.ID
	var denials []session.Denial
	for i := range all {
		if !all[i].ClientSide {
			ids = append(ids, all[i].ID)
			continue
		}
		were[i] = true
		settings, err := s.config.Realms.Realm(ctx, all[i].Principal.Realm)
		if err != nil {
			return nil, err
		}
		if settings.ClientSide.DenylistEnabled {
			denials = append(denials, all[i].Denial())
		}
	}
	if len(ids) > 0 {
		stored, gave, err := s.config.Store.Delete(ctx, why.Reason, ids...)
		if err == nil {
			err = s.endGrants(ctx, why, since(all, gave)...)
		}
		if err != nil {
			return nil, err
		}
		for i := range all {
			if !all[i].ClientSide {
				were[i], stored = stored[0], stored[1:]
			}
		}
	}
	if len(denials) > 0 {
		if err := s.config.Store.Revoke(ctx, why.Reason, denials...); err != nil {
			return nil, err
		}
	}
	for i := range all {
		if were[i] {
			s.ended(ctx, why, all[i])
		}
	}
	return were, nil
}

// EndByHandle ends the sessions that handles name, at most MaxEnd, and tells of
// each handle whether it names no valid session any more. That is so of a text
// that is no handle as well. After an error some may have ended.
//
// A session that its holder keeps is denied whatever its realm says: its handle
// does not name it.
func (s *Service) EndByHandle(ctx context.Context, why session.Cause, handles ...session.Handle) ([]bool, error) {
	gone := make([]bool, len(handles))
	var stored []session.Session
	var denials []session.Denial
	now := s.config.Now()
	for i, handle := range handles {
		id, err := handle.ID()
		denial, held := handle.Denial()
		switch {
		case err != nil, held && !now.Before(denial.Until.Add(endSlack)):
			gone[i] = true
		case held:
			denial.Until = earlier(denial.Until, now.Add(session.MaxHolderLife))
			denials = append(denials, denial)
		default:
			// It is looked at for the audit, which says whose it was.
			x, err := s.config.Store.Session(ctx, id, 0)
			if err != nil && !errors.Is(err, session.ErrNotFound) {
				return gone, err
			}
			x.ID = id
			stored = append(stored, x)
		}
	}
	if len(stored) > 0 {
		if _, err := s.End(ctx, why, stored...); err != nil {
			return gone, err
		}
		for i, handle := range handles {
			_, held := handle.Denial()
			gone[i] = gone[i] || !held
		}
	}
	if len(denials) > 0 {
		held := make([]session.Session, len(denials))
		for i, d := range denials {
			held[i] = session.Session{ID: d.ID, ClientSide: true, Created: d.Until.Add(-time.Second), Policy: session.Policy{MaxSession: time.Second}}
		}
		if err := s.endGrants(ctx, why, held...); err != nil {
			return gone, err
		}
		if err := s.config.Store.Revoke(ctx, why.Reason, denials...); err != nil {
			return gone, err
		}
		for _, x := range held {
			s.ended(ctx, why, x)
		}
	}
	for i := range gone {
		gone[i] = true
	}
	return gone, nil
}

// endSlack is how far the clock of a member may be behind that of another, so that
// it calls a session valid which is over for that one.
const endSlack = time.Minute

func earlier(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}

// EndAllOf ends all that lets a user in without a password, but for one session: the
// others, whoever keeps them, and persistent cookies. Whoever logs in afterwards stays.
// Names compare as identity.Key does.
func (s *Service) EndAllOf(ctx context.Context, why session.Cause, r realm.Name, username string, but session.ID) error {
	if err := s.deleteAllOf(ctx, why, r, but, username); err != nil {
		return err
	}
	return s.denyAllOf(ctx, why, r, skew, rememberedLife, username)
}

// EndedSince reports whether a call of EndAllOf or Close for the user has completed since a time. It
// goes by the denial, which is their last write.
func (s *Service) EndedSince(ctx context.Context, r realm.Name, username string, since time.Time) (bool, error) {
	before, err := s.config.Store.RevokedBefore(ctx, r, username)
	return err == nil && !before.Add(-skew).Before(since), err
}

// EndStored ends a user's server-side sessions, except one.
func (s *Service) EndStored(ctx context.Context, why session.Cause, r realm.Name, username string, except session.ID) error {
	return s.deleteAllOf(ctx, why, r, except, username)
}

// Renew is another token for a session that its holder keeps, after EndAllOf has ended it
// with the others of its user. It ends when the session would have, and its user has shown nothing by it.
func (s *Service) Renew(ctx context.Context, x session.Session) (session.TokenID, error) {
	now := s.config.Now()
	x.Policy.MaxSession = x.MaxExpires().Sub(now)
	x = x.WithProperties(map[string]string{session.PropertyProved: x.Proved().UTC().Format(time.RFC3339)})
	x.Created = now
	made, err := s.hold(ctx, x)
	return made.Token, err
}

// Close is EndAllOf for a user whose account is closed. What was made within a skew of
// the note may be made once more, and a login that was under way must not come through
// by that.
func (s *Service) Close(ctx context.Context, why session.Cause, r realm.Name, username string) error {
	if err := s.deleteAllOf(ctx, why, r, session.ID{}, username); err != nil {
		return err
	}
	return s.denyAllOf(ctx, why, r, 2*skew, rememberedLife, username)
}

// Expel ends the sessions of users whose accounts are gone. Their persistent cookies
// name these accounts, and so are none.
func (s *Service) Expel(ctx context.Context, why session.Cause, r realm.Name, usernames ...string) error {
	if err := s.deleteAllOf(ctx, why, r, session.ID{}, usernames...); err != nil {
		return err
	}
	life := realm.MaxGrantLifetime
	if gives, err := s.config.Grants.Gives(ctx, r); err != nil {
		return err
	} else if !gives {
		life = session.MaxHolderLife
		if some, err := s.mayBeKept(ctx, r); err != nil || !some {
			return err
		}
	}
	return s.denyAllOf(ctx, why, r, 2*skew, life, usernames...)
}

// skew is how far the clocks of members may be apart, so that a session does not
// seem to be made after all of its user had ended.
const skew = 2 * time.Second

// denyAllOf denies what holders keep of users, as of so long after now, and is remembered
// for a life.
func (s *Service) denyAllOf(ctx context.Context, why session.Cause, r realm.Name, ahead, life time.Duration, usernames ...string) error {
	for _, username := range usernames {
		at := s.config.Now().Add(ahead)
		if err := s.config.Store.RevokeBefore(ctx, r, username, at, at.Add(life)); err != nil {
			return err
		}
		s.loggedOut(ctx, why, r, username)
	}
	return nil
}

// EndByToken ends the session of a token that Session does not find, if the token
// store may have it: another member may know of a later access than this one, and
// call it valid. It returns when none does.
func (s *Service) EndByToken(ctx context.Context, why session.Cause, token session.TokenID) error {
	if _, ok := token.Carries(); ok {
		return nil
	}
	id, _, err := s.config.Keys().Parse(token)
	if err != nil { // nor does Session find what it opens at another member
		return nil
	}
	_, err = s.End(ctx, why, session.Session{ID: id})
	return err
}

// deleteAllOf ends what the token store has of users: all sessions that were made
// before, at whatever member, and are not but.
func (s *Service) deleteAllOf(ctx context.Context, why session.Cause, r realm.Name, but session.ID, usernames ...string) error {
	if err := s.config.Store.CatchUp(ctx); err != nil {
		return err
	}
	for _, username := range usernames {
		if err := s.deleteStored(ctx, why, r, but, username); err != nil {
			return err
		}
	}
	return nil
}

// deleteStored ends a user's sessions, a batch at a time.
func (s *Service) deleteStored(ctx context.Context, why session.Cause, r realm.Name, but session.ID, username string) error {
	for after := (session.ID{}); ; {
		found, err := s.config.Store.ListAllUserSessions(ctx, r, username, after, MaxEnd)
		if err != nil || len(found) == 0 {
			return err
		}
		listed, last := len(found), found[len(found)-1].ID
		found = slices.DeleteFunc(found, func(x session.Session) bool { return x.ID == but })
		if _, err := s.End(ctx, why, found...); err != nil {
			return err
		}
		if listed < MaxEnd {
			return nil
		}
		after = last
	}
}
