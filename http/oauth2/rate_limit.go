package oauth2

import (
	"crypto/sha256"
	"crypto/subtle"
	"sync"
	"time"

	"sojourn/internal/cache"
	"sojourn/internal/ratelimit"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// clientSecretRateLimiter is a rate limit that protects client secrets against brute force
// (RFC 6749 section 2.3.1). Each member counts separately. Only secrets that a person may
// have chosen are limited, because generated secrets cannot be guessed.
type clientSecretRateLimiter struct {
	attempts *ratelimit.Limiter[realm.SecretHash] // keyed by secret hash, so changing the secret resets the count

	mu sync.Mutex
	// verified maps the stored hash of an OAuth client's secret to a digest of the correct secret,
	// once a caller has presented it. Requests with that secret bypass the rate limit, so attackers
	// cannot lock out the real client by guessing.
	verified cache.Map[realm.SecretHash, [sha256.Size]byte]
}

// Each client allows maxSecretAttempts wrong secrets per secretAttemptWindow.
const (
	maxSecretAttempts   = 10
	secretAttemptWindow = time.Minute
	maxTrackedClients   = 1000
)

func newClientSecretRateLimiter() *clientSecretRateLimiter {
	refill := ratelimit.Refill{Attempts: maxSecretAttempts, Interval: secretAttemptWindow}
	return &clientSecretRateLimiter{attempts: ratelimit.New[realm.SecretHash](maxTrackedClients, refill)}
}

// verifySecret reports whether secret is valid for client c. It returns *unavailable.Error if the
// client has exceeded the rate limit for wrong secrets.
func (l *clientSecretRateLimiter) verifySecret(c *realm.Client, secret string, now time.Time) (bool, error) {
	if !c.HasGuessableSecret() {
		return c.VerifySecret(secret, now), nil
	}
	digest := sha256.Sum256([]byte(string(c.Secret) + secret))
	if l.isVerified(c.Secret, digest) {
		return true, nil
	}
	attempt := l.attempts.Try(c.Secret, maxSecretAttempts, now)
	if !attempt.Allowed {
		return false, &unavailable.Error{Reason: "too many wrong secrets for a client: give the client a longer secret", RetryAfter: attempt.RetryAfter}
	}
	if !c.VerifySecret(secret, now) {
		return false, nil
	}
	l.attempts.Refund(attempt)
	if c.Secret.Verify(secret) { // the previous secret expires, so only the current one may be cached
		l.mu.Lock()
		defer l.mu.Unlock()
		l.verified.Put(c.Secret, digest, maxTrackedClients)
	}
	return true, nil
}

// isVerified reports whether a presented client secret, given as a digest, is the one that has
// already been verified against the stored hash secretHash. Such a secret bypasses the rate limit.
func (l *clientSecretRateLimiter) isVerified(secretHash realm.SecretHash, digest [sha256.Size]byte) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	verified, ok := l.verified[secretHash]
	return ok && subtle.ConstantTimeCompare(verified[:], digest[:]) == 1
}
