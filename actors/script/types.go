package script

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"sojourn/actors/callback"
)

// Program is a runnable script: its source code (Text) and the libraries that it may load.
type Program struct {
	// Name is the script's name, which appears in logs and is visible to the script.
	Name string
	Text string
	// Context is PingAM's name for the kind of script, such as an OpenID Connect claims script. It
	// is empty for the usual kind, a journey's decision script (DecisionContext).
	Context string `json:",omitempty"`
	// Next is true for one of PingAM's next-generation scripts (evaluator version 2.0), which gets
	// different global objects (bindings) than a legacy script.
	Next bool
	// Libraries maps the name of each library that the script can require to its source code.
	Libraries map[string]string
}

// Input holds all the data that a script can read when it starts.
type Input struct {
	Realm string
	// ScriptID is the ID of the script, which is part of its logger's name.
	ScriptID string
	// Shared, Transient and Secure are the three key-value maps in which a login's nodes pass data
	// to each other, as in PingAM. VisibleKeys lists the keys that the script may read; nil allows
	// all keys.
	Shared, Transient, Secure map[string]any
	VisibleKeys               []string
	// SentCallbacks are the callbacks that the script sent in the previous step, and Answers are
	// the values that the user submitted for them.
	SentCallbacks       []callback.Callback
	Answers             []callback.Answer
	Headers, Parameters map[string][]string
	Cookies             map[string]string
	// Session holds the properties of the user's existing session, or nil if there is no session.
	Session map[string]string
	// Locales are the user's preferred languages, most preferred first.
	Locales []string
	Journey JourneyInfo
	// NodeSettings is the configuration of a custom node from PingAM's Node Designer. It is nil for
	// other nodes.
	NodeSettings map[string]any
	// CookieName is the name of the session cookie.
	CookieName string
	// Resumed is true if the login has just resumed after being suspended. ResumeURI is the link
	// that resumes the login if the script suspends it.
	Resumed   bool
	ResumeURI string
	// IsConfigProvider is true for the script of a Configuration Provider node, which returns the
	// configuration for another node instead of an outcome.
	IsConfigProvider bool
	// IsDeviceMatch is true for the script of a Device Match node, to which PingAM gives different
	// global objects (bindings).
	IsDeviceMatch bool
	// Claims is the input for a script that computes a user's OpenID Connect claims, outside any
	// journey. It is nil for all other scripts.
	Claims *ClaimsInput
	// Profile is the user's profile from an external identity provider. It is set only for a script
	// that transforms such a profile, and that script must evaluate to an object.
	Profile *Profile
	// Now and Seed are the script's clock and random seed. A script that waits too long for I/O is
	// aborted and later run again from the start. Both values then stay the same, so that the
	// script behaves identically.
	Now  time.Time
	Seed [32]byte
}

// Profile is a user's profile from an identity provider, both as received (Raw) and in a
// provider-independent form (Normalized).
type Profile struct {
	Provider   string         `json:"provider"`
	Raw        map[string]any `json:"raw"`
	Normalized map[string]any `json:"normalized"`
}

// JourneyInfo describes the journey that contains a script. Resource is the type of object that the
// journey manages, such as managed/user. Inner means that the journey runs only as an inner
// journey, and MustRun means that it runs even if the user already has a session.
type JourneyInfo struct {
	Name     string `json:"name"`
	Resource string `json:"resource"`
	Inner    bool   `json:"inner"`
	MustRun  bool   `json:"mustRun"`
}

// ClaimsInput is the input of an OpenID Connect claims script, which computes the claims that a
// client receives about a user.
type ClaimsInput struct {
	// User is the name of the user whom the OpenID Connect claims describe. BaseClaims are the
	// claims that the OAuth client receives regardless of the script's result.
	User       string         `json:"user"`
	BaseClaims map[string]any `json:"told"`
	Scopes     []string       `json:"scopes"`
	Client     OAuthClient    `json:"client"`
	// RequestPath, Headers and Parameters describe the client's HTTP request, with secrets removed.
	RequestPath string              `json:"address"`
	Headers     map[string][]string `json:"headers"`
	Parameters  map[string][]string `json:"parameters"`
	// AccessToken is set only for an access token modification script, and holds the token's
	// claims. Such a script's result is the claims that it has set, with null for a removed claim.
	// User is empty if the token is for the client itself.
	AccessToken map[string]any `json:"accessToken,omitempty"`
}

// OAuthClient describes the client that receives the claims of a claims script.
type OAuthClient struct {
	ID           string   `json:"id"`
	GrantTypes   []string `json:"grants"`
	Scopes       []string `json:"scopes"`
	RedirectURIs []string `json:"redirects"`
	// Properties are the client's custom properties, each in the form "name=value".
	Properties []string `json:"properties"`
}

