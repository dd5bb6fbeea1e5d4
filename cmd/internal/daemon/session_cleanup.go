package daemon

import (
	"context"
	"encoding/json"

	"sojourn/cts/job"
	"sojourn/cts/session"
	"sojourn/cts/token"
)

// sessionCleanupKind is the job that deletes the sessions that a cutoff has revoked.
const sessionCleanupKind job.Kind = "session-cleanup"

// requestTrace identifies the request that queued a job, for the job's audit events. It is stored in
// payloads.
type requestTrace struct {
	By          string `json:"by,omitempty"`
	ClientIP    string `json:"ip,omitempty"`
	Transaction string `json:"transaction,omitempty"`
}

func newRequestTrace(ctx context.Context, by string) requestTrace {
	address, transaction := session.ClientFromContext(ctx)
	return requestTrace{By: by, ClientIP: address, Transaction: transaction}
}

func (t requestTrace) addTo(ctx context.Context) context.Context {
	return session.WithClient(ctx, t.ClientIP, t.Transaction)
}

// sessionCleanup is the payload of a job of sessionCleanupKind.
type sessionCleanup struct {
	requestTrace
	User   string            `json:"user"`
	Reason session.EndReason `json:"reason"`
}

// prepareSessionCleanup implements sessions.Config.PrepareCleanup.
func (d *Daemon) prepareSessionCleanup(ctx context.Context, cutoff session.Cutoff) (token.Put, error) {
	payload, err := json.Marshal(sessionCleanup{requestTrace: newRequestTrace(ctx, cutoff.Cause.By), User: cutoff.Username, Reason: cutoff.Cause.Reason})
	if err != nil {
		return token.Put{}, err
	}
	return d.jobs.Prepare(job.Job{Kind: sessionCleanupKind, Realm: cutoff.Realm, Subject: cutoff.Username, Payload: payload})
}

func (d *Daemon) cleanUpSessions(ctx context.Context, j job.Job) error {
	var p sessionCleanup
	if err := json.Unmarshal(j.Payload, &p); err != nil {
		return job.Permanent(err)
	}
	cutoff := session.Cutoff{Realm: j.Realm, Username: p.User, Cause: session.Cause{Reason: p.Reason, By: p.By}}
	return d.sessions.CleanUp(p.addTo(ctx), cutoff, j.Index)
}
