package builtin

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sojourn/actors/nodes"
	"sojourn/actors/script/scriptcheck"
	"sojourn/actors/tree"
	"sojourn/http/journeytest"
	"sojourn/internal/language"
	"sojourn/internal/testenv"
)

// journeys returns the journeys that one file defines.
func journeys(t *testing.T, f File) []tree.Journey {
	t.Helper()
	export, err := Decode(f.Text)
	if err != nil || len(export.Journeys) == 0 {
		t.Fatalf("%s: %v", f.Name, err)
	}
	return export.Journeys
}

// Each built-in file loads together with its dependencies, and validation reports no problems.
func TestBuiltInJourneysAreValid(t *testing.T) {
	for _, f := range Files() {
		export, err := LoadJourneys(f.Name)
		if err != nil || export.Err() != nil {
			t.Fatalf("%s: %v, %v", f.Name, err, export.Err())
		}
		if about := f.Description(); len(about) < 20 || len(about) > 100 || !strings.HasPrefix(string(f.Text), "# ") {
			t.Errorf("%s: the file must start with a comment that describes it in 20 to 100 bytes, got %q", f.Name, about)
		}
		for _, j := range journeys(t, f) {
			if j.Tree.InnerOnly != f.Inner && j.Tree.Name != "NewApp" {
				t.Errorf("%s: journey %s is in the wrong directory: only inner journeys belong in the directory for inner journeys", f.Name, j.Tree.Name)
			}
		}
		for _, j := range tree.ValidateImport(&tree.Set{}, export, nodes.Builtin()) {
			for _, p := range j.Report {
				t.Errorf("%s: %v", f.Name, p)
			}
			for _, name := range j.EmailTemplateNames() {
				if j.EmailTemplates[name] == nil {
					t.Errorf("%s: there is no email template %q", f.Name, name)
				}
			}
			for _, s := range j.Scripts {
				if faults, err := scriptcheck.NewInProcess().Check(t.Context(), s, nil); err != nil || len(faults) > 0 {
					t.Errorf("%s: script %q: %v, %v", f.Name, s.Name, faults, err)
				}
			}
		}
	}
}

// value matches a placeholder in an email template.
var value = regexp.MustCompile(`{{.*?}}`)

// Every text in the built-in journeys and their emails is translated into all languages of the login pages.
func TestAllLanguages(t *testing.T) {
	tags := language.Tags()
	slices.Sort(tags)
	var look func(at string, v any)
	look = func(at string, v any) {
		switch v := v.(type) {
		case []any:
			for _, one := range v {
				look(at, one)
			}
		case string:
			var inner any // a journey stores its links as JSON inside a string
			if strings.HasPrefix(v, "{") && json.Unmarshal([]byte(v), &inner) == nil {
				look(at, inner)
			}
		case map[string]any:
			if english, ok := v["en"].(string); ok {
				if got := slices.Sorted(maps.Keys(v)); !slices.Equal(got, tags) {
					t.Errorf("%s: %q exists in the languages %v, want %v", at, english, got, tags)
				}
				for tag, text := range v {
					if text, _ := text.(string); text == "" || !slices.Equal(value.FindAllString(text, -1), value.FindAllString(english, -1)) {
						t.Errorf("%s: the %s translation is empty or has different placeholders than the English text: %q", at, tag, text)
					}
				}
				return
			}
			for name, one := range v {
				look(at+"/"+name, one)
			}
		}
	}
	for _, f := range Files() {
		for _, j := range journeys(t, f) {
			raw, err := tree.EncodeExport([]tree.Journey{j}, tree.ExportMeta{}, nodes.Builtin())
			if err != nil {
				t.Fatal(err)
			}
			var export any
			if err := json.Unmarshal(raw, &export); err != nil {
				t.Fatal(err)
			}
			look(f.Name, export)
		}
	}
}

