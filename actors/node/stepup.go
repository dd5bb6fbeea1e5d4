package node

import (
	"sojourn/actors/account"
	"sojourn/actors/tree"
	"sojourn/internal/users/factor"
)

// StepUps holds the trees for step-up authentication. The server runs one when a login lacks a
// factor that it needs to succeed or to change an account, regardless of the journey's nodes. Each
// tree ends in Success once the user has supplied the factor. The trees are built in and belong to
// no realm.
type StepUps struct {
	// Trees names the journeys for step-up authentication. It maps each requirement that a user may
	// not have met yet, such as a second factor, to the journey that prompts for it. The field Set
	// holds the definitions of these journeys.
	Trees map[account.Gap]string
	Set   *tree.Set
	// Types holds the node types available to the journeys that prompt for a missing authentication
	// factor (step-up). It includes some types that ordinary journeys cannot use.
	Types *Registry
}

// WithStepUps returns a copy of the registry that provides step-up trees. makeTrees receives the
// nodes of the journey in which the trees will run.
func (r *Registry) WithStepUps(makeTrees func(map[tree.NodeID]tree.Config) StepUps) *Registry {
	return &Registry{types: r.types, makeStepUps: makeTrees}
}

// StepUps returns the built-in step-up authentication journeys, which prompt for a missing second
// factor or password. They inherit settings from nodes, the configuration of the calling journey.
// ok is false if the registry provides no step-up journeys.
func (r *Registry) StepUps(nodes map[tree.NodeID]tree.Config) (trees StepUps, ok bool) {
	if r.makeStepUps == nil {
		return StepUps{}, false
	}
	return r.makeStepUps(nodes), true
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

// VerifiedDevice is like Verified, for a method that depends on a device or an identity provider.
func (c *Context) VerifiedDevice(user string, m account.Method, device factor.Tag) {
	c.Verification = Verification{User: user, Methods: account.Methods{}.WithAuthenticator(m, device, c.Now)}
}

// GuestMapper is a Node that continues the login as a fixed account, for which a login needs no proof.
type GuestMapper interface{ GuestName() string }

// ScriptRunner is implemented by nodes that run a script, which may authenticate the user without the
// server's knowledge.
type ScriptRunner interface{ RunsScript() }

// Unlocker is implemented by nodes that may activate an inactive account.
type Unlocker interface{ Unlocks() bool }

// PasswordCollector is implemented by nodes that may prompt for a new password.
type PasswordCollector interface{ CollectsNewPassword() bool }

// PasswordStorer is implemented by nodes that may store a collected password in an existing account.
type PasswordStorer interface{ StoresPassword() bool }
