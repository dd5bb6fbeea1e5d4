package load

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"golang.org/x/sync/errgroup"

	"sojourn/cmd/internal/chaos/history"
	"sojourn/http/changelog"
	"sojourn/http/client"
	"sojourn/http/wire"
)

// settleTime is how long the final reads wait for queued emails and for members that do not respond.
const settleTime = 20 * time.Second

// ReadAllChanges reads the subject of every administrative change on every member. Call it after Run,
// when all faults are repaired.
func (l *Load) ReadAllChanges(ctx context.Context) error {
	defer l.closeAdminClients()
	deadline := l.Now() + settleTime
	var group errgroup.Group
	group.SetLimit(finalReaders)
	for _, c := range l.changes {
		group.Go(func() error {
			for !l.readOnAllMembers(ctx, c) && l.Now() < deadline && ctx.Err() == nil {
				sleep(ctx, finalReadRetryDelay)
			}
			return ctx.Err()
		})
	}
	if err := group.Wait(); err != nil {
		return fmt.Errorf("chaos: read all changes: %w", err)
	}
	return nil
}

func (l *Load) closeAdminClients() {
	for _, m := range l.targets() {
		m.admin.Close()
	}
}

// readOnAllMembers replaces the final reads of c, and reports whether they are conclusive. Reads that
// show a violation are not while the request may still be running, because they are not atomic.
func (l *Load) readOnAllMembers(ctx context.Context, c *change) (conclusive bool) {
	mayBeRunning := l.Now() < c.End+l.cfg.Timeout
	c.Final = nil
	conclusive = true
	for _, member := range l.activeMembers() {
		read, emailQueued, err := l.readSubject(ctx, member, c)
		if err == nil {
			c.Final = append(c.Final, read)
		}
		l.sampleChangeError(ctx, c, err)
		conclusive = conclusive && err == nil && !emailQueued
	}
	verdict := history.CheckChanges([]history.Change{c.Change}, history.ChangeRules{Members: len(c.Final)})
	return conclusive && (!mayBeRunning || len(verdict.Violations()) == 0)
}

// subjectReader collects the facts about the subject of one change from one member.
type subjectReader struct {
	api    *client.Client
	realm  string
	change *change
	read   history.Read
	err    error // set if any request failed
}

// readSubject returns what a member has for the subject of c, and whether its email is still queued.
func (l *Load) readSubject(ctx context.Context, member int, c *change) (read history.Read, emailQueued bool, err error) {
	r := subjectReader{api: l.targets()[member].admin, realm: l.cfg.Realm, change: c, read: history.Read{Member: member}}
	if c.Kind.Name == history.Publish {
		r.readJourney(ctx)
	} else {
		r.readAccount(ctx)
	}
	if c.Kind.Name == history.Invite {
		invitation, err := r.api.Invitation(ctx, r.realm, c.Subject)
		r.set(history.Invited, r.found(err))
		emailed := l.cfg.WasEmailed != nil && l.cfg.WasEmailed(c.email())
		r.read.EmailFailed = !emailed && invitation.EmailState == wire.EmailFailed
		r.set(history.Emailed, emailed || r.read.EmailFailed)
		emailQueued = !emailed && invitation.EmailState == wire.EmailQueued
	}
	r.read.At = l.Now()
	return r.read, emailQueued, r.err
}

func (r *subjectReader) set(fact history.Facts, isTrue bool) {
	if isTrue {
		r.read.Facts |= fact
	}
}

// found reports whether a request succeeded, and records any error other than status 404.
func (r *subjectReader) found(err error) bool {
	if !client.IsStatus(err, http.StatusNotFound) {
		r.err = errors.Join(r.err, err)
	}
	return err == nil
}

func (r *subjectReader) readAccount(ctx context.Context) {
	c := r.change
	if c.session != "" {
		v, err := r.api.Peek(ctx, c.session)
		r.set(history.SignedIn, r.found(err) && v.Valid)
	}
	r.readUser(ctx, c.Subject, history.Exists)
	if c.Kind.Name == history.Rename {
		r.readUser(ctx, c.newName(), history.Renamed)
	}
	if c.Kind.After&history.RoleRecorded != 0 {
		page, err := r.api.ConfigChanges(ctx, changelog.Query{Within: r.realm, Kind: changelog.KindRole, Object: c.Subject})
		r.set(history.RoleRecorded, r.found(err) && len(page.Changes) > 0)
	}
}

// readUser sets the fact exists and the account's other facts if there is a user with this name.
func (r *subjectReader) readUser(ctx context.Context, name string, exists history.Facts) {
	user, err := r.api.UserWithAccount(ctx, r.realm, name)
	if !r.found(err) {
		return
	}
	r.read.Revision = user.Rev
	r.set(exists, true)
	r.set(history.OtherID, r.change.accountID != "" && user.StableID != r.change.accountID)
	r.set(history.Disabled, user.Status == inactive)
	r.set(history.HasRole, user.Role != "")
}

func (r *subjectReader) readJourney(ctx context.Context) {
	export, revision, err := r.api.ExportJourney(ctx, r.realm, r.change.Subject)
	r.read.Revision = revision
	r.set(history.Exists, r.found(err))
	r.set(history.NewTree, bytes.Contains(export, []byte(newVersion+" tree")))
	r.set(history.NewNode, bytes.Contains(export, []byte(newVersion+" node")))
	versions, err := r.api.JourneyVersions(ctx, r.realm, r.change.Subject)
	r.set(history.NewVersion, r.found(err) && len(versions) > 0 && versions[0].Note == newVersion)
}
