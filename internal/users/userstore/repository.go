package userstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"sojourn/internal/ratelimit"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
)

// Users is the part of the replicated store that this package needs. Its methods are safe for
// concurrent use, compare names by identity.Key, and return the errors of identity.Repository.
type Users interface {
	Identity(ctx context.Context, r realm.Name, name string) (identity.Identity, error)
	SearchIdentity(ctx context.Context, r realm.Name, attribute, value string) (identity.Identity, error)
	// IdentitiesByEmail returns up to limit users who have the email address and whose names sort
	// after the name after.
	IdentitiesByEmail(ctx context.Context, r realm.Name, address, after string, limit int) ([]identity.Identity, error)
	// UpdateIdentity applies a change, and returns once it is durable on a quorum of members.
	UpdateIdentity(ctx context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error)
	// PutIdentity creates or overwrites a whole identity. With createOnly, it fails if the name
	// already exists.
	PutIdentity(ctx context.Context, i identity.Identity, createOnly bool) error
}

// EmbeddedConfig configures an Embedded repository.
type EmbeddedConfig struct {
	Users    Users     // the store that holds the users; required
	HashPool *HashPool // required; the caller must close the pool
	// Rand is the source of randomness for the IDs of password checks, and for the dummy hash that
	// is verified when a username is unknown. It is required and must be safe for concurrent use.
	Rand io.Reader
	// Now returns the current time, which is used for account lockouts and to record when a user's
	// logins and tokens were revoked. If it is nil, time.Now is used.
	Now func() time.Time
	// NameKey is the HMAC key that derives the record names under which failed attempts are counted
	// for unknown usernames and for one-time codes. All members must use the same key, so that they
	// update the same records.
	NameKey []byte
	// Rehash replaces a weaker stored hash (see password.NeedsRehash) after a successful login.
	// That login costs a second hash and a write, and the system that the hash was imported from
	// may be unable to read the new hash.
	Rehash bool
	// DigestImportedHash computes a digest of an imported password hash, which is stored when that
	// hash is replaced. A later import of the same hash is then recognized and does not restore the
	// old password. If the function is nil, no digest is stored.
	DigestImportedHash func(identity.Hash) identity.Digest
}

// Embedded is the identity.Repository for users in the replicated store.
//
// To prevent username enumeration by timing, every password check costs one hash, even if the user
// is unknown, locked or has no password. In those cases it verifies a decoy hash with the pool's
// parameters. Once this process has checked a hash that is outdated or costlier, it delays every
// failed check to match the slowest such hash.
type Embedded struct {
	users              Users
	now                func() time.Time
	hashPool           *HashPool
	rehash             bool
	digestImportedHash func(identity.Hash) identity.Digest
	decoy              identity.Hash
	decoyTime          time.Duration // estimated time to verify decoy
	nameKey            []byte
	lockout            lockoutGate
	rateLimiter        *ratelimit.Limiter[string] // wrong passwords per client address
	minFailureTime     atomic.Int64               // minimum duration of a failed password check, in nanoseconds

	rehashed, notRehashed, unusable, checked atomic.Uint64
}

// EmbeddedMetrics holds the counters of an Embedded repository.
type EmbeddedMetrics struct {
	Rehashed    uint64 // logins that upgraded the stored hash
	NotRehashed uint64 // logins whose hash upgrade failed in the pool or the store
	Unusable    uint64 // checks against a stored hash that is invalid or too expensive
	Checked     uint64 // password and code checks completed under a lockout permit
}

var _ identity.Repository = (*Embedded)(nil)

