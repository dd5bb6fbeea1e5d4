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

// Canonical returns a password hash in the format in which it is stored. Formats that every release
// can verify are returned unchanged. It converts the formats of Django, Spring, passlib, OpenLDAP
// ({PBKDF2-SHA256} and {CRYPT}), Werkzeug, Atlassian and ASP.NET, and padded or URL-safe base64. It
// returns the same errors as Check.
func Canonical(h identity.Hash) (identity.Hash, error) {
	_, encoded, err := parse(h)
	return identity.Hash(encoded), err
}

// parseAnyFormat parses a password hash, converting it first if it is in another system's format.
// It also returns the hash in the format in which Sojourn stores it.
func parseAnyFormat(encoded string) (scheme, string, error) {
	s, err := parseCanonical(encoded)
	if err == nil || errors.Is(err, ErrCost) {
		return s, encoded, err
	}
	canonical, convertErr := convertHash(encoded)
	switch {
	case convertErr != nil:
		return nil, "", convertErr
	case canonical == "" || canonical == encoded:
		return nil, "", err
	}
	s, err = parseCanonical(canonical)
	return s, canonical, err
}

// convertHash converts a password hash from another system's format to the format in which Sojourn
// stores it. It returns "" if the format is not recognized, and an error if the scheme is
// recognized but unsupported.
func convertHash(encoded string) (string, error) {
	switch {
	case encoded == "":
		return "", nil
	case encoded[0] == '{':
		kind, rest, _ := strings.Cut(encoded[1:], "}")
		return convertBracedScheme(strings.ToUpper(kind), rest)
	case encoded[0] == '$':
		return convertModularCrypt(encoded)
	}
	if kind, rest, ok := strings.Cut(encoded, "$"); ok {
		return convertDjangoOrWerkzeug(kind, rest)
	}
	return fromASPNET(encoded), nil
}

// unsupportedSchemeError returns the error for a hash scheme that is recognized but cannot be
// verified.
func unsupportedSchemeError(kind string) error {
	return fmt.Errorf("%w: %s cannot be verified; set a new password for this user", ErrHash, kind)
}

// convertModularCrypt converts a hash of the form "$scheme$…" (modular crypt or PHC format) to
// the canonical format. The salt and digest may use any base64 variant.
func convertModularCrypt(encoded string) (string, error) {
	kind, rest, _ := strings.Cut(encoded[1:], "$")
	switch kind {
	case "argon2id", "argon2i", "scrypt", "pbkdf2", "pbkdf2-sha1", "pbkdf2-sha256", "pbkdf2-sha512":
		fields := strings.Split(encoded, "$")
		if len(fields) < 5 {
			return "", nil
		}
		if rounds, length, phc := strings.Cut(fields[2], ","); strings.HasPrefix(rounds, "i=") && (!phc || strings.HasPrefix(length, "l=")) {
			fields[2] = rounds[len("i="):] // PBKDF2 in PHC format; the length parameter is implied by the digest
			return fromPHCPBKDF2(digestKindByName(kind), fields), nil
		}
		for i := len(fields) - 2; i < len(fields); i++ {
			fields[i] = normalizeBase64(fields[i])
		}
		return strings.Join(fields, "$"), nil
	case "bcrypt-sha256":
		return "", unsupportedSchemeError("bcrypt of a SHA-256 digest")
	}
	for prefix, name := range map[string]string{
		"7": "scrypt of crypt(3)", "gy": "GOST yescrypt", "sha1": "SHA-1 crypt", "P": "phpass", "H": "phpass", "S": "Drupal's SHA-512", "argon2d": "argon2d",
	} {
		if kind == prefix && rest != "" {
			return "", unsupportedSchemeError(name)
		}
	}
	return "", nil
}

