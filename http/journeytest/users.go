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

// userStore is the in-memory identity.Repository of one test case. It stores passwords in plain
// text instead of hashing them.
type userStore struct {
	byKey map[string]identity.Identity
	now   func() time.Time
	// readOnly rejects creating and updating users, like a read-only LDAP directory.
	readOnly bool
}

// newUserStore returns an in-memory store with the users that a test file defines. Passwords are
// stored as plain text.
func newUserStore(r realm.Name, specs map[string]userSpec, now func() time.Time) (userStore, error) {
	u := userStore{byKey: map[string]identity.Identity{}, now: now}
	for name, spec := range specs {
		user := identity.Identity{Realm: r, Name: name, Status: identity.Active, Attributes: map[string][]string{}}
		for attribute, values := range spec {
			joined := strings.Join(values, ",")
			switch {
			case attribute == "password":
				user.Hash = identity.Hash(joined)
			case attribute == "status" && strings.EqualFold(joined, string(identity.Inactive)):
				user.Status = identity.Inactive
			case attribute == "devices":
				for _, device := range values {
					kind, profileJSON, err := newDeviceProfile(device, name)
					if err != nil {
						return u, fmt.Errorf("user %s: %w", name, err)
					}
					user.Attributes[string(kind)] = []string{profileJSON}
				}
			case attribute != "status":
				user.Attributes[attribute] = values
			}
		}
		u.byKey[identity.Key(name)] = user
	}
	return u, nil
}

// Lookup returns the named test user, or identity.ErrNotFound. It ignores the realm, because a test
// has only one.
func (u userStore) Lookup(_ context.Context, _ realm.Name, name string) (identity.Identity, error) {
	user, ok := u.byKey[identity.Key(name)]
	if !ok {
		return user, identity.ErrNotFound
	}
	return user, nil
}

// Search returns the one user whose attribute has the given value, ignoring case. It returns
// identity.ErrNotFound if no user matches, and identity.ErrAmbiguous if several do.
func (u userStore) Search(_ context.Context, _ realm.Name, attribute, value string) (identity.Identity, error) {
	var found []identity.Identity
	for _, key := range slices.Sorted(maps.Keys(u.byKey)) {
		if user := u.byKey[key]; slices.ContainsFunc(user.Attributes[attribute], func(v string) bool { return strings.EqualFold(v, value) }) {
			found = append(found, user)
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

// Authenticate compares password with the test user's plain-text password, and also reports a
// locked account or an expired password. If g enables account lockout, a wrong password counts
// toward it.
func (u userStore) Authenticate(ctx context.Context, _ realm.Name, name string, password identity.Secret, g identity.Guess) (identity.Verdict, identity.Identity, error) {
	key := identity.Key(name)
	if user := u.byKey[key]; user.Locked(u.now()) && g.NeedsPermit() {
		return identity.Locked, user, nil
	}
	verdict, user, err := u.AuthenticateFactor(ctx, "", name, g, func(_ context.Context, user identity.Identity) (bool, error) {
		return password != "" && user.Hash == identity.Hash(password), nil
	})
	switch {
	case verdict == identity.Match && user.MustChangePassword():
		verdict = identity.Expired
	case verdict == identity.Mismatch && g.NeedsPermit() && !g.Provisional:
		user = identity.Apply(user, identity.CountFailure{At: u.now(), Policy: g.Policy})
		u.byKey[key] = user
	}
	return verdict, user, err
}

// AuthenticateFactor verifies a credential of the named user, such as a TOTP code, by calling the
// function check. Unlike the real user store, it does not limit wrong attempts.
func (u userStore) AuthenticateFactor(ctx context.Context, _ realm.Name, name string, _ identity.Guess, check identity.CheckFunc) (identity.Verdict, identity.Identity, error) {
	user, known := u.byKey[identity.Key(name)]
	if !known {
		return identity.Unknown, user, nil
	}
	ok, err := check(ctx, user)
	switch {
	case err != nil || !ok:
		return identity.Mismatch, user, err
	case user.Locked(u.now()):
		return identity.MatchButLocked, user, nil
	}
	return identity.Match, user, nil
}

// hashAsPlaintext uses a password as its own hash, so that a test case can check the stored
// password.
func hashAsPlaintext(_ context.Context, _ identity.Identity, password identity.Secret) (identity.SetPassword, error) {
	return identity.SetPassword{Hash: identity.Hash(password)}, identity.CheckPassword(password)
}

func (u userStore) Update(ctx context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	user, err := u.Lookup(ctx, r, name)
	if err == nil && u.readOnly {
		err = identity.ErrReadOnly
	}
	if err != nil {
		return user, err
	}
	user = identity.Apply(user, c)
	return user, u.store(user)
}

// store stores a new or changed user, unless the record is too large.
func (u userStore) store(user identity.Identity) error {
	size := len(user.Hash)
	for name, values := range user.Attributes {
		size += len(name) + len(strings.Join(values, ","))
	}
	if size > maxUserBytes {
		return fmt.Errorf("%w: a test user is limited to %d KiB", identity.ErrInvalidValue, maxUserBytes>>10)
	}
	u.byKey[identity.Key(user.Name)] = user
	return nil
}

// Create stores a new test user with a plain-text password. It fails if the name is invalid or
// taken, or if the store is read-only.
func (u userStore) Create(_ context.Context, user identity.Identity, password identity.Secret) (identity.Identity, error) {
	if err := identity.CheckName(user.Name); err != nil {
		return user, err
	}
	if _, taken := u.byKey[identity.Key(user.Name)]; taken {
		return user, identity.ErrNameTaken
	}
	if u.readOnly {
		return user, identity.ErrReadOnly
	}
	user.Hash = identity.Hash(password)
	return user, u.store(user)
}

// fakeDirectory replaces every LDAP directory that a node names with the test users.
type fakeDirectory struct {
	userStore

	file *File
}

func (d fakeDirectory) WithRepository(_ identity.Directory, f func(identity.DirectoryRepository) error) error {
	d.file.reportGap("the sandbox does not connect to the node's LDAP directory")
	return f(d)
}

// ChangePassword replaces a test user's password if old is the current one.
func (d fakeDirectory) ChangePassword(ctx context.Context, r realm.Name, name string, old, next identity.Secret, g identity.Guess) (identity.Verdict, identity.Identity, error) {
	verdict, user, err := d.Authenticate(ctx, r, name, old, g)
	if err != nil || verdict != identity.Match && verdict != identity.Expired {
		return verdict, user, err
	}
	user, err = d.ResetPassword(ctx, r, name, next)
	return identity.Match, user, err
}

func (d fakeDirectory) ResetPassword(ctx context.Context, r realm.Name, name string, next identity.Secret) (identity.Identity, error) {
	return d.Update(ctx, r, name, identity.SetPassword{Hash: identity.Hash(next)})
}

// plaintextHasher uses the answer to a security question as its own hash.
type plaintextHasher struct{}

func (plaintextHasher) Hash(_ context.Context, secret identity.Secret) (identity.Hash, error) {
	return identity.Hash(secret), nil
}

func (plaintextHasher) Verify(_ context.Context, hash identity.Hash, secret identity.Secret) (bool, error) {
	return hash == identity.Hash(secret), nil
}
