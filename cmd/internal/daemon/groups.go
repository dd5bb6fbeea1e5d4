package daemon

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"time"

	"sojourn/actors/account"
	"sojourn/cmd/internal/daemon/audit"
	"sojourn/cts/job"
	"sojourn/cts/record"
	"sojourn/http/api"
	"sojourn/http/journeyhistory"
	"sojourn/http/service"
	"sojourn/http/service/groups"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// groupRemovalKind is the job that finishes the deletion or rename of the group that is its subject.
const groupRemovalKind job.Kind = "group-removal"

// groupRemovalDelay gives the request time to finish a removal, before its job joins in.
const groupRemovalDelay = 5 * time.Second

// newGroups returns the service that manages groups.
func (d *Daemon) newGroups() *groups.Service {
	return &groups.Service{
		Store: normalizingStore{d.store}, Commit: d.commitGroupChange, Rand: rand.Reader, Now: d.clock.Now,
		CheckRealm: func(name realm.Name) error {
			if directory, isLDAP := d.directories[name.Key()]; isLDAP {
				return &api.ConflictError{Reason: directory.messagePrefix() +
					` also holds their groups: view and change groups in the LDAP directory, or see one user's groups with "sojourn users show"`}
			}
			return nil
		},
	}
}

// commitGroupChange implements groups.Service.Commit.
func (d *Daemon) commitGroupChange(ctx context.Context, c groups.Change) (rev string, err error) {
	tx := record.Transaction{Documents: c.Groups, Attached: d.changes.groupEntries(ctx, c), StartsDeletion: c.StartsDeletion}
	if c.Check != nil {
		guard := journeyhistory.Guard(c.Realm)
		stored, err := d.store.Document(ctx, guard.Kind, guard.Realm, guard.ID)
		if err == nil || errors.Is(err, realm.ErrNoDocument) {
			err = c.Check(ctx)
		}
		if err != nil {
			return "", err
		}
		tx.Documents = append(slices.Clip(tx.Documents), realm.ConditionalWrite{
			DocumentWrite: realm.DocumentWrite{Document: guard},
			Precondition:  realm.Precondition{IfMatch: stored.Rev, IfNoneMatch: stored.Rev == ""},
		})
	}
	for _, w := range c.Members {
		tx.Users = append(tx.Users, *w.User)
	}
	if c.Removing != "" {
		put, err := d.jobs.Prepare(job.Job{
			Kind: groupRemovalKind, Realm: c.Realm, Destination: string(c.Realm), Subject: c.Removing, Payload: []byte(c.Removing),
			NextAttempt: d.clock.Now().Add(groupRemovalDelay).UTC(),
		})
		if err != nil {
			return "", err
		}
		tx.Jobs = append(tx.Jobs, put)
	}
	result, err := d.store.Commit(ctx, tx)
	if err != nil {
		return "", err
	}
	for _, w := range c.Members {
		auditAccountChange(d.audit, d.config.UserSuffix, w.Event)
	}
	d.auditGroupEvents(c)
	if result.Document != nil {
		rev = result.Document.Rev
	}
	return rev, nil
}

// commitWithGroups commits tx, which creates the account of e, together with that account's missing groups.
func (d *Daemon) commitWithGroups(ctx context.Context, tx record.Transaction, e account.Event) error {
	accountEntries := tx.Attached
	for ctx.Err() == nil {
		c, err := d.groups.PlanGroupsOf(ctx, e.After, e.Actor)
		if err != nil {
			return err
		}
		tx.Documents = c.Groups
		tx.Attached = slices.Concat(accountEntries, d.changes.groupEntries(ctx, c))
		if _, err = d.store.Commit(ctx, tx); err == nil {
			d.auditGroupEvents(c)
		}
		if !errors.Is(err, realm.ErrConflict) {
			return err
		}
	}
	return unavailable.FromContextError(ctx.Err())
}

func (d *Daemon) auditGroupEvents(c groups.Change) {
	for _, e := range c.Events {
		d.audit.LogGroupChange(audit.GroupChange{
			RunAs: c.Actor.Cause.By, Transaction: c.Actor.Transaction, Operation: e.Operation,
			Realm: c.Realm, Group: e.Group, Field: e.Field, Before: e.Before, After: e.After,
		})
	}
}

func (d *Daemon) finishGroupRemoval(ctx context.Context, j job.Job) error {
	err := d.groups.FinishRemoval(ctx, j.Realm, string(j.Payload))
	if _, isCanceled := errors.AsType[*service.ConflictError](err); isCanceled {
		return job.Permanent(err)
	}
	return err
}
