// Package settings defines what operators can configure for a realm, and computes the effective
// settings.
//
// Settings are attributes of AM's configuration documents. One table row (see authentication.go,
// session.go and deployment.go) defines each setting's path, default, allowed values and effect.
// Decoding, the API's output and the reference documentation all use these tables. Layers merges
// AM's defaults, the process configuration, the global documents and a realm's documents into
// realm.Settings.
package settings
