package language

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Every language has all texts, with the same placeholders as in English.
func TestEveryLanguageHasAllTexts(t *testing.T) {
	all, err := Load()
	if err != nil {
		t.Fatal(err)
	}
	want := texts(t, all.All[0])
	for _, l := range all.All {
		if l.Dir != "ltr" && l.Dir != "rtl" || l.Name == "" {
			t.Errorf("%s has the name %q and the direction %q, want a name, and ltr or rtl", l.Tag, l.Name, l.Dir)
		}
		got := texts(t, l)
		for name, text := range want {
			if got[name] == "" || !slices.Equal(places(got[name]), places(text)) {
				t.Errorf("%s: %s is %q, in English %q", l.Tag, name, got[name], text)
			}
		}
		if len(got) != len(want) {
			t.Errorf("%s has %d texts, English %d", l.Tag, len(got), len(want))
		}
	}
}

func places(text string) []string {
	found := regexp.MustCompile(`\{\w+\}`).FindAllString(text, -1)
	slices.Sort(found)
	return found
}

// texts returns all texts of a language, keyed by their dotted paths in the language file.
func texts(t *testing.T, l *Language) map[string]string {
	t.Helper()
	raw, err := json.Marshal(l.Texts)
	if err != nil {
		t.Fatal(err)
	}
	var tree map[string]any
	if err := json.Unmarshal(raw, &tree); err != nil {
		t.Fatal(err)
	}
	flat := map[string]string{}
	var walk func(string, map[string]any)
	walk = func(prefix string, in map[string]any) {
		for name, value := range in {
			if inner, ok := value.(map[string]any); ok {
				walk(prefix+name+".", inner)
				continue
			}
			flat[prefix+name] = fmt.Sprint(value)
		}
	}
	walk("", tree)
	return flat
}

func TestNegotiate(t *testing.T) {
	all, err := Load()
	if err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		want   string
		wishes []string
	}{
		{"en", nil},
		{"de", []string{"", "de-AT,de;q=0.9,en;q=0.8"}},
		{"fr", []string{"fr_CA", "de"}},
		{"ar", []string{"xx", "ar-EG"}},
		{"es", []string{"pt-BR;q=0.1,es;q=0.2"}},
		{"de", []string{"!!", "de"}},
		{"en", []string{"tlh"}},
		{"de", []string{strings.Repeat("de,", 10_000)}},
	} {
		if got := all.Negotiate(tc.wishes...); got.Tag != tc.want {
			t.Errorf("Negotiate(%.40q) chose %s, want %s", tc.wishes, got.Tag, tc.want)
		}
	}
}

// Custom texts override only the built-in texts that they name.
func TestCustomTextsOverrideBuiltInTexts(t *testing.T) {
	all, err := Load()
	if err != nil {
		t.Fatal(err)
	}
	own, err := all.All[0].WithOverrides([]byte(`{"signIn":"Log in","busy":{"what":"Later."},"prompts":{"User Name":"Email"}}`))
	if err != nil || own.SignIn != "Log in" || own.Busy.Summary != "Later." || own.Busy.Advice == "" || own.TranslatePrompt("User Name:") != "Email" || own.TranslatePrompt("Password") != "Password" {
		t.Errorf("the language with overrides is %+v, %v", own, err)
	}
	if again := all.All[0]; again.SignIn != "Sign in" || again.TranslatePrompt("User Name") != "Username or email" {
		t.Error("WithOverrides modified the built-in language")
	}
}

// The built-in prompts of nodes are translated, and keep the numbers that they contain.
func TestPrompt(t *testing.T) {
	all, err := Load()
	if err != nil {
		t.Fatal(err)
	}
	for prompt, want := range map[string]string{
		"The password needs at least 12 characters.": "Das Passwort braucht mindestens 12 Zeichen.",
		"Waiting for response...":                    "Wir warten auf Ihre Antwort…",
		"THE PASSWORD NEEDS AT LEAST 12 CHARACTERS.": "Das Passwort braucht mindestens 12 Zeichen.",
		"PASSWORD MUST BE RESET.":                    "Bitte wählen Sie ein neues Passwort.",
		"Address 2":                                  "Adresse, zweite Zeile",
		"Room 12":                                    "Room 12",
	} {
		if got := all.Negotiate("de").TranslatePrompt(prompt); got != want {
			t.Errorf("%q is translated as %q, want %q", prompt, got, want)
		}
	}
}
