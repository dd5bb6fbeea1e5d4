package daemon

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/cmd/internal/ready"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

// Demo is how to log in to a member that Seed has filled.
type Demo struct{ Realm, Journey, User, Password string }

// The demo users: one like any other, and an administrator under AM's name.
const (
	demoUser  = "demo"
	demoAdmin = "amadmin"
)

// Seed fills a member for trying it out: journeys, where these may lead, the users demo and amadmin
// with one new password, and a realm /alpha with the same journeys and user. Where
// a folder has the realms, it makes the users alone. It replaces what an earlier Seed
// left.
func (d *Daemon) Seed(ctx context.Context) (Demo, error) {
	demo := Demo{Realm: string(realm.Root), Journey: realm.DefaultSettings().DefaultTree, User: demoUser, Password: rand.Text()}
	hash, err := d.hashing.Hash(ctx, identity.Secret(demo.Password))
	if err != nil {
		return Demo{}, fmt.Errorf("hash the demo password: %w", err)
	}
	users := []identity.Identity{{Realm: realm.Root, Name: demoUser}, {Realm: realm.Root, Name: demoAdmin, Admin: true}}
	if d.folder == nil {
		const alpha = realm.Name("/alpha")
		users = append(users, identity.Identity{Realm: alpha, Name: demoUser})
		if err := retryUnavailable(ctx, func() error { return d.seedJourneys(ctx, alpha) }); err != nil {
			return Demo{}, fmt.Errorf("store the demo journeys: %w", err)
		}
	}
	for _, who := range users {
		if who.Hash = hash; !who.Admin {
			who.Attributes = map[string][]string{"mail": {"demo@example.com"}, "givenName": {"Demo"}, "sn": {"User"}}
		}
		if err := retryUnavailable(ctx, func() error {
			_, err := resources{people: people{d.store}, hashing: d.hashing}.PutIdentity(ctx, who, false)
			return err
		}); err != nil {
			return Demo{}, fmt.Errorf("store the user %s of realm %s: %w", who.Name, who.Realm, err)
		}
	}
	return demo, nil
}

// seedAttempts is how often Seed tries each write. The leader may change while a member joins.
const seedAttempts = 3

// retryUnavailable repeats an idempotent write while the cluster is unavailable.
func retryUnavailable(ctx context.Context, write func() error) error {
	for attempt := 1; ; attempt++ {
		err := write()
		outage, ok := errors.AsType[*unavailable.Error](err)
		if !ok || attempt == seedAttempts {
			return err
		}
		select {
		case <-time.After(outage.RetryAfter):
		case <-ctx.Done():
			return err
		}
	}
}

// devTargets lets a login lead to any program on this machine: to try forward auth out.
const devTargets = `{"validGotoDestinations":["http://127.0.0.1:*/*","http://127.0.0.1:*/*?*","http://localhost:*/*","http://localhost:*/*?*"]}`

// demonstrated are the ready journeys and those of ready.Dev.
func demonstrated() ([]tree.Journey, error) {
	own, err := ready.Dev()
	if err != nil {
		return nil, err
	}
	all, err := ready.All()
	if err != nil {
		return nil, err
	}
	journeys := own.Journeys
	for _, j := range all.Journeys {
		if !slices.ContainsFunc(own.Journeys, func(o tree.Journey) bool { return o.Tree.Name == j.Tree.Name }) {
			journeys = append(journeys, j)
		}
	}
	return journeys, nil
}

// seedJourneys stores the journeys at the top level and in a realm below it.
func (d *Daemon) seedJourneys(ctx context.Context, below realm.Name) error {
	journeys, err := demonstrated()
	if err != nil {
		return err
	}
	body := json.RawMessage(`{"parentPath":"/","active":true,"name":"` + path.Base(string(below)) + `","aliases":[]}`) // as the API stores it
	writes := []realm.DocumentWrite{
		{Document: realm.Document{Kind: realm.KindRealm, Realm: realm.Root, ID: string(below), Body: body}}, {Document: firstLockout()},
	}
	for _, r := range []realm.Name{realm.Root, below} {
		writes = append(writes, realm.DocumentWrite{Document: realm.Document{Kind: realm.KindSettings, Realm: r, ID: realm.DocumentValidation, Body: json.RawMessage(devTargets)}})
		for _, j := range journeys {
			documents, err := j.Documents(r, nodes.Builtin())
			if err != nil {
				return err
			}
			for _, one := range documents {
				writes = append(writes, realm.DocumentWrite{Document: one})
			}
		}
	}
	_, err = d.store.WriteDocuments(ctx, writes)
	return err
}
