package grant

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"time"

	"sojourn/cts/token"
	"sojourn/internal/realm"
)

// ConsumeJTI records the ID (jti) of a client assertion until the given time, to prevent replay. It
// returns ErrAlreadyUsed if the client has already presented this ID to any member.
func (s *Service) ConsumeJTI(ctx context.Context, r realm.Name, clientID, jti string, until time.Time) error {
	var attemptID [8]byte // random, so that the store does not mistake a replay for a retry of this write
	if _, err := io.ReadFull(s.config.Rand, attemptID[:]); err != nil {
		return fmt.Errorf("record the use of a client assertion: %w", err)
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q", r, clientID, jti))
	_, swapped, err := s.config.Store.PutToken(ctx, token.Put{Kind: token.Assertion, ID: token.ID(sum[:16]), Expires: until.UTC(), Body: attemptID[:]})
	if err == nil && !swapped {
		err = ErrAlreadyUsed
	}
	return err
}
