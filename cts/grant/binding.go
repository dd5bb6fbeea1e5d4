package grant

import (
	"bytes"
	"time"

	"sojourn/internal/octets"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Binding ties a grant to one client and one account, whose names others may get later. It is zero in a
// grant of release 0.3.0, which is checked by the time in Grant.Given instead.
type Binding struct {
	// ClientID and ClientCreated are the client's StableID and Created.
	ClientID      string
	ClientCreated time.Time
	// UserID is the account's stable ID. It is empty for an LDAP user whose ID was not visible.
	UserID string
	// Seen is the account's revocation marker when the grant was issued.
	Seen time.Time
	// Methods lists how the user authenticated, as account.Methods writes it.
	Methods string
}

// IssuedTo reports whether the grant belongs to this client, and not to an earlier one with its name.
func (g Grant) IssuedTo(c *realm.Client) bool {
	if g.ClientID == "" {
		return g.Client == c.ID && !g.Given.Before(c.Created)
	}
	return g.Client == c.ID && g.ClientID == c.StableID && g.ClientCreated.Equal(c.Created)
}

// RevokedBy reports whether the account that has the user's name now revokes the grant: it is another
// account, or its marker has moved. An empty userID is not compared.
func (g Grant) RevokedBy(userID string, marker identity.Revocation) bool {
	seen := g.Seen
	if g.ClientID == "" {
		seen = g.Given
	}
	return g.UserID != "" && userID != "" && g.UserID != userID || marker.RevokesToken(seen)
}

// bindingPrefix starts an encoded Binding. Its second byte is the version.
const bindingPrefix = "\x00\x01"

// pass encodes the binding as one string. Release 0.3.0 has the name of a journey in that place, which it
// copies from token to token and never reads. So both releases accept each other's tokens, and a refresh
// at a 0.3.0 member keeps the binding.
func (b *Binding) pass(f *octets.Codec) {
	var part []byte
	if f.IsEncoding() {
		inner := octets.NewEncoder([]byte(bindingPrefix), errForm)
		b.passFields(&inner)
		part = inner.Bytes()
		f.SerializePart(&part)
		return
	}
	f.SerializePart(&part)
	fields, bound := bytes.CutPrefix(part, []byte(bindingPrefix))
	if !bound {
		if len(part) > 0 && part[0] == bindingPrefix[0] {
			f.Fail("the token binding has a newer version than this release supports")
		}
		return
	}
	inner := octets.NewDecoder(fields, errForm)
	inner.ShareStrings()
	if b.passFields(&inner); inner.Finish() != nil {
		f.Abort(inner.Err())
	}
}

func (b *Binding) passFields(f *octets.Codec) {
	f.Serialize(&b.ClientID, &b.ClientCreated, &b.UserID, &b.Seen, &b.Methods)
}
