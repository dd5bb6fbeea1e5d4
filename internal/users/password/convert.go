package password

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math/bits"
	"strconv"
	"strings"

	"sojourn/internal/users/identity"
)

// Canonical is h as it is to be stored. What every release verifies stays as it is.
// What other systems write of the same functions in other ways is put into those
// words: Django's, Spring's, passlib's and OpenLDAP's {PBKDF2-SHA256} and {CRYPT},
// Werkzeug's, Atlassian's and ASP.NET's forms, and base64 with padding or in its form
// for URLs. Errors are those of Check.
func Canonical(h identity.Hash) (identity.Hash, error) {
	_, text, err := parse(h)
	return identity.Hash(text), err
}

// Newest reports whether h, as Canonical gives it, is one that members of the release before
// take for no hash: what Wrap makes, and what it is made of where it has no work factor.
func Newest(h identity.Hash) bool {
	s, _, err := parse(h)
	if err != nil {
		return false
	}
	_, isQuick := s.(quickHash)
	return isQuick || Wrapped(h)
}

// understand parses a hash in its own words or, where these are none, in ours.
func understand(text string) (scheme, string, error) {
	s, err := parseText(text)
	if err == nil || errors.Is(err, ErrCost) {
		return s, text, err
	}
	ours, foreign := translate(text)
	switch {
	case foreign != nil:
		return nil, "", foreign
	case ours == "" || ours == text:
		return nil, "", err
	}
	s, err = parseText(ours)
	return s, ours, err
}

// translate puts a hash of another system into our words; it is empty when the text is
// of no system that is known, and an error names a kind that cannot be verified.
func translate(text string) (string, error) {
	switch {
	case text == "":
		return "", nil
	case text[0] == '{':
		kind, rest, _ := strings.Cut(text[1:], "}")
		return translateBraces(strings.ToUpper(kind), rest)
	case text[0] == '$':
		return translateDollar(text)
	}
	if kind, rest, ok := strings.Cut(text, "$"); ok {
		return translateWord(kind, rest)
	}
	return fromASPNET(text), nil
}

// refused names a kind of hash that is known and not verified.
func refused(kind string) error {
	return fmt.Errorf("%w: %s cannot be verified; set a new password for this user", ErrHash, kind)
}

// translateDollar reads $kind$…; the base64 at its end may be of either form.
func translateDollar(text string) (string, error) {
	kind, rest, _ := strings.Cut(text[1:], "$")
	switch kind {
	case "argon2id", "argon2i", "scrypt", "pbkdf2", "pbkdf2-sha1", "pbkdf2-sha256", "pbkdf2-sha512":
		fields := strings.Split(text, "$")
		if len(fields) < 5 {
			return "", nil
		}
		if rounds, length, phc := strings.Cut(fields[2], ","); strings.HasPrefix(rounds, "i=") && (!phc || strings.HasPrefix(length, "l=")) {
			fields[2] = rounds[len("i="):] // as PHC has PBKDF2; the length is that of the hash
			return fromPHC(digestOf(kind), fields), nil
		}
		for i := len(fields) - 2; i < len(fields); i++ {
			fields[i] = plainBase64(fields[i])
		}
		return strings.Join(fields, "$"), nil
	case "bcrypt-sha256":
		return "", refused("bcrypt of a SHA-256 digest")
	}
	for prefix, name := range map[string]string{
		"1": "MD5 crypt", "apr1": "Apache's MD5 crypt", "5": "SHA-256 crypt", "6": "SHA-512 crypt", "7": "scrypt of crypt(3)",
		"y": "yescrypt", "gy": "yescrypt", "sha1": "SHA-1 crypt", "P": "phpass", "H": "phpass", "S": "Drupal's SHA-512", "argon2d": "argon2d",
	} {
		if kind == prefix && rest != "" {
			return "", refused(name)
		}
	}
	return "", nil
}

