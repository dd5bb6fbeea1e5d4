package journeytest

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// users is the identity.Repository of one case, by identity.Key. The hash of a password
// is the password.
type users struct {
	all map[string]identity.Identity
	now func() time.Time
	// readOnly refuses what a journey would store, as a directory may.
	readOnly bool
}

func newUsers(r realm.Name, given map[string]user, now func() time.Time) (users, error) {
	u := users{all: map[string]identity.Identity{}, now: now}
	for name, members := range given {
		who := identity.Identity{Realm: r, Name: name, Status: identity.Active, Attributes: map[string][]string{}}
		for attribute, values := range members {
			one := strings.Join(values, ",")
			switch {
			case attribute == "password":
				who.Hash = identity.Hash(one)
			case attribute == "status" && strings.EqualFold(one, string(identity.Inactive)):
				who.Status = identity.Inactive
			case attribute == "devices":
				for _, device := range values {
					kind, text, err := profile(device, name)
					if err != nil {
						return u, fmt.Errorf("user %s: %w", name, err)
					}
					who.Attributes[string(kind)] = []string{text}
				}
			case attribute != "status":
				who.Attributes[attribute] = values
			}
		}
		u.all[identity.Key(name)] = who
	}
	return u, nil
}

// Lookup is described at identity.Repository, as are the others.
func (u users) Lookup(_ context.Context, _ realm.Name, name string) (identity.Identity, error) {
	who, ok := u.all[identity.Key(name)]
	if !ok {
		return who, identity.ErrNotFound
	}
	return who, nil
}

func (u users) Search(_ context.Context, _ realm.Name, attribute, value string) (identity.Identity, error) {
	var found []identity.Identity
	for _, key := range slices.Sorted(maps.Keys(u.all)) {
		if who := u.all[key]; slices.ContainsFunc(who.Attributes[attribute], func(v string) bool { return strings.EqualFold(v, value) }) {
			found = append(found, who)
		}
	}
	switch len(found) {
	case 0:
		return identity.Identity{}, identity.ErrNotFound
	case 1:
		return found[0], nil
	}
	return identity.Identity{}, identity.ErrAmbiguous
}

func (u users) Authenticate(ctx context.Context, _ realm.Name, name string, password identity.Secret, g identity.Guess) (identity.Verdict, identity.Identity, error) {
	key := identity.Key(name)
	if who := u.all[key]; who.Locked(u.now()) && g.NeedsPermit() {
		return identity.Locked, who, nil
	}
	verdict, who, err := u.AuthenticateFactor(ctx, "", name, g, func(_ context.Context, who identity.Identity) (bool, error) {
		return password != "" && who.Hash == identity.Hash(password), nil
	})
	switch {
	case verdict == identity.Match && who.MustChangePassword():
		verdict = identity.Expired
	case verdict == identity.Mismatch && g.NeedsPermit():
		who = identity.Apply(who, identity.CountFailure{At: u.now(), Policy: g.Policy})
		u.all[key] = who
	}
	return verdict, who, err
}

// Prove does not limit wrong codes.
func (u users) AuthenticateFactor(ctx context.Context, _ realm.Name, name string, _ identity.Guess, check identity.CheckFunc) (identity.Verdict, identity.Identity, error) {
	who, known := u.all[identity.Key(name)]
	if !known {
		return identity.Unknown, who, nil
	}
	ok, err := check(ctx, who)
	switch {
	case err != nil || !ok:
		return identity.Mismatch, who, err
	case who.Locked(u.now()):
		return identity.MatchButLocked, who, nil
	}
	return identity.Match, who, nil
}

// hashPassword keeps a password as it is, as a test case writes it.
func hashPassword(_ context.Context, _ identity.Identity, password identity.Secret) (identity.SetPassword, error) {
	return identity.SetPassword{Hash: identity.Hash(password)}, identity.CheckPassword(password)
}

func (u users) Update(ctx context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	who, err := u.Lookup(ctx, r, name)
	if err == nil && u.readOnly {
		err = identity.ErrReadOnly
	}
	if err != nil {
		return who, err
	}
	who = identity.Apply(who, c)
	u.all[identity.Key(name)] = who
	return who, nil
}

func (u users) Create(_ context.Context, who identity.Identity, password identity.Secret) (identity.Identity, error) {
	if err := identity.CheckName(who.Name); err != nil {
		return who, err
	}
	if _, taken := u.all[identity.Key(who.Name)]; taken {
		return who, identity.ErrNameTaken
	}
	if u.readOnly {
		return who, identity.ErrReadOnly
	}
	who.Hash = identity.Hash(password)
	u.all[identity.Key(who.Name)] = who
	return who, nil
}
