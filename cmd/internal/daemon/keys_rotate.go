package daemon

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"sojourn/actors/journey"
	"sojourn/cts/clientside"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// Keys returns the state of all key rings for the REST API, after syncing the keys with the
// cluster.
func (k *keyManager) Keys(ctx context.Context) ([]wire.KeyRing, error) {
	if err := k.Sync(ctx); err != nil {
		return nil, err
	}
	keys := k.current.Load()
	var all []wire.KeyRing
	for _, purpose := range clientside.RingIDs() {
		all = append(all, describeRing(purpose, keys.rings[purpose], k.now()))
	}
	return all, nil
}

// describeRing converts a key ring to its REST API form, without key material. It lists each key
// version (generation) as "announced" (not in use yet), "active" (in use) or "accepted" (replaced,
// but still valid for existing tokens).
func describeRing(purpose clientside.RingID, r clientside.Ring, now time.Time) wire.KeyRing {
	out := wire.KeyRing{Purpose: string(purpose), Private: []string{}}
	for _, a := range r.PrivateKeyAlgorithms() {
		out.Private = append(out.Private, string(a))
	}
	active := r.Active
	if signingGeneration := r.SigningGeneration(clientside.RS256, now); purpose == clientside.GrantSigning && signingGeneration > 0 {
		active = signingGeneration
	}
	for _, g := range r.Accepted(now) {
		state := wire.KeyAccepted
		switch {
		case g.Number == active:
			state = wire.KeyActive
		case g.Number > active:
			state = wire.KeyAnnounced
		}
		out.Generations = append(out.Generations, wire.KeyGeneration{Number: g.Number, State: state, Since: wire.Moment(g.Since), Until: wire.Moment(g.Until)})
	}
	return out
}

// Rotate switches to a new key for each of the named key purposes, such as session-signing, or for
// all purposes if none is given. It returns the resulting state of those keys. The old keys stay
// valid for the duration acceptFor or, if that is nil, for the longest lifetime of their tokens.
func (k *keyManager) Rotate(ctx context.Context, purposes []string, acceptFor *time.Duration) ([]wire.KeyRing, error) {
	var all []clientside.RingID
	for _, name := range purposes {
		purpose := clientside.RingID(name)
		if !slices.Contains(clientside.RingIDs(), purpose) {
			return nil, &api.ConflictError{Reason: "unknown key purpose " + name + "; run \"sojourn keys list\" to see the purposes"}
		}
		all = append(all, purpose)
	}
	if len(all) == 0 {
		all = clientside.RingIDs()
	}
	var rotated []wire.KeyRing
	for _, purpose := range all {
		lifetime, err := k.oldKeyLifetime(ctx, purpose, acceptFor)
		if err != nil {
			return rotated, err
		}
		r, err := k.rotateRing(ctx, purpose, lifetime)
		if err != nil {
			return rotated, err
		}
		rotated = append(rotated, describeRing(purpose, r, k.now()))
	}
	return rotated, nil
}

// oldKeyLifetime returns how long the previous keys of a purpose stay valid after a rotation: the
// longest lifetime that any realm allows for the tokens they protect, and at least the purpose's
// default. If the caller passes a non-nil duration, oldKeyLifetime returns that duration instead.
func (k *keyManager) oldKeyLifetime(ctx context.Context, purpose clientside.RingID, requested *time.Duration) (time.Duration, error) {
	if requested != nil {
		return *requested, nil
	}
	longest := purpose.DefaultRetention()
	err := k.forEachRealm(ctx, func(name realm.Name, s *realm.Settings) error {
		switch purpose {
		case clientside.GrantEncryption:
			lifetime, err := k.cfg.Realms.MaxTokenLifetime(ctx, name)
			if err != nil {
				return err
			}
			longest = max(longest, lifetime)
		case clientside.GrantSigning:
		case clientside.AuthID, clientside.JourneySigning, clientside.JourneyEncryption:
			longest = max(longest, s.JourneyMaxDuration)
		default:
			longest = max(longest, s.MaxSession)
		}
		return nil
	})
	return longest, err
}

