package sessions

import (
	"context"
	"time"

	"sojourn/cts/clientside"
	"sojourn/cts/session"
	"sojourn/internal/realm"
)

// rememberedLife is how long after it was given a persistent cookie lets in at most,
// whatever its tree says: so long it is remembered that all of a user's were ended.
const rememberedLife = 10 * 365 * 24 * time.Hour

// A persistent cookie is another thing that its holder keeps, and ends as a client-side
// session does: by itself, or with all of its user's.
func remembered(c clientside.Content) session.Session {
	x := session.Session{ID: c.ID, ClientSide: true, Created: c.Issued}
	x.Principal.Realm, x.Principal.Username = realm.Name(c.Realm), c.Subject
	return x
}

// Remember is when a persistent cookie that is made now is to say that it was: after all
// of its user's have ended, in whole seconds.
func (s *Service) Remember(ctx context.Context, c clientside.Content) (time.Time, error) {
	issued, err := s.afterAll(ctx, remembered(c))
	if err == nil && issued.Equal(c.Issued) { // the cookie rounds the time down, perhaps to before a denial
		c.Issued = c.Issued.Truncate(time.Second)
		issued, err = s.afterAll(ctx, remembered(c))
	}
	if !issued.Equal(c.Issued) {
		issued = issued.Add(time.Second - 1).Truncate(time.Second)
	}
	return issued, err
}

// Remembers reports whether a persistent cookie has not ended since it was given.
func (s *Service) Remembers(ctx context.Context, c clientside.Content) (bool, error) {
	if !s.config.Now().Before(c.Issued.Add(rememberedLife)) {
		return false, nil
	}
	denied, err := s.config.Store.IsRevoked(ctx, remembered(c))
	return !denied, err
}

// Forget ends the persistent cookie that a text is, if it is one.
func (s *Service) Forget(ctx context.Context, text string) error {
	c, err := s.codec.Open(clientside.PersistentCookie, text)
	if err != nil {
		if err := s.config.Current(ctx); err != nil {
			return err
		}
		if c, err = s.codec.Open(clientside.PersistentCookie, text); err != nil {
			return nil //nolint:nilerr // it lets nobody in
		}
	}
	until := earlier(c.Expires, c.Issued.Add(rememberedLife))
	return s.config.Store.Revoke(ctx, session.Logout, session.Denial{ID: c.ID, Until: until})
}
