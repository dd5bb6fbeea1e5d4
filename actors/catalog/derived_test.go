package catalog

import (
	"errors"
	"log/slog"
	"testing"
	"time"

	"sojourn/actors/catalog/catalogtest"
	"sojourn/actors/journey"
	"sojourn/actors/nodes"
	"sojourn/internal/realm"
)

func TestLoginFinishesOnTheChainThatItStartedWith(t *testing.T) {
	docs := &catalogtest.Store{}
	newCatalog := func() *Catalog {
		return New(docs, nodes.Builtin(), realm.DefaultDeployment(), slog.New(slog.DiscardHandler), time.Now)
	}
	docs.Put(realm.KindAuthChain, "c", `{"authChainConfiguration":[{"module":"M","criteria":"REQUIRED"}]}`)
	catalog := newCatalog()
	if _, err := catalog.CurrentPlan(t.Context(), realm.Root, "c"); !errors.Is(err, journey.ErrNoTree) {
		t.Fatalf("without its module: %v", err)
	}
	var plans []*Plan
	for _, level := range []string{"1", "2"} {
		docs.Put(realm.KindAuthModule, "M", `{"_type":{"_id":"datastore"},"authenticationLevel":`+level+`}`)
		catalog.Invalidate(realm.KindAuthModule, realm.Root)
		p, err := catalog.CurrentPlan(t.Context(), realm.Root, "c")
		if err != nil {
			t.Fatal(err)
		}
		plans = append(plans, p)
	}
	for i, p := range plans {
		elsewhere, err := newCatalog().PlanAtVersion(t.Context(), realm.Root, "c", p.Version)
		if err != nil {
			t.Fatal(err)
		}
		if level, _ := elsewhere.MaxLevel(0); level != i+1 {
			t.Errorf("version %d has the level %d", i+1, level)
		}
	}
}

// Whoever can change the attribute to which a module sends codes can pass that module.
func TestModuleDeclaresItsRecipient(t *testing.T) {
	docs := &catalogtest.Store{}
	docs.Put(realm.KindAuthModule, "Code", `{"_type":{"_id":"hotp"},"userProfileEmailAttribute":"postalAddress"}`)
	catalog := New(docs, nodes.Builtin(), realm.DefaultDeployment(), slog.New(slog.DiscardHandler), time.Now)
	if all, err := catalog.Recipients(t.Context(), realm.Root); err != nil || all["postalAddress"] == 0 {
		t.Errorf("the recipients are %v: %v", all, err)
	}
}
