package machine

import (
	"crypto"
	"crypto/aes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/pbkdf2"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"fmt"
	"io"
	"math/big"

	"golang.org/x/crypto/bcrypt"

	"sojourn/actors/script"
)

// This file implements the script binding utils.crypto. Keys use Java's encodings: raw bytes for a
// secret key, X.509 for a public key and PKCS #8 for a private key.
//
// A replayed script must produce the same keys and ciphertexts, but Go's crypto packages always use
// the system's random source. Key generation and RSA padding are therefore implemented here, using
// the script's seeded random source.

// These limits keep one call to about half a second, because a script cannot be interrupted during
// a call.
const (
	maxBcryptCost   = 13
	maxPBKDF2Rounds = 4 << 20
	maxRSABits      = 4096
)

// invalidKey returns an error that is thrown in the script as a Java InvalidKeyException.
func invalidKey(format string, args ...any) error {
	return &script.Exception{Class: "java.security.InvalidKeyException", Message: fmt.Sprintf(format, args...)}
}

// verifyBcrypt returns true if password matches the bcrypt hash. It rejects malformed hashes and
// costs above maxBcryptCost.
func verifyBcrypt(hash, password string) (any, error) {
	cost, err := bcrypt.Cost([]byte(hash))
	if err != nil || len(hash) != 60 {
		return nil, illegalArgument("Bcrypt String of length 60 required.")
	}
	if cost > maxBcryptCost {
		return nil, illegalArgument(fmt.Sprintf("bcrypt cost %d is too high: the maximum is %d", cost, maxBcryptCost))
	}
	return bcrypt.CompareHashAndPassword([]byte(hash), []byte(password)) == nil, nil
}

// derivePBKDF2Key derives a key of the given size in bits from password with PBKDF2, and returns it
// as signed Java bytes. It rejects iteration counts that would exceed the work limit
// maxPBKDF2Rounds.
func derivePBKDF2Key(hash string, password, salt []byte, rounds, bits int) (any, error) {
	newHash, err := hashByJavaName(hash)
	if err != nil {
		return nil, err
	}
	if rounds < 1 || bits < 8 || len(salt) == 0 {
		return nil, illegalArgument("a salt, an iteration count and a length in bits are required")
	}
	if blocks := bits/8/newHash().Size() + 1; rounds > maxPBKDF2Rounds/blocks {
		return nil, illegalArgument(fmt.Sprintf("%d iterations are too many: the maximum for this key length is %d", rounds, maxPBKDF2Rounds/blocks))
	}
	key, err := pbkdf2.Key(newHash, string(password), salt, rounds, bits/8)
	if err != nil {
		return nil, illegalArgument(err.Error())
	}
	return toJavaBytes(key), nil
}

type keyPair struct {
	PrivateKey []int `json:"privateKey"`
	PublicKey  []int `json:"publicKey"`
}

// generateKeyPair generates an RSA or ECDSA key pair. bits is the size of the modulus or the curve.
func generateKeyPair(kind string, bits int, random io.Reader) (any, error) {
	switch kind {
	case "RSA":
		return generateRSAKeyPair(bits, random)
	case "ECDSA":
		return generateECDSAKeyPair(bits, random)
	}
	return nil, invalidKey("%s does not support key pairs", kind)
}

// generateECDSAKeyPair returns a DER-encoded key pair on the NIST curve of the given size: 256, 384
// or 521 bits. The key depends only on the bytes that it reads from the reader random.
func generateECDSAKeyPair(bits int, random io.Reader) (any, error) {
	curve, ok := map[int]elliptic.Curve{256: elliptic.P256(), 384: elliptic.P384(), 521: elliptic.P521()}[bits]
	if !ok {
		return nil, invalidKey("curve P-%d is not supported", bits)
	}
	raw := make([]byte, (bits+7)/8)
	for {
		if _, err := io.ReadFull(random, raw); err != nil {
			return nil, err
		}
		raw[0] &= 0xff >> (len(raw)*8 - bits)
		if key, err := ecdsa.ParseRawPrivateKey(curve, raw); err == nil {
			return marshalECKeyPair(key, raw)
		}
	}
}

// marshalECKeyPair encodes an ECDSA key pair. Like Java, it omits the optional public key from the
// PKCS #8 private key.
func marshalECKeyPair(key *ecdsa.PrivateKey, scalar []byte) (any, error) {
	public, err := x509.MarshalPKIXPublicKey(&key.PublicKey)
	if err != nil {
		return nil, err
	}
	var keyInfo struct {
		Algorithm pkix.AlgorithmIdentifier
		Key       asn1.BitString
	}
	if _, err := asn1.Unmarshal(public, &keyInfo); err != nil {
		return nil, err
	}
	inner, err := asn1.Marshal(struct {
		Version int
		Key     []byte
	}{1, scalar})
	if err != nil {
		return nil, err
	}
	private, err := asn1.Marshal(struct {
		Version   int
		Algorithm pkix.AlgorithmIdentifier
		Key       []byte
	}{0, keyInfo.Algorithm, inner})
	return keyPair{toJavaBytes(private), toJavaBytes(public)}, err
}

