package daemon

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync/atomic"
	"time"

	"sojourn/actors/catalog"
	"sojourn/actors/journey"
	"sojourn/cmd/internal/secret"
	"sojourn/cts"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/textfile"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
	"sojourn/internal/users/userstore"
)

// apiStore adapts the embedded store and the password hashing pool to the interfaces of the REST
// API. It converts store errors to API errors.
type apiStore struct {
	normalizingStore
	now            func() time.Time
	hashing        *userstore.HashPool
	fingerprintKey fingerprintKey
	// keepImported is true if the password hashes of imported users are stored unchanged. Otherwise
	// they are wrapped in a stronger hash.
	keepImported bool
}

// toAPIError converts the store's errors for exceeded limits and invalid backups to
// *api.InvalidError. It returns other errors unchanged.
func toAPIError(err error) error {
	if errors.Is(err, cts.ErrLimit) || errors.Is(err, cts.ErrBackup) {
		return &api.InvalidError{Err: err}
	}
	return err
}

// prepareImportedHash returns the password hash to store for a hash that an API caller supplied. An
// up-to-date hash is returned unchanged. A hash with outdated parameters or from another system is
// hashed again with the current parameters, unless keepImported is set, and is returned with a
// fingerprint of the original.
func (s apiStore) prepareImportedHash(ctx context.Context, hash identity.Hash) (identity.Hash, identity.Digest, error) {
	if !password.NeedsRehash(hash, s.hashing.Params()) {
		return hash, identity.Digest{}, nil
	}
	fingerprint := s.fingerprintKey.fingerprint(hash)
	if s.keepImported {
		return hash, fingerprint, nil
	}
	wrapped, err := s.hashing.Wrap(ctx, hash)
	return wrapped, fingerprint, err
}

// fingerprintKey is the HMAC key for fingerprints of imported password hashes. A fingerprint
// identifies the original hash after it has been wrapped or replaced.
type fingerprintKey []byte

// fingerprint returns the truncated HMAC-SHA256 of an imported password hash.
func (k fingerprintKey) fingerprint(hash identity.Hash) identity.Digest {
	mac := hmac.New(sha256.New, k)
	mac.Write([]byte("imported\x00" + string(hash)))
	return identity.Digest(mac.Sum(nil)[:len(identity.Digest{})])
}

// HasPasswordHash reports whether hash is the user's current password hash, or the hash with which
// the user was imported.
func (s apiStore) HasPasswordHash(user identity.Identity, hash identity.Hash) bool {
	return hash == user.Hash || user.ImportedHash == s.fingerprintKey.fingerprint(hash)
}

func (s apiStore) Hash(ctx context.Context, password identity.Secret) (identity.Hash, error) {
	return s.hashing.Hash(ctx, password)
}

func (s apiStore) Restore(ctx context.Context, backup io.Reader) error {
	return toAPIError(s.Store.Restore(ctx, backup))
}

// sessionStore adapts the replicated store for package sessions. It converts store errors to API
// errors.
type sessionStore struct{ *cts.Store }

func (s sessionStore) SetProperties(ctx context.Context, id session.ID, changes map[string]string) (session.Session, error) {
	updated, err := s.Sessions.SetProperties(ctx, id, changes)
	return updated, toAPIError(err)
}

// realmsWithFallback looks up realm settings, and returns default settings for a deleted realm so
// that its remaining sessions can still be ended.
type realmsWithFallback struct{ *catalog.Catalog }

// SettingsIncludingInactive returns the settings of a realm, even if the realm is deactivated. If
// the realm does not exist, it returns the default settings.
func (r realmsWithFallback) SettingsIncludingInactive(ctx context.Context, name realm.Name) (*realm.Settings, error) {
	settings, err := r.Catalog.SettingsIncludingInactive(ctx, name)
	if errors.Is(err, journey.ErrNoRealm) {
		defaults := realm.DefaultSettings()
		return &defaults, nil
	}
	return settings, err
}

// storeHealth is the part of the replicated store that reports readiness, free disk space and fatal
// errors.
type storeHealth interface {
	Ready() error
	CheckDiskSpace() error
	Failed() <-chan struct{}
	Failure() error
}

// healthChecker implements the liveness and readiness checks. A member is live unless its store has
// failed, and ready while it can serve logins and is not shutting down.
type healthChecker struct {
	store    storeHealth
	draining *atomic.Bool
}

func (h healthChecker) Live() error { return h.store.Failure() }

// Ready returns nil if the member can serve all requests: it is not shutting down, its store is
// ready, and it has enough disk space.
func (h healthChecker) Ready() error {
	if err := h.ReadyForReads(); err != nil {
		return err
	}
	return h.store.CheckDiskSpace()
}

// ReadyForReads returns nil if the member can serve requests that store nothing. Unlike Ready, it
// ignores low disk space.
func (h healthChecker) ReadyForReads() error {
	if h.draining.Load() {
		return &unavailable.Error{Reason: "this member is shutting down", RetryAfter: time.Second}
	}
	return h.store.Ready()
}

func readKeyFile(file string) ([]byte, error) {
	data, err := textfile.ReadArmoredFile(file)
	if err != nil {
		return nil, fmt.Errorf("read key file: %w", err)
	}
	key, err := secret.ParseKey(data)
	if err != nil {
		return nil, fmt.Errorf("key file %s: %w", file, err)
	}
	return key, nil
}

// normalizingStore looks up users in the embedded store and tolerates invisible characters in typed
// or pasted names. It tries the exact name first, because older usernames may contain such
// characters, and then the name without them (identity.StripInvisible).
type normalizingStore struct{ *cts.Store }

func (s normalizingStore) Identity(ctx context.Context, r realm.Name, name string) (identity.Identity, error) {
	user, err := tryNormalized(name, func(name string) (identity.Identity, error) { return s.Directory.Identity(ctx, r, name) })
	if err == nil && !identity.SameAddress(user.Name, name) {
		return identity.Identity{}, identity.ErrNotFound
	}
	return user, err
}

// PutIdentity also reports identity.ErrNameTaken, because Identity does not find every user whose key
// blocks a name.
func (s normalizingStore) PutIdentity(ctx context.Context, user identity.Identity, createOnly bool) error {
	err := s.Directory.PutIdentity(ctx, user, createOnly)
	if errors.Is(err, cts.ErrExists) {
		return errors.Join(identity.ErrNameTaken, err)
	}
	return err
}

func (s normalizingStore) SearchIdentity(ctx context.Context, r realm.Name, attribute, value string) (identity.Identity, error) {
	user, err := tryNormalized(value, func(value string) (identity.Identity, error) {
		return s.Directory.SearchIdentity(ctx, r, attribute, value)
	})
	matches := func(own string) bool { return identity.SameAddress(own, value) }
	if err == nil && identity.MayBeEmail(value) && record.IsIndexedAttribute(attribute) && !matches(user.Name) && !slices.ContainsFunc(user.Values(attribute), matches) {
		return identity.Identity{}, identity.ErrNotFound
	}
	return user, err
}

func (s normalizingStore) UpdateIdentity(ctx context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	return tryNormalized(name, func(name string) (identity.Identity, error) { return s.Directory.UpdateIdentity(ctx, r, name, c) })
}

// tryNormalized calls lookup with value. If no user is found and value contains invisible
// characters, it calls lookup again without them.
func tryNormalized(value string, lookup func(string) (identity.Identity, error)) (identity.Identity, error) {
	found, err := lookup(value)
	if normalized := identity.StripInvisible(value); normalized != value && errors.Is(err, identity.ErrNotFound) {
		return lookup(normalized)
	}
	return found, err
}
