package daemon

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-jose/go-jose/v4"

	"sojourn/cts/clientside"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

// verifyJWS verifies a JWS with a key set, and returns the ID of the signing key.
func verifyJWS(t *testing.T, text string, set *jose.JSONWebKeySet) string {
	t.Helper()
	signed, err := jose.ParseSignedCompact(text, []jose.SignatureAlgorithm{jose.RS256, jose.PS256, jose.ES256})
	if err != nil {
		t.Fatal(err)
	}
	kid := signed.Signatures[0].Header.KeyID
	keys := set.Key(kid)
	if len(keys) != 1 || !keys[0].IsPublic() || keys[0].Use != "sig" || keys[0].Algorithm != signed.Signatures[0].Header.Algorithm {
		t.Fatalf("found %d keys with the ID %s, want one public signing key for the token's algorithm", len(keys), kid)
	}
	if _, err := signed.Verify(keys[0]); err != nil {
		t.Fatal(err)
	}
	return kid
}

// The first sign-ins reach two members at once, before any signing key exists. All of them succeed, and each
// member's public keys verify the tokens of both.
func TestConcurrentSignInsBeforeFirstSigningKey(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	managers := twoManagers(t)
	var all sync.WaitGroup
	texts := make([]string, 12)
	for i := range texts {
		all.Go(func() {
			var err error
			algorithm := clientside.GrantAlgorithms()[i%3]
			if texts[i], err = managers[i%2].Sign(t.Context(), realm.Root, "JWT", string(algorithm), []byte(`{"sub":"ann"}`)); err != nil {
				t.Errorf("%s: %v", algorithm, err)
			}
		})
	}
	all.Wait()
	for _, k := range managers {
		set, err := k.Public(t.Context(), realm.Root)
		if err != nil || len(set.Keys) != 3 {
			t.Fatalf("%d keys are public, %v", len(set.Keys), err)
		}
		for _, text := range texts {
			verifyJWS(t, text, set)
		}
	}
	if _, err := managers[0].Sign(t.Context(), realm.Root, "JWT", "none", nil); err == nil {
		t.Error("Sign accepted the algorithm \"none\"")
	}
}

// A client that fetched the public keys just before a rotation can verify new tokens until the publication delay
// has passed. An old ID token can still be verified long after the rotation.
func TestSigningKeysRotate(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	synctest.Test(t, func(t *testing.T) {
		k := newLaggingStore(t, 1).managers[0]
		k.cfg.Realms.(*oneRealm).settings.Provider = &realm.Provider{}
		sign := func() string {
			text, err := k.Sign(t.Context(), realm.Root, "JWT", "ES256", []byte(`{}`))
			if err != nil {
				t.Fatal(err)
			}
			return text
		}
		if err := k.generateMissingKeys(t.Context()); err != nil {
			t.Fatal(err)
		}
		old := sign()
		before, err := k.Public(t.Context(), realm.Root)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := k.Rotate(t.Context(), []string{string(clientside.GrantSigning)}, nil); err != nil {
			t.Fatal(err)
		}
		time.Sleep(clientside.PublicationDelay - time.Second)
		first := verifyJWS(t, sign(), before)
		time.Sleep(time.Second)
		now, err := k.Public(t.Context(), realm.Root)
		if err != nil {
			t.Fatal(err)
		}
		if verifyJWS(t, sign(), now) == first {
			t.Error("the new key does not sign")
		}
		time.Sleep(300 * 24 * time.Hour)
		if now, err = k.Public(t.Context(), realm.Root); err != nil {
			t.Fatal(err)
		}
		verifyJWS(t, old, now)
	})
}

// After a rotation, tokens that were issued to applications can be decrypted for the longest token lifetime of any
// realm.
func TestGrantKeysAreRetainedForTokenLifetime(t *testing.T) {
	t.Parallel()
	k := newLaggingStore(t, 1).managers[0]
	k.cfg.Realms.(*oneRealm).settings.Provider = &realm.Provider{RefreshTokenLifetime: 100 * 24 * time.Hour}
	all, err := k.Rotate(t.Context(), []string{string(clientside.GrantEncryption)}, nil)
	if err != nil {
		t.Fatal(err)
	}
	if until := all[0].Generations[0].Until; until == nil || time.Until(*until) < 99*24*time.Hour {
		t.Errorf("the previous keys are accepted until %v, want about 100 days from now", until)
	}
}
