package replica

import (
	"context"
	"errors"
	"slices"
	"time"

	"sojourn/actors/internal/record"
	"sojourn/actors/internal/register"
	"sojourn/actors/internal/shutdown"
	"sojourn/actors/journey"
	"sojourn/cluster/placement"
)

// proposal is a record on its way to the members that its sets name. Its
// writer leads the journey.
type proposal struct {
	id     journey.ID
	record *register.Record
	// repairs says that no step follows soon, with which the record would come to
	// who has missed it.
	repairs bool
	// steady says that the journey keeps its members: those that no majority needs are
	// told a moment later. It is written by itself.
	steady bool
}

// batch is what one member is sent of several proposals: which, in order.
type batch struct {
	to    placement.MemberID
	which []int
}

type batchResult struct {
	batch
	accepted []record.Accepted // nil when there was no answer
}

// maxResent bounds the batches of repair that are sent again at a time.
const maxResent = 32

// maxParcel is about how many bytes of records one message carries.
const maxParcel = 256 << 10

// stragglerTime is how long a record is still on its way to the other replicas
// after a majority has it.
const stragglerTime = 5 * time.Second

// write has records accepted, each by a majority of its replicas: first here,
// then by the others, which are asked all at once and in few messages, or as
// proposal.steady says. The error of each is nil once it is committed; a
// *record.FencedError when another member leads the journey; journey.ErrGone
// when that is over for good; record.ErrCutOff when too few replicas answer,
// and table.ErrFull when they have no room. After any error the record may be
// committed all the same.
func (rs *Replicas) write(ctx context.Context, list ...proposal) []error {
	errs := make([]error, len(list))
	rounds := make([]register.Round, len(list))
	raw := make([][]byte, len(list))
	open := 0
	now := rs.config.Now()
	for i, p := range list {
		raw[i] = p.record.Encode()
		rounds[i] = register.NewRound(p.record, rs.dead)
		if errs[i] = refusal(rs.accept(p.id, p.record, raw[i], false, now)); errs[i] == nil {
			rounds[i].Heard(rs.config.Self, register.Accepted{OK: true})
			open += rs.conclude(p, &rounds[i], &errs[i])
		}
	}
	parcels := rs.pack(list, raw, errs)
	receipts := make(chan batchResult, len(parcels))
	done, prompt := func(got batchResult) { receipts <- got }, parcels
	if open > 0 && list[0].steady {
		prompt = rs.gathering.prompt(parcels, list[0], raw[0], done) //nolint:contextcheck // as below
	}
	rs.send(prompt, list, raw, done) //nolint:contextcheck // stragglers get it after the request
	for heard := 0; open > 0 && heard < len(parcels); {
		select {
		case got := <-receipts:
			heard++
			for k, i := range got.which {
				if errs[i] == errOpen { //nolint:errorlint // a mark, never wrapped
					note(&rounds[i], got, k, &errs[i])
					open += rs.conclude(list[i], &rounds[i], &errs[i]) - 1
				}
			}
			if open > 0 && len(prompt) < len(parcels) {
				rs.gathering.send() //nolint:contextcheck // another one has to be asked, for other requests too
			}
		case <-ctx.Done():
			open = 0
		}
	}
	for i := range errs {
		if errs[i] == errOpen { //nolint:errorlint // a mark, never wrapped
			errs[i] = record.ErrCutOff
		}
	}
	return errs
}

// errOpen marks a proposal that is neither committed nor refused yet.
var errOpen = errors.New("not decided yet")

// refusal is why this member does not accept a record, nil if it does.
func refusal(a record.Accepted) error {
	switch {
	case a.OK:
		return nil
	case a.Over:
		return journey.ErrGone
	case a.Full:
		return ErrFull
	}
	return &record.FencedError{Epoch: a.Epoch}
}

// note counts one member's answer.
func note(r *register.Round, got batchResult, k int, err *error) {
	if got.accepted == nil {
		r.Failed(got.to)
		return
	}
	a := got.accepted[k]
	if a.Over {
		*err = journey.ErrGone
	}
	if a.OK || !a.Over && !a.Full {
		r.Heard(got.to, register.Accepted{OK: a.OK, Epoch: a.Epoch})
	} else {
		r.Failed(got.to)
	}
}

