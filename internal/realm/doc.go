// Package realm defines a realm (a tenant): its name and aliases, its settings and OAuth clients,
// and the validation of its redirect URLs.
//
// A realm's name is a path: "/" is the top-level realm, "/alpha" is below it, and "/alpha/eu" is
// below that. Journeys, users and settings belong to exactly one realm, and nothing is inherited
// from a parent realm. Package settings reads the settings from configuration documents.
package realm
