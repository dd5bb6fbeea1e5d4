package machine

import (
	"strings"
	"testing"
)

// FuzzReadable checks that translation preserves the number of lines of any script.
func FuzzReadable(f *testing.F) {
	for _, text := range []string{
		"for each (var x in [1, 2]) y(x)", "const a = 1; a = `${'}'}`", "v === 'a' / b / \"c\"", "switch (v) { case 'a': }", "try {} catch (e if e) {}",
		"`${`", "/[/]", "'\\", "(((", ")]}", "(a = 1) => a", "class A { b = 1 }", "'a' === b.c[d](e)", "\u200b\u00ad", "var a, {b, c: [d]} = e;",
	} {
		f.Add(text, false)
	}
	f.Fuzz(func(t *testing.T, text string, next bool) {
		if got := translateRhino(text, next); strings.Count(got, "\n") != strings.Count(text, "\n") {
			t.Errorf("translating %q to %q changed the number of lines", text, got)
		}
	})
}
