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
	"sojourn/internal/users/identity"
)

// clientSecretRateLimiter is a rate limit that protects client secrets against brute force
// (RFC 6749 section 2.3.1). Each member counts separately. Only secrets that a person may
// have chosen are limited, because generated secrets cannot be guessed.
type clientSecretRateLimiter struct {
	attempts *ratelimit.Limiter[realm.SecretHash] // keyed by secret hash, so changing the secret resets the count

	mu sync.Mutex
	// verified holds a digest of the correct secret for each address from which a client has presented it. Those
	// requests bypass the rate limit, so attackers cannot lock out the real client by guessing. Other addresses do
	// not, because the response would tell an attacker whether a guess is right.
	verified cache.Map[clientAddress, [sha256.Size]byte]
}

// clientAddress identifies a client by the stored hash of its secret, together with an identity.RateLimitKey.
type clientAddress struct {
	secret  realm.SecretHash
	address string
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
func (l *clientSecretRateLimiter) verifySecret(c *realm.Client, secret, clientIP string, now time.Time) (bool, error) {
	if !c.HasGuessableSecret() {
		return c.VerifySecret(secret, now), nil
	}
	digest := sha256.Sum256([]byte(string(c.Secret) + secret))
	caller := clientAddress{secret: c.Secret, address: identity.RateLimitKey(clientIP)}
	if l.isVerified(caller, digest) {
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
		l.verified.Put(caller, digest, maxTrackedClients)
	}
	return true, nil
}

// isVerified reports whether a presented client secret, given as a digest, is the one that has
// already been verified for the caller. Such a secret bypasses the rate limit.
func (l *clientSecretRateLimiter) isVerified(caller clientAddress, digest [sha256.Size]byte) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	verified, ok := l.verified[caller]
	return ok && subtle.ConstantTimeCompare(verified[:], digest[:]) == 1
}
