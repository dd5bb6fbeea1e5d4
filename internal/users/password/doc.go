// Package password checks passwords against stored hashes, and makes new ones.
//
// New hashes are argon2id. Those of directories and other systems are understood as
// these write them, and each is judged by its cost before any work is done for it.
// The package is pure: the bounded pool that runs the work is userstore.Hashing.
package password
