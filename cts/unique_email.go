package cts

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/cespare/xxhash/v2"

	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// userWrite is the leader's plan for a write of one user.
type userWrite struct {
	before, after identity.Identity // before is zero for a new user
	commands      []record.Command
	// allowDuplicateEmail skips the check of the user's email addresses.
	allowDuplicateEmail bool
}

// renames reports whether the write moves an existing user to another database key.
func (w userWrite) renames() bool {
	return w.before.Name != "" && w.before.Name != w.after.Name && identity.Key(w.before.Name) != identity.Key(w.after.Name)
}

// errNeedsLocks makes writeUser plan a write again, with more locks.
var errNeedsLocks = errors.New("the write needs more locks")

// writeUser commits the write that the function plan returns for the named user, unless the write gives
// the user a username or an email address that is taken. The leader locks each new username and address
// until the write is applied, so two writes cannot both find it free. The lock key of an address is the
// database key that a user with that name would have. The locks that a write needs depend on the stored
// user, so plan may run more than once.
func (s *Directory) writeUser(ctx context.Context, addsData bool, r realm.Name, name string, plan func() (userWrite, error)) (record.AppliedResult, error) {
	keys := [][]byte{record.IdentityKey(r, name)}
	for {
		done, err := s.actor.ReadModifyWrite(ctx, addsData, func(uint64) ([]record.Command, error) {
			w, err := plan()
			if err != nil {
				return nil, err
			}
			addresses, err := s.addressesToCheck(ctx, r, w)
			if err != nil {
				return nil, err
			}
			locked := len(keys)
			if w.renames() {
				keys = appendLockKeys(keys, r, w.after.Name)
			}
			if keys = appendLockKeys(keys, r, addresses...); len(keys) > locked {
				return nil, errNeedsLocks
			}
			return w.commands, s.checkClaims(r, w, addresses)
		}, keys...)
		if !errors.Is(err, errNeedsLocks) {
			return done, err
		}
	}
}

// appendLockKeys appends the lock key of each name or email address, unless keys already has it.
func appendLockKeys(keys [][]byte, r realm.Name, names ...string) [][]byte {
	for _, name := range names {
		key := record.IdentityKey(r, name)
		if !slices.ContainsFunc(keys, func(other []byte) bool { return bytes.Equal(other, key) }) {
			keys = append(keys, key)
		}
	}
	return keys
}

// addressesToCheck returns the email addresses that no other user may have for the write to succeed.
func (s *Directory) addressesToCheck(ctx context.Context, r realm.Name, w userWrite) ([]string, error) {
	addresses := identity.NewEmailClaims(w.before, w.after)
	if len(addresses) == 0 || w.allowDuplicateEmail || s.config.UniqueEmail == nil {
		return nil, nil
	}
	if unique, err := s.config.UniqueEmail(ctx, r); err != nil || !unique {
		return nil, err
	}
	return addresses, nil
}

// checkClaims returns identity.ErrNameTaken or identity.ErrEmailTaken if another user has the new name
// or one of the addresses. The caller must hold the locks for that name and those addresses.
func (s *Directory) checkClaims(r realm.Name, w userWrite, addresses []string) error {
	if !w.renames() && len(addresses) == 0 {
		return nil
	}
	return s.leases.LocalView(func(v state.View) error {
		if w.renames() {
			if _, taken, err := v.Get(record.IdentityKey(r, w.after.Name)); err != nil {
				return err
			} else if taken {
				return identity.ErrNameTaken
			}
		}
		for _, address := range addresses {
			if err := checkEmailFree(v, r, w, address); err != nil {
				return err
			}
		}
		return nil
	})
}

// checkEmailFree applies identity.CheckEmailClaim to each other user who has the address as an email
// address or as a name.
func checkEmailFree(v state.View, r realm.Name, w userWrite, address string) error {
	var conflict error
	check := func(other identity.Identity) bool {
		if other.Name != w.before.Name {
			conflict = identity.CheckEmailClaim(w.after, other, address)
		}
		return conflict == nil
	}
	if err := visitByEmail(v, r, address, "", check); err != nil || conflict != nil {
		return errors.Join(err, conflict)
	}
	named, err := readIdentity(v, record.IdentityKey(r, address))
	if err == nil {
		check(named)
	} else if !errors.Is(err, identity.ErrNotFound) {
		return err
	}
	return conflict
}

// DuplicateEmails returns the normalized email addresses that more than one user of realm r has, as an
// address or as a name. It returns at most limit addresses, and reads only keys.
func (s *Directory) DuplicateEmails(ctx context.Context, r realm.Name, limit int) (addresses []string, err error) {
	if err := s.leases.AwaitLease(ctx); err != nil {
		return nil, err
	}
	view, err := s.fsm.Pin()
	if err != nil {
		return nil, record.Unavailable("closing")
	}
	defer view.Close()
	names, usersPrefix := map[uint64]struct{}{}, record.IdentitiesPrefix(r)
	err = view.Keys(usersPrefix, func(key []byte) error {
		if name := key[len(usersPrefix):]; identity.MayBeEmail(string(name)) {
			names[xxhash.Sum64(name)] = struct{}{}
		}
		return ctx.Err()
	})
	if err != nil {
		return nil, err
	}
	var previous []byte
	prefix := record.AttributeIndexPrefix(r, identity.AttributeEmail)
	err = view.Keys(prefix, func(key []byte) error {
		address, name := record.SplitAttributeKey(key[len(prefix):])
		_, isName := names[xxhash.Sum64(address)]
		shared := bytes.Equal(address, previous) || isName && !bytes.Equal(address, name)
		listed := len(addresses) > 0 && addresses[len(addresses)-1] == string(address)
		if shared && !listed && len(addresses) < limit && identity.MayBeEmail(string(address)) {
			addresses = append(addresses, string(address))
		}
		previous = append(previous[:0], address...)
		return ctx.Err()
	})
	slices.Sort(addresses)
	return addresses, err
}
