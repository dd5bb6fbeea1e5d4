package passkey

import (
	"encoding/base64"
	"errors"
	"fmt"

	"github.com/go-webauthn/webauthn/protocol/webauthncbor"
	"github.com/go-webauthn/webauthn/protocol/webauthncose"

	"sojourn/internal/users/factor"
)

// algorithms are those that a device may sign with, by AM's names, with COSE's numbers.
func algorithms() map[string]webauthncose.COSEAlgorithmIdentifier {
	return map[string]webauthncose.COSEAlgorithmIdentifier{
		"ES256": webauthncose.AlgES256, "ES384": webauthncose.AlgES384, "ES512": webauthncose.AlgES512,
		"RS256": webauthncose.AlgRS256, "RS384": webauthncose.AlgRS384, "RS512": webauthncose.AlgRS512,
		"RS1": webauthncose.AlgRS1, "EdDSA": webauthncose.AlgEdDSA, "EDDSA": webauthncose.AlgEdDSA,
	}
}

// Algorithm is COSE's number for one of AM's names.
func Algorithm(name string) (int, bool) {
	number, ok := algorithms()[name]
	return int(number), ok
}

func algorithmName(number int64) string {
	for name, one := range algorithms() {
		if int64(one) == number && name != "EDDSA" {
			return name
		}
	}
	return ""
}

// The types of keys and the curves, by their names in JSON and COSE's numbers.
func keyTypes() map[string]webauthncose.COSEKeyType {
	return map[string]webauthncose.COSEKeyType{"EC": webauthncose.EllipticKey, "RSA": webauthncose.RSAKey, "OKP": webauthncose.OctetKey}
}

func curves() map[string]webauthncose.COSEEllipticCurve {
	return map[string]webauthncose.COSEEllipticCurve{
		"P-256": webauthncose.P256, "P-384": webauthncose.P384, "P-521": webauthncose.P521, "Ed25519": webauthncose.Ed25519,
	}
}

func curveName(number int64) string {
	for name, one := range curves() {
		if int64(one) == number {
			return name
		}
	}
	return ""
}

var errKey = errors.New("unsupported public key")

// keyOf reads the key that an authenticator has made.
func keyOf(cose []byte) (*factor.Key, error) {
	parsed, err := webauthncose.ParsePublicKey(cose)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errKey, err)
	}
	text := base64.RawURLEncoding.EncodeToString
	var key factor.Key
	switch parsed := parsed.(type) {
	case webauthncose.EC2PublicKeyData:
		key = factor.Key{Type: "EC", Algorithm: algorithmName(parsed.Algorithm), Curve: curveName(parsed.Curve), X: text(parsed.XCoord), Y: text(parsed.YCoord)}
	case webauthncose.OKPPublicKeyData:
		key = factor.Key{Type: "OKP", Algorithm: algorithmName(parsed.Algorithm), Curve: curveName(parsed.Curve), X: text(parsed.XCoord)}
	case webauthncose.RSAPublicKeyData:
		key = factor.Key{Type: "RSA", Algorithm: algorithmName(parsed.Algorithm), N: text(parsed.Modulus), E: text(parsed.Exponent)}
	}
	if key.Algorithm == "" || key.Type != "RSA" && key.Curve == "" {
		return nil, errKey
	}
	return &key, nil
}

// coseOf is a key as authenticators write it.
func coseOf(k *factor.Key) ([]byte, error) {
	if k == nil {
		return nil, errKey
	}
	algorithm, ok := Algorithm(k.Algorithm)
	if !ok {
		return nil, errKey
	}
	fields := map[int]any{1: int(keyTypes()[k.Type]), 3: algorithm}
	numbers := map[int]string{-1: k.N, -2: k.E}
	if k.Type != "RSA" {
		fields[-1] = int(curves()[k.Curve])
		numbers = map[int]string{-2: k.X, -3: k.Y}
	}
	for at, text := range numbers {
		if text == "" {
			continue
		}
		number, err := base64.RawURLEncoding.DecodeString(text)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errKey, err)
		}
		fields[at] = number
	}
	return webauthncbor.Marshal(fields)
}
