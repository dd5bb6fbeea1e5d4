package daemon

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"sojourn/cluster/placement"
	"sojourn/cts/clientside"
	"sojourn/internal/realm"
)

// realmKeySet is an immutable snapshot of a sub-realm's token signing keys.
type realmKeySet struct {
	tokenSigners

	base    *keySet // the snapshot whose ring says which generations exist
	changes uint64  // value of keyManager.realmChanges before stored was read
	stored  realm.Document
	own     clientside.RealmKeys
	missing []clientside.Generation
	// canSign is true if only generations that do not sign yet are missing.
	canSign bool
	// failure is why the missing keys could not be stored. It stands until retryAt, so that anonymous
	// requests cannot keep the member generating keys.
	failure error
	retryAt time.Time
}

func realmKeysDocument(r realm.Name, keys clientside.RealmKeys) realm.Document {
	return realm.Document{Kind: realm.KindRealmKeys, Realm: r, ID: string(clientside.GrantSigning), Body: keys.Encode()}
}

// InitialKeys returns the write that keeps a new realm from using the keys that older realms share.
func (k *keyManager) InitialKeys(r realm.Name) []realm.DocumentWrite {
	if !k.cfg.Supports(placement.FeatureRealmKeys) {
		return nil
	}
	return []realm.DocumentWrite{{Document: realmKeysDocument(r, clientside.RealmKeys{Exclusive: true})}}
}

// signersOf returns a realm's token signing keys, and first generates those that the leader has not got to
// yet. Keys that do not sign yet are needed only with withAnnounced, and not if they cannot be stored.
func (k *keyManager) signersOf(ctx context.Context, r realm.Name, withAnnounced bool) (tokenSigners, error) {
	base, err := k.ensureSigningKeys(ctx)
	if err != nil {
		return tokenSigners{}, err
	}
	if r == realm.Root {
		return base.signing, nil
	}
	keys, err := k.loadRealmKeys(ctx, base, r)
	if err != nil {
		return tokenSigners{}, err
	}
	if len(keys.missing) > 0 && (withAnnounced || !keys.canSign) {
		switch complete, err := k.completeRealmKeys(ctx, r); {
		case err == nil:
			keys = complete
		case !keys.canSign:
			return tokenSigners{}, err
		}
	}
	return keys.tokenSigners, nil
}

// loadRealmKeys returns the keys that a sub-realm has. It reads the store only after the keys of some
// realm have changed, and decrypts them only after a change of its own.
func (k *keyManager) loadRealmKeys(ctx context.Context, base *keySet, r realm.Name) (*realmKeySet, error) {
	changes := k.realmChanges.Load()
	var keys realmKeySet
	entry, _ := k.realmKeys.Load(r)
	if cached, ok := entry.(*realmKeySet); ok {
		if cached.changes == changes && cached.base == base {
			return cached, nil
		}
		keys = *cached
	}
	stored := keys.stored
	var err error
	if keys.base == nil || keys.changes != changes {
		stored, err = k.cfg.Documents.Document(ctx, realm.KindRealmKeys, r, string(clientside.GrantSigning))
		if err != nil && !errors.Is(err, realm.ErrNoDocument) {
			return nil, fmt.Errorf("read the keys of realm %s: %w", r, err)
		}
	}
	if keys.base != base || !bytes.Equal(stored.Body, keys.stored.Body) {
		if keys, err = k.buildRealmKeySet(base, stored.Body); err != nil {
			return nil, fmt.Errorf("keys of realm %s: %w", r, err)
		}
	}
	keys.stored = stored
	keys.changes = changes
	loaded := new(keys)
	k.realmKeys.Store(r, loaded)
	return loaded, nil
}

// buildRealmKeySet decrypts the keys in a realm's document, whose body is nil if the realm has none.
func (k *keyManager) buildRealmKeySet(base *keySet, body []byte) (keys realmKeySet, err error) {
	if body != nil {
		if keys.own, err = clientside.DecodeRealmKeys(body); err != nil {
			return keys, err
		}
	}
	shared := base.rings[clientside.GrantSigning]
	ring, missing := shared.ForRealm(keys.own, k.derive, base.builtAt)
	keys.base = base
	keys.missing = missing
	keys.canSign = len(missing) == 0 || missing[0].Number > shared.SigningGeneration(clientside.RS256, base.builtAt)
	keys.tokenSigners, err = buildTokenSigners(ring, k.derive, base.builtAt)
	return keys, err
}

// completeRealmKeys generates and stores the keys that a sub-realm lacks. If members do so at once, all use
// those of the first.
func (k *keyManager) completeRealmKeys(ctx context.Context, r realm.Name) (*realmKeySet, error) {
	unlock, err := k.lockGeneration(ctx)
	if err != nil {
		return nil, err
	}
	defer unlock()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), realmKeysTimeout)
	defer cancel()
	for {
		keys, err := k.loadRealmKeys(ctx, k.currentKeys(), r)
		if err != nil || len(keys.missing) == 0 {
			return keys, err
		}
		if k.now().Before(keys.retryAt) {
			return nil, keys.failure
		}
		own, err := keys.own.Generate(keys.base.rings[clientside.GrantSigning], keys.missing, k.derive, k.random)
		if err == nil {
			_, _, err = k.cfg.Documents.PutDocument(ctx, realmKeysDocument(r, own), realm.Precondition{IfMatch: keys.stored.Rev, IfNoneMatch: keys.stored.Rev == ""})
		}
		if err != nil && !errors.Is(err, realm.ErrConflict) {
			failed := *keys
			failed.failure = fmt.Errorf("create the keys of realm %s: %w", r, err)
			failed.retryAt = k.now().Add(keyRetryInterval)
			k.realmKeys.Store(r, &failed)
			return nil, failed.failure
		}
		k.realmKeys.Delete(r)
	}
}

// realmKeysTimeout limits completeRealmKeys, which other requests wait for even if its caller hangs up.
const realmKeysTimeout = 10 * time.Second

// generateSigningKeys creates the missing keys of the realms that issue tokens.
func (k *keyManager) generateSigningKeys(ctx context.Context, issuers []realm.Name) error {
	var failures []error
	for _, r := range issuers {
		_, err := k.ensureSigningKeys(ctx)
		if err == nil && r != realm.Root {
			_, err = k.completeRealmKeys(ctx, r)
		}
		failures = append(failures, err)
	}
	return errors.Join(failures...)
}
