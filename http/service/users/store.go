package users

import (
	"context"
	"errors"
	"slices"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/http/service"
	"sojourn/http/service/groups"
	"sojourn/internal/policy"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/userstore"
)

// Store is the embedded store of users (cts.Store).
type Store interface {
	groups.Store
	userstore.Users
	userstore.Index
	FindIdentities(ctx context.Context, r realm.Name, text, after string, limit int) (identity.SearchPage, error)
	DuplicateEmails(ctx context.Context, r realm.Name, limit int) ([]string, error)
}

// Sessions revokes sessions together with other writes (sessions.Service).
type Sessions interface {
	Commit(ctx context.Context, tx record.Transaction, cutoffs ...session.Cutoff) (record.OperationResult, error)
	AllEndedSince(ctx context.Context, r realm.Name, username string, since time.Time) (bool, error)
}

// Writer implements account.Store. Every change of an account becomes one transaction here. All fields are required.
type Writer struct {
	Store
	Sessions

	Groups    *groups.Service
	Passwords *userstore.Embedded
	// Describe returns the history entries of a change, and Notify the jobs that report it to the user.
	Describe func(context.Context, account.Event) []realm.DocumentWrite
	Notify   func(account.Event) ([]token.Put, error)
	// OnRecordWrite is called after a whole user was created, replaced or deleted. account.Editor reports edits.
	OnRecordWrite func(before, after identity.Identity, by account.Actor)
}

// maxPolicyAttempts limits the retries of a rename or deletion while the realm's configuration keeps changing.
const maxPolicyAttempts = 20

// Commit stores w exactly as given. If w renames or deletes a user, the policies that name the user change with it,
// except in a restore, which brings its own policies.
func (a *Writer) Commit(ctx context.Context, w account.Write) (identity.Identity, error) {
	if w.User == nil || w.Actor.Bulk || w.Before.Name == "" || identity.SameName(w.Before.Name, w.After.Name) {
		return a.commitWith(ctx, w, record.Transaction{})
	}
	for attempt := 1; ; attempt++ {
		plan, err := a.Groups.Config(w.Actor).PlanNameRelease(ctx, policy.Member{Name: w.Before.Name, Realm: w.User.Realm}, w.After.Name)
		if err != nil {
			return identity.Identity{}, err
		}
		stored, err := a.commitWith(ctx, w, plan.Transaction)
		if err == nil {
			plan.Committed()
		}
		if !errors.Is(err, realm.ErrConflict) || len(plan.Transaction.Documents) == 0 || attempt == maxPolicyAttempts {
			return stored, err
		}
	}
}

// commitWith adds w to tx, and commits that.
func (a *Writer) commitWith(ctx context.Context, w account.Write, tx record.Transaction) (identity.Identity, error) {
	var cutoffs []session.Cutoff
	for _, part := range w.All() {
		notifications, err := a.Notify(part.Event)
		if err != nil {
			return identity.Identity{}, err
		}
		tx.Attached = append(tx.Attached, a.Describe(ctx, part.Event)...)
		tx.Jobs = append(append(tx.Jobs, part.Jobs...), notifications...)
		if part.User != nil {
			tx.Users = append(tx.Users, *part.User)
		}
		if part.OldName != nil { // second, so that a renamed account is not lost if a leader of release 0.4.0 takes several steps
			tx.Users = append(tx.Users, *part.OldName)
		}
		if part.Cutoff != nil {
			cutoffs = append(cutoffs, *part.Cutoff)
		}
	}
	if len(tx.Users) > 0 { // otherwise w only revokes, or completes what an LDAP directory has stored
		if err := service.Reauthorize(ctx); err != nil {
			return identity.Identity{}, err
		}
	}
	var result record.OperationResult
	var err error
	switch {
	case len(cutoffs) > 0:
		result, err = a.Sessions.Commit(ctx, tx, cutoffs...)
	case w.CreateGroups:
		err = a.Groups.CommitWithGroupsOf(ctx, tx, w.After, w.Actor)
	case len(tx.Users)+len(tx.Attached)+len(tx.Jobs) > 0:
		result, err = a.Store.Commit(ctx, tx)
	}
	isEdit := w.User != nil && w.User.Change != nil
	switch {
	case errors.Is(err, record.ErrExists):
		return identity.Identity{}, identity.ErrNameTaken
	case err != nil && isEdit:
		return identity.Identity{}, err
	case err != nil:
		return identity.Identity{}, explainLimit(err)
	case !isEdit:
		for _, part := range w.All() {
			if part.User != nil {
				a.OnRecordWrite(part.Before, part.After, w.Actor)
			}
		}
		return w.After, nil
	}
	if result.Identity.Name != w.Before.Name {
		a.Passwords.MoveCodeFailures(ctx, w.User.Realm, w.Before.Name, result.Identity.Name)
	}
	return *result.Identity, nil
}

// explainLimit turns the store's error for a user that is too large into a *service.InvalidError.
func explainLimit(err error) error {
	if errors.Is(err, record.ErrTooLarge) {
		return &service.InvalidError{Err: err}
	}
	return err
}

// Normalize returns a store that tolerates invisible characters in typed or pasted names. It tries the exact name
// first, because older usernames may contain such characters, and then the name without them.
func Normalize(s Store) Store { return normalizingStore{Store: s} }

type normalizingStore struct{ Store }

func (s normalizingStore) Identity(ctx context.Context, r realm.Name, name string) (identity.Identity, error) {
	user, err := tryNormalized(name, func(name string) (identity.Identity, error) { return s.Store.Identity(ctx, r, name) })
	if err == nil && !identity.SameAddress(user.Name, name) {
		return identity.Identity{}, identity.ErrNotFound
	}
	return user, err
}

// PutIdentity also reports identity.ErrNameTaken, because Identity does not find every user whose key
// blocks a name.
func (s normalizingStore) PutIdentity(ctx context.Context, user identity.Identity, createOnly bool) error {
	err := s.Store.PutIdentity(ctx, user, createOnly)
	if errors.Is(err, record.ErrExists) {
		return errors.Join(identity.ErrNameTaken, err)
	}
	return err
}

func (s normalizingStore) SearchIdentity(ctx context.Context, r realm.Name, attribute, value string) (identity.Identity, error) {
	user, err := tryNormalized(value, func(value string) (identity.Identity, error) {
		return s.Store.SearchIdentity(ctx, r, attribute, value)
	})
	matches := func(own string) bool { return identity.SameAddress(own, value) }
	if err == nil && identity.MayBeEmail(value) && record.IsIndexedAttribute(attribute) && !matches(user.Name) && !slices.ContainsFunc(user.Values(attribute), matches) {
		return identity.Identity{}, identity.ErrNotFound
	}
	return user, err
}

func (s normalizingStore) UpdateIdentity(ctx context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	return tryNormalized(name, func(name string) (identity.Identity, error) { return s.Store.UpdateIdentity(ctx, r, name, c) })
}

// tryNormalized calls lookup with value. If no user is found and value contains invisible
// characters, it calls lookup again without them.
func tryNormalized(value string, lookup func(string) (identity.Identity, error)) (identity.Identity, error) {
	found, err := lookup(value)
	if normalized := identity.StripInvisible(value); normalized != value && errors.Is(err, identity.ErrNotFound) {
		return lookup(normalized)
	}
	return found, err
}
