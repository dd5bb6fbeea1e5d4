// Package realm says what a realm is: its name and aliases, its settings, and where its
// users may be sent.
//
// A realm is a slash path: "/" is the top level, "/alpha" a realm below it,
// "/alpha/eu" one below that. Trees, identities and settings belong to exactly
// one realm; nothing is inherited from a parent realm. How settings are read from
// documents is said in package settings.
package realm
