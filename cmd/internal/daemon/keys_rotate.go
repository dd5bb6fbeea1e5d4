package daemon

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"sojourn/actors/journey"
	"sojourn/cluster/placement"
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
// If the call is interrupted, either no key changes or a job finishes the rotation.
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
	planned := make([]rotation, len(all))
	for i, purpose := range all {
		var err error
		if planned[i], err = k.planRotation(ctx, purpose, acceptFor); err != nil {
			return nil, err
		}
	}
	if err := k.cfg.QueueRotation(ctx, planned); err != nil {
		return nil, err
	}
	return k.finishRotation(ctx, planned)
}

// rotation is the switch of one key purpose to a new generation. A list of them is the payload of a job.
type rotation struct {
	Purpose clientside.RingID `json:"purpose"`
	// Generation is the one to activate, or zero for the next one.
	Generation uint32 `json:"generation"`
	// AcceptFor is how long the old key stays valid.
	AcceptFor time.Duration `json:"acceptFor"`
}

// planRotation returns the next rotation of a purpose, or a conflict if its ring is full.
func (k *keyManager) planRotation(ctx context.Context, purpose clientside.RingID, acceptFor *time.Duration) (rotation, error) {
	ring, _, err := k.readRing(ctx, purpose)
	if err == nil {
		ring, err = k.makeRoom(ctx, purpose, ring)
	}
	if err != nil {
		return rotation{}, err
	}
	if _, err := ring.Announce(k.now(), k.currentSecretID(), nil); err != nil {
		return rotation{}, &api.ConflictError{Reason: err.Error()}
	}
	lifetime, err := k.oldKeyLifetime(ctx, purpose, acceptFor)
	return rotation{Purpose: purpose, Generation: ring.NextGeneration(), AcceptFor: lifetime}, err
}

// makeRoom drops the oldest key of a full ring of ID token signing keys, unless tokens may still need it.
func (k *keyManager) makeRoom(ctx context.Context, purpose clientside.RingID, ring clientside.Ring) (clientside.Ring, error) {
	if purpose != clientside.GrantSigning {
		return ring, nil
	}
	period, err := k.verificationPeriod(ctx)
	if err != nil {
		return ring, err
	}
	return ring.DropOldestIfFull(k.now(), period), nil
}

// finishRotation activates the planned generations that are not active yet, and returns their rings.
func (k *keyManager) finishRotation(ctx context.Context, planned []rotation) (rotated []wire.KeyRing, _ error) {
	for _, r := range planned {
		if err := k.rotateRing(ctx, r); err != nil {
			return rotated, err
		}
		ring, err := k.retireOldKeys(ctx, r)
		if err != nil {
			return rotated, err
		}
		rotated = append(rotated, describeRing(r.Purpose, ring, k.now()))
	}
	return rotated, nil
}

// retireOldKeys applies r.AcceptFor if a concurrent rotation has activated the generation with a longer time,
// so that a revocation is not lost. It returns the ring.
func (k *keyManager) retireOldKeys(ctx context.Context, r rotation) (clientside.Ring, error) {
	for {
		ring, rev, err := k.readRing(ctx, r.Purpose)
		ring, changed := ring.Retire(min(r.Generation, ring.Active), k.now(), r.AcceptFor)
		if changed {
			_, err = k.writeRing(ctx, r.Purpose, ring, rev)
		}
		if !errors.Is(err, realm.ErrConflict) {
			return ring, err
		}
	}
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
			longest = max(longest, s.JourneyMaxDuration, s.SuspendDuration)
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
// distributes the key to all members, and the second puts it into use. The new generation has private
// keys for the algorithms in use and for extraAlgorithms.
// Concurrent rotations activate the same generation.
func (k *keyManager) rotateRing(ctx context.Context, r rotation, extraAlgorithms ...clientside.Algorithm) error {
	var private map[clientside.Algorithm][]byte
	purpose := r.Purpose
	target := r.Generation
	for {
		ring, rev, err := k.readRing(ctx, purpose)
		if err != nil {
			return err
		}
		if target == 0 {
			target = ring.NextGeneration()
		}
		if ring.Active >= target || len(extraAlgorithms) > 0 && hasAllAlgorithms(ring.WithoutUnreadableKeys(purpose, k.derive), extraAlgorithms) {
			return k.reloadIfStale(ctx)
		}
		if ring, err = k.makeRoom(ctx, purpose, ring); err != nil {
			return err
		}
		_, wasAnnounced := ring.Announced()
		if !wasAnnounced && private == nil {
			if private, err = k.generatePrivateKeys(purpose, ring, extraAlgorithms); err != nil {
				return err
			}
		}
		ring, err = ring.Announce(k.now(), k.currentSecretID(), private)
		if err == nil {
			if purpose == clientside.GrantSigning && !wasAnnounced && k.cfg.Supports(placement.FeatureRealmKeys) {
				ring = ring.WithNewestPerRealm()
			}
			// Rotation takes two writes of the key ring (the stored list of key versions): this one
			// publishes the new key, and the next one activates it. Write even if the ring already
			// lists the new key, because only a successful write proves that all members have the
			// key.
			rev, err = k.writeRing(ctx, purpose, ring, rev)
		}
		if err == nil {
			_, err = k.writeRing(ctx, purpose, ring.Activate(k.now(), r.AcceptFor), rev)
		}
		switch {
		case errors.Is(err, clientside.ErrRingFull):
			return &api.ConflictError{Reason: err.Error()}
		case err != nil && !errors.Is(err, realm.ErrConflict):
			return fmt.Errorf("rotate the keys for %s: %w", purpose, err)
		case err == nil:
			k.cfg.Log.Info("keys rotated", "purpose", purpose, "generation", target, "before", "accepted for "+r.AcceptFor.String())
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
