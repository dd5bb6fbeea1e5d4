package logins

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"time"

	"sojourn/http/logbook"
)

// recordFailedAttempt records a rejected password or code, after which the login continues, as a
// separate failed login with this one step. Nothing that happens to the login later can then
// hide the attempt: it may be abandoned, move to another member, or succeed for another user.
// The attempt is not a journey that ended, so it is not counted in Journeys.
//
// The caller must call note afterwards, which wakes the writer.
func (b *Book) recordFailedAttempt(l logbook.Login, s logbook.Step, reason string) {
	// An ID that began like the login's would make "logins show" ambiguous for both.
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %d %s", l.ID, s.At.UnixNano(), s.Request))
	l.ID, l.Expires = hex.EncodeToString(sum[:16]), time.Time{}
	s.Outcome, s.Reason = logbook.Failed, kept(reason, maxReason)
	l.Settle(s)

	b.mu.Lock()
	defer b.mu.Unlock()
	b.tally.Ended(&l)
	b.archive(&entry{Login: l}, s)
}
