package userfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
)

// normalizeFieldName reduces a field name to lower-case letters and digits, so that different
// spellings compare equal. It removes accents and a trailing note such as Google's "[Required]",
// and translates known names to English.
func normalizeFieldName(name string) string {
	if note := strings.LastIndexByte(name, '['); note > 0 && strings.HasSuffix(name, "]") {
		name = name[:note]
	}
	return translateToEnglish(strings.Map(func(r rune) rune {
		if !unicode.IsLetter(r) && !unicode.IsDigit(r) {
			return -1
		}
		return unicode.ToLower(r)
	}, norm.NFD.String(name)))
}

// usernameRank reports whether a field can hold the username, and returns its rank. If an entry has
// several such fields, the one with the lowest rank is used.
func usernameRank(name string) (rank int, ok bool) {
	switch name {
	case "userName":
		return 0, true
	case "_id":
		return 9, true
	}
	switch normalizeFieldName(name) {
	case "username", "cognitousername":
		return 1, true
	case "login", "userlogin", "loginname", "loginid":
		return 2, true
	case "uid":
		return 3, true
	case "samaccountname":
		return 4, true
	case "userid":
		return 5, true
	case "userprincipalname", "primaryemail":
		return 6, true
	}
	return 0, false
}

// foreignUser accumulates a User while the fields of an entry from another system are decoded.
type foreignUser struct {
	User
	now      time.Time
	nameRank int // usernameRank of the field that Name was taken from

	namedStatus       identity.Status // the status from a field with a value such as "active" or "suspended"
	enabled, disabled bool            // whether any field, such as a boolean flag, enables or disables the account

	emailUnverified bool
}

// decodeForeignUser converts an entry in another system's format to a User. The account is inactive
// if any field disables it or it has expired at now.
func decodeForeignUser(fields []field, now time.Time) (User, error) {
	u := foreignUser{now: now, nameRank: 10}
	u.Attributes = map[string][]string{}
	if err := u.decodeFields(fields); err != nil {
		return User{}, err
	}
	switch {
	case u.Name == "":
		return User{}, errors.New("no user name: expected userName, username, login, uid, sAMAccountName or _id")
	case u.disabled:
		u.Status = identity.Inactive
	case u.namedStatus != "":
		u.Status = u.namedStatus
	case u.enabled:
		u.Status = identity.Active
	}
	if addresses := u.Attributes[identity.AttributeEmail]; u.emailUnverified && len(addresses) > 0 {
		u.Attributes[identity.AttributeUnverifiedEmail] = addresses
	}
	if len(u.Attributes) == 0 {
		u.Attributes = nil
	}
	return u.User, nil
}

func (u *foreignUser) decodeFields(fields []field) error {
	for _, m := range fields {
		if err := u.decodeField(m.name, m.value); err != nil {
			return fmt.Errorf("%s: %w", m.name, err)
		}
	}
	return nil
}

// noteNotImported adds a description to the list of data that could not be imported, unless it is
// already listed.
func (u *foreignUser) noteNotImported(description string) {
	if !slices.Contains(u.NotImported, description) {
		u.NotImported = append(u.NotImported, description)
	}
}

// decodeField decodes one field of an entry as a username, a credential, an account status or an
// ordinary attribute. It skips the source system's internal metadata.
func (u *foreignUser) decodeField(name string, value json.RawMessage) error {
	if rank, ok := usernameRank(name); ok && value[0] != '{' {
		s, err := decodeSingleString(value)
		if err != nil {
			return err
		}
		if s != "" && rank < u.nameRank {
			u.Name, u.nameRank = s, rank
		}
		if rank < 2 {
			return nil
		}
	}
	key := normalizeFieldName(name)
	if name == "_hash" {
		key = "passwordhash"
	} else if strings.HasPrefix(name, "_") {
		return nil
	}
	if handled, err := u.decodeCredentialField(key, value); handled || err != nil {
		return err
	}
	if handled, err := u.decodeStatusField(key, value); handled || err != nil {
		return err
	}
	switch {
	case isSourceMetadata(key):
		return nil
	case key == "attributes" && value[0] == '[':
		return u.decodeCognitoAttributes(value)
	case value[0] == '{' && slices.Contains([]string{"attributes", "profile", "traits", "fields", "name"}, key):
		inner, err := parseObject(value)
		if err == nil && key != "attributes" {
			return u.decodeFields(inner)
		}
		for _, m := range inner { // these are custom attributes, so one named "status" is not the account status
			u.addAttribute(m.name, normalizeFieldName(m.name), m.value)
		}
		return err
	}
	u.addAttribute(name, key, value)
	return nil
}

// isSourceMetadata reports whether a normalized field name is internal metadata of the exporting
// system, which is not imported.
func isSourceMetadata(key string) bool {
	return slices.Contains([]string{
		"realm", "dn", "distinguishedname", "objectclass", "structuralobjectclass", "universalid", "modifytimestamp",
		"creatorsname", "modifiersname", "entrycsn", "entrydn", "subschemasubentry", "hassubordinates", "pwdchangedtime",
		"pwdfailuretime", "pwdpolicysubentry", "createdtimestamp", "access", "notbefore", "disableablecredentialtypes", "schemas", "meta",
	}, key)
}

