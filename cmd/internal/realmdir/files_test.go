package realmdir

import (
	"strings"
	"testing"
	"testing/fstest"

	"golang.org/x/text/encoding/unicode"

	"sojourn/actors/tree"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
)

func TestUnreadableYAMLIsReported(t *testing.T) {
	for want, content := range map[string][]byte{
		"a.yaml: line 2 is not UTF-8": []byte("journeys:\n  Gr\xf6sse: {}\n"),
		"a.yaml: larger than 8 MiB":   make([]byte, tree.MaxFileSize+1),
	} {
		dir := fstest.MapFS{"good.json": {Data: []byte(gateJourney)}, "a.yaml": {Data: content}, "other.yaml": {Data: []byte("name: Gr\xf6sse\n")}}
		_, err := readJourneyFS(dir, "/", JourneyFilter{})
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "other.yaml") {
			t.Errorf("got %v, want only %q", err, want)
		}
	}
}

func TestRealmsDirReadsUTF16YAML(t *testing.T) {
	wide, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().Bytes([]byte("clients: {a: {}}\n"))
	if err != nil {
		t.Fatal(err)
	}
	in := newInstallation(t)
	errs := in.load(writeFiles(t, map[string]string{"b.yaml": string(wide), "other.yaml": "name: x\n"}))
	if errs != nil || !in.has(config.Address{Kind: realm.KindClient, Realm: realm.Root, ID: "a"}) {
		t.Errorf("the client is missing: %v", errs)
	}
}
