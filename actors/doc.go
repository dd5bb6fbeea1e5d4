// Package actors has the actor of a login in progress, [Journey], and the door to all of them,
// [Journeys].
//
// A start that meets only pure nodes is answered on the spot ([Journeys.Start]) and leaves no
// trace. Every other request is routed to the member that executes the journey (route.go), which
// sends it to the journey's actor as a message (message.go).
//
// JOURNEY.md says what comes of a request; DESIGN.md how the packages below play together, and why.
package actors