// forEachRealm calls fn with the settings of each realm, including the top-level realm. It skips
// realms that are deleted concurrently.
func (k *keyManager) forEachRealm(ctx context.Context, fn func(realm.Name, *realm.Settings) error) error {
	stored, err := k.cfg.Documents.Documents(ctx, realm.KindRealm, realm.Root)
	if err != nil {
		return fmt.Errorf("list the realms: %w", err)
	}
	names := []realm.Name{realm.Root}
	for _, d := range stored {
		names = append(names, realm.Name(d.ID))
	}
	for _, name := range names {
		s, err := k.cfg.Realms.SettingsIncludingInactive(ctx, name)
		if err == nil {
			err = fn(name, s)
		}
		if err != nil && !errors.Is(err, journey.ErrNoRealm) {
			return fmt.Errorf("read settings of realm %s: %w", name, err)
		}
	}
	return nil
}

// rotateRing switches one key purpose to a new key version (generation) in two writes: the first
// distributes the key to all members, and the second puts it into use. The old key stays valid for
// the duration acceptFor. The new generation has private keys for the algorithms in use and for
// extraAlgorithms. Concurrent rotations activate the same generation.
func (k *keyManager) rotateRing(ctx context.Context, purpose clientside.RingID, acceptFor time.Duration, extraAlgorithms ...clientside.Algorithm) (clientside.Ring, error) {
	var private map[clientside.Algorithm][]byte
	var target uint32
	for {
		ring, rev, err := k.readRing(ctx, purpose)
		if err != nil {
			return clientside.Ring{}, err
		}
		if target == 0 {
			target = ring.NextGeneration()
		}
		if ring.Active >= target || len(extraAlgorithms) > 0 && hasAllAlgorithms(ring.WithoutUnreadableKeys(purpose, k.derive), extraAlgorithms) {
			return ring, k.reloadIfStale(ctx)
		}
		if purpose == clientside.GrantSigning {
			period, err := k.verificationPeriod(ctx)
			if err != nil {
				return clientside.Ring{}, err
			}
			ring = ring.DropOldestIfFull(k.now(), period)
		}
		if _, ok := ring.Announced(); !ok && private == nil {
			if private, err = k.generatePrivateKeys(purpose, ring, extraAlgorithms); err != nil {
				return clientside.Ring{}, err
			}
		}
		ring, err = ring.Announce(k.now(), k.currentSecretID(), private)
		if err == nil {
			// Rotation takes two writes of the key ring (the stored list of key versions): this one
			// publishes the new key, and the next one activates it. Write even if the ring already
			// lists the new key, because only a successful write proves that all members have the
			// key.
			rev, err = k.writeRing(ctx, purpose, ring, rev)
		}
		if err == nil {
			_, err = k.writeRing(ctx, purpose, ring.Activate(k.now(), acceptFor), rev)
		}
		switch {
		case errors.Is(err, clientside.ErrRingFull):
			return clientside.Ring{}, &api.ConflictError{Reason: err.Error()}
		case err != nil && !errors.Is(err, realm.ErrConflict):
			return clientside.Ring{}, fmt.Errorf("rotate the keys for %s: %w", purpose, err)
		case err == nil:
			k.cfg.Log.Info("keys rotated", "purpose", purpose, "generation", target, "before", "accepted for "+acceptFor.String())
		}
	}
}

func hasAllAlgorithms(r clientside.Ring, algorithms []clientside.Algorithm) bool {
	return !slices.ContainsFunc(algorithms, func(a clientside.Algorithm) bool { return !r.HasPrivateKey(a) })
}

// generatePrivateKeys generates the encrypted private keys of a new key generation, for the ring's
// current algorithms and for extraAlgorithms.
func (k *keyManager) generatePrivateKeys(purpose clientside.RingID, ring clientside.Ring, extraAlgorithms []clientside.Algorithm) (map[clientside.Algorithm][]byte, error) {
	generated := map[clientside.Algorithm][]byte{}
	for _, a := range append(ring.PrivateKeyAlgorithms(), extraAlgorithms...) {
		if len(generated[a]) > 0 {
			continue
		}
		var err error
		if generated[a], err = ring.GeneratePrivateKey(purpose, a, k.currentSecretID(), k.derive, k.random); err != nil {
			return nil, err
		}
	}
	return generated, nil
}

