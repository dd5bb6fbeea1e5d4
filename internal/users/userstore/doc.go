// Package userstore authenticates the users in the replicated store.
//
// [Embedded] is the identity.Repository for those users. It enforces account lockout by reserving a
// permit for each guess, applies a rate limit per IP address, and does not reveal through response
// times whether a user exists. [HashPool] is the worker pool for all password hashing on a member.
// [ByRealm] routes realms that use an LDAP directory to that [Directory].
package userstore
