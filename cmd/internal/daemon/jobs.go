package daemon

import (
	"crypto/rand"
	"fmt"

	"sojourn/cluster/placement"
	"sojourn/cmd/internal/secret"
	"sojourn/cts/job"
	"sojourn/cts/logout"
)

// jobHandlers returns the handler of every kind of job. The queue runs jobs only once all components
// exist, so a handler's methods may use those that New creates after the queue.
func (d *Daemon) jobHandlers() map[job.Kind]job.Handler {
	return map[job.Kind]job.Handler{
		logout.JobKind: d.logouts.NewHandler(d.sendLogoutToken, d.reportLogoutAttempt),
	}
}

// openJobs creates the replicated job queue.
func (d *Daemon) openJobs() error {
	var keys [][]byte
	for _, s := range d.config.Secret.All() {
		keys = append(keys, s.Derive(secret.Jobs))
	}
	var err error
	d.jobs, err = job.New(job.Config{
		Store:             d.store.Tokens,
		Handlers:          d.jobHandlers(),
		Keys:              keys,
		Self:              d.store.ID(),
		LiveMembers:       d.liveStores,
		IsLeader:          func() bool { return d.store.Metrics().Leader },
		AnyLeaderRunsJobs: func() bool { return d.store.Supports(placement.FeatureJobs) },
		Now:               d.clock.Now,
		Rand:              rand.Reader,
		Log:               d.config.componentLog("jobs"),
	})
	if err != nil {
		return fmt.Errorf("start the job queue: %w", err)
	}
	return nil
}

// liveStores returns the store IDs of the members in this member's gossip view.
func (d *Daemon) liveStores() []string {
	var ids []string
	for _, m := range d.links.View().Members() {
		ids = append(ids, m.Store)
	}
	return ids
}
