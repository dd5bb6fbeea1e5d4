package node

import (
	"maps"
	"slices"
	"time"

	"sojourn/internal/codec"
	"sojourn/internal/users/identity"
)

// Ending collects the settings that nodes make for the end of a login, such as session properties
// and cookies. It is part of the login's state and is shared with inner trees. Its maps and slices
// are copy-on-write, so a copy of an Ending never changes.
type Ending struct {
	// Properties are set on the new session. An empty value removes the property.
	Properties map[string]string `json:"properties,omitempty"`
	// MaxSession and MaxIdle override the session lifetime and idle timeout of the tree and the
	// realm. The last node to set them wins.
	MaxSession time.Duration `json:"maxSession,omitempty"`
	MaxIdle    time.Duration `json:"maxIdle,omitempty"`
	// MaxDuration, if set, overrides the login's timeout, which counts from the start of the login.
	MaxDuration time.Duration `json:"maxDuration,omitempty"`
	// SuccessDetails and FailureDetails are extra keys and values for the final response of a
	// successful or a failed login. SuccessProperties adds session properties to the success
	// response: it maps each response key to a property's name.
	SuccessDetails    map[string]string `json:"successDetails,omitempty"`
	SuccessProperties map[string]string `json:"successProperties,omitempty"`
	FailureDetails    map[string]string `json:"failureDetails,omitempty"`
	FailureMessage    string            `json:"failureMessage,omitempty"`
	// ErrorDetails and ErrorMessage are added to the final response if an error ends the login.
	ErrorDetails map[string]string `json:"errorDetails,omitempty"`
	ErrorMessage string            `json:"errorMessage,omitempty"`
	// Cookies lists the cookies that nodes want to set in the browser. They are sent with the
	// login's next HTTP response, unless that response reports a failure. Persist lists the
	// remember-me cookies to issue if the login succeeds.
	Cookies []Cookie               `json:"cookies,omitempty"`
	Persist []PersistentCookieSpec `json:"persist,omitempty"`
	// ClearRetries lists the IDs of the nodes that count failed attempts in the user's account. If
	// the login succeeds, their counts are reset.
	ClearRetries []string `json:"clearRetries,omitempty"`
	// User is the username of the user whom a node has identified. UniversalID is PingAM's
	// cross-realm ID for that user, an LDAP DN.
	User        string `json:"user,omitempty"`
	UniversalID string `json:"universalId,omitempty"`
	// NodeTypes becomes the session property NodeType, which shows, as in PingAM, which kinds of
	// node took part in the login. Only some nodes add a name, such as "AuthenticatorPush".
	NodeTypes []string `json:"nodeTypes,omitempty"`
}

// LDAPDecisionType is the type of the node that checks a password in an LDAP directory of its own.
const LDAPDecisionType = "LdapDecisionNode"

// AnonymousNodeType is the entry of Ending.NodeTypes for a login that was mapped to a guest account.
const AnonymousNodeType = "Anonymous"

// SetProperty sets a property of the session that the login will create. An empty value removes the
// property.
func (e *Ending) SetProperty(name, value string) {
	e.Properties = MergeMaps(e.Properties, map[string]string{name: value})
}

// ResetRetriesOnSuccess arranges for the given node's retry counter to be reset if the login
// succeeds.
func (e *Ending) ResetRetriesOnSuccess(nodeID string) {
	if !slices.Contains(e.ClearRetries, nodeID) {
		e.ClearRetries = append(slices.Clone(e.ClearRetries), nodeID)
	}
}

// AddNodeType adds a name to NodeTypes. It ignores duplicates, because a login can pass the same
// node repeatedly.
func (e *Ending) AddNodeType(name string) {
	if !slices.Contains(e.NodeTypes, name) {
		e.NodeTypes = append(slices.Clone(e.NodeTypes), name)
	}
}

// MergeMaps returns a new map with the entries of base and overrides, or nil if both are empty.
func MergeMaps(base, overrides map[string]string) map[string]string {
	if len(base)+len(overrides) == 0 {
		return nil
	}
	merged := make(map[string]string, len(base)+len(overrides))
	maps.Copy(merged, base)
	maps.Copy(merged, overrides)
	return merged
}

// SealCookie is the effect that encrypts a remember-me cookie. It returns a different value each
// time.
type SealCookie struct {
	ID     [16]byte // a random value that makes the cookie unique
	Cookie PersistentCookie
}

// SettleTransaction is the effect that approves or denies the transaction that a login was started
// to authorize. Its result is false if the transaction had already ended.
type SettleTransaction struct {
	Transaction [16]byte // the transaction's key in the store
	Approved    bool
	// By is the user who approves the transaction. A transaction is a single operation, such as a
	// payment, that a user must approve by completing a login.
	By identity.Identity
	// Properties holds the session properties that the login's nodes have set.
	Properties map[string]string
}

func (SealCookie) zeroResult() (zero EncryptedCookie) { return zero }
func (SettleTransaction) zeroResult() (zero bool)     { return zero }

// SerializeEnding encodes or decodes an Ending, the settings that nodes have made for a login's
// final response and new session. It uses the binary format of the login state.
func SerializeEnding(c *codec.Codec, e *Ending) {
	nonEmpty := e.MaxSession != 0 || e.MaxIdle != 0 || e.MaxDuration != 0 ||
		e.FailureMessage != "" || e.ErrorMessage != "" || e.User != "" || e.UniversalID != "" ||
		len(e.Properties)+len(e.SuccessDetails)+len(e.SuccessProperties)+len(e.FailureDetails)+len(e.ErrorDetails)+
			len(e.Cookies)+len(e.Persist)+len(e.ClearRetries)+len(e.NodeTypes) > 0
	if c.Serialize(&nonEmpty); !nonEmpty { // most logins have an empty Ending, which is encoded as a single flag
		return
	}
	c.Serialize(&e.Properties, &e.MaxSession, &e.MaxIdle, &e.MaxDuration,
		&e.SuccessDetails, &e.SuccessProperties, &e.FailureDetails, &e.ErrorDetails,
		&e.FailureMessage, &e.ErrorMessage, &e.User, &e.UniversalID)
	codec.SerializeList(c, &e.Cookies, SerializeCookie)
	codec.SerializeList(c, &e.Persist, func(c *codec.Codec, p *PersistentCookieSpec) {
		hasExpiry := !p.Ends.IsZero()
		if c.Serialize(&p.Name, &p.Key, &p.Idle, &p.Max, &hasExpiry); hasExpiry {
			c.Serialize(&p.Ends)
		}
		c.Serialize(&p.Secure, &p.HTTPOnly)
	})
	c.Serialize(&e.ClearRetries, &e.NodeTypes)
}
