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

// AttachConfig specifies an already running cluster for Attach, in which the operator injects the
// faults.
type AttachConfig struct {
	// BaseURLs lists the URLs of the cluster's members.
	BaseURLs []string
	// Duration is how long the test sends requests to the cluster. RowInterval is the length of the
	// period that each row of the report summarizes.
	Duration, RowInterval time.Duration
}

// Attach sends load to an already running cluster and checks the responses. It injects no faults:
// the operator does, and must repair them before attach.Duration has passed. The test journeys and
// users are in a temporary realm, which is deleted at the end; their sessions are left to expire.
// Of cfg, only Operator, Seed, Load, Timeout, Progress and Log are used.
func Attach(ctx context.Context, cfg Config, attach AttachConfig) (report *Report, err error) {
	r, err := newRunner(cfg, Scenario{Name: "attached", Members: len(attach.BaseURLs)})
	if err != nil {
		return nil, err
	}
	name := "chaos-" + strings.ToLower(rand.Text()[:8])
	loadCfg := &r.cfg.Load
	loadCfg.BaseURLs, loadCfg.Realm = attach.BaseURLs, "/"+name
	start := time.Now()
	defer func() { r.report.TotalTime = time.Since(start) }()
	admin, err := client.New(client.Config{Base: attach.BaseURLs[0], Operator: cfg.Operator, TLS: loadCfg.TLS})
	if err != nil {
		return r.report, err
	}
	defer admin.Close()
	if err := admin.CreateRealm(ctx, "/", name); err != nil {
		return r.report, fmt.Errorf("chaos: create test realm: %w", err)
	}
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), r.cfg.Timeout)
		defer cancel()
		if deleteErr := admin.DeleteRealm(ctx, loadCfg.Realm); deleteErr != nil {
			err = errors.Join(err, fmt.Errorf("chaos: delete test realm %s: %w", loadCfg.Realm, deleteErr))
		}
	}()
	return r.report, r.runAndEvaluate(ctx, func(ctx context.Context) error { return r.observe(ctx, attach) })
}

// observe waits for attach.Duration while the load runs, and starts a new report row every
// attach.RowInterval.
func (r *runner) observe(ctx context.Context, attach AttachConfig) error {
	for end := r.load.Now() + attach.Duration; r.load.Now() < end; {
		r.report.Rows = append(r.report.Rows, Row{Step: "attached", At: r.load.Now()})
		r.reportProgress(fmt.Sprintf("running load for another %v", (end - r.load.Now()).Round(time.Second)))
		if err := sleep(ctx, min(attach.RowInterval, end-r.load.Now())); err != nil {
			return err
		}
	}
	return nil
}
