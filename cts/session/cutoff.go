package session

import (
	"crypto/sha256"
	"strconv"
	"time"

	"sojourn/internal/realm"
)

// CutoffSkew is the tolerated difference between members' clocks. It is added to the cutoff time of
// client-side sessions, so that the cutoff also covers those from a member whose clock is ahead.
const CutoffSkew = 2 * time.Second

// Cutoff revokes everything that one user holds: sessions of both kinds, remember-me cookies and
// OAuth grants. Later logins are not affected.
type Cutoff struct {
	Realm    realm.Name
	Username string
	// Keep is a server-side session that stays valid, a client-side one that may get a new token, or zero.
	Keep ID
	// Account says what happens to the account, which decides how far the cutoff must reach.
	Account AccountChange
	Cause   Cause
}

// AccountChange is what happens to an account together with a Cutoff.
type AccountChange byte

// The changes that a Cutoff distinguishes.
const (
	AccountStaysOpen AccountChange = iota // the user can log in again at once
	AccountDisabled                       // the account is disabled or renamed
	AccountDeleted
)

// PropertyCutoff exempts a server-side session from the cutoff of its user's sessions. The leader
// sets it in the session that a cutoff keeps, and in those created after it. Its value is the
// cutoff's time, which serves only as an identifier, so no clocks are compared.
const PropertyCutoff = "am.protected.cutoff"

// ExemptFrom returns s with the property that exempts it from the given cutoff of its user's
// server-side sessions.
func (s Session) ExemptFrom(cutoff time.Time) Session {
	return s.WithProperties(map[string]string{PropertyCutoff: formatCutoff(cutoff)})
}

// IsCutOff reports whether the cutoff of its user's server-side sessions revokes s. The zero time
// means that the user has none.
func (s Session) IsCutOff(cutoff time.Time) bool {
	return !cutoff.IsZero() && s.Properties[PropertyCutoff] != formatCutoff(cutoff)
}

// IssueID identifies one token of a client-side session, which gets a new token when it revokes its user's
// other sessions. For a server-side session, it is the ID.
func (s Session) IssueID() ID {
	if !s.ClientSide {
		return s.ID
	}
	sum := sha256.Sum256(strconv.AppendInt(s.ID[:], s.Created.UnixMicro(), 10))
	return ID(sum[:])
}

func formatCutoff(cutoff time.Time) string { return strconv.FormatInt(cutoff.UnixNano(), 10) }