// untried returns the outcomes that no test case reaches. Test cases have no persistent cookies. The other
// outcomes are connected for operators who edit the journey: the passkey node prompts every visitor because the
// passkey supplies the username, and an authenticator app always exists right after its secret was shown. Only an
// LDAP directory has expired passwords that can no longer be changed. The cases of Login cover the outcomes that a
// journey treats as a wrong password. An identity provider is always chosen, and the tests' gateway accepts every
// message.
func untried() map[string][]string {
	return map[string][]string{
		"RememberMe, Is it remembered": {"true"},
		"Passkey, Use a passkey":       {"noDevice"},
		"NewApp, Scan":                 {"failureOutcome"},
		"Passkey, Check":               {"EXPIRED"},
		"Login, Check":                 {"EXPIRED"},
		"NameAndPassword, Check":       {"LOCKED", "CANCELLED", "EXPIRED"},
		"ConfirmIdentity, Check":       {"LOCKED", "CANCELLED", "EXPIRED"},
		"Provider, Which":              {"false"},
		"AddProvider, Which":           {"false"},
		"ProviderRegistration, Which":  {"false"},
		"PhoneApproval, Ask the phone": {"FAILURE"},
		"PhoneApproval, Not reached":   {"true", "false"},
		"NewApp, Try it":               {"notRegisteredOutcome"},
	}
}

// The test cases of each built-in file pass, and together they reach every outcome except those in untried.
func TestBuiltInTestCasesPassAndCoverOutcomes(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries many cases")
	left := map[string][]string{} // outcomes by journey and node
	seen := map[string]bool{}
	for _, f := range Files() {
		if f.Inner {
			continue
		}
		t.Run(f.Name, func(t *testing.T) {
			text, err := os.ReadFile(filepath.Join("cases", f.Name+".yaml"))
			if err != nil {
				t.Fatal(err)
			}
			cases, err := journeytest.ParseFile(text)
			if err != nil {
				t.Fatal(err)
			}
			var parts []tree.Export
			for _, name := range cases.Journeys { // the test file must list every journey file that the command needs
				text, err := os.ReadFile(filepath.Join("cases", name))
				if err != nil {
					t.Fatal(err)
				}
				part, err := Decode(text)
				if err != nil {
					t.Fatal(err)
				}
				parts = append(parts, part)
			}
			export := tree.MergeExports(parts)
			suite, err := journeytest.New(cases, export)
			if err != nil {
				t.Fatal(err)
			}
			for i := range cases.Cases {
				result, err := suite.Run(t.Context(), &cases.Cases[i])
				if err != nil || len(result.Failures) > 0 {
					t.Errorf("%s: %v, %q, by %q, log %q", result.Name, err, result.Failures, result.NodePath, result.Log)
				}
			}
			gaps := map[string][]string{}
			for _, gap := range suite.Coverage().Gaps {
				gaps[gap.Journey+", "+gap.Node] = gap.Outcomes
				if gap.DeadEnd {
					t.Errorf("%s, %s: a dead end", gap.Journey, gap.Node)
				}
			}
			for _, j := range export.Journeys {
				for _, v := range j.Tree.Nodes {
					at := j.Tree.Name + ", " + v.DisplayName
					if !seen[at] {
						left[at] = gaps[at]
					}
					seen[at] = true
					left[at] = slices.DeleteFunc(slices.Clone(left[at]), func(o string) bool { return !slices.Contains(gaps[at], o) })
				}
			}
		})
	}
	for at, outcomes := range left {
		if !slices.Equal(outcomes, untried()[at]) {
			t.Errorf("%s: no case reaches the outcomes %q, want only %q to be unreached", at, outcomes, untried()[at])
		}
	}
}

// The guide to writing journeys quotes the built-in login.yaml as its example.
func TestGuideQuotesBuiltInLoginJourney(t *testing.T) {
	page, err := os.ReadFile("../../../docs/guides/journeys.md")
	if err != nil {
		t.Fatal(err)
	}
	example, err := os.ReadFile("journeys/login.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(page), "```yaml\n"+string(example)+"```\n") {
		t.Error("the page's example is not login.yaml")
	}
}
