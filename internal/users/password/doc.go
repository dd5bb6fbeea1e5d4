// Package password creates and verifies password hashes.
//
// New hashes use Argon2id. Hashes from LDAP directories and other systems are accepted in their
// native formats. The cost of each hash is checked against a limit before it is verified. The
// package does no I/O; the worker pool that runs the hashing is userstore.HashPool.
package password
