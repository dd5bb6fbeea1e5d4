package passkey

import (
	"encoding/base64"
	"errors"
	"fmt"

	"github.com/go-webauthn/webauthn/protocol/webauthncbor"
	"github.com/go-webauthn/webauthn/protocol/webauthncose"

	"sojourn/internal/users/factor"
)

// algorithms maps AM's names of the supported signature algorithms to their COSE identifiers.
func algorithms() map[string]webauthncose.COSEAlgorithmIdentifier {
	return map[string]webauthncose.COSEAlgorithmIdentifier{
		"ES256": webauthncose.AlgES256, "ES384": webauthncose.AlgES384, "ES512": webauthncose.AlgES512,
		"RS256": webauthncose.AlgRS256, "RS384": webauthncose.AlgRS384, "RS512": webauthncose.AlgRS512,
		"RS1": webauthncose.AlgRS1, "EdDSA": webauthncose.AlgEdDSA, "EDDSA": webauthncose.AlgEdDSA,
	}
}

// Algorithm returns the COSE identifier for AM's name of a signature algorithm, such as "ES256".
func Algorithm(name string) (int, bool) {
	coseID, ok := algorithms()[name]
	return int(coseID), ok
}

// algorithmName returns AM's name for a COSE algorithm identifier, or "" if the algorithm is
// unsupported.
func algorithmName(coseID int64) string {
	for name, candidate := range algorithms() {
		if int64(candidate) == coseID && name != "EDDSA" {
			return name
		}
	}
	return ""
}

// keyTypes maps JWK key types to their COSE identifiers.
func keyTypes() map[string]webauthncose.COSEKeyType {
	return map[string]webauthncose.COSEKeyType{"EC": webauthncose.EllipticKey, "RSA": webauthncose.RSAKey, "OKP": webauthncose.OctetKey}
}

func curves() map[string]webauthncose.COSEEllipticCurve {
	return map[string]webauthncose.COSEEllipticCurve{
		"P-256": webauthncose.P256, "P-384": webauthncose.P384, "P-521": webauthncose.P521, "Ed25519": webauthncose.Ed25519,
	}
}

// curveName returns the JWK name for a COSE curve identifier, or "" if the curve is unsupported.
func curveName(coseID int64) string {
	for name, candidate := range curves() {
		if int64(candidate) == coseID {
			return name
		}
	}
	return ""
}

var errKey = errors.New("unsupported public key")

// KeyFromCOSE converts an authenticator's COSE public key to the JSON Web Key that is stored.
func KeyFromCOSE(cose []byte) (*factor.Key, error) {
	parsed, err := webauthncose.ParsePublicKey(cose)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errKey, err)
	}
	encode := base64.RawURLEncoding.EncodeToString
	var key factor.Key
	switch parsed := parsed.(type) {
	case webauthncose.EC2PublicKeyData:
		key = factor.Key{Type: "EC", Algorithm: algorithmName(parsed.Algorithm), Curve: curveName(parsed.Curve), X: encode(parsed.XCoord), Y: encode(parsed.YCoord)}
	case webauthncose.OKPPublicKeyData:
		key = factor.Key{Type: "OKP", Algorithm: algorithmName(parsed.Algorithm), Curve: curveName(parsed.Curve), X: encode(parsed.XCoord)}
	case webauthncose.RSAPublicKeyData:
		key = factor.Key{Type: "RSA", Algorithm: algorithmName(parsed.Algorithm), N: encode(parsed.Modulus), E: encode(parsed.Exponent)}
	}
	if key.Algorithm == "" || key.Type != "RSA" && key.Curve == "" {
		return nil, errKey
	}
	return &key, nil
}

// jwkToCOSE converts a stored JSON Web Key to the CBOR-encoded COSE format that authenticators use.
func jwkToCOSE(k *factor.Key) ([]byte, error) {
	if k == nil {
		return nil, errKey
	}
	algorithm, ok := Algorithm(k.Algorithm)
	if !ok {
		return nil, errKey
	}
	fields := map[int]any{1: int(keyTypes()[k.Type]), 3: algorithm}
	params := map[int]string{-1: k.N, -2: k.E}
	if k.Type != "RSA" {
		fields[-1] = int(curves()[k.Curve])
		params = map[int]string{-2: k.X, -3: k.Y}
	}
	for label, encoded := range params {
		if encoded == "" {
			continue
		}
		raw, err := base64.RawURLEncoding.DecodeString(encoded)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errKey, err)
		}
		fields[label] = raw
	}
	return webauthncbor.Marshal(fields)
}