// translateBraces reads {KIND}…
func translateBraces(kind, rest string) (string, error) {
	kind, version, _ := strings.Cut(kind, "@") // Spring's, as in {pbkdf2@SpringSecurity_v5_8}
	switch kind {
	case "BCRYPT":
		return rest, nil
	case "CRYPT":
		if strings.HasPrefix(rest, "$2") {
			return rest, nil
		}
		_, err := translate(rest)
		return "", err // a name, if it has one
	case "ARGON2":
		return translate(rest)
	case "SCRYPT":
		return fromSpringScrypt(rest), nil
	case "PKCS5S2": // Atlassian's: 16 bytes of salt, and 32 of which the first 20 are a block
		both, err := decodeBase64(rest)
		if err != nil || len(both) != 48 {
			return "", nil
		}
		return writePBKDF2(sha1Digest, 10000, both[:16], both[16:]), nil
	case "PBKDF2", "PBKDF2-SHA1", "PBKDF2-SHA256", "PBKDF2-SHA512", "PBKDF2-HMAC-SHA1", "PBKDF2-HMAC-SHA256", "PBKDF2-HMAC-SHA512":
		digest := digestOf(strings.ToLower(kind))
		size := digest.traits().size
		if iterations, both, ok := strings.Cut(rest, ":"); ok {
			raw, err := decodeBase64(both)
			if n, numeral := number(iterations); err == nil && numeral && len(raw) > size {
				return writePBKDF2(digest, n, raw[size:], raw[:size]), nil
			}
			return "", nil
		}
		if strings.Contains(rest, "$") {
			return translate("$" + digest.traits().name + "$" + rest)
		}
		return fromSpringPBKDF2(version, rest), nil
	case "NOOP", "CLEARTEXT":
		return "", fmt.Errorf("%w: plaintext passwords are not accepted", ErrHash)
	case "SHA-1", "SHA-256", "MD4", "LDAP", "PBKDF2_SHA256", "NS-MTA-MD5", "NT", "LANMAN":
		return "", refused("{" + kind + "}")
	}
	return "", nil
}

// translateWord reads what begins with a word, as Django and Werkzeug write it. Their
// salts are texts.
func translateWord(kind, rest string) (string, error) {
	fields := strings.Split(rest, "$")
	switch kind {
	case "bcrypt":
		return rest, nil
	case "argon2":
		return translate("$" + rest)
	case "bcrypt_sha256":
		return "", refused("bcrypt of a SHA-256 digest")
	case "md5", "sha1", "unsalted_md5", "unsalted_sha1", "crypt":
		if len(fields) == 2 {
			return "", refused("Django's " + kind)
		}
	case "pbkdf2_sha1", "pbkdf2_sha256", "pbkdf2_sha512": // Django: iterations, salt, base64
		if len(fields) == 3 {
			digest, err := decodeBase64(fields[2])
			if n, ok := number(fields[0]); ok && err == nil {
				return writePBKDF2(digestOf(kind), n, []byte(fields[1]), digest), nil
			}
		}
	case "scrypt": // Django: N, salt, r, p, base64
		if len(fields) == 5 {
			if digest, err := decodeBase64(fields[4]); err == nil {
				return writeScrypt(fields[0], fields[2], fields[3], []byte(fields[1]), digest), nil
			}
		}
	}
	words := strings.Split(kind, ":")
	if len(fields) != 2 {
		return "", nil
	}
	digest, err := hex.DecodeString(fields[1])
	switch {
	case err != nil:
	case len(words) == 3 && words[0] == "pbkdf2": // Werkzeug: pbkdf2:sha256:iterations
		if n, ok := number(words[2]); ok && (words[1] == "sha1" || words[1] == "sha256" || words[1] == "sha512") {
			return writePBKDF2(digestOf(words[1]), n, []byte(fields[0]), digest), nil
		}
	case len(words) == 4 && words[0] == "scrypt": // scrypt:N:r:p
		return writeScrypt(words[1], words[2], words[3], []byte(fields[0]), digest), nil
	}
	return "", nil
}

// fromPHC reads PBKDF2 as the PHC has it, "$pbkdf2-sha256$i=600000,l=32$<salt>$<digest>", once its
// third field is the iterations.
func fromPHC(kind digestKind, fields []string) string {
	salt, saltErr := decodeBase64(fields[3])
	digest, digestErr := decodeBase64(fields[4])
	rounds, ok := number(fields[2])
	if saltErr != nil || digestErr != nil || !ok || len(fields) != 5 {
		return ""
	}
	return writePBKDF2(kind, rounds, salt, digest)
}

func digestOf(kind string) digestKind {
	switch {
	case strings.HasSuffix(kind, "sha256"):
		return sha256Digest
	case strings.HasSuffix(kind, "sha512"):
		return sha512Digest
	}
	return sha1Digest
}

// fromSpringPBKDF2 reads the salt and the digest of 32 bytes in hexadecimal that
// Spring's encoder writes with the defaults of its release.
func fromSpringPBKDF2(version, text string) string {
	both, err := hex.DecodeString(text)
	switch {
	case err == nil && version == "" && len(both) == 8+32:
		return writePBKDF2(sha1Digest, 185000, both[:8], both[8:])
	case err == nil && version == "SPRINGSECURITY_V5_8" && len(both) == 16+32:
		return writePBKDF2(sha256Digest, 310000, both[:16], both[16:])
	}
	return ""
}

// fromSpringScrypt reads $params$salt$digest, with log2 N, r and p in a hexadecimal
// number.
func fromSpringScrypt(text string) string {
	fields := strings.Split(text, "$")
	if len(fields) != 4 || fields[0] != "" {
		return ""
	}
	params, err := strconv.ParseUint(fields[1], 16, 32)
	if err != nil {
		return ""
	}
	return fmt.Sprintf("$scrypt$ln=%d,r=%d,p=%d$%s$%s", params>>16, params>>8&0xff, params&0xff, plainBase64(fields[2]), plainBase64(fields[3]))
}

