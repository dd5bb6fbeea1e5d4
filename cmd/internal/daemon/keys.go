package daemon

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"sojourn/cluster/placement"
	"sojourn/cmd/internal/secret"
	"sojourn/cts/clientside"
	"sojourn/cts/grant"
	"sojourn/cts/session"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

const (
	// keyReloadTimeout limits how long a request waits for changed signing and encryption keys to
	// be reloaded from the store. If the reload fails, the previous keys stay in use, and the next
	// attempt is made after keyRetryInterval.
	keyReloadTimeout = time.Second
	keyRetryInterval = time.Second
)

// keysConfig holds the dependencies of a keyManager.
type keysConfig struct {
	Documents documentStore
	// CheckQuorum returns nil if this member is in contact with the cluster, and an error if it may
	// be partitioned.
	CheckQuorum func(context.Context) error
	Secret      secret.Secret
	// Realms provides each realm's settings, which determine the signing and encryption keys that
	// must exist, and how long a key stays valid after it is rotated out.
	Realms realmSettings
	// QueueRotation stores a job that calls finishRotation.
	QueueRotation func(context.Context, []rotation) error
	// Supports reports whether the cluster may use a feature.
	Supports func(placement.Feature) bool
	Log      *slog.Logger
}

// documentStore reads and writes configuration documents in the replicated store.
type documentStore interface {
	Document(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error)
	Documents(ctx context.Context, kind realm.DocumentKind, r realm.Name) ([]realm.Document, error)
	PutDocument(ctx context.Context, d realm.Document, p realm.Precondition) (realm.Document, bool, error)
}

// realmSettings provides the realm settings and token lifetimes on which the keys depend.
type realmSettings interface {
	SettingsIncludingInactive(ctx context.Context, r realm.Name) (*realm.Settings, error)
	MaxTokenLifetime(ctx context.Context, r realm.Name) (time.Duration, error)
	MaxAccessTokenLifetime(ctx context.Context, r realm.Name) (time.Duration, error)
}

// keyManager provides this member's signing and encryption keys. It caches the key rings from the
// replicated store, and reloads them on first use after a change. The store notifies every member
// before a write is acknowledged, so a serving member never lacks a key that another member already
// uses.
//
// Package clientside defines the key rings, and keys_rotate.go implements key rotation.
type keyManager struct {
	cfg    keysConfig
	now    func() time.Time
	random io.Reader

	changes         atomic.Uint64 // number of key change notifications, used to detect a stale keySet
	current         atomic.Pointer[keySet]
	lastFailure     atomic.Int64  // time of the last failed reload, in Unix nanoseconds
	reloadLock      chan struct{} // cancelable mutex, held while the keys are reloaded
	settingsChanged chan struct{} // signals that realm settings may require keys that do not exist yet
	generateLock    chan struct{} // cancelable mutex, held while ID token signing keys are generated

	realmChanges atomic.Uint64 // like changes, for the keys of sub-realms
	realmKeys    sync.Map      // the *realmKeySet of each realm.Name that has needed one
}

// keySet is an immutable snapshot of the key rings and of the keys derived from them.
type keySet struct {
	rings      map[clientside.RingID]clientside.Ring
	changes    uint64    // value of keyManager.changes before the rings were read
	builtAt    time.Time // has no monotonic reading, so that it reveals a clock that was set back
	validUntil time.Time // time of the next scheduled change of a key ring; zero if there is none

	authIDs        *wire.AuthIDKeys
	sessionKeys    session.TokenKeys
	clientSideKeys *clientside.Keys
	grants         *grant.Keys
	signing        tokenSigners // those of the top-level realm
}

// newKeyManager returns a keyManager for this member's signing and encryption keys. It starts with
// the initial, unrotated keys, which are derived from the cluster secret, and loads the current
// keys from the store on first use.
func newKeyManager(c keysConfig) (*keyManager, error) {
	k := &keyManager{cfg: c, now: time.Now, random: rand.Reader, reloadLock: make(chan struct{}, 1), settingsChanged: make(chan struct{}, 1), generateLock: make(chan struct{}, 1)}
	k.changes.Store(1) // marks the initial keys as stale, so that the first use reads the store
	first, err := k.buildKeySet(nil, 0)
	k.current.Store(first)
	return k, err
}

