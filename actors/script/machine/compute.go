package machine

import (
	"crypto/hmac"
	"crypto/md5"  //nolint:gosec // scripts ask for it
	"crypto/sha1" //nolint:gosec // and for this
	"crypto/sha256"
	"crypto/sha3"
	"crypto/sha512"
	"encoding/base64"
	"hash"
	"io"
	"strconv"
	"strings"

	"github.com/go-jose/go-jose/v4"

	"sojourn/actors/script"
)

// Bytes are numbers from -128 to 127 in scripts, as Java has them.

func signed(raw []byte) []int {
	out := make([]int, len(raw))
	for i, c := range raw {
		out[i] = int(int8(c)) //nolint:gosec // the same bits
	}
	return out
}

func unsigned(numbers []int) []byte {
	out := make([]byte, len(numbers))
	for i, n := range numbers {
		out[i] = byte(n) //nolint:gosec // the same bits
	}
	return out
}

func (a arguments) bytes(i int) []byte { return unsigned(arg[[]int](a, i)) }

// compute answers what is a function of its arguments, and of chance: a script that is run
// again gets the same keys.
func compute(what string, a arguments, chance io.Reader) (any, error) {
	switch what {
	case "bytes":
		return signed([]byte(arg[string](a, 0))), nil
	case "text":
		return strings.ToValidUTF8(string(a.bytes(0)), "\ufffd"), nil
	case "base64":
		if arg[bool](a, 0) {
			return base64.RawURLEncoding.EncodeToString(a.bytes(1)), nil
		}
		return base64.StdEncoding.EncodeToString(a.bytes(1)), nil
	case "unbase64":
		text := strings.TrimRight(strings.NewReplacer("-", "+", "_", "/", "\r", "", "\n", "").Replace(arg[string](a, 1)), "=")
		raw, err := base64.RawStdEncoding.DecodeString(text)
		if err != nil {
			return nil, illegal("Illegal base64")
		}
		return signed(raw), nil
	case "unbase64 strictly":
		return unbase64(arg[bool](a, 0), arg[string](a, 1))
	case "digest":
		return digest(arg[string](a, 0), a.bytes(1))
	case "hmac":
		return mac(arg[string](a, 0), a.bytes(1), a.bytes(2))
	case "bcrypt":
		return bcrypted(arg[string](a, 0), arg[string](a, 1))
	case "zone":
		return zone(arg[string](a, 0), arg[float64](a, 1)), nil
	case "make key":
		return makeKey(arg[string](a, 0), arg[int](a, 1), chance)
	case "derive key":
		return deriveKey(arg[string](a, 0), a.bytes(1), a.bytes(2), arg[int](a, 3), arg[int](a, 4))
	case "sign by ECDSA":
		return signECDSA(arg[string](a, 0), a.bytes(1), a.bytes(2))
	case "verify by ECDSA":
		return verifyECDSA(arg[string](a, 0), a.bytes(1), a.bytes(2), a.bytes(3))
	case "encrypt by AES":
		return encryptAES(a.bytes(0), a.bytes(1))
	case "decrypt by AES":
		return decryptAES(a.bytes(0), a.bytes(1))
	case "encrypt by RSA":
		return encryptRSA(a.bytes(0), a.bytes(1), chance)
	case "decrypt by RSA":
		return decryptRSA(a.bytes(0), a.bytes(1))
	case "sign":
		return sign(jose.SignatureAlgorithm(arg[string](a, 0)), keyOf(a, 1), arg[string](a, 2), arg[map[string]any](a, 3))
	case "verify":
		if inside := verify(arg[string](a, 0), keyOf(a, 1)); inside != nil {
			return string(inside), nil
		}
		return nil, nil
	case "encrypt":
		return encrypt(a.bytes(0), arg[string](a, 1), arg[map[string]any](a, 2), chance)
	case "decrypt":
		return decrypt(arg[string](a, 0), a.bytes(1)), nil
	}
	return nil, &script.Thrown{Class: "java.lang.UnsupportedOperationException", Message: what + " is not supported"}
}

func illegal(text string) error {
	return &script.Thrown{Class: "java.lang.IllegalArgumentException", Message: text}
}

const letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

// unbase64 takes what Java's decoders take, and nothing that is merely like it.
func unbase64(url bool, text string) (any, error) {
	encoding, marks := base64.RawStdEncoding, "+/"
	if url {
		encoding, marks = base64.RawURLEncoding, "-_"
	}
	bare := strings.TrimRight(text, "=")
	for _, c := range bare {
		if !strings.ContainsRune(letters+marks, c) {
			return nil, illegal("Illegal base64 character " + strconv.FormatInt(int64(c), 16))
		}
	}
	if padding := len(text) - len(bare); padding > 0 && (len(text)%4 != 0 || padding > 2) {
		return nil, illegal("Input byte array has wrong 4-byte ending unit")
	}
	raw, err := encoding.DecodeString(bare)
	if err != nil {
		return nil, illegal("Last unit does not have enough valid bits")
	}
	return signed(raw), nil
}

func digest(name string, text []byte) (any, error) {
	made, err := hashing(name)
	if err != nil {
		return nil, err
	}
	return summed(made(), text), nil
}

func mac(name string, key, text []byte) (any, error) {
	made, err := hashing(name)
	if err != nil {
		return nil, err
	}
	return summed(hmac.New(made, key), text), nil
}

func summed(h hash.Hash, text []byte) []int {
	h.Write(text) //nolint:errcheck // a hash takes everything
	return signed(h.Sum(nil))
}

// hashing finds a hash by any of Java's names for it: SHA-256, SHA256, HmacSHA256.
func hashing(name string) (func() hash.Hash, error) {
	switch strings.TrimPrefix(strings.ReplaceAll(strings.ToUpper(name), "-", ""), "HMAC") {
	case "SHA256":
		return sha256.New, nil
	case "SHA384":
		return sha512.New384, nil
	case "SHA512":
		return sha512.New, nil
	case "SHA224":
		return sha256.New224, nil
	case "SHA512/256":
		return sha512.New512_256, nil
	case "SHA3256":
		return func() hash.Hash { return sha3.New256() }, nil
	case "SHA3512":
		return func() hash.Hash { return sha3.New512() }, nil
	case "SHA1", "SHA":
		return sha1.New, nil
	case "MD5":
		return md5.New, nil
	}
	return nil, &script.Thrown{Class: "java.security.NoSuchAlgorithmException", Message: name + " MessageDigest not available"}
}
