package stringprep

import "testing"

func TestStripInvisible(t *testing.T) {
	for name, tc := range map[string]struct{ text, want string }{
		"plain":             {"demo", "demo"},
		"letters":           {"Ägypten 日本", "Ägypten 日本"},
		"zero-width space":  {"de\u200bmo\u200b", "demo"},
		"direction":         {"\u200fdemo\u202c", "demo"},
		"isolates":          {"\u2068demo\u2069", "demo"},
		"soft hyphen":       {"de\u00admo", "demo"},
		"byte order mark":   {"\ufeffdemo", "demo"},
		"variant":           {"❤\ufe0f", "❤"},
		"ideograph variant": {"葛\U000e0100城", "葛城"},
		"joined":            {"a\u034fb", "ab"},
		"nothing else":      {"\u200b", ""},
		"control character": {"a\x00b\tc", "a\x00b\tc"},
		"accent":            {"a\u0308", "a\u0308"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := StripInvisible(tc.text); got != tc.want {
				t.Errorf("StripInvisible(%+q) = %+q, want %+q", tc.text, got, tc.want)
			}
		})
	}
	if n := testing.AllocsPerRun(10, func() { _ = StripInvisible("bjensen@example.com") }); n != 0 {
		t.Errorf("a plain name costs %v allocations", n)
	}
}
