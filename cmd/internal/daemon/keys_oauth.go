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
	"sojourn/internal/unavailable"
)

// shownFor is how long ID tokens may be shown to whoever checks them. Of older ones only logouts
// tell.
const shownFor = 24 * time.Hour

// Grants are the keys of what applications are given.
func (k *keyManager) Grants() *grant.Keys { return k.fresh().grants }

// Sign is that of oauth2.Signer.
func (k *keyManager) Sign(ctx context.Context, algorithm string, claims []byte) (string, error) {
	e, err := k.signs(ctx)
	if err != nil {
		return "", err
	}
	signer, there := e.signers[clientside.Algorithm(algorithm)]
	if !there {
		return "", fmt.Errorf("no signing key for %s", algorithm)
	}
	signed, err := signer.Sign(claims)
	if err != nil {
		return "", fmt.Errorf("sign with %s: %w", algorithm, err)
	}
	return signed.CompactSerialize()
}

// Public is that of oauth2.Signer.
func (k *keyManager) Public(ctx context.Context) (*jose.JSONWebKeySet, error) {
	e, err := k.signs(ctx)
	if err != nil {
		return nil, err
	}
	return e.public, nil
}

// signs are the keys of now. Those that sign are made if nobody has made them yet: who leads does
// that when a realm begins to need them, and an application may be faster.
func (k *keyManager) signs(ctx context.Context) (*edition, error) {
	wanted := clientside.GrantAlgorithms()
	if e := k.fresh(); hasAll(e.rings[clientside.GrantSigning], wanted) {
		return e, nil
	}
	select {
	case k.making <- struct{}{}:
		defer func() { <-k.making }()
	case <-ctx.Done():
		return nil, &unavailable.Error{Reason: "the keys are still being generated", RetryAfter: keysPause}
	}
	if err := k.Current(ctx); err != nil {
		return nil, err
	}
	if _, err := k.rotate(ctx, clientside.GrantSigning, clientside.GrantSigning.DefaultRetention(), wanted...); err != nil {
		return nil, err
	}
	return k.current.Load(), nil
}

// signing makes the keys of ID tokens ready. A key's id is its thumbprint (RFC 7638): no other
// has it, also after a backup was restored.
func signing(ring clientside.Ring, derive clientside.DeriveFunc, now time.Time) (map[clientside.Algorithm]jose.Signer, *jose.JSONWebKeySet, error) {
	all, err := ring.SigningKeys(derive, now)
	if err != nil {
		return nil, nil, err
	}
	signers, public := map[clientside.Algorithm]jose.Signer{}, &jose.JSONWebKeySet{Keys: []jose.JSONWebKey{}}
	for _, one := range all {
		key := jose.JSONWebKey{Key: one.Private, Algorithm: string(one.Algorithm), Use: "sig"}
		sum, err := key.Thumbprint(crypto.SHA256)
		if err != nil {
			return nil, nil, fmt.Errorf("compute key ID: %w", err)
		}
		key.KeyID = base64.RawURLEncoding.EncodeToString(sum)
		public.Keys = append(public.Keys, key.Public())
		if !one.Active {
			continue
		}
		signers[one.Algorithm], err = jose.NewSigner(jose.SigningKey{Algorithm: jose.SignatureAlgorithm(one.Algorithm), Key: key}, new(jose.SignerOptions).WithType("JWT"))
		if err != nil {
			return nil, nil, fmt.Errorf("prepare key for %s: %w", one.Algorithm, err)
		}
	}
	return signers, public, nil
}
