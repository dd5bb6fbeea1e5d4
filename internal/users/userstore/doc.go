// Package userstore logs in the users that the replicated token store holds.
//
// [Embedded] is their identity.Repository. It never says by time whether a user exists,
// and takes a permit of the store for each guess where a realm locks accounts. [Hashing]
// is where all passwords of a member are hashed, as many at a time as there are cores.
// [ByRealm] sends the realms whose users are in a directory there.
package userstore