// convertBracedScheme converts a hash of the form "{SCHEME}…", as LDAP servers and Spring write
// it, to the canonical format. kind is the scheme in upper case, and rest is what follows the
// brace.
func convertBracedScheme(kind, rest string) (string, error) {
	kind, version, _ := strings.Cut(kind, "@") // Spring appends a version, as in {pbkdf2@SpringSecurity_v5_8}
	switch kind {
	case "BCRYPT":
		return rest, nil
	case "CRYPT":
		if _, err := convertHash(rest); err != nil || !strings.HasPrefix(rest, "$") {
			return "", err // the error names the unsupported crypt scheme, if it is recognized
		}
		return rest, nil
	case "ARGON2":
		return convertHash(rest)
	case "SCRYPT":
		return fromSpringScrypt(rest), nil
	case "PKCS5S2": // Atlassian: a 16-byte salt and a 32-byte PBKDF2-SHA1 key
		combined, err := decodeBase64(rest)
		if err != nil || len(combined) != 48 {
			return "", nil
		}
		return formatPBKDF2(sha1Digest, 10000, combined[:16], combined[16:]), nil
	case "PBKDF2", "PBKDF2-SHA1", "PBKDF2-SHA256", "PBKDF2-SHA512", "PBKDF2-HMAC-SHA1", "PBKDF2-HMAC-SHA256", "PBKDF2-HMAC-SHA512":
		digest := digestKindByName(strings.ToLower(kind))
		size := digest.info().size
		if iterations, combined, ok := strings.Cut(rest, ":"); ok {
			raw, err := decodeBase64(combined)
			if n, isNumber := parseUint32(iterations); err == nil && isNumber && len(raw) > size {
				return formatPBKDF2(digest, n, raw[size:], raw[:size]), nil
			}
			return "", nil
		}
		if strings.Contains(rest, "$") {
			return convertHash("$" + digest.info().name + "$" + rest)
		}
		return fromSpringPBKDF2(version, rest), nil
	case "NOOP", "CLEARTEXT":
		return "", fmt.Errorf("%w: plaintext passwords are not accepted", ErrHash)
	case "SHA-1", "SHA-256", "MD4", "LDAP", "PBKDF2_SHA256", "NS-MTA-MD5", "NT", "LANMAN":
		return "", unsupportedSchemeError("{" + kind + "}")
	}
	return "", nil
}

// convertDjangoOrWerkzeug converts a hash of the form "scheme$…" to the canonical format. Django
// and Werkzeug store the salt as plain text, not as base64.
func convertDjangoOrWerkzeug(kind, rest string) (string, error) {
	fields := strings.Split(rest, "$")
	switch kind {
	case "bcrypt":
		return rest, nil
	case "argon2":
		return convertHash("$" + rest)
	case "bcrypt_sha256":
		return "", unsupportedSchemeError("bcrypt of a SHA-256 digest")
	case "md5", "sha1", "unsalted_md5", "unsalted_sha1", "crypt":
		if len(fields) == 2 {
			return "", unsupportedSchemeError("Django's " + kind)
		}
	case "pbkdf2_sha1", "pbkdf2_sha256", "pbkdf2_sha512": // Django's fields: iterations, salt, base64 digest
		if len(fields) == 3 {
			digest, err := decodeBase64(fields[2])
			if n, ok := parseUint32(fields[0]); ok && err == nil {
				return formatPBKDF2(digestKindByName(kind), n, []byte(fields[1]), digest), nil
			}
		}
	case "scrypt": // Django's fields: N, salt, r, p, base64 digest
		if len(fields) == 5 {
			if digest, err := decodeBase64(fields[4]); err == nil {
				return formatScrypt(fields[0], fields[2], fields[3], []byte(fields[1]), digest), nil
			}
		}
	}
	params := strings.Split(kind, ":")
	if len(fields) != 2 {
		return "", nil
	}
	digest, err := hex.DecodeString(fields[1])
	switch {
	case err != nil:
	case len(params) == 3 && params[0] == "pbkdf2": // Werkzeug's prefix is pbkdf2:sha256:iterations
		if n, ok := parseUint32(params[2]); ok && (params[1] == "sha1" || params[1] == "sha256" || params[1] == "sha512") {
			return formatPBKDF2(digestKindByName(params[1]), n, []byte(fields[0]), digest), nil
		}
	case len(params) == 4 && params[0] == "scrypt": // Werkzeug's prefix is scrypt:N:r:p
		return formatScrypt(params[1], params[2], params[3], []byte(fields[0]), digest), nil
	}
	return "", nil
}

