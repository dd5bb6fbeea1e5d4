// Package identity defines users, the account lockout rules, and the Repository interface of user
// stores.
//
// Every edit of an account is a Change, which the store applies under the account's lock. Once adds
// an idempotency key to a change, so that a retried login step applies it only once. A Permit
// reserves a password attempt, which limits parallel guessing. The package does no I/O; the stores
// are in other packages. Package password implements password hashing.
package identity
