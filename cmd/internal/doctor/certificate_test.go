package doctor

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"net"
	"strings"
	"testing"
	"time"

	"sojourn/http/wire"
)

// signed returns a self-signed certificate for 127.0.0.1 and login.example.com, and a pool that trusts it.
func signed(t *testing.T, end time.Time) ([]byte, *x509.CertPool) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), NotBefore: end.AddDate(-1, 0, 0), NotAfter: end, IsCA: true, BasicConstraintsValid: true,
		DNSNames: []string{"login.example.com"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(text)
	return text, roots
}

func TestCertificate(t *testing.T) {
	now := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	good, roots := signed(t, now.AddDate(0, 2, 0))
	ending, endingRoots := signed(t, now.AddDate(0, 0, 12))
	over, _ := signed(t, now.AddDate(0, 0, -1))
	expect(t, CheckCertificate(now, "http.tlsCert", good, "login.example.com", roots), OK, "valid until 2026-05-01")
	expect(t, CheckCertificate(now, "http.tlsCert", good, "other.example.com", roots), Failure, "get a certificate for other.example.com")
	expect(t, CheckCertificate(now, "http.tlsCert", good, "", endingRoots), Warning, "unknown authority")
	expect(t, CheckCertificate(now, "http.tlsCert", ending, "", endingRoots), Warning, "in 12 days; renew the certificate")
	expect(t, CheckCertificate(now, "http.tlsCert", over, "", nil), Failure, "expired on 2026-02-28")
	expect(t, CheckCertificate(now, "http.tlsCert", []byte("x"), "", nil), Failure, "no certificate")
}

func TestCheckACME(t *testing.T) {
	now := time.Now()
	tomorrow := now.AddDate(0, 0, 1)
	for name, tc := range map[string]struct {
		status wire.Certificate
		want   Severity
	}{
		"not issued":    {wire.Certificate{Due: true}, Failure},
		"short-lived":   {wire.Certificate{Expires: tomorrow}, OK},
		"renewal fails": {wire.Certificate{Expires: now.AddDate(0, 0, 29), Due: true, Error: "refused", NextAttempt: tomorrow}, Warning},
		"expired":       {wire.Certificate{Expires: now.Add(-time.Second), Due: true}, Failure},
	} {
		if got := CheckACME(now, tc.status); got.Severity != tc.want || !strings.Contains(got.Remedy, tc.status.Error) {
			t.Errorf("%s: %+v, want %s", name, got, tc.want)
		}
	}
}