// fromPHCPBKDF2 converts a PBKDF2 hash in PHC format,
// "$pbkdf2-sha256$i=600000,l=32$<salt>$<digest>", to the format in which Sojourn stores it, or
// returns "" if it is malformed. fields is the hash split at "$", in which the caller has replaced
// the parameters (fields[2]) with just the iteration count.
func fromPHCPBKDF2(kind digestKind, fields []string) string {
	salt, saltErr := decodeBase64(fields[3])
	digest, digestErr := decodeBase64(fields[4])
	rounds, ok := parseUint32(fields[2])
	if saltErr != nil || digestErr != nil || !ok || len(fields) != 5 {
		return ""
	}
	return formatPBKDF2(kind, rounds, salt, digest)
}

// digestKindByName returns the hash function that a scheme name such as "pbkdf2-sha256" ends with.
// The default is SHA-1.
func digestKindByName(kind string) digestKind {
	switch {
	case strings.HasSuffix(kind, "sha256"):
		return sha256Digest
	case strings.HasSuffix(kind, "sha512"):
		return sha512Digest
	}
	return sha1Digest
}

// fromSpringPBKDF2 converts a Spring Security PBKDF2 hash, a hex-encoded salt and 32-byte digest,
// to the canonical format. The hash contains no parameters, so the defaults of the given Spring
// version are assumed. It returns "" if the hash does not fit them.
func fromSpringPBKDF2(version, encoded string) string {
	combined, err := hex.DecodeString(encoded)
	switch {
	case err == nil && version == "" && len(combined) == 8+32:
		return formatPBKDF2(sha1Digest, 185000, combined[:8], combined[8:])
	case err == nil && version == "SPRINGSECURITY_V5_8" && len(combined) == 16+32:
		return formatPBKDF2(sha256Digest, 310000, combined[:16], combined[16:])
	}
	return ""
}

// fromSpringScrypt converts Spring Security's "$params$salt$digest" to the canonical scrypt format,
// or returns "" if it is malformed. params is a hexadecimal number that packs log2 N, r and p.
func fromSpringScrypt(encoded string) string {
	fields := strings.Split(encoded, "$")
	if len(fields) != 4 || fields[0] != "" {
		return ""
	}
	params, err := strconv.ParseUint(fields[1], 16, 32)
	if err != nil {
		return ""
	}
	return fmt.Sprintf("$scrypt$ln=%d,r=%d,p=%d$%s$%s", params>>16, params>>8&0xff, params&0xff, normalizeBase64(fields[2]), normalizeBase64(fields[3]))
}

// fromASPNET converts an ASP.NET Core Identity hash to the canonical format, or returns "" if it is
// not one. The current format is base64 of a version byte, the hash function, the iteration count,
// the salt length, the salt and the digest. The older format is a zero byte, a 16-byte salt and a
// 32-byte digest.
func fromASPNET(encoded string) string {
	raw, err := base64.StdEncoding.DecodeString(encoded)
	const headerBytes = 13
	switch {
	case err != nil || len(raw) < headerBytes:
	case raw[0] == 0 && len(raw) == 1+16+32:
		return formatPBKDF2(sha1Digest, 1000, raw[1:17], raw[17:])
	case raw[0] == 1:
		kind, iterations, salt := binary.BigEndian.Uint32(raw[1:]), binary.BigEndian.Uint32(raw[5:]), binary.BigEndian.Uint32(raw[9:])
		if kind <= uint32(sha512Digest) && int64(salt) <= int64(len(raw)-headerBytes) {
			return formatPBKDF2(digestKind(kind), iterations, raw[headerBytes:headerBytes+salt], raw[headerBytes+salt:])
		}
	}
	return ""
}

