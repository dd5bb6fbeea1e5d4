package oauth2

import (
	"crypto/sha256"
	"crypto/subtle"
	"sync"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// clientSecretRateLimiter is a fixed-window rate limit that protects client secrets against brute
// force (RFC 6749 section 2.3.1). Each member counts separately. Only secrets that a person may
// have chosen are limited, because generated secrets cannot be guessed.
type clientSecretRateLimiter struct {
	mu      sync.Mutex
	windows map[realm.SecretHash]*attemptWindow // keyed by secret hash, so changing the secret resets the count
}

// attemptWindow counts the failed and pending attempts at one client secret in the current time
// window.
type attemptWindow struct {
	start time.Time
	count int
	// verifiedDigest is a digest of the correct secret, set once a caller has presented it. That
	// secret then bypasses the rate limit, so attackers cannot lock out the real client.
	verifiedDigest [sha256.Size]byte
}

const (
	maxSecretAttempts   = 10
	secretAttemptWindow = time.Minute
	maxTrackedClients   = 1000 // all counters are reset when this limit is reached
)

func newClientSecretRateLimiter() *clientSecretRateLimiter {
	return &clientSecretRateLimiter{windows: map[realm.SecretHash]*attemptWindow{}}
}

// verifySecret reports whether secret is valid for client c. It returns *unavailable.Error if the
// client has exceeded the rate limit for wrong secrets.
func (l *clientSecretRateLimiter) verifySecret(c *realm.Client, secret string, now time.Time) (bool, error) {
	if !c.HasGuessableSecret() {
		return c.VerifySecret(secret, now), nil
	}
	digest := sha256.Sum256([]byte(string(c.Secret) + secret))
	window, alreadyVerified, err := l.reserveAttempt(c.Secret, digest, now)
	if alreadyVerified || err != nil {
		return alreadyVerified, err
	}
	if !c.VerifySecret(secret, now) {
		return false, nil
	}
	isCurrent := c.Secret.Verify(secret) // the previous secret expires, so only the current one may be cached
	l.mu.Lock()
	defer l.mu.Unlock()
	window.count--
	if isCurrent {
		window.verifiedDigest = digest
	}
	return true, nil
}

// reserveAttempt counts an attempt before the secret is checked, so that concurrent requests cannot
// exceed the limit. If digest matches the secret that was verified earlier, it counts nothing and
// sets alreadyVerified.
func (l *clientSecretRateLimiter) reserveAttempt(secretHash realm.SecretHash, digest [sha256.Size]byte, now time.Time) (window *attemptWindow, alreadyVerified bool, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if window = l.windows[secretHash]; window == nil {
		if len(l.windows) >= maxTrackedClients {
			clear(l.windows)
		}
		window = &attemptWindow{}
		l.windows[secretHash] = window
	}
	if now.Sub(window.start) >= secretAttemptWindow {
		window.start, window.count = now, 0
	}
	switch {
	case subtle.ConstantTimeCompare(window.verifiedDigest[:], digest[:]) == 1:
		return window, true, nil
	case window.count >= maxSecretAttempts:
		return window, false, &unavailable.Error{Reason: "too many wrong secrets for a client: give the client a longer secret", RetryAfter: window.start.Add(secretAttemptWindow).Sub(now)}
	}
	window.count++
	return window, false, nil
}
