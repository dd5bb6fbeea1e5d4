package daemon

import (
	"testing"

	"sojourn/cts/job"
	"sojourn/cts/session"
	"sojourn/cts/token"
)

// The queue merges jobs with one ID, and a hanging receiver delays only the jobs of its destination.
func TestEachWebhookHasItsOwnJobAndDestination(t *testing.T) {
	t.Parallel()
	sess := session.Session{Properties: map[string]string{session.PropertyWebhooks: session.AddWebhook(session.AddWebhook("", "two"), "one")}}
	ids := map[token.ID]bool{}
	destinations := map[string]bool{}
	for _, reason := range []session.EndReason{session.Logout, session.Destroyed} {
		new(Daemon).forEachWebhookJob(sess, reason, func(j job.Job) error {
			ids[j.ID] = true
			destinations[j.Destination] = true
			return nil
		})
	}
	if len(ids) != 2 || len(destinations) != 2 {
		t.Errorf("two webhooks have %d jobs and %d destinations", len(ids), len(destinations))
	}
}
