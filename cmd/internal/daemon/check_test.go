package daemon

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"sojourn/cmd/internal/config"
	"sojourn/internal/testenv"
)

// pair writes a certificate and its key as a Windows editor saves them, with a byte order mark and CRLF.
func pair(t *testing.T, dir string) (cert, key string) {
	t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour), DNSNames: []string{"localhost"}}
	public, err := x509.CreateCertificate(rand.Reader, template, template, &private.PublicKey, private)
	if err != nil {
		t.Fatal(err)
	}
	secret, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		t.Fatal(err)
	}
	names := map[string][]byte{"CERTIFICATE": public, "PRIVATE KEY": secret}
	for kind, der := range names {
		text := pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
		text = []byte("\ufeff" + strings.ReplaceAll(string(text), "\n", "\r\n"))
		if err := os.WriteFile(filepath.Join(dir, kind), text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return filepath.Join(dir, "CERTIFICATE"), filepath.Join(dir, "PRIVATE KEY")
}

// Check reports each configuration problem that makes New fail, with the key that causes it.
func TestCheckReportsErrorsThatFailNew(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	dir := t.TempDir()
	cert, key := pair(t, dir)
	directory := config.LDAP{
		Realm: "/alpha", Servers: []string{"ldaps://ldap.example.com"}, BaseDN: "dc=example", UserAttribute: "uid",
		Filter: "(objectClass=person)", Connections: 1, Timeout: time.Second,
	}
	for name, tc := range map[string]struct {
		change func(*config.Config)
		key    string // the key of the expected problem
	}{
		"certificate":      {func(c *config.Config) { c.HTTP.TLSCert, c.HTTP.TLSKey = cert, cert }, "http.tlsCert"},
		"key of the data":  {func(c *config.Config) { c.Encryption.Enabled, c.Encryption.KeyFile = true, cert }, "encryption.keyFile"},
		"own PKI":          {func(c *config.Config) { c.Cluster.TLSCert, c.Cluster.TLSKey, c.Cluster.TLSCA = cert, key, key }, "cluster.tlsCert"},
		"data is a file":   {func(c *config.Config) { c.Data = cert }, "data"},
		"audit":            {func(c *config.Config) { c.Audit.File = filepath.Join(dir, "none", "audit") }, "audit.file"},
		"audit is a file":  {func(c *config.Config) { c.Audit.Dir = cert }, "audit.folder"},
		"cookie":           {func(c *config.Config) { c.Cookie.Domains = []string{strings.Repeat("a", 300)} }, "cookie"},
		"name":             {func(c *config.Config) { c.Name = "a\tb" }, "name"},
		"sender":           {func(c *config.Config) { c.Mail.Host, c.Mail.From = "h", "nobody" }, "mail"},
		"authority (mail)": {func(c *config.Config) { c.Mail.Host, c.Mail.From, c.Mail.CAFile = "h", "a@b.example", key }, "mail.caFile"},
		"authority": {func(c *config.Config) {
			c.CA, c.Mail.Host, c.Mail.From = key, "h", "a@b.example"
		}, "ca"},
		"no authority": {func(c *config.Config) { c.CA = filepath.Join(dir, "none") }, "ca"},
		"realm": {func(c *config.Config) {
			c.LDAP = []config.LDAP{directory}
			c.LDAP[0].Realm = "/a//b"
		}, "ldap[0].realm"},
		"filter": {func(c *config.Config) {
			c.LDAP = []config.LDAP{directory}
			c.LDAP[0].Filter = "(a"
		}, "ldap[0]"},
		"a key of AM": {func(c *config.Config) {
			c.Migration.Until, c.Migration.SigningKeys, c.Migration.EncryptionKeys = "2099-01-01", []string{cert}, []string{cert}
		}, "migration.encryptionKeys"},
	} {
		t.Run(name, func(t *testing.T) {
			c := testConfig(t, func(c *config.Config) { c.Name, c.Cluster.Addr = "m", "127.0.0.1:0" })
			tc.change(&c.Config)
			faults := Check(c.Config)
			if len(faults) != 1 || faults[0].Key != tc.key {
				t.Fatalf("Check returned %v, want one problem for %s", faults, tc.key)
			}
			if d, err := New(t.Context(), c); err == nil {
				t.Errorf("the member started despite %v", faults)
				_ = d.Close()
			}
		})
	}
	m := start(t, testConfig(t, func(c *config.Config) {
		c.HTTP.TLSCert, c.HTTP.TLSKey = cert, key
		if faults := Check(*c); len(faults) > 0 {
			t.Errorf("files from Windows: %v", faults)
		}
	}), nil)
	conn, err := (&tls.Dialer{Config: &tls.Config{InsecureSkipVerify: true}}).DialContext(t.Context(), "tcp", m.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	_ = conn.Close()
}

// Links in emails use a URL at which users can reach the server. Otherwise, a warning names http.publicURL.
func TestEmailLinksUseReachableURL(t *testing.T) {
	machine, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	port := &net.TCPAddr{IP: net.IPv4zero, Port: 4711}
	for _, tt := range []struct {
		http config.HTTP
		dev  bool
		site string
		warn bool
	}{
		{config.HTTP{Addr: ":8080", PublicURL: "https://login.example.com"}, false, "https://login.example.com", false},
		{config.HTTP{Addr: ":0"}, false, "http://" + machine + ":4711", true},
		{config.HTTP{Addr: "[::]:4711", TLSCert: "x"}, false, "https://" + machine + ":4711", true},
		{config.HTTP{Addr: "127.0.0.1:0"}, false, "http://127.0.0.1:4711", true},
		{config.HTTP{Addr: "127.0.0.1:0"}, true, "http://127.0.0.1:4711", false},
		{config.HTTP{Addr: "192.0.2.7:0"}, false, "http://192.0.2.7:4711", false},
	} {
		c := config.Config{HTTP: tt.http, Dev: tt.dev}
		if len(Warnings(c)) > 0 {
			t.Errorf("%+v: got a warning although no emails are sent", tt.http)
		}
		c.Mail.Host = "smtp.example.com"
		warnings := Warnings(c)
		if got := serverBaseURL(tt.http, port, hostname()); got != tt.site || (len(warnings) == 1 && warnings[0].Key == "http.publicURL") != tt.warn {
			t.Errorf("%+v: %s, warned: %v", tt.http, got, warnings)
		}
	}
}