// fromASPNET reads what ASP.NET Core Identity writes: base64 of a version, the hash
// function, iterations, the salt's length, salt and digest; or, in the version before,
// of a zero, 16 bytes of salt and 32 of digest.
func fromASPNET(text string) string {
	raw, err := base64.StdEncoding.DecodeString(text)
	const head = 13
	switch {
	case err != nil || len(raw) < head:
	case raw[0] == 0 && len(raw) == 1+16+32:
		return writePBKDF2(sha1Digest, 1000, raw[1:17], raw[17:])
	case raw[0] == 1:
		kind, iterations, salt := binary.BigEndian.Uint32(raw[1:]), binary.BigEndian.Uint32(raw[5:]), binary.BigEndian.Uint32(raw[9:])
		if kind <= uint32(sha512Digest) && int64(salt) <= int64(len(raw)-head) {
			return writePBKDF2(digestKind(kind), iterations, raw[head:head+salt], raw[head+salt:])
		}
	}
	return ""
}

// writePBKDF2 writes passlib's form. Of a digest that is longer than one block of the
// hash function the first block is enough: it took the same iterations.
func writePBKDF2(kind digestKind, iterations uint32, salt, digest []byte) string {
	digest = digest[:min(len(digest), kind.traits().size)]
	b64 := base64.RawStdEncoding
	return fmt.Sprintf("$%s$%d$%s$%s", kind.traits().name, iterations, b64.EncodeToString(salt), b64.EncodeToString(digest))
}

func writeScrypt(n, r, p string, salt, digest []byte) string {
	cost, ok := number(n)
	if !ok || bits.OnesCount32(cost) != 1 {
		return ""
	}
	b64 := base64.RawStdEncoding
	return fmt.Sprintf("$scrypt$ln=%d,r=%s,p=%s$%s$%s", bits.TrailingZeros32(cost), r, p, b64.EncodeToString(salt), b64.EncodeToString(digest))
}

func number(digits string) (uint32, bool) {
	n, err := decimal(digits)
	return n, err == nil
}

// plainBase64 is base64 of any form without padding, in the standard alphabet.
func plainBase64(text string) string {
	return strings.NewReplacer("-", "+", "_", "/", ".", "+").Replace(strings.TrimRight(text, "="))
}

func decodeBase64(text string) ([]byte, error) {
	return base64.RawStdEncoding.Strict().DecodeString(plainBase64(text))
}

// FromKeycloak reads the password's hash out of the credentials of a user in an export
// of Keycloak's; it is empty when there is none. Both halves are JSON in texts.
func FromKeycloak(raw json.RawMessage) (identity.Hash, error) {
	var all []struct {
		Type           string `json:"type"`
		SecretData     string `json:"secretData"`
		CredentialData string `json:"credentialData"`
	}
	if err := json.Unmarshal(raw, &all); err != nil {
		return "", errors.New("expected Keycloak credentials as a list of objects")
	}
	for _, c := range all {
		if c.Type != "password" {
			continue
		}
		var secret struct{ Value, Salt string }
		var how struct {
			HashIterations uint32
			Algorithm      string
			Parameters     map[string][]string `json:"additionalParameters"`
		}
		if json.Unmarshal([]byte(c.SecretData), &secret) != nil || json.Unmarshal([]byte(c.CredentialData), &how) != nil {
			return "", errors.New("the Keycloak password credential has no valid secretData and credentialData")
		}
		salt, saltErr := decodeBase64(secret.Salt)
		digest, digestErr := decodeBase64(secret.Value)
		if saltErr != nil || digestErr != nil {
			return "", fmt.Errorf("%w: the salt or the value is not base64", ErrHash)
		}
		switch how.Algorithm {
		case "pbkdf2", "pbkdf2-sha1", "pbkdf2-sha256", "pbkdf2-sha512":
			return identity.Hash(writePBKDF2(digestOf(how.Algorithm), how.HashIterations, salt, digest)), nil
		case "argon2":
			parameter := func(name string) string { return strings.Join(how.Parameters[name], ",") }
			if parameter("version") != "1.3" {
				return "", refused("argon2 before version 1.3")
			}
			return identity.Hash(fmt.Sprintf("$argon2%s$v=19$m=%s,t=%d,p=%s$%s$%s", parameter("type"), parameter("memory"),
				how.HashIterations, parameter("parallelism"), plainBase64(secret.Salt), plainBase64(secret.Value))), nil
		}
		return "", refused("this Keycloak algorithm")
	}
	return "", nil
}
