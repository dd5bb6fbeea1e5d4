package attacker

import (
	"regexp"
	"testing"

	"sojourn/cmd/internal/e2e/mutation"
)

// TestMutantsOfRandomJourneys removes one rule at a time from the engine or the bypass check, and expects
// TestRandomJourneys of package journeytest to fail. Without -mutants it only checks that each edit still applies.
func TestMutantsOfRandomJourneys(t *testing.T) {
	const (
		root         = "../../../.."
		evidenceFile = "actors/journey/evidence.go"
		proof        = "methods := s.evidenceFor(name).Methods\n"
		entered      = "the client logged in as the victim"
		changed      = "the client changed the victim's"
	)
	// This rule is a second defense, which would hide the faults that send a code to the wrong address.
	acceptForeignProof := mutation.Edit{File: evidenceFile, Text: "case slices.Contains(e.state.Ending.NodeTypes,", Replacement: "case true, slices.Contains(e.state.Ending.NodeTypes,"}
	journeyMutants := []struct {
		name, message string
		edits         []mutation.Edit
	}{
		{"a code goes to the former user", entered, []mutation.Edit{
			{File: evidenceFile, Text: "return e.state.Values.ForgetUser(before, e.context.Rand)", Replacement: "return nil"}, acceptForeignProof,
		}},
		{"the check ignores an entered address", entered, []mutation.Edit{
			{File: "actors/nodes/mfa_otp_send.go", Text: "fact.AddressIn(attribute), "}, acceptForeignProof,
		}},
		{"the entered name finds another account", entered, []mutation.Edit{
			{File: "actors/effect/entered_name.go", Text: "!l.IsUsername ||", Replacement: "true ||"}, acceptForeignProof,
		}},
		{"a login that has verified nothing is recent", changed, []mutation.Edit{
			{File: evidenceFile, Text: proof, Replacement: proof + "if methods.IsZero() { methods = methods.With(account.External, env.Now) }\n"},
		}},
		{"the check ignores changes", "the check reports no change", []mutation.Edit{
			{File: "actors/analysis/facts.go", Text: "ev.report(s, unverifiedChange)"},
		}},
		{"another user's session makes a cookie recent", changed, []mutation.Edit{
			{File: evidenceFile, Text: "if hasSession(env.Request, name) {", Replacement: "if hasSession(env.Request, name) || methods.Has(account.RememberMe) {"},
		}},
	}
	all := mutation.Mutants{}
	for _, m := range journeyMutants {
		all[m.name] = m.edits
	}
	overlay := mutation.WriteOverlay(t, root, all)
	if !*runMutants {
		t.Skip("builds and runs a mutated engine: use -mutants")
	}
	t.Chdir(root + "/http/journeytest")
	binary := overlay.Build(t)
	for _, m := range journeyMutants {
		t.Run(m.name, func(t *testing.T) {
			output, err := binary.Run(t, m.name, "-test.run", "^TestRandomJourneys$", "-journeys", "20000")
			found := regexp.MustCompile(m.message + `.*\n.*-seed \d+`).Find(output)
			if err == nil || found == nil {
				t.Fatalf("TestRandomJourneys did not report %q:\n%s", m.message, output)
			}
			t.Logf("%s", found)
		})
	}
}
