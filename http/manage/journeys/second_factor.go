package journeys

import (
	"slices"

	"sojourn/actors/analysis"
	"sojourn/actors/chain"
	"sojourn/actors/tree"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// kindSkippedFactor is the kind of the warning that a journey ignores a second factor that users have enrolled.
const kindSkippedFactor tree.Kind = "skipped-factor"

// validateSecondFactor warns if users who have a second factor can complete the named journey without it. It
// warns only if the realm's mfa.mode is builtIn, and the journey is neither built in nor a chain.
func validateSecondFactor(settings []wire.SettingInForce, set *tree.Set, name string) tree.Report {
	if t := set.Trees[name]; t.BuiltIn() || chain.RunsModules(t) || t.NoSession || !analysis.CanSkipSecondFactor(set, name, nodeTypes()) {
		return nil
	}
	if !slices.ContainsFunc(settings, func(s wire.SettingInForce) bool {
		return s.Document == realm.DocumentSojourn && s.Setting == "mfa.mode" && string(s.Value) == `"builtIn"`
	}) {
		return nil
	}
	return tree.Report{{
		Severity: tree.Warning, Kind: kindSkippedFactor, Tree: name,
		Text: "users who have a second factor can sign in without it, because this is not a built-in journey: " +
			"add a node for each kind of second factor, or set the realm's mfa.mode to enrolled",
	}}
}