// conclude says 1 while a proposal is open.
func (rs *Replicas) conclude(p proposal, r *register.Round, err *error) int {
	fence, fenced := r.Fenced()
	switch {
	case errors.Is(*err, journey.ErrGone):
	case r.Committed():
		*err = nil
		rs.settle(p.id, p.record)
	case fenced:
		*err = rs.fenced(p.id, fence, p.record.Expires)
	case r.Hopeless():
		*err = record.ErrCutOff
	default:
		*err = errOpen
		return 1
	}
	return 0
}

// fenced is the error of whoever met a newer epoch than its own. This member promises that
// one too, and so knows that it does not lead the journey: its next try draws a later one.
func (rs *Replicas) fenced(id journey.ID, by register.Epoch, expires int64) error {
	_, _ = rs.promise(id, by, expires)
	return &record.FencedError{Epoch: by}
}

// pack says who is to be sent what. A record that was refused here is sent to
// nobody.
func (rs *Replicas) pack(list []proposal, raw [][]byte, errs []error) []batch {
	var out []batch
	size := map[placement.MemberID]int{}
	for i, p := range list {
		if errs[i] != nil && errs[i] != errOpen { //nolint:errorlint // a mark, never wrapped
			continue
		}
		for _, to := range p.record.Members() {
			if to == rs.config.Self {
				continue
			}
			at := len(out) - 1
			for at >= 0 && out[at].to != to {
				at--
			}
			if at < 0 || size[to]+len(raw[i]) > maxParcel {
				out = append(out, batch{to: to})
				at, size[to] = len(out)-1, 0
			}
			out[at].which = append(out[at].which, i)
			size[to] += len(raw[i])
		}
	}
	return out
}

// send sends batches and calls done with what came of each. It does not wait,
// and done must not. What several members are sent is encoded once.
func (rs *Replicas) send(parcels []batch, list []proposal, raw [][]byte, done func(batchResult)) {
	until := time.Now().Add(stragglerTime)
	var body []byte
	for n, p := range parcels {
		if n == 0 || !slices.Equal(p.which, parcels[n-1].which) {
			m := &record.Accept{Copies: make([]record.Copy, len(p.which))}
			for k, i := range p.which {
				m.Copies[k] = record.Copy{ID: list[i].id, Record: raw[i]}
			}
			var err error
			if body, err = record.Encode(m); err != nil {
				rs.config.Logger.Error("cannot send login records to another member", "member", p.to, "err", err)
				done(batchResult{batch: p})
				continue
			}
		}
		rs.counts.acceptsSent.Add(int64(len(p.which)))
		sent, again := body, list[p.which[0]].repairs
		rs.Peers.Post(until, p.to, sent, func(a record.Answer, err error) {
			got := batchResult{batch: p}
			if err == nil && len(a.Accepted) == len(p.which) {
				got.accepted = a.Accepted
			}
			done(got)
			if got.accepted == nil && again && rs.config.Running.Base.Err() == nil {
				rs.config.Running.Go(func() { rs.resend(rs.config.Running.Until(until), p.to, sent) })
			}
		})
	}
}

// resend sends a batch that may have been lost until it has arrived. Beyond
// maxResent that is left to the one who has missed it, and would find out late.
func (rs *Replicas) resend(ctx context.Context, to placement.MemberID, body []byte) {
	select {
	case rs.resent <- struct{}{}:
		defer func() { <-rs.resent }()
	default:
		return
	}
	for pause := 10 * time.Millisecond; ctx.Err() == nil; pause = min(2*pause, 200*time.Millisecond) {
		shutdown.Rest(ctx, pause)
		if _, there := rs.config.View().Member(to); !there {
			return
		}
		if _, err := rs.Peers.Ask(ctx, to, body); err == nil {
			return
		}
	}
}

// tell sends records to members without waiting for any of them: what they say
// is known for good already.
func (rs *Replicas) tell(to register.Set, id journey.ID, r *register.Record) {
	list := []proposal{{id: id, record: r}}
	var parcels []batch
	for _, m := range to {
		if m != rs.config.Self {
			parcels = append(parcels, batch{to: m, which: []int{0}})
		}
	}
	if len(parcels) > 0 {
		rs.send(parcels, list, [][]byte{r.Encode()}, func(batchResult) {})
	}
}

// dead reports whether a member has certainly ended.
func (rs *Replicas) dead(m placement.MemberID) bool {
	return rs.config.Runs != nil && rs.config.Runs.Dead(m)
}
