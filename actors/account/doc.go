// Package account is the security model of a user account. Journeys, the REST API and the OpenID
// provider all use it, so that no login path is weaker than another.
//
//   - Methods records how a user authenticated, and when.
//   - Check compares those methods with the account's authenticators and a Requirement.
//   - IsBlocked and IsSessionRevoked apply an LDAP directory's account state where no bind happens.
//   - Diff lists the security-relevant changes between two states of an account.
//   - Invitation lets a new user choose a first password or passkey.
//   - Editor is the only way to edit an account. It authorizes the change, and decides what it revokes.
//   - Write is one change with everything that follows from it, which a Store commits in one
//     transaction. Creation, Replacement and Deletion return those of whole accounts.
//
// The package has no clock, goroutine or I/O of its own. docs/concepts/account-security.md describes the rules
// for operators.
package account
