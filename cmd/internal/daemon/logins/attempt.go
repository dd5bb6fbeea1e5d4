package logins

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"time"

	"sojourn/http/logbook"
)

// recordFailedAttempt records a rejected password or code, after which the login continues, as a
// separate failed login with this one step. Nothing that happens to the login later can then hide
// the attempt: it may be abandoned, move to another member, or succeed for another user. The
// attempt is not a login that ended, so it is not counted in JourneyCounts.
//
// The caller must call addStep afterwards, which wakes the writer.
func (h *History) recordFailedAttempt(l logbook.Login, s logbook.Step, reason string) {
	// Hash the login's ID, because an ID with the same prefix would make "sojourn logins show"
	// ambiguous.
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %d %s", l.ID, s.At.UnixNano(), s.Request))
	l.ID, l.Expires = hex.EncodeToString(sum[:16]), time.Time{}
	s.Outcome, s.Reason = logbook.Failed, cloneTruncated(reason, maxReasonBytes)
	l.Settle(s)

	h.mu.Lock()
	defer h.mu.Unlock()
	h.tally.Ended(&l)
	h.moveToArchive(&activeLogin{Login: l}, s)
}