// readRing returns the stored key ring (the list of key versions) of a key purpose, and its
// document revision. If no ring is stored, it returns a ring with only the initial key, and an
// empty revision.
func (k *keyManager) readRing(ctx context.Context, purpose clientside.RingID) (clientside.Ring, string, error) {
	d, err := k.cfg.Documents.Document(ctx, realm.KindKeys, realm.Root, string(purpose))
	if errors.Is(err, realm.ErrNoDocument) {
		return clientside.InitialRing(), "", nil
	}
	if err != nil {
		return clientside.Ring{}, "", fmt.Errorf("read the keys for %s: %w", purpose, err)
	}
	ring, err := clientside.DecodeRing(d.Body)
	if err != nil {
		return clientside.Ring{}, "", fmt.Errorf("keys for %s: %w", purpose, err)
	}
	return ring, d.Rev, nil
}

// writeRing stores a key ring if the stored revision is still rev, and returns the new revision.
// After a successful write, every serving member has the ring.
func (k *keyManager) writeRing(ctx context.Context, purpose clientside.RingID, r clientside.Ring, rev string) (string, error) {
	d, _, err := k.cfg.Documents.PutDocument(ctx,
		realm.Document{Kind: realm.KindKeys, Realm: realm.Root, ID: string(purpose), Body: r.Encode()},
		realm.Precondition{IfMatch: rev, IfNoneMatch: rev == ""})
	return d.Rev, err
}

// OnDocumentChange notifies the key manager that documents of the given kind have changed. An empty
// kind means any kind. It does not block.
func (k *keyManager) OnDocumentChange(kind realm.DocumentKind) {
	if kind == realm.KindKeys || kind == "" {
		k.changes.Add(1)
	}
	if !slices.Contains([]realm.DocumentKind{realm.KindSettings, realm.KindGlobal, realm.KindRealm, ""}, kind) {
		return
	}
	select {
	case k.settingsChanged <- struct{}{}:
	default:
	}
}

// keyGenerationRetryInterval is how often RunKeyGeneration retries when it could not generate the
// required keys.
const keyGenerationRetryInterval = 5 * time.Second

// RunKeyGeneration generates the private keys that the realm settings require, whenever the
// settings change and this member is the leader. It returns when ctx is canceled.
func (k *keyManager) RunKeyGeneration(ctx context.Context, isLeader func() bool) {
	tick := time.NewTicker(keyGenerationRetryInterval)
	defer tick.Stop()
	pending := true
	for {
		select {
		case <-ctx.Done():
			return
		case <-k.settingsChanged:
			pending = true
		case <-tick.C:
		}
		if !pending || !isLeader() {
			continue
		}
		if err := k.generateMissingKeys(ctx); err != nil {
			k.cfg.Log.Info("cannot yet create the keys that a realm's settings require", "err", err)
			continue
		}
		pending = false
	}
}

// generateMissingKeys generates the private keys that realms need for client-side sessions,
// client-side login state and ID tokens, if they do not exist yet.
func (k *keyManager) generateMissingKeys(ctx context.Context) error {
	missing := map[clientside.RingID][]clientside.Algorithm{}
	want := func(tokens clientside.Purpose, a clientside.Algorithm) {
		purpose, ok := clientside.RingFor(tokens, a)
		if ok && !slices.Contains(missing[purpose], a) && !k.current.Load().rings[purpose].HasPrivateKey(a) {
			missing[purpose] = append(missing[purpose], a)
		}
	}
	if err := k.Sync(ctx); err != nil {
		return err
	}
	issuesTokens := false
	err := k.forEachRealm(ctx, func(_ realm.Name, s *realm.Settings) error {
		issuesTokens = issuesTokens || s.Provider != nil
		for _, a := range clientside.RequiredAlgorithms(s.ClientSide) {
			if a.Symmetric() {
				continue
			}
			if s.ClientSideSessions {
				want(clientside.Session, a)
			}
			if s.JourneyStore == realm.JWT {
				want(clientside.Journey, a)
			}
		}
		return nil
	})
	if err == nil && issuesTokens {
		_, err = k.ensureSigningKeys(ctx)
	}
	if err != nil {
		return err
	}
	for purpose, algorithms := range missing {
		acceptFor, err := k.oldKeyLifetime(ctx, purpose, nil)
		if err != nil {
			return err
		}
		if _, err := k.rotateRing(ctx, purpose, acceptFor, algorithms...); err != nil {
			return err
		}
	}
	return nil
}
