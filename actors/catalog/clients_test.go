package catalog

import (
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/actors/catalog/catalogtest"
	"sojourn/actors/journey"
	"sojourn/actors/nodes"
	"sojourn/internal/realm"
)

// An OAuth client is cached, and is reloaded when any client in its realm changes.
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
		t.Errorf("unknown client: got %v, want ErrNoClient", err)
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
		t.Errorf("inactive client: got %v, want ErrNoClient", err)
	}
	if has, err := catalog.AllowsClientOrigin(t.Context(), realm.Root, "https://a.example"); has || err != nil {
		t.Errorf("an origin that no client lists is allowed, or the check failed: %v", err)
	}
	if _, err := catalog.Client(t.Context(), "/nowhere", "grafana"); !errors.Is(err, journey.ErrNoRealm) {
		t.Errorf("unknown realm: got %v, want ErrNoRealm", err)
	}
}

// The maximum token lifetime and the allowed origins cover all OAuth clients, and a change reloads only the client
// that changed.
func TestAllClients(t *testing.T) {
	docs := &countingDocuments{Store: &catalogtest.Store{}}
	catalog := New(docs, nodes.Builtin(), realm.DefaultDeployment(), slog.New(slog.DiscardHandler), time.Now)
	life := func(want time.Duration) {
		t.Helper()
		if got, err := catalog.MaxTokenLifetime(t.Context(), realm.Root); got != want || err != nil {
			t.Errorf("MaxTokenLifetime returned %s, %v; want %s", got, err, want)
		}
	}
	docs.Put(realm.KindClient, "a", `{"coreOAuth2ClientConfig":{"refreshTokenLifetime":1209600},"advancedOAuth2ClientConfig":{"javascriptOrigins":["https://A.example/"]}}`)
	docs.Put(realm.KindClient, "b", `{}`)
	life(0)
	docs.Put(realm.KindSettings, realm.DocumentProvider, `{}`)
	catalog.Invalidate(realm.KindSettings, realm.Root)
	life(14 * 24 * time.Hour)
	if has, err := catalog.AllowsClientOrigin(t.Context(), realm.Root, "https://a.example"); !has || err != nil {
		t.Errorf("a client's origin is not allowed: %v", err)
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
		t.Errorf("unknown client: got %v after %d document reads, want ErrNoClient without any", err, docs.read)
	}
}

// Decoding a client logs its settings without effect, which shows when it happens.
func TestClientLookupDecodesOnlyThatClient(t *testing.T) {
	var log strings.Builder
	docs := &catalogtest.Store{}
	catalog := New(docs, nodes.Builtin(), realm.DefaultDeployment(), slog.New(slog.NewTextHandler(&log, nil)), time.Now)
	for _, id := range []string{"wanted", "other"} {
		docs.Put(realm.KindClient, id, `{"advancedOAuth2ClientConfig":{"subjectType":"pairwise"}}`)
	}
	if _, err := catalog.Client(t.Context(), realm.Root, "wanted"); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(log.String(), "client wanted") || strings.Contains(log.String(), "client other") {
		t.Errorf("logged %s", log.String())
	}
}
