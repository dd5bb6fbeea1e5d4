package sessions

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"sojourn/cts/session"
	"sojourn/internal/realm"
)

// endsAtOnce is for how many sessions it is asked at a time to take back what was given: the store
// writes that together.
const endsAtOnce = 64

// endGrants takes back what applications were given in sessions. An upgrade does not: the session
// that takes the place of another one has its root.
func (s *Service) endGrants(ctx context.Context, why session.Cause, all ...session.Session) error {
	if why.Reason == session.Upgraded {
		return nil
	}
	work, ctx := errgroup.WithContext(ctx)
	work.SetLimit(endsAtOnce)
	for _, x := range all {
		if root, gives := x.Root(); gives {
			work.Go(func() error { return s.config.Grants.EndSession(ctx, x.Principal.Realm, x.Principal.Username, root) })
		}
	}
	return work.Wait()
}

// since are the sessions that gave their first thing, or got another root, when somebody had looked
// at them already, to end them.
func since(seen, gave []session.Session) []session.Session {
	return slices.DeleteFunc(gave, func(x session.Session) bool {
		root, _ := x.Root()
		return slices.ContainsFunc(seen, func(one session.Session) bool {
			was, known := one.Root()
			return known && one.ID == x.ID && was == root
		})
	})
}

type noGrants struct{}

func (noGrants) EndSession(context.Context, realm.Name, string, session.ID) error { return nil }
func (noGrants) Gives(context.Context, realm.Name) (bool, error)                  { return false, nil }
