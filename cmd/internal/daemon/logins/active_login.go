package logins

import (
	"errors"
	"slices"
	"time"

	"sojourn/http/logbook"
	"sojourn/internal/octets"
)

// entry is a login that goes on. Its steps are packed: those of ten thousand logins would otherwise be
// hundreds of thousands of values that the garbage collector looks at again and again, which costs a
// busy member a tenth of its time.
type entry struct {
	logbook.Login // without steps

	steps   [][]byte
	changed bool // since the journal was written
}

// maxSteps bounds the steps that are kept of one login: of more the first and the last.
const maxSteps = 64

var errPacked = errors.New("invalid login history step")

// add keeps a further step.
func (e *entry) add(s logbook.Step) {
	if len(e.steps) == maxSteps {
		e.steps = slices.Delete(e.steps, maxSteps/2, maxSteps/2+1)
	}
	f := octets.NewEncoder(make([]byte, 0, 64+96*len(s.Nodes)), errPacked)
	passStep(&f, &s)
	packed := f.Bytes() // every value can be written
	e.steps = append(e.steps, packed)
}

// copied is the entry as it is now: steps are added in place.
func (e *entry) copied() entry { return entry{Login: e.Login, steps: slices.Clone(e.steps)} }

// whole is the login with its steps, as told by the member of that name.
func (e *entry) whole(member string) *logbook.Login {
	l := e.Login
	l.Steps = make([]logbook.Step, len(e.steps), len(e.steps)+1)
	for i, packed := range e.steps {
		f := octets.NewDecoder(packed, errPacked)
		f.ShareStrings()
		l.Steps[i].Member = member
		passStep(&f, &l.Steps[i])
	}
	return &l
}

func passStep(f *octets.Codec, s *logbook.Step) {
	passTime(f, &s.At)
	f.Serialize(&s.Request, &s.Client, (*string)(&s.Outcome), &s.Reason)
	nodes := len(s.Nodes)
	if f.Serialize(&nodes); !f.IsEncoding() {
		s.Nodes = make([]logbook.Node, nodes)
	}
	for i := range s.Nodes {
		n := &s.Nodes[i]
		passTime(f, &n.At)
		f.Serialize(&n.Tree, &n.ID, &n.Type, &n.Name, &n.Outcome, &n.Reason)
	}
}

func passTime(f *octets.Codec, t *time.Time) {
	nanos := t.UnixNano()
	if f.Serialize(&nanos); !f.IsEncoding() {
		*t = time.Unix(0, nanos)
	}
}
