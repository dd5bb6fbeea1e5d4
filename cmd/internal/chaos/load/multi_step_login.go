package load

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"sojourn/cmd/internal/chaos/history"
	"sojourn/http/client"
	"sojourn/http/wire"
)

// travel takes one journey from its start to its session, each request at
// another member. rest is how long the client thinks between two steps, on
// average. A journey that is on its way when the load ends is left to
// FinishJourneys.
func (w *worker) travel(ctx context.Context, rest time.Duration) {
	w.load.mu.Lock()
	w.load.trips++
	t := &trip{route: routes()[w.random.IntN(len(routes()))], number: w.load.trips, begun: w.load.Now()}
	w.load.mu.Unlock()
	for ctx.Err() == nil && !t.over {
		w.advance(ctx, t)
		if !t.over {
			pause(ctx, rest/2+time.Duration(w.random.Int64N(int64(rest)+1)))
		}
	}
	if !t.over && t.at > 0 {
		w.load.mu.Lock()
		w.load.unfinished = append(w.load.unfinished, t)
		w.load.mu.Unlock()
	}
}

// advance answers the question that waits until it is answered, the answers are
// refused, or the load ends.
func (w *worker) advance(ctx context.Context, t *trip) {
	at, severed := t.at, 0
	for ctx.Err() == nil && !t.over && t.at == at {
		if w.load.Now()-t.begun > tripLife {
			t.over = true
			return
		}
		o := w.attempt(ctx, t)
		severed++
		if o != history.Refused && o != history.Cut {
			severed = 0
		}
		if o == history.Unavailable || o == history.Wrong || severed >= len(w.clients) {
			severed = 0
			w.breathe(ctx)
		}
	}
}

type outgoing struct {
	member int
	client *client.Client
	step   history.Step
	sent   *answers // nil for a start
}

type returned struct {
	outgoing
	reply wire.Reply
	shown string
}

// attempt sends the question's answers to a member, or to begin with sometimes
// two different ones to two members. The first that is acknowledged counts;
// then the other may still be under way.
func (w *worker) attempt(ctx context.Context, t *trip) history.Outcome {
	if t.asked == 0 {
		t.asked = w.load.Now()
	}
	first := len(t.sent) == 0
	out := []outgoing{w.outgoing(t)}
	if out[0].sent == nil && t.at > 0 {
		t.over = true
		return history.Unauthorized
	}
	if first && t.at > 0 && w.random.Float64() < w.load.cfg.Hedged {
		t.anew(w.random, w.load.cfg.Users, w.load.password)
		out = append(out, w.outgoing(t))
	}
	if len(out) == 1 {
		r := w.send(ctx, t, out[0])
		w.settle(ctx, t, r)
		return r.step.Outcome
	}
	answered := make(chan returned, len(out))
	for _, o := range out {
		w.late.Go(func() { answered <- w.send(ctx, t, o) })
	}
	var r returned
	for range out {
		r = <-answered
		w.settle(ctx, t, r)
		if r.step.Outcome == history.OK {
			break
		}
	}
	return r.step.Outcome
}

func (w *worker) outgoing(t *trip) outgoing {
	o := outgoing{member: w.turn(), step: history.Step{Journey: t.number, Number: t.at, Of: t.of}}
	o.client = w.clients[o.member]
	if t.at > 0 {
		if o.sent = t.choose(w.random, w.load.cfg.Users, w.load.password); o.sent != nil {
			o.step.Gave = w.load.fingerprint(o.sent.text)
		}
	}
	return o
}

// send makes one request of a trip. Like other requests it is not cut short when
// the load ends.
func (w *worker) send(ctx context.Context, t *trip, o outgoing) returned {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), w.load.cfg.StepTimeout)
	defer cancel()
	busy := &w.load.targets()[o.member].busy
	busy.Add(1)
	defer busy.Add(-1)
	r, full := w.load.send(ctx, t.tree, o)
	if full {
		w.stop(ErrFull)
	}
	return r
}

func (l *Load) send(ctx context.Context, tree string, o outgoing) (r returned, full bool) {
	r.outgoing = o
	var err error
	r.step.Member, r.step.Start = o.member, l.Now()
	if o.sent == nil {
		r.reply, err = o.client.Start(ctx, client.Journey{Realm: l.cfg.Realm, Tree: tree})
	} else {
		r.reply, err = o.client.Next(ctx, l.cfg.Realm, o.sent.step)
	}
	if err == nil {
		r.step.Reply, r.shown, err = l.shown(r.reply)
	}
	r.step.End, r.step.Outcome = l.Now(), outcome(err)
	if errors.Is(ctx.Err(), context.Canceled) { // a watcher's, when the load ends
		return r, false
	}
	return r, l.addStep(r.step, err)
}

// settle draws the consequences of an answer for the trip.
func (w *worker) settle(ctx context.Context, t *trip, r returned) {
	switch {
	case r.step.Outcome == history.Unauthorized && r.sent != nil:
		r.sent.refused = true
	case r.step.Outcome == history.Unauthorized:
		t.over = true
	case r.step.Outcome != history.OK:
	case r.step.Reply.Page == history.Session:
		t.over = true
		if r.sent != nil {
			w.arrive(ctx, t, r)
		}
	default:
		given := ""
		if r.sent != nil {
			given = r.sent.text
			w.load.mu.Lock()
			w.load.taken.post(r.outgoing)
			w.load.mu.Unlock()
		}
		t.take(r.reply, given, r.shown)
	}
}

