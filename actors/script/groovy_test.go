package script

import (
	"strings"
	"testing"
)

// Faults name the lines that people have written.
func FuzzGroovy(f *testing.F) {
	f.Add("import static org.forgerock.json.JsonValue.json\r\nfinal Map<String, Object> a = 'x' /* in\n*/\ndef b\nreturn a")
	f.Fuzz(func(t *testing.T, text string) {
		if made, err := translateGroovy(text); err == nil && strings.Count(made, "\n") != strings.Count(text, "\n")+1 {
			t.Errorf("%q has become %q", text, made)
		}
	})
}
