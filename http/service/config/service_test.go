package config_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"sojourn/http/api/apitest"
	"sojourn/http/changelog"
	"sojourn/http/service"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
)

func scriptDocument(id, name, context, source string) realm.Document {
	body := fmt.Appendf(nil, `{"name":%q,"context":%q,"language":"JAVASCRIPT","evaluatorVersion":"2.0","script":[%q]}`, name, context, source)
	return realm.Document{Kind: realm.KindScript, Realm: realm.Root, ID: id, Body: body}
}

func library(id, name string) realm.Document {
	return scriptDocument(id, name, "LIBRARY", "exports.a = 1;")
}

func put(d realm.Document) realm.DocumentWrite { return realm.DocumentWrite{Document: d} }
func remove(d realm.Document) realm.DocumentWrite {
	return realm.DocumentWrite{Document: d, Delete: true}
}

func TestApplyRefusesOnlyNewViolations(t *testing.T) {
	user := scriptDocument("u", "Check", "AUTHENTICATION_TREE_DECISION_NODE", `require("shared");`)
	stored := []realm.DocumentWrite{put(library("a", "shared")), put(user), put(library("b", "twin")), put(library("c", "twin"))}
	for name, c := range map[string]struct {
		writes  []realm.DocumentWrite
		refusal string
	}{
		"a second library of one name":    {writes: []realm.DocumentWrite{put(library("d", "shared"))}, refusal: "shared"},
		"deleting a library in use":       {writes: []realm.DocumentWrite{remove(library("a", "shared"))}, refusal: "used by script u (Check)"},
		"renaming a library in use":       {writes: []realm.DocumentWrite{put(library("a", "other"))}, refusal: "used by script u (Check)"},
		"deleting it with its user":       {writes: []realm.DocumentWrite{remove(library("a", "shared")), remove(user)}},
		"passing the name to another":     {writes: []realm.DocumentWrite{remove(library("a", "shared")), put(library("d", "shared"))}},
		"editing one of two stored twins": {writes: []realm.DocumentWrite{put(scriptDocument("b", "twin", "LIBRARY", "exports.b = 2;"))}},
	} {
		t.Run(name, func(t *testing.T) {
			f := apitest.New(t)
			if err := restore(f, stored...); err != nil {
				t.Fatal(err)
			}
			change := func(tx *config.Tx) error { return tx.Write(t.Context(), c.writes...) }
			before := fmt.Sprint(f.Docs.All)
			_, dryRunErr := f.Service.DryRun(t.Context(), change)
			if fmt.Sprint(f.Docs.All) != before {
				t.Error("the dry run has changed the store")
			}
			_, err := f.Service.Apply(t.Context(), f.Service.History.Log, change)
			if fmt.Sprint(err) != fmt.Sprint(dryRunErr) || (err == nil) != (c.refusal == "") || !strings.Contains(fmt.Sprint(err), c.refusal) {
				t.Errorf("got %v, and %v in the dry run; want %q", err, dryRunErr, c.refusal)
			}
			if isChanged := fmt.Sprint(f.Docs.All) != before; isChanged != (err == nil) {
				t.Errorf("the store has changed: %t, after the error %v", isChanged, err)
			}
		})
	}
}

// Each member counts the realm's documents, and adds one that is named by that count.
func TestWhatAChangeHasReadHoldsAtItsCommit(t *testing.T) {
	const members = 16
	f := apitest.New(t)
	errs := make([]error, members)
	var writers sync.WaitGroup
	for i := range members {
		member := *f.Service
		member.History = config.NewHistory(f.Docs, f.Service.History.Now, f.Service.History.Log)
		other := realm.Document{Kind: realm.KindGroup, Realm: realm.Root, ID: fmt.Sprint("member-", i)}
		writers.Go(func() {
			_, errs[i] = member.Apply(t.Context(), member.History.Log, func(tx *config.Tx) error {
				groups, err := tx.Documents(t.Context(), other.Kind, other.Realm)
				runtime.Gosched()
				other.Body = json.RawMessage(strconv.Itoa(len(groups)))
				return errors.Join(err, tx.Write(t.Context(), realm.DocumentWrite{Document: other}))
			})
		})
	}
	writers.Wait()
	groups, err := f.Docs.Documents(t.Context(), realm.KindGroup, realm.Root)
	counts := map[string]bool{}
	for _, d := range groups {
		counts[string(d.Body)] = true
	}
	if err = errors.Join(append(errs, err)...); err != nil || len(counts) != members {
		t.Errorf("%d members saw %d different counts: %v", members, len(counts), err)
	}
}

// PingAM's default script, which would take the place of the deleted one, lets everyone pass.
func TestChangeIsAuthorizedAgainAtItsCommit(t *testing.T) {
	f := apitest.New(t)
	errRevoked := errors.New("revoked")
	var verdict error
	d := library("a", "shared")
	_, err := f.Service.Apply(service.WithAuthorization(t.Context(), func() error { return verdict }), f.Service.History.Log, func(tx *config.Tx) error {
		verdict = errRevoked
		return tx.Write(t.Context(), put(d))
	})
	if _, readErr := f.Service.Document(t.Context(), d.Kind, d.Realm, d.ID); !errors.Is(err, errRevoked) || readErr == nil {
		t.Errorf("got %v, and the document is stored: %t", err, readErr == nil)
	}
}

func TestDefaultScriptOfANodeCannotBeDeleted(t *testing.T) {
	const id = "01e1a3c0-038b-4c16-956a-6c9d89328cff"
	changed := scriptDocument(id, "Check", "AUTHENTICATION_TREE_DECISION_NODE", `outcome = "false";`)
	node := realm.Document{Kind: realm.KindNode, Realm: realm.Root, ID: apitest.NodeID, Body: []byte(`{"_type":{"_id":"ScriptedDecisionNode"},"script":"` + id + `"}`)}
	f := apitest.New(t)
	if err := restore(f, put(changed), put(node)); err != nil {
		t.Fatal(err)
	}
	_, err := f.Service.DryRun(t.Context(), func(tx *config.Tx) error { return tx.Delete(t.Context(), changed, realm.Precondition{}) })
	if _, isRefused := errors.AsType[*service.ConflictError](err); !isRefused {
		t.Errorf("got %v, want a conflict", err)
	}
}

// restore stores documents without any check, as an earlier release may have.
func restore(f *apitest.Fixture, writes ...realm.DocumentWrite) error {
	_, err := f.Service.Apply(f.T.Context(), f.Service.History.Log, func(tx *config.Tx) error { return tx.Restore(f.T.Context(), writes...) })
	return err
}

// Package changelog cannot import the table, because clients depend on it.
func TestHistoryCanBeFilteredByEveryKind(t *testing.T) {
	for _, kind := range config.Kinds() {
		if !slices.Contains(changelog.Kinds(), string(kind.Name)) {
			t.Errorf("changelog.Kinds lacks %s", kind.Name)
		}
	}
}
