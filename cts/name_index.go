package cts

import (
	"context"
	"errors"
	"strings"

	"sojourn/cts/internal/memory"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// maxNameIndexBytes limits the text in the name index. That is enough for about 2 million users.
const maxNameIndexBytes = 256 << 20

// nameIndexBytes returns the size limit of the name index for a process with the given memory limit.
func nameIndexBytes(memoryLimit int64) int { return int(min(maxNameIndexBytes, memoryLimit/8)) }

// termSeparator separates the search term from the normalized username in an entry of the name index.
// It sorts before every character of a term, so an exact match comes before longer terms.
const termSeparator = "\x01"

// nameIndex lists the identity.Identity.SearchTerms of all users, in order.
type nameIndex struct {
	userScan

	// realms holds each realm's index entries, keyed by record.IdentitiesPrefix. It is nil once the
	// index has exceeded its size limit.
	realms    map[string]*memory.PackedSet
	freeBytes int
}

func newNameIndex(maxBytes int) *nameIndex {
	x := &nameIndex{realms: map[string]*memory.PackedSet{}, freeBytes: maxBytes}
	x.index = func(key, value []byte) error {
		user, err := record.DecodeIdentity(value)
		if x.replace(key, nil, user.SearchTerms()); x.realms == nil {
			return identity.ErrSearchUnsupported
		}
		return err
	}
	return x
}

// update applies a change of one user's names.
func (x *nameIndex) update(e record.NamesChanged) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.replace(e.Key, e.Before, e.After)
}

// replace replaces the search terms of the user with the database key userKey. x.mu must be held.
func (x *nameIndex) replace(userKey []byte, before, after []string) {
	if x.realms == nil {
		return
	}
	realmPrefix, name := record.SplitIdentityKey(userKey)
	entries := x.realms[string(realmPrefix)]
	if entries == nil {
		entries = memory.NewPackedSet()
		x.realms[string(realmPrefix)] = entries
	}
	x.freeBytes += entries.Bytes()
	for _, term := range before {
		entries.Remove(term + termSeparator + string(name))
	}
	for _, term := range after {
		entries.Add(term + termSeparator + string(name))
	}
	if x.freeBytes -= entries.Bytes(); x.freeBytes < 0 {
		x.realms = nil
	} else if entries.Bytes() == 0 {
		delete(x.realms, string(realmPrefix))
	}
}

// entries returns up to limit index entries of realm r whose search terms start with key. It returns
// only entries that sort after the cursor in the argument after.
func (x *nameIndex) entries(r realm.Name, key, after string, limit int) (found []string, err error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.realms == nil {
		return nil, identity.ErrSearchUnsupported
	}
	if entries := x.realms[string(record.IdentitiesPrefix(r))]; entries != nil {
		entries.Ascend(max(key, after+"\x00"), func(entry string) bool {
			if !strings.HasPrefix(entry, key) {
				return false
			}
			found = append(found, entry)
			return len(found) < limit
		})
	}
	return found, nil
}

// FindIdentities returns up to limit users of realm r who have a name or an email address that starts
// with text, sorted by that name or address. To continue a search, pass the previous page's Next in the
// argument after. The cost depends only on limit, once this member has indexed its users after startup.
// If ctx is done before that, the error is identity.ErrUnavailable. If the index does not fit in
// memory, it is identity.ErrSearchUnsupported.
func (s *Directory) FindIdentities(ctx context.Context, r realm.Name, text, after string, limit int) (page identity.SearchPage, err error) {
	if err := s.leases.AwaitLease(ctx); err != nil {
		return page, err
	}
	index, key := s.names.Load(), identity.SearchKey(text)
	if err := index.build(ctx, s.leases.LocalView); err != nil {
		return page, err
	}
	for last := ""; page.Next == ""; {
		entries, err := index.entries(r, key, after, limit+1)
		if err != nil || len(entries) == 0 {
			return page, err
		}
		after = entries[len(entries)-1]
		err = s.leases.LocalView(func(v state.View) error {
			for _, entry := range entries {
				switch user, listed, err := readFoundUser(v, r, key, entry); {
				case err != nil:
					return err
				case !listed:
				case len(page.Users) == limit:
					page.Next = last
					return nil
				default:
					page.Users, last = append(page.Users, user), entry
				}
			}
			return nil
		})
		if err != nil {
			return page, err
		}
	}
	return page, nil
}

// readFoundUser returns the user of an index entry, and whether a search for key lists the user at this
// entry. A user with several matching terms is listed at the first, so that no page repeats the user.
func readFoundUser(v state.View, r realm.Name, key, entry string) (user identity.Identity, listed bool, err error) {
	term, name, _ := strings.Cut(entry, termSeparator)
	user, err = readIdentity(v, append(record.IdentitiesPrefix(r), name...))
	if errors.Is(err, identity.ErrNotFound) { // the user was deleted a moment ago
		return user, false, nil
	}
	first, _ := user.FirstSearchTerm(key)
	return user, first == term, err
}
