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

// addressesToCheck returns the email addresses that no other user may have for the write w, which
// turns before into after, to succeed.
func (s *Directory) addressesToCheck(ctx context.Context, w identity.Write, before, after identity.Identity) ([]string, error) {
	addresses := identity.NewEmailClaims(before, after)
	if len(addresses) == 0 || w.Exempt&identity.UniqueEmail != 0 || s.config.UniqueEmail == nil {
		return nil, nil
	}
	if unique, err := s.config.UniqueEmail(ctx, w.Realm); err != nil || !unique {
		return nil, err
	}
	return addresses, nil
}

// checkEmailFree applies identity.CheckEmailClaim to each other user who has the address as an email
// address or as a name.
func checkEmailFree(v state.View, before, after identity.Identity, address string) error {
	var conflict error
	check := func(other identity.Identity) bool {
		if other.Name != before.Name {
			conflict = identity.CheckEmailClaim(after, other, address)
		}
		return conflict == nil
	}
	if err := visitByEmail(v, after.Realm, address, "", check); err != nil || conflict != nil {
		return errors.Join(err, conflict)
	}
	named, err := readIdentity(v, record.IdentityKey(after.Realm, address))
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
