package cts

import (
	"context"
	"errors"

	"sojourn/cts/internal/replication"
	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
)

// wrappedHashes is the protocol since which members know wrapped hashes, and keep what a
// lockout knows of places.
const wrappedHashes = 6

// PutIdentity stores an identity as a whole. With createOnly it returns
// ErrExists if there is one of this name. When it returns without an error,
// every member reads it; so it is with all writes of identities.
func (s *Directory) PutIdentity(ctx context.Context, i identity.Identity, createOnly bool) error {
	if err := s.Verifiable(i.Hash); err != nil {
		return err
	}
	_, err := s.actor.Write(ctx, record.StoreIdentity{Identity: i, CreateOnly: createOnly})
	return err
}

// Verifiable refuses a hash by which some member could log nobody in.
func (s *Directory) Verifiable(h identity.Hash) error {
	if password.NeedsWrapSupport(h) && !s.calls.AllSupport(wrappedHashes) {
		return replication.ErrUpgradeIncomplete()
	}
	return nil
}

// UpdateIdentity applies a change to what is stored and returns what is stored
// then. Changes of one identity happen one after the other: none is lost. An
// identity.Once may be asked for again, here or elsewhere, until it has an
// answer: it is made once. What its key is remembered with is gone a minute or
// two after its Until. An identity.Matched that does not hold is realm.ErrConflict.
func (s *Directory) UpdateIdentity(ctx context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	if p, is := c.(identity.SetPassword); is {
		if err := s.Verifiable(p.Hash); err != nil {
			return identity.Identity{}, err
		}
	}
	if m, is := c.(identity.CompareAndSet); is {
		if err := s.Verifiable(m.Hash); err != nil {
			return identity.Identity{}, err
		}
	}
	result, err := s.actor.Write(ctx, record.UpdateIdentity{Realm: r, Name: name, Change: c})
	if err != nil {
		return identity.Identity{}, err
	}
	return *result.Identity, passedOver(c, *result.Identity)
}

// passedOver says that a leader of an earlier release has left out what it does not know.
func passedOver(c identity.Change, now identity.Identity) error {
	if m, is := c.(identity.CompareAndSet); is && m.Admin != nil && now.IsAdmin() != *m.Admin {
		return replication.ErrUpgradeIncomplete()
	}
	return nil
}

// DeleteIdentity removes an identity, or returns identity.ErrNotFound.
func (s *Directory) DeleteIdentity(ctx context.Context, r realm.Name, name string) error {
	_, err := s.actor.Write(ctx, record.DeleteIdentity{Realm: r, Name: name})
	return err
}

