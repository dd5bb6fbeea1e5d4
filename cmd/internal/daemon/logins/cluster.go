package logins

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"sojourn/cluster/placement"
	"sojourn/http/logbook"
	"sojourn/internal/unavailable"
)

// Others asks the other members.
type Others interface {
	// Members are all that are alive, this one among them.
	Members() []placement.Member
	// Ask hands a question to a member's Answer.
	Ask(ctx context.Context, m placement.Member, question []byte) ([]byte, error)
}

// Cluster knows the logins of all members.
type Cluster struct {
	Book   *Book
	Self   placement.MemberID
	Others Others
	// Tell is what this member says of itself.
	Tell func() Member
	Log  *slog.Logger
}

// patience is how long a member is waited for, longer if it reads files. What it alone knows is
// missing then.
const (
	patience       = time.Second
	patienceToRead = 5 * time.Second
)

// question is what members ask each other. Those of earlier releases know Logins and Figures, and
// tell nothing to the others.
type question struct {
	Logins  *logbook.Query `json:"logins,omitempty"`
	Figures bool           `json:"figures,omitempty"`
	// Within is the realm for which figures are wanted, empty for all.
	Within string `json:"figuresWithin,omitempty"`
	// Of are the logins that are counted by Count, or since when Known are looked for.
	Of     *logbook.Query `json:"of,omitempty"`
	Count  logbook.By     `json:"count,omitempty"`
	Known  []string       `json:"known,omitempty"`
	Member bool           `json:"member,omitempty"`
}

type answer struct {
	Logins  []logbook.Login  `json:"logins,omitempty"`
	Figures *logbook.Figures `json:"figures,omitempty"`
	Counts  []logbook.Count  `json:"counts,omitempty"`
	Member  *Member          `json:"member,omitempty"`
}

// Logins returns the latest logins that are wanted, wherever they were made.
func (c Cluster) Logins(ctx context.Context, q logbook.Query) ([]logbook.Login, error) {
	for more := q; ; more.Limit = min(further*more.Limit, logbook.MaxLimit) {
		answers, err := c.ask(ctx, question{Logins: &more})
		if err != nil {
			return nil, err
		}
		all, full := merged(answers), false
		var unseen time.Time // of what is older than that there may be more
		for _, a := range answers {
			if n := len(a.Logins); n >= more.Limit {
				full, unseen = true, later(unseen, a.Logins[n-1].Latest)
			}
		}
		if all, err = c.complete(ctx, all); err != nil {
			return nil, err
		}
		// Some may be others than one member alone has said, and members of earlier releases know
		// less of the query.
		all = slices.DeleteFunc(all, func(l logbook.Login) bool { return !q.Matches(&l) })
		if !full || more.Limit >= logbook.MaxLimit || len(all) >= q.Limit && !all[q.Limit-1].Latest.Before(unseen) {
			return all[:min(len(all), q.Limit)], nil
		}
	}
}

// further is how many times as many logins are asked for when too few are left of the first ones.
const further = 4

func merged(answers []answer) []logbook.Login {
	lists := make([][]logbook.Login, len(answers))
	for i, a := range answers {
		lists[i] = a.Logins
	}
	return logbook.Merge(lists...)
}

// complete asks all members once more for the logins that seem not to be over: another one may
// have seen their end.
func (c Cluster) complete(ctx context.Context, all []logbook.Login) ([]logbook.Login, error) {
	var ids []string
	var of logbook.Query
	for i := range all {
		l := &all[i]
		if l.Outcome == logbook.Succeeded || l.Outcome == logbook.Failed || l.Expires.IsZero() {
			continue
		}
		if len(ids) == 0 || l.Began.Before(of.Since) {
			of.Since = l.Began
		}
		ids = append(ids, l.ID)
	}
	if len(ids) == 0 {
		return all, nil
	}
	answers, err := c.ask(ctx, question{Known: ids, Of: &of})
	if err != nil {
		return nil, err
	}
	now := c.Book.config.Now()
	all = logbook.Merge(all, merged(answers))
	for i := range all {
		all[i] = all[i].At(now)
	}
	return logbook.Merge(all), nil // in their order
}

