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

// folded is a name without what people and systems write it differently in: capitals,
// spaces, signs and accents, a note such as Google's "[Required]", and the language.
func folded(name string) string {
	if note := strings.LastIndexByte(name, '['); note > 0 && strings.HasSuffix(name, "]") {
		name = name[:note]
	}
	return english(strings.Map(func(r rune) rune {
		if !unicode.IsLetter(r) && !unicode.IsDigit(r) {
			return -1
		}
		return unicode.ToLower(r)
	}, norm.NFD.String(name)))
}

// nameRank tells the members that somebody logs in by; of several the one with the lowest
// rank counts.
func nameRank(name string) (rank int, ok bool) {
	switch name {
	case "userName":
		return 0, true
	case "_id":
		return 9, true
	}
	switch folded(name) {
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

// person is a user as another system shows it, while its members are read.
type person struct {
	User
	now  time.Time
	rank int // of Name

	word    identity.Status // what a status said in words
	on, off bool            // what members said that have yes or no

	emailUnverified bool
}

func decodeForeign(members []member, now time.Time) (User, error) {
	p := person{now: now, rank: 10}
	p.Attributes = map[string][]string{}
	if err := p.takeAll(members); err != nil {
		return User{}, err
	}
	switch {
	case p.Name == "":
		return User{}, errors.New("no user name: expected userName, username, login, uid, sAMAccountName or _id")
	case p.off:
		p.Status = identity.Inactive
	case p.word != "":
		p.Status = p.word
	case p.on:
		p.Status = identity.Active
	}
	if addresses := p.Attributes[identity.AttributeEmail]; p.emailUnverified && len(addresses) > 0 {
		p.Attributes[identity.AttributeUnverifiedEmail] = addresses
	}
	if len(p.Attributes) == 0 {
		p.Attributes = nil
	}
	return p.User, nil
}

func (p *person) takeAll(members []member) error {
	for _, m := range members {
		if err := p.take(m.name, m.value); err != nil {
			return fmt.Errorf("%s: %w", m.name, err)
		}
	}
	return nil
}

func (p *person) miss(what string) {
	if !slices.Contains(p.Missed, what) {
		p.Missed = append(p.Missed, what)
	}
}

// take reads one member: a name, a password, whether the account may be used, what belongs
// to another store, or an attribute.
func (p *person) take(name string, value json.RawMessage) error {
	if rank, ok := nameRank(name); ok && value[0] != '{' {
		text, err := single(value)
		if err != nil {
			return err
		}
		if text != "" && rank < p.rank {
			p.Name, p.rank = text, rank
		}
		if rank < 2 {
			return nil
		}
	}
	key := folded(name)
	if name == "_hash" {
		key = "passwordhash"
	} else if strings.HasPrefix(name, "_") {
		return nil
	}
	if done, err := p.secret(key, value); done || err != nil {
		return err
	}
	if done, err := p.standing(key, value); done || err != nil {
		return err
	}
	switch {
	case isStores(key):
		return nil
	case key == "attributes" && value[0] == '[':
		return p.pairs(value)
	case value[0] == '{' && slices.Contains([]string{"attributes", "profile", "traits", "fields", "name"}, key):
		inner, err := object(value)
		if err == nil && key != "attributes" {
			return p.takeAll(inner)
		}
		for _, m := range inner { // of the operator's own: a status there is not the account's
			p.attribute(m.name, folded(m.name), m.value)
		}
		return err
	}
	p.attribute(name, key, value)
	return nil
}

// isStores reports whether a member belongs to the store that the user comes from.
func isStores(key string) bool {
	return slices.Contains([]string{
		"realm", "dn", "distinguishedname", "objectclass", "structuralobjectclass", "universalid", "modifytimestamp",
		"creatorsname", "modifiersname", "entrycsn", "entrydn", "subschemasubentry", "hassubordinates", "pwdchangedtime",
		"pwdfailuretime", "pwdpolicysubentry", "createdtimestamp", "access", "notbefore", "disableablecredentialtypes", "schemas", "meta",
	}, key)
}

// secret reads what somebody proves to be the user by.
func (p *person) secret(key string, value json.RawMessage) (done bool, err error) {
	switch key {
	case "password", "userpassword", "passwordhash", "hashedpassword", "encryptedpassword", "userpass":
		hash, err := decodeHash(value)
		return true, errors.Join(err, p.hashed(hash))
	case "credentials":
		return true, p.credentials(value)
	case "pwdhistory", "unicodepwd", "dbcspwd", "ntpwdhistory", "lmpwdhistory", "supplementalcredentials",
		"sambantpassword", "sambalmpassword", "sambapasswordhistory", "krbprincipalkey":
		return true, nil // as good as a password, and no use here
	case "totp", "mfaenabled", "twofactorenabled", "twofactor", "multifactor", "otprequiredforlogin",
		"totpsecret", "otpsecret", "otpsecretkey", "mfasecret", "twofactorsecret":
		if given(value) {
			p.miss("a second factor (" + key + ")")
		}
		return true, nil
	case "requiredactions":
		actions, _ := texts(value)
		for _, action := range actions {
			p.miss("the required action " + action)
		}
		return true, nil
	case "pwdreset", "mustchangepassword", "passwordchangerequired", "changepasswordatnextlogin", "changepasswordatlogon", "passwordexpired":
		if given(value) {
			p.miss("a forced password change")
		}
		return true, nil
	case "pwdlastset":
		if text, _ := single(value); text == "0" {
			p.miss("a forced password change")
		}
		return true, nil
	}
	return false, nil
}

// given reports whether a value says more than no.
func given(value json.RawMessage) bool {
	values, plain := texts(value)
	return !plain && len(value) > len("{}") || slices.ContainsFunc(values, func(text string) bool {
		yes, word := truth(text)
		return text != "" && (yes || !word)
	})
}

func (p *person) hashed(hash identity.Hash) error {
	if hash == "" {
		return nil
	}
	if p.Hash != "" && p.Hash != hash {
		return errors.New("conflicts with another password in this entry")
	}
	p.Hash = hash
	return nil
}

// credentials are Keycloak's.
func (p *person) credentials(value json.RawMessage) error {
	hash, err := password.FromKeycloak(value)
	if err != nil {
		return err
	}
	var all []struct {
		Type      string
		Temporary bool
	}
	_ = json.Unmarshal(value, &all) // it was a list of objects just now
	for _, c := range all {
		switch {
		case c.Type != "password":
			p.miss("a second factor (" + c.Type + ")")
		case c.Temporary:
			p.miss("a forced password change")
		}
	}
	return p.hashed(hash)
}

// attribute keeps what is left under the name by which journeys look for it.
func (p *person) attribute(name, key string, value json.RawMessage) {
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
		text, _ := single(value)
		verified, known := truth(text)
		p.emailUnverified = known && !verified
	}
	switch {
	case strings.EqualFold(name, identity.AttributeID):
		name = identity.AttributeID
	case identity.IsSystemAttribute(name):
		return
	case strings.EqualFold(name, identity.AttributeRole): // which people may have given themselves there
		p.miss(name)
		return
	}
	values, ok := texts(value)
	if !ok {
		values, ok = innerValues(value)
	}
	if !ok {
		if given(value) {
			p.miss(name)
		}
		return
	}
	values = slices.DeleteFunc(values, func(text string) bool { return text == "" })
	for _, text := range values {
		if !slices.Contains(p.Attributes[name], text) {
			p.Attributes[name] = append(p.Attributes[name], text)
		}
	}
}

// pairs are Cognito's attributes.
func (p *person) pairs(value json.RawMessage) error {
	var all []struct {
		Name  string
		Value json.RawMessage
	}
	if err := json.Unmarshal(value, &all); err != nil {
		return errors.New("expected an object of names and values")
	}
	for _, pair := range all {
		if pair.Name != "" && pair.Value != nil {
			p.attribute(pair.Name, folded(pair.Name), pair.Value)
		}
	}
	return nil
}

// innerValues reads a list of objects that have a value each, as SCIM has mail addresses.
func innerValues(raw json.RawMessage) (values []string, ok bool) {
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
