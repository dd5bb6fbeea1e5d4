package chaos

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	"sojourn/http/client"
)

// Attached is a cluster that somebody else runs, and breaks.
type Attached struct {
	// Bases are the URLs of its members.
	Bases []string
	// For is how long it is loaded; the report has a row for each Every of it.
	For, Every time.Duration
}

// Attach loads a running cluster and judges it, as Run does with one of its own;
// faults are whoever's who runs it, and must be mended when For is over. Of cfg
// it needs Operator, Seed, Load, Patience and Log. The load's journeys and users
// live in a realm of their own, which is removed in the end; their sessions go
// with their time.
func Attach(ctx context.Context, cfg Config, a Attached) (report *Report, err error) {
	r, err := newRun(cfg, Scenario{Name: "attached", Members: len(a.Bases)})
	if err != nil {
		return nil, err
	}
	name := "chaos-" + strings.ToLower(rand.Text()[:8])
	lc := &r.cfg.Load
	lc.Bases, lc.Realm = a.Bases, "/"+name
	begun := time.Now()
	defer func() { r.report.Took = time.Since(begun) }()
	first, err := client.New(client.Config{Base: a.Bases[0], Operator: cfg.Operator, TLS: lc.TLS})
	if err != nil {
		return r.report, err
	}
	defer first.Close()
	if err := first.CreateRealm(ctx, "/", name); err != nil {
		return r.report, fmt.Errorf("chaos: create test realm: %w", err)
	}
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), r.cfg.Patience)
		defer cancel()
		if gone := first.DeleteRealm(ctx, lc.Realm); gone != nil {
			err = errors.Join(err, fmt.Errorf("chaos: delete test realm %s: %w", lc.Realm, gone))
		}
	}()
	return r.report, r.underLoad(ctx, func(ctx context.Context) error { return r.wait(ctx, a) })
}

// wait lets the load go on, with a row for each stretch of it.
func (r *run) wait(ctx context.Context, a Attached) error {
	for end := r.load.Now() + a.For; r.load.Now() < end; {
		r.report.Rows = append(r.report.Rows, Row{Step: "attached", At: r.load.Now()})
		r.progress(fmt.Sprintf("running load for another %v", (end - r.load.Now()).Round(time.Second)))
		if err := hold(ctx, min(a.Every, end-r.load.Now())); err != nil {
			return err
		}
	}
	return nil
}
