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

const idTokenType = "JWT"

// GrantKeys returns the keys that encrypt OAuth authorization codes, access tokens and refresh
// tokens.
func (k *keyManager) GrantKeys() *grant.Keys { return k.currentKeys().grants }

// Sign returns claims as a compact JWT, signed with the current ID token key for the algorithm. It
// implements oauth2.Signer.
func (k *keyManager) Sign(ctx context.Context, algorithm string, claims []byte) (string, error) {
	return k.signWithType(ctx, idTokenType, algorithm, claims)
}

// SignAccessToken is like Sign, for a JWT access token. It implements oauth2.Signer.
func (k *keyManager) SignAccessToken(ctx context.Context, algorithm string, claims []byte) (string, error) {
	return k.signWithType(ctx, oauth2.AccessTokenType, algorithm, claims)
}

// SignLogoutToken is like Sign, for a back-channel logout token. It implements oauth2.Signer.
func (k *keyManager) SignLogoutToken(ctx context.Context, algorithm string, claims []byte) (string, error) {
	return k.signWithType(ctx, oauth2.LogoutTokenType, algorithm, claims)
}

func (k *keyManager) signWithType(ctx context.Context, typ jose.ContentType, algorithm string, claims []byte) (string, error) {
	keys, err := k.ensureSigningKeys(ctx)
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

// Public returns the JWK set with the public keys that verify ID tokens. It implements
// oauth2.Signer.
func (k *keyManager) Public(ctx context.Context) (*jose.JSONWebKeySet, error) {
	keys, err := k.ensureSigningKeys(ctx)
	if err != nil {
		return nil, err
	}
	return keys.jwks, nil
}

// ensureSigningKeys returns the current key set, and first generates the ID token signing keys if
// they do not exist. The leader normally generates them when a realm enables OpenID Connect, but a
// request can arrive earlier.
func (k *keyManager) ensureSigningKeys(ctx context.Context) (*keySet, error) {
	algorithms := clientside.GrantAlgorithms()
	if keys := k.currentKeys(); hasAllAlgorithms(keys.rings[clientside.GrantSigning], algorithms) {
		return keys, nil
	}
	select {
	case k.generateLock <- struct{}{}:
		defer func() { <-k.generateLock }()
	case <-ctx.Done():
		return nil, &unavailable.Error{Reason: "the keys are still being generated", RetryAfter: keyRetryInterval}
	}
	if err := k.Sync(ctx); err != nil {
		return nil, err
	}
	if _, err := k.rotateRing(ctx, clientside.GrantSigning, clientside.GrantSigning.DefaultRetention(), algorithms...); err != nil {
		return nil, err
	}
	return k.current.Load(), nil
}

// buildIDTokenSigners returns the token signers and the public JWK set for a key
// ring. Each key ID is the key's thumbprint (RFC 7638), so it stays unique even after a backup is
// restored.
func buildIDTokenSigners(ring clientside.Ring, derive clientside.DeriveFunc, now time.Time) (map[signerID]jose.Signer, *jose.JSONWebKeySet, error) {
	all, err := ring.SigningKeys(derive, now)
	if err != nil {
		return nil, nil, err
	}
	signers, jwks := map[signerID]jose.Signer{}, &jose.JSONWebKeySet{Keys: []jose.JSONWebKey{}}
	for _, signingKey := range all {
		key := jose.JSONWebKey{Key: signingKey.Private, Algorithm: string(signingKey.Algorithm), Use: "sig"}
		thumbprint, err := key.Thumbprint(crypto.SHA256)
		if err != nil {
			return nil, nil, fmt.Errorf("compute key ID: %w", err)
		}
		key.KeyID = base64.RawURLEncoding.EncodeToString(thumbprint)
		jwks.Keys = append(jwks.Keys, key.Public())
		if !signingKey.Active {
			continue
		}
		for _, typ := range []jose.ContentType{idTokenType, oauth2.AccessTokenType, oauth2.LogoutTokenType} {
			signers[signerID{signingKey.Algorithm, typ}], err = jose.NewSigner(jose.SigningKey{Algorithm: jose.SignatureAlgorithm(signingKey.Algorithm), Key: key}, new(jose.SignerOptions).WithType(typ))
			if err != nil {
				return nil, nil, fmt.Errorf("prepare key for %s: %w", signingKey.Algorithm, err)
			}
		}
	}
	return signers, jwks, nil
}