// Result is the output of a script. A decision script sets one of Suspend, Callbacks and Outcome. A
// configuration provider or profile script sets Config, and a claims script sets Claims.
type Result struct {
	Outcome string
	// Claims maps each claim name that a claims script returned to its JSON value.
	Claims map[string]json.RawMessage
	// Config is the JSON object that the script returned: a node's configuration from the script of
	// a Configuration Provider node, or a user profile from a script that transforms an identity
	// provider's profile.
	Config    json.RawMessage
	Callbacks []callback.Callback
	Suspend   *Suspend
	// Shared, Transient and Secure are the three key-value maps in which a login's nodes pass data
	// to each other, including the script's changes.
	Shared, Transient, Secure map[string]any
	// Header, Description and Stage describe the page that displays the callbacks.
	Header, Description, Stage string
	// ErrorMessage and LockoutMessage are the messages that the script has set for a failed login
	// and for a locked account. Like the session settings below them, they take effect only when
	// the login ends.
	ErrorMessage, LockoutMessage string
	Properties                   map[string]string // session properties; an empty value removes the property
	User, UniversalID            string
	MaxSession, MaxIdle          time.Duration
}

// Suspend is a script's request to pause the login until the user opens the resume link.
type Suspend struct {
	Message string
	For     time.Duration // how long the login stays suspended; zero selects the default
}

// Error is a failure caused by the script itself: it threw an exception, ended without an outcome,
// or exceeded a resource limit.
type Error struct {
	Script string
	Line   int // zero if the line is unknown
	Column int // zero if the column is unknown
	Text   string
}

func (e *Error) Error() string {
	if e.Line > 0 {
		return fmt.Sprintf("script %q, line %d: %s", e.Script, e.Line, e.Text)
	}
	return fmt.Sprintf("script %q: %s", e.Script, e.Text)
}

// ErrReplay means that a script was aborted to free its worker during a slow host call. The caller
// must run the script again, and the script then receives the recorded result of that call.
var ErrReplay = errors.New("the script is to be run again")

// Exception is an error that a Host returns to throw a Java exception in the script. Unlike other
// errors, the script can catch it.
type Exception struct { //nolint:errname // named after the Java exception that scripts see
	Class, Message string
	Code           int
}

func (e *Exception) Error() string { return e.Message }

// Host performs I/O on behalf of a script. An *Exception from a method is thrown in the script; any
// other error aborts the script.
type Host interface {
	// SendRequest sends an outbound HTTP request and returns the response.
	SendRequest(r Request) (Response, error)
	// LookupUser returns the user with the given name, or nil if there is no such user.
	LookupUser(name string) (*Identity, error)
	// SearchUser returns the user whose attribute has the given value, or nil unless exactly one
	// user matches.
	SearchUser(attribute, value string) (*Identity, error)
	// UpdateUser replaces the given attributes of a user and returns the updated user.
	UpdateUser(name string, attributes map[string][]string) (*Identity, error)
	// Env returns the value of an operator-configured variable, such as esv.mail.host, and whether
	// it is set. PingAM calls these environment secrets and variables (ESVs).
	Env(name string) (string, bool)
	// Secret returns the value of the secret with the given label.
	Secret(label string) (string, error)
	// SendEmail renders one of the realm's email templates and sends the result.
	SendEmail(m Mail) error
	// Log writes a message from the script to the server's log.
	Log(level, msg string)
}

// Request is an outbound HTTP request from a script or a node.
type Request struct {
	Method  string              `json:"method"`
	URL     string              `json:"url"`
	Headers map[string][]string `json:"headers"`
	Body    string              `json:"body"`
	// Certificate is an optional PEM client certificate and private key for mutual TLS. Only nodes
	// can set it, not scripts.
	Certificate string `json:"-"`
}

// Response is the response to an outbound HTTP request.
type Response struct {
	// ReceivedAt is the time at which the response arrived, in Unix milliseconds.
	ReceivedAt int64               `json:"at"`
	Status     int                 `json:"status"`
	Reason     string              `json:"reason"` // HTTP reason phrase, such as "Not Found"
	Headers    map[string][]string `json:"headers"`
	Body       string              `json:"body"`
}

// Identity is the view of a user that scripts receive.
type Identity struct {
	Name        string              `json:"name"`
	UniversalID string              `json:"universalId"`
	Attributes  map[string][]string `json:"attributes"`
}

// Mail is a script's request to send an email from a template. The template reads Values as
// {{object.NAME}}.
type Mail struct {
	Template, To string
	Locales      []string
	Values       map[string]any
}
