package daemon

import (
	"context"
	"errors"
	"time"

	"sojourn/cluster/placement"
	"sojourn/cts/job"
	"sojourn/internal/realm"
)

// removalCheckInterval is how often the leader looks for removals that have no job.
const removalCheckInterval = 30 * time.Second

// resumeRemovals continues the deletions of realms, and the deletions and renames of groups, that have no job,
// because release 0.4.0 started them or because this cluster is a copy. It works while this member is the leader,
// and returns when no more can exist, or when ctx is done.
func (d *Daemon) resumeRemovals(ctx context.Context, isLeader func() bool) {
	for sleepContext(ctx, removalCheckInterval) {
		if !isLeader() {
			continue
		}
		isLastPass := d.store.Supports(placement.FeatureJobs)
		subrealms, err := d.store.Documents(ctx, realm.KindRealm, realm.Root)
		if err != nil { // the store is unavailable, which is logged elsewhere
			continue
		}
		err = d.groups.FinishRemovals(ctx, realm.Root)
		for _, subrealm := range subrealms {
			err = errors.Join(err, d.resumeRemovalsIn(ctx, subrealm))
		}
		if err == nil && isLastPass {
			return
		}
		if err != nil && ctx.Err() == nil {
			d.config.Log.Warn("cannot finish deleting a realm, or deleting or renaming a group: the leader tries again", "err", err)
		}
	}
}

func (d *Daemon) resumeRemovalsIn(ctx context.Context, declared realm.Document) error {
	if realm.StateOf(declared) != realm.Deleting {
		return d.groups.FinishRemovals(ctx, realm.Name(declared.ID))
	}
	pending, err := d.jobs.List(ctx, func(j job.Job) bool {
		return j.Kind == realmDeletionKind && j.State == job.Pending && j.Subject == declared.ID
	})
	if err == nil && len(pending) == 0 {
		_, err = realmDeleter{d}.start(ctx, declared)
	}
	return err
}
