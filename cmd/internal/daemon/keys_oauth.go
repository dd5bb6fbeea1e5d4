package daemon

import (
	"context"
	"crypto"
	"encoding/base64"
	"fmt"
	"time"

	"github.com/go-jose/go-jose/v4"

	"sojourn/cts/clientside"
	"sojourn/cts/grant"
	"sojourn/http/oauth2"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// idTokenVerificationPeriod is how long applications are expected to verify an ID token, so its key
// must stay published at least that long. Older ID tokens appear only as hints in logout requests.
const idTokenVerificationPeriod = 24 * time.Hour

// verificationPeriod returns how long a signing key must stay published after its last use, even if
// its key ring is full: until the longest-lived access token of any realm has expired.
func (k *keyManager) verificationPeriod(ctx context.Context) (time.Duration, error) {
	longest := idTokenVerificationPeriod
	err := k.forEachRealm(ctx, func(name realm.Name, _ *realm.Settings) error {
		lifetime, err := k.cfg.Realms.MaxAccessTokenLifetime(ctx, name)
		longest = max(longest, min(lifetime, realm.MaxGrantLifetime))
		return err
	})
	return longest, err
}

// signerID selects a signer by its algorithm and the typ header that it writes.
type signerID struct {
	algorithm clientside.Algorithm
	typ       jose.ContentType
}

// tokenSigners holds one realm's signers of ID tokens, JWT access tokens and logout tokens, and its public keys.
type tokenSigners struct {
	signers map[signerID]jose.Signer
	jwks    *jose.JSONWebKeySet
}

// GrantKeys returns the keys that encrypt OAuth authorization codes, access tokens and refresh
// tokens.
func (k *keyManager) GrantKeys() *grant.Keys { return k.currentKeys().grants }

// Sign implements oauth2.Signer.
func (k *keyManager) Sign(ctx context.Context, r realm.Name, typ jose.ContentType, algorithm string, claims []byte) (string, error) {
	keys, err := k.signersOf(ctx, r, false)
	if err != nil {
		return "", err
	}
	signer, ok := keys.signers[signerID{clientside.Algorithm(algorithm), typ}]
	if !ok {
		return "", fmt.Errorf("no signing key for %s", algorithm)
	}
	signed, err := signer.Sign(claims)
	if err != nil {
		return "", fmt.Errorf("sign with %s: %w", algorithm, err)
	}
	return signed.CompactSerialize()
}

// Public implements oauth2.Signer.
func (k *keyManager) Public(ctx context.Context, r realm.Name) (*jose.JSONWebKeySet, error) {
	keys, err := k.signersOf(ctx, r, true)
	return keys.jwks, err
}

// ensureSigningKeys returns the current key set, and first generates the ID token signing keys if
// they do not exist. The leader normally generates them when a realm enables OpenID Connect, but a
// request can arrive earlier.
func (k *keyManager) ensureSigningKeys(ctx context.Context) (*keySet, error) {
	algorithms := clientside.GrantAlgorithms()
	if keys := k.currentKeys(); hasAllAlgorithms(keys.rings[clientside.GrantSigning], algorithms) {
		return keys, nil
	}
	unlock, err := k.lockGeneration(ctx)
	if err != nil {
		return nil, err
	}
	defer unlock()
	if err := k.Sync(ctx); err != nil {
		return nil, err
	}
	if err := k.rotateRing(ctx, rotation{Purpose: clientside.GrantSigning, AcceptFor: clientside.GrantSigning.DefaultRetention()}, algorithms...); err != nil {
		return nil, err
	}
	return k.current.Load(), nil
}

// lockGeneration waits until no other call is generating signing keys.
func (k *keyManager) lockGeneration(ctx context.Context) (unlock func(), err error) {
	select {
	case k.generateLock <- struct{}{}:
		return func() { <-k.generateLock }, nil
	case <-ctx.Done():
		return nil, &unavailable.Error{Reason: "the keys are still being generated", RetryAfter: keyRetryInterval}
	}
}

// buildTokenSigners returns the token signers and the public JWK set for a key
// ring. Each key ID is the key's thumbprint (RFC 7638), so it stays unique even after a backup is
// restored.
func buildTokenSigners(ring clientside.Ring, derive clientside.DeriveFunc, now time.Time) (tokenSigners, error) {
	all, err := ring.SigningKeys(derive, now)
	if err != nil {
		return tokenSigners{}, err
	}
	signers, jwks := map[signerID]jose.Signer{}, &jose.JSONWebKeySet{Keys: []jose.JSONWebKey{}}
	for _, signingKey := range all {
		key := jose.JSONWebKey{Key: signingKey.Private, Algorithm: string(signingKey.Algorithm), Use: "sig"}
		thumbprint, err := key.Thumbprint(crypto.SHA256)
		if err != nil {
			return tokenSigners{}, fmt.Errorf("compute key ID: %w", err)
		}
		key.KeyID = base64.RawURLEncoding.EncodeToString(thumbprint)
		jwks.Keys = append(jwks.Keys, key.Public())
		if !signingKey.Active {
			continue
		}
		for _, typ := range []jose.ContentType{oauth2.IDTokenType, oauth2.AccessTokenType, oauth2.LogoutTokenType} {
			signers[signerID{signingKey.Algorithm, typ}], err = jose.NewSigner(jose.SigningKey{Algorithm: jose.SignatureAlgorithm(signingKey.Algorithm), Key: key}, new(jose.SignerOptions).WithType(typ))
			if err != nil {
				return tokenSigners{}, fmt.Errorf("prepare key for %s: %w", signingKey.Algorithm, err)
			}
		}
	}
	return tokenSigners{signers: signers, jwks: jwks}, nil
}
