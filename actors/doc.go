// Package actors runs logins. [Journey] is the actor of one login in progress, and [Journeys] is
// the entry point for all requests.
//
// If only pure nodes run before the first prompt, [Journeys.Start] replies immediately and stores
// nothing. Every other request is routed to the member that executes the login (route.go), which
// sends it to the journey actor as a message (message.go).
//
// JOURNEY.md describes how a request is processed. DESIGN.md describes how the subpackages work
// together.
package actors
