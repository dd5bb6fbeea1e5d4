package grant

import (
	"sync/atomic"

	"sojourn/cts/record"
)

// Metrics counts the OAuth tokens and grants that this member has issued and revoked since it
// started.
type Metrics struct {
	// Codes, Access and Refresh count the issued authorization codes, access tokens and refresh
	// tokens.
	Codes, Access, Refresh uint64
	// CodesRedeemed and Refreshes count the authorization codes and refresh tokens that were
	// exchanged for tokens. ClientCredentials counts the grants without a user.
	CodesRedeemed, Refreshes, ClientCredentials uint64
	// DeviceCodes counts the issued device codes, and DeviceCodesRedeemed those that were exchanged
	// for tokens.
	DeviceCodes, DeviceCodesRedeemed uint64
	// Revoked counts revocations of a grant or of all grants of a session. RevokedTokens counts
	// revocations of single access tokens.
	Revoked, RevokedTokens uint64
}

// counters holds the atomic counters behind Metrics.
type counters struct {
	issued                                                              [Refresh + 1]atomic.Uint64 // issued tokens, indexed by Kind
	codesRedeemed, refreshes, clientCredentials, revoked, revokedTokens atomic.Uint64
	deviceCodes, deviceCodesRedeemed                                    atomic.Uint64
}

// Metrics returns a snapshot of this member's OAuth token counters.
func (s *Service) Metrics() Metrics {
	c := &s.counters
	return Metrics{
		Codes: c.issued[Code].Load(), Access: c.issued[Access].Load(), Refresh: c.issued[Refresh].Load(),
		CodesRedeemed: c.codesRedeemed.Load(), Refreshes: c.refreshes.Load(), ClientCredentials: c.clientCredentials.Load(),
		DeviceCodes: c.deviceCodes.Load(), DeviceCodesRedeemed: c.deviceCodesRedeemed.Load(),
		Revoked: c.revoked.Load(), RevokedTokens: c.revokedTokens.Load(),
	}
}

// CountRevocations adds revocations from PlanLogout to the metrics, once they are stored.
func (s *Service) CountRevocations(stored []record.RevokeBefore) {
	s.counters.revoked.Add(uint64(len(stored)))
}
