package link

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"math/big"
	"net/url"
	"sync"
	"time"
)

// ServerName is the DNS name that every member certificate must contain. It is fixed because member
// addresses change. It is required so that other certificates from a company-wide CA do not grant
// access to the cluster.
const ServerName = "member.sojourn.internal"

// alpn is the ALPN protocol name that members negotiate in the TLS handshake.
const alpn = "sojourn/1"

// Credentials hold the certificate and trusted CAs for mutual TLS between members. A peer needs a
// certificate for ServerName that is valid for both server and client authentication and chains to
// the cluster's CA. If the certificate contains a URI of the form sojourn://member/ID, the peer
// must use that member ID.
type Credentials struct {
	files *fileCredentials // nil for credentials derived from the cluster secret, which never reload

	mu      sync.Mutex
	configs *tlsConfigs
}

// tlsConfigs holds the server and client TLS configurations for one certificate and CA pool.
type tlsConfigs struct {
	server, client *tls.Config
}

// newTLSConfigs returns the server and client configurations for mutual TLS 1.3 between members.
// Both present cert and trust the CAs in roots.
func newTLSConfigs(cert tls.Certificate, roots *x509.CertPool) *tlsConfigs {
	base := tls.Config{
		MinVersion:                  tls.VersionTLS13,
		Certificates:                []tls.Certificate{cert},
		NextProtos:                  []string{alpn},
		SessionTicketsDisabled:      true, // no session resumption, so that every connection presents its certificate
		DynamicRecordSizingDisabled: true,
		VerifyConnection:            verifyPeer,
	}
	server, client := base.Clone(), base.Clone()
	server.ClientAuth = tls.RequireAndVerifyClientCert
	server.ClientCAs = roots
	client.RootCAs = roots
	client.ServerName = ServerName
	return &tlsConfigs{server: server, client: client}
}

// verifyPeer checks the ALPN protocol and that the peer's certificate is for ServerName. crypto/tls
// calls it after verifying the certificate chain.
func verifyPeer(s tls.ConnectionState) error {
	if s.NegotiatedProtocol != alpn {
		return fmt.Errorf("peer did not negotiate protocol %s", alpn)
	}
	return s.PeerCertificates[0].VerifyHostname(ServerName)
}

// DeriveCredentials creates the mutual TLS credentials for memberID. It derives the cluster's CA
// from a 32-byte seed that all members share, and issues a certificate for a newly generated key.
// The CAs of otherSeeds are trusted too. The certificate is discarded when the process exits, so it
// has no expiry, and verifying it needs no correct clock.
func DeriveCredentials(seed []byte, memberID string, random io.Reader, otherSeeds ...[]byte) (*Credentials, error) {
	for _, s := range append([][]byte{seed}, otherSeeds...) {
		if len(s) != ed25519.SeedSize {
			return nil, fmt.Errorf("seed has %d bytes, expected %d", len(s), ed25519.SeedSize)
		}
	}
	if err := checkMemberID(memberID); err != nil {
		return nil, err
	}
	randomBytes := make([]byte, ed25519.SeedSize+16)
	if _, err := io.ReadFull(random, randomBytes); err != nil {
		return nil, fmt.Errorf("read random bytes: %w", err)
	}
	caKey := ed25519.NewKeyFromSeed(seed)
	ca, err := deriveCA(caKey)
	if err != nil {
		return nil, fmt.Errorf("create CA certificate: %w", err)
	}
	key := ed25519.NewKeyFromSeed(randomBytes[:ed25519.SeedSize])
	leaf := &x509.Certificate{
		SerialNumber: new(big.Int).SetBytes(randomBytes[ed25519.SeedSize:]),
		Subject:      pkix.Name{CommonName: "sojourn member " + memberID},
		NotBefore:    ca.NotBefore,
		NotAfter:     ca.NotAfter,
		KeyUsage:     x509.KeyUsageDigitalSignature,
		ExtKeyUsage:  []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
		DNSNames:     []string{ServerName},
		URIs:         []*url.URL{memberURI(memberID)},
	}
	der, err := x509.CreateCertificate(nil, leaf, ca, key.Public(), caKey)
	if err != nil {
		return nil, fmt.Errorf("create member certificate: %w", err)
	}
	pool := x509.NewCertPool()
	pool.AddCert(ca)
	for _, s := range otherSeeds {
		other, err := deriveCA(ed25519.NewKeyFromSeed(s))
		if err != nil {
			return nil, fmt.Errorf("create CA certificate: %w", err)
		}
		pool.AddCert(other)
	}
	return &Credentials{configs: newTLSConfigs(tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, pool)}, nil
}

