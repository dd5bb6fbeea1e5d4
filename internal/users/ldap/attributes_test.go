package ldap

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"

	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

const (
	demoID = "597ae2f6-16a6-1027-98f4-d28b5365dc14" // see testdata/users.ldif
	device = `{"uuid":"1","deviceName":"Phone"}`
	oath   = string(factor.OATH)
)

// defineAttributes returns the lines of slapd.conf that add attribute types to the schema.
func defineAttributes(names ...string) string {
	var lines strings.Builder
	for i, name := range names {
		fmt.Fprintf(&lines, "attributetype ( 1.3.6.1.4.1.32473.%d NAME '%s' EQUALITY octetStringMatch SYNTAX 1.3.6.1.4.1.1466.115.121.1.40 )\n", i+1, name)
	}
	return lines.String()
}

// addAttributes adds attributes to a user's entry as the directory's administrator.
func (s *slapd) addAttributes(user string, attributes map[string]string) {
	s.t.Helper()
	root, err := ldap.DialURL("ldap://" + s.plain)
	if err != nil {
		s.t.Fatal(err)
	}
	defer root.Close()
	request := ldap.NewModifyRequest("uid="+user+",ou=people,dc=example,dc=com", nil)
	request.Add("objectClass", []string{"extensibleObject"})
	for name, value := range attributes {
		request.Add(name, []string{value})
	}
	if err := errors.Join(root.Bind("cn=root,dc=example,dc=com", "rootsecret"), root.Modify(request)); err != nil {
		s.t.Fatal(err)
	}
}

func lookUp(t *testing.T, d *Repository, name string) identity.Identity {
	t.Helper()
	who, err := d.Lookup(t.Context(), realm.Root, name)
	if err != nil {
		t.Fatal(err)
	}
	return who
}

func TestSecurityAttributesAreReadWithoutBeingWritable(t *testing.T) {
	names := []string{
		"oathDeviceProfiles", "webauthnDeviceProfiles", "pushDeviceProfiles", "boundDevices", "deviceProfiles", "kbaInfo",
		"oath2faEnabled", "webauthn2faEnabled", "push2faEnabled", "aliasList", "iplanet-am-user-alias-list",
	}
	s := startSlapdWith(t, defineAttributes(strings.Fields(strings.ToUpper(strings.Join(names, " ")))...), "")
	stored := map[string]string{}
	for _, name := range names {
		stored[name] = "value of " + name
	}
	s.addAttributes("demo", stored)
	who := lookUp(t, open(t, s.config()), "demo")
	for name, want := range stored {
		if got := who.Attributes[name]; !slices.Equal(got, []string{want}) {
			t.Errorf("%s = %q", name, got)
		}
	}
}

func TestConfiguredAttributes(t *testing.T) {
	s := startSlapdWith(t, defineAttributes(oath), "")
	s.addAttributes("demo", map[string]string{"employeeType": "contractor", "title": "Dr", oath: device})
	c := s.config()
	c.Attributes = []string{"employeeType", "createTimestamp"}
	got := lookUp(t, open(t, c), "demo").Attributes
	if len(got["employeeType"]) != 1 || len(got["mail"]) != 1 || len(got[oath]) != 1 || got["title"] != nil || got["createTimestamp"] != nil {
		t.Errorf("with employeeType: %q", got)
	}
	c.Attributes, c.IgnoredAttributes = []string{"*"}, []string{"OATHDeviceProfiles"}
	if got := lookUp(t, open(t, c), "demo").Attributes; len(got["title"]) != 1 || got[oath] != nil {
		t.Errorf("with all but %s: %q", oath, got)
	}
}

func TestAttributeOptions(t *testing.T) {
	s := startSlapdWith(t, defineAttributes(oath), "")
	c := s.config()
	c.Writable = []string{oath}
	d := open(t, c)
	next, now := map[string][]string{oath: {`{"uuid":"3"}`}}, time.Now()
	for user, change := range map[string]func(identity.Identity) identity.Change{
		"demo": func(identity.Identity) identity.Change { return identity.SetAttributes{Attributes: next} },
		"scarter": func(who identity.Identity) identity.Change {
			return identity.CompareAndSet{Fingerprint: who.Fingerprint(now), At: now, Attributes: next}
		},
	} {
		s.addAttributes(user, map[string]string{oath: device, oath + ";lang-en": `{"uuid":"2"}`, "mail;lang-en": "other@example.com"})
		who := lookUp(t, d, user)
		if len(factor.Devices(who, factor.OATH)) != 2 || len(who.Attributes["mail"]) != 1 {
			t.Errorf("%s has %q", user, who.Attributes)
		}
		who, err := d.Update(t.Context(), realm.Root, user, change(who))
		if err != nil || !slices.Equal(who.Attributes[oath], next[oath]) {
			t.Errorf("%s after the update: %q, %v", user, who.Attributes[oath], err)
		}
	}
}

func TestStableID(t *testing.T) {
	const (
		guid     = "\xff\x19\x96\x6f\x86\x8b\x11\xd0\xb4\x2d\x00\xc0\x4f\xc9\x64\xff"
		guidText = "6f9619ff-8b86-d011-b42d-00c04fc964ff"
		nsID     = "66446001-1dd211b2-66225011-2ee211db"
	)
	s := startSlapdWith(t, defineAttributes("objectGUID", "nsUniqueId", "ipaUniqueID"), `
access to filter=(uid=demo) attrs=entryUUID by * read
access to attrs=entryUUID by * none`)
	s.addAttributes("demo", map[string]string{"objectGUID": guid})
	s.addAttributes("BJensen", map[string]string{"objectGUID": guid})
	s.addAttributes("scarter", map[string]string{"nsUniqueId": nsID})
	s.addAttributes("guessed", map[string]string{"ipaUniqueID": strings.ToUpper(guidText)})
	s.addAttributes("reset", map[string]string{"objectGUID": "too short"})
	d := open(t, s.config())
	for user, want := range map[string]string{"demo": demoID, "BJensen": guidText, "scarter": nsID, "guessed": guidText, "reset": "", "expired": ""} {
		who := lookUp(t, d, user)
		if who.AccountID() != want || who.Attributes["objectGUID"] != nil {
			t.Errorf("%s has the ID %q, want %q; attributes %q", user, who.AccountID(), want, who.Attributes)
		}
	}
	if access, err := d.CheckAccess(t.Context(), realm.Root); err != nil || access.WithoutID != access.Users-4 {
		t.Errorf("CheckAccess = %+v, %v", access, err)
	}
}
