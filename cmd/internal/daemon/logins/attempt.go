package logins

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"time"

	"sojourn/http/logbook"
)

// recordFailedAttempt records a wrong password or code that did not end its login. The attempt is
// stored as a separate failed login with the single step s, so that it stays visible if the real
// login is later abandoned, moves to another member or succeeds for another user. It is not counted
// in JourneyCounts, because no login has ended. The caller must call addStep afterward, which wakes
// the goroutine that writes to disk.
func (h *History) recordFailedAttempt(l logbook.Login, s logbook.Step, reason string) {
	// A failed attempt within a login is recorded as a separate history entry, so derive a new ID
	// for it by hashing. Appending a suffix to the login's ID would not do, because "sojourn logins
	// show" looks up logins by ID prefix and would match both entries.
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %d %s", l.ID, s.At.UnixNano(), s.Request))
	l.ID, l.Expires = hex.EncodeToString(sum[:16]), time.Time{}
	s.Outcome, s.Reason = logbook.Failed, cloneTruncated(reason, maxReasonBytes)
	l.Settle(s)

	h.mu.Lock()
	defer h.mu.Unlock()
	h.tally.Ended(&l)
	h.moveToArchive(&activeLogin{Login: l}, s)
}
