package realmdir

import (
	"strings"
	"testing"
	"testing/fstest"

	"golang.org/x/text/encoding/unicode"

	"sojourn/actors/tree"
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
	wide, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().Bytes([]byte("journeys: {}\n"))
	if err != nil {
		t.Fatal(err)
	}
	files, err := readRealmFiles(fstest.MapFS{"a.json": {Data: []byte("{}")}, "b.yaml": {Data: wide}, "other.yaml": {Data: []byte("name: x\n")}})
	if err != nil || len(files) != 2 || files[1].path != "b.yaml" {
		t.Errorf("got %q, %v; want a.json and b.yaml", files, err)
	}
}
