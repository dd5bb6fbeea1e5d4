package sessions

import (
	"context"
	"errors"
	"slices"
	"time"

	"sojourn/cts/session"
	"sojourn/internal/realm"
)

// MaxEndBatch is the maximum number of sessions that one call can end.
const MaxEndBatch = 500

// End ends up to MaxEndBatch sessions, revokes their OAuth grants, notifies their applications, and
// reports for each session whether it existed. When it returns, no member accepts the sessions or
// their grants. As in PingAM, a client-side session stays valid until it expires if its realm has
// disabled the revocation list.
func (s *Service) End(ctx context.Context, cause session.Cause, list ...session.Session) ([]bool, error) {
	// Revoke the OAuth grants before the sessions. If this step fails, the sessions still exist, so
	// the client can retry the logout.
	if err := s.revokeGrants(ctx, cause, list...); err != nil {
		return nil, err
	}
	existed := make([]bool, len(list))
	var ids []session.ID
	var revocations []session.Revocation
	for i := range list {
		if !list[i].ClientSide {
			ids = append(ids, list[i].ID)
			continue
		}
		existed[i] = true
		settings, err := s.config.Realms.SettingsIncludingInactive(ctx, list[i].Principal.Realm)
		if err != nil {
			return nil, err
		}
		if settings.ClientSide.DenylistEnabled {
			revocations = append(revocations, list[i].Revocation())
		}
	}
	if len(ids) > 0 {
		deleted, withGrants, err := s.config.Store.Delete(ctx, cause.Reason, ids...)
		if err == nil {
			err = s.revokeGrants(ctx, cause, withNewGrants(list, withGrants)...)
		}
		if err != nil {
			return nil, err
		}
		for i := range list {
			if !list[i].ClientSide {
				existed[i], deleted = deleted[0], deleted[1:]
			}
		}
	}
	if len(revocations) > 0 {
		if err := s.config.Store.Revoke(ctx, cause.Reason, revocations...); err != nil {
			return nil, err
		}
	}
	for i := range list {
		if existed[i] {
			s.reportEnded(ctx, cause, list[i])
		}
	}
	return existed, nil
}

// EndByHandle ends the sessions for up to MaxEndBatch handles. For each handle, it reports whether
// no valid session remains, which is also true for a malformed handle. After an error, some of the
// sessions may have ended.
//
// A client-side session is revoked regardless of its realm's settings, because the handle does not
// identify the realm.
func (s *Service) EndByHandle(ctx context.Context, cause session.Cause, handles ...session.Handle) ([]bool, error) {
	ended := make([]bool, len(handles))
	var serverSide []session.Session
	var revocations []session.Revocation
	now := s.config.Now()
	for i, handle := range handles {
		id, err := handle.ID()
		revocation, clientSide := handle.Revocation()
		switch {
		case err != nil, clientSide && !now.Before(revocation.Until.Add(session.MaxClockSkew)): // expired on every member
			ended[i] = true
		case clientSide:
			revocation.Until = earlier(revocation.Until, now.Add(session.MaxClientSideLifetime))
			revocations = append(revocations, revocation)
		default:
			// Load the session so that the audit event can name its user.
			sess, err := s.config.Store.Session(ctx, id, 0)
			if err != nil && !errors.Is(err, session.ErrNotFound) {
				return ended, err
			}
			sess.ID = id
			serverSide = append(serverSide, sess)
		}
	}
	if len(serverSide) > 0 {
		if _, err := s.End(ctx, cause, serverSide...); err != nil {
			return ended, err
		}
		for i, handle := range handles {
			_, clientSide := handle.Revocation()
			ended[i] = ended[i] || !clientSide
		}
	}
	if len(revocations) > 0 {
		clientSide := make([]session.Session, len(revocations))
		for i, revocation := range revocations {
			clientSide[i] = session.Session{ID: revocation.ID, ClientSide: true, Created: revocation.Until.Add(-time.Second), Policy: session.Policy{MaxSession: time.Second}}
		}
		if err := s.revokeGrantsByHandle(ctx, cause, clientSide); err != nil {
			return ended, err
		}
		if err := s.config.Store.Revoke(ctx, cause.Reason, revocations...); err != nil {
			return ended, err
		}
		for _, sess := range clientSide {
			s.reportEnded(ctx, cause, sess)
		}
	}
	for i := range ended {
		ended[i] = true
	}
	return ended, nil
}

func earlier(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}

// EndAllForUser revokes all of a user's server-side sessions, client-side sessions and persistent
// cookies. The parameter except is the ID of a server-side session to keep, or zero. Later logins
// are not affected. The username is normalized with identity.Key.
func (s *Service) EndAllForUser(ctx context.Context, cause session.Cause, r realm.Name, username string, except session.ID) error {
	if err := s.deleteAllForUsers(ctx, cause, r, except, username); err != nil {
		return err
	}
	return s.revokeAllForUsers(ctx, cause, r, maxClockSkew, maxPersistentCookieLifetime, username)
}

// AllEndedSince reports whether EndAllForUser or EndForDisabledAccount has completed for the user
// since the given time. It checks the user's revocation cutoff time, which both methods write last.
func (s *Service) AllEndedSince(ctx context.Context, r realm.Name, username string, since time.Time) (bool, error) {
	cutoff, err := s.config.Store.RevokedBefore(ctx, session.UserKey(r, username))
	return err == nil && !cutoff.Add(-maxClockSkew).Before(since), err
}

