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

// Keys lists the rings.
func (k *keyManager) Keys(ctx context.Context) ([]wire.KeyRing, error) {
	if err := k.Current(ctx); err != nil {
		return nil, err
	}
	e := k.current.Load()
	var all []wire.KeyRing
	for _, p := range clientside.RingIDs() {
		all = append(all, shown(p, e.rings[p], k.now()))
	}
	return all, nil
}

func shown(p clientside.RingID, r clientside.Ring, now time.Time) wire.KeyRing {
	out := wire.KeyRing{Purpose: string(p), Private: []string{}}
	for _, a := range r.PrivateKeyAlgorithms() {
		out.Private = append(out.Private, string(a))
	}
	active := r.Active
	if signs := r.SigningGeneration(clientside.RS256, now); p == clientside.GrantSigning && signs > 0 {
		active = signs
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

// Rotate is that of admin.Keys.
func (k *keyManager) Rotate(ctx context.Context, purposes []string, keep *time.Duration) ([]wire.KeyRing, error) {
	var all []clientside.RingID
	for _, name := range purposes {
		p := clientside.RingID(name)
		if !slices.Contains(clientside.RingIDs(), p) {
			return nil, &api.ConflictError{Reason: "unknown key purpose " + name + "; run \"sojourn keys list\" to see the purposes"}
		}
		all = append(all, p)
	}
	if len(all) == 0 {
		all = clientside.RingIDs()
	}
	var rotated []wire.KeyRing
	for _, p := range all {
		lasts, err := k.keep(ctx, p, keep)
		if err != nil {
			return rotated, err
		}
		r, err := k.rotate(ctx, p, lasts)
		if err != nil {
			return rotated, err
		}
		rotated = append(rotated, shown(p, r, k.now()))
	}
	return rotated, nil
}

// keep is how long the generations before are accepted: as asked, or as long as
// what they protect lives by the settings of any realm, and not less than usual.
func (k *keyManager) keep(ctx context.Context, p clientside.RingID, asked *time.Duration) (time.Duration, error) {
	if asked != nil {
		return *asked, nil
	}
	longest := p.DefaultRetention()
	err := k.eachRealm(ctx, func(name realm.Name, s *realm.Settings) error {
		switch p {
		case clientside.GrantEncryption:
			life, err := k.cfg.Realms.MaxTokenLifetime(ctx, name)
			if err != nil {
				return err
			}
			longest = max(longest, life)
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

func (k *keyManager) eachRealm(ctx context.Context, do func(realm.Name, *realm.Settings) error) error {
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
			err = do(name, s)
		}
		if err != nil && !errors.Is(err, journey.ErrNoRealm) {
			return fmt.Errorf("read settings of realm %s: %w", name, err)
		}
	}
	return nil
}

// rotate makes another generation active, with private keys for the algorithms
// that the present one has some for, and for more. Of two that do so at once
// both return when the same generation is active.
func (k *keyManager) rotate(ctx context.Context, p clientside.RingID, keep time.Duration, more ...clientside.Algorithm) (clientside.Ring, error) {
	var private map[clientside.Algorithm][]byte
	var target uint32
	for {
		ring, rev, err := k.stored(ctx, p)
		if err != nil {
			return clientside.Ring{}, err
		}
		if target == 0 {
			target = ring.NextGeneration()
		}
		if ring.Active >= target || len(more) > 0 && hasAll(ring.WithoutUnreadableKeys(p, k.derive), more) {
			return ring, k.renew(ctx)
		}
		if p == clientside.GrantSigning {
			ring = ring.DropOldestIfFull(k.now(), shownFor)
		}
		if _, there := ring.Announced(); !there && private == nil {
			if private, err = k.privates(p, ring, more); err != nil {
				return clientside.Ring{}, err
			}
		}
		ring, err = ring.Announce(k.now(), k.present(), private)
		if err == nil {
			// Also when it was announced before: nobody has waited for it here.
			rev, err = k.put(ctx, p, ring, rev)
		}
		if err == nil {
			_, err = k.put(ctx, p, ring.Activate(k.now(), keep), rev)
		}
		switch {
		case errors.Is(err, clientside.ErrRingFull):
			return clientside.Ring{}, &api.ConflictError{Reason: err.Error()}
		case err != nil && !errors.Is(err, realm.ErrConflict):
			return clientside.Ring{}, fmt.Errorf("rotate the keys for %s: %w", p, err)
		case err == nil:
			k.cfg.Log.Info("keys rotated", "purpose", p, "generation", target, "before", "accepted for "+keep.String())
		}
	}
}

func hasAll(r clientside.Ring, wanted []clientside.Algorithm) bool {
	return !slices.ContainsFunc(wanted, func(a clientside.Algorithm) bool { return !r.HasPrivateKey(a) })
}

func (k *keyManager) privates(p clientside.RingID, ring clientside.Ring, more []clientside.Algorithm) (map[clientside.Algorithm][]byte, error) {
	made := map[clientside.Algorithm][]byte{}
	for _, a := range append(ring.PrivateKeyAlgorithms(), more...) {
		if len(made[a]) > 0 {
			continue
		}
		var err error
		if made[a], err = ring.GeneratePrivateKey(p, a, k.present(), k.derive, k.random); err != nil {
			return nil, err
		}
	}
	return made, nil
}

// stored is the ring of a purpose and the revision of its document, empty for
// none.
func (k *keyManager) stored(ctx context.Context, p clientside.RingID) (clientside.Ring, string, error) {
	d, err := k.cfg.Documents.Document(ctx, realm.KindKeys, realm.Root, string(p))
	if errors.Is(err, realm.ErrNoDocument) {
		return clientside.InitialRing(), "", nil
	}
	if err != nil {
		return clientside.Ring{}, "", fmt.Errorf("read the keys for %s: %w", p, err)
	}
	ring, err := clientside.DecodeRing(d.Body)
	if err != nil {
		return clientside.Ring{}, "", fmt.Errorf("keys for %s: %w", p, err)
	}
	return ring, d.Rev, nil
}

// put stores a ring in the place of the one of a revision and returns its own.
// When it returns without an error, every member that answers has the ring.
func (k *keyManager) put(ctx context.Context, p clientside.RingID, r clientside.Ring, rev string) (string, error) {
	d, _, err := k.cfg.Documents.PutDocument(ctx,
		realm.Document{Kind: realm.KindKeys, Realm: realm.Root, ID: string(p), Body: r.Encode()},
		realm.Precondition{IfMatch: rev, IfNoneMatch: rev == ""})
	return d.Rev, err
}

// Changed says that documents of a kind have changed, or any when it is empty. It
// does not block.
func (k *keyManager) Changed(kind realm.DocumentKind) {
	if kind == realm.KindKeys || kind == "" {
		k.changes.Add(1)
	}
	if !slices.Contains([]realm.DocumentKind{realm.KindSettings, realm.KindGlobal, realm.KindRealm, ""}, kind) {
		return
	}
	select {
	case k.wanted <- struct{}{}:
	default:
	}
}

// tendPause is how often settings are looked at again that asked for keys which
// could not be made.
const tendPause = 5 * time.Second

// Tend makes the private keys that realms' settings ask for, while this member
// leads, until ctx ends.
func (k *keyManager) Tend(ctx context.Context, leads func() bool) {
	tick := time.NewTicker(tendPause)
	defer tick.Stop()
	open := true
	for {
		select {
		case <-ctx.Done():
			return
		case <-k.wanted:
			open = true
		case <-tick.C:
		}
		if !open || !leads() {
			continue
		}
		if err := k.make(ctx); err != nil {
			k.cfg.Log.Info("cannot yet create the keys that a realm's settings require", "err", err)
			continue
		}
		open = false
	}
}

// make makes the private keys that are missing.
func (k *keyManager) make(ctx context.Context) error {
	missing := map[clientside.RingID][]clientside.Algorithm{}
	want := func(tokens clientside.Purpose, a clientside.Algorithm) {
		p, there := clientside.RingFor(tokens, a)
		if there && !slices.Contains(missing[p], a) && !k.current.Load().rings[p].HasPrivateKey(a) {
			missing[p] = append(missing[p], a)
		}
	}
	if err := k.Current(ctx); err != nil {
		return err
	}
	gives := false
	err := k.eachRealm(ctx, func(_ realm.Name, s *realm.Settings) error {
		gives = gives || s.Provider != nil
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
	if err == nil && gives {
		_, err = k.signs(ctx)
	}
	if err != nil {
		return err
	}
	for p, algorithms := range missing {
		keep, err := k.keep(ctx, p, nil)
		if err != nil {
			return err
		}
		if _, err := k.rotate(ctx, p, keep, algorithms...); err != nil {
			return err
		}
	}
	return nil
}
