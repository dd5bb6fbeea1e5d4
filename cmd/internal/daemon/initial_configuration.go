package daemon

import (
	"context"
	"encoding/json"
	"errors"

	"sojourn/actors/nodes"
	"sojourn/cmd/internal/builtin"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// defaultJourney names the built-in journey that is installed in a new cluster.
const defaultJourney = "login"

// defaultLockoutSettings returns the global settings that enable account lockout in a new cluster.
// Without this document, PingAM's default applies, which is no lockout.
func defaultLockoutSettings() realm.Document {
	return realm.Document{Kind: realm.KindGlobal, Realm: realm.Root, ID: realm.DocumentAuthentication, Body: json.RawMessage(
		`{"defaults":{"accountlockout":{"loginFailureLockoutMode":true,"lockoutDuration":5,"lockoutDurationMultiplier":2}}}`)}
}

// initialSettings returns the writes of a new cluster's global settings, and of the top-level realm's sign-in methods.
func initialSettings() ([]realm.DocumentWrite, error) {
	body, err := settings.InitialGlobalDocument()
	baseline := realm.Document{Kind: realm.KindGlobal, Realm: realm.Root, ID: realm.DocumentSojourn, Body: body}
	return []realm.DocumentWrite{{Document: defaultLockoutSettings()}, {Document: baseline}, initialSignIn(realm.Root)}, err
}

func initialSignIn(r realm.Name) realm.DocumentWrite {
	return realm.DocumentWrite{Document: realm.Document{Kind: realm.KindSettings, Realm: r, ID: realm.DocumentSojourn, Body: settings.InitialSignIn(realm.SignIn{})}}
}

// installDefaultJourney stores the default journey and the default settings if the cluster is new and
// has no journeys. It reports whether this member installed the journey.
func (d *Daemon) installDefaultJourney(ctx context.Context) (installed bool, err error) {
	if established, err := d.registry.IsClusterEstablished(ctx); err != nil || established {
		return false, err
	}
	trees, err := d.store.Documents(ctx, realm.KindTree, realm.Root)
	if err != nil || len(trees) > 0 {
		return false, err
	}
	documents, err := defaultJourneyDocuments(realm.Root)
	if err != nil {
		return false, err
	}
	dependencies, treeDoc := documents[:len(documents)-1], documents[len(documents)-1] // the tree refers to the other documents, so it is stored last
	writes, err := initialSettings()
	if err != nil {
		return false, err
	}
	for _, doc := range dependencies {
		writes = append(writes, realm.DocumentWrite{Document: doc})
	}
	if _, err := d.store.WriteDocuments(ctx, writes); err != nil {
		return false, err
	}
	_, installed, err = d.store.PutDocument(ctx, treeDoc, realm.Precondition{IfNoneMatch: true})
	if errors.Is(err, realm.ErrConflict) {
		return false, nil
	}
	return installed, err
}

func defaultJourneyDocuments(r realm.Name) ([]realm.Document, error) {
	export, err := builtin.LoadJourneys(defaultJourney)
	if err != nil {
		return nil, err
	}
	return export.Journeys[0].Documents(r, nodes.Builtin())
}
