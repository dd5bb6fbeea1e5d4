// Package attacker is a seeded, model-based test of account security, against a real server.
//
// Each sequence creates one account, in the embedded store, in OpenLDAP or in Active Directory,
// with a mix of authenticators.
//
// An attacker holds a random subset of the account's password, its mailbox, an old session, a
// waiting login and an old link. The attacker runs built-in journeys, header logins, REST calls and
// OAuth requests, and uses whatever they yield. The owner and an operator act in between. Logins
// name the account by its username or by its email address.
//
// The model (model_test.go) records which valid credentials each login has presented. After every
// request it checks the response and the stored account against the rules of docs/concepts/account-security.md:
//
//   - Revocation: nothing counts that predates a password change, an email change, a rename,
//     "users disable" or "sessions end --user".
//   - Strongest login: a session needs a first factor, and a second factor if the account has one. So
//     does a change of the account, for which a remember-me cookie is not recent enough.
//   - MFA policy: no session or token is below the policy, and account journeys never act as a login.
//   - Guess limit: each authenticator gets a limited number of wrong guesses in a row.
//   - Unreadable authenticator: it still counts as enrolled.
//   - Groups from an identity provider: they give no role, leave the operator's memberships alone, and
//     end with the link.
//   - Invitation: it works once, only while it is pending, and never instead of a second factor.
//   - Liveness: the owner can log in and manage the account.
//
// The model shares no code with the server. A seed repeats its sequence, except that the server may
// reject a remember-me cookie that it issued two to three seconds after a password change. A failure
// prints its seed and its requests:
//
//	go test ./cmd/internal/e2e/attacker -run TestAttacker -seed 123 -v  # repeat one sequence
//	go test ./cmd/internal/e2e/attacker -run TestAttacker -rounds 3     # 168 sequences, as in CI
//	SAMBA=DIR go test ./cmd/internal/e2e/attacker -run TestActiveDirectory  # as root
//	go test ./cmd/internal/e2e/attacker -run TestMutants -mutants -timeout 1h
package attacker
