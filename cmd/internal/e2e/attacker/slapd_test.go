package attacker

import (
	"bytes"
	"fmt"
	"net"
	"os/exec"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"

	"sojourn/cmd/internal/config"
)

const (
	slapdPath    = "/usr/sbin/slapd"
	suffix       = "dc=example,dc=com"
	rootDN       = "cn=root," + suffix
	serviceDN    = "cn=service," + suffix
	bindPassword = "bind-password"
)

// Attributes that OpenLDAP's schemas lack.
var (
	authenticatorAttributes = []string{"oathDeviceProfiles", "webauthnDeviceProfiles", "pushDeviceProfiles", "oath2faEnabled", "webauthn2faEnabled", "push2faEnabled"}
	accountAttributes       = []string{"aliasList", "inetUserStatus", "isMemberOf"}
)

// directory is an OpenLDAP server.
type directory struct{ url string }

// startDirectory starts slapd. It returns nil if slapd is not installed.
func startDirectory(t *testing.T) *directory {
	t.Helper()
	if _, err := exec.LookPath(slapdPath); err != nil {
		return nil
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	d := &directory{url: "ldap://" + listener.Addr().String()}
	cmd := exec.CommandContext(t.Context(), slapdPath, "-d", "none", "-f", writeSlapdConfig(t), "-h", d.url)
	var output bytes.Buffer
	cmd.Stderr = &output
	must(t, listener.Close())
	must(t, cmd.Start())
	ended := make(chan struct{})
	go func() {
		cmd.Wait()
		close(ended)
	}()
	t.Cleanup(func() { <-ended })
	for {
		if conn, err := ldap.DialURL(d.url); err == nil {
			conn.Close()
			break
		}
		select {
		case <-ended:
			t.Fatalf("slapd exited: %s", &output)
		case <-time.After(10 * time.Millisecond):
		}
	}
	root := d.connect(t)
	addEntry(t, root, suffix, attributes{"objectClass": {"organization", "dcObject"}, "o": {"Example"}})
	addEntry(t, root, serviceDN, attributes{"objectClass": {"organizationalRole", "simpleSecurityObject"}, "userPassword": {bindPassword}})
	return d
}

func writeSlapdConfig(t *testing.T) (file string) {
	var conf strings.Builder
	for _, schema := range []string{"core", "cosine", "inetorgperson"} {
		fmt.Fprintf(&conf, "include /etc/ldap/schema/%s.schema\n", schema)
	}
	for i, name := range slices.Concat(authenticatorAttributes, accountAttributes) {
		fmt.Fprintf(&conf, "attributetype ( 1.3.6.1.4.1.32473.%d NAME '%s' EQUALITY octetStringMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.40 )\n", i+1, name)
	}
	fmt.Fprintf(&conf, "modulepath /usr/lib/ldap\nmoduleload back_mdb\ndatabase mdb\ndbnosync\nmaxsize 67108864\ndirectory %q\n", t.TempDir())
	fmt.Fprintf(&conf, "suffix %q\nrootdn %q\nrootpw %s\n", suffix, rootDN, bindPassword)
	for _, kind := range deviceKinds {
		fmt.Fprintf(&conf, "access to filter=(%s=%s) attrs=%[2]s by * none\n", hiddenMarker, kind.attribute)
	}
	fmt.Fprintf(&conf, "access to attrs=userPassword by self write by dn.exact=%q =xw by anonymous auth\n", serviceDN)
	fmt.Fprintf(&conf, "access to * by dn.exact=%q write by self read\n", serviceDN)
	return writeFile(t, "slapd.conf", conf.String())
}

// connect returns a connection of the directory's administrator.
func (d *directory) connect(t *testing.T) *ldap.Conn {
	t.Helper()
	conn, err := ldap.DialURL(d.url)
	must(t, err)
	t.Cleanup(func() { conn.Close() })
	must(t, conn.Bind(rootDN, bindPassword))
	return conn
}

func addEntry(t *testing.T, conn *ldap.Conn, dn string, values attributes) {
	t.Helper()
	request := ldap.NewAddRequest(dn, nil)
	for name, all := range values {
		request.Attribute(name, all)
	}
	must(t, conn.Add(request))
}

func (r realmConfig) baseDN() string { return "ou=" + path.Base(r.name) + "," + suffix }

// configure returns the server's configuration for a realm whose users are in the directory.
func (d *directory) configure(t *testing.T, r realmConfig) config.LDAP {
	writable := []string{"userPassword", "mail", "aliasList", "inetUserStatus"}
	if r.users == writableLDAP {
		writable = append(writable, authenticatorAttributes...)
	}
	return config.LDAP{
		Realm: r.name, Servers: []string{d.url}, Plaintext: true, BindDN: serviceDN, PasswordFile: writeFile(t, "password", bindPassword),
		BaseDN: r.baseDN(), UserAttribute: "uid", LoginAttributes: []string{"mail"},
		Filter: "(objectClass=person)", Writable: writable, Connections: 2, Timeout: time.Minute,
	}
}

// ldapStore is a userStore that bypasses the server.
type ldapStore struct {
	root   *ldap.Conn
	baseDN string
}

func (d *directory) createStore(t *testing.T, r realmConfig) ldapStore {
	s := ldapStore{d.connect(t), r.baseDN()}
	addEntry(t, s.root, s.baseDN, attributes{"objectClass": {"organizationalUnit"}})
	return s
}

func (s ldapStore) userDN(name string) string { return "uid=" + name + "," + s.baseDN }

func (s ldapStore) addUser(t *testing.T, name, password string, values attributes) {
	values["objectClass"], values["cn"], values["sn"] = []string{"inetOrgPerson", "extensibleObject"}, []string{name}, []string{name}
	values["userPassword"] = []string{password}
	addEntry(t, s.root, s.userDN(name), values)
}

func (s ldapStore) search(t *testing.T, filter string) []*ldap.Entry {
	found, err := s.root.Search(&ldap.SearchRequest{BaseDN: s.baseDN, Scope: ldap.ScopeSingleLevel, Filter: filter})
	must(t, err)
	return found.Entries
}

func (s ldapStore) readUser(t *testing.T, name string) attributes {
	values := attributes{}
	for _, attribute := range s.search(t, "(uid="+name+")")[0].Attributes {
		values[attribute.Name] = attribute.Values
	}
	return values
}

func (s ldapStore) writeAttribute(t *testing.T, name, attribute string, values []string) {
	request := ldap.NewModifyRequest(s.userDN(name), nil)
	request.Replace(attribute, values)
	must(t, s.root.Modify(request))
}

func (s ldapStore) setReadable(t *testing.T, name, attribute string, readable bool) {
	hidden := slices.DeleteFunc(s.readUser(t, name)[hiddenMarker], func(other string) bool { return other == attribute })
	if !readable {
		hidden = append(hidden, attribute)
	}
	s.writeAttribute(t, name, hiddenMarker, hidden)
}

func (s ldapStore) deleteUsers(t *testing.T) {
	for _, entry := range s.search(t, "(uid=*)") {
		must(t, s.root.Del(ldap.NewDelRequest(entry.DN, nil)))
	}
}
