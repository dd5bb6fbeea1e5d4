package identity

import (
	"errors"
	"strings"
	"time"

	"github.com/google/uuid"
)

// AttributeID is the attribute that holds an account's stable ID, also in user files.
const AttributeID = attributeID

// StableID returns the permanent ID by which applications identify the account. An account created
// by release 0.1.0 has no stored ID, so its ID is derived from its realm and username. The result
// is empty for an LDAP user whose ID is not readable.
func (i Identity) StableID() string {
	if id := i.AccountID(); id != "" || i.InDirectory {
		return id
	}
	return i.DerivedID()
}

// DerivedID returns a version 5 UUID that depends only on the realm and the username. New accounts
// get a random ID instead, so a later account with the same name has a different ID.
func (i Identity) DerivedID() string {
	return uuid.NewSHA1(uuid.NameSpaceURL, []byte("sojourn:user:"+string(i.Realm.Key())+"\x00"+Key(i.Name))).String()
}

// MayBeDerived reports whether an ID has the form that DerivedID returns.
func MayBeDerived(id string) bool {
	parsed, err := uuid.Parse(id)
	return err == nil && parsed.Version() == 5
}

// WithID returns the identity with the given account ID, such as one from another system, and with
// now as its creation time.
func (i Identity) WithID(id string, now time.Time) Identity {
	return i.withIDAttributes([]string{id}, []string{now.UTC().Format(createdLayout)})
}

// maxIDLength is the maximum length of the "sub" claim in OpenID Connect.
const maxIDLength = 255

// CheckID returns an error unless an account ID is valid as the sub claim of an ID token: 1 to 255
// printable ASCII characters without spaces.
func CheckID(id string) error {
	if id == "" || len(id) > maxIDLength || strings.ContainsFunc(id, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return errors.New("an ID must have 1 to 255 printable ASCII characters, without spaces")
	}
	return nil
}
