package effect

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"sojourn/actors/node"
	"sojourn/internal/realm"
)

// Run handles every effect that package node defines.
func TestRunHandlesEveryEffect(t *testing.T) {
	run, err := os.ReadFile("effect.go")
	if err != nil {
		t.Fatal(err)
	}
	files, _ := filepath.Glob("../node/*.go")
	effects := 0
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, found := range regexp.MustCompile(`(?m)^func \((\w+)\) zeroResult\(`).FindAllSubmatch(text, -1) {
			effects++
			if name := string(found[1]); !strings.Contains(string(run), "case node."+name+":") {
				t.Errorf("Runner.Run does not handle node.%s", name)
			}
		}
	}
	if effects == 0 {
		t.Error("no effects were found")
	}
}

func TestReadValue(t *testing.T) {
	set := func(name string) (string, bool) { return "that of " + name, true }
	for want, config := range map[string]Config{"that of a.b": {LookupPlaceholder: set}, "": {}} {
		if got, err := (&Runner{config}).Run(t.Context(), Invocation{}, realm.Root, node.ReadValue{Name: "a.b"}); got != want || err != nil {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
}
