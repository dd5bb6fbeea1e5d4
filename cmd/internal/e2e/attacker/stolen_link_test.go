package attacker

import "testing"

// linkRevocations lists the operator's actions that must invalidate a password reset link.
var linkRevocations = []func(*sequence) bool{
	(*sequence).endSessions,
	(*sequence).setEmailAddressInDirectory,
	(*sequence).setEmailAddress,
	(*sequence).setPassword,
	(*sequence).renameAccount,
	(*sequence).disableAccount,
}

// runStolenLink has the attacker open a password reset link after one revocation, on an account
// without a second factor. Random sequences rarely reach this case, in which only that revocation
// protects the account. The first seeds of each realm select the revocations in turn.
func runStolenLink(t *testing.T, server *server, r *realm, seed int, c *coverage) {
	turn := seed / len(realms)
	if turn >= len(linkRevocations) {
		return
	}
	s := newSequence(t, server, r, seed, c)
	defer s.logTrace()
	s.serial = 10000 // keeps names and addresses apart from those of the seed's random sequence
	s.createAccounts()
	s.stealLink("ResetPassword")
	if linkRevocations[turn](s) {
		s.retryEverything()
	}
	r.store.deleteUsers(t)
}
