package identity

import (
	"errors"
	"strings"
	"time"

	"github.com/google/uuid"
)

// AttributeID is the attribute that holds an account's stable ID, also in user files.
const AttributeID = attributeID

// StableID returns the ID that applications know the account by. An account of release 0.1.0 has no
// stored ID, and gets DerivedID. The result is empty for an LDAP user whose ID is not visible.
func (i Identity) StableID() string {
	if id := i.Account(); id != "" || i.InDirectory {
		return id
	}
	return i.DerivedID()
}

// DerivedID returns an ID that depends only on the realm and the name. Every account that is created
// today gets a random ID instead, so a later account with this name has a different one.
func (i Identity) DerivedID() string {
	return uuid.NewSHA1(uuid.NameSpaceURL, []byte("sojourn:user:"+string(i.Realm.Key())+"\x00"+Key(i.Name))).String()
}

// MayBeDerived reports whether an ID has the form that DerivedID returns.
func MayBeDerived(id string) bool {
	parsed, err := uuid.Parse(id)
	return err == nil && parsed.Version() == 5
}

// WithID returns a new account with an ID that it had elsewhere, created at now.
func (i Identity) WithID(id string, now time.Time) Identity {
	return i.with([]string{id}, []string{now.UTC().Format(createdForm)})
}

// maxID is the limit that OpenID Connect sets for a subject.
const maxID = 255

// CheckID returns an error unless an ID can be the subject of an ID token.
func CheckID(id string) error {
	if id == "" || len(id) > maxID || strings.ContainsFunc(id, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return errors.New("an ID must have 1 to 255 printable ASCII characters, without spaces")
	}
	return nil
}
