package load

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"sojourn/cmd/internal/chaos/history"
	"sojourn/http/changelog"
	"sojourn/http/client"
	"sojourn/http/wire"
)

// adminSlowdown is added to an administrator's pause with each change. Even a run of a day then fits
// into the cluster's change history, which the final reads search.
const adminSlowdown = 3 * time.Millisecond

// change is an administrative change, with what is needed to read its subject.
type change struct {
	history.Change
	number    int
	accountID string       // empty if the subject is a journey, or did not exist before
	session   wire.TokenID // empty if the user did not log in
}

func (c *change) newName() string { return c.Subject + "-renamed" }
func (c *change) email() string   { return c.Subject + "@chaos.invalid" }

// admin is a worker that makes administrative changes, each to a new account or journey.
type admin struct {
	*worker
	latency time.Duration // of the last acknowledged change
}

// checkAdministrable sets Config.Admins to zero if the cluster's release predates the change history.
func (l *Load) checkAdministrable(ctx context.Context, c *client.Client) error {
	if l.cfg.Admins == 0 {
		return nil
	}
	_, err := c.ConfigChanges(ctx, changelog.Query{Within: l.cfg.Realm, Limit: 1})
	if client.IsStatus(err, http.StatusNotFound) {
		l.cfg.Admins = 0
	} else if err != nil {
		return fmt.Errorf("chaos: read the change history: %w", err)
	}
	return nil
}

// Administers reports whether the load makes administrative changes. Call it after Prepare.
func (l *Load) Administers() bool { return l.cfg.Admins > 0 }

// ChangeHistory returns the administrative changes. Call it after Run.
func (l *Load) ChangeHistory() []history.Change {
	all := make([]history.Change, len(l.changes))
	for i, c := range l.changes {
		all[i] = c.Change
	}
	return all
}

// makeChange creates a subject on one member, changes it on the next, and reads an acknowledged
// change on a third. If the subject cannot be created, it is abandoned.
func (a *admin) makeChange(ctx context.Context) {
	l := a.load
	c := &change{number: int(l.changeCount.Add(1))}
	defer sleep(ctx, 2*l.cfg.Pause+time.Duration(c.number)*adminSlowdown)
	kinds := history.ChangeKinds(l.cfg.WasEmailed != nil)
	c.Kind = kinds[a.random.IntN(len(kinds))]
	c.Subject = fmt.Sprintf("chaos-change-%06d", c.number) // of fixed length, because the history is searched by substring
	c.Start = l.Now()
	if err := l.createSubject(ctx, l.targets()[a.nextMember()].admin, c); err != nil {
		l.sampleChangeError(ctx, c, err)
		return
	}
	a.sendAndRecordChange(ctx, c)
	if c.Outcome != history.OK {
		return
	}
	if read, _, err := l.readSubject(ctx, a.nextMember(), c); err == nil {
		c.Probe = &read
	}
}

// sendAndRecordChange sends the request of c. Half of the time, it hangs up at a random moment of the
// time that a change takes. The end of the load does not cancel the request.
func (a *admin) sendAndRecordChange(ctx context.Context, c *change) {
	l := a.load
	patience := l.cfg.Timeout
	if fraction := 2 * a.random.Float64(); fraction < 1 && a.latency > 0 {
		patience = time.Duration(fraction * float64(a.latency))
	}
	c.Member = a.nextMember()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), patience)
	defer cancel()
	sent := l.Now()
	err := l.sendChange(ctx, l.targets()[c.Member].admin, c)
	c.End = l.Now()
	c.Outcome = classifyError(err)
	if err == nil {
		a.latency = c.End - sent
	}
	l.sampleChangeError(ctx, c, err)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.changes = append(l.changes, c)
}

// sampleChangeError keeps err as an example for the report, unless a fault or ctx explains it.
func (l *Load) sampleChangeError(ctx context.Context, c *change, err error) {
	if o := classifyError(err); ctx.Err() == nil && (o == history.InvalidResponse || o == history.Unauthorized) {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.addSample("%s %s, %v after the start: %v", c.Kind.Name, c.Subject, l.Now().Round(time.Millisecond), err)
	}
}

// createSubject establishes the facts that hold before c.
func (l *Load) createSubject(ctx context.Context, api *client.Client, c *change) (err error) {
	user := wire.User{Name: c.Subject}
	signsIn := c.Kind.Before&history.SignedIn != 0
	switch {
	case c.Kind.Name == history.Create:
		return nil
	case c.Kind.Name == history.Publish:
		return l.publish(ctx, api, c, oldVersion)
	case c.Kind.After&history.Emailed != 0:
		user.Attributes = map[string][]string{"mail": {c.email()}}
	case signsIn:
		user.Hash = l.passwordHash
	}
	if err := api.CreateUser(ctx, l.cfg.Realm, user); err != nil {
		return err
	}
	if c.accountID, err = api.UserID(ctx, l.cfg.Realm, c.Subject); err != nil || !signsIn {
		return err
	}
	reply, err := api.Start(ctx, client.Journey{Realm: l.cfg.Realm, Tree: onePageJourney, Username: c.Subject, Password: l.password})
	if err != nil {
		return err
	}
	if reply.Success == nil {
		return errNoToken
	}
	c.session = reply.Success.TokenID
	return nil
}

// sendChange sends the one request that makes c.
func (l *Load) sendChange(ctx context.Context, api *client.Client, c *change) (err error) {
	realm := l.cfg.Realm
	withRole := wire.User{Name: c.Subject, Attributes: map[string][]string{"sojournRole": {"reader"}}}
	switch c.Kind.Name {
	case history.Create:
		err = api.CreateUser(ctx, realm, withRole)
	case history.Rename:
		_, err = api.RenameUser(ctx, realm, c.Subject, c.newName())
	case history.Disable:
		_, err = api.UpdateUser(ctx, realm, wire.User{Name: c.Subject, Status: inactive})
	case history.Delete:
		err = api.DeleteUser(ctx, realm, c.Subject)
	case history.ChangeRole:
		_, err = api.UpdateUser(ctx, realm, withRole)
	case history.Invite:
		_, err = api.InviteUser(ctx, realm, c.Subject, wire.InvitationRequest{})
	case history.Publish:
		err = l.publish(ctx, api, c, newVersion)
	}
	return err
}

const inactive = "Inactive"

// The versions of a published journey, which its tree, its node and its note each name.
const (
	oldVersion = "old"
	newVersion = "new"
)

// publishedJourney is a journey in which every login fails. Its arguments are the name, the node's ID
// and the version.
const publishedJourney = `{
	"tree": {"_id": %[1]q, "description": "%[3]s tree", "entryNodeId": %[2]q, "nodes": {
		%[2]q: {"nodeType": "SetSessionPropertiesNode", "connections": {"outcome": "e301438c-0bd0-429c-ab0c-66126501069a"}}}},
	"nodes": {%[2]q: {"_id": %[2]q, "_type": {"_id": "SetSessionPropertiesNode"}, "properties": {"version": "%[3]s node"}}}
}`

func (l *Load) publish(ctx context.Context, api *client.Client, c *change, version string) error {
	nodeID := fmt.Sprintf("c4a05000-0000-4000-9000-%012d", c.number)
	export := fmt.Appendf(nil, publishedJourney, c.Subject, nodeID, version)
	_, err := api.ImportJourney(ctx, l.cfg.Realm, c.Subject, export, client.JourneyOptions{Note: version})
	return err
}
