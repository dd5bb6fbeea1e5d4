package sessions

import (
	"context"
	"crypto/sha256"
	"errors"
	"sync"
	"time"

	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/cache"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// markerCache remembers the realms for which this member has recently verified the realm marker. A
// realm marker is a token in the store that shows that the realm may have client-side sessions.
//
// Client-side sessions cannot be listed, so ending all of a user's sessions requires a long-lived
// revocation record. In a realm without a marker, deleting a user needs no such record for
// sessions.
//
// A marker outlives every client-side session that was created under it. A member writes the marker
// before it creates the first session, and refreshes it twice a day.
type markerCache struct {
	mu sync.Mutex
	// recheckAt holds, for each realm, the time at which its marker token must be checked in the
	// store again.
	recheckAt cache.Map[realm.Name, time.Time]
	// restores counts how often the store's data has been replaced, so that a check that overlaps a
	// restore is not cached.
	restores int
}

const (
	markerRefreshInterval = 12 * time.Hour
	markerLifetime        = session.MaxClientSideLifetime + 3*markerRefreshInterval
	// maxCachedMarkers limits the number of realms in markerCache. An evicted realm's marker is
	// read from the store again.
	maxCachedMarkers = 10_000
	// maxMarkerAttempts limits the compare-and-set attempts to write a realm's marker token while
	// other members are writing it too.
	maxMarkerAttempts = 3
)

// markerTokenID returns the ID of the stored token that marks a realm as having client-side
// sessions.
func markerTokenID(r realm.Name) token.ID {
	sum := sha256.Sum256([]byte(r))
	return token.ID(sum[:16])
}

// ensureRealmMarker records in the store that the realm has client-side sessions. It writes the
// marker token only if the token is missing or due for a refresh.
func (s *Service) ensureRealmMarker(ctx context.Context, r realm.Name) error {
	now := s.config.Now()
	s.markers.mu.Lock()
	cached, restores := now.Before(s.markers.recheckAt[r]), s.markers.restores
	s.markers.mu.Unlock()
	if cached {
		return nil
	}
	marker, err := s.config.Store.Token(ctx, token.ClientSideRealm, markerTokenID(r), 0)
	if err != nil && !errors.Is(err, token.ErrNotFound) {
		return err
	}
	for attempts := 0; marker.Expires.Before(now.Add(markerLifetime - markerRefreshInterval)); attempts++ {
		if attempts == maxMarkerAttempts {
			return &unavailable.Error{Reason: "several members are updating the realm's session lifetime record", RetryAfter: time.Second}
		}
		// If another member wins this compare-and-set, its marker token serves as well, unless that
		// member's clock is far behind. The loop condition checks for that case.
		marker, _, err = s.config.Store.PutToken(ctx, token.Put{
			Kind: token.ClientSideRealm, ID: markerTokenID(r), Seq: marker.Seq, Expires: now.Add(markerLifetime), Body: []byte(r),
		})
		if err != nil {
			return err
		}
	}
	s.markers.mu.Lock()
	defer s.markers.mu.Unlock()
	if restores != s.markers.restores {
		return nil // do not cache the result: a restore may have deleted the marker token
	}
	s.markers.recheckAt.Put(r, now.Add(markerRefreshInterval), maxCachedMarkers)
	return nil
}

// HandleRestore clears the service's cache of realm marker tokens. Call it after the store's data
// has been replaced. It does not block.
func (s *Service) HandleRestore() {
	s.markers.mu.Lock()
	defer s.markers.mu.Unlock()
	s.markers.restores++
	clear(s.markers.recheckAt)
}

// mayHaveClientSideSessions reports whether the realm may have unexpired client-side sessions. It
// is always true if tokens from another system are accepted, because their sessions leave no marker
// in the store.
func (s *Service) mayHaveClientSideSessions(ctx context.Context, r realm.Name) (bool, error) {
	if s.config.Foreign != nil {
		return true, nil
	}
	_, err := s.config.Store.Token(ctx, token.ClientSideRealm, markerTokenID(r), 0)
	if errors.Is(err, token.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}
