package builtin

import (
	"flag"
	"os"
	"slices"
	"strings"
	"testing"

	"sojourn/actors/tree"
)

var rewrite = flag.Bool("rewrite", false, "add the current fingerprints to versions.txt")

// listVersions returns the lines of versions.txt for journeys and their email templates.
func listVersions(journeys []tree.Journey) (lines []string) {
	for _, j := range journeys {
		lines = append(lines, formatVersion(KindJourney, j.Tree.Name, fingerprintJourney(j)))
		for name, template := range j.EmailTemplates {
			lines = append(lines, formatVersion(KindEmailTemplate, name, fingerprintTemplate(template)))
		}
	}
	return lines
}

// The next release can update only those versions that this release has recorded.
func TestVersionsAreRecorded(t *testing.T) {
	c, err := LoadCatalog()
	if err != nil {
		t.Fatal(err)
	}
	missing := slices.DeleteFunc(listVersions(c.builtIn.Journeys), func(line string) bool { return strings.Contains(versions, line) })
	slices.Sort(missing)
	lines := strings.Join(slices.Compact(missing), "")
	switch {
	case lines == "":
	case *rewrite:
		if err := os.WriteFile("versions.txt", []byte(versions+lines), 0o600); err != nil {
			t.Fatal(err)
		}
	default:
		t.Errorf("versions.txt lacks these lines; run go test ./cmd/internal/builtin -run Versions -rewrite\n%s", lines)
	}
}