// AuthIDKeys returns the keys that sign and verify authIds, the tokens of logins in progress. It
// returns the same pointer until the keys are reloaded.
func (k *keyManager) AuthIDKeys() *wire.AuthIDKeys { return k.currentKeys().authIDs }

// ClientSideKeys returns the keys that sign and encrypt client-side tokens. It returns the same
// pointer until the keys are reloaded.
func (k *keyManager) ClientSideKeys() *clientside.Keys { return k.currentKeys().clientSideKeys }

// SessionKeys returns the keys that authenticate the tokens of server-side sessions.
func (k *keyManager) SessionKeys() session.TokenKeys { return k.currentKeys().sessionKeys }

// SessionIDKeys returns the keys for computing session IDs. The key for session IDs is never
// rotated, so this method does not read the store.
func (k *keyManager) SessionIDKeys() session.TokenKeys { return k.current.Load().sessionKeys }

// Sync brings this member's signing and encryption keys up to date, so that it has every key that
// other members may have used. It waits until this member holds a read lease, and returns an
// *unavailable.Error if it cannot confirm that the keys are current.
func (k *keyManager) Sync(ctx context.Context) error {
	if err := k.cfg.CheckQuorum(ctx); err != nil {
		return err
	}
	return k.reloadIfStale(ctx)
}

// buildKeySet derives the usable signing and encryption keys from the key rings, each of which
// lists the key versions for one purpose. A purpose without a ring gets its initial key.
// changeCount is the value of k.changes before the rings were read, and is used later to detect
// that the result is stale.
func (k *keyManager) buildKeySet(rings map[clientside.RingID]clientside.Ring, changeCount uint64) (*keySet, error) {
	now := k.now()
	keys := &keySet{rings: map[clientside.RingID]clientside.Ring{}, changes: changeCount, builtAt: now.Round(0)}
	var tokens []clientside.Key
	var err error
	for _, purpose := range clientside.RingIDs() {
		ring, ok := rings[purpose]
		if !ok {
			ring = clientside.InitialRing()
		}
		readable := ring.WithoutUnreadableKeys(purpose, k.derive)
		if len(readable.PrivateKeyAlgorithms()) < len(ring.PrivateKeyAlgorithms()) {
			k.cfg.Log.Warn("private keys were encrypted with a different cluster secret: generating new keys", "purpose", purpose)
		}
		ring = readable
		keys.rings[purpose] = ring
		if next := ring.NextChange(now); !next.IsZero() && (keys.validUntil.IsZero() || next.Before(keys.validUntil)) {
			keys.validUntil = next
		}
		switch purpose {
		case clientside.AuthID:
			s := ring.DeriveSecrets(purpose, k.derive, now)
			keys.authIDs = &wire.AuthIDKeys{Active: s.Active, Older: s.Others}
		case clientside.TokenMAC:
			s := ring.DeriveSecrets(purpose, k.derive, now)
			keys.sessionKeys = session.NewTokenKeys(k.cfg.Secret.Original().Derive(secret.TokenSecret), s.Active, s.Others...)
		case clientside.GrantEncryption:
			keys.grants, err = grant.NewKeys(ring.DeriveSecrets(purpose, k.derive, now))
		case clientside.GrantSigning:
			keys.signing, err = buildTokenSigners(ring, k.derive, now)
		default:
			var more []clientside.Key
			more, err = ring.ClientSideKeys(purpose, k.derive, now)
			tokens = append(tokens, more...)
		}
		if err != nil {
			return nil, fmt.Errorf("keys for %s: %w", purpose, err)
		}
	}
	keys.clientSideKeys, err = clientside.NewKeys(tokens)
	return keys, err
}

func (k *keyManager) derive(secretID, label string, size int) []byte {
	return k.cfg.Secret.ByID(secretID).Expand(label, size)
}

// currentSecretID returns the ID of the cluster secret from which new key generations are derived.
// It returns "" while the cluster still uses its first secret.
func (k *keyManager) currentSecretID() string {
	if id := k.cfg.Secret.ID(); id != k.cfg.Secret.Original().ID() {
		return id
	}
	return ""
}