// generateRSAKeyPair returns a DER-encoded RSA key pair with a modulus of the given size. It
// generates the primes itself, from the reader random, so that the same seed gives the same key.
func generateRSAKeyPair(bits int, random io.Reader) (any, error) {
	if bits < 1024 || bits > maxRSABits || bits%16 != 0 {
		return nil, invalidKey("an RSA key must have 1024 to %d bits", maxRSABits)
	}
	p, err := generateRSAPrime(bits/2, random)
	if err != nil {
		return nil, err
	}
	q, err := generateRSAPrime(bits/2, random)
	if err != nil {
		return nil, err
	}
	one := big.NewInt(1)
	phi := new(big.Int).Mul(new(big.Int).Sub(p, one), new(big.Int).Sub(q, one))
	key := &rsa.PrivateKey{
		PublicKey: rsa.PublicKey{N: new(big.Int).Mul(p, q), E: rsaPublicExponent},
		D:         new(big.Int).ModInverse(big.NewInt(rsaPublicExponent), phi),
		Primes:    []*big.Int{p, q},
	}
	key.Precompute()
	if err := key.Validate(); err != nil {
		return nil, fmt.Errorf("generate an RSA key: %w", err)
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, err
	}
	public, err := x509.MarshalPKIXPublicKey(&key.PublicKey)
	return keyPair{toJavaBytes(private), toJavaBytes(public)}, err
}

const rsaPublicExponent = 65537

// generateRSAPrime returns a random prime p for which p-1 is coprime to the public exponent. The
// two highest bits are set, so that the product of two such primes has the full key size.
func generateRSAPrime(bits int, random io.Reader) (*big.Int, error) {
	raw := make([]byte, bits/8)
	for {
		if _, err := io.ReadFull(random, raw); err != nil {
			return nil, err
		}
		raw[0] |= 0xc0
		raw[len(raw)-1] |= 1
		p := new(big.Int).SetBytes(raw)
		if new(big.Int).Mod(p, big.NewInt(rsaPublicExponent)).Int64() != 1 && p.ProbablyPrime(20) {
			return p, nil
		}
	}
}

// parsePrivateKey parses a DER-encoded PKCS #8 private key, and returns an error unless the key has
// type T.
func parsePrivateKey[T any](der []byte) (key T, err error) {
	parsed, err := x509.ParsePKCS8PrivateKey(der)
	key, ok := parsed.(T)
	if err != nil || !ok {
		return key, invalidKey("the key is not a private key for this algorithm")
	}
	return key, nil
}

// parsePublicKey parses a DER-encoded PKIX public key, and returns an error unless the key has type
// T.
func parsePublicKey[T any](der []byte) (key T, err error) {
	parsed, err := x509.ParsePKIXPublicKey(der)
	key, ok := parsed.(T)
	if err != nil || !ok {
		return key, invalidKey("the key is not a public key for this algorithm")
	}
	return key, nil
}

// hashForCurve returns the hash function with the given name. Like PingAM, it accepts only the hash
// whose size matches the curve.
func hashForCurve(curve elliptic.Curve, name string) (crypto.Hash, error) {
	required := map[int]crypto.Hash{256: crypto.SHA256, 384: crypto.SHA384, 521: crypto.SHA512}[curve.Params().BitSize]
	if name != required.String() {
		return 0, invalidKey("a key on the curve %s signs with %s, not with %s", curve.Params().Name, required, name)
	}
	return required, nil
}

// signECDSA signs data and returns the signature as the concatenation of r and s (IEEE P1363
// format).
func signECDSA(hash string, keyDER, data []byte) (any, error) {
	key, err := parsePrivateKey[*ecdsa.PrivateKey](keyDER)
	if err != nil {
		return nil, err
	}
	hashFunc, err := hashForCurve(key.Curve, hash)
	if err != nil {
		return nil, err
	}
	sum := hashFunc.New()
	sum.Write(data) //nolint:errcheck // Hash.Write never fails
	der, err := key.Sign(nil, sum.Sum(nil), hashFunc)
	if err != nil {
		return nil, invalidKey("the key cannot sign")
	}
	var numbers struct{ R, S *big.Int }
	if _, err := asn1.Unmarshal(der, &numbers); err != nil {
		return nil, err
	}
	out := make([]byte, 2*curveSizeBytes(key.Curve))
	numbers.R.FillBytes(out[:len(out)/2])
	numbers.S.FillBytes(out[len(out)/2:])
	return toJavaBytes(out), nil
}

