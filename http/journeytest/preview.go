package journeytest

import (
	"context"
	"slices"

	"sojourn/actors/tree"
)

// Preview starts the subject's journey at a node. The result has a Page only if that node shows one.
// Some nodes show a page only to users with a certain device, so it tries several signed-in users.
func (r *Runner) Preview(ctx context.Context, subject Subject, id tree.NodeID) (trial *Trial, err error) {
	shortened := *subject.tree()
	shortened.Entry = id
	subject.Journeys = slices.Clone(subject.Journeys)
	subject.Journeys[len(subject.Journeys)-1].Tree = &shortened
	err = r.runWithinLimits(ctx, func(ctx context.Context) error {
		for _, user := range []string{"", "plain", "totp", "passkey", "push"} {
			if trial, err = r.replay(ctx, subject, Attempt{SignedIn: user}); err != nil || trial.WaitingAt == id {
				return err
			}
		}
		trial.Page = nil
		return nil
	})
	return trial, err
}
