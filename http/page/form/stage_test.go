package form

import "testing"

func TestStageLabelLanguage(t *testing.T) {
	for translations, want := range map[string]string{
		`{"en":"Next","de-DE":"Weiter"}`:            "Weiter",
		`{"en":"Next","de_CH":"Wiiter","de":"Los"}`: "Los",
		`{"fr":"Suivant","en-GB":"Next"}`:           "Next",
		`{"fr":"Suivant","es":"Siguiente"}`:         "Siguiente",
		`"Go"`:                                      "Go",
	} {
		if got := parseStage(`{"submitButtonText":`+translations+`}`, "de").submitLabel; got != want {
			t.Errorf("%s: got %q, want %q", translations, got, want)
		}
	}
}
