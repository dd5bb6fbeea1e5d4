package oauth2

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/go-jose/go-jose/v4"

	"sojourn/actors/script"
	"sojourn/internal/cache"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// jwksCache caches the public keys that clients publish at their JWKS URIs. A key set is fetched
// again when it is stale or lacks a requested key, but at most once per jwksMinFetchInterval.
type jwksCache struct {
	call func(context.Context, script.Request) (script.Response, error) // Config.Call, which makes the HTTP requests

	mu      sync.Mutex
	entries cache.Map[string, *jwksEntry] // keyed by JWKS URI
}

func newJWKSCache(call func(context.Context, script.Request) (script.Response, error)) *jwksCache {
	return &jwksCache{call: call}
}

// jwksEntry holds the cached keys of one JWKS URI. The channel lock is a mutex that guards the
// other fields and can be awaited with a context.
type jwksEntry struct {
	lock        chan struct{}
	keys        []jose.JSONWebKey
	err         error     // error from the latest fetch, or nil
	fetchedAt   time.Time // time of the last successful fetch
	attemptedAt time.Time
}

const (
	maxJWKSEntries       = 1000
	maxKeysPerSet        = 100
	jwksRefreshInterval  = time.Hour      // cached keys are fetched again at this age
	jwksMaxAge           = 24 * time.Hour // how long cached keys stay usable while fetches fail
	jwksMinFetchInterval = time.Minute    // minimum time between fetches of one JWKS URI
)

// clientKeys returns a client's public keys, from its JWKS URI if it has one and otherwise from its
// configuration. If keyID is not empty and not in the cache, the key set is fetched again, subject
// to jwksMinFetchInterval.
func (c *jwksCache) clientKeys(ctx context.Context, client *realm.Client, keyID string, now time.Time) ([]jose.JSONWebKey, error) {
	if client.JWKSURL == "" {
		return parsePublicKeys(client.KeySet)
	}
	entry := c.entryFor(client.JWKSURL)
	select {
	case entry.lock <- struct{}{}:
		defer func() { <-entry.lock }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	missing := keyID != "" && !hasKeyID(entry.keys, keyID)
	if (missing || now.Sub(entry.fetchedAt) >= jwksRefreshInterval) && now.Sub(entry.attemptedAt) >= jwksMinFetchInterval {
		entry.attemptedAt = now
		// Finish the fetch even if this request is canceled, because other requests share the
		// result.
		keys, err := c.fetch(context.WithoutCancel(ctx), client.JWKSURL)
		if entry.err = err; err == nil {
			entry.keys, entry.fetchedAt = keys, now
		}
	}
	if entry.err != nil && keyID != "" && !hasKeyID(entry.keys, keyID) { // the fetch failed, so the key may exist: report the outage
		return nil, entry.err
	}
	if now.Sub(entry.fetchedAt) >= jwksMaxAge {
		return nil, cmp.Or(entry.err, error(errInvalidClient))
	}
	return entry.keys, nil
}

func hasKeyID(keys []jose.JSONWebKey, keyID string) bool {
	for _, key := range keys {
		if key.KeyID == keyID {
			return true
		}
	}
	return false
}

// entryFor returns the cache entry for jwksURI, creating it if necessary. If the cache is full, an
// arbitrary entry is evicted.
func (c *jwksCache) entryFor(jwksURI string) *jwksEntry {
	c.mu.Lock()
	defer c.mu.Unlock()
	entry := c.entries[jwksURI]
	if entry == nil {
		entry = &jwksEntry{lock: make(chan struct{}, 1)}
		c.entries.Put(jwksURI, entry, maxJWKSEntries)
	}
	return entry
}

// fetch downloads and parses the key set at jwksURI. A failed download returns *unavailable.Error,
// because it does not prove that the client's credentials are wrong.
func (c *jwksCache) fetch(ctx context.Context, jwksURI string) ([]jose.JSONWebKey, error) {
	if c.call == nil {
		return nil, errInvalidClient
	}
	resp, err := c.call(ctx, script.Request{Method: http.MethodGet, URL: jwksURI, Headers: map[string][]string{"Accept": {"application/json"}}})
	if err == nil && resp.Status != http.StatusOK {
		err = fmt.Errorf("status %d", resp.Status)
	}
	var keys []jose.JSONWebKey
	if err == nil {
		keys, err = parsePublicKeys(resp.Body)
	}
	if err != nil {
		return nil, &unavailable.Error{Reason: fmt.Sprintf("cannot fetch the client's JWKS from %s: %v", jwksURI, err), RetryAfter: jwksMinFetchInterval}
	}
	return keys, nil
}

// parsePublicKeys returns the public keys in a JWK set or in a PEM certificate. It skips keys of
// unknown types.
func parsePublicKeys(data string) ([]jose.JSONWebKey, error) {
	if strings.HasPrefix(strings.TrimSpace(data), "-----BEGIN") {
		block, _ := pem.Decode([]byte(strings.TrimSpace(data)))
		if block == nil {
			return nil, errInvalidClient
		}
		certificate, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("read a client's certificate: %w", err)
		}
		return []jose.JSONWebKey{{Key: certificate.PublicKey}}, nil
	}
	if data == "" {
		return nil, nil
	}
	var set struct {
		Keys []json.RawMessage `json:"keys"`
	}
	if err := json.Unmarshal([]byte(data), &set); err != nil {
		return nil, fmt.Errorf("read a client's keys: %w", err)
	}
	var keys []jose.JSONWebKey
	for _, raw := range set.Keys[:min(len(set.Keys), maxKeysPerSet)] {
		var key jose.JSONWebKey
		if key.UnmarshalJSON(raw) != nil {
			continue
		}
		if public := key.Public(); public.Valid() { // skips symmetric keys, which have no public part
			keys = append(keys, public)
		}
	}
	return keys, nil
}
