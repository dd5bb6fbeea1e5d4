package nodes_test

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"math/big"
	"testing"
	"time"
)

// The keys of the certificate authorities, as arguments for thingKey.
const (
	trustedRootCA byte = 101 // the trusted root CA
	factory       byte = 102 // an intermediate CA, signed by trustedRootCA
)

// certificate describes a test certificate.
type certificate struct {
	CN, UID string
	// For is the subject's key, and By is the issuer's. If Through is set, it is the key of an intermediate CA
	// that signs the certificate and is itself signed by By.
	For, By, Through byte
}

// der returns the DER-encoded certificate, which is valid for the year 2026. Only maker and factory are CAs.
func (c certificate) der(t *testing.T) []byte {
	t.Helper()
	about := func(key byte) *x509.Certificate {
		return &x509.Certificate{
			SerialNumber: big.NewInt(int64(key)), Subject: pkix.Name{Organization: []string{thingPublic(key).KeyID}},
			NotBefore: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), NotAfter: time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC),
			BasicConstraintsValid: true, IsCA: key == trustedRootCA || key == factory, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
		}
	}
	own := about(c.For)
	if own.Subject.CommonName = c.CN; c.UID != "" {
		own.Subject.ExtraNames = []pkix.AttributeTypeAndValue{{Type: asn1.ObjectIdentifier{0, 9, 2342, 19200300, 100, 1, 1}, Value: c.UID}}
	}
	der, err := x509.CreateCertificate(nil, own, about(c.By), thingKey(c.For).Public(), thingKey(c.By))
	if err != nil {
		t.Fatal(err)
	}
	return der
}

// cnfClaim returns the "cnf" claim of thing n, with the certificate chain.
func (c certificate) cnfClaim(t *testing.T, n byte) map[string]any {
	t.Helper()
	chain := []certificate{c}
	if c.Through != 0 {
		chain = []certificate{{CN: c.CN, For: c.For, By: c.Through}, {For: c.Through, By: c.By}}
	}
	var key map[string]any
	if err := json.Unmarshal([]byte(compactJSON(thingPublic(n))), &key); err != nil {
		t.Fatal(err)
	}
	var texts []string
	for _, one := range chain {
		texts = append(texts, base64.StdEncoding.EncodeToString(one.der(t)))
	}
	key["x5c"] = texts
	return map[string]any{"kid": key["kid"], "jwk": key}
}

// rootCAPEM returns the PEM certificate that an operator configures to trust maker.
func rootCAPEM(t *testing.T) string {
	t.Helper()
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate{For: trustedRootCA, By: trustedRootCA}.der(t)}))
}

// answerWithCertificate answers as thing 1, with a certificate.
func (r *transcriptRunner) answerWithCertificate(rest string) {
	c := certificate{CN: "sensor", For: 1, By: trustedRootCA}
	if rest != "" {
		r.decode(rest, &c)
	}
	r.answerAsThing("1 " + compactJSON(map[string]any{"cnf": c.cnfClaim(r.t, 1)}))
}
