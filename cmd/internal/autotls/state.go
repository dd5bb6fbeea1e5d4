package autotls

import (
	"crypto/x509"
	"time"
)

// state is everything that the cluster stores about one domain. Keys are P-256 private keys in the
// raw encoding of SEC 1.
type state struct {
	// Directory is the URL of the CA to which all fields but Chain and Key refer.
	Directory  string `json:"directory"`
	AccountKey []byte `json:"accountKey"`
	// Chain is the certificate with its intermediates in DER, or empty before the first issuance.
	Chain [][]byte `json:"chain,omitempty"`
	Key   []byte   `json:"key,omitempty"`
	Order order    `json:"order,omitzero"`
	// Attempts counts the attempts since the last issuance, including one that is running.
	Attempts int `json:"attempts,omitempty"`
	// NextAttempt is the time of the renewal, or the end of the backoff.
	NextAttempt time.Time `json:"nextAttempt"`
	// Error describes the last failure since the last issuance.
	Error string `json:"error,omitempty"`
}

// order is an ACME order that has not yielded a certificate yet.
type order struct {
	URL string `json:"url"`
	// Key is the private key of the certificate that the order will yield.
	Key []byte `json:"key"`
	// Token is that of the challenge which the members must answer, if any.
	Token string `json:"token,omitempty"`
}

// maxErrorBytes limits the stored text of a failure, which comes from the CA.
const maxErrorBytes = 1000

// maxRetryAfter limits how long a CA can postpone the next attempt.
const maxRetryAfter = 7 * 24 * time.Hour

// backoff returns the time from the start of an attempt to the next one. It stays within Let's
// Encrypt's limit of five failed validations at once and five more per hour.
func backoff(attempts int) time.Duration {
	delays := []time.Duration{10 * time.Second, time.Minute, 5 * time.Minute, 15 * time.Minute, 30 * time.Minute, time.Hour}
	return delays[min(attempts, len(delays))-1]
}

// forDirectory returns the state for the CA at the given URL. After a change of CA, an attempt is
// due at once, and the previous certificate is served until it succeeds.
func (s state) forDirectory(url string) state {
	if s.Directory == url {
		return s
	}
	return state{Directory: url, Chain: s.Chain, Key: s.Key}
}

// started returns the state at the start of an attempt. The backoff begins here, so that it also
// follows an attempt whose leader crashes.
func (s state) started(now time.Time) state {
	s.Attempts++
	s.NextAttempt = now.Add(backoff(s.Attempts))
	return s
}

// failed returns the state after a failed attempt. retryAfter is the wait that the CA demands, or zero.
func (s state) failed(now time.Time, reason string, retryAfter time.Duration) state {
	s.Error = reason[:min(len(reason), maxErrorBytes)]
	s.NextAttempt = now.Add(max(backoff(s.Attempts), min(retryAfter, maxRetryAfter)))
	return s
}

// issued returns the state after the order has yielded a chain that starts with leaf. The renewal is
// due when a third of the time until the expiry remains.
func (s state) issued(now time.Time, chain [][]byte, leaf *x509.Certificate) state {
	return state{
		Directory:   s.Directory,
		AccountKey:  s.AccountKey,
		Chain:       chain,
		Key:         s.Order.Key,
		NextAttempt: now.Add(leaf.NotAfter.Sub(now) / 3 * 2),
	}
}
