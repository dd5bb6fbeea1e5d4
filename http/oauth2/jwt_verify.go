package oauth2

import (
	"context"
	"encoding/json"
	"errors"
	"hash/crc32"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/go-jose/go-jose/v4"

	"sojourn/cts/grant"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// verifiedJWT is a JWT access token whose signature has been verified.
type verifiedJWT struct {
	token string
	realm realm.Name
	keys  *jose.JSONWebKeySet // the key set that verified the token
	// reference is the encrypted grant, from the claim realm.ClaimGrant.
	reference string
	// customClaims holds the groups claim and the claims that a script added, as JSON key-value pairs
	// that each start with a comma.
	customClaims []byte
}

// verifiedJWTs caches signature checks, which cost several times as much as the rest of an
// introspection. Each token has one slot. Expiry and revocation are never cached.
type verifiedJWTs [cachedJWTs]atomic.Pointer[verifiedJWT]

const cachedJWTs = 4096

// maxCachedJWTBytes is the size of the largest token that is cached, which bounds the cache's memory.
const maxCachedJWTBytes = 4 << 10

// isJWT distinguishes a JWT from an opaque token, which has no dots.
func isJWT(rawToken string) bool { return strings.Contains(rawToken, ".") }

// OpenToken is like grant.Service.Open, for tokens that clients present. If kind is grant.Access, it
// also accepts a JWT. It does not check the token's realm, client or user.
func (s *Server) OpenToken(ctx context.Context, kind grant.Kind, rawToken string) (grant.Token, error) {
	if kind != grant.Access || !isJWT(rawToken) {
		return s.config.Grants.Open(ctx, kind, rawToken)
	}
	verified, err := s.verifyJWT(ctx, rawToken)
	if err != nil {
		return grant.Token{}, err
	}
	t, err := s.config.Grants.Open(ctx, grant.JWTReference, verified.reference)
	t.Kind = grant.Access
	return t, err
}

// verifyJWT checks the type and signature of a JWT access token. It returns grant.ErrInvalidToken
// if either is wrong.
func (s *Server) verifyJWT(ctx context.Context, rawToken string) (*verifiedJWT, error) {
	if len(rawToken) > maxAccessTokenBytes {
		return nil, grant.ErrInvalidToken
	}
	end := rawToken[max(0, len(rawToken)-32):] // part of the signature, so the slots are evenly used
	slot := &s.verifiedJWTs[crc32.ChecksumIEEE([]byte(end))%cachedJWTs]
	if cached := slot.Load(); cached != nil && cached.token == rawToken {
		if keys, err := s.config.Signer.Public(ctx, cached.realm); err == nil && keys == cached.keys {
			return cached, nil
		}
	}
	signed, err := jose.ParseSignedCompact(rawToken, signingAlgorithms())
	if err != nil || !hasAccessTokenType(signed) {
		return nil, grant.ErrInvalidToken
	}
	var claims map[string]json.RawMessage
	verified := &verifiedJWT{token: strings.Clone(rawToken)}
	if json.Unmarshal(signed.UnsafePayloadWithoutVerification(), &claims) != nil || json.Unmarshal(claims[realm.ClaimGrant], &verified.reference) != nil {
		return nil, grant.ErrInvalidToken
	}
	// Decrypt the embedded grant before checking the signature. That rejects forgeries cheaply, and
	// reports an outage if this member is partitioned and may have missed a key rotation.
	referenced, err := s.config.Grants.Open(ctx, grant.JWTReference, verified.reference)
	if err != nil {
		return nil, err
	}
	verified.realm = referenced.Realm
	if verified.keys, err = s.config.Signer.Public(ctx, verified.realm); errors.Is(err, realm.ErrGone) {
		return nil, grant.ErrInvalidToken
	} else if err != nil {
		return nil, err
	}
	if verifySignature(signed, verified.keys) == nil {
		return nil, grant.ErrInvalidToken
	}
	verified.customClaims = encodeCustomClaims(claims)
	if len(rawToken) <= maxCachedJWTBytes {
		slot.Store(verified)
	}
	return verified, nil
}

func hasAccessTokenType(signed *jose.JSONWebSignature) bool {
	return signed.Signatures[0].Header.ExtraHeaders[jose.HeaderType] == AccessTokenType
}

// verifySignature returns the payload of a JWT, or nil unless one of keys has signed it with the
// algorithm that the key declares.
func verifySignature(signed *jose.JSONWebSignature, keys *jose.JSONWebKeySet) []byte {
	header := signed.Signatures[0].Header
	for _, key := range keys.Key(header.KeyID) {
		if key.Algorithm != "" && key.Algorithm != header.Algorithm {
			continue
		}
		if payload, err := signed.Verify(key); err == nil {
			return payload
		}
	}
	return nil
}

// encodeCustomClaims returns the claims that an introspection response does not already have, as JSON
// key-value pairs that each start with a comma.
func encodeCustomClaims(claims map[string]json.RawMessage) []byte {
	var b []byte
	for _, name := range slices.Sorted(maps.Keys(claims)) {
		isResponseField := slices.ContainsFunc([]string{"active", "user_id", "username", "token_type", "auth_level", "expires_in"},
			func(field string) bool { return strings.EqualFold(field, name) })
		if !isResponseField && !realm.IsProtocolClaim(name) {
			b = append(append(wire.AppendString(append(b, ','), name), ':'), claims[name]...)
		}
	}
	return b
}

// appendAccessClaims adds the audience of the valid access token t to an introspection response,
// and the custom claims if the token is a JWT. response is a complete JSON object.
func (s *Server) appendAccessClaims(ctx context.Context, response []byte, t grant.Token, rawToken string) ([]byte, error) {
	if t.Kind != grant.Access {
		return response, nil
	}
	b := append(response[:len(response)-1], `,"aud":`...)
	if t.Audience == "" { // the usual case of audienceClaim, without allocations
		b = wire.AppendString(b, t.Client)
	} else {
		audience, err := json.Marshal(audienceClaim(t.Grant))
		if err != nil {
			return nil, err
		}
		b = append(b, audience...)
	}
	if isJWT(rawToken) {
		verified, err := s.verifyJWT(ctx, rawToken)
		if err != nil {
			return nil, err
		}
		b = append(b, verified.customClaims...)
	}
	return append(b, '}'), nil
}
