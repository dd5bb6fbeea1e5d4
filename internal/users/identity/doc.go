// Package identity says who can log in: users, the rules by which failed logins lock
// their accounts, and the Repository that holds them.
//
// What happens to an account is a Change, which the store makes under the account's
// lock; Once makes it once, however often a step is run, and a Permit bounds how many
// passwords are tried at the same time. The package is pure, and the stores live
// elsewhere. How passwords are hashed is said in package password.
package identity