// currentKeys returns the key set, and reloads it first if it is stale. If the reload fails, it
// returns the previous keys. A caller that then sees a token with an unknown, newer key must call
// Sync before rejecting the token.
func (k *keyManager) currentKeys() *keySet {
	keys := k.current.Load()
	if k.isUpToDate(keys) {
		return keys
	}
	if since := k.now().UnixNano() - k.lastFailure.Load(); since >= 0 && since < int64(keyRetryInterval) {
		return keys
	}
	ctx, cancel := context.WithTimeout(context.Background(), keyReloadTimeout)
	defer cancel()
	if err := k.reloadIfStale(ctx); err != nil {
		k.lastFailure.Store(k.now().UnixNano())
		k.cfg.Log.Info("cannot reload the keys: the previous keys stay in use", "err", err)
	}
	return k.current.Load()
}

// keyCodec seals and opens client-side tokens with the member's current keys. It reports a token's
// key as newer than its own only if it cannot sync the keys. After a successful sync, such a token
// is either forged or predates the restore of a backup.
type keyCodec struct {
	*clientside.Codec
	keys *keyManager
}

// Codec returns a codec for client-side tokens that always uses the current keys.
func (k *keyManager) Codec() keyCodec { return keyCodec{clientside.New(k.ClientSideKeys, k.random), k} }

// Open verifies and decrypts a client-side token. If the token uses a newer key than this member
// has, Open syncs the keys and tries again. It returns a *clientside.NewerKeyError only if that
// sync fails.
func (c keyCodec) Open(p clientside.Purpose, token string) (clientside.Content, error) {
	content, err := c.Codec.Open(p, token)
	newer := &clientside.NewerKeyError{}
	if !errors.As(err, &newer) {
		return content, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), keyReloadTimeout)
	defer cancel()
	if c.keys.Sync(ctx) != nil {
		return clientside.Content{}, err
	}
	if content, err = c.Codec.Open(p, token); errors.As(err, &newer) {
		err = clientside.ErrInvalidToken
	}
	return content, err
}

// isUpToDate reports whether a key set is still current: no key ring has changed since it was
// built, no scheduled key change is due, and the clock has not been set back.
func (k *keyManager) isUpToDate(keys *keySet) bool {
	now := k.now()
	return keys.changes == k.changes.Load() && !now.Before(keys.builtAt) && (keys.validUntil.IsZero() || now.Before(keys.validUntil))
}

// reloadIfStale rebuilds the cached signing and encryption keys if the stored keys have changed or
// a scheduled key change is due. Only the first case reads the store. Only one reload runs at a
// time.
func (k *keyManager) reloadIfStale(ctx context.Context) error {
	if k.isUpToDate(k.current.Load()) {
		return nil
	}
	select { // lock with a channel, so that ctx can cancel the wait behind a slow store read
	case k.reloadLock <- struct{}{}:
		defer func() { <-k.reloadLock }()
	case <-ctx.Done():
		return &unavailable.Error{Reason: "the keys are still loading", RetryAfter: keyRetryInterval}
	}
	keys := k.current.Load()
	changes := k.changes.Load() // load the counter first, so that a change during the read marks the result stale
	rings := keys.rings
	if keys.changes != changes {
		var err error
		if rings, err = k.readRings(ctx); err != nil {
			return err
		}
	} else if k.isUpToDate(keys) {
		return nil
	}
	next, err := k.buildKeySet(rings, changes)
	if err != nil {
		return err
	}
	k.current.Store(next)
	return nil
}

// readRings reads from the store the key ring (the list of key versions) of each key purpose that
// has one.
func (k *keyManager) readRings(ctx context.Context) (map[clientside.RingID]clientside.Ring, error) {
	stored, err := k.cfg.Documents.Documents(ctx, realm.KindKeys, realm.Root)
	if err != nil {
		return nil, fmt.Errorf("read the keys: %w", err)
	}
	rings := map[clientside.RingID]clientside.Ring{}
	for _, d := range stored {
		if rings[clientside.RingID(d.ID)], err = clientside.DecodeRing(d.Body); err != nil {
			return nil, fmt.Errorf("keys for %s: %w", d.ID, err)
		}
	}
	return rings, nil
}
