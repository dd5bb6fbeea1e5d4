package journeytest

import (
	"os"
	"strings"
	"testing"

	"sojourn/internal/testenv"
)

// The guide shows the same file that TestExample runs.
func TestGuideShowsExampleFile(t *testing.T) {
	page, err := os.ReadFile("../../docs/guides/testing-journeys.md")
	if err != nil {
		t.Fatal(err)
	}
	example, err := os.ReadFile("testdata/login.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(page), "```yaml\n"+string(example)+"```\n") {
		t.Error("the page's example is not testdata/login.yaml")
	}
}

const login = "journeys: login.json\njourney: Login\nusers: {bjensen: Secret1!, old: {password: Secret1!, status: inactive}}\nvariables: {esv.api: https://a}\ncases:\n- name: n\n"

func TestFailureMessages(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries many cases")
	for name, tt := range map[string]struct{ text, want string }{
		"another question":  {"  steps: [ask: [PasswordCallback]]", `step 1: asked NameCallback "User Name", PasswordCallback "Password", expected PasswordCallback`},
		"another text":      {"  steps: [ask: [NameCallback: User, PasswordCallback]]", `expected NameCallback "User", PasswordCallback`},
		"another header":    {"  steps: [{header: Welcome, answer: [a]}]", `step 1: the header is "Sign in", expected "Welcome"`},
		"too many answers":  {"  steps: [[a, b, c]]", "step 1: the step has 3 answers, but the journey asked NameCallback"},
		"a lost answer":     {"  steps: [answer: {Name: a}]", `step 1: the step answers "Name", but the journey asked NameCallback`},
		"named answers":     {"  steps: [answer: {Password: wrong, User Name: bjensen}]\n  end: failure", ""},
		"no answers yet":    {"  steps: [ask: [NameCallback, PasswordCallback]]", ""},
		"too few steps":     {"", `asked NameCallback "User Name", PasswordCallback "Password", expected success`},
		"too many steps":    {"  steps: [[bjensen, x], [y]]", `step 2: the journey has ended in failure, "Login failure"`},
		"another end":       {"  steps: [[old, Secret1!]]\n  calls: [POST https://a/check: {body: {risk: low}}]", "the journey has ended in failure, \"User Locked Out.\", expected success"},
		"another message":   {"  steps: [[bjensen, x]]\n  end: {failure: No}", `failed with "Login failure", expected "No"`},
		"nothing to resume": {"  steps: [resume]", "step 1: cannot resume, because the journey is not suspended: asked NameCallback"},
		"no answer to call": {"  steps: [[bjensen, Secret1!]]\n  end: failure", "call 1: POST https://a/check was made, but the case defines no response for it"},
		"another call":      {"  steps: [[bjensen, Secret1!]]\n  calls: [GET https://a/]\n  end: failure", "call 1: POST https://a/check was made, expected GET https://a/"},
		"a call too few":    {"  steps: [[bjensen, x]]\n  end: failure\n  calls: [GET https://a/]", "call 1 was not made: GET https://a/"},
		"another body":      {"  steps: [[bjensen, Secret1!]]\n  calls: [POST https://a/check: {body: {risk: low}, sent: {user: other}}]", `sent.user is "bjensen", expected "other"`},
		"another session":   {"  steps: [[bjensen, Secret1!]]\n  calls: [POST https://a/check: {body: {risk: low}}]\n  session: {risk: high}", `session: risk is "low", expected "high"`},
		"another state":     {"  steps: [[bjensen, x]]\n  end: failure\n  state: {username: other}", `state: username is "bjensen", expected "other"`},
		"a server is down":  {"  steps: [[bjensen, Secret1!]]\n  calls: [POST https://a/check: {down: true}]\n  end: {failure: Try again later}", ""},
		"a mail too few":    {"  steps: [[bjensen, x]]\n  end: failure\n  mails: [{template: welcome}]", `email 1 was not sent: template "welcome"`},
		"another user":      {"  steps: [[bjensen, x]]\n  end: failure\n  stored: {bjensen: {mail: a@b.c}}", `stored: mail of bjensen is "", expected "a@b.c"`},
		"an error":          {"  steps: [[bjensen, Secret1!]]\n  calls: [POST https://a/check: {body: none}]\n  end: failure", "it ended with an error, not with an outcome"},
		"a meant error":     {"  steps: [[bjensen, Secret1!]]\n  calls: [POST https://a/check: {body: none}]\n  end: error", ""},
		"a named error":     {"  steps: [[bjensen, Secret1!]]\n  calls: [POST https://a/check: {body: none}]\n  end: {error: IOException}", ""},
		"another error":     {"  steps: [[bjensen, Secret1!]]\n  calls: [POST https://a/check: {body: none}]\n  end: {error: ReferenceError}", `expected "ReferenceError"`},
		"no error":          {"  steps: [[bjensen, x]]\n  end: {error: SyntaxError}", `the journey has ended in failure, "Login failure", expected error`},
		"a missing answer":  {"  steps: [[bjensen]]", "step 1 has 1 answer to 2 questions"},
		"too many inputs":   {"  steps: [[[a, b]]]", "step 1: an answer has 2 values, but NameCallback takes 1"},
		"another journey":   {"  journey: Other", `journey "Other" not found; the available journeys are Login`},
	} {
		t.Run(name, func(t *testing.T) {
			s, f := parseSuite(t, login+tt.text)
			r, err := s.Run(t.Context(), &f.Cases[0])
			if err != nil {
				t.Fatal(err)
			}
			got := strings.Join(r.Failures, "\n")
			if !strings.Contains(got, tt.want) || tt.want == "" && got != "" {
				t.Errorf("got  %s\nwant %s", got, tt.want)
			}
		})
	}
}

