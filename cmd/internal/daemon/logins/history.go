package logins

import (
	"cmp"
	"io"
	"log/slog"
	"strings"
	"sync"
	"time"

	"sojourn/actors"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/cts/session"
	"sojourn/http/logbook"
)

// Config says what a Book keeps.
type Config struct {
	// Member is what this member is called.
	Member string
	// Folder is where its files lie, which is made if it is not there. Key encrypts them, nil for
	// not at all.
	Folder string
	Key    []byte
	// Most is how many logins that succeeded are kept, as many that failed, and as many that came to
	// no end, or never began. Keep is for how long.
	Most int
	Keep time.Duration
	// Low says that the disk has hardly any room: then the files give way to others.
	Low func() bool
	Now func() time.Time
	Log *slog.Logger

	full func(io.Writer) io.Writer // see folder
}

// Book is what this member has done for the latest logins. Those that succeeded push out none
// of the others, which are what people ask for.
//
// A login that goes on is in memory, and in a file of its own kind for the case that the member
// dies. Once it is over it comes to an archive.
type Book struct {
	config Config
	folder folder
	asking chan struct{} // has room for those who may read files

	mu    sync.Mutex
	open  map[string]*entry
	steps int // of those that are open
	// Strays came to no end: anybody can make as many as they like.
	succeeded, failed, strays archive
	tally                     logbook.Tally
	ended                     logbook.Counts // by journey, since the start
	lost                      int            // logins that came to no file

	changed []*entry // of open, since the journal was written

	wake    chan struct{} // has something when there is something to write
	stop    chan struct{}
	stopped sync.WaitGroup

	// For whoever writes, who holds writing. Number is that of the latest file. Journals are the
	// names of those that are not needed once there is another one; grown is how large the current
	// one was at first.
	writing         sync.Mutex
	journal         *output
	journals        []string
	number          int
	grown           int64
	tidied, gaveWay time.Time
	faulty          bool
}

const (
	// maxOpen bounds the logins in memory that go on. What this member does for one of more of
	// them later is told together with what it has done before.
	maxOpen = 10_000
	// stepsEach is how many steps there is room for in memory, for each login that it may have:
	// who answers again and again takes no more of it than others.
	stepsEach = 4
	// maxNodes bounds the nodes that are kept of one step.
	maxNodes = 100
	// maxJourneys bounds the series that metrics have.
	maxJourneys = 200
)

// Moved notes a step that was done.
func (b *Book) Moved(r actors.Report) {
	visits := r.Visits[:min(len(r.Visits), maxNodes)]
	s := logbook.Step{At: r.At, Member: b.config.Member, Outcome: logbook.Waits, Reason: kept(r.FailureText, maxReason), Nodes: make([]logbook.Node, len(visits))}
	device := from(&s, r.Request)
	for i := range visits {
		v := &visits[i]
		s.Nodes[i] = logbook.Node{
			At: r.Started.Add(v.After), Tree: v.Tree, ID: string(v.Node), Type: v.Type, Name: v.Name, Outcome: string(v.Outcome), Reason: kept(v.Found, maxReason),
		}
	}
	switch {
	case r.Done != nil && r.Done.Success:
		s.Outcome = logbook.Succeeded
	case r.Done != nil:
		s.Outcome = logbook.Failed
	case r.Suspended:
		s.Outcome = logbook.Suspended
	}
	l := logbook.Login{
		ID: r.Journey.String(), Realm: string(r.Realm), Tree: r.Tree, User: kept(r.User, maxName), Device: device, Began: r.Started, Expires: r.Expires,
	}
	if r.Rejected != "" {
		b.recordFailedAttempt(l, s, r.Rejected)
	}
	b.note(l, s)
}

// from notes where a request came from, and returns with what.
func from(s *logbook.Step, r *node.Request) (device string) {
	s.Request, s.Client = strings.Clone(r.TransactionID()), strings.Clone(r.ClientIP)
	if agents := r.Headers["User-Agent"]; len(agents) > 0 {
		device = session.DescribeDevice(agents[0])
	}
	return device
}

// Bounds of a text that is kept, in bytes: people paste all kinds of things into the field of a
// name, and a script may throw a text of any length.
const (
	maxName   = 128
	maxReason = 512
)

// kept is the beginning of a text, without the rest of the request that it came from.
func kept(text string, most int) string {
	if len(text) > most {
		text = strings.ToValidUTF8(text[:most], "")
	}
	return strings.Clone(text)
}

// note adds a step to a login.
func (b *Book) note(l logbook.Login, s logbook.Step) {
	b.mu.Lock()
	defer b.mu.Unlock()
	one := b.open[l.ID]
	if one == nil {
		one = &entry{Login: l}
	}
	one.User, one.Tree, one.Device, one.Expires = cmp.Or(l.User, one.User), cmp.Or(l.Tree, one.Tree), cmp.Or(l.Device, one.Device), later(l.Expires, one.Expires)
	one.Settle(s)
	switch {
	case one.Outcome.Ended():
		b.tally.Ended(&one.Login)
		if n, counts := one.Kind(logbook.ByJourney); counts {
			b.ended.Add(n)
		}
		b.archive(one, s)
	case one.Expires.IsZero():
		b.archive(one, s)
	default:
		b.steps -= len(one.steps)
		one.add(s)
		b.steps += len(one.steps)
		b.open[l.ID] = one
		if !one.changed {
			one.changed, b.changed = true, append(b.changed, one)
		}
		for _, other := range b.open { // whichever comes first
			if len(b.open) <= b.mostOpen() && b.steps <= stepsEach*b.mostOpen() {
				break
			}
			b.archive(other)
		}
	}
	select {
	case b.wake <- struct{}{}:
	default:
	}
}

func (b *Book) mostOpen() int { return min(b.config.Most, maxOpen) }

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// archive puts a login aside with which this member has no more to do, as far as can be said, after
// these last steps.
func (b *Book) archive(one *entry, last ...logbook.Step) {
	delete(b.open, one.ID)
	b.steps -= len(one.steps)
	on := &b.failed
	switch {
	case one.Outcome == logbook.Succeeded:
		on = &b.succeeded
	case one.Outcome != logbook.Failed:
		on = &b.strays
	}
	l := one.whole(b.config.Member)
	l.Steps = append(l.Steps, last...)
	b.lost += on.put(l)
}

func (b *Book) archives() []*archive { return []*archive{&b.failed, &b.succeeded, &b.strays} }

// Figures say how the last hour was, in a realm and those below it.
func (b *Book) Figures(within string) logbook.Figures {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := b.config.Now()
	f := b.tally.Figures(now, within)
	for _, one := range b.open {
		if l := one.At(now); l.Outcome == logbook.Waits && (logbook.Query{Within: within}).Matches(&l) {
			f.Waiting++
		}
	}
	return f
}

// Journeys are those that have ended here since the start, the one that failed most first. The first
// maxJourneys are told apart: the rest are logbook.Other.
func (b *Book) Journeys() []logbook.Count {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.ended.List(maxJourneys + 1)
}

// Refused notes a request that moved no journey on.
func (b *Book) Refused(l logbook.Login, r *node.Request, err error) {
	s := logbook.Step{At: b.config.Now(), Member: b.config.Member, Outcome: logbook.Refused, Reason: kept(plain(err), maxReason), Nodes: []logbook.Node{}}
	l.Device = from(&s, r)
	if l.ID == "" {
		l.ID = s.Request
	}
	if l.Began.IsZero() {
		l.Began = s.At
	}
	b.note(l, s)
}

func idOf(id journey.ID) string {
	if id == (journey.ID{}) {
		return ""
	}
	return id.String()
}
