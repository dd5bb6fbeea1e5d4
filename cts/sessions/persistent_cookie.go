package sessions

import (
	"context"
	"time"

	"sojourn/cts/clientside"
	"sojourn/cts/session"
	"sojourn/internal/realm"
)

// maxPersistentCookieLifetime is the maximum age of a valid persistent (remember-me) cookie,
// regardless of the journey's settings. A revocation of all of a user's cookies is retained for
// this long.
const maxPersistentCookieLifetime = 10 * 365 * 24 * time.Hour

// cookieAsSession represents a persistent cookie as a client-side session, so that the same
// revocation checks apply: by ID, and by the user's cutoff time.
func cookieAsSession(content clientside.Content) session.Session {
	sess := session.Session{ID: content.ID, ClientSide: true, Created: content.Issued}
	sess.Principal.Realm, sess.Principal.Username = realm.Name(content.Realm), content.Subject
	return sess
}

// PersistentCookieIssueTime returns the issue time to put into a new persistent (remember-me)
// cookie, which is normally content.Issued. If the user's sessions were just revoked, cookies
// issued before a cutoff time slightly in the future are rejected. It then returns that cutoff,
// rounded up to a second, so that the new cookie is valid.
func (s *Service) PersistentCookieIssueTime(ctx context.Context, content clientside.Content) (time.Time, error) {
	issued, err := s.adjustCreationTime(ctx, cookieAsSession(content))
	if err == nil && issued.Equal(content.Issued) { // the cookie stores whole seconds, which could fall before the revocation cutoff
		content.Issued = content.Issued.Truncate(time.Second)
		issued, err = s.adjustCreationTime(ctx, cookieAsSession(content))
	}
	if !issued.Equal(content.Issued) {
		issued = issued.Add(time.Second - 1).Truncate(time.Second)
	}
	return issued, err
}

// IsPersistentCookieValid reports whether a decoded persistent cookie is younger than the maximum
// lifetime and has not been revoked. It does not check content.Expires.
func (s *Service) IsPersistentCookieValid(ctx context.Context, content clientside.Content) (bool, error) {
	if !s.config.Now().Before(content.Issued.Add(maxPersistentCookieLifetime)) {
		return false, nil
	}
	revoked, err := s.config.Store.IsRevoked(ctx, cookieAsSession(content))
	return !revoked, err
}

// addPersistentCookie makes e revoke a persistent (remember-me) cookie, unless its value is invalid.
func (s *Service) addPersistentCookie(ctx context.Context, e *ending, cookie string) error {
	content, err := s.codec.Open(clientside.PersistentCookie, cookie)
	if err != nil {
		if err := s.config.CheckKeysCurrent(ctx); err != nil {
			return err
		}
		if content, err = s.codec.Open(clientside.PersistentCookie, cookie); err != nil {
			return nil //nolint:nilerr // an invalid cookie grants no access, so there is nothing to revoke
		}
	}
	until := earlier(content.Expires, content.Issued.Add(maxPersistentCookieLifetime))
	e.revocations = append(e.revocations, session.Revocation{ID: content.ID, Until: until})
	return nil
}
