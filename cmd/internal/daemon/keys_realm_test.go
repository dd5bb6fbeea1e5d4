package daemon

import (
	"sync"
	"testing"
	"time"

	"sojourn/cluster/placement"
	"sojourn/cts/clientside"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

// The test follows a cluster from the shared keys of release 0.4.0 to a key of each realm's own.
func TestRealmsSwitchToTheirOwnKeys(t *testing.T) {
	testenv.SkipUnlessSlow(t, "generates RSA keys")
	t.Parallel()
	const older, newer = realm.Name("/older"), realm.Name("/newer")
	managers := twoManagers(t)
	isUpgraded := false
	now := time.Now()
	for _, k := range managers {
		k.cfg.Supports = func(placement.Feature) bool { return isUpgraded }
		k.now = func() time.Time { return now }
	}
	sign := func(r realm.Name) string { return must(managers[0].Sign(t.Context(), r, "JWT", "RS256", []byte(`{}`))) }
	keyOf := func(r realm.Name, token string) string {
		return verifyJWS(t, token, must(managers[1].Public(t.Context(), r)))
	}
	publishes := func(r realm.Name, id string) bool { return len(must(managers[1].Public(t.Context(), r)).Key(id)) > 0 }
	rotate := func(keep *time.Duration) {
		must(managers[0].Rotate(t.Context(), []string{string(clientside.GrantSigning)}, keep))
	}

	oldToken := sign(older)
	shared := keyOf(realm.Root, oldToken)
	isUpgraded = true
	if _, _, err := managers[0].cfg.Documents.PutDocument(t.Context(), managers[0].InitialKeys(newer)[0].Document, realm.Precondition{}); err != nil {
		t.Fatal(err)
	}
	var rival sync.WaitGroup
	var rivalsToken string
	rival.Go(func() { rivalsToken = must(managers[1].Sign(t.Context(), newer, "JWT", "RS256", []byte(`{}`))) })
	token := sign(newer)
	if rival.Wait(); keyOf(newer, token) != keyOf(newer, rivalsToken) || publishes(newer, shared) {
		t.Error("a new realm does not start with one key of its own")
	}

	rotate(nil)
	announced := must(managers[1].Public(t.Context(), older))
	if keyOf(older, sign(older)) != shared {
		t.Error("a realm's own key signs before applications can have fetched it")
	}
	now = now.Add(clientside.PublicationDelay)
	own := verifyJWS(t, sign(older), announced)
	if publishes(realm.Root, own) || publishes(newer, own) || publishes(older, keyOf(realm.Root, sign(realm.Root))) {
		t.Error("realms still share a key after the rotation")
	}
	keyOf(older, oldToken)

	rotate(new(time.Duration(0)))
	if keyOf(older, sign(older)); publishes(older, own) || publishes(older, shared) {
		t.Error("a realm still publishes a revoked key")
	}
}
