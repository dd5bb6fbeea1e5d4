package daemon

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"time"

	"golang.org/x/sync/errgroup"

	"sojourn/cmd/internal/daemon/audit"
	"sojourn/cts/job"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/http/api"
	"sojourn/http/api/admin"
	"sojourn/http/changelog"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// realmDeletionKind is the job that empties a closed realm, and then deletes it.
const realmDeletionKind job.Kind = "realm-deletion"

const (
	// deletionPageSize is how many users, sessions or documents a realm's deletion reads at once.
	deletionPageSize = 500
	// concurrentDeletions is how many users are deleted in parallel, so that their writes share log
	// entries.
	concurrentDeletions = 64
	// maxWaitForJobs limits how long a deletion waits for the realm's other jobs, which it checks at
	// jobPollInterval.
	maxWaitForJobs  = time.Minute
	jobPollInterval = 500 * time.Millisecond
)

// realmDeleter implements admin.Realms.
type realmDeleter struct{ *Daemon }

// realmDeletion is the payload of a job of realmDeletionKind.
type realmDeletion struct {
	requestTrace
	Origin changelog.Origin `json:"origin"`
}

// Delete implements admin.Realms. For a realm that is closed already, it queues a second job, which
// runs after the first one and finds nothing left.
func (d realmDeleter) Delete(ctx context.Context, declared realm.Document) error {
	id, err := d.start(ctx, declared)
	if err != nil {
		return err
	}
	return d.await(ctx, id)
}

// start closes a realm, and returns the ID of the job that deletes it.
func (d realmDeleter) start(ctx context.Context, declared realm.Document) (token.ID, error) {
	p := realmDeletion{requestTrace: newRequestTrace(ctx, api.CallerIDFromContext(ctx)), Origin: requestOrigin(ctx)}
	payload, err := json.Marshal(p)
	if err != nil {
		return token.ID{}, err
	}
	id := sha256.Sum256([]byte(declared.ID + "\x00" + cmp.Or(declared.Rev, rand.Text()))) // orphaned users have no realm, and so no revision
	put, err := d.jobs.Prepare(job.Job{
		ID: token.ID(id[:]), Kind: realmDeletionKind, Realm: realm.Name(declared.ID), Destination: declared.ID, Subject: declared.ID, Payload: payload,
	})
	if err != nil {
		return token.ID{}, err
	}
	tx := record.Transaction{Jobs: []token.Put{put}}
	if realm.StateOf(declared) != realm.Deleting {
		closed, err := realm.WithState(declared, realm.Deleting)
		if err != nil {
			return token.ID{}, err
		}
		tx.Documents = []realm.ConditionalWrite{{DocumentWrite: realm.DocumentWrite{Document: closed}, Precondition: realm.Precondition{IfMatch: declared.Rev, IfNoneMatch: declared.Rev == ""}}}
	}
	if _, err := d.store.Commit(ctx, tx); err != nil {
		return token.ID{}, err
	}
	if len(tx.Documents) > 0 {
		d.audit.LogConfigChange(audit.ConfigChange{
			RunAs: p.By, Transaction: p.Transaction, Kind: declared.Kind, Realm: declared.Realm, ID: declared.ID, Before: declared.Body,
		})
	}
	return put.ID, nil
}

// await waits for a job during at most nine tenths of the request's remaining time.
func (d realmDeleter) await(ctx context.Context, id token.ID) error {
	if deadline, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)/10*9)
		defer cancel()
	}
	err := d.jobs.Await(ctx, id)
	if err != nil && ctx.Err() != nil {
		return admin.ErrStillDeleting
	}
	return err
}

// run deletes the contents of a closed realm, and then the realm. The records of LDAP users go last,
// because members of release 0.4.0 admit logins until the journeys are gone.
func (d realmDeleter) run(ctx context.Context, j job.Job) error {
	var p realmDeletion
	if err := json.Unmarshal(j.Payload, &p); err != nil {
		return job.Permanent(err)
	}
	declared, err := d.store.Document(ctx, realm.KindRealm, realm.Root, string(j.Realm))
	if errors.Is(err, realm.ErrNoDocument) || err == nil && realm.StateOf(declared) != realm.Deleting {
		return job.ErrObsolete
	} else if err != nil {
		return err
	}
	ctx = p.addTo(ctx)
	closed := closedRealm{Daemon: d.Daemon, declared: declared, trace: p.requestTrace}
	signedIn, err := d.sessions.ListByRealm(ctx, j.Realm, session.ID{}, 1)
	if err != nil {
		return err
	}
	if err := closed.deleteUsers(ctx, j.Realm); err != nil {
		return err
	}
	if err := closed.endSessions(ctx, j.Realm); err != nil {
		return err
	}
	if err := closed.finishJobs(ctx, j.Realm, len(signedIn) > 0); err != nil {
		return err
	}
	service := d.changes.newService(func(context.Context) changelog.Origin { return p.Origin }, "")
	service.OnWrite = func(context.Context, config.Write) {} // the request has written the audit event
	if err := closed.deleteDocuments(ctx, j.Realm, service); err != nil {
		return err
	}
	if err := closed.deleteUsers(ctx, identity.DirectoryRecords(j.Realm)); err != nil {
		return err
	}
	_, err = service.Apply(ctx, d.changes.Log, func(tx *config.Tx) error {
		return tx.Delete(ctx, declared, realm.Precondition{IfMatch: declared.Rev})
	})
	return err
}

// closedRealm deletes the contents of a realm for one attempt of its job.
type closedRealm struct {
	*Daemon
	declared realm.Document
	trace    requestTrace
}

