package cli

import (
	"bytes"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"sojourn/cmd/internal/builtin"
	"sojourn/cmd/internal/cli/command"
)

const builtInJourneysIntro = `# Built-in journeys

These diagrams show the [built-in journeys](../guides/journeys.md#add-a-built-in-journey) and the inner journeys that they call. Select a diagram to open it at full size. [Journey diagrams](../guides/journey-diagrams.md#journey-diagrams) explains the symbols.

To draw one yourself, run ` + "`sojourn journeys draw NAME --built-in`.\n"

// generateBuiltInJourneyDocs returns the reference page of the built-in journeys and its diagrams, by
// their paths in docs.
func generateBuiltInJourneyDocs(t *testing.T) map[string]string {
	generated := map[string]string{}
	var outer, inner strings.Builder
	for _, file := range builtin.Files() {
		export, err := builtin.Decode(file.Text)
		if err != nil {
			t.Fatal(err)
		}
		for _, j := range export.Journeys {
			section, origin := &outer, "Added by `sojourn journeys add "+file.Name+"`."
			if j.Tree.InnerOnly {
				section, origin = &inner, "Added with the journeys that call it."
			}
			var svg bytes.Buffer
			env := Env{Stdin: bytes.NewReader(file.Text), Stdout: &svg, Stderr: t.Output()}
			if code := Main(t.Context(), env, []string{"journeys", "draw", j.Tree.Name, "--from", "-"}); code != command.ExitOK {
				t.Fatalf("draw %s: exit code %d", j.Tree.Name, code)
			}
			image := "images/journeys/" + j.Tree.Name + ".svg"
			generated[image] = svg.String()
			fmt.Fprintf(section, "\n### %s\n\n%s\n\n[![Diagram of the journey %[1]s](../%[3]s)](../%[3]s)\n", j.Tree.Name, strings.TrimSpace(j.Tree.Description+" "+origin), image)
		}
	}
	generated["reference/built-in-journeys.md"] = builtInJourneysIntro + "\n## Journeys that users start\n" + outer.String() + "\n## Inner journeys\n" + inner.String()
	return generated
}

func TestDiagramReferencesAreUpToDate(t *testing.T) {
	const docs = "../../../docs/"
	generated := generateBuiltInJourneyDocs(t)
	for page, text := range generated {
		expectGeneratedPage(t, page, text)
	}
	images, _ := filepath.Glob(docs + "images/journeys/*")
	for _, image := range images {
		if generated[strings.TrimPrefix(filepath.ToSlash(image), docs)] == "" {
			t.Errorf("%s shows no built-in journey: delete it", image)
		}
	}
}
