// Package settings says what operators can set for a realm, and what is in force.
//
// Settings are attributes of AM's configuration documents. Each has its place, default,
// values and effect in one line of a table (authentication.go, session.go,
// deployment.go); reading, showing and explaining them all go by these tables. Layers
// lays a realm's documents over those of the whole deployment, the process and AM's
// defaults, and gives realm.Settings.
package settings
