package node

import (
	"sojourn/actors/account"
	"sojourn/actors/tree"
)

// StepUps are the trees that the server runs when a login has shown too little for what it is about to
// do, whatever its own journey asks for. Each ends in Success once the user has closed a gap. They
// are part of the server and of no realm.
type StepUps struct {
	// Trees names the tree of Set for each gap.
	Trees map[account.Gap]string
	Set   *tree.Set
	// Types has the node types of Set, which include some that journeys cannot use.
	Types *Registry
}

// WithStepUps returns the registry with step-up trees. makeTrees receives the nodes of the journey that
// the trees will run in.
func (r *Registry) WithStepUps(makeTrees func(map[tree.NodeID]tree.Config) StepUps) *Registry {
	return &Registry{types: r.types, stepUps: makeTrees}
}

// StepUps returns the step-up trees for a journey with the given nodes. ok is false if the registry has
// none.
func (r *Registry) StepUps(nodes map[tree.NodeID]tree.Config) (trees StepUps, ok bool) {
	if r.stepUps == nil {
		return StepUps{}, false
	}
	return r.stepUps(nodes), true
}

// Verification reports that a node has authenticated a user.
type Verification struct {
	User    string
	Methods account.Methods
}

// Verified records that a user has just authenticated with a method.
func (c *Context) Verified(user string, m account.Method) {
	c.Verification = Verification{User: user, Methods: account.Methods{}.With(m, c.Now)}
}

// Unlocker is a node that may activate an inactive account.
type Unlocker interface{ Unlocks() bool }
