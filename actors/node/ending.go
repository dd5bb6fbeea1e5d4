package node

import (
	"maps"
	"slices"
	"time"

	"sojourn/internal/octets"
	"sojourn/internal/users/identity"
)

// Ending gathers what nodes say about the end of the journey. It is part of
// the journey's state, and inner trees write to the same one. Its maps and
// lists are replaced, never changed in place: an Ending that was copied stays
// as it was.
type Ending struct {
	// Properties go into the session; an empty value removes one.
	Properties map[string]string `json:"properties,omitempty"`
	// MaxSession and MaxIdle override tree and realm; the last node wins.
	MaxSession time.Duration `json:"maxSession,omitempty"`
	MaxIdle    time.Duration `json:"maxIdle,omitempty"`
	// MaxDuration, when set, is the journey's own time limit from its start.
	MaxDuration time.Duration `json:"maxDuration,omitempty"`
	// SuccessDetails and FailureDetails are merged into the final answer;
	// SuccessProperties name session properties to merge, key to property.
	SuccessDetails    map[string]string `json:"successDetails,omitempty"`
	SuccessProperties map[string]string `json:"successProperties,omitempty"`
	FailureDetails    map[string]string `json:"failureDetails,omitempty"`
	FailureMessage    string            `json:"failureMessage,omitempty"`
	// ErrorDetails and ErrorMessage do the same when an error ends the journey.
	ErrorDetails map[string]string `json:"errorDetails,omitempty"`
	ErrorMessage string            `json:"errorMessage,omitempty"`
	// Cookies are set by the next reply that is not a failure, Persist are the
	// persistent ones that a success makes.
	Cookies []Cookie  `json:"cookies,omitempty"`
	Persist []Persist `json:"persist,omitempty"`
	// ClearRetries are the nodes whose counters on the user a success resets.
	ClearRetries []string `json:"clearRetries,omitempty"`
	// UniversalID and User name whom a node identified.
	User        string `json:"user,omitempty"`
	UniversalID string `json:"universalId,omitempty"`
	// NodeTypes are the names added to AM's NodeType session property.
	NodeTypes []string `json:"nodeTypes,omitempty"`
}

// SetProperty notes a session property; an empty value removes it.
func (e *Ending) SetProperty(name, value string) {
	e.Properties = Merged(e.Properties, map[string]string{name: value})
}

// ClearRetry notes that success resets the counter of a node.
func (e *Ending) ClearRetry(id string) {
	if !slices.Contains(e.ClearRetries, id) {
		e.ClearRetries = append(slices.Clone(e.ClearRetries), id)
	}
}

// AddNodeType adds a name to NodeTypes, once: a tree may come round again.
func (e *Ending) AddNodeType(name string) {
	if !slices.Contains(e.NodeTypes, name) {
		e.NodeTypes = append(slices.Clone(e.NodeTypes), name)
	}
}

// Merged is a new map with the entries of both; those of over win.
func Merged(under, over map[string]string) map[string]string {
	if len(under)+len(over) == 0 {
		return nil
	}
	all := make(map[string]string, len(under)+len(over))
	maps.Copy(all, under)
	maps.Copy(all, over)
	return all
}

// SealCookie makes the text of a persistent cookie, which is another one each time.
type SealCookie struct {
	ID     [16]byte // random
	Cookie PersistentCookie
}

// Settle says what came of the transaction that a journey is to authorise, and reports
// whether that counts: it does not when the transaction was over before.
type Settle struct {
	Transaction [16]byte // the key that it is kept under
	Approved    bool
	// By is who approves it.
	By identity.Identity
	// Properties are those that the journey set for a session.
	Properties map[string]string
}

func (SealCookie) nothing() (n SealedText) { return n }
func (Settle) nothing() (n bool)           { return n }

// PassEnding writes or reads what nodes have left for the end of a journey.
func PassEnding(f *octets.Codec, e *Ending) {
	some := e.MaxSession != 0 || e.MaxIdle != 0 || e.MaxDuration != 0 ||
		e.FailureMessage != "" || e.ErrorMessage != "" || e.User != "" || e.UniversalID != "" ||
		len(e.Properties)+len(e.SuccessDetails)+len(e.SuccessProperties)+len(e.FailureDetails)+len(e.ErrorDetails)+
			len(e.Cookies)+len(e.Persist)+len(e.ClearRetries)+len(e.NodeTypes) > 0
	if f.Serialize(&some); !some { // as for most
		return
	}
	f.Serialize(&e.Properties, &e.MaxSession, &e.MaxIdle, &e.MaxDuration,
		&e.SuccessDetails, &e.SuccessProperties, &e.FailureDetails, &e.ErrorDetails,
		&e.FailureMessage, &e.ErrorMessage, &e.User, &e.UniversalID)
	octets.SerializeList(f, &e.Cookies, PassCookie)
	octets.SerializeList(f, &e.Persist, func(f *octets.Codec, p *Persist) {
		ends := !p.Ends.IsZero()
		if f.Serialize(&p.Name, &p.Key, &p.Idle, &p.Max, &ends); ends {
			f.Serialize(&p.Ends)
		}
		f.Serialize(&p.Secure, &p.HTTPOnly)
	})
	f.Serialize(&e.ClearRetries, &e.NodeTypes)
}
