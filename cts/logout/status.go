package logout

import (
	"context"
	"math"
	"slices"

	"sojourn/cts/token"
	"sojourn/internal/realm"
)

// maxListedFailures limits the failures in a Status.
const maxListedFailures = 100

// Status describes the delivery of notifications to one OAuth client.
type Status struct {
	// Pending is the number of notifications that wait for their first attempt or for a retry.
	Pending int
	// Failures holds the latest notifications whose last attempt has failed, newest first.
	Failures []Notification
}

// Status returns the state of a client's notifications, from this member's copy of the store.
func (s *Service) Status(ctx context.Context, r realm.Name, clientID string) (Status, error) {
	pending, err := s.listNotifications(ctx, token.PendingLogout, r, clientID, math.MaxInt)
	if err != nil {
		return Status{}, err
	}
	failures, err := s.listNotifications(ctx, token.FailedLogout, r, clientID, maxListedFailures)
	if err != nil {
		return Status{}, err
	}
	for _, n := range pending {
		if n.Attempts > 0 {
			failures = append(failures, n)
		}
	}
	slices.SortStableFunc(failures, func(a, b Notification) int { return b.EndedAt.Compare(a.EndedAt) })
	return Status{Pending: len(pending), Failures: failures[:min(len(failures), maxListedFailures)]}, nil
}

// listNotifications returns up to limit of a client's notifications of the given kind.
func (s *Service) listNotifications(ctx context.Context, kind token.Kind, r realm.Name, clientID string, limit int) ([]Notification, error) {
	tokens, err := s.config.Store.ListTokens(ctx, kind, clientPrefix(r, clientID), limit)
	var list []Notification
	for _, t := range tokens {
		if n := (Notification{}); decode(t.Body, &n) && n.Realm == r && n.Client == clientID {
			list = append(list, n)
		}
	}
	return list, err
}