// EndServerSide ends all of a user's server-side sessions, apart from the session except.
func (s *Service) EndServerSide(ctx context.Context, cause session.Cause, r realm.Name, username string, except session.ID) error {
	return s.deleteAllForUsers(ctx, cause, r, except, username)
}

// ReissueToken returns a new token for a client-side session that EndAllForUser revoked along with
// the user's other sessions. The new token keeps the session's expiry time and authentication time.
func (s *Service) ReissueToken(ctx context.Context, sess session.Session) (session.TokenID, error) {
	now := s.config.Now()
	sess.Policy.MaxSession = sess.MaxExpires().Sub(now)
	sess = sess.WithProperties(map[string]string{session.PropertyAuthTime: sess.AuthTime().UTC().Format(time.RFC3339)})
	sess.Created = now
	result, err := s.createClientSide(ctx, sess)
	return result.Token, err
}

// EndForDisabledAccount revokes all sessions and persistent cookies of a user whose account has
// been disabled. The revocation covers tokens dated up to twice maxClockSkew in the future, so that
// a login that is still in progress cannot get a valid client-side session.
func (s *Service) EndForDisabledAccount(ctx context.Context, cause session.Cause, r realm.Name, username string) error {
	if err := s.deleteAllForUsers(ctx, cause, r, session.ID{}, username); err != nil {
		return err
	}
	return s.revokeAllForUsers(ctx, cause, r, 2*maxClockSkew, maxPersistentCookieLifetime, username)
}

// EndForDeletedAccounts ends all sessions of users whose accounts have been deleted, and revokes
// their OAuth grants. Their persistent cookies need no revocation, because each cookie is bound to
// the deleted account.
func (s *Service) EndForDeletedAccounts(ctx context.Context, cause session.Cause, r realm.Name, usernames ...string) error {
	if err := s.deleteAllForUsers(ctx, cause, r, session.ID{}, usernames...); err != nil {
		return err
	}
	retention := realm.MaxGrantLifetime
	if issuesTokens, err := s.config.Grants.IssuesTokens(ctx, r); err != nil {
		return err
	} else if !issuesTokens {
		retention = session.MaxClientSideLifetime
		if mayExist, err := s.mayHaveClientSideSessions(ctx, r); err != nil || !mayExist {
			return err
		}
	}
	return s.revokeAllForUsers(ctx, cause, r, 2*maxClockSkew, retention, usernames...)
}

// maxClockSkew is the tolerated difference between members' clocks. It is added to a user's
// revocation cutoff time, so that the revocation also covers sessions from a member whose clock is
// ahead.
const maxClockSkew = 2 * time.Second

// revokeAllForUsers revokes the users' client-side sessions, persistent cookies and OAuth grants
// that were created before a cutoff, which is the current time plus cutoffOffset. retention is how
// long after the cutoff the store keeps each revocation. The users' applications are notified first,
// because the cutoff marks the whole operation as complete (AllEndedSince).
func (s *Service) revokeAllForUsers(ctx context.Context, cause session.Cause, r realm.Name, cutoffOffset, retention time.Duration, usernames ...string) error {
	for _, username := range usernames {
		if err := s.config.Applications.NotifyUser(ctx, r, username); err != nil {
			return err
		}
		cutoff := s.config.Now().Add(cutoffOffset)
		if err := s.config.Store.RevokeBefore(ctx, session.UserKey(r, username), cutoff, cutoff.Add(retention)); err != nil {
			return err
		}
		s.reportUserLogout(ctx, cause, r, username)
	}
	return nil
}

// EndByToken ends the server-side session of a token even if the session looks expired on this
// member. Use it at logout when the lookup returned session.ErrNotFound, because another member may
// know of a later access and still accept the session. When EndByToken returns, no member accepts
// the session.
func (s *Service) EndByToken(ctx context.Context, cause session.Cause, token session.TokenID) error {
	if _, ok := token.ClientSideJWT(); ok {
		return nil
	}
	id, _, err := s.config.Keys().Parse(token)
	if err != nil { // a token that Session could not parse is invalid on other members too
		return nil
	}
	_, err = s.End(ctx, cause, session.Session{ID: id})
	return err
}

// deleteAllForUsers ends the users' server-side sessions. The parameter except is the ID of a
// session to keep, or zero. It first catches up with the leader, so that it also finds sessions
// that were just created on other members.
func (s *Service) deleteAllForUsers(ctx context.Context, cause session.Cause, r realm.Name, except session.ID, usernames ...string) error {
	if err := s.config.Store.CatchUp(ctx); err != nil {
		return err
	}
	for _, username := range usernames {
		if err := s.deleteUserSessions(ctx, cause, r, except, username); err != nil {
			return err
		}
	}
	return nil
}

// deleteUserSessions ends one user's server-side sessions in batches. The parameter except is the
// ID of a session to keep, or zero.
func (s *Service) deleteUserSessions(ctx context.Context, cause session.Cause, r realm.Name, except session.ID, username string) error {
	for after := (session.ID{}); ; {
		found, err := s.config.Store.ListAllUserSessions(ctx, r, username, after, MaxEndBatch)
		if err != nil || len(found) == 0 {
			return err
		}
		listed, last := len(found), found[len(found)-1].ID
		found = slices.DeleteFunc(found, func(sess session.Session) bool { return sess.ID == except })
		if _, err := s.End(ctx, cause, found...); err != nil {
			return err
		}
		if listed < MaxEndBatch {
			return nil
		}
		after = last
	}
}