func curveSizeBytes(curve elliptic.Curve) int { return (curve.Params().BitSize + 7) / 8 }

// verifyECDSA returns true if signature, the concatenation of r and s (IEEE P1363 format), is valid
// for data and the public key in keyDER, and false otherwise.
func verifyECDSA(hash string, keyDER, data, signature []byte) (any, error) {
	key, err := parsePublicKey[*ecdsa.PublicKey](keyDER)
	if err != nil {
		return nil, err
	}
	hashFunc, err := hashForCurve(key.Curve, hash)
	if err != nil {
		return nil, err
	}
	if len(signature) != 2*curveSizeBytes(key.Curve) {
		return false, nil
	}
	sum := hashFunc.New()
	sum.Write(data) //nolint:errcheck // Hash.Write never fails
	r, s := new(big.Int).SetBytes(signature[:len(signature)/2]), new(big.Int).SetBytes(signature[len(signature)/2:])
	return ecdsa.Verify(key, sum.Sum(nil), r, s), nil
}

// encryptAES encrypts data in ECB mode with PKCS #7 padding, which is what PingAM's algorithm "AES"
// means.

// encryptAES encrypts data with AES in ECB mode and PKCS #7 padding, which is Java's default for
// AES. It returns signed Java bytes, and may overwrite data.
func encryptAES(key, data []byte) (any, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, invalidKey("Invalid AES key length: %d bytes", len(key))
	}
	padLen := aes.BlockSize - len(data)%aes.BlockSize
	for range padLen {
		data = append(data, byte(padLen))
	}
	for offset := 0; offset < len(data); offset += aes.BlockSize {
		block.Encrypt(data[offset:], data[offset:])
	}
	return toJavaBytes(data), nil
}

// decryptAES decrypts data in place with AES in ECB mode, removes the PKCS #7 padding, and returns
// the plaintext as signed Java bytes.
func decryptAES(key, data []byte) (any, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, invalidKey("Invalid AES key length: %d bytes", len(key))
	}
	if len(data) == 0 || len(data)%aes.BlockSize != 0 {
		return nil, &script.Exception{Class: "javax.crypto.IllegalBlockSizeException", Message: "Input length must be multiple of 16 when decrypting with padded cipher"}
	}
	for offset := 0; offset < len(data); offset += aes.BlockSize {
		block.Decrypt(data[offset:], data[offset:])
	}
	padLen := int(data[len(data)-1])
	if padLen < 1 || padLen > aes.BlockSize {
		return nil, badPadding()
	}
	for _, c := range data[len(data)-padLen:] {
		if int(c) != padLen {
			return nil, badPadding()
		}
	}
	return toJavaBytes(data[:len(data)-padLen]), nil
}

func badPadding() error {
	return &script.Exception{Class: "javax.crypto.BadPaddingException", Message: "Given final block not properly padded. Such issues can arise if a bad key is used during decryption."}
}

// encryptRSA encrypts plaintext with PKCS #1 v1.5 padding, which is Java's default for RSA.
func encryptRSA(keyDER, plaintext []byte, random io.Reader) (any, error) {
	key, err := parsePublicKey[*rsa.PublicKey](keyDER)
	if err != nil {
		return nil, err
	}
	if len(plaintext) > key.Size()-11 {
		return nil, &script.Exception{Class: "javax.crypto.IllegalBlockSizeException", Message: fmt.Sprintf("Data must not be longer than %d bytes", key.Size()-11)}
	}
	block := make([]byte, key.Size())
	block[1] = 2
	padding := block[2 : len(block)-len(plaintext)-1]
	for i := range padding {
		for padding[i] == 0 {
			if _, err := io.ReadFull(random, padding[i:i+1]); err != nil {
				return nil, err
			}
		}
	}
	copy(block[len(block)-len(plaintext):], plaintext)
	ciphertext := new(big.Int).Exp(new(big.Int).SetBytes(block), big.NewInt(int64(key.E)), key.N)
	return toJavaBytes(ciphertext.FillBytes(block)), nil
}

// decryptRSA decrypts ciphertext that has PKCS #1 v1.5 padding with the private key in keyDER, and
// returns the plaintext as signed Java bytes.
func decryptRSA(keyDER, ciphertext []byte) (any, error) {
	key, err := parsePrivateKey[*rsa.PrivateKey](keyDER)
	if err != nil {
		return nil, err
	}
	plaintext, err := rsa.DecryptPKCS1v15(nil, key, ciphertext) //nolint:staticcheck // PingAM uses PKCS #1 v1.5 padding
	if err != nil {
		return nil, badPadding()
	}
	return toJavaBytes(plaintext), nil
}
