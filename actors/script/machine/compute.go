package machine

import (
	"crypto/hmac"
	"crypto/md5"  //nolint:gosec // scripts can request MD5 digests
	"crypto/sha1" //nolint:gosec // scripts can request SHA-1 digests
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

// toJavaBytes converts bytes to the form that scripts use: signed numbers from -128 to 127, as in
// Java.

// toJavaBytes converts bytes to signed numbers from -128 to 127, which is how scripts see a Java
// byte array.
func toJavaBytes(raw []byte) []int {
	out := make([]int, len(raw))
	for i, c := range raw {
		out[i] = int(int8(c)) //nolint:gosec // intentionally reinterprets the byte as signed
	}
	return out
}

// fromJavaBytes converts a script's Java byte array, whose elements are signed numbers, to bytes.
func fromJavaBytes(numbers []int) []byte {
	out := make([]byte, len(numbers))
	for i, n := range numbers {
		out[i] = byte(n) //nolint:gosec // intentionally reinterprets the signed byte as unsigned
	}
	return out
}

func (args arguments) bytes(i int) []byte { return fromJavaBytes(arg[[]int](args, i)) }

// computeBuiltin performs the operation op for a script. It covers the operations that need no I/O,
// such as encoding, hashing or encryption. Its results depend only on args and the reader random,
// so a script that is run again with the same seed generates the same keys.
func computeBuiltin(op string, args arguments, random io.Reader) (any, error) {
	switch op {
	case "bytes":
		return toJavaBytes([]byte(arg[string](args, 0))), nil
	case "text":
		return strings.ToValidUTF8(string(args.bytes(0)), "\ufffd"), nil
	case "base64":
		if arg[bool](args, 0) {
			return base64.RawURLEncoding.EncodeToString(args.bytes(1)), nil
		}
		return base64.StdEncoding.EncodeToString(args.bytes(1)), nil
	case "unbase64":
		encoded := strings.TrimRight(strings.NewReplacer("-", "+", "_", "/", "\r", "", "\n", "").Replace(arg[string](args, 1)), "=")
		raw, err := base64.RawStdEncoding.DecodeString(encoded)
		if err != nil {
			return nil, illegalArgument("Illegal base64")
		}
		return toJavaBytes(raw), nil
	case "unbase64 strictly":
		return decodeBase64Strict(arg[bool](args, 0), arg[string](args, 1))
	case "digest":
		return computeDigest(arg[string](args, 0), args.bytes(1))
	case "hmac":
		return computeHMAC(arg[string](args, 0), args.bytes(1), args.bytes(2))
	case "bcrypt":
		return verifyBcrypt(arg[string](args, 0), arg[string](args, 1))
	case "zone":
		return lookupTimeZone(arg[string](args, 0), arg[float64](args, 1)), nil
	case "make key":
		return generateKeyPair(arg[string](args, 0), arg[int](args, 1), random)
	case "derive key":
		return derivePBKDF2Key(arg[string](args, 0), args.bytes(1), args.bytes(2), arg[int](args, 3), arg[int](args, 4))
	case "sign by ECDSA":
		return signECDSA(arg[string](args, 0), args.bytes(1), args.bytes(2))
	case "verify by ECDSA":
		return verifyECDSA(arg[string](args, 0), args.bytes(1), args.bytes(2), args.bytes(3))
	case "encrypt by AES":
		return encryptAES(args.bytes(0), args.bytes(1))
	case "decrypt by AES":
		return decryptAES(args.bytes(0), args.bytes(1))
	case "encrypt by RSA":
		return encryptRSA(args.bytes(0), args.bytes(1), random)
	case "decrypt by RSA":
		return decryptRSA(args.bytes(0), args.bytes(1))
	case "sign":
		return signJWT(jose.SignatureAlgorithm(arg[string](args, 0)), jwtKeyArg(args, 1), arg[string](args, 2), arg[map[string]any](args, 3))
	case "verify":
		if payload := verifyJWT(arg[string](args, 0), jwtKeyArg(args, 1)); payload != nil {
			return string(payload), nil
		}
		return nil, nil
	case "encrypt":
		return encryptJWT(args.bytes(0), arg[string](args, 1), arg[map[string]any](args, 2), random)
	case "decrypt":
		return decryptJWT(arg[string](args, 0), args.bytes(1)), nil
	}
	return nil, &script.Exception{Class: "java.lang.UnsupportedOperationException", Message: op + " is not supported"}
}

// illegalArgument returns an error that is thrown in the script as a Java IllegalArgumentException.
func illegalArgument(msg string) error {
	return &script.Exception{Class: "java.lang.IllegalArgumentException", Message: msg}
}

const base64Alphanumerics = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

// decodeBase64Strict decodes base64 as strictly as java.util.Base64 does, and fails with Java's
// error messages.
func decodeBase64Strict(urlSafe bool, encoded string) (any, error) {
	encoding, symbols := base64.RawStdEncoding, "+/"
	if urlSafe {
		encoding, symbols = base64.RawURLEncoding, "-_"
	}
	unpadded := strings.TrimRight(encoded, "=")
	for _, c := range unpadded {
		if !strings.ContainsRune(base64Alphanumerics+symbols, c) {
			return nil, illegalArgument("Illegal base64 character " + strconv.FormatInt(int64(c), 16))
		}
	}
	if padding := len(encoded) - len(unpadded); padding > 0 && (len(encoded)%4 != 0 || padding > 2) {
		return nil, illegalArgument("Input byte array has wrong 4-byte ending unit")
	}
	raw, err := encoding.DecodeString(unpadded)
	if err != nil {
		return nil, illegalArgument("Last unit does not have enough valid bits")
	}
	return toJavaBytes(raw), nil
}

// computeDigest hashes data with the algorithm of the given Java name, such as SHA-256, and returns
// the hash as signed Java bytes.
func computeDigest(algorithm string, data []byte) (any, error) {
	newHash, err := hashByJavaName(algorithm)
	if err != nil {
		return nil, err
	}
	return hashToJavaBytes(newHash(), data), nil
}

// computeHMAC returns the HMAC of data as signed Java bytes. algorithm is a Java name, such as
// HmacSHA256.
func computeHMAC(algorithm string, key, data []byte) (any, error) {
	newHash, err := hashByJavaName(algorithm)
	if err != nil {
		return nil, err
	}
	return hashToJavaBytes(hmac.New(newHash, key), data), nil
}

func hashToJavaBytes(h hash.Hash, data []byte) []int {
	h.Write(data) //nolint:errcheck // Hash.Write never fails
	return toJavaBytes(h.Sum(nil))
}

// hashByJavaName returns the constructor of the hash function with the given Java name, such as
// SHA-256, SHA256 or HmacSHA256.
func hashByJavaName(name string) (func() hash.Hash, error) {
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
	return nil, &script.Exception{Class: "java.security.NoSuchAlgorithmException", Message: name + " MessageDigest not available"}
}
