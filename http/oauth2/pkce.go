package oauth2

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"

	"sojourn/internal/realm"
)

// Lengths of RFC 7636: of the SHA-256 that is a challenge, and of verifiers.
const (
	challengeLen  = 43
	leastVerifier = 43
	mostVerifier  = 128
)

// judgeChallenge says what is wrong with the challenge of a client's request.
func judgeChallenge(a ask, c *realm.Client, p *realm.Provider) error {
	switch {
	case a.challenge == "" && a.method != "":
		return invalid("Missing parameters: code_challenge")
	case a.challenge == "" && (c.Public || p.PKCE == realm.PKCEAllClients):
		return invalid("Missing parameters: code_challenge. This client must use PKCE")
	case a.challenge != "" && a.method != methodS256:
		return invalid("The parameter code_challenge_method must be S256")
	case a.challenge != "" && len(a.challenge) != challengeLen:
		return invalid("The parameter code_challenge must be a base64url-encoded SHA-256 hash")
	}
	return nil
}

// verifies reports whether a verifier is that of a challenge. Where there was no challenge, there
// is no verifier either: somebody has taken one out of the request (RFC 9700 section 4.8).
func verifies(verifier, challenge string) bool {
	if challenge == "" || verifier == "" {
		return challenge == verifier
	}
	sum := sha256.Sum256([]byte(verifier))
	own := base64.RawURLEncoding.EncodeToString(sum[:])
	return len(verifier) >= leastVerifier && len(verifier) <= mostVerifier && subtle.ConstantTimeCompare([]byte(own), []byte(challenge)) == 1
}
