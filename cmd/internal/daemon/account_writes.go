package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"sojourn/actors/account"
	"sojourn/cts"
	"sojourn/cts/job"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// accountWriter implements account.Store. Every change of an account becomes one transaction here.
type accountWriter struct{ d *Daemon }

// Commit implements account.Store.
func (a accountWriter) Commit(ctx context.Context, w account.Write) (identity.Identity, error) {
	d := a.d
	var tx record.Transaction
	var cutoffs []session.Cutoff
	for _, part := range w.All() {
		notifications, err := d.notifier.Prepare(part.Event)
		if err != nil {
			return identity.Identity{}, err
		}
		tx.Attached = append(tx.Attached, d.changes.accountEntries(ctx, part.Event)...)
		tx.Jobs = append(append(tx.Jobs, part.Jobs...), notifications...)
		if part.User != nil {
			tx.Users = append(tx.Users, *part.User)
		}
		if part.OldName != nil { // second, so that no account is lost if a leader of release 0.4.0 takes several steps
			tx.Users = append(tx.Users, *part.OldName)
		}
		if part.Cutoff != nil {
			cutoffs = append(cutoffs, *part.Cutoff)
		}
	}
	var result record.OperationResult
	var err error
	switch {
	case len(cutoffs) > 0:
		result, err = d.sessions.Commit(ctx, tx, cutoffs...)
	case w.CreateGroups:
		err = d.groups.CommitWithGroupsOf(ctx, tx, w.After, w.Actor)
	case len(tx.Users)+len(tx.Attached)+len(tx.Jobs) > 0:
		result, err = d.store.Commit(ctx, tx)
	}
	switch {
	case errors.Is(err, cts.ErrExists):
		return identity.Identity{}, identity.ErrNameTaken
	case err != nil:
		return identity.Identity{}, err
	case w.User == nil || w.User.Change == nil:
		return w.After, nil
	}
	if result.Identity.Name != w.Before.Name {
		d.passwords.MoveCodeFailures(ctx, w.User.Realm, w.Before.Name, result.Identity.Name)
	}
	return *result.Identity, nil
}

// AllEndedSince implements account.Store.
func (a accountWriter) AllEndedSince(ctx context.Context, r realm.Name, username string, since time.Time) (bool, error) {
	return a.d.sessions.AllEndedSince(ctx, r, username, since)
}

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
