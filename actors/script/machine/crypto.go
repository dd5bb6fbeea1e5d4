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

// What utils.crypto computes. Keys are as Java writes them: a secret is its bytes, a public
// key is in X.509's form, a private one in PKCS #8's.
//
// Go's own library takes chance from the machine alone. A script that is run again must have
// the same keys and texts, so these are made here of the chance of the run.

// What one call may cost, some half a second each: a script is stopped between calls alone.
const (
	maxCost   = 13      // of bcrypt
	maxRounds = 4 << 20 // of PBKDF2
	maxRSA    = 4096    // bits
)

func refusedKey(format string, args ...any) error {
	return &script.Thrown{Class: "java.security.InvalidKeyException", Message: fmt.Sprintf(format, args...)}
}

func bcrypted(hash, password string) (any, error) {
	cost, err := bcrypt.Cost([]byte(hash))
	if err != nil || len(hash) != 60 {
		return nil, illegal("Bcrypt String of length 60 required.")
	}
	if cost > maxCost {
		return nil, illegal(fmt.Sprintf("bcrypt cost %d is too high: the maximum is %d", cost, maxCost))
	}
	return bcrypt.CompareHashAndPassword([]byte(hash), []byte(password)) == nil, nil
}

func deriveKey(hash string, password, salt []byte, rounds, bits int) (any, error) {
	made, err := hashing(hash)
	if err != nil {
		return nil, err
	}
	if rounds < 1 || bits < 8 || len(salt) == 0 {
		return nil, illegal("a salt, an iteration count and a length in bits are required")
	}
	if blocks := bits/8/made().Size() + 1; rounds > maxRounds/blocks {
		return nil, illegal(fmt.Sprintf("%d iterations are too many: the maximum for this key length is %d", rounds, maxRounds/blocks))
	}
	key, err := pbkdf2.Key(made, string(password), salt, rounds, bits/8)
	if err != nil {
		return nil, illegal(err.Error())
	}
	return signed(key), nil
}

type keyPair struct {
	PrivateKey []int `json:"privateKey"`
	PublicKey  []int `json:"publicKey"`
}

// makeKey makes a pair of keys for RSA, or for ECDSA on a curve of so many bits.
func makeKey(kind string, bits int, chance io.Reader) (any, error) {
	switch kind {
	case "RSA":
		return makeRSA(bits, chance)
	case "ECDSA":
		return makeECDSA(bits, chance)
	}
	return nil, refusedKey("%s does not support key pairs", kind)
}

func makeECDSA(bits int, chance io.Reader) (any, error) {
	curve, ok := map[int]elliptic.Curve{256: elliptic.P256(), 384: elliptic.P384(), 521: elliptic.P521()}[bits]
	if !ok {
		return nil, refusedKey("curve P-%d is not supported", bits)
	}
	raw := make([]byte, (bits+7)/8)
	for {
		if _, err := io.ReadFull(chance, raw); err != nil {
			return nil, err
		}
		raw[0] &= 0xff >> (len(raw)*8 - bits)
		if key, err := ecdsa.ParseRawPrivateKey(curve, raw); err == nil {
			return ecPair(key, raw)
		}
	}
}

// ecPair leaves the public key out of the private one, as Java does.
func ecPair(key *ecdsa.PrivateKey, raw []byte) (any, error) {
	public, err := x509.MarshalPKIXPublicKey(&key.PublicKey)
	if err != nil {
		return nil, err
	}
	var about struct {
		Algorithm pkix.AlgorithmIdentifier
		Key       asn1.BitString
	}
	if _, err := asn1.Unmarshal(public, &about); err != nil {
		return nil, err
	}
	inner, err := asn1.Marshal(struct {
		Version int
		Key     []byte
	}{1, raw})
	if err != nil {
		return nil, err
	}
	private, err := asn1.Marshal(struct {
		Version   int
		Algorithm pkix.AlgorithmIdentifier
		Key       []byte
	}{0, about.Algorithm, inner})
	return keyPair{signed(private), signed(public)}, err
}