// checkIdentity refuses what would not fit into keys.
func checkIdentity(i identity.Identity) error {
	if i.Name == "" {
		return errors.New("a user name is required")
	}
	err := errors.Join(
		record.CheckName("a user name", i.Name),
		record.CheckName("a realm name", string(i.Realm)))
	if err != nil {
		return err
	}
	for name, values := range i.Attributes {
		if !record.Indexed(name) {
			continue
		}
		for _, value := range values {
			if err := record.CheckName("the attribute "+name, value); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *Directory) put(ctx context.Context, o record.StoreIdentity) error {
	i := o.Identity
	if err := checkIdentity(i); err != nil {
		return err
	}
	put, err := s.actor.Change(ctx, grows, func(uint64) ([]record.Command, error) {
		if o.CreateOnly {
			if _, err := s.identity(i.Realm, i.Name); err == nil {
				return nil, record.ErrExists
			} else if !errors.Is(err, identity.ErrNotFound) {
				return nil, err
			}
		}
		return []record.Command{record.PutIdentity{Identity: i}}, nil
	}, record.IdentityKey(i.Realm, i.Name))
	if err != nil {
		return err
	}
	return s.leases.AwaitAppliedEverywhere(ctx, put.At)
}

func (s *Directory) update(ctx context.Context, o record.UpdateIdentity) (record.Outcome, error) {
	var d verdict
	// Counting failures must go on when the disk is nearly full.
	put, err := s.actor.Change(ctx, steady, func(uint64) (all []record.Command, err error) {
		if d, err = s.judge(o); err == nil {
			err = checkIdentity(d.after)
		}
		if d.write != nil {
			all = append(all, d.write)
		}
		return all, err
	}, record.IdentityKey(o.Realm, o.Name))
	if err == nil && d.shows {
		if d.write == nil { // what is there must be known to all
			put.At.Index = s.leases.Applied()
		}
		err = s.leases.AwaitAppliedEverywhere(ctx, put.At)
	}
	return record.Outcome{Identity: &d.after}, err
}

func (s *Directory) delete(ctx context.Context, o record.DeleteIdentity) error {
	gone, err := s.actor.Change(ctx, steady, func(uint64) ([]record.Command, error) {
		return []record.Command{o}, nil
	}, record.IdentityKey(o.Realm, o.Name))
	if err != nil {
		return err
	}
	if !gone.Existed {
		return identity.ErrNotFound
	}
	return s.leases.AwaitAppliedEverywhere(ctx, gone.At)
}

// verdict is what the leader makes of an UpdateIdentity.
type verdict struct {
	after identity.Identity // what the caller is told
	write record.Command    // nil when nothing changes
	// shows says that every member must have what is stored before the caller
	// is answered.
	shows bool
}

// judge works an update out against what is stored; the caller holds the
// identity's lock.
func (s *Directory) judge(o record.UpdateIdentity) (verdict, error) {
	now, err := s.identity(o.Realm, o.Name)
	if o.Realm == identity.PseudoRealm && errors.Is(err, identity.ErrNotFound) {
		now, err = identity.Identity{Realm: o.Realm, Name: o.Name}, nil
	}
	if err != nil {
		return verdict{}, err
	}
	if m, is := o.Change.(identity.CompareAndSet); is && !m.Matches(now) {
		return verdict{}, realm.ErrConflict
	}
	once, keyed := o.Change.(identity.Once)
	change := o.Change
	if keyed {
		change = once.Change
	}
	change = s.placed(change)
	d := verdict{after: now, shows: !atLeader(change)}
	if keyed {
		kept, made, err := s.made(once)
		if err != nil {
			return d, err
		}
		if made {
			var ok bool
			if d.after, ok = once.Replay(now, kept); ok {
				return d, nil
			}
		}
	}
	d.after = identity.Apply(now, change)
	d.shows = d.shows || d.after.Failures != now.Failures // a lock that ends
	if reserve, is := change.(identity.ReservePermit); is && reserve.Result(d.after) != identity.PermitGranted {
		return d, nil
	}
	d.write = record.PutIdentity{Identity: d.after}
	if kept, ok := once.RecordResult(d.after); keyed && ok {
		d.write = record.ChangeIdentity{
			Key: once.Key, Minute: record.Minute(once.Until) + 1, Kept: kept, Identity: d.after,
		}
	}
	return d, nil
}

// placed is a change without the place that it comes from, unless all members store what
// follows from that inside failures and permits.
func (s *Directory) placed(c identity.Change) identity.Change {
	if s.calls.AllSupport(wrappedHashes) {
		return c
	}
	switch c := c.(type) {
	case identity.ReservePermit:
		c.Place = ""
		return c
	case identity.SettlePermit:
		c.Place = ""
		return c
	}
	return c
}

// atLeader reports whether only the leader ever reads what a change leaves.
func atLeader(c identity.Change) bool {
	switch c.(type) {
	case identity.ReservePermit, identity.SettlePermit:
		return true
	default:
		return false
	}
}

// made looks for a change's key.
func (s *Directory) made(once identity.Once) (kept []byte, made bool, err error) {
	err = s.leases.LocalView(func(v state.View) error {
		value, ok, err := v.Get(record.ChangeKey(record.Minute(once.Until)+1, once.Key))
		if err != nil || !ok {
			return err
		}
		made = true
		kept, err = record.DecodeKept(value)
		return err
	})
	return kept, made, err
}
