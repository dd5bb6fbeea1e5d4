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
	"sojourn/cmd/internal/builtin"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

// Demo holds the realm, journey and credentials with which to log in after Seed.
type Demo struct{ Realm, Journey, User, Password string }

// The usernames that Seed creates: an ordinary user, and an administrator with PingAM's default
// name.
const (
	demoUser  = "demo"
	DemoAdmin = "amadmin"
)

// Seed stores demo data for development mode: journeys, allowed redirect URLs, the users demo and
// amadmin with one random password, and a realm /alpha with the same journeys and demo user. If
// realmsDir is set, it creates only the users. It overwrites the data of an earlier call.
func (d *Daemon) Seed(ctx context.Context) (Demo, error) {
	documents, err := demoDocuments()
	if err != nil {
		return Demo{}, fmt.Errorf("load the demo journeys: %w", err)
	}
	return d.seed(ctx, documents)
}

// seed stores the demo users and, unless realmsDir is set, the result of demoDocuments.
func (d *Daemon) seed(ctx context.Context, documents []realm.DocumentWrite) (Demo, error) {
	demo := Demo{Realm: string(realm.Root), Journey: realm.DefaultSettings().DefaultTree, User: demoUser, Password: rand.Text()}
	hash, err := d.hashing.Hash(ctx, identity.Secret(demo.Password))
	if err != nil {
		return Demo{}, fmt.Errorf("hash the demo password: %w", err)
	}
	users := []identity.Identity{{Realm: realm.Root, Name: demoUser}, {Realm: realm.Root, Name: DemoAdmin, Admin: true}}
	if d.realmsDir == nil {
		users = append(users, identity.Identity{Realm: demoRealm, Name: demoUser})
		if err := retryUnavailable(ctx, func() error {
			_, err := d.store.WriteDocuments(ctx, documents)
			return err
		}); err != nil {
			return Demo{}, fmt.Errorf("store the demo journeys: %w", err)
		}
	}
	for _, user := range users {
		if user.Hash = hash; !user.Admin {
			user.Attributes = map[string][]string{"mail": {"demo@example.com"}, "givenName": {"Demo"}, "sn": {"User"}}
		}
		if err := retryUnavailable(ctx, func() error { return d.seedUser(ctx, user) }); err != nil {
			return Demo{}, fmt.Errorf("store the user %s of realm %s: %w", user.Name, user.Realm, err)
		}
	}
	return demo, nil
}

// seedUser stores a demo user, who keeps the account ID from an earlier start.
func (d *Daemon) seedUser(ctx context.Context, user identity.Identity) error {
	switch existing, err := d.store.Identity(ctx, user.Realm, user.Name); {
	case err == nil:
		user = user.InheritID(existing)
	case !errors.Is(err, identity.ErrNotFound):
		return err
	default:
		if user, err = user.WithNewID(rand.Reader, d.clock.Now()); err != nil {
			return err
		}
	}
	return d.store.PutIdentity(ctx, user, false)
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

// devGotoSettings allows redirects after login to any port on localhost, so that developers can try
// forward auth.
const devGotoSettings = `{"validGotoDestinations":["http://127.0.0.1:*/*","http://127.0.0.1:*/*?*","http://localhost:*/*","http://localhost:*/*?*"]}`

// devSignIn enables the sign-in methods of a new realm, and those that need only the demo's printed emails or an
// identity provider.
const devSignIn = `{"signIn":{"passkey":"enabled","authenticatorApp":"enabled","passwordReset":"enabled","providers":"enabled","registration":"enabled"}}`

// loadDemoJourneys returns the sample journeys and the built-in ones, unchanged. The switches would provide some of
// them, but programs can read and export only stored journeys. It omits the login by emailed code, whose switch is off.
func loadDemoJourneys() ([]tree.Journey, error) {
	dev, err := builtin.LoadDevJourneys()
	if err != nil {
		return nil, err
	}
	all, err := builtin.LoadAllJourneys()
	if err != nil {
		return nil, err
	}
	isEmailSignIn := func(j tree.Journey) bool { return j.Tree.Name == realm.JourneyEmailSignIn }
	return slices.DeleteFunc(slices.Concat(dev.Journeys, all.Journeys), isEmailSignIn), nil
}

// demoRealm is the sub-realm of development mode.
const demoRealm realm.Name = "/alpha"

// demoDocuments returns the writes that create demoRealm, and that store the demo journeys and
// settings both there and in the top-level realm.
func demoDocuments() ([]realm.DocumentWrite, error) {
	journeys, err := loadDemoJourneys()
	if err != nil {
		return nil, err
	}
	body := json.RawMessage(`{"parentPath":"/","active":true,"name":"` + path.Base(string(demoRealm)) + `","aliases":[]}`) // the same JSON that the REST API stores for a realm
	writes, err := initialSettings()
	if err != nil {
		return nil, err
	}
	writes = append(writes, realm.DocumentWrite{Document: realm.Document{Kind: realm.KindRealm, Realm: realm.Root, ID: string(demoRealm), Body: body}})
	writes = slices.DeleteFunc(writes, func(w realm.DocumentWrite) bool { return w.Kind == realm.KindSettings && w.ID == realm.DocumentSojourn })
	types := nodes.Builtin()
	for _, r := range []realm.Name{realm.Root, demoRealm} {
		writes = append(writes, realm.DocumentWrite{Document: realm.Document{Kind: realm.KindSettings, Realm: r, ID: realm.DocumentValidation, Body: json.RawMessage(devGotoSettings)}})
		writes = append(writes, realm.DocumentWrite{Document: realm.Document{Kind: realm.KindSettings, Realm: r, ID: realm.DocumentSojourn, Body: json.RawMessage(devSignIn)}})
		for _, j := range journeys {
			documents, err := j.Documents(r, types)
			if err != nil {
				return nil, err
			}
			for _, doc := range documents {
				writes = append(writes, realm.DocumentWrite{Document: doc})
			}
		}
	}
	return writes, nil
}
