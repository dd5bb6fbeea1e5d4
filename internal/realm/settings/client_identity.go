package settings

import (
	"encoding/json"
	"time"

	"github.com/google/uuid"

	"sojourn/internal/amjson"
)

// ownConfig is the group of Sojourn's own attributes in AM's documents for clients and providers.
const ownConfig = "sojournConfig"

// Attributes that distinguish a client from earlier clients with the same name.
const (
	attributeStableID = "stableId"
	attributeCreated  = "created"
)

func ownClientAttributes(d *clientDraft) []attribute {
	id := text(ownConfig, attributeStableID, &d.StableID, "UUID", uuid.Validate).
		does("Identifies the client in its tokens. A new client gets the value that you specify, or a random one. The value never changes afterward.")
	created := value(ownConfig, attributeCreated, "set by the server", &d.Created, readTime, func(time.Time) any { return nil }).
		does("The time at which the client was created. Tokens issued before that time are invalid. The API never returns this value.")
	created.secret = true
	return []attribute{
		flag(ownConfig, "requireMfa", &d.RequireMFA).does("Requires MFA for users of this client. Users who have no second factor are asked to enroll one."),
		id, created,
	}
}

func readTime(raw json.RawMessage) (t time.Time, err error) {
	err = json.Unmarshal(raw, &t)
	return t.UTC(), err
}

// derivedClientID returns the stable ID of a client that release 0.3.0 stored without one.
func derivedClientID(name string) string {
	if name == "" {
		return ""
	}
	return uuid.NewSHA1(uuid.NameSpaceURL, []byte("sojourn:client:"+name)).String()
}

// identity returns the stable ID and the creation time to store, by attribute name. An existing client
// keeps what it has. A new client accepts the ID of an export, but never its creation time: importing a
// removed client must not revive its tokens.
func (w ClientWrite) identity(givenID json.RawMessage) (map[string]json.RawMessage, error) {
	if w.Before != nil {
		stored, _ := newClientDraft("").document(w.Before).contents() // an invalid document has neither
		own := stored.groups[ownConfig]
		return map[string]json.RawMessage{attributeStableID: own[attributeStableID], attributeCreated: own[attributeCreated]}, nil
	}
	created, err := amjson.Marshal(w.Now.UTC())
	if err == nil && amjson.Absent(givenID) {
		givenID, err = amjson.Marshal(w.NewID)
	}
	return map[string]json.RawMessage{attributeStableID: givenID, attributeCreated: created}, err
}
