package doctor

import (
	"crypto/x509"
	"time"

	"sojourn/http/wire"
	"sojourn/internal/textfile"
)

// renewBeforeExpiry is how long before its expiry a certificate should be renewed.
const renewBeforeExpiry = 30 * 24 * time.Hour

// CheckCertificate checks the expiry, host name and trust chain of the certificate in chainPEM. The
// argument key is the configuration key that names the file, for messages. host is the name that
// peers use for the member, or empty if it is unknown. roots holds the CAs that peers trust, or nil
// for the system's.
func CheckCertificate(now time.Time, key string, chainPEM []byte, host string, roots *x509.CertPool) Finding {
	const check = "certificates"
	chain, err := textfile.ParseCertificates(chainPEM)
	if err != nil {
		return newFinding(check, "%s: %v", key, err).withRemedy(Failure, "specify a PEM certificate file")
	}
	leaf, intermediates := chain[0], x509.NewCertPool()
	for _, c := range chain[1:] {
		intermediates.AddCert(c)
	}
	expiry := leaf.NotAfter.Format(time.DateOnly)
	if now.After(leaf.NotAfter) {
		return newFinding(check, "%s expired on %s", key, expiry).withRemedy(Failure, "renew the certificate")
	}
	if host != "" {
		if err := leaf.VerifyHostname(host); err != nil {
			return newFinding(check, "%s: %v", key, err).withRemedy(Failure, "get a certificate for "+host)
		}
	}
	_, err = leaf.Verify(x509.VerifyOptions{Roots: roots, Intermediates: intermediates, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	if err != nil {
		return newFinding(check, "%s: %v", key, err).withRemedy(Warning, "add the intermediate certificates to the file, and install the CA certificate on clients if you use a private CA")
	}
	if remaining := leaf.NotAfter.Sub(now); remaining < renewBeforeExpiry {
		return newFinding(check, "%s expires on %s, in %d days", key, expiry, int(remaining.Hours()/24)).withRemedy(Warning, "renew the certificate")
	}
	return newFinding(check, "%s is valid until %s", key, expiry)
}

// CheckACME checks that ACME has issued the certificate, and renews it in time.
func CheckACME(now time.Time, c wire.Certificate) Finding {
	const check = "certificates"
	expiry := c.Expires.Format(time.DateOnly)
	remedy := "wait for the order, and check that acme.enabled is set on every member"
	if c.Error != "" {
		remedy = "fix the cause: " + c.Error
	}
	if c.Error != "" && c.NextAttempt.After(now) {
		remedy += "; the next attempt is at " + c.NextAttempt.Format(time.RFC3339)
	}
	switch {
	case c.Expires.IsZero():
		return newFinding(check, "ACME has not issued a certificate yet").withRemedy(Failure, remedy)
	case now.After(c.Expires):
		return newFinding(check, "the certificate from ACME expired on %s", expiry).withRemedy(Failure, remedy)
	case c.Due:
		return newFinding(check, "the certificate from ACME expires on %s, and its renewal is overdue", expiry).withRemedy(Warning, remedy)
	}
	return newFinding(check, "the certificate from ACME is valid until %s, and will be renewed on %s", expiry, c.NextAttempt.Format(time.DateOnly))
}
