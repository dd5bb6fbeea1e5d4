package realmdir

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/fstest"

	"sojourn/http/service/config"
)

func TestExportRemovesOnlyItsOwnFilesOfDeletedRealms(t *testing.T) {
	dir := t.TempDir()
	declare := func(name string) *fstest.MapFile {
		return &fstest.MapFile{Data: []byte(`{"realm":{"` + name + `":{}}}`)}
	}
	if err := os.CopyFS(dir, fstest.MapFS{
		"kept/realm.json": declare("/kept"), "kept/Login.journey.json": {},
		"old/realm.json": declare("/old"), "old/Login.journey.json": {}, "old/eu/realm.json": declare("/old/eu"),
		"noted/realm.json": declare("/noted"), "noted/README.md": {},
		"other/realm.json": {Data: []byte("{}")}, "other/settings.json": {},
	}); err != nil {
		t.Fatal(err)
	}
	if err := removeDeletedRealms(dir, map[string]bool{filepath.Join(dir, "kept"): true}, config.Kinds()); err != nil {
		t.Fatal(err)
	}
	got, err := fs.Glob(os.DirFS(dir), "*/*")
	if want := []string{"kept/Login.journey.json", "kept/realm.json", "noted/README.md", "other/realm.json", "other/settings.json"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}
