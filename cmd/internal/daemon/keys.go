package daemon

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/go-jose/go-jose/v4"

	"sojourn/cmd/internal/secret"
	"sojourn/cts/clientside"
	"sojourn/cts/grant"
	"sojourn/cts/session"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

const (
	// keysPatience is how long a request waits for keys to be read again after a
	// change, and pause for how long those before are used when that failed.
	keysPatience = time.Second
	keysPause    = time.Second
)

// keysConfig is what the keys of a member come from.
type keysConfig struct {
	Documents sharedDocuments
	// Reached is nil when this member is not cut off from the others.
	Reached func(context.Context) error
	Secret  secret.Secret
	// Realms say which keys are needed, and for how long.
	Realms keyRealms
	Log    *slog.Logger
}

// sharedDocuments are those of the replicated store.
type sharedDocuments interface {
	Document(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error)
	Documents(ctx context.Context, kind realm.DocumentKind, r realm.Name) ([]realm.Document, error)
	PutDocument(ctx context.Context, d realm.Document, p realm.Precondition) (realm.Document, bool, error)
}

// keyRealms are the settings of realms.
type keyRealms interface {
	SettingsIncludingInactive(ctx context.Context, r realm.Name) (*realm.Settings, error)
	MaxTokenLifetime(ctx context.Context, r realm.Name) (time.Duration, error)
}

// keyManager has the keys that this member works with. They are a copy of what the
// store's documents say, read again by whoever needs a key after a change: the
// store tells of a change before the write of it returns anywhere, so a member
// that answers never misses a generation that another uses already. The rules of their
// rings are those of package clientside; keys_rotate.go is what changes them.
type keyManager struct {
	cfg    keysConfig
	now    func() time.Time
	random io.Reader

	changes atomic.Uint64 // counts the calls of Changed
	current atomic.Pointer[edition]
	failed  atomic.Int64  // when reading failed last, Unix nanoseconds
	reading chan struct{} // held by the one who reads
	wanted  chan struct{} // holds one: settings may ask for keys that nobody has made
	making  chan struct{} // held by the one who makes private keys
}

type edition struct {
	rings   map[clientside.RingID]clientside.Ring
	changes uint64    // before they were read
	until   time.Time // when a generation ends; zero for never

	authIDs *wire.AuthIDKeys
	marks   session.TokenKeys
	tokens  *clientside.Keys
	grants  *grant.Keys
	signers map[clientside.Algorithm]jose.Signer // of ID tokens
	public  *jose.JSONWebKeySet
}

// newKeys makes keys of the first generation, which is all there is until the
// store says otherwise.
func newKeys(c keysConfig) (*keyManager, error) {
	k := &keyManager{cfg: c, now: time.Now, random: rand.Reader, reading: make(chan struct{}, 1), wanted: make(chan struct{}, 1), making: make(chan struct{}, 1)}
	k.changes.Store(1) // nothing has been read
	first, err := k.ready(nil, 0)
	k.current.Store(first)
	return k, err
}

// AuthIDs are the keys that authIds are signed with; the same pointer means the
// same keys.
func (k *keyManager) AuthIDs() *wire.AuthIDKeys { return k.fresh().authIDs }

// Tokens are the keys of client-side tokens; the same pointer means the same
// keys.
func (k *keyManager) Tokens() *clientside.Keys { return k.fresh().tokens }

// Marks are the keys of the tokens of stored sessions.
func (k *keyManager) Marks() session.TokenKeys { return k.fresh().marks }

// First are the keys that make the ids of sessions, which no rotation changes. It
// reads nothing.
func (k *keyManager) First() session.TokenKeys { return k.current.Load().marks }

// Current is nil when this member has all keys that others may have used. It
// waits for that as a read does; the error is a *unavailable.Error.
func (k *keyManager) Current(ctx context.Context) error {
	if err := k.cfg.Reached(ctx); err != nil {
		return err
	}
	return k.renew(ctx)
}

