package userstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync/atomic"
	"time"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
)

// Users is the replicated store as far as logins need it. All methods may be
// called concurrently. Names compare by identity.Key. Errors are those of
// identity.Repository.
type Users interface {
	Identity(ctx context.Context, r realm.Name, name string) (identity.Identity, error)
	SearchIdentity(ctx context.Context, r realm.Name, attribute, value string) (identity.Identity, error)
	// UpdateIdentity returns when the change is durable on a majority.
	UpdateIdentity(ctx context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error)
	// PutIdentity stores an identity as a whole. With createOnly it fails when there
	// is one of this name.
	PutIdentity(ctx context.Context, i identity.Identity, createOnly bool) error
}

// EmbeddedConfig sets up an Embedded.
type EmbeddedConfig struct {
	Users   Users    // required
	Hashing *Hashing // required; the caller closes it
	// Rand makes the password of the decoy, and numbers password checks.
	// Required; it must allow concurrent use.
	Rand io.Reader
	// Names is a key that all members have, by which names that no user has are told apart.
	Names []byte
	// Rehash stores a new hash with the pool's parameters after a login whose
	// stored hash is weaker (password.Outdated): other systems can read imported hashes only
	// as long as they stay, and the first login of such a user costs a second hash and a
	// write.
	Rehash bool
	// Mark is what an identity keeps of an imported hash that is replaced, to know it again;
	// nil: nothing.
	Mark func(identity.Hash) identity.Mark
}

// Embedded is the identity.Repository over the member's own replicated store.
//
// Every check of a password costs one hash, whether the user exists, has a
// password, or is locked. For users without a hash that is a decoy with the
// pool's parameters. Once a hash of another cost was checked here, every refusal takes as
// long as one by the slowest of these, until the process ends.
type Embedded struct {
	users   Users
	hashing *Hashing
	rehash  bool
	mark    func(identity.Hash) identity.Mark
	decoy   identity.Hash
	// decoyNoted is true once slowest includes the cost of the decoy.
	decoyNoted atomic.Bool
	names      []byte
	guesses    guesses
	places     places
	slowest    atomic.Int64 // nanoseconds that each refusal takes at least

	rehashed, notRehashed, unusable, checked atomic.Uint64
}

// EmbeddedMetrics counts what happens beside the verdicts.
type EmbeddedMetrics struct {
	Rehashed    uint64 // logins that left a stronger hash
	NotRehashed uint64 // logins whose rehash was refused by pool or store
	Unusable    uint64 // checks against a stored hash that cannot be verified
	Checked     uint64 // checks of a user's password that had a permit
}

var _ identity.Repository = (*Embedded)(nil)

// NewEmbedded makes a repository.
func NewEmbedded(c EmbeddedConfig) (*Embedded, error) {
	if c.Users == nil || c.Hashing == nil || c.Rand == nil {
		return nil, errors.New("embedded repository: users, hashing and a random source are required")
	}
	decoy, err := password.Decoy(c.Hashing.Params(), c.Rand)
	if err != nil {
		return nil, fmt.Errorf("embedded repository: %w", err)
	}
	return &Embedded{
		users: c.Users, hashing: c.Hashing, rehash: c.Rehash, mark: c.Mark, decoy: decoy, names: c.Names,
		guesses: guesses{users: c.Users, rand: c.Rand, lines: map[string]*line{}},
		places:  places{settled: map[string]time.Time{}},
	}, nil
}

// Close waits until the store knows what came of the last password checks. None may begin
// any more.
func (e *Embedded) Close() { e.guesses.settling.Wait() }

// Lookup finds a user by name.
func (e *Embedded) Lookup(ctx context.Context, r realm.Name, name string) (identity.Identity, error) {
	if !possible(name) {
		return identity.Identity{}, identity.ErrNotFound
	}
	return e.users.Identity(ctx, r, name)
}

// Search finds the one user whose attribute has value.
func (e *Embedded) Search(ctx context.Context, r realm.Name, attribute, value string) (identity.Identity, error) {
	return e.users.SearchIdentity(ctx, r, attribute, value)
}

// Update applies a change. A failure is counted for a name that no user has as well; what
// comes back then has no name.
func (e *Embedded) Update(ctx context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	who, err := identity.Identity{}, identity.ErrNotFound
	if possible(name) {
		who, err = e.users.UpdateIdentity(ctx, r, name, c)
	}
	if errors.Is(err, identity.ErrNotFound) {
		return e.countStranger(ctx, r, name, c)
	}
	return who, err
}

// possible keeps names that no user can have from the store.
func possible(name string) bool {
	return len(name) <= identity.MaxName && identity.Key(name) != ""
}

// Authenticate checks a password with one hash, and none for a text that no
// password can be (identity.CheckPassword), whoever the user is. Under a limit
// it takes a permit first, which costs two writes of the store, and a locked
// account is Locked after a hash of the decoy. A right password that must be changed is Expired.
func (e *Embedded) Authenticate(ctx context.Context, r realm.Name, name string, secret identity.Secret, g identity.Guess) (identity.Verdict, identity.Identity, error) {
	began := time.Now()
	verdict, who, err := e.authenticate(ctx, r, name, secret, g)
	if err == nil && verdict != identity.Match && verdict != identity.Barred {
		e.holdBack(ctx, began)
	}
	if err == nil && verdict == identity.Match && e.rehash && password.Outdated(who.Hash, e.hashing.Params()) {
		who = e.strengthen(ctx, r, who, secret)
	}
	if err == nil && verdict == identity.Match && who.MustChange() {
		verdict = identity.Expired
	}
	return verdict, who, err
}

