package userstore

import (
	"context"
	"errors"
	"slices"
	"strings"

	"sojourn/internal/filter"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Index is the part of the replicated store that lists users. Each list is sorted by identity.Key, and
// starts after the username in the argument after.
type Index interface {
	Identity(ctx context.Context, r realm.Name, name string) (identity.Identity, error)
	Identities(ctx context.Context, r realm.Name, after string, limit int) ([]identity.Identity, error)
	IdentitiesByEmail(ctx context.Context, r realm.Name, address, after string, limit int) ([]identity.Identity, error)
	GroupMembers(ctx context.Context, r realm.Name, group, after string, limit int) ([]identity.Identity, error)
}

// Candidates returns a page of up to limit users that includes everyone who matches f, and possibly
// others. It uses an index if the filter f requires a username, the start of a username, an email
// address or a group, or one of several such values. For other filters it pages through all users.
func Candidates(ctx context.Context, index Index, r realm.Name, f filter.Filter, after string, limit int) ([]identity.Identity, error) {
	comparisons, indexed := indexedComparisons(f)
	if !indexed {
		return index.Identities(ctx, r, after, limit)
	}
	var users []identity.Identity
	for _, c := range comparisons {
		page, err := readIndex(ctx, index, r, c, after, limit)
		if err != nil {
			return nil, err
		}
		users = append(users, page...)
	}
	if len(comparisons) > 1 {
		slices.SortFunc(users, func(a, b identity.Identity) int { return strings.Compare(identity.Key(a.Name), identity.Key(b.Name)) })
		users = slices.CompactFunc(users, func(a, b identity.Identity) bool { return a.Name == b.Name })
	}
	return users[:min(len(users), limit)], nil
}

// indexKind is an index that can answer a comparison. Higher values select fewer users.
type indexKind int

const (
	noIndex indexKind = iota
	byGroup
	byNamePrefix
	byEmail
	byName
)

// indexFor returns the index that holds all users who match c.
func indexFor(c *filter.Comparison) indexKind {
	switch {
	case c.IsNumber: // many strings equal the same number
	case c.Op == "sw" && filter.IsUsernameField(c.Attribute) && identity.Key(c.Value) == strings.ToLower(c.Value) && c.Value != "":
		return byNamePrefix
	case c.Op != "eq":
	case filter.IsUsernameField(c.Attribute):
		return byName
	case strings.EqualFold(c.Attribute, identity.AttributeEmail):
		return byEmail
	case identity.IsGroupAttribute(c.Attribute):
		return byGroup
	}
	return noIndex
}

// indexedComparisons returns comparisons that have an index, such that every user who matches f
// matches one of them. It returns false if there are no such comparisons.
func indexedComparisons(f filter.Filter) (comparisons []*filter.Comparison, indexed bool) {
	switch f := f.(type) {
	case filter.Constant:
		return nil, !bool(f)
	case *filter.Comparison:
		return []*filter.Comparison{f}, indexFor(f) != noIndex
	case filter.AnyOf:
		for _, part := range f {
			more, ok := indexedComparisons(part)
			if !ok {
				return nil, false
			}
			comparisons = append(comparisons, more...)
		}
		return comparisons, true
	case filter.AllOf:
		for _, part := range f {
			if other, ok := indexedComparisons(part); ok && (!indexed || widestIndex(other) > widestIndex(comparisons)) {
				comparisons, indexed = other, true
			}
		}
	}
	return comparisons, indexed
}

// widestIndex returns the least selective index that the comparisons need.
func widestIndex(comparisons []*filter.Comparison) indexKind {
	widest := byName
	for _, c := range comparisons {
		widest = min(widest, indexFor(c))
	}
	return widest
}

// readIndex returns a page of the users that the index for c lists.
func readIndex(ctx context.Context, index Index, r realm.Name, c *filter.Comparison, after string, limit int) (users []identity.Identity, err error) {
	kind, key := indexFor(c), identity.Key(c.Value)
	switch kind {
	case byGroup:
		return index.GroupMembers(ctx, r, c.Value, after, limit)
	case byEmail:
		return index.IdentitiesByEmail(ctx, r, c.Value, after, limit)
	default:
	}
	if isPossibleName(c.Value) && key > identity.Key(after) {
		if user, err := index.Identity(ctx, r, c.Value); err == nil {
			users = append(users, user)
		} else if !errors.Is(err, identity.ErrNotFound) {
			return nil, err
		}
	}
	if kind == byName {
		return users, nil
	}
	longer, err := index.Identities(ctx, r, max(key, identity.Key(after)), limit)
	return append(users, slices.DeleteFunc(longer, func(user identity.Identity) bool { return !strings.HasPrefix(identity.Key(user.Name), key) })...), err
}
