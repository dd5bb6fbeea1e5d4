// Package sambatest runs Samba as an Active Directory domain controller for tests.
//
// The tests run only if the environment variable SAMBA names a directory. The domain is provisioned
// there on first use, which takes about 20 seconds, and each test starts on its own copy. Name the
// tests TestActiveDirectory..., so that ".ci/run directory" finds them.
package sambatest

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"
)

// The names and passwords of the test domain.
const (
	DNSName     = "corp.example.com"
	NetBIOSName = "CORP"
	BaseDN      = "DC=corp,DC=example,DC=com"
	UsersDN     = "CN=Users," + BaseDN
	// Password is the initial password of every account that AddUser creates.
	Password = "Correct-Horse-7"
	// Reader is a service account without any privileges.
	Reader = "reader@" + DNSName
	// Writer is a service account in the group Domain Admins.
	Writer = "writer@" + DNSName

	adminPassword = "Adm1n-Passw0rd!"
	envVar        = "SAMBA"
	startTimeout  = 2 * time.Minute
)

// Domain is a running domain controller. It serves only LDAP, on a dedicated loopback address.
type Domain struct {
	// URL is the server's ldaps:// URL.
	URL string
	// CAFile is a PEM file with the server's self-signed certificate, and TLS trusts it.
	CAFile string
	TLS    *tls.Config
	// PasswordFile contains Password, which is also the password of Reader and Writer.
	PasswordFile string

	t     testing.TB
	dir   string
	admin *ldap.Conn
}

// Start starts a domain controller, and stops it when the test ends. It skips the test unless SAMBA
// is set. If SAMBA is set, the test fails without root privileges or without Samba.
func Start(t testing.TB) *Domain {
	t.Helper()
	cache := os.Getenv(envVar)
	if cache == "" {
		t.Skip(`needs root and Samba: run ".ci/run directory", or set SAMBA to a directory for the test domain`)
	}
	if os.Geteuid() != 0 {
		t.Fatal("Samba needs root privileges")
	}
	dir, err := os.MkdirTemp("", "samba") //nolint:usetesting // the path of t.TempDir can be too long for Samba's Unix sockets
	check(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	provisioned := provision(t, cache)
	run(t, "cp", "-a", filepath.Join(provisioned, "private"), filepath.Join(provisioned, "state"), dir)

	ip := randomLoopbackIP()
	d := &Domain{URL: "ldaps://" + ip.String(), CAFile: filepath.Join(dir, "cert.pem"), PasswordFile: filepath.Join(dir, "password"), t: t, dir: dir}
	d.writeFile("password", Password+"\n")
	d.writeCertificate(ip)
	d.writeFile("smb.conf", fmt.Sprintf(smbConf, dir, ip))
	d.connect(d.startProcess())
	d.AddUser("reader", nil)
	d.AddUser("writer", nil)
	d.AddMember(DN("Domain Admins"), DN("writer"))
	return d
}

// smbConf is Samba's configuration. The arguments are the data directory and the IP address.
const smbConf = `[global]
server role = active directory domain controller
server services = ldap
realm = ` + DNSName + `
workgroup = ` + NetBIOSName + `
netbios name = DC1
interfaces = %[2]s/8
bind interfaces only = yes
private dir = %[1]s/private
state directory = %[1]s/state
cache directory = %[1]s
lock directory = %[1]s
pid directory = %[1]s
ncalrpc dir = %[1]s/ncalrpc
binddns dir = %[1]s
log file = %[1]s/log
tls keyfile = %[1]s/key.pem
tls certfile = %[1]s/cert.pem
tls cafile =
old password allowed period = 0
`

// provision returns the directory of the provisioned domain below cache, and creates the domain if
// it does not exist.
func provision(t testing.TB, cache string) string {
	t.Helper()
	done := filepath.Join(cache, "domain")
	if _, err := os.Stat(done); err == nil { //nolint:gosec // the developer chooses the directory
		return done
	}
	dir := filepath.Join(cache, rand.Text())
	defer func() { _ = os.RemoveAll(dir) }()                                  //nolint:gosec // the developer chooses the directory
	check(t, os.MkdirAll(filepath.Join(dir, "etc"), 0o700))                   //nolint:gosec // the developer chooses the directory
	check(t, os.WriteFile(filepath.Join(dir, "etc", "smb.conf"), nil, 0o600)) //nolint:gosec // an empty file keeps the system's configuration out
	run(t, "samba-tool", "domain", "provision", "--targetdir="+dir, "--realm="+DNSName, "--domain="+NetBIOSName, "--server-role=dc",
		"--dns-backend=NONE", "--host-name=dc1", "--host-ip=127.0.0.1", "--adminpass="+adminPassword, "--option=vfs objects=dfs_samba4 acl_xattr xattr_tdb")
	if err := os.Rename(dir, done); !os.IsExist(err) { //nolint:gosec // if the domain exists, a parallel test was faster
		check(t, err)
	}
	return done
}

// randomLoopbackIP returns an address for one server, because Samba's LDAP ports are fixed.
func randomLoopbackIP() net.IP {
	var b [3]byte
	_, _ = rand.Read(b[:]) // never fails
	return net.IPv4(127, 64+b[0]%64, b[1], 1+b[2]%254)
}

// writeCertificate creates a self-signed certificate for the IP address, and sets d.TLS.
func (d *Domain) writeCertificate(ip net.IP) {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	check(d.t, err)
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "dc1"}, IPAddresses: []net.IP{ip},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(1, 0, 0),
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	check(d.t, err)
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	d.writeFile("cert.pem", string(certificate))
	d.writeFile("key.pem", string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})))
	d.TLS = &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}
	d.TLS.RootCAs.AppendCertsFromPEM(certificate)
}

