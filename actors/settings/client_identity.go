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
	id := text(ownConfig, attributeStableID, &d.StableID, "a UUID", uuid.Validate).
		does("identifies the client in its tokens. A new client gets this value or a random one, and it never changes")
	created := value(ownConfig, attributeCreated, "set by the server", &d.Created, readTime, func(time.Time) any { return nil }).
		does("when the client was added, never shown. Tokens from before that time are invalid")
	created.secret = true
	return []attribute{
		flag(ownConfig, "requireMfa", &d.RequireMFA).does("users need a login with two factors, and are led to enroll a second factor if they have none"),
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
