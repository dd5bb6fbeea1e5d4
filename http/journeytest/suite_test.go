package journeytest

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sojourn/actors/shortform"
	"sojourn/actors/tree"
)

// suite reads a test file from testdata, and returns its suite and the parsed file.
func suite(t testing.TB, name string) (*Suite, File) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	return parseSuite(t, string(text))
}

func parseSuite(t testing.TB, text string) (*Suite, File) {
	t.Helper()
	f, err := ParseFile([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	var all []tree.Export
	for _, path := range f.Journeys {
		raw, err := os.ReadFile(filepath.Join("testdata", path))
		if err != nil {
			t.Fatal(err)
		}
		e, err := tree.DecodeExport(raw)
		if err != nil || e.Err() != nil {
			t.Fatal(err, e.Err())
		}
		all = append(all, e)
	}
	s, err := New(f, tree.MergeExports(all))
	if err != nil {
		t.Fatal(err)
	}
	return s, f
}

// runAndDescribe runs all cases, and returns the node path and the failures of each as text.
func runAndDescribe(t testing.TB, s *Suite, f File) string {
	t.Helper()
	var b strings.Builder
	for i := range f.Cases {
		r, err := s.Run(t.Context(), &f.Cases[i])
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(&b, "%s: %s\n", r.Name, strings.Join(r.NodePath, ", "))
		for _, fault := range r.Failures {
			fmt.Fprintf(&b, "  %s\n", fault)
		}
	}
	return b.String()
}

func TestExample(t *testing.T) {
	s, f := suite(t, "login.yaml")
	const want = `accepts the correct password: Sign in: outcome, Check password: true, Check risk: allow
refuses a wrong password: Sign in: outcome, Check password: false
denies access if the risk service is down: Sign in: outcome, Check password: true, Check risk: deny
`
	if got := runAndDescribe(t, s, f); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if c := s.Coverage(); c.Taken != 5 || c.Outcomes != 5 || len(c.Gaps) > 0 {
		t.Errorf("coverage is %+v", c)
	}
}

func BenchmarkCases(b *testing.B) {
	s, f := suite(b, "login.yaml")
	for n := 0; b.Loop(); n++ {
		if _, err := s.Run(b.Context(), &f.Cases[n%len(f.Cases)]); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "cases/s")
}

// A case continues through a step-up that the server adds, whose nodes are in no journey file.
func TestStepUp(t *testing.T) {
	s, f := parseSuite(t, `journeys: login.json
journey: Login
users: {bjensen: {password: Secret1!, devices: [app]}}
variables: {esv.api: https://a}
cases:
- name: n
  parameters: {requireMfa: enrolled}
  steps: [[bjensen, Secret1!], [{use: app}]]
  calls: [POST https://a/check: {body: {risk: low}}]
`)
	r, err := s.Run(t.Context(), &f.Cases[0])
	if err != nil || len(r.Failures) > 0 || !slices.Contains(r.NodePath, "TOTP code: successOutcome") {
		t.Errorf("failures %q, node path %q, error %v", r.Failures, r.NodePath, err)
	}
}

// A user who is signed in can change the password without entering the old one, as after a recent
// login. A user who has a second factor is asked for it.
func TestSignedInIsARecentLogin(t *testing.T) {
	raw, _, err := shortform.Expand([]byte(`journeys:
  Change:
    nodes:
      New: {type: ValidatedPasswordNode, then: Store}
      Store: {type: PatchObjectNode, then: {PATCHED: success, FAILURE: failure}}
`))
	if err != nil {
		t.Fatal(err)
	}
	export, err := tree.DecodeExport(raw)
	if err != nil {
		t.Fatal(err)
	}
	f, err := ParseFile([]byte(`journeys: change.yaml
journey: Change
users: {bjensen: Secret1!, carol: {password: Secret1!, devices: [app]}}
cases:
- {name: password, signedIn: bjensen, steps: [[a new and long one]], stored: {bjensen: {password: a new and long one}}}
- {name: app, signedIn: carol, steps: [[a new and long one], [{use: app}]], stored: {carol: {password: a new and long one}}}
`))
	if err != nil {
		t.Fatal(err)
	}
	s, err := New(f, export)
	if err != nil {
		t.Fatal(err)
	}
	for i := range f.Cases {
		if r, err := s.Run(t.Context(), &f.Cases[i]); err != nil || len(r.Failures) > 0 {
			t.Errorf("%s: failures %q, node path %q, error %v", r.Name, r.Failures, r.NodePath, err)
		}
	}
}
