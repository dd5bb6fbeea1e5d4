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

// Once uses up what an application may show once, by the name that it has given it. It is known
// until an instant. ErrUsed: it was shown before, at whichever member.
func (s *Service) Once(ctx context.Context, r realm.Name, client, name string, until time.Time) error {
	var draw [8]byte // two that come at once are not the same put
	if _, err := io.ReadFull(s.config.Rand, draw[:]); err != nil {
		return fmt.Errorf("record the use of a client assertion: %w", err)
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q", r, client, name))
	_, won, err := s.config.Store.PutToken(ctx, token.Put{Kind: token.Assertion, ID: token.ID(sum[:16]), Expires: until.UTC(), Body: draw[:]})
	if err == nil && !won {
		err = ErrUsed
	}
	return err
}
