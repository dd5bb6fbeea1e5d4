package oauth2

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
)

// Lengths in characters of an S256 code challenge and of a code verifier (PKCE, RFC 7636).
const (
	challengeLen   = 43
	minVerifierLen = 43
	maxVerifierLen = 128
)

// validatePKCEChallenge returns an error if the request's code challenge is malformed, does not use
// S256, or is missing although it is required.
func validatePKCEChallenge(req authRequest, required bool) error {
	switch {
	case req.codeChallenge == "" && req.codeChallengeMethod != "":
		return invalidRequest("Missing parameters: code_challenge")
	case req.codeChallenge == "" && required:
		return invalidRequest("Missing parameters: code_challenge. This client must use PKCE")
	case req.codeChallenge != "" && req.codeChallengeMethod != pkceMethodS256:
		return invalidRequest("The parameter code_challenge_method must be S256")
	case req.codeChallenge != "" && len(req.codeChallenge) != challengeLen:
		return invalidRequest("The parameter code_challenge must be a base64url-encoded SHA-256 hash")
	}
	return nil
}

// verifyPKCE reports whether the code verifier matches the S256 code challenge, or both are empty.
// A verifier without a challenge is rejected as a PKCE downgrade attack (RFC 9700 section 4.8).
func verifyPKCE(verifier, challenge string) bool {
	if challenge == "" || verifier == "" {
		return challenge == verifier
	}
	sum := sha256.Sum256([]byte(verifier))
	computed := base64.RawURLEncoding.EncodeToString(sum[:])
	return len(verifier) >= minVerifierLen && len(verifier) <= maxVerifierLen && subtle.ConstantTimeCompare([]byte(computed), []byte(challenge)) == 1
}
