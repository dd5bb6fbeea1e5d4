package nodes

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"slices"

	"github.com/go-jose/go-jose/v4"

	"sojourn/actors/node"
)

// thingAuthorities is AM's name for the certificates of those who vouch for things.
const thingAuthorities = "am.services.iot.cert.verification"

// certified reports whether one of thingAuthorities vouches for a key; an error says that the operator has
// set none. Package jose reads no key whose first certificate is for another one.
func certified(c *node.Context, key jose.JSONWebKey) (bool, error) {
	trusted := x509.VerifyOptions{
		Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool(), CurrentTime: c.Now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny},
	}
	if !trusted.Roots.AppendCertsFromPEM([]byte(node.Do(c, node.ReadValue{Name: thingAuthorities}))) {
		return false, errors.New("no CA is trusted for things: " + thingAuthorities + " in scripts.values must contain a PEM certificate")
	}
	if len(key.Certificates) == 0 {
		return false, nil
	}
	for _, between := range key.Certificates[1:] {
		trusted.Intermediates.AddCert(between)
	}
	_, err := key.Certificates[0].Verify(trusted)
	return err == nil, nil
}

// userID is the attribute UID of a name (RFC 4519).
const userID = "0.9.2342.19200300.100.1.1"

// isCalled reports whether a certificate's subject has a name, as its CN or its UID.
func isCalled(subject pkix.Name, name string) bool {
	return subject.CommonName == name || slices.ContainsFunc(subject.Names, func(part pkix.AttributeTypeAndValue) bool {
		return part.Type.String() == userID && part.Value == name
	})
}
