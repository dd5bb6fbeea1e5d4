package daemon

import (
	"context"
	"crypto/rand"
	"errors"
	"time"

	"sojourn/actors/account"
	"sojourn/cmd/internal/daemon/audit"
	"sojourn/cts/job"
	"sojourn/cts/token"
	"sojourn/http/api"
	"sojourn/http/changelog"
	"sojourn/http/service"
	"sojourn/http/service/config"
	"sojourn/http/service/groups"
	userservice "sojourn/http/service/users"
	"sojourn/internal/realm"
)

// groupRemovalKind is the job that finishes the deletion or rename of the group that is its subject.
const groupRemovalKind job.Kind = "group-removal"

// groupRemovalDelay gives the request time to finish a removal, before its job joins in.
const groupRemovalDelay = 5 * time.Second

// newGroups returns the service that manages groups.
func (d *Daemon) newGroups() *groups.Service {
	return &groups.Service{
		Index: groups.NewIndex(),
		Store: userservice.Normalize(d.store), Rand: rand.Reader, Now: d.clock.Now,
		Describe: d.changes.groupEntries, PrepareJob: d.prepareGroupRemoval, OnChange: d.auditGroupChange,
		Config: func(actor account.Actor) *config.Service {
			return d.changes.newService(func(ctx context.Context) changelog.Origin { return actorOrigin(ctx, actor) }, d.config.RealmsDir)
		},
		CheckRealm: func(name realm.Name) error {
			if directory, isLDAP := d.directories.find(name); isLDAP {
				return &api.ConflictError{Reason: directory.MessagePrefix() +
					` also holds their groups: view and change groups in the LDAP directory, or see one user's groups with "sojourn users show"`}
			}
			return nil
		},
	}
}

func (d *Daemon) prepareGroupRemoval(r realm.Name, group string) (token.Put, error) {
	return d.jobs.Prepare(job.Job{
		Kind: groupRemovalKind, Realm: r, Destination: string(r), Subject: group, Payload: []byte(group),
		NextAttempt: d.clock.Now().Add(groupRemovalDelay).UTC(),
	})
}

func (d *Daemon) auditGroupChange(c groups.Change) {
	for _, w := range c.Members {
		d.reportAccountChange(w.Event)
	}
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