// Count says how many of the logins that are wanted have succeeded and failed, of each kind. The
// first are those of which most failed, or the latest minutes; Query.Limit is how many.
func (c Cluster) Count(ctx context.Context, q logbook.Query, by logbook.By) ([]logbook.Count, error) {
	all := logbook.Counts{Most: logbook.MaxKinds, By: by}
	answers, err := c.ask(ctx, question{Count: by, Of: &q})
	for _, a := range answers {
		for _, n := range a.Counts {
			all.Add(n)
		}
	}
	return all.List(q.Limit), err
}

// Figures say how the last hour was at all members, in a realm and those below it; empty for all.
func (c Cluster) Figures(ctx context.Context, within string) (logbook.Figures, error) {
	if within == "/" {
		within = ""
	}
	var all logbook.Figures
	answers, err := c.ask(ctx, question{Figures: within == "", Within: within})
	for _, a := range answers {
		if a.Figures != nil {
			all.Add(*a.Figures)
		}
	}
	return all, err
}

// errBusy says that this member has not found an answer in time, which is no answer that there is none.
var errBusy = &unavailable.Error{Reason: "too many concurrent queries of the login history", RetryAfter: patienceToRead}

// ask has every member answer, this one among them. Another one that does not in time is left out.
func (c Cluster) ask(ctx context.Context, q question) ([]answer, error) {
	enough := patience
	if q.Logins != nil || q.Of != nil {
		enough = patienceToRead
	}
	ctx, cancel := context.WithTimeout(ctx, enough)
	defer cancel()
	raw, err := json.Marshal(q)
	if err != nil {
		return nil, fmt.Errorf("query login history: %w", err)
	}
	members := c.Others.Members()
	answers := make([]answer, len(members)+1)
	var asking sync.WaitGroup
	for i, m := range members {
		if m.ID == c.Self {
			continue
		}
		asking.Go(func() {
			said, err := c.Others.Ask(ctx, m, raw)
			if err == nil {
				err = json.Unmarshal(said, &answers[i])
			}
			if err != nil { // it is away, or of a release that keeps no logins
				c.Log.Debug("cannot get the login history of a member", "member", m.Name, "err", err)
			}
		})
	}
	answers[len(members)], err = c.answer(ctx, q)
	asking.Wait()
	return answers, err
}

// answer is what this member knows, also when some of its files cannot be read.
func (c Cluster) answer(ctx context.Context, q question) (a answer, err error) {
	switch {
	case q.Logins != nil:
		q.Logins.Limit = min(max(q.Logins.Limit, 1), logbook.MaxLimit)
		a.Logins, err = c.Book.Find(ctx, *q.Logins)
	case q.Of != nil && q.Count != "":
		a.Counts, err = c.Book.Count(ctx, *q.Of, q.Count)
	case q.Of != nil:
		a.Logins, err = c.Book.Known(ctx, q.Of.Since, q.Known)
	case q.Figures || q.Within != "":
		f := c.Book.Figures(q.Within)
		a.Figures = &f
	case q.Member:
		a.Member = new(c.Tell())
	}
	if err != nil && ctx.Err() != nil {
		return a, errBusy
	}
	if err != nil {
		c.Log.Warn("cannot read part of the login history", "err", err)
	}
	return a, nil
}

// Answer is what this member tells another one.
func (c Cluster) Answer(ctx context.Context, _ string, asked []byte) ([]byte, error) {
	var q question
	if err := json.Unmarshal(asked, &q); err != nil {
		return nil, fmt.Errorf("decode login history query: %w", err)
	}
	a, err := c.answer(ctx, q)
	if err != nil {
		return nil, err
	}
	return json.Marshal(a)
}
