package identity

import (
	"errors"

	"sojourn/internal/realm"
)

// Write is the write of one account in a store transaction. It applies Change to an existing
// account, stores Record in its place, or deletes the account if both are nil.
type Write struct {
	Realm  realm.Name
	Name   string
	Change Change
	Record *Identity
	// IfAbsent makes the write of a Record fail if the account exists.
	IfAbsent bool
	// IfUnchanged, if not nil, makes the write of a Record or a deletion fail with realm.ErrConflict
	// unless the stored account matches it. Only its condition is used.
	IfUnchanged *CompareAndSet
	// Exempt lists the values that the store does not check for duplicates.
	Exempt UniqueKeys
}

// IsDeletion reports whether w deletes the account.
func (w Write) IsDeletion() bool { return w.Change == nil && w.Record == nil }

// UniqueKeys is a set of the kinds of value that only one account of a realm may have. The bits are
// sent between members, so they must not change.
type UniqueKeys byte

// The kinds of unique value, in addition to the username.
const (
	UniqueEmail UniqueKeys = 1 << iota // email addresses, if the realm requires unique ones
	UniqueID                           // the account ID; a generated one needs no check
	UniqueLinks                        // links to accounts at identity providers
)

// Claim is an account ID or an identity provider link that a write gives to an account.
type Claim struct {
	Kind  string // for messages
	Value string
	// Attributes are those in which another account could have the value.
	Attributes []string
}

// NewClaims returns the ID and the links that after has and before lacks, except the exempt kinds.
func NewClaims(before, after Identity, exempt UniqueKeys) (claims []Claim) {
	if IsPseudoRealm(after.Realm) {
		return nil
	}
	if id := after.AccountID(); exempt&UniqueID == 0 && id != "" && id != before.AccountID() {
		claims = append(claims, Claim{Kind: "ID", Value: id, Attributes: []string{AttributeID}})
	}
	links := after.Links()
	if exempt&UniqueLinks != 0 || len(links) == 0 {
		return claims
	}
	known := map[string]bool{}
	for _, link := range before.Links() {
		known[Key(link)] = true
	}
	for _, link := range links {
		if !known[Key(link)] {
			claims = append(claims, Claim{Kind: "identity provider link", Value: link, Attributes: LinkAttributes()})
		}
	}
	return claims
}

// Check returns realm.ErrTaken if an account other than owner has the claimed value. search
// returns the only account with an attribute value, ErrNotFound or ErrAmbiguous.
func (c Claim) Check(owner string, search func(attribute, value string) (Identity, error)) error {
	for _, attribute := range c.Attributes {
		other, err := search(attribute, c.Value)
		switch {
		case errors.Is(err, ErrAmbiguous):
			return realm.Taken(c.Kind, c.Value, "another user")
		case err == nil && !SameName(other.Name, owner):
			return realm.Taken(c.Kind, c.Value, "user "+other.Name)
		case err != nil && !errors.Is(err, ErrNotFound):
			return err
		}
	}
	return nil
}
