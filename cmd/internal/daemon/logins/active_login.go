package logins

import (
	"errors"
	"slices"
	"time"

	"sojourn/http/logbook"
	"sojourn/internal/codec"
)

// activeLogin is a login in progress. Its steps are stored as encoded bytes to reduce garbage
// collection work. As structs, the steps of 10,000 logins would be hundreds of thousands of values
// to scan, which costs a busy member a tenth of its CPU time.
type activeLogin struct {
	logbook.Login // Login.Steps is unused; the encoded steps are in the next field

	steps [][]byte
	dirty bool // changed since the last journal write
}

// maxSteps limits the recorded steps of one login. A longer login retains its first and last steps.
const maxSteps = 64

var errInvalidStep = errors.New("invalid login history step")

// appendStep encodes and appends a step. If the login already has maxSteps steps, the middle step
// is dropped.
func (e *activeLogin) appendStep(s logbook.Step) {
	if len(e.steps) == maxSteps {
		e.steps = slices.Delete(e.steps, maxSteps/2, maxSteps/2+1)
	}
	c := codec.NewEncoder(make([]byte, 0, 64+96*len(s.Nodes)), errInvalidStep)
	serializeStep(&c, &s)
	encoded := c.Bytes() // encoding a step cannot fail
	e.steps = append(e.steps, encoded)
}

// clone returns a snapshot of the login that later calls of appendStep do not modify.
func (e *activeLogin) clone() activeLogin {
	return activeLogin{Login: e.Login, steps: slices.Clone(e.steps)}
}

// toLogin returns the login with its steps decoded, each attributed to the member memberName.
func (e *activeLogin) toLogin(memberName string) *logbook.Login {
	l := e.Login
	l.Steps = make([]logbook.Step, len(e.steps), len(e.steps)+1)
	for i, encoded := range e.steps {
		c := codec.NewDecoder(encoded, errInvalidStep)
		c.ShareStrings()
		l.Steps[i].Member = memberName
		serializeStep(&c, &l.Steps[i])
	}
	return &l
}

// serializeStep encodes or decodes a login step, depending on the direction of c. The step's member
// name is not included.
func serializeStep(c *codec.Codec, s *logbook.Step) {
	serializeTime(c, &s.At)
	c.Serialize(&s.Request, &s.Client, (*string)(&s.Outcome), &s.Reason)
	nodes := len(s.Nodes)
	if c.Serialize(&nodes); !c.IsEncoding() {
		s.Nodes = make([]logbook.Node, nodes)
	}
	for i := range s.Nodes {
		n := &s.Nodes[i]
		serializeTime(c, &n.At)
		c.Serialize(&n.Tree, &n.ID, &n.Type, &n.Name, &n.Outcome, &n.Reason)
	}
}

// serializeTime encodes or decodes t as Unix nanoseconds, depending on the direction of c.
func serializeTime(c *codec.Codec, t *time.Time) {
	nanos := t.UnixNano()
	if c.Serialize(&nanos); !c.IsEncoding() {
		*t = time.Unix(0, nanos)
	}
}