// ready makes the keys of rings; purposes without a ring have the first.
func (k *keyManager) ready(rings map[clientside.RingID]clientside.Ring, changes uint64) (*edition, error) {
	now := k.now()
	e := &edition{rings: map[clientside.RingID]clientside.Ring{}, changes: changes}
	var tokens []clientside.Key
	var err error
	for _, p := range clientside.RingIDs() {
		ring, there := rings[p]
		if !there {
			ring = clientside.InitialRing()
		}
		readable := ring.WithoutUnreadableKeys(p, k.derive)
		if len(readable.PrivateKeyAlgorithms()) < len(ring.PrivateKeyAlgorithms()) {
			k.cfg.Log.Warn("private keys were encrypted with a different cluster secret: generating new keys", "purpose", p)
		}
		ring = readable
		e.rings[p] = ring
		if next := ring.NextChange(now); !next.IsZero() && (e.until.IsZero() || next.Before(e.until)) {
			e.until = next
		}
		switch p {
		case clientside.AuthID:
			s := ring.DeriveSecrets(p, k.derive, now)
			e.authIDs = &wire.AuthIDKeys{Active: s.Active, Older: s.Others}
		case clientside.TokenMAC:
			s := ring.DeriveSecrets(p, k.derive, now)
			e.marks = session.TokenKeys{Secret: k.cfg.Secret.First().Derive(secret.TokenSecret), MACKey: s.Active, AcceptedMACKeys: s.Others}
		case clientside.GrantEncryption:
			e.grants, err = grant.NewKeys(ring.DeriveSecrets(p, k.derive, now))
		case clientside.GrantSigning:
			e.signers, e.public, err = signing(ring, k.derive, now)
		default:
			var more []clientside.Key
			more, err = ring.ClientSideKeys(p, k.derive, now)
			tokens = append(tokens, more...)
		}
		if err != nil {
			return nil, fmt.Errorf("keys for %s: %w", p, err)
		}
	}
	e.tokens, err = clientside.NewKeys(tokens)
	return e, err
}

func (k *keyManager) derive(secret, label string, size int) []byte {
	return k.cfg.Secret.Named(secret).Expand(label, size)
}

// present names the secret for a new generation; the first has no name, as long as there is no
// other.
func (k *keyManager) present() string {
	if id := k.cfg.Secret.ID(); id != k.cfg.Secret.First().ID() {
		return id
	}
	return ""
}

// fresh are the keys of now. When they cannot be read, those before are
// returned: what a newer key has made is then not recognised, and whoever finds
// that asks whether this member is cut off.
func (k *keyManager) fresh() *edition {
	e := k.current.Load()
	if k.valid(e) {
		return e
	}
	if since := k.now().UnixNano() - k.failed.Load(); since >= 0 && since < int64(keysPause) {
		return e
	}
	ctx, cancel := context.WithTimeout(context.Background(), keysPatience)
	defer cancel()
	if err := k.renew(ctx); err != nil {
		k.failed.Store(k.now().UnixNano())
		k.cfg.Log.Info("cannot reload the keys: the previous keys stay in use", "err", err)
	}
	return k.current.Load()
}

// keyCodec seals and opens client-side tokens. What has a newer key than any here is
// said to have one only while this member cannot learn of others: once it knows
// that it has them all, the text is a forgery, or of before a backup was restored.
type keyCodec struct {
	*clientside.Codec
	keys *keyManager
}

// Codec works with the keys of now.
func (k *keyManager) Codec() keyCodec { return keyCodec{clientside.New(k.Tokens, k.random), k} }

// Open is Codec.Open.
func (c keyCodec) Open(p clientside.Purpose, text string) (clientside.Content, error) {
	content, err := c.Codec.Open(p, text)
	newer := &clientside.NewerKeyError{}
	if !errors.As(err, &newer) {
		return content, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), keysPatience)
	defer cancel()
	if c.keys.Current(ctx) != nil {
		return clientside.Content{}, err
	}
	if content, err = c.Codec.Open(p, text); errors.As(err, &newer) {
		err = clientside.ErrInvalidToken
	}
	return content, err
}

// valid reports whether nothing has changed since an edition was made.
func (k *keyManager) valid(e *edition) bool {
	return e.changes == k.changes.Load() && (e.until.IsZero() || k.now().Before(e.until))
}

func (k *keyManager) renew(ctx context.Context) error {
	if k.valid(k.current.Load()) {
		return nil
	}
	select { // the store may keep a reader waiting
	case k.reading <- struct{}{}:
		defer func() { <-k.reading }()
	case <-ctx.Done():
		return &unavailable.Error{Reason: "the keys are still loading", RetryAfter: keysPause}
	}
	e := k.current.Load()
	changes := k.changes.Load() // before reading: a change during it makes it stale
	rings := e.rings
	if e.changes != changes {
		var err error
		if rings, err = k.read(ctx); err != nil {
			return err
		}
	} else if k.valid(e) {
		return nil
	}
	next, err := k.ready(rings, changes)
	if err != nil {
		return err
	}
	k.current.Store(next)
	return nil
}

func (k *keyManager) read(ctx context.Context) (map[clientside.RingID]clientside.Ring, error) {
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
