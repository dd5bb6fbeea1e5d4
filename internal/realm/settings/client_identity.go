package settings

import (
	"encoding/json"
	"time"

	"github.com/google/uuid"

	"sojourn/internal/amjson"
)

// groupSojourn is the attribute group for Sojourn's extensions to AM's OAuth client and OpenID
// provider documents.
const groupSojourn = "sojournConfig"

// Attributes that distinguish a client from earlier clients with the same name.
const (
	attributeStableID = "stableId"
	attributeCreated  = "created"
)

const attributePasswordGrant = "allowPasswordGrant" //nolint:gosec // an attribute's name

// clientSojournAttributes defines the OAuth client settings that exist only in Sojourn and not in
// AM. Their decoded values are stored in b.
func clientSojournAttributes(b *clientBuilder) []attribute {
	id := stringAttr(groupSojourn, attributeStableID, &b.StableID, "UUID", uuid.Validate).
		withDescription("Identifies the client in its tokens. A new client gets the value that you specify, or a random one. The value never changes afterward.")
	created := newAttribute(groupSojourn, attributeCreated, "set by the server", &b.Created, decodeTime, func(time.Time) any { return nil }).
		withDescription("The time at which the client was created. Tokens issued before that time are invalid. The API never returns this value.")
	created.secret = true
	return []attribute{
		boolAttr(groupSojourn, "requireMfa", &b.RequireMFA).withDescription("Requires MFA for users of this client. Users who have no second factor are asked to enroll one."),
		boolAttr(groupSojourn, attributePasswordGrant, &b.PasswordGrant).
			withDescription("Allows the password grant, if `grantTypes` lists `password`. It is only for legacy applications, which then see users' passwords."),
		roleAttr(groupSojourn, &b.Role).withDescription("The client's own administrative role in its realm and the sub-realms. It applies only to a confidential client with the grant type `client_credentials`."),
		id, created,
	}
}

func decodeTime(raw json.RawMessage) (t time.Time, err error) {
	err = json.Unmarshal(raw, &t)
	return t.UTC(), err
}

// deriveStableID derives a UUID from an OAuth client ID. It serves as the permanent ID of a client
// that release 0.3.0 stored without one.
func deriveStableID(clientID string) string {
	if clientID == "" {
		return ""
	}
	return uuid.NewSHA1(uuid.NameSpaceURL, []byte("sojourn:client:"+clientID)).String()
}

// identityAttributes returns, by attribute name, the stable ID (a UUID) and the creation time to
// store for an OAuth client. They distinguish it from deleted clients with the same client ID. An
// existing client keeps its values. A new client may take requestedID from an export, but always
// gets a new creation time: importing a deleted client must not revive its tokens.
func (w ClientWrite) identityAttributes(requestedID json.RawMessage) (map[string]json.RawMessage, error) {
	if w.Previous != nil {
		stored, _ := newClientBuilder("").document(w.Previous).parse() // an invalid document has no stable ID or creation time
		attrs := stored.groups[groupSojourn]
		return map[string]json.RawMessage{attributeStableID: attrs[attributeStableID], attributeCreated: attrs[attributeCreated]}, nil
	}
	created, err := amjson.Marshal(w.Now.UTC())
	if err == nil && amjson.IsAbsent(requestedID) {
		requestedID, err = amjson.Marshal(w.NewID)
	}
	return map[string]json.RawMessage{attributeStableID: requestedID, attributeCreated: created}, err
}
