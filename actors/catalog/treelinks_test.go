package catalog

import (
	"context"
	"log/slog"
	"reflect"
	"testing"
	"time"

	"sojourn/actors/catalog/catalogtest"
	"sojourn/actors/nodes"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// awayDocuments is a store that can be made unavailable.
type awayDocuments struct {
	*catalogtest.Store
	away bool
}

func (d *awayDocuments) Documents(ctx context.Context, kind realm.DocumentKind, r realm.Name) ([]realm.Document, error) {
	if d.away {
		return nil, &unavailable.Error{Reason: "a test"}
	}
	return d.Store.Documents(ctx, kind, r)
}

// Trees specify which pages link to them, and the cached links are used while the store is unavailable. Unchanged
// links keep the same pointer, which is how a page knows that it can be reused.
func TestTreeLinks(t *testing.T) {
	docs := &awayDocuments{Store: &catalogtest.Store{}}
	catalog := New(docs, nodes.Builtin(), realm.DefaultDeployment(), slog.New(slog.DiscardHandler), time.Now)
	for name, document := range map[string]string{
		"Reset":  `{"uiConfig":{"categories":"[]","loginLink":"{\"en\":\"Forgotten?\",\"de\":\"Vergessen?\"}"}}`,
		"Both":   `{"enabled":true,"uiConfig":{"loginLink":"{\"fr\":\"Ici\"}","accountLink":"{\"en\":\"Here\"}"}}`,
		"Off":    `{"enabled":false,"uiConfig":{"loginLink":"{\"en\":\"Off\"}"}}`,
		"Inner":  `{"innerTreeOnly":true,"uiConfig":{"loginLink":"{\"en\":\"Inner\"}"}}`,
		"Empty":  `{"uiConfig":{"loginLink":"{}"}}`,
		"Text":   `{"uiConfig":{"loginLink":"Forgotten?"}}`,
		"Odd":    `{"uiConfig":{"loginLink":7}}`,
		"Silent": `{}`,
	} {
		docs.Put(realm.KindTree, name, document)
	}
	first := catalog.TreeLinks(t.Context(), realm.Root)
	want := &realm.TreeLinks{
		Login:   []realm.TreeLink{{Tree: "Both", Texts: map[string]string{"fr": "Ici"}}, {Tree: "Reset", Texts: map[string]string{"en": "Forgotten?", "de": "Vergessen?"}}},
		Account: []realm.TreeLink{{Tree: "Both", Texts: map[string]string{"en": "Here"}}},
	}
	if !reflect.DeepEqual(first, want) {
		t.Fatalf("got %+v", first)
	}
	for tag, text := range map[string]string{"de": "Vergessen?", "de-AT": "Vergessen?", "es": "Forgotten?"} {
		if got := first.Login[1].Text(tag); got != text {
			t.Errorf("%s: %q", tag, got)
		}
	}
	if got := first.Login[0].Text("es"); got != "Ici" {
		t.Errorf("without English: %q", got)
	}
	if catalog.TreeLinks(t.Context(), realm.Root) != first {
		t.Error("TreeLinks returned a new value although nothing changed")
	}
	catalog.Invalidate(realm.KindTree, realm.Root)
	docs.away = true
	if catalog.TreeLinks(t.Context(), realm.Root) != first {
		t.Error("the cached links were not used while the store was unavailable")
	}
	docs.away = false
	docs.Remove(realm.KindTree, "Both")
	if now := catalog.TreeLinks(t.Context(), realm.Root); len(now.Login) != 1 || now.Account != nil {
		t.Errorf("got %+v", now)
	}
}
