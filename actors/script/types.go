package script

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"sojourn/actors/callback"
)

// Program is a script with what it may require.
type Program struct {
	// Name is what logs and the script itself call it.
	Name string
	Text string
	// Context is what AM calls its kind, where that is not that of most scripts of journeys.
	Context string `json:",omitempty"`
	// Next says that it is of the second generation, which has other bindings.
	Next bool
	// Libraries are the texts of scripts that it can require, by name.
	Libraries map[string]string
}

// World is what a script finds when it begins.
type World struct {
	Realm string
	// Script is its id, which loggers are named after.
	Script string
	// Shared, Transient and Secure are the journey's state; Inputs the keys of it that the
	// script may see, nil for all.
	Shared, Transient, Secure map[string]any
	Inputs                    []string
	// Asked are the callbacks that the script has sent, Answers what came back.
	Asked               []callback.Callback
	Answers             []callback.Answer
	Headers, Parameters map[string][]string
	Cookies             map[string]string
	// Session are the properties of the visitor's session, nil without one.
	Session map[string]string
	// Locales are the visitor's languages, best first.
	Locales []string
	Journey Journey
	// Settings are those of a node that was made with the Node Designer, nil for others.
	Settings map[string]any
	// Cookie is the name of the session cookie.
	Cookie string
	// Resumed says that a suspended journey has come back, ResumeURI how the next one does.
	Resumed   bool
	ResumeURI string
	// Configures says that the script has no outcome, but the configuration of a node.
	Configures bool
	// Device says that the script judges a device: AM gives such scripts other bindings.
	Device bool
	// Claims is what a script finds that makes claims, nil for others: it has no journey.
	Claims *Claims
	// Profile is what a script finds that says what it means, nil for others. It ends with an object.
	Profile *Profile
	// Now and Seed are the same each time that a script is run again.
	Now  time.Time
	Seed [32]byte
}

// Profile is what an identity provider has said of somebody: as it came, and in the form that all have.
type Profile struct {
	Provider   string         `json:"provider"`
	Raw        map[string]any `json:"raw"`
	Normalized map[string]any `json:"normalized"`
}

// Journey is the tree that a script stands in: its name, the kind of object that it is about, such
// as managed/user, and whether it runs inside others alone, and also for who is signed in.
type Journey struct {
	Name     string `json:"name"`
	Resource string `json:"resource"`
	Inner    bool   `json:"inner"`
	MustRun  bool   `json:"mustRun"`
}

// Claims are asked of a script: what an application is told of a user.
type Claims struct {
	// User is the name of whom they are about, and Told what the application is told of them
	// whatever the script says.
	User   string         `json:"user"`
	Told   map[string]any `json:"told"`
	Scopes []string       `json:"scopes"`
	Client Application    `json:"client"`
	// Address is the path of the request, Headers and Parameters what it has beside secrets.
	Address    string              `json:"address"`
	Headers    map[string][]string `json:"headers"`
	Parameters map[string][]string `json:"parameters"`
}

// Application is who is told claims.
type Application struct {
	ID        string   `json:"id"`
	Grants    []string `json:"grants"`
	Scopes    []string `json:"scopes"`
	Redirects []string `json:"redirects"`
	// Properties are what the operator has noted for scripts, as "name=value".
	Properties []string `json:"properties"`
}

// Result is what came of a script: it suspends, or asks, or else has an outcome. One that
// Configures has a Config alone, and one that makes claims those.
type Result struct {
	Outcome string
	// Claims are values in JSON by their names.
	Claims map[string]json.RawMessage
	// Config is a configuration, an object in JSON, of a script that Configures; and what one
	// has made of a Profile.
	Config    json.RawMessage
	Callbacks []callback.Callback
	Suspend   *Suspend
	// State as the script has left it.
	Shared, Transient, Secure map[string]any
	// Texts beside callbacks.
	Header, Description, Stage string
	// What the end of the journey will carry.
	ErrorMessage, LockoutMessage string
	Properties                   map[string]string // empty values remove one
	User, UniversalID            string
	MaxSession, MaxIdle          time.Duration
}

// Suspend is a wish to go on when somebody comes back.
type Suspend struct {
	Message string
	For     time.Duration // zero: as long as usual
}

// Error is a script's own fault: it threw, ended without an outcome, or took more than it
// may.
type Error struct {
	Script string
	Line   int // zero when it is not known
	Column int // zero when it is not known
	Text   string
}

func (e *Error) Error() string {
	if e.Line > 0 {
		return fmt.Sprintf("script %q, line %d: %s", e.Script, e.Line, e.Text)
	}
	return fmt.Sprintf("script %q: %s", e.Script, e.Text)
}

// ErrAgain is a script that was ended because a call of it took long. Run again, it finds what
// the call has brought.
var ErrAgain = errors.New("the script is to be run again")

// Thrown is an error of a Host that a script may catch, as Java's exceptions are.
type Thrown struct { //nolint:errname // what scripts call an exception
	Class, Message string
	Code           int
}

func (e *Thrown) Error() string { return e.Message }

// Host does for a script what it cannot do itself.
type Host interface {
	// HTTP asks another server. An error is thrown in the script.
	HTTP(r Request) (Response, error)
	// Identity finds a user, nil when there is none.
	Identity(name string) (*Identity, error)
	// Search finds the one user who has a value under an attribute, nil when there is none.
	Search(attribute, value string) (*Identity, error)
	// Change replaces attributes of a user and returns what is stored then.
	Change(name string, attributes map[string][]string) (*Identity, error)
	// Env is a variable of the environment as scripts name them, such as esv.mail.host.
	Env(name string) (string, bool)
	// Secret is the text of a secret by its label.
	Secret(label string) (string, error)
	// Mail has a mail made of a template of the realm and sent.
	Mail(m Mail) error
	// Log tells the operator.
	Log(level, text string)
}

// Request is one to another server.
type Request struct {
	Method  string              `json:"method"`
	URL     string              `json:"url"`
	Headers map[string][]string `json:"headers"`
	Body    string              `json:"body"`
	// Certificate, with its key, both PEM, is shown to the server; empty for none. Scripts have
	// none.
	Certificate string `json:"-"`
}

// Response answers a Request.
type Response struct {
	// At is when it came, in milliseconds since 1970.
	At      int64               `json:"at"`
	Status  int                 `json:"status"`
	Reason  string              `json:"reason"` // Status in words
	Headers map[string][]string `json:"headers"`
	Body    string              `json:"body"`
}

// Identity is a user as scripts see one.
type Identity struct {
	Name        string              `json:"name"`
	UniversalID string              `json:"universalId"`
	Attributes  map[string][]string `json:"attributes"`
}

// Mail is one to a user. Values are what its template calls "object".
type Mail struct {
	Template, To string
	Locales      []string
	Values       map[string]any
}
