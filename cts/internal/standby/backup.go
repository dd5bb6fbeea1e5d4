package standby

import (
	"context"
	"time"

	"sojourn/cts/internal/coherence"
	"sojourn/cts/record"
)

// catchUpTimeout limits how long a backup waits for a standby member to catch up.
const catchUpTimeout = 5 * time.Second

// CatchUp waits until this standby member has applied every write that the primary site had
// acknowledged when it was called. It fails if the leader does not respond, so that scheduled backups
// do not silently repeat old data.
func (s *Site) CatchUp(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, s.opts.RPC.Scale(catchUpTimeout))
	defer cancel()
	index, ok := s.askLeaderIndex(ctx)
	if !ok || s.opts.Files.State.WaitApplied(ctx, index) != nil {
		return record.Unavailable(`this standby member cannot catch up with the primary site: if that site is lost, promote this one, or stop the member and run "sojourn backup FILE --data DIR"`)
	}
	return s.opts.Gate.ErrExcept(coherence.Standby)
}
