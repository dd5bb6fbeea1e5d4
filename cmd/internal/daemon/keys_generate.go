package daemon

import (
	"context"
	"slices"
	"time"

	"sojourn/cts/clientside"
	"sojourn/internal/realm"
)

// OnDocumentChange notifies the key manager that documents of the given kind have changed. An empty
// kind means any kind. It does not block.
func (k *keyManager) OnDocumentChange(kind realm.DocumentKind) {
	if kind == realm.KindKeys || kind == "" {
		k.changes.Add(1)
	}
	if kind == realm.KindRealmKeys || kind == "" {
		k.realmChanges.Add(1)
	}
	if !slices.Contains([]realm.DocumentKind{realm.KindKeys, realm.KindSettings, realm.KindGlobal, realm.KindRealm, ""}, kind) {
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
// settings or keys change and this member is the leader. It returns when ctx is canceled.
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
	var issuers []realm.Name
	err := k.forEachRealm(ctx, func(name realm.Name, s *realm.Settings) error {
		if s.Provider != nil {
			issuers = append(issuers, name)
		}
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
	if err != nil {
		return err
	}
	for purpose, algorithms := range missing {
		acceptFor, err := k.oldKeyLifetime(ctx, purpose, nil)
		if err != nil {
			return err
		}
		if err := k.rotateRing(ctx, rotation{Purpose: purpose, AcceptFor: acceptFor}, algorithms...); err != nil {
			return err
		}
	}
	return k.generateSigningKeys(ctx, issuers)
}
