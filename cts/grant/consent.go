package grant

import (
	"context"
	"time"

	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/realm"
)

// consentLifetime is how long a user's consent is remembered.
const consentLifetime = 365 * 24 * time.Hour

// SaveConsent records that the user of g has consented to g's client and scopes. The consent is
// stored as a grant without tokens or a session, so it outlives logouts, and Revoke withdraws it.
func (s *Service) SaveConsent(ctx context.Context, g Grant) error {
	g.Session, g.Offline = session.ID{}, true
	g, err := s.NewGrant(ctx, g)
	if err != nil {
		return err
	}
	_, _, err = s.putRecord(ctx, token.Consent, g, 0, s.config.Now().Add(consentLifetime))
	return err
}

// ListConsents returns a user's consents that have neither expired nor been withdrawn, newest first.
func (s *Service) ListConsents(ctx context.Context, r realm.Name, username string) ([]Grant, error) {
	return s.listValid(ctx, token.Consent, r, username)
}
