// Package fact is the vocabulary in which a node type declares what it proves and what it changes. Package
// analysis searches journeys for bypasses with these declarations. The engine does not read them.
//
// A declaration is a list of facts, which apply in order. A Subject selects the account that the facts after
// it refer to, and the default is CurrentUser:
//
//	c.On(node.True, fact.EnteredUser, fact.Proves(fact.Password), fact.Identifies)
package fact

import "sojourn/actors/tree"

// Declaration lists what a node has done when it takes an outcome. An empty Outcome stands for all outcomes.
type Declaration struct {
	Outcome tree.Outcome
	Facts   []Fact
}

// Fact is one statement about a node.
type Fact interface{ fact() }

// Subject is a Fact that selects an account.
type Subject interface {
	Fact
	subject()
}

// User is a Subject that depends on no attribute.
type User uint8

// The ways to select an account without an attribute.
const (
	// CurrentUser is the identified user, or else EnteredUser.
	CurrentUser User = iota
	// EnteredUser is the account that the username in the state names, or else SessionUser.
	EnteredUser
	// SessionUser is the user of the request's session.
	SessionUser
	// AnyUser is an account that the client or the node's configuration chooses freely.
	AnyUser
	// CredentialOwner is the account that a credential names, which must be the identified user if there is one.
	CredentialOwner
	// Stranger is someone who has no account.
	Stranger
)

type (
	// FoundBy is the account that has the value collected for this attribute, or else EnteredUser.
	FoundBy string
	// IdentifiedOrFoundBy is the identified user, or else FoundBy.
	IdentifiedOrFoundBy string
	// AddressIn is the owner of the address collected for this attribute. If there is none, the previous subject
	// remains. At the start of a declaration, that is nobody.
	AddressIn string
)

type (
	// Proves means that the client has presented these credentials of the subject.
	Proves Credentials
	// Stores means that the node may change the subject's credentials. Those listed prove nothing afterward.
	Stores Credentials
	// Has means that only a subject with this kind of authenticator takes the outcome.
	Has Credentials
	// Lacks means that only a subject without this kind of authenticator takes the outcome.
	Lacks Credentials
	// Sets means that this state key or collected attribute now holds a value of the subject, such as its name.
	Sets string
	// Replaces is like Sets, but applies only if the attribute already has a value.
	Replaces string
)

// Action is a Fact without a parameter.
type Action uint8

// The facts without a parameter.
const (
	// Identifies means that the subject becomes the identified user, whom an entered name no longer replaces.
	Identifies Action = iota
	// MayIdentify means that a subject who passes a further check, such as step-up authentication, is identified.
	MayIdentify
	// AdoptsSessionUser means that SessionUser becomes the username if the login has no user.
	AdoptsSessionUser
	// NotFound means that the lookup of the subject has failed.
	NotFound
	// Creates means that the node has created the subject's account.
	Creates
	// Changes means that the node changes the subject's account in a way that requires proof, but no credential.
	Changes

	// GeneratesCode means that the login has a new one-time code, which nobody has received.
	GeneratesCode
	// SendsCode means that the subject may receive the one-time code. An earlier recipient may still know it.
	SendsCode
	// VerifiesCode means that the client has entered the one-time code.
	VerifiesCode
	// ShowsAppSecret means that the client has received the secret of an authenticator app that is not stored yet.
	ShowsAppSecret

	// Maybe means that the facts after it may or may not apply.
	Maybe
	// UnlessEmpty means that the facts after it do not apply if the client leaves the username empty.
	UnlessEmpty
	// UnlessIdentified means that the facts after it apply only if no user is identified.
	UnlessIdentified
	// UnlessNewApp means that the facts after it need not apply after ShowsAppSecret.
	UnlessNewApp

	// RunsScript means that a script or an external service chooses the outcome, and may name the user.
	RunsScript
	// AsksService means that an external service or another login has approved something about the client.
	AsksService
	// TrustsExternal means that the engine takes an earlier script or service to have authenticated the subject.
	TrustsExternal
	// Unknown means that nothing is known about the node.
	Unknown
)

func (User) fact()                {}
func (FoundBy) fact()             {}
func (IdentifiedOrFoundBy) fact() {}
func (AddressIn) fact()           {}
func (Proves) fact()              {}
func (Stores) fact()              {}
func (Has) fact()                 {}
func (Lacks) fact()               {}
func (Sets) fact()                {}
func (Replaces) fact()            {}
func (Action) fact()              {}

func (User) subject()                {}
func (FoundBy) subject()             {}
func (IdentifiedOrFoundBy) subject() {}
func (AddressIn) subject()           {}
