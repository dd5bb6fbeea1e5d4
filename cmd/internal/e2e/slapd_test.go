package e2e

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"sojourn/internal/testenv"
)

const slapdConfig = `include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
modulepath /usr/lib/ldap
moduleload back_mdb
database mdb
maxsize 16777216
suffix "o=example"
directory %s
`

// startLDAPServer runs OpenLDAP with the given users, and returns the flags that make it the user store
// of their realm.
func startLDAPServer(t *testing.T, users []*testUser) (flags []string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "sojourn.yaml")
	entry := fmt.Appendf(nil, "ldap: [{realm: %s, servers: ['ldap://%s'], plaintext: true, baseDN: o=example}]\n", users[0].realm, startSlapd(t, users))
	must(t, os.WriteFile(path, entry, 0o600))
	return []string{"--config", path}
}

// startSlapd runs OpenLDAP with the given users below o=example, and returns its address.
func startSlapd(t *testing.T, users []*testUser) string {
	t.Helper()
	slapd := testenv.Program(t, "slapd")
	dir := t.TempDir()
	writeFile := func(name, text string) string {
		path := filepath.Join(dir, name)
		must(t, os.WriteFile(path, []byte(text), 0o600))
		return path
	}
	entries := "dn: o=example\nobjectClass: organization\no: example\n"
	for _, u := range users {
		entries += fmt.Sprintf("\ndn: uid=%[1]s,o=example\nobjectClass: inetOrgPerson\nuid: %[1]s\ncn: %[1]s\nsn: %[1]s\nmail: %s\nuserPassword: %s\n", u.name, u.email, u.password)
	}
	config := writeFile("slapd.conf", fmt.Sprintf(slapdConfig, dir))
	if out, err := exec.CommandContext(t.Context(), testenv.Program(t, "slapadd"), "-f", config, "-l", writeFile("users.ldif", entries)).CombinedOutput(); err != nil {
		t.Fatalf("slapadd: %v\n%s", err, out)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	address := listener.Addr().String()
	must(t, listener.Close())
	server := exec.CommandContext(t.Context(), slapd, "-d", "none", "-f", config, "-h", "ldap://"+address)
	server.Stderr, server.SysProcAttr = t.Output(), processAttributes()
	must(t, server.Start())
	t.Cleanup(func() { _ = server.Wait() }) // the end of the test's context has killed it
	eventually(t, readyLimit, "slapd accepts connections", func() bool {
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	})
	return address
}
