package realm

import (
	"encoding/json"
	"errors"
	"fmt"
)

// State says whether a realm is complete. A realm that is not admits no logins.
type State string

// The states of a realm, as its KindRealm document stores them.
const (
	Complete  State = ""
	Restoring State = "restoring" // a restore is filling the realm, or was interrupted
	Deleting  State = "deleting"  // a job is emptying the realm, which accepts no new data
)

// ErrGone means that a write would store data in a realm that does not exist or is being deleted.
var ErrGone = errors.New("the realm does not exist, or is being deleted")

const stateField = "sojournState"

// StateOf returns the state of the realm that the KindRealm document d declares.
func StateOf(d Document) State {
	var body struct {
		State State `json:"sojournState"`
	}
	_ = json.Unmarshal(d.Body, &body) // an invalid document has no state
	return body.State
}

// WithState returns the KindRealm document d for an incomplete realm, which PingAM's clients see as
// inactive.
func WithState(d Document, state State) (Document, error) {
	var fields map[string]any
	if err := json.Unmarshal(d.Body, &fields); err != nil || fields == nil {
		return d, fmt.Errorf("the document of realm %s is not a JSON object", d.ID)
	}
	fields["active"] = false
	fields[stateField] = state
	body, err := json.Marshal(fields)
	d.Body = body
	return d, err
}
