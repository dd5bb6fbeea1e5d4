package logout

import (
	"time"

	"sojourn/cts/job"
	"sojourn/cts/token"
)

// jobFormat stores the jobs that deliver notifications in the tokens of release 0.4.0, so that a leader of
// either release delivers them. The payload is the encoded Notification, which holds no secret.
type jobFormat struct{}

func (jobFormat) Kinds() []token.Kind { return []token.Kind{token.PendingLogout, token.FailedLogout} }

func (jobFormat) Encode(j job.Job, now time.Time) token.Put {
	n := notificationOf(j)
	if j.State == job.Failed {
		return token.Put{Kind: token.FailedLogout, ID: failedID(&n, j.ID), Expires: now.Add(job.FailureRetention).UTC(), Body: encode(&n)}
	}
	return pendingPut(j.ID, &n, now)
}

func pendingPut(id token.ID, n *Notification, now time.Time) token.Put {
	return token.Put{Kind: token.PendingLogout, ID: id, Expires: now.Add(pendingLifetime).UTC(), Body: encode(n)}
}

func (jobFormat) Decode(t token.Token) (job.Job, bool) {
	var n Notification
	if !decode(t.Body, &n) {
		return job.Job{}, false
	}
	j := job.Job{
		ID:          t.ID,
		Kind:        JobKind,
		Realm:       n.Realm,
		Destination: "client " + n.Client + " in " + string(n.Realm),
		Subject:     n.Username,
		Payload:     t.Body,
		State:       job.Pending,
		Created:     n.EndedAt,
		Attempts:    n.Attempts,
		Error:       n.Error,
		NextAttempt: n.NextAttempt,
	}
	if t.Kind == token.FailedLogout {
		j.State = job.Failed
	}
	return j, true
}

// notificationOf returns the notification that j delivers, with the job's progress.
func notificationOf(j job.Job) Notification {
	var n Notification
	decode(j.Payload, &n) // Decode has accepted the payload
	n.Attempts = j.Attempts
	n.Error = j.Error
	n.NextAttempt = j.NextAttempt
	return n
}
