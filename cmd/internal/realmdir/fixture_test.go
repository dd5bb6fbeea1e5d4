package realmdir

import (
	"context"
	"log/slog"
	"net/http/httptest"
	"os"
	"testing"
	"testing/fstest"

	"sojourn/http/api/apitest"
	"sojourn/http/changelog"
	"sojourn/http/client"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
)

// installation is the REST API on the real services, with an empty store in memory.
type installation struct {
	*apitest.Fixture

	t      *testing.T
	client *client.Client
	env    map[string]string
}

func newInstallation(t *testing.T, edit ...func(*apitest.Config)) *installation {
	t.Helper()
	f := apitest.New(t, append(edit, func(c *apitest.Config) { c.API.Log = slog.New(slog.DiscardHandler) })...)
	server := httptest.NewServer(f.Handler)
	t.Cleanup(server.Close)
	c, err := client.New(client.Config{Base: server.URL + "/am", Operator: apitest.OperatorToken})
	if err != nil {
		t.Fatal(err)
	}
	return &installation{Fixture: f, t: t, client: c, env: map[string]string{}}
}

func writeFiles(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	folder := fstest.MapFS{}
	for name, text := range files {
		folder[name] = &fstest.MapFile{Data: []byte(text)}
	}
	if err := os.CopyFS(dir, folder); err != nil {
		t.Fatal(err)
	}
	return dir
}

func (in *installation) documents(includeSecrets bool) []changelog.Document {
	exported, err := in.client.ExportConfiguration(context.Background(), "/", includeSecrets)
	if err != nil {
		in.t.Error(err)
	}
	return exported.Documents
}

func (in *installation) export(asYAML bool) string {
	in.t.Helper()
	dir := in.t.TempDir()
	if err := Export(dir, in.documents(true), ExportOptions{Environment: in.Service.Environment, YAML: asYAML, HasSecrets: true, Report: func(string, int, []string) {}}); err != nil {
		in.t.Fatal(err)
	}
	return dir
}

// apply does what "sojourn realms apply" does, and returns the errors with their places.
func (in *installation) apply(name string, o client.ApplyOptions) (outcome changelog.Outcome, errs []FileError) {
	dir, err := Read(name, ReadOptions{
		Environment: in.Service.Environment, Getenv: func(name string) string { return in.env[name] }, Stored: DocumentsOf(in.documents(false)), KeepsOthers: !o.Prune,
	})
	if err != nil {
		return outcome, []FileError{{File: name, Err: err}}
	}
	if len(dir.Errors) > 0 {
		return outcome, dir.Errors
	}
	outcome, err = in.client.ApplyConfiguration(context.Background(), "/", dir.Desired(realm.Root).ForAPI(), o)
	for _, refusal := range outcome.Refused {
		errs = append(errs, dir.Locate(refusal))
	}
	if err != nil && errs == nil {
		errs = []FileError{{File: name, Err: err}}
	}
	return outcome, errs
}

func (in *installation) mustApply(dir string, o client.ApplyOptions) changelog.Outcome {
	in.t.Helper()
	outcome, errs := in.apply(dir, o)
	if errs != nil {
		in.t.Fatalf("apply: %v", errs)
	}
	return outcome
}

// load does what a leader does with its realmsDir.
func (in *installation) load(dir string) []FileError {
	fsys := os.DirFS(dir)
	files, err := readRealmFiles(fsys)
	if err != nil {
		return []FileError{{File: dir, Err: err}}
	}
	l := loader{service: in.Service, log: slog.New(slog.DiscardHandler)}
	loaded, err := l.load(context.Background(), dir, fsys, files)
	if err != nil {
		in.t.Error(err)
		return nil
	}
	return loaded.Errors
}

func (in *installation) has(a config.Address) bool {
	_, err := in.Service.Document(context.Background(), a.Kind, a.Realm, a.ID)
	return err == nil
}