// formatPBKDF2 encodes a PBKDF2 hash in passlib's format. It truncates the digest to one output
// block of the hash function, which is enough because each block takes the full number of
// iterations.
func formatPBKDF2(kind digestKind, iterations uint32, salt, digest []byte) string {
	digest = digest[:min(len(digest), kind.info().size)]
	b64 := base64.RawStdEncoding
	return fmt.Sprintf("$%s$%d$%s$%s", kind.info().name, iterations, b64.EncodeToString(salt), b64.EncodeToString(digest))
}

// formatScrypt encodes a scrypt hash in passlib's format. It returns "" unless n is a power of two.
func formatScrypt(n, r, p string, salt, digest []byte) string {
	cost, ok := parseUint32(n)
	if !ok || bits.OnesCount32(cost) != 1 {
		return ""
	}
	b64 := base64.RawStdEncoding
	return fmt.Sprintf("$scrypt$ln=%d,r=%s,p=%s$%s$%s", bits.TrailingZeros32(cost), r, p, b64.EncodeToString(salt), b64.EncodeToString(digest))
}

func parseUint32(digits string) (uint32, bool) {
	n, err := parseDecimal(digits)
	return n, err == nil
}

// normalizeBase64 converts any base64 variant to the standard alphabet without padding.
func normalizeBase64(encoded string) string {
	return strings.NewReplacer("-", "+", "_", "/", ".", "+").Replace(strings.TrimRight(encoded, "="))
}

func decodeBase64(encoded string) ([]byte, error) {
	return base64.RawStdEncoding.Strict().DecodeString(normalizeBase64(encoded))
}

// FromKeycloak extracts the password hash from the "credentials" list of a user in a Keycloak
// export. It returns "" if the user has no password. The fields secretData and credentialData are
// strings that contain JSON.
func FromKeycloak(raw json.RawMessage) (identity.Hash, error) {
	var credentials []struct {
		Type           string `json:"type"`
		SecretData     string `json:"secretData"`
		CredentialData string `json:"credentialData"`
	}
	if err := json.Unmarshal(raw, &credentials); err != nil {
		return "", errors.New("expected Keycloak credentials as a list of objects")
	}
	for _, c := range credentials {
		if c.Type != "password" {
			continue
		}
		var secret struct{ Value, Salt string }
		var hashParams struct {
			HashIterations uint32
			Algorithm      string
			Parameters     map[string][]string `json:"additionalParameters"`
		}
		if json.Unmarshal([]byte(c.SecretData), &secret) != nil || json.Unmarshal([]byte(c.CredentialData), &hashParams) != nil {
			return "", errors.New("the Keycloak password credential has no valid secretData and credentialData")
		}
		salt, saltErr := decodeBase64(secret.Salt)
		digest, digestErr := decodeBase64(secret.Value)
		if saltErr != nil || digestErr != nil {
			return "", fmt.Errorf("%w: the salt or the value is not base64", ErrHash)
		}
		switch hashParams.Algorithm {
		case "pbkdf2", "pbkdf2-sha1", "pbkdf2-sha256", "pbkdf2-sha512":
			return identity.Hash(formatPBKDF2(digestKindByName(hashParams.Algorithm), hashParams.HashIterations, salt, digest)), nil
		case "argon2":
			parameter := func(name string) string { return strings.Join(hashParams.Parameters[name], ",") }
			if parameter("version") != "1.3" {
				return "", unsupportedSchemeError("argon2 before version 1.3")
			}
			return identity.Hash(fmt.Sprintf("$argon2%s$v=19$m=%s,t=%d,p=%s$%s$%s", parameter("type"), parameter("memory"),
				hashParams.HashIterations, parameter("parallelism"), normalizeBase64(secret.Salt), normalizeBase64(secret.Value))), nil
		}
		return "", unsupportedSchemeError("this Keycloak algorithm")
	}
	return "", nil
}