func (e *Embedded) authenticate(ctx context.Context, r realm.Name, name string, password identity.Secret, g identity.Guess) (identity.Verdict, identity.Identity, error) {
	if identity.CheckPassword(password) != nil {
		g = identity.Guess{} // no hash is computed
	}
	return e.check(ctx, r, name, g, func(ctx context.Context, who identity.Identity) (bool, error) {
		return e.verify(ctx, who.Hash, password)
	})
}

// check verifies a password, after taking a permit if the realm has a lockout policy.
func (e *Embedded) check(ctx context.Context, r realm.Name, name string, g identity.Guess, check identity.Check) (identity.Verdict, identity.Identity, error) {
	who, err := e.Lookup(ctx, r, name)
	unknown := errors.Is(err, identity.ErrNotFound)
	if err != nil && !unknown {
		return identity.Mismatch, identity.Identity{}, err
	}
	if g.Limited() {
		return e.limited(ctx, r, name, who, unknown, check, g)
	}
	ok, err := check(ctx, who)
	switch {
	case err != nil:
		return identity.Mismatch, identity.Identity{}, err
	case unknown:
		return identity.Unknown, identity.Identity{}, nil
	case !ok:
		return mismatch(who), who, nil
	case who.Locked(time.Now()):
		return identity.Barred, who, nil
	}
	return identity.Match, who, nil
}

// limited is a check under a realm's lockout: a limit for each name, and one for each place
// from which people come whom nobody knows there.
func (e *Embedded) limited(
	ctx context.Context, r realm.Name, name string, who identity.Identity, unknown bool, check identity.Check, g identity.Guess,
) (verdict identity.Verdict, now identity.Identity, err error) {
	if g.Place != "" && !slices.Contains(who.Known, g.Place) {
		if !e.places.take(g.Place, IsNewcomer(ctx), time.Now()) {
			return identity.Mismatch, identity.Identity{}, errPlace
		}
		defer func() {
			if err != nil || verdict == identity.Match || verdict == identity.Barred {
				e.places.giveBack(g.Place)
			}
		}()
	}
	if unknown {
		return e.guardStranger(ctx, r, name, check, g)
	}
	return e.guarded(ctx, r, who, check, g)
}

// holdBack waits until a refusal has taken as long as any other.
func (e *Embedded) holdBack(ctx context.Context, began time.Time) {
	if e.slowest.Load() == 0 {
		return
	}
	timer := time.NewTimer(time.Until(began.Add(time.Duration(e.slowest.Load()))))
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
}

// noteCost has refusals take as long as one by hash, if that costs something else than the
// decoy. What a hash costs is an estimate, which half as much is added to.
func (e *Embedded) noteCost(hash identity.Hash, secret identity.Secret) {
	if !password.Outdated(hash, e.hashing.Params()) {
		return
	}
	hashes := []identity.Hash{hash, e.decoy}
	if e.decoyNoted.Load() {
		hashes = hashes[:1]
	}
	defer e.decoyNoted.Store(true)
	for _, h := range hashes {
		if v, err := password.Prepare(h, secret); err == nil {
			cost := int64(v.Cost().Time * 3 / 2)
			for was := e.slowest.Load(); cost > was && !e.slowest.CompareAndSwap(was, cost); was = e.slowest.Load() {
			}
		}
	}
}

// mismatch is the verdict on a user whose password is another one, or who has none.
func mismatch(who identity.Identity) identity.Verdict {
	if who.Hash == "" {
		return identity.Passwordless
	}
	return identity.Mismatch
}

// verify computes one hash: hash's own or, where that cannot be, the decoy's.
func (e *Embedded) verify(ctx context.Context, hash identity.Hash, secret identity.Secret) (bool, error) {
	if identity.CheckPassword(secret) != nil {
		return false, nil
	}
	if hash != "" {
		e.noteCost(hash, secret)
		ok, err := e.hashing.Verify(ctx, hash, secret)
		switch {
		case errors.Is(err, password.ErrHash), errors.Is(err, password.ErrCost):
			e.unusable.Add(1)
		default:
			return ok, err
		}
	}
	_, err := e.hashing.Verify(ctx, e.decoy, secret)
	return false, err
}

// strengthen replaces an outdated hash. That it could not is no reason to
// refuse the login.
func (e *Embedded) strengthen(ctx context.Context, r realm.Name, who identity.Identity, password identity.Secret) identity.Identity {
	stored, replaced, err := e.replace(ctx, r, who, password)
	if err != nil {
		e.notRehashed.Add(1)
		return who
	}
	if replaced {
		e.rehashed.Add(1)
	}
	return stored
}

// replace hashes secret and stores that, unless who's hash is no longer the
// stored one. It returns what is stored then and whether it is the new hash.
func (e *Embedded) replace(ctx context.Context, r realm.Name, who identity.Identity, secret identity.Secret) (identity.Identity, bool, error) {
	hash, err := e.hashing.Make(ctx, secret)
	if err != nil {
		return identity.Identity{}, false, err
	}
	change := identity.ReplaceHash{From: who.Hash, To: hash}
	if e.mark != nil && password.Outdated(who.Hash, e.hashing.Params()) {
		change.Imported = e.mark(who.Hash)
	}
	stored, err := e.users.UpdateIdentity(ctx, r, who.Name, change)
	return stored, stored.Hash == hash, err
}

// Metrics tells what happened beside the verdicts.
func (e *Embedded) Metrics() EmbeddedMetrics {
	return EmbeddedMetrics{
		Rehashed:    e.rehashed.Load(),
		NotRehashed: e.notRehashed.Load(),
		Unusable:    e.unusable.Load(),
		Checked:     e.checked.Load(),
	}
}