// checkUnchanged returns job.ErrObsolete if another member has finished the deletion, as can happen during
// an upgrade or a change of leader. What has just been read may then belong to a new realm of that name.
func (d closedRealm) checkUnchanged(ctx context.Context) error {
	current, err := d.store.Document(ctx, realm.KindRealm, realm.Root, d.declared.ID)
	if errors.Is(err, realm.ErrNoDocument) || err == nil && current.Rev != d.declared.Rev {
		return job.ErrObsolete
	}
	return err
}

// deleteUsers deletes the users of a realm. It scans until it finds none, because members of release
// 0.4.0 still create users in a closed realm.
func (d closedRealm) deleteUsers(ctx context.Context, name realm.Name) error {
	for after := ""; ; { // continue after the last name, because scanning past deleted users is slow
		page, err := d.store.Identities(ctx, name, after, deletionPageSize)
		if err != nil || len(page) == 0 && after == "" {
			return err
		}
		if err := d.checkUnchanged(ctx); err != nil {
			return err
		}
		after = ""
		group, ctx := errgroup.WithContext(ctx)
		group.SetLimit(concurrentDeletions)
		for _, user := range page {
			group.Go(func() error { return d.deleteUser(ctx, user) })
			after = user.Name
		}
		if err := group.Wait(); err != nil {
			return err
		}
	}
}

// deleteUser ends a user's sessions and then deletes the user. No login can come in between, because
// the realm is closed.
func (d closedRealm) deleteUser(ctx context.Context, user identity.Identity) error {
	if !identity.IsPseudoRealm(user.Realm) {
		if err := d.revoke(ctx, user.Realm, user.Name); err != nil {
			return err
		}
	}
	if err := d.store.DeleteIdentity(ctx, user.Realm, user.Name); err != nil && !errors.Is(err, identity.ErrNotFound) {
		return err
	}
	auditRecordWrite(d.audit, d.config.UserSuffix, user, identity.Identity{}, d.trace)
	return nil
}

func (d closedRealm) revoke(ctx context.Context, name realm.Name, username string) error {
	cause := session.Cause{Reason: session.Destroyed, By: d.trace.By}
	return d.sessions.Revoke(ctx, session.Cutoff{Realm: name, Username: username, Account: session.AccountDeleted, Cause: cause})
}

// endSessions ends the remaining sessions of a realm, such as those of users in an LDAP directory.
func (d closedRealm) endSessions(ctx context.Context, name realm.Name) error {
	for after := (session.ID{}); ; {
		page, err := d.sessions.ListByRealm(ctx, name, after, deletionPageSize)
		if err != nil || len(page) == 0 {
			return err
		}
		if err := d.checkUnchanged(ctx); err != nil {
			return err
		}
		usernames := map[string]bool{}
		for _, sess := range page {
			usernames[sess.Principal.Username] = true
			after = sess.ID
		}
		group, ctx := errgroup.WithContext(ctx)
		group.SetLimit(concurrentDeletions)
		for username := range usernames {
			group.Go(func() error { return d.revoke(ctx, name, username) })
		}
		if err := group.Wait(); err != nil {
			return err
		}
	}
}

// finishJobs lets the realm's jobs have their first attempt while its webhooks and clients still exist, and
// then discards them, so that the next realm of that name inherits none. If sessions have just ended, their
// jobs may not be queued yet.
func (d closedRealm) finishJobs(ctx context.Context, name realm.Name, hadSessions bool) error {
	isOwn := func(j job.Job) bool { return j.Realm == name && j.Kind != realmDeletionKind }
	isUntried := func(j job.Job) bool { return isOwn(j) && j.State == job.Pending && j.Attempts == 0 }
	for waited := time.Duration(0); waited < maxWaitForJobs; waited += jobPollInterval {
		untried, err := d.jobs.List(ctx, isUntried)
		if err != nil {
			return err
		}
		if len(untried) == 0 && (waited > 0 || !hadSessions) {
			break
		}
		select {
		case <-time.After(jobPollInterval):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	if err := d.checkUnchanged(ctx); err != nil {
		return err
	}
	discarded, err := d.jobs.Discard(ctx, isOwn)
	if err == nil && discarded > 0 {
		d.config.componentLog("jobs").Warn("discarded the unfinished jobs of a deleted realm", "realm", string(name), "jobs", discarded)
	}
	return err
}

// deleteDocuments deletes the documents of a realm, and records which objects they were.
func (d closedRealm) deleteDocuments(ctx context.Context, name realm.Name, service *config.Service) error {
	for _, kind := range append(service.Kinds.OfRealms(), realm.KindVersion, realm.KindRegistration, realm.KindRealmKeys) {
		for from := ""; ; {
			var page []realm.DocumentWrite
			var stored []realm.Document
			err := d.store.ScanDocuments(ctx, kind, name, from, func(found realm.Document) bool {
				page = append(page, realm.DocumentWrite{Document: realm.Document{Kind: kind, Realm: name, ID: found.ID}, Delete: true})
				stored = append(stored, found)
				return len(page) < deletionPageSize
			})
			if err = cmp.Or(err, d.checkUnchanged(ctx)); err == nil && len(page) > 0 {
				tx := record.WriteDocuments{Writes: page}.Transaction()
				tx.Attached = service.DescribeDeletion(ctx, stored) // attached, so that a nearly full disk does not refuse it
				_, err = d.store.Commit(ctx, tx)
			}
			if err != nil {
				return err
			}
			if len(page) < deletionPageSize {
				break
			}
			from = page[len(page)-1].ID
		}
	}
	return nil
}
