package script

import (
	"strings"
	"testing"
)

// FuzzGroovy checks that translation preserves lines, so that errors point to the line in the original script.
func FuzzGroovy(f *testing.F) {
	f.Add("import static org.forgerock.json.JsonValue.json\r\nfinal Map<String, Object> a = 'x' /* in\n*/\ndef b\nreturn a")
	f.Fuzz(func(t *testing.T, text string) {
		if made, err := translateGroovy(text); err == nil && strings.Count(made, "\n") != strings.Count(text, "\n")+1 {
			t.Errorf("translating %q to %q changed the number of lines", text, made)
		}
	})
}
