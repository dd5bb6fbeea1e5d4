package daemon

import (
	"crypto/rand"
	"fmt"
	"maps"

	"sojourn/actors/outbox"
	"sojourn/cluster/placement"
	"sojourn/cmd/internal/secret"
	"sojourn/cts/job"
	"sojourn/cts/logout"
	"sojourn/http/outbound"
)

// jobHandlers returns the handler of every kind of job. The queue runs jobs only once all components
// exist, so a handler's methods may use those that New creates after the queue.
func (d *Daemon) jobHandlers() map[job.Kind]job.Handler {
	handlers := map[job.Kind]job.Handler{
		outbound.LogoutJobKind: d.webhookHandler(),
		logout.JobKind:         d.logouts.NewHandler(d.sendLogoutToken, d.reportLogoutAttempt),
		sessionCleanupKind:     {Run: d.cleanUpSessions, Workers: concurrentDeletions},
		groupRemovalKind:       {Run: d.finishGroupRemoval},
		userStoreChangeKind:    {Run: d.endSessionsOfFormerUsers},
		keyRotationKind:        {Run: d.finishKeyRotation},
		realmDeletionKind:      {Run: realmDeleter{d}.run},
	}
	maps.Copy(handlers, outbox.Handlers(d.sendMessage, d.recordDelivery, d.config.Mail.MaxPerMinute, d.config.componentLog("mail")))
	if d.config.Mail.Host == "" && d.config.MailOutput != nil { // printed notifications keep their order
		printing := handlers[outbox.Notification]
		printing.Workers = 1
		handlers[outbox.Notification] = printing
	}
	return handlers
}

// openJobs creates the replicated job queue.
func (d *Daemon) openJobs() error {
	var err error
	d.jobs, err = job.New(job.Config{
		Store:             d.store.Tokens,
		Handlers:          d.jobHandlers(),
		Keys:              d.config.Secret.DeriveAll(secret.Jobs),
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