// decodeCredentialField handles fields about passwords, second factors and forced password changes.
// It imports only password hashes. handled is false for unrelated fields.
func (u *foreignUser) decodeCredentialField(key string, value json.RawMessage) (handled bool, err error) {
	switch key {
	case "password", "userpassword", "passwordhash", "hashedpassword", "encryptedpassword", "userpass":
		hash, err := decodeHash(value)
		return true, errors.Join(err, u.setHash(hash))
	case "credentials":
		return true, u.decodeKeycloakCredentials(value)
	case "pwdhistory", "unicodepwd", "dbcspwd", "ntpwdhistory", "lmpwdhistory", "supplementalcredentials",
		"sambantpassword", "sambalmpassword", "sambapasswordhistory", "krbprincipalkey":
		return true, nil // drop these: they are as sensitive as a password, and Sojourn cannot use them
	case "totp", "mfaenabled", "twofactorenabled", "twofactor", "multifactor", "otprequiredforlogin",
		"totpsecret", "otpsecret", "otpsecretkey", "mfasecret", "twofactorsecret":
		if isTruthy(value) {
			u.noteNotImported("a second factor (" + key + ")")
		}
		return true, nil
	case "requiredactions":
		actions, _ := decodeStrings(value)
		for _, action := range actions {
			u.noteNotImported("the required action " + action)
		}
		return true, nil
	case "pwdreset", "mustchangepassword", "passwordchangerequired", "changepasswordatnextlogin", "changepasswordatlogon", "passwordexpired":
		if isTruthy(value) {
			u.noteNotImported("a forced password change")
		}
		return true, nil
	case "pwdlastset":
		if s, _ := decodeSingleString(value); s == "0" {
			u.noteNotImported("a forced password change")
		}
		return true, nil
	}
	return false, nil
}

// isTruthy reports whether a JSON value is neither empty nor a word for false, such as "no" or "0".
func isTruthy(value json.RawMessage) bool {
	values, isScalar := decodeStrings(value)
	return !isScalar && len(value) > len("{}") || slices.ContainsFunc(values, func(s string) bool {
		yes, isBool := parseBool(s)
		return s != "" && (yes || !isBool)
	})
}

// setHash sets the user's password hash, and ignores an empty one. It fails if the entry already
// has a different hash.
func (u *foreignUser) setHash(hash identity.Hash) error {
	if hash == "" {
		return nil
	}
	if u.Hash != "" && u.Hash != hash {
		return errors.New("conflicts with another password in this entry")
	}
	u.Hash = hash
	return nil
}

// decodeKeycloakCredentials imports the password hash from Keycloak's "credentials" list, and notes
// second factors and temporary passwords as not imported.
func (u *foreignUser) decodeKeycloakCredentials(value json.RawMessage) error {
	hash, err := password.FromKeycloak(value)
	if err != nil {
		return err
	}
	var all []struct {
		Type      string
		Temporary bool
	}
	_ = json.Unmarshal(value, &all) // password.FromKeycloak has already parsed this list
	for _, c := range all {
		switch {
		case c.Type != "password":
			u.noteNotImported("a second factor (" + c.Type + ")")
		case c.Temporary:
			u.noteNotImported("a forced password change")
		}
	}
	return u.setHash(hash)
}

// addAttribute stores a field as a user attribute. Well-known fields get the LDAP names that
// journeys use, such as "mail" for "email". key is the normalized field name.
func (u *foreignUser) addAttribute(name, key string, value json.RawMessage) {
	for _, known := range []string{"uid", "mail", "cn", "sn", "givenName", "displayName", "telephoneNumber", "preferredLocale", "preferredLanguage"} {
		if strings.EqualFold(known, key) {
			name = known
		}
	}
	switch key {
	case "email", "emails", "emailaddress", "useremail", "mailaddress":
		name = "mail"
	case "firstname", "givenname":
		name = "givenName"
	case "lastname", "familyname", "surname":
		name = "sn"
	case "name", "fullname", "formatted":
		name = "cn"
	case "phonenumber", "phonenumbers":
		name = "telephoneNumber"
	case "emailverified":
		s, _ := decodeSingleString(value)
		verified, known := parseBool(s)
		u.emailUnverified = known && !verified
	}
	switch {
	case strings.EqualFold(name, identity.AttributeID):
		name = identity.AttributeID
	case identity.IsSystemAttribute(name):
		return
	case strings.EqualFold(name, identity.AttributeRole): // never import a role: users may have set this attribute themselves in the source system
		u.noteNotImported(name)
		return
	}
	values, ok := decodeStrings(value)
	if !ok {
		values, ok = decodeSCIMValues(value)
	}
	if !ok {
		if isTruthy(value) {
			u.noteNotImported(name)
		}
		return
	}
	values = slices.DeleteFunc(values, func(s string) bool { return s == "" })
	for _, s := range values {
		if !slices.Contains(u.Attributes[name], s) {
			u.Attributes[name] = append(u.Attributes[name], s)
		}
	}
}

// decodeCognitoAttributes imports attributes from Amazon Cognito's list of Name and Value objects.
func (u *foreignUser) decodeCognitoAttributes(value json.RawMessage) error {
	var all []struct {
		Name  string
		Value json.RawMessage
	}
	if err := json.Unmarshal(value, &all); err != nil {
		return errors.New("expected an object of names and values")
	}
	for _, pair := range all {
		if pair.Name != "" && pair.Value != nil {
			u.addAttribute(pair.Name, normalizeFieldName(pair.Name), pair.Value)
		}
	}
	return nil
}

// decodeSCIMValues returns the "value" fields of a list of objects, the form in which SCIM lists
// email addresses.
func decodeSCIMValues(raw json.RawMessage) (values []string, ok bool) {
	var list []struct{ Value string }
	if json.Unmarshal(raw, &list) != nil {
		return nil, false
	}
	for _, item := range list {
		if item.Value == "" {
			return nil, false
		}
		values = append(values, item.Value)
	}
	return values, true
}
