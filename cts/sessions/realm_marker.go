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
	// recheckAt holds, for each realm, the time until which this member assumes that the realm's
	// marker is still stored. The marker is a record that shows that the realm may have client-side
	// sessions.
	recheckAt cache.Map[realm.Name, time.Time]
	// restores counts how often a restore has replaced the store's data. A restore may delete a
	// realm's marker (the record that it has client-side sessions), so a marker that was read while
	// this count changed is not cached.
	restores int
}

const (
	markerRefreshInterval = 12 * time.Hour
	markerLifetime        = session.MaxClientSideLifetime + 3*markerRefreshInterval
	// maxCachedMarkers limits how many realms this member remembers as having a marker, the stored
	// record that shows that a realm has client-side sessions. The marker of an evicted realm is
	// read from the store again.
	maxCachedMarkers = 10_000
	// maxMarkerAttempts limits the compare-and-set attempts to record that a realm has client-side
	// sessions, while other members are writing the same record.
	maxMarkerAttempts = 3
)

// markerTokenID returns the ID of the stored token that marks a realm as having client-side
// sessions.
func markerTokenID(r realm.Name) token.ID {
	sum := sha256.Sum256([]byte(r))
	return token.ID(sum[:16])
}

// ensureRealmMarker stores an expiring record, the marker, which shows that the realm has issued
// client-side sessions. It writes the marker only if it is missing or due to be extended.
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
		// Write or extend the marker, the record that shows that the realm has client-side
		// sessions. If another member wins the compare-and-set, its marker is used instead. The
		// loop repeats only if that marker expires too soon, because the other member's clock is
		// far behind.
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

// HandleRestore clears the cache of which realms are recorded in the store as having client-side
// sessions. Call it after the store's data has been replaced. It does not block.
func (s *Service) HandleRestore() {
	s.markers.mu.Lock()
	defer s.markers.mu.Unlock()
	s.markers.restores++
	clear(s.markers.recheckAt)
}

// mayHaveClientSideSessions reports whether the realm may have unexpired client-side sessions,
// based on a marker that is stored when it issues them. It is always true if tokens from another
// system, such as PingAM, are accepted, because that system stores no marker.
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