// arrive posts the session that a journey ended in, for others to read and to
// end, and asks another member for it first.
func (w *worker) arrive(ctx context.Context, t *trip, r returned) {
	s := session{number: w.number(), token: r.reply.Success.TokenID, user: r.sent.text}
	if w.load.add(history.Op{
		Kind: history.Login, Member: r.step.Member, Session: s.number, Token: r.step.Reply.Shown, Start: t.asked, End: r.step.End,
	}, nil) {
		w.stop(ErrFull)
	}
	w.validate(ctx, s)
	w.load.mu.Lock()
	w.load.board.post(s)
	w.load.mu.Unlock()
}

// FinishJourneys takes all journeys to their ends that were on their way when the
// load ended. It belongs after Run, when all faults have healed; those that have
// no end when ctx ends stay as they are.
func (l *Load) FinishJourneys(ctx context.Context) error {
	l.mu.Lock()
	left := l.unfinished
	l.unfinished = nil
	l.mu.Unlock()
	next := make(chan *trip, len(left))
	for _, t := range left {
		next <- t
	}
	close(next)
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var group errgroup.Group
	for i := range finalReaders {
		w := l.worker(1<<20+i, stop)
		group.Go(func() error {
			defer w.close()
			for t := range next {
				for ctx.Err() == nil && !t.over {
					w.advance(ctx, t)
				}
			}
			return nil
		})
	}
	return group.Wait()
}

// errPage says that a reply is none that the trees of trips give.
var errPage = errors.New("the response is neither a page of the journey nor a session")

type route struct {
	tree string
	of   int // questions
}

// routes are the trees that journeys of several steps run. Both ask for a text
// again and again, fill in what was given before, and count the answers in the
// journey's state; the last page asks for name and password. One begins without
// a trace, the other is kept from its start on.
func routes() []route { return []route{{"chaos-steps", 5}, {"chaos-kept", 4}} }

// trip is a journey on its way. Its question is the one that waits, number at;
// 0 while it has not begun.
type trip struct {
	route
	number   int // of the journey
	at       int
	question wire.Step
	shown    string // what the question has filled in
	sent     []*answers
	begun    time.Duration
	asked    time.Duration // when the question was first answered, 0 before
	over     bool
}

// answers are what was sent for the question that waits.
type answers struct {
	step    wire.Step
	text    string // of the name, which tells them apart
	refused bool
}

// tripLife is when a client gives a journey up, which ends at the latest five
// minutes after its start whatever the cluster does.
const tripLife = 4 * time.Minute

// Answers to a question are sent again as they are after a failure, but for a
// share of the times, and up to a number of different ones.
const (
	anewShare = 0.1
	maxAnew   = 4
)

// choose says what to send next: as a rule the latest answers once more, whose
// fate is not known. nil when all were refused.
func (t *trip) choose(random *rand.Rand, users int, password wire.Password) *answers {
	open := slices.DeleteFunc(slices.Clone(t.sent), func(a *answers) bool { return a.refused })
	switch {
	case len(open) == 0 && len(t.sent) > 0:
		return nil
	case len(open) == 0, len(t.sent) < maxAnew && random.Float64() < anewShare:
		return t.anew(random, users, password)
	}
	return open[len(open)-1]
}

// anew makes answers that were not sent before: a text that depends on all that
// were taken, or the name of a user.
func (t *trip) anew(random *rand.Rand, users int, password wire.Password) *answers {
	text := user(random.IntN(users))
	if t.at < t.of {
		sum := sha256.Sum256(binary.BigEndian.AppendUint64([]byte(t.shown), random.Uint64()))
		text = hex.EncodeToString(sum[:8])
	}
	a := &answers{step: t.question, text: text}
	a.step.Callbacks = slices.Clone(t.question.Callbacks)
	for i := range a.step.Callbacks {
		cb := &a.step.Callbacks[i]
		cb.Input = slices.Clone(cb.Input)
		switch cb.Type {
		case "NameCallback":
			cb.Input[0].Value = text
		case "PasswordCallback":
			cb.Input[0].Value = string(password)
		}
	}
	t.sent = append(t.sent, a)
	return a
}

func (l *Load) shown(reply wire.Reply) (history.Reply, string, error) {
	if reply.Success != nil {
		if reply.Success.TokenID == "" {
			return history.Reply{}, "", errNoToken
		}
		return history.Reply{Page: history.Session, Shown: l.fingerprint(string(reply.Success.TokenID))}, "", nil
	}
	page := history.More
	switch {
	case reply.Step == nil, len(reply.Step.Callbacks) == 0, len(reply.Step.Callbacks[0].Input) == 0:
		return history.Reply{}, "", errPage
	case reply.Step.Stage == "last":
		page = history.Last
	case reply.Step.Stage != "more":
		return history.Reply{}, "", errPage
	}
	text, ok := reply.Step.Callbacks[0].Input[0].Value.(string)
	if !ok {
		return history.Reply{}, "", fmt.Errorf("%w: the name is %T", errPage, reply.Step.Callbacks[0].Input[0].Value)
	}
	return history.Reply{Page: page, Shown: l.fingerprint(text)}, text, nil
}

// take goes on to the next question. A reply that does not follow from what was
// sent ends the trip: the history has it.
func (t *trip) take(reply wire.Reply, given, shown string) {
	if reply.Step == nil {
		t.over = true
		return
	}
	t.at++
	t.question, t.shown, t.sent, t.asked = *reply.Step, shown, nil, 0
	last := reply.Step.Stage == "last"
	t.over = shown != given || last != (t.at == t.of)
}
