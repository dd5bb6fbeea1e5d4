package catalog

import (
	"errors"
	"log/slog"
	"slices"
	"testing"
	"time"

	"sojourn/actors/catalog/catalogtest"
	"sojourn/actors/journey"
	"sojourn/actors/nodes"
	"sojourn/internal/realm"
)

// A client is read once, and again when one of its realm has changed.
func TestClientsFollowChanges(t *testing.T) {
	docs := &catalogtest.Store{}
	catalog := New(docs, nodes.Builtin(), realm.DefaultDeployment(), slog.New(slog.DiscardHandler), time.Now)
	put := func(scope string) {
		docs.Put(realm.KindClient, "grafana", `{"coreOAuth2ClientConfig":{"scopes":["`+scope+`"]}}`)
	}
	want := func(when, scope string) {
		t.Helper()
		c, err := catalog.Client(t.Context(), realm.Root, "grafana")
		if err != nil || c.ID != "grafana" || !slices.Equal(c.Scopes, []string{scope}) {
			t.Errorf("%s: %+v, %v", when, c, err)
		}
	}
	if _, err := catalog.Client(t.Context(), realm.Root, "grafana"); !errors.Is(err, realm.ErrNoClient) {
		t.Errorf("one that is not there: %v", err)
	}
	put("a")
	catalog.Invalidate(realm.KindClient, realm.Root)
	want("made", "a")
	put("b")
	want("not told yet", "a")
	catalog.Invalidate(realm.KindClient, "/alpha")
	want("told of another realm", "a")
	catalog.Invalidate(realm.KindClient, realm.Root)
	want("told", "b")
	docs.Put(realm.KindClient, "grafana", `{"coreOAuth2ClientConfig":{"status":"Inactive"}}`)
	catalog.Invalidate("", "")
	if _, err := catalog.Client(t.Context(), realm.Root, "grafana"); !errors.Is(err, realm.ErrNoClient) {
		t.Errorf("an inactive one: %v", err)
	}
	if has, err := catalog.AllowsClientOrigin(t.Context(), realm.Root, "https://a.example"); has || err != nil {
		t.Errorf("the origin of none: %v", err)
	}
	if _, err := catalog.Client(t.Context(), "/nowhere", "grafana"); !errors.Is(err, journey.ErrNoRealm) {
		t.Errorf("one of no realm: %v", err)
	}
}

// What is asked of all clients is known of each, and what a change costs is one client.
func TestAllClients(t *testing.T) {
	docs := &countingDocuments{Store: &catalogtest.Store{}}
	catalog := New(docs, nodes.Builtin(), realm.DefaultDeployment(), slog.New(slog.DiscardHandler), time.Now)
	life := func(want time.Duration) {
		t.Helper()
		if got, err := catalog.MaxTokenLifetime(t.Context(), realm.Root); got != want || err != nil {
			t.Errorf("grants live for %s, %v; want %s", got, err, want)
		}
	}
	docs.Put(realm.KindClient, "a", `{"coreOAuth2ClientConfig":{"refreshTokenLifetime":1209600},"advancedOAuth2ClientConfig":{"javascriptOrigins":["https://A.example/"]}}`)
	docs.Put(realm.KindClient, "b", `{}`)
	life(0)
	docs.Put(realm.KindSettings, realm.DocumentProvider, `{}`)
	catalog.Invalidate(realm.KindSettings, realm.Root)
	life(14 * 24 * time.Hour)
	if has, err := catalog.AllowsClientOrigin(t.Context(), realm.Root, "https://a.example"); !has || err != nil {
		t.Errorf("an origin is not known, %v", err)
	}
	before, err := catalog.Client(t.Context(), realm.Root, "b")
	if err != nil {
		t.Fatal(err)
	}
	docs.Remove(realm.KindClient, "a")
	catalog.Invalidate(realm.KindClient, realm.Root)
	life(7 * 24 * time.Hour)
	if after, err := catalog.Client(t.Context(), realm.Root, "b"); after != before || err != nil {
		t.Errorf("a client that did not change was read again, %v", err)
	}
	docs.read = 0
	if _, err := catalog.Client(t.Context(), realm.Root, "out of thin air"); !errors.Is(err, realm.ErrNoClient) || docs.read != 0 {
		t.Errorf("%v, and %d documents were read", err, docs.read)
	}
}
