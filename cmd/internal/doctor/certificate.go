package doctor

import (
	"crypto/x509"
	"time"

	"sojourn/cmd/internal/textfile"
)

// renewTime is how long before its end a certificate should have been renewed.
const renewTime = 30 * 24 * time.Hour

// Certificate judges the certificate (PEM, with those that lead to its authority) that a
// setting names. host is the name that others call the member by, empty when it is not
// known; roots are the authorities that they know, nil for the system's.
func Certificate(now time.Time, key string, text []byte, host string, roots *x509.CertPool) Finding {
	const check = "certificates"
	chain, err := textfile.Certificates(text)
	if err != nil {
		return well(check, "%s: %v", key, err).but(Fault, "specify a PEM certificate file")
	}
	own, between := chain[0], x509.NewCertPool()
	for _, c := range chain[1:] {
		between.AddCert(c)
	}
	end := own.NotAfter.Format(time.DateOnly)
	if now.After(own.NotAfter) {
		return well(check, "%s expired on %s", key, end).but(Fault, "renew the certificate")
	}
	if host != "" {
		if err := own.VerifyHostname(host); err != nil {
			return well(check, "%s: %v", key, err).but(Fault, "get a certificate for "+host)
		}
	}
	_, err = own.Verify(x509.VerifyOptions{Roots: roots, Intermediates: between, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	if err != nil {
		return well(check, "%s: %v", key, err).but(Warning, "add the intermediate certificates to the file, and install the CA certificate on clients if you use a private CA")
	}
	if left := own.NotAfter.Sub(now); left < renewTime {
		return well(check, "%s expires on %s, in %d days", key, end, int(left.Hours()/24)).but(Warning, "renew the certificate")
	}
	return well(check, "%s is valid until %s", key, end)
}
