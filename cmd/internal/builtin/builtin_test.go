package builtin_test

import (
	"slices"
	"testing"

	"sojourn/actors/tree"
	"sojourn/cmd/internal/builtin"
	"sojourn/cmd/internal/builtin/builtintest"
)

// The server requires an enrolled second factor only in the journeys that it recognizes as built-in.
func TestServerRecognizesBuiltInJourneys(t *testing.T) {
	current, err := builtin.LoadAllJourneys()
	if err != nil {
		t.Fatal(err)
	}
	accountJourneys := []string{"AddAuthenticatorApp", "AddPasskey", "AddPhone", "AddProvider", "UpdateMail", "UpdatePassword"}
	for release, export := range map[string]tree.Export{
		"this release": current, "0.3.0": builtintest.LoadJourneys(t, "0.3.0"), "0.2.0": builtintest.LoadJourneys(t, "0.2.0"),
	} {
		if len(export.Journeys) == 0 {
			t.Errorf("%s has no journeys", release)
		}
		for _, j := range export.Journeys {
			if j.Tree.InnerOnly {
				continue
			}
			if !j.Tree.BuiltIn() || j.Tree.ManagesAccount() != slices.Contains(accountJourneys, j.Tree.Name) {
				t.Errorf("%s of %s: built-in %t, manages an account %t", j.Tree.Name, release, j.Tree.BuiltIn(), j.Tree.ManagesAccount())
			}
		}
	}
}