// startProcess starts Samba, and returns a channel that is closed when it has exited.
func (d *Domain) startProcess() <-chan struct{} {
	output, err := os.Create(filepath.Join(d.dir, "output"))
	check(d.t, err)
	defer func() { _ = output.Close() }()
	// The context of the test ends before its cleanup functions run, and they may still use the server.
	ctx, stop := context.WithCancel(context.WithoutCancel(d.t.Context()))
	cmd := exec.CommandContext(ctx, "/usr/sbin/samba", "--interactive", "--model=single", "--configfile="+filepath.Join(d.dir, "smb.conf")) //nolint:gosec // the path is our own
	cmd.Stdout, cmd.Stderr = output, output
	d.t.Cleanup(stop)
	_, err = cmd.StdinPipe() // Samba exits when the pipe closes, so it does not outlive a killed test
	check(d.t, err)
	check(d.t, cmd.Start())
	exited := make(chan struct{})
	go func() {
		_ = cmd.Wait() // reports the kill
		close(exited)
	}()
	d.t.Cleanup(func() {
		stop()
		<-exited
	})
	return exited
}

// connect waits until the server accepts connections, and binds as the domain's administrator.
func (d *Domain) connect(exited <-chan struct{}) {
	deadline := time.After(startTimeout)
	for {
		c, err := ldap.DialURL(d.URL, ldap.DialWithTLSConfig(d.TLS))
		if err == nil {
			d.admin = c
			d.t.Cleanup(func() { _ = c.Close() })
			check(d.t, c.Bind("Administrator@"+DNSName, adminPassword))
			return
		}
		select {
		case <-time.After(50 * time.Millisecond):
			continue
		case <-exited:
		case <-deadline:
		}
		output, _ := os.ReadFile(filepath.Join(d.dir, "output"))
		d.t.Fatalf("Samba did not start: %v\n%s", err, output)
	}
}

func (d *Domain) writeFile(name, text string) {
	check(d.t, os.WriteFile(filepath.Join(d.dir, name), []byte(text), 0o600))
}

func run(t testing.TB, name string, args ...string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), name, args...).CombinedOutput(); err != nil { //nolint:gosec // the callers name fixed programs
		t.Fatalf("%s: %v (Samba is in Debian's packages samba-ad-dc and samba-ad-provision)\n%s", name, err, out)
	}
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