func TestRead(t *testing.T) {
	for text, want := range map[string]string{
		"user: {}":                      `line 1: unknown key "user"; did you mean users?`,
		login + "  step: []":            `line 7: unknown key "step"; did you mean steps?`,
		login + "  steps: [walk]":       `line 7: a step must be a list of answers, "resume", or a mapping with ask and answer, not "walk"`,
		login + "  end: succes":         `line 7: the expected result must be success, failure, error or suspended, not "succes"`,
		login + "  calls: [get x]":      `line 7: a call must be a method and a URL, such as GET https://api.example.com/, not "get x"`,
		login + "  name: again":         `line 7: mapping key "name" already defined at line 6`,
		login + "  session: [a]":        "line 7: session cannot be a list",
		login + "  settings: {mfa: {}}": `line 7: settings: unknown document "mfa"; valid documents are authentication, session, amSessionPropertyWhitelist, validation, oauth-oidc, sojourn`,
		"cases: [{name: n}]":            "line 1: journey is missing: set it in this case, or at the top of the file for all cases",
		"cases: [{journey: n}]":         "line 1: the case needs a name",
		"journey: a":                    "line 1: cases are missing",
		"":                              "the file is empty",
		"a: b: c":                       "mapping values are not allowed in this context",
		login + "  realm: 1":            `line 7: unknown key "realm"; valid keys are calls, end, forceStart, headers, journey, mails, name, parameters, readOnly, session, settings, signedIn, state, steps, stored`,
		strings.Replace(login, "- name: n\n", "- 5", 1): `line 6: expected a mapping (key: value), not "5"`,
	} {
		if _, err := ParseFile([]byte(text)); err == nil || err.Error() != want {
			t.Errorf("%q: got %v\nwant %s", text, err, want)
		}
	}
}

func TestInvalidSettingsAreReported(t *testing.T) {
	for settings, want := range map[string]string{"mod: enrolled": "unknown setting sojourn: mfa.mod", "mode: sometimes": "mfa.mode"} {
		s, f := parseSuite(t, login+"  settings: {sojourn: {mfa: {"+settings+"}}}")
		if _, err := s.Run(t.Context(), &f.Cases[0]); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", settings, err)
		}
	}
}
