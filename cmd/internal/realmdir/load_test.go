package realmdir

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/fstest"

	"sojourn/cts/record"
	"sojourn/http/client"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
)

// smallStore refuses a transaction with more than two parts' worth of documents.
type smallStore struct{ config.Store }

func (s smallStore) Commit(ctx context.Context, tx record.Transaction) (record.OperationResult, error) {
	size := 0
	for _, w := range tx.Attached {
		size += len(w.Body)
	}
	if size > 2*partBytes {
		return record.OperationResult{}, record.ErrTooLarge
	}
	return s.Store.Commit(ctx, tx)
}

func TestDirectoryTooLargeForOneTransactionIsLoaded(t *testing.T) {
	const templates = 45
	in := newInstallation(t)
	in.Service.History.Store = smallStore{Store: in.Docs}
	files := map[string]string{}
	for i := range templates {
		files[fmt.Sprintf("beta/%d.json", i)] = fmt.Sprintf(`{"emailTemplate":{"t%d":{"subject":{"en":"Hi"},"message":{"en":"Hi"},"styles":%q}}}`, i, strings.Repeat("a", 200<<10))
	}
	errs := in.load(writeFiles(t, files))
	if stored, err := in.Service.Documents(t.Context(), realm.KindEmailTemplate, "/beta"); errs != nil || err != nil || len(stored) != templates {
		t.Errorf("%d templates are stored: %v, %v", len(stored), errs, err)
	}
}

func TestInvalidRealmYAMLDeletesNothing(t *testing.T) {
	in := newInstallation(t)
	if errs := in.load(writeFiles(t, map[string]string{"beta/realm.yaml": "settings: {sojourn: {mfa.mode: always}}"})); errs != nil {
		t.Fatal(errs)
	}
	errs := in.load(writeFiles(t, map[string]string{"beta/realm.yaml": "clients: {a: {redirectionUris: [/relative]}}"}))
	if errs == nil || !in.has(config.Address{Kind: realm.KindSettings, Realm: "/beta", ID: realm.DocumentSojourn}) {
		t.Errorf("the policy is gone; the errors are %v", errs)
	}
}

// Whatever a realm.yaml contains, the loader ends with a verdict that names the file.
func FuzzRealmYAML(f *testing.F) {
	f.Add(exampleRealm)
	for _, s := range specimens() {
		f.Add(s.yaml)
	}
	environment := config.NewEnvironment(realm.DefaultDeployment())
	f.Fuzz(func(t *testing.T, text string) {
		if strings.Contains(text, keyFromFile) { // it would read this machine's files
			t.Skip()
		}
		l := loader{service: config.NewOffline(environment), log: slog.New(slog.DiscardHandler), isDryRun: true}
		dir, err := l.load(t.Context(), t.TempDir(), fstest.MapFS{}, []realmFile{{path: "beta/realm.yaml", raw: []byte(text)}})
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range dir.Errors {
			if !strings.HasSuffix(e.File, yamlFileName) {
				t.Errorf("the error names no file: %v", e)
			}
		}
	})
}

// upgradingStore is one whose leader could write a transaction only in several steps.
type upgradingStore struct{ config.Store }

func (s upgradingStore) Commit(ctx context.Context, tx record.Transaction) (record.OperationResult, error) {
	if tx.IsIndivisible {
		return record.OperationResult{}, record.ErrNeedsSteps
	}
	return s.Store.Commit(ctx, tx)
}

// The loader repeats its work by itself, so it need not be atomic.
func TestOnlyApplyIsRefusedIfItCannotBeAtomic(t *testing.T) {
	in := newInstallation(t)
	in.Service.History.Store = upgradingStore{Store: in.Docs}
	dir := writeFiles(t, map[string]string{"realm.yaml": "groups: {a: {}, b: {}}"})
	if _, errs := in.apply(dir, client.ApplyOptions{}); !strings.Contains(fmt.Sprint(errs), "upgrade") {
		t.Errorf("apply: got %v, want advice to finish the upgrade", errs)
	}
	if errs := in.load(dir); errs != nil || !in.has(config.Address{Kind: realm.KindGroup, Realm: realm.Root, ID: "b"}) {
		t.Errorf("the loader has not stored the groups: %v", errs)
	}
}

// Release 0.4.0 ignored these files, and every export of PingAM has them.
func TestUnusableStockObjectsAreNoError(t *testing.T) {
	const chain = `{"authenticationChains":{"%s":{"authChainConfiguration":[{"module":"Amster","criteria":"REQUIRED"}]}}}`
	files := map[string]string{
		"root/modules.json": `{"authenticationModules":{"amster":{"_type":{"_id":"amster"}},"oath":{"_type":{"_id":"oath"}}}}`,
		"root/stock.json":   fmt.Sprintf(chain, "amsterService"),
	}
	if errs := newInstallation(t).load(writeFiles(t, files)); len(errs) > 0 {
		t.Errorf("got %v", errs)
	}
	files["root/own.json"] = fmt.Sprintf(chain, "own")
	if errs := newInstallation(t).load(writeFiles(t, files)); len(errs) != 1 {
		t.Errorf("a chain that needs a skipped module gives %v", errs)
	}
}
