package nodes

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"slices"

	"github.com/go-jose/go-jose/v4"

	"sojourn/actors/node"
)

// thingCASetting is PingAM's name for the setting that holds the CA certificates trusted for IoT
// devices.
const thingCASetting = "am.services.iot.cert.verification"

// verifyThingCertificate reports whether the certificate chain in an IoT device's key leads to a
// trusted CA. It returns an error if the operator has configured no CA. Package jose has already
// checked, while parsing, that the leaf certificate matches the key.
func verifyThingCertificate(c *node.Context, key jose.JSONWebKey) (bool, error) {
	opts := x509.VerifyOptions{
		Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool(), CurrentTime: c.Now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny},
	}
	if !opts.Roots.AppendCertsFromPEM([]byte(node.Do(c, node.ReadValue{Name: thingCASetting}))) {
		return false, errors.New("no CA is trusted for things: " + thingCASetting + " in scripts.values must contain a PEM certificate")
	}
	if len(key.Certificates) == 0 {
		return false, nil
	}
	for _, intermediate := range key.Certificates[1:] {
		opts.Intermediates.AddCert(intermediate)
	}
	_, err := key.Certificates[0].Verify(opts)
	return err == nil, nil
}

// oidUserID is the object identifier of the UID attribute in a distinguished name (RFC 4519).
const oidUserID = "0.9.2342.19200300.100.1.1"

// subjectHasName reports whether the CN or UID of a certificate subject equals name.
func subjectHasName(subject pkix.Name, name string) bool {
	return subject.CommonName == name || slices.ContainsFunc(subject.Names, func(part pkix.AttributeTypeAndValue) bool {
		return part.Type.String() == oidUserID && part.Value == name
	})
}
