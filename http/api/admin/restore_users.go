package admin

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"sojourn/actors/account"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// users goes through those of the backup and those that there are side by side: both are in the same
// order. What differs is written some at a time.
func (re *restoring) users() error {
	work, ctx := errgroup.WithContext(re.r.Context())
	work.SetLimit(removals)
	var now *standing
	left := maps.Clone(re.after) // realms that are still to come
	err := re.backup.Each(func(realm.Document) error { return nil }, func(was identity.Identity) error {
		if _, ours := re.after[was.Realm]; !ours || re.user != "" && (identity.Key(was.Name) != re.user || was.Realm != re.within) {
			return ctx.Err()
		}
		if now == nil || now.in != was.Realm {
			if err := re.rest(ctx, now); err != nil {
				return err
			}
			now = &standing{in: was.Realm}
			delete(left, was.Realm)
		}
		is, err := re.upTo(ctx, now, was)
		if err != nil {
			return err
		}
		if re.restored(is, was) && re.yes {
			work.Go(func() error { return re.putBack(ctx, is, was) })
		}
		return ctx.Err()
	})
	if err == nil {
		err = re.rest(ctx, now)
	}
	for name := range left {
		if err == nil && re.user == "" {
			err = re.rest(ctx, &standing{in: name})
		}
	}
	if failed := work.Wait(); failed != nil { // it has ended ctx, and so the rest
		return failed
	}
	if re.user != "" && now == nil && err == nil {
		return &api.ConflictError{Reason: "The backup has no user " + re.report.User + " in realm " + string(re.within)}
	}
	return err
}

// standing are the users of a realm as they are now, from some name on.
type standing struct {
	in    realm.Name
	some  []identity.Identity
	after string // the last that was read
	ended bool
}

// next is the first of those that are left, without taking it; nil after the last.
func (re *restoring) next(ctx context.Context, now *standing) (*identity.Identity, error) {
	if len(now.some) == 0 && !now.ended {
		var err error
		if now.some, err = re.Users.Identities(ctx, now.in, now.after, page); err != nil {
			return nil, err
		}
		if now.ended = len(now.some) == 0; !now.ended {
			now.after = now.some[len(now.some)-1].Name
		}
	}
	if now.ended {
		return nil, nil //nolint:nilnil // nobody is left
	}
	return &now.some[0], nil
}

// upTo takes all who come before a user of the backup, who are gone with it, and then that user, who
// is nil if there is none.
func (re *restoring) upTo(ctx context.Context, now *standing, was identity.Identity) (*identity.Identity, error) {
	if re.user != "" {
		found, err := re.Users.Identity(ctx, was.Realm, was.Name)
		if errors.Is(err, identity.ErrNotFound) {
			return nil, nil //nolint:nilnil // as is said above
		}
		return &found, err
	}
	var gone []identity.Identity
	for {
		first, err := re.next(ctx, now)
		if err != nil {
			return nil, err
		}
		if first == nil || identity.Key(first.Name) >= identity.Key(was.Name) {
			if err := re.remove(ctx, now.in, gone); err != nil {
				return nil, err
			}
			if first == nil || identity.Key(first.Name) > identity.Key(was.Name) {
				return nil, nil //nolint:nilnil // as is said above
			}
			now.some = now.some[1:]
			return first, nil
		}
		if gone = append(gone, *first); len(gone) == page {
			if err := re.remove(ctx, now.in, gone); err != nil {
				return nil, err
			}
			gone = nil
		}
		now.some = now.some[1:]
	}
}

// rest removes all who are left.
func (re *restoring) rest(ctx context.Context, now *standing) error {
	if now == nil || re.user != "" {
		return nil
	}
	for {
		first, err := re.next(ctx, now)
		if err != nil || first == nil {
			return err
		}
		if err := re.remove(ctx, now.in, now.some); err != nil {
			return err
		}
		now.some = nil
	}
}

func (re *restoring) remove(ctx context.Context, in realm.Name, users []identity.Identity) error {
	re.report.Users.Gone += len(users)
	if !re.yes || len(users) == 0 {
		return nil
	}
	return re.removeUsers(ctx, re.r, in, users)
}

// restored counts a user of the backup, and reports whether there is something to write. is may be nil.
func (re *restoring) restored(is *identity.Identity, was identity.Identity) bool {
	switch {
	case is == nil:
		re.report.Users.Back++
	case !sameUser(*is, was):
		re.report.Users.Changed++
	default:
		return false
	}
	return true
}

// sameUser compares all but what each login moves.
func sameUser(a, b identity.Identity) bool {
	return a.Name == b.Name && a.Hash == b.Hash && cmp.Or(a.Status, identity.Active) == cmp.Or(b.Status, identity.Active) &&
		a.IsAdmin() == b.IsAdmin() && a.AccountID() == b.AccountID() && maps.EqualFunc(a.Profile(), b.Profile(), slices.Equal)
}

// putBack stores a user as the backup has one. Where a session or a persistent cookie could be of
// somebody who may not have one any more, they end: meanwhile nobody can log in as the user, and
// a mark has whoever was interrupted find a difference again.
func (re *restoring) putBack(ctx context.Context, is *identity.Identity, was identity.Identity) error {
	was.Failures, was.Permits = identity.Failures{}, nil // of that time
	ends := is != nil && (is.Hash != was.Hash || is.AccountID() != was.AccountID() || is.IsAdmin() && !was.IsAdmin() || was.Status == identity.Inactive && is.Status != identity.Inactive)
	if is != nil { // the marker never moves back
		marker := is.Revocation()
		if ends || account.Diff(*is, was).Email {
			marker = marker.Next(re.r.Now, identity.Digest{}, false)
		}
		if marker != (identity.Revocation{}) {
			was = identity.Apply(was, identity.SetAttributes{Attributes: map[string][]string{identity.AttributeRevocation: marker.Values()}})
		}
	}
	if ends {
		between := was
		between.Hash, between.Status, between.Attributes = "", identity.Inactive, maps.Clone(was.Attributes)
		if between.Attributes == nil {
			between.Attributes = map[string][]string{}
		}
		between.Attributes["sojournRestoring"] = []string{"TRUE"}
		if err := re.Users.ReturnIdentity(ctx, between); err != nil {
			return err
		}
		if err := re.Sessions.EndAllForUser(re.r.Acting(ctx), session.Cause{Reason: session.Destroyed, By: re.r.By}, was.Realm, was.Name, session.ID{}); err != nil {
			return err
		}
	}
	return re.Users.ReturnIdentity(ctx, was)
}