// NewEmbedded returns a repository for the users in c.Users, or an error if a required field is
// missing.
func NewEmbedded(c EmbeddedConfig) (*Embedded, error) {
	if c.Users == nil || c.HashPool == nil || c.Rand == nil {
		return nil, errors.New("embedded repository: users, hashing and a random source are required")
	}
	decoy, err := password.Decoy(c.HashPool.Params(), c.Rand)
	if err != nil {
		return nil, fmt.Errorf("embedded repository: %w", err)
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	return &Embedded{
		users: c.Users, now: c.Now, hashPool: c.HashPool, rehash: c.Rehash, digestImportedHash: c.DigestImportedHash, decoy: decoy, nameKey: c.NameKey,
		decoyTime:   c.HashPool.Params().Cost().Time,
		lockout:     lockoutGate{users: c.Users, rand: c.Rand, now: c.Now, queues: map[string]*waitQueue{}},
		rateLimiter: newAddressRateLimiter(),
	}, nil
}

// Close waits for background writes of password check results. No new checks may start once Close
// is called.
func (e *Embedded) Close() { e.lockout.pendingWrites.Wait() }

// Lookup finds a user by name.
func (e *Embedded) Lookup(ctx context.Context, r realm.Name, name string) (identity.Identity, error) {
	if !isPossibleName(name) {
		return identity.Identity{}, identity.ErrNotFound
	}
	return e.users.Identity(ctx, r, name)
}

// Search finds the single user whose attribute has the value. Among several users with the same email
// address, it chooses by the rule of identity.EmailOwner.
func (e *Embedded) Search(ctx context.Context, r realm.Name, attribute, value string) (identity.Identity, error) {
	if strings.EqualFold(attribute, identity.AttributeEmail) {
		return e.findEmailOwner(ctx, r, value)
	}
	return e.users.SearchIdentity(ctx, r, attribute, value)
}

// Update applies a change to a user and returns the result. identity.CountFailure also succeeds for
// an unknown username, and then returns an identity without a name.
func (e *Embedded) Update(ctx context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	user, err := identity.Identity{}, identity.ErrNotFound
	if isPossibleName(name) {
		user, err = e.users.UpdateIdentity(ctx, r, name, c)
	}
	if errors.Is(err, identity.ErrNotFound) {
		return e.countUnknownUserFailure(ctx, r, name, c)
	}
	return user, err
}

// isPossibleName reports whether a user could have this name. It saves store lookups for blank and
// overlong names.
func isPossibleName(name string) bool {
	return len(name) <= identity.MaxNameBytes && identity.Key(name) != ""
}

// Authenticate verifies a user's password. To hide whether the user exists, it always computes one
// hash, unless the password is malformed (identity.CheckPassword). Under a lockout policy it
// reserves an attempt before the check and records the result afterward, which costs two store
// writes. For a locked account it checks a dummy hash and returns Locked. The verdict is Expired if
// the password is correct but must be changed.
func (e *Embedded) Authenticate(ctx context.Context, r realm.Name, name string, secret identity.Secret, g identity.Guess) (identity.Verdict, identity.Identity, error) {
	start := time.Now()
	verdict, user, err := e.authenticate(ctx, r, name, secret, g)
	if err == nil && verdict != identity.Match && verdict != identity.MatchButLocked {
		e.padFailureTime(ctx, start)
	}
	if err == nil && verdict == identity.Match && e.rehash && password.NeedsRehash(user.Hash, e.hashPool.Params()) {
		user = e.upgradeHash(ctx, r, user, secret)
	}
	if err == nil && verdict == identity.Match && user.MustChangePassword() {
		verdict = identity.Expired
	}
	return verdict, user, err
}

// authenticate verifies a password against the user's stored hash, under the lockout policy in g.
// Unlike Authenticate, it does not delay failures, upgrade outdated hashes or check whether the
// password must be changed.
func (e *Embedded) authenticate(ctx context.Context, r realm.Name, name string, password identity.Secret, g identity.Guess) (identity.Verdict, identity.Identity, error) {
	if identity.CheckPassword(password) != nil {
		g = identity.Guess{} // a malformed password is never hashed, so it needs no permit
	}
	var verified identity.Hash
	verdict, user, err := e.lookupAndCheck(ctx, r, name, g, func(ctx context.Context, user identity.Identity) (bool, error) {
		verified = user.Hash
		ok, err := e.verifyPassword(ctx, user.Hash, password)
		return ok && !user.SupportPasswordLapsed(g.Roles, e.now()), err
	})
	if verdict != identity.Match && verdict != identity.MatchButLocked || user.Hash == verified {
		return verdict, user, err
	}
	// Recording the attempt has returned a newer version of the user, whose hash callers take as verified.
	// It may be that of another password, or only an upgrade.
	if ok, err := e.verifyPassword(ctx, user.Hash, password); !ok || err != nil {
		return mismatchVerdict(user), user, err
	}
	return verdict, user, nil
}

// lookupAndCheck looks up a user and verifies the password with check. It enforces the lockout
// policy and the rate limit if the realm has lockout enabled.
func (e *Embedded) lookupAndCheck(ctx context.Context, r realm.Name, name string, g identity.Guess, check identity.CheckFunc) (identity.Verdict, identity.Identity, error) {
	user, err := e.Lookup(ctx, r, name)
	unknown := errors.Is(err, identity.ErrNotFound)
	if err != nil && !unknown {
		return identity.Mismatch, identity.Identity{}, err
	}
	if g.NeedsPermit() {
		return e.checkWithLimits(ctx, r, name, user, unknown, check, g)
	}
	ok, err := check(ctx, user)
	switch {
	case err != nil:
		return identity.Mismatch, identity.Identity{}, err
	case unknown:
		return identity.Unknown, identity.Identity{}, nil
	case !ok:
		return mismatchVerdict(user), user, nil
	case user.Locked(e.now()):
		return identity.MatchButLocked, user, nil
	}
	return identity.Match, user, nil
}

// checkWithLimits verifies a password under account lockout. It also applies the rate limit per
// client address, unless the user has logged in from that address before.
func (e *Embedded) checkWithLimits(
	ctx context.Context, r realm.Name, name string, user identity.Identity, unknown bool, check identity.CheckFunc, g identity.Guess,
) (verdict identity.Verdict, current identity.Identity, err error) {
	if g.ClientAddress != "" && !slices.Contains(user.KnownAddresses, g.ClientAddress) {
		attempt := e.rateLimiter.Try(g.ClientAddress, addressBurst(IsNewLogin(ctx)), time.Now())
		if !attempt.Allowed {
			return identity.Mismatch, identity.Identity{}, errRateLimited
		}
		defer func() {
			if err != nil || verdict == identity.Match || verdict == identity.MatchButLocked || g.TestedNothing(verdict) {
				e.rateLimiter.Refund(attempt)
			}
		}()
	}
	if unknown {
		return e.checkUnknownUser(ctx, r, name, check, g)
	}
	return e.checkWithPermit(ctx, r, user, check, g)
}

// padFailureTime sleeps until minFailureTime has passed since start, so that the duration of a
// failed login does not reveal the user's hash type.
func (e *Embedded) padFailureTime(ctx context.Context, start time.Time) {
	if e.minFailureTime.Load() == 0 {
		return
	}
	timer := time.NewTimer(time.Until(start.Add(time.Duration(e.minFailureTime.Load()))))
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
}

// recordHashCost keeps the timing of failed logins from revealing which users have hashes that are
// outdated, or costlier than the dummy hash for unknown users. For such a hash, it raises the
// minimum duration of a failed check (minFailureTime) to the time needed to verify the slower of
// the two. The times are estimates, so it adds a margin of 50%.
func (e *Embedded) recordHashCost(hash identity.Hash, secret identity.Secret) {
	v, err := password.Prepare(hash, secret)
	if err != nil || v.Cost().Time <= e.decoyTime && !password.NeedsRehash(hash, e.hashPool.Params()) {
		return
	}
	cost := int64(max(v.Cost().Time, e.decoyTime) * 3 / 2)
	for previous := e.minFailureTime.Load(); cost > previous && !e.minFailureTime.CompareAndSwap(previous, cost); previous = e.minFailureTime.Load() {
	}
}

// mismatchVerdict returns the verdict for a failed password check: Passwordless if the user has no
// password, and otherwise Mismatch.
func mismatchVerdict(user identity.Identity) identity.Verdict {
	if user.Hash == "" {
		return identity.Passwordless
	}
	return identity.Mismatch
}

// verifyPassword reports whether the password matches the hash. If the hash is empty or unusable,
// it verifies a dummy hash instead, to take the same time, and returns false.
func (e *Embedded) verifyPassword(ctx context.Context, hash identity.Hash, secret identity.Secret) (bool, error) {
	if identity.CheckPassword(secret) != nil {
		return false, nil
	}
	if hash != "" {
		e.recordHashCost(hash, secret)
		ok, err := e.hashPool.Verify(ctx, hash, secret)
		switch {
		case errors.Is(err, password.ErrHash), errors.Is(err, password.ErrCost):
			e.unusable.Add(1)
		default:
			return ok, err
		}
	}
	_, err := e.hashPool.Verify(ctx, e.decoy, secret)
	return false, err
}

// upgradeHash replaces the user's outdated password hash and returns the updated user. If that
// fails, it returns the user unchanged, so that the login still succeeds.
func (e *Embedded) upgradeHash(ctx context.Context, r realm.Name, user identity.Identity, password identity.Secret) identity.Identity {
	stored, replaced, err := e.replaceHash(ctx, r, user, password)
	if err != nil {
		e.notRehashed.Add(1)
		return user
	}
	if replaced {
		e.rehashed.Add(1)
	}
	return stored
}

// replaceHash rehashes the password and stores the result, unless the stored hash has changed in
// the meantime. It returns the stored identity and whether it has the new hash.
func (e *Embedded) replaceHash(ctx context.Context, r realm.Name, user identity.Identity, secret identity.Secret) (identity.Identity, bool, error) {
	hash, err := e.hashPool.Hash(ctx, secret)
	if err != nil {
		return identity.Identity{}, false, err
	}
	change := identity.ReplaceHash{From: user.Hash, To: hash}
	if e.digestImportedHash != nil && password.NeedsRehash(user.Hash, e.hashPool.Params()) {
		change.Imported = e.digestImportedHash(user.Hash)
	}
	stored, err := e.users.UpdateIdentity(ctx, r, user.Name, change)
	return stored, stored.Hash == hash, err
}

// Metrics returns a snapshot of the repository's counters.
func (e *Embedded) Metrics() EmbeddedMetrics {
	return EmbeddedMetrics{
		Rehashed:    e.rehashed.Load(),
		NotRehashed: e.notRehashed.Load(),
		Unusable:    e.unusable.Load(),
		Checked:     e.checked.Load(),
	}
}
