package grant

import (
	"bytes"
	"time"

	"sojourn/internal/codec"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Binding ties a grant to one client and one account, so that a later client or user with the same
// name cannot use the grant. It is zero in a grant from release 0.3.0, which is checked against
// Grant.GrantedAt instead.
type Binding struct {
	// ClientID and ClientCreated are the OAuth client's permanent ID and creation time.
	ClientID      string
	ClientCreated time.Time
	// UserID is the permanent ID of the account that authorized the grant. It is empty if the LDAP
	// directory did not return an ID for the user.
	UserID string
	// RevocationMarker is a copy of the account's last revocation time, taken when the grant was
	// issued. If the account's access is revoked again later, the grant becomes invalid.
	RevocationMarker time.Time
	// Methods lists how the user authenticated, in the string format of account.Methods.
	Methods string
	// Offline marks a grant that outlives the logout of its session. It is set when the
	// authorization code is redeemed, so a logout still invalidates the code.
	Offline bool
	// Subject is the sub claim of the grant's latest ID token if a claims script has replaced the
	// usual value, and otherwise empty.
	Subject string
	// Audience holds the resources (RFC 8707) to which the grant or access token is restricted,
	// separated by newlines. Use Grant.Resources and Grant.SetResources.
	Audience string
}

// IssuedTo reports whether the grant belongs to client, and not to an earlier OAuth client with the
// same name.
func (g Grant) IssuedTo(client *realm.Client) bool {
	if g.ClientID == "" {
		return g.Client == client.ID && !g.GrantedAt.Before(client.Created)
	}
	return g.Client == client.ID && g.ClientID == client.StableID && g.ClientCreated.Equal(client.Created)
}

// RevokedBy reports whether the grant is invalid because of a change to its user's account. userID
// is the account's current stable ID: if it differs from the grant's, the username now belongs to
// another account. An empty ID is not compared. marker records when the account's access was last
// revoked, which invalidates grants issued earlier.
func (g Grant) RevokedBy(userID string, marker identity.Revocation) bool {
	seen := g.RevocationMarker
	if g.ClientID == "" {
		seen = g.GrantedAt
	}
	return g.UserID != "" && userID != "" && g.UserID != userID || marker.RevokesToken(seen)
}

// bindingPrefix starts an encoded Binding. Its second byte is the format version.
const bindingPrefix = "\x00\x01"

// serialize encodes or decodes the client and account that a grant is bound to, as one
// length-prefixed string. The string takes the place of a journey name in the token format of
// release 0.3.0, which copies that field to new tokens but never reads it. Both releases therefore
// accept each other's tokens, and a refresh on a 0.3.0 member preserves the binding.
func (b *Binding) serialize(c *codec.Codec) {
	var part []byte
	if c.IsEncoding() {
		inner := codec.NewEncoder([]byte(bindingPrefix), errMalformed)
		b.serializeFields(&inner)
		part = inner.Bytes()
		c.SerializePart(&part)
		return
	}
	c.SerializePart(&part)
	fields, hasBinding := bytes.CutPrefix(part, []byte(bindingPrefix))
	if !hasBinding {
		if len(part) > 0 && part[0] == bindingPrefix[0] {
			c.Fail("the token binding has a newer version than this release supports")
		}
		return
	}
	inner := codec.NewDecoder(fields, errMalformed)
	inner.ShareStrings()
	if b.serializeFields(&inner); inner.Finish() != nil {
		c.Abort(inner.Err())
	}
}

func (b *Binding) serializeFields(c *codec.Codec) {
	c.Serialize(&b.ClientID, &b.ClientCreated, &b.UserID, &b.RevocationMarker, &b.Methods, &b.Offline, &b.Subject, &b.Audience)
}
