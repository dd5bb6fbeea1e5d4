package analysis

import (
	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/actors/tree"
)

// CanSignIn reports whether an existing user who has no session may complete the named journey. A path
// whose result is unknown counts.
func CanSignIn(set *tree.Set, name string, types *node.Registry) bool {
	g := buildGraph(set, name, types)
	for _, s := range listSituations(authenticators) {
		if g == nil || s.session != nobody {
			continue
		}
		for _, end := range findSuccesses(g, s, 1) {
			if !end.state.created {
				return true
			}
		}
	}
	return false
}

// CanSkipSecondFactor reports whether a user who has an authenticator and no session may complete the named
// journey without using one. A path whose result is unknown counts.
func CanSkipSecondFactor(set *tree.Set, name string, types *node.Registry) bool {
	const (
		secondFactors = authenticators | fact.DeviceKey | fact.RecoveryCode
		countLimit    = 4 // a path that verifies this many credentials is not reported
	)
	g := buildGraph(set, name, types)
	for _, s := range listSituations(authenticators) {
		if g == nil || s.session != nobody || s.enrolled == 0 {
			continue
		}
		for _, end := range findSuccesses(g, s, countLimit) {
			if !end.state.created && end.state.verified&secondFactors == 0 {
				return true
			}
		}
	}
	return false
}