// deriveCA returns the self-signed CA certificate for key. It is deterministic, so all members get
// the same certificate.
func deriveCA(key ed25519.PrivateKey) (*x509.Certificate, error) {
	public, ok := key.Public().(ed25519.PublicKey)
	if !ok {
		panic("unexpected type of ed25519 public key")
	}
	id := sha256.Sum256(public)
	template := &x509.Certificate{
		SerialNumber:          big.NewInt(1),
		Subject:               pkix.Name{CommonName: fmt.Sprintf("sojourn cluster %x", id[:8])},
		SubjectKeyId:          id[:20],
		NotBefore:             time.Unix(0, 0).UTC(),
		NotAfter:              time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC), // the RFC 5280 value for "no expiration date"
		KeyUsage:              x509.KeyUsageCertSign,
		BasicConstraintsValid: true,
		IsCA:                  true,
		MaxPathLenZero:        true,
	}
	der, err := x509.CreateCertificate(nil, template, template, public, key)
	if err != nil {
		return nil, err
	}
	return x509.ParseCertificate(der)
}

func memberURI(member string) *url.URL {
	return &url.URL{Scheme: "sojourn", Host: "member", Path: "/" + member}
}

// memberFromCert returns the member ID in a certificate's sojourn://member/ID URI, or "" if it has
// none.
func memberFromCert(cert *x509.Certificate) string {
	for _, u := range cert.URIs {
		if u.Scheme == "sojourn" && u.Host == "member" && len(u.Path) > 1 {
			return u.Path[1:]
		}
	}
	return ""
}

// LoadCredentials loads credentials from PEM files: the certificate with any intermediates, its
// key, and the trusted CAs. The certificate must pass the same verification that peers apply. The
// files are read again with readFile for each new connection. If they have become invalid, the link
// logs the error and keeps the previous credentials.
func LoadCredentials(certFile, keyFile, caFile string, readFile func(name string) ([]byte, error)) (*Credentials, error) {
	f := &fileCredentials{paths: [3]string{certFile, keyFile, caFile}, read: readFile}
	configs, err := f.load()
	if err != nil {
		return nil, err
	}
	return &Credentials{files: f, configs: configs}, nil
}

// current returns the TLS configurations for a new connection, reloading changed certificate files.
// If the reload fails, it returns the previous configurations together with the error.
func (c *Credentials) current() (*tlsConfigs, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.files == nil {
		return c.configs, nil
	}
	configs, err := c.files.load()
	if configs != nil {
		c.configs = configs
	}
	return c.configs, err
}

type fileCredentials struct {
	paths  [3]string // certificate, key and CA files
	read   func(name string) ([]byte, error)
	loaded [3][]byte
}

// load reads and verifies the certificate files. It returns nil and no error if they are unchanged
// since the last successful load.
func (f *fileCredentials) load() (*tlsConfigs, error) {
	var contents [3][]byte
	for i, path := range f.paths {
		b, err := f.read(path)
		if err != nil {
			return nil, fmt.Errorf("read member certificate: %w", err)
		}
		contents[i] = b
	}
	if bytes.Equal(contents[0], f.loaded[0]) && bytes.Equal(contents[1], f.loaded[1]) && bytes.Equal(contents[2], f.loaded[2]) {
		return nil, nil
	}
	pair, err := tls.X509KeyPair(contents[0], contents[1])
	if err != nil {
		return nil, fmt.Errorf("member certificate %s with key %s: %w", f.paths[0], f.paths[1], err)
	}
	pool, err := parseCAs(contents[2])
	if err != nil {
		return nil, fmt.Errorf("cluster CA certificates %s: %w", f.paths[2], err)
	}
	if err := verifyOwnCert(pair, pool); err != nil {
		return nil, fmt.Errorf("member certificate %s: %w", f.paths[0], err)
	}
	f.loaded = contents
	return newTLSConfigs(pair, pool), nil
}

func parseCAs(pemData []byte) (*x509.CertPool, error) {
	pool := x509.NewCertPool()
	found := false
	for {
		var block *pem.Block
		if block, pemData = pem.Decode(pemData); block == nil {
			break
		}
		if block.Type != "CERTIFICATE" {
			return nil, fmt.Errorf("unexpected PEM block of type %s", block.Type)
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, err
		}
		pool.AddCert(cert)
		found = true
	}
	if !found {
		return nil, errors.New("the file contains no certificate")
	}
	return pool, nil
}

// verifyOwnCert verifies this member's certificate as its peers will, for both server and client
// authentication.
func verifyOwnCert(pair tls.Certificate, roots *x509.CertPool) error {
	intermediates := x509.NewCertPool()
	for _, der := range pair.Certificate[1:] {
		cert, err := x509.ParseCertificate(der)
		if err != nil {
			return err
		}
		intermediates.AddCert(cert)
	}
	for _, usage := range []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth} {
		_, err := pair.Leaf.Verify(x509.VerifyOptions{
			DNSName:       ServerName,
			Roots:         roots,
			Intermediates: intermediates,
			KeyUsages:     []x509.ExtKeyUsage{usage},
		})
		if err != nil {
			return err
		}
	}
	return nil
}