func makeRSA(bits int, chance io.Reader) (any, error) {
	if bits < 1024 || bits > maxRSA || bits%16 != 0 {
		return nil, refusedKey("an RSA key must have 1024 to %d bits", maxRSA)
	}
	p, err := prime(bits/2, chance)
	if err != nil {
		return nil, err
	}
	q, err := prime(bits/2, chance)
	if err != nil {
		return nil, err
	}
	one := big.NewInt(1)
	phi := new(big.Int).Mul(new(big.Int).Sub(p, one), new(big.Int).Sub(q, one))
	key := &rsa.PrivateKey{
		PublicKey: rsa.PublicKey{N: new(big.Int).Mul(p, q), E: exponent},
		D:         new(big.Int).ModInverse(big.NewInt(exponent), phi),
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
	return keyPair{signed(private), signed(public)}, err
}

const exponent = 65537

// prime draws a prime number that goes with the exponent. Its two highest bits are set, so
// that the product of two has all its bits.
func prime(bits int, chance io.Reader) (*big.Int, error) {
	raw := make([]byte, bits/8)
	for {
		if _, err := io.ReadFull(chance, raw); err != nil {
			return nil, err
		}
		raw[0] |= 0xc0
		raw[len(raw)-1] |= 1
		p := new(big.Int).SetBytes(raw)
		if new(big.Int).Mod(p, big.NewInt(exponent)).Int64() != 1 && p.ProbablyPrime(20) {
			return p, nil
		}
	}
}

func privateKey[T any](raw []byte) (key T, err error) {
	parsed, err := x509.ParsePKCS8PrivateKey(raw)
	key, ok := parsed.(T)
	if err != nil || !ok {
		return key, refusedKey("the key is not a private key for this algorithm")
	}
	return key, nil
}

func publicKey[T any](raw []byte) (key T, err error) {
	parsed, err := x509.ParsePKIXPublicKey(raw)
	key, ok := parsed.(T)
	if err != nil || !ok {
		return key, refusedKey("the key is not a public key for this algorithm")
	}
	return key, nil
}

// hashFor is the hash of a curve. AM takes no other one than that of the same length.
func hashFor(curve elliptic.Curve, name string) (crypto.Hash, error) {
	fitting := map[int]crypto.Hash{256: crypto.SHA256, 384: crypto.SHA384, 521: crypto.SHA512}[curve.Params().BitSize]
	if name != fitting.String() {
		return 0, refusedKey("a key on the curve %s signs with %s, not with %s", curve.Params().Name, fitting, name)
	}
	return fitting, nil
}

// signECDSA returns the two numbers of a signature in a row.
func signECDSA(hash string, raw, text []byte) (any, error) {
	key, err := privateKey[*ecdsa.PrivateKey](raw)
	if err != nil {
		return nil, err
	}
	with, err := hashFor(key.Curve, hash)
	if err != nil {
		return nil, err
	}
	sum := with.New()
	sum.Write(text) //nolint:errcheck // a hash takes everything
	made, err := key.Sign(nil, sum.Sum(nil), with)
	if err != nil {
		return nil, refusedKey("the key cannot sign")
	}
	var numbers struct{ R, S *big.Int }
	if _, err := asn1.Unmarshal(made, &numbers); err != nil {
		return nil, err
	}
	out := make([]byte, 2*size(key.Curve))
	numbers.R.FillBytes(out[:len(out)/2])
	numbers.S.FillBytes(out[len(out)/2:])
	return signed(out), nil
}

func size(curve elliptic.Curve) int { return (curve.Params().BitSize + 7) / 8 }

func verifyECDSA(hash string, raw, text, signature []byte) (any, error) {
	key, err := publicKey[*ecdsa.PublicKey](raw)
	if err != nil {
		return nil, err
	}
	with, err := hashFor(key.Curve, hash)
	if err != nil {
		return nil, err
	}
	if len(signature) != 2*size(key.Curve) {
		return false, nil
	}
	sum := with.New()
	sum.Write(text) //nolint:errcheck // a hash takes everything
	r, s := new(big.Int).SetBytes(signature[:len(signature)/2]), new(big.Int).SetBytes(signature[len(signature)/2:])
	return ecdsa.Verify(key, sum.Sum(nil), r, s), nil
}

// AES is AM's AES: each block by itself, the last one filled up.

func encryptAES(key, text []byte) (any, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, refusedKey("Invalid AES key length: %d bytes", len(key))
	}
	rest := aes.BlockSize - len(text)%aes.BlockSize
	for range rest {
		text = append(text, byte(rest))
	}
	for at := 0; at < len(text); at += aes.BlockSize {
		block.Encrypt(text[at:], text[at:])
	}
	return signed(text), nil
}

func decryptAES(key, text []byte) (any, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, refusedKey("Invalid AES key length: %d bytes", len(key))
	}
	if len(text) == 0 || len(text)%aes.BlockSize != 0 {
		return nil, &script.Thrown{Class: "javax.crypto.IllegalBlockSizeException", Message: "Input length must be multiple of 16 when decrypting with padded cipher"}
	}
	for at := 0; at < len(text); at += aes.BlockSize {
		block.Decrypt(text[at:], text[at:])
	}
	rest := int(text[len(text)-1])
	if rest < 1 || rest > aes.BlockSize {
		return nil, badPadding()
	}
	for _, c := range text[len(text)-rest:] {
		if int(c) != rest {
			return nil, badPadding()
		}
	}
	return signed(text[:len(text)-rest]), nil
}

func badPadding() error {
	return &script.Thrown{Class: "javax.crypto.BadPaddingException", Message: "Given final block not properly padded. Such issues can arise if a bad key is used during decryption."}
}

// encryptRSA fills the text up as PKCS #1 v1.5 says, which is Java's way when none is named.
func encryptRSA(raw, text []byte, chance io.Reader) (any, error) {
	key, err := publicKey[*rsa.PublicKey](raw)
	if err != nil {
		return nil, err
	}
	if len(text) > key.Size()-11 {
		return nil, &script.Thrown{Class: "javax.crypto.IllegalBlockSizeException", Message: fmt.Sprintf("Data must not be longer than %d bytes", key.Size()-11)}
	}
	block := make([]byte, key.Size())
	block[1] = 2
	filling := block[2 : len(block)-len(text)-1]
	for i := range filling {
		for filling[i] == 0 {
			if _, err := io.ReadFull(chance, filling[i:i+1]); err != nil {
				return nil, err
			}
		}
	}
	copy(block[len(block)-len(text):], text)
	made := new(big.Int).Exp(new(big.Int).SetBytes(block), big.NewInt(int64(key.E)), key.N)
	return signed(made.FillBytes(block)), nil
}

func decryptRSA(raw, text []byte) (any, error) {
	key, err := privateKey[*rsa.PrivateKey](raw)
	if err != nil {
		return nil, err
	}
	plain, err := rsa.DecryptPKCS1v15(nil, key, text) //nolint:staticcheck // what AM does
	if err != nil {
		return nil, badPadding()
	}
	return signed(plain), nil
}
