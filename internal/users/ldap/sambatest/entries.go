package sambatest

import (
	"encoding/binary"
	"maps"
	"regexp"
	"strconv"
	"time"
	"unicode/utf16"

	"github.com/go-ldap/ldap/v3"
)

// Attributes holds the values of an entry's attributes.
type Attributes map[string][]string

// DN returns the distinguished name of a user or group in the container Users.
func DN(name string) string { return "CN=" + ldap.EscapeDN(name) + "," + UsersDN }

// Add creates an entry.
func (d *Domain) Add(dn string, attributes Attributes) {
	d.t.Helper()
	request := ldap.NewAddRequest(dn, nil)
	for name, values := range attributes {
		if len(values) > 0 {
			request.Attribute(name, values)
		}
	}
	check(d.t, d.admin.Add(request))
}

// AddUser creates an enabled user with the password Password, the user principal name
// NAME@corp.example.com and the email address NAME@example.com. The attributes in more replace
// these defaults: for example, pwdLastSet 0 means "must change password at next logon".
func (d *Domain) AddUser(name string, more Attributes) {
	d.t.Helper()
	attributes := Attributes{
		"objectClass": {"user"}, "sAMAccountName": {name}, "userPrincipalName": {name + "@" + DNSName}, "mail": {name + "@example.com"},
		"givenName": {name}, "sn": {"Example"}, "userAccountControl": {"512"}, "unicodePwd": {EncodePassword(Password)},
	}
	maps.Copy(attributes, more)
	d.Add(DN(name), attributes)
}

// AddGroup creates a security group in the container Users. The members are names of users or
// groups in that container.
func (d *Domain) AddGroup(name string, members ...string) {
	d.t.Helper()
	attributes := Attributes{"objectClass": {"group"}, "sAMAccountName": {name}}
	for _, member := range members {
		attributes["member"] = append(attributes["member"], DN(member))
	}
	d.Add(DN(name), attributes)
}

// AddMember adds a user or group to a group.
func (d *Domain) AddMember(groupDN, memberDN string) {
	d.t.Helper()
	request := ldap.NewModifyRequest(groupDN, nil)
	request.Add("member", []string{memberDN})
	check(d.t, d.admin.Modify(request))
}

// Set replaces the values of an attribute. Without values, it removes the attribute.
func (d *Domain) Set(dn, attribute string, values ...string) {
	d.t.Helper()
	request := ldap.NewModifyRequest(dn, nil)
	request.Replace(attribute, values)
	check(d.t, d.admin.Modify(request))
}

// Get returns the values of an attribute.
func (d *Domain) Get(dn, attribute string) []string {
	d.t.Helper()
	found, err := d.admin.Search(&ldap.SearchRequest{BaseDN: dn, Scope: ldap.ScopeBaseObject, Filter: "(objectClass=*)", Attributes: []string{attribute}})
	check(d.t, err)
	return found.Entries[0].GetAttributeValues(attribute)
}

// Delete removes an entry.
func (d *Domain) Delete(dn string) {
	d.t.Helper()
	check(d.t, d.admin.Del(ldap.NewDelRequest(dn, nil)))
}

// SetPassword resets a user's password, as an administrator does.
func (d *Domain) SetPassword(name, password string) {
	d.t.Helper()
	d.Set(DN(name), "unicodePwd", EncodePassword(password))
}

// Expire sets a user's account expiry date to yesterday.
func (d *Domain) Expire(name string) {
	d.t.Helper()
	const secondsBefore1970 = 11644473600 // Windows counts intervals of 100 ns since 1601
	d.Set(DN(name), "accountExpires", strconv.FormatInt((time.Now().AddDate(0, 0, -1).Unix()+secondsBefore1970)*1e7, 10))
}

// Lock turns the domain's lockout on, and locks a user's account with wrong passwords.
func (d *Domain) Lock(name string) {
	d.t.Helper()
	const threshold = 3
	d.Set(BaseDN, "lockoutThreshold", strconv.Itoa(threshold))
	for range threshold {
		d.Bind(name, "wrong password")
	}
	if code := d.Bind(name, Password); code != "775" {
		d.t.Fatalf("%s is not locked: the bind gives %q", name, code)
	}
}

// Bind tries a user's password. It returns "" if the domain accepts it, and otherwise the Windows
// error code, such as 52e (wrong password), 701 (expired), 773 (must change) or 775 (locked).
func (d *Domain) Bind(name, password string) string {
	d.t.Helper()
	c, err := ldap.DialURL(d.URL, ldap.DialWithTLSConfig(d.TLS))
	check(d.t, err)
	defer func() { _ = c.Close() }()
	if err = c.Bind(name+"@"+DNSName, password); err == nil {
		return ""
	}
	code := regexp.MustCompile(`data (\w+)`).FindStringSubmatch(err.Error())
	if code == nil {
		d.t.Fatal(err)
	}
	return code[1]
}

// EncodePassword returns the value of unicodePwd: the password in quotes, in UTF-16LE.
func EncodePassword(password string) string {
	var encoded []byte
	for _, unit := range utf16.Encode([]rune(`"` + password + `"`)) {
		encoded = binary.LittleEndian.AppendUint16(encoded, unit)
	}
	return string(encoded)
}
