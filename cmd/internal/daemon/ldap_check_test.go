package daemon

import (
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/cmd/internal/config"
	"sojourn/http/client"
	"sojourn/http/wire"
)

// directoryServer starts a fake LDAP server on a loopback port, which responds to binds, searches and
// modifications with the given result code. Its only entry is ann, which it returns for searches for her or for
// all users.
func directoryServer(t *testing.T, code byte) config.LDAP {
	t.Helper()
	port, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = port.Close() })
	go func() {
		for {
			c, err := port.Accept()
			if err != nil {
				return
			}
			go converse(c, code)
		}
	}()
	return config.LDAP{
		Realm: "/", Servers: []string{"ldap://" + port.Addr().String()}, Plaintext: true, BaseDN: "dc=example",
		UserAttribute: "uid", Filter: "(objectClass=person)", Connections: 1, Timeout: 5 * time.Second,
	}
}

// converse serves one LDAP connection. It supports only BER messages whose message ID is one byte long.
func converse(c net.Conn, code byte) {
	defer func() { _ = c.Close() }()
	for {
		head := make([]byte, 2)
		if _, err := io.ReadFull(c, head); err != nil {
			return
		}
		length := int(head[1])
		if length > 127 { // long form: the low bits give the number of length bytes
			more := make([]byte, length-128)
			if _, err := io.ReadFull(c, more); err != nil {
				return
			}
			length = 0
			for _, b := range more {
				length = length<<8 | int(b)
			}
		}
		body := make([]byte, length)
		if _, err := io.ReadFull(c, body); err != nil {
			return
		}
		answer := map[byte]byte{0x60: 0x61, 0x63: 0x65, 0x66: 0x67, 0x6e: 0x6f}[body[3]] // bind, search, modify, compare
		if answer == 0 {
			return
		}
		if text := string(body); answer == 0x65 && (strings.Contains(text, "ann") || !strings.Contains(text, "nobody@sojourn.invalid")) {
			uid := ber(0x30, ber(4, []byte("uid")), ber(0x31, ber(4, []byte("ann"))))
			if _, err := c.Write(ber(0x30, []byte{2, 1, body[2]}, ber(0x64, ber(4, []byte("uid=ann")), ber(0x30, uid)))); err != nil {
				return
			}
		}
		if _, err := c.Write([]byte{0x30, 12, 2, 1, body[2], answer, 7, 10, 1, code, 4, 0, 4, 0}); err != nil {
			return
		}
	}
}

// ber encodes a BER value that is shorter than 128 bytes.
func ber(tag byte, parts ...[]byte) []byte {
	value := slices.Concat(parts...)
	return append([]byte{tag, byte(len(value))}, value...)
}

// If a realm's users are in an LDAP directory, the API reads them from there. It refuses a change that the
// directory does not allow, with an error that names the server. It does not create local users, who could never
// log in.
func TestUsersAPIWithLDAPDirectory(t *testing.T) {
	t.Parallel()
	c := testConfig(t, func(c *config.Config) {
		c.LDAP = []config.LDAP{directoryServer(t, 0)}
		c.LDAP[0].Writable = []string{"mail"}
	})
	m := start(t, c, nil)
	server := c.LDAP[0].Servers[0]
	operator, err := client.New(client.Config{Base: m.base, Operator: client.OperatorToken(c.Secret.OperatorToken().Reveal())})
	if err != nil {
		t.Fatal(err)
	}
	ctx := t.Context()
	var names []string
	for who, err := range operator.Users(ctx, "/") {
		if err != nil {
			t.Fatal(err)
		}
		names = append(names, who.Name)
	}
	if who, err := operator.User(ctx, "/", "ann"); err != nil || who.Name != "ann" || !slices.Equal(names, []string{"ann"}) {
		t.Errorf("read %+v, %v; listed %v", who, err, names)
	}
	var exported []string
	for who, err := range operator.ExportUsers(ctx, "/", true) {
		if err != nil || who.Hash != "" {
			t.Errorf("exported %+v, %v", who, err)
		}
		exported = append(exported, who.Name)
	}
	if !slices.Equal(exported, names) {
		t.Errorf("exported %v", exported)
	}
	change := func(u wire.User) error { _, err := operator.UpdateUser(ctx, "/", u); return err }
	for doing, err := range map[string]error{
		"add": operator.CreateUser(ctx, "/", wire.User{Name: "bob", Password: "Correct-Horse-7"}), "delete": operator.DeleteUser(ctx, "/", "ann"),
		"userAccountControl": change(wire.User{Name: "ann", Status: "Inactive"}), "userPassword": change(wire.User{Name: "ann", Password: "Correct-Horse-7"}),
		"sn": change(wire.User{Name: "ann", Attributes: map[string][]string{"sn": {"x"}}}),
	} {
		if !client.IsStatus(err, http.StatusConflict) || !strings.Contains(err.Error(), server) || !strings.Contains(err.Error(), doing) {
			t.Errorf("%s: %v", doing, err)
		}
	}
	if err := change(wire.User{Name: "ann", Attributes: map[string][]string{"mail": {"ann@example.com"}}}); err != nil {
		t.Errorf("changing a writable attribute: %v", err)
	}
}

// CheckLDAP succeeds if the directory responds that the probe user does not exist, and fails if the directory
// refuses the request or is unreachable.
func TestCheckLDAP(t *testing.T) {
	check := func(c config.LDAP) error {
		if first := NewLDAPCheck(c, "").CheckServer(t.Context(), c.Servers[0])[0]; first.Remedy != "" {
			return errors.New(first.Message)
		}
		return nil
	}
	if err := check(directoryServer(t, 0)); err != nil {
		t.Errorf("a working directory: %v", err)
	}
	const insufficientAccessRights = 50
	if err := check(directoryServer(t, insufficientAccessRights)); err == nil {
		t.Error("CheckLDAP succeeded although the directory denies access")
	}
	gone := directoryServer(t, 0)
	gone.Servers = []string{"ldap://127.0.0.1:1"}
	if err := check(gone); err == nil || !strings.Contains(err.Error(), "refused") {
		t.Errorf("unreachable directory: got %v, want a refused connection", err)
	}
}

func TestDirectoryAttributesAreConfigurable(t *testing.T) {
	c := directoryServer(t, 0)
	c.Attributes, c.IgnoredAttributes = []string{"employeeType"}, []string{"kbaInfo"}
	directory, err := openDirectory(c, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer directory.Close()
	if read := directory.Attributes(); !slices.Contains(read, "employeeType") || !slices.Contains(read, "mail") || slices.Contains(read, "kbaInfo") {
		t.Errorf("attributes read: %q", read)
	}
}
