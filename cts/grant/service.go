package grant

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"golang.org/x/sync/semaphore"

	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/codec"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Store is the part of the replicated store that the Service uses. An *unavailable.Error from any
// method means that the result is unknown.
type Store interface {
	// PutToken creates or replaces a stored token, but only if the stored sequence number is the
	// one that put expects. It returns the token that is now stored, and whether it was written.
	PutToken(ctx context.Context, put token.Put) (current token.Token, swapped bool, err error)
	// ListTokens returns up to limit stored tokens whose IDs start with prefix. It reads this
	// member's local copy.
	ListTokens(ctx context.Context, kind token.Kind, prefix []byte, limit int) ([]token.Token, error)
	// CatchUp waits until this member has applied every acknowledged write.
	CatchUp(ctx context.Context) error
	// RevokeBefore revokes the older tokens of the user, grant, access token or session that key
	// identifies. The first time is the cutoff: tokens issued earlier become invalid. The second is
	// when the revocation may be discarded. It returns once all members have the revocation.
	RevokeBefore(ctx context.Context, key session.RevocationKey, before, until time.Time) error
	// Logout stores several revocations atomically, and returns once all members have them.
	Logout(ctx context.Context, op record.Logout) ([]bool, []session.Session, error)
	// RevokedBefore returns the time before which the tokens of the user, grant or session that key
	// identifies are revoked, or the zero time if there is no revocation. It does not contact other
	// members.
	RevokedBefore(ctx context.Context, key session.RevocationKey) (time.Time, error)
}

// Config holds the dependencies of a Service. All fields except OnGrantChange are required.
type Config struct {
	Store Store
	// Keys returns the keys that encrypt tokens. It is called for each token, because the keys
	// rotate.
	Keys func() *Keys
	// CheckKeysCurrent returns nil if this member has all keys that other members use, so that it
	// can safely reject a token that it cannot decrypt.
	CheckKeysCurrent func(context.Context) error
	// MaxLifetime returns the longest token lifetime in a realm's current settings, or zero if the
	// realm issues no tokens.
	MaxLifetime func(context.Context, realm.Name) (time.Duration, error)
	// OnGrantChange, if not nil, is called when a grant's authorization code is redeemed and when a
	// grant is revoked. It must not block.
	OnGrantChange func(ctx context.Context, g Grant, revoked bool)
	Now           func() time.Time
	Rand          io.Reader
}

// Service issues, validates and revokes OAuth tokens. It is safe for concurrent use.
type Service struct {
	config       Config
	counters     counters
	deviceStarts *semaphore.Weighted
}

// New returns a Service that issues and revokes OAuth tokens with the dependencies in config.
func New(config Config) *Service {
	return &Service{config: config, deviceStarts: semaphore.NewWeighted(maxConcurrentDeviceStarts)}
}

// maxClockSkew is how far one member's clock may lag behind another's.
const maxClockSkew = time.Minute

// NewGrant returns g with a new ID and with GrantedAt set to the current time. It stores nothing.
// It returns ErrInvalidToken if the grants of g's session have been revoked.
func (s *Service) NewGrant(ctx context.Context, g Grant) (Grant, error) {
	// Revoking all of a user's grants stores a cutoff time, which can be slightly in the future.
	// Date the new grant no earlier than that cutoff, so that it is not revoked immediately.
	cutoff, err := s.config.Store.RevokedBefore(ctx, session.UserKey(g.Realm, g.Username))
	if err != nil {
		return Grant{}, err
	}
	g.GrantedAt = s.config.Now().UTC()
	if g.GrantedAt.Before(cutoff) {
		g.GrantedAt = cutoff
	}
	copy(g.ID[:], userPrefix(g.Realm, g.Username))
	if _, err := io.ReadFull(s.config.Rand, g.ID[userPrefixLen:]); err != nil {
		return Grant{}, fmt.Errorf("generate grant ID: %w", err)
	}
	if g.Username == "" {
		s.counters.clientCredentials.Add(1)
	}
	return g, s.checkNotRevoked(ctx, Token{Grant: g})
}

// userPrefixLen is the number of leading bytes of a grant ID that identify the user, so that a
// prefix scan can list a user's grants.
const userPrefixLen = 8

func userPrefix(r realm.Name, username string) []byte {
	sum := sha256.Sum256([]byte(string(r) + "\x00" + identity.Key(username)))
	return sum[:userPrefixLen]
}

// Seal encrypts t and returns the token string. The token is valid from now for lifetime, which is
// capped at realm.MaxGrantLifetime.
func (s *Service) Seal(t Token, lifetime time.Duration) string {
	if int(t.Kind) < len(s.counters.issued) {
		s.counters.issued[t.Kind].Add(1)
	}
	t.Issued, t.Expires = s.validityPeriod(lifetime)
	return s.config.Keys().seal(t)
}

// validityPeriod returns the issue and expiry times of a token that is issued now.
func (s *Service) validityPeriod(lifetime time.Duration) (issued, expires time.Time) {
	issued = s.config.Now().UTC().Truncate(time.Second)
	return issued, issued.Add(min(lifetime, realm.MaxGrantLifetime))
}

// Open decrypts and validates a token of the given kind, using only local data. It returns
// ErrInvalidToken if the token is malformed, expired or revoked, and an *unavailable.Error if this
// member's data may be stale.
func (s *Service) Open(ctx context.Context, kind Kind, encoded string) (Token, error) {
	t, err := s.config.Keys().open(encoded)
	if errors.Is(err, errUnknownKey) { // a partitioned member may have missed a key rotation
		if err := s.config.CheckKeysCurrent(ctx); err != nil {
			return Token{}, err
		}
		t, err = s.config.Keys().open(encoded)
	}
	switch {
	case err != nil:
		return Token{}, ErrUnknownToken
	case t.Kind != kind:
		return Token{}, InvalidTokenError("the token is of another kind")
	case !s.config.Now().Before(t.Expires):
		return Token{}, ErrExpired
	}
	return t, s.checkNotRevoked(ctx, t)
}

// CheckGrant returns ErrInvalidToken if g has been revoked, by itself or through its session or user.
func (s *Service) CheckGrant(ctx context.Context, g Grant) error {
	return s.checkNotRevoked(ctx, Token{Grant: g})
}

// checkNotRevoked returns ErrInvalidToken if the token has been revoked individually, or through
// its grant, its session or its user. A token without a grant ID cannot be revoked.
func (s *Service) checkNotRevoked(ctx context.Context, t Token) error {
	if t.ID == (token.ID{}) {
		return nil
	}
	checks := [...]struct {
		key     session.RevocationKey
		applies bool
		reason  InvalidTokenError
	}{
		{session.GrantKey(t.ID), true, "the token's grant was revoked, by request or because a token was used twice"},
		{session.AccessTokenKey(t.nonce), true, "the token was revoked"},
		{session.OIDCSessionKey(t.Session), t.Username != "" && !t.Offline, "the user has logged out of the token's session"},
		{session.UserKey(t.Realm, t.Username), t.Username != "", "all tokens of the user were revoked"},
	}
	for i := range checks {
		if !checks[i].applies {
			continue
		}
		cutoff, err := s.config.Store.RevokedBefore(ctx, checks[i].key)
		if err != nil {
			return err
		}
		if t.GrantedAt.Before(cutoff) {
			return checks[i].reason
		}
	}
	return nil
}

// grantRecord is the stored form of a grant, from which a user's grants are listed. AttemptID is
// random, so that the store does not mistake two concurrent, identical refresh requests for one
// retried write.
type grantRecord struct {
	Grant

	RefreshedAt time.Time
	AttemptID   [8]byte
}

const recordVersion = 1

func (r *grantRecord) serialize(c *codec.Codec) {
	v := byte(recordVersion)
	if c.Serialize(&v); v != recordVersion {
		c.Fail("the grant has version %d, but this release reads versions 1 to %d", v, recordVersion)
	}
	r.Grant.serialize(c)
	c.Serialize(&r.RefreshedAt)
	c.SerializeBytes(r.AttemptID[:])
}

// RedeemCode marks an authorization code as used, and stores its grant for lifetime so that it can
// be refreshed. If the code was used before, it revokes the grant and returns ErrAlreadyUsed. After
// an *unavailable.Error, the code may or may not be used up.
func (s *Service) RedeemCode(ctx context.Context, code Token, lifetime time.Duration) error {
	created, err := s.storeNewGrant(ctx, code, lifetime)
	switch {
	case err != nil:
		return err
	case !created:
		return s.revokeOnReuse(ctx, code.Grant)
	}
	s.counters.codesRedeemed.Add(1)
	return nil
}

// storeNewGrant stores the grant of code for lifetime. created is false if the grant is already
// stored, which means that the code was used before.
func (s *Service) storeNewGrant(ctx context.Context, code Token, lifetime time.Duration) (created bool, err error) {
	until := s.config.Now().Add(lifetime)
	if minUntil := code.Expires.Add(maxClockSkew); until.Before(minUntil) {
		until = minUntil // retain the record until the code expires, or the code could be reused
	}
	if _, created, err = s.advanceSequence(ctx, code.Grant, 0, until); created {
		s.notifyChange(ctx, code.Grant, false)
	}
	return created, err
}

// RotateRefreshToken implements refresh token rotation with reuse detection. It marks t as used and
// extends the grant by lifetime, after which the caller issues a refresh token with the next
// sequence number. A retry within grace also succeeds, in case the response was lost. Any other
// reuse revokes the grant and returns ErrAlreadyUsed. After an *unavailable.Error, t may or may not
// be used up.
func (s *Service) RotateRefreshToken(ctx context.Context, t Token, lifetime, grace time.Duration) error {
	stored, swapped, err := s.advanceSequence(ctx, t.Grant, t.Seq, s.config.Now().Add(lifetime))
	switch {
	case errors.Is(err, token.ErrNotFound):
		return InvalidTokenError("the token's grant has expired")
	case err != nil:
		return err
	case swapped:
		s.counters.refreshes.Add(1)
		return nil
	}
	if grace > 0 && stored.Seq == t.Seq+1 {
		rec, err := decodeGrantRecord(stored)
		if err == nil && s.config.Now().Before(rec.RefreshedAt.Add(grace)) {
			return nil
		}
	}
	return s.revokeOnReuse(ctx, t.Grant)
}

// CheckUnused returns an InvalidTokenError if the refresh token t has been replaced by rotation. It
// reads this member's copy of the grant, which can lag behind a refresh at another member.
func (s *Service) CheckUnused(ctx context.Context, t Token) error {
	stored, err := s.config.Store.ListTokens(ctx, token.Grant, t.ID[:], 1)
	if err == nil && len(stored) > 0 && stored[0].Seq > t.Seq {
		return InvalidTokenError("the refresh token has been used")
	}
	return err
}

// advanceSequence uses up a grant's authorization code or refresh token. It increments the stored
// grant's sequence number by compare-and-set, provided that the number still equals seq. The
// parameter until sets when the stored grant expires. If the number did not match, swapped is false
// and stored is the current record.
func (s *Service) advanceSequence(ctx context.Context, g Grant, seq uint64, until time.Time) (stored token.Token, swapped bool, err error) {
	return s.putRecord(ctx, token.Grant, g, seq, until)
}

// putRecord stores g as a record of the given kind, if the stored sequence number equals seq.
func (s *Service) putRecord(ctx context.Context, kind token.Kind, g Grant, seq uint64, until time.Time) (stored token.Token, swapped bool, err error) {
	now := s.config.Now().UTC()
	if maxUntil := now.Add(realm.MaxGrantLifetime + maxClockSkew); until.After(maxUntil) {
		until = maxUntil
	}
	r := grantRecord{Grant: g, RefreshedAt: now}
	if _, err := io.ReadFull(s.config.Rand, r.AttemptID[:]); err != nil {
		return stored, false, fmt.Errorf("store grant: %w", err)
	}
	c := codec.NewEncoder(nil, errMalformed)
	r.serialize(&c)
	return s.config.Store.PutToken(ctx, token.Put{Kind: kind, ID: g.ID, Seq: seq, Expires: until.UTC(), Body: c.Bytes()})
}

// revokeOnReuse revokes a grant whose code or refresh token was presented twice, because one of the
// two callers may have stolen it. It returns ErrAlreadyUsed if the revocation succeeds.
func (s *Service) revokeOnReuse(ctx context.Context, g Grant) error {
	if err := s.Revoke(ctx, g); err != nil {
		return err
	}
	return ErrAlreadyUsed
}

// Revoke atomically revokes the given OAuth grants and all their tokens. The grants must belong to one user.
// When it returns, no member accepts those tokens. If the user has maxGrantsPerScan grants or more,
// Revoke revokes every grant of the user, not only the given ones.
func (s *Service) Revoke(ctx context.Context, grants ...Grant) error {
	if len(grants) == 0 {
		return nil
	}
	var stored []token.Token
	for _, kind := range []token.Kind{token.Grant, token.Consent} {
		found, err := s.config.Store.ListTokens(ctx, kind, userPrefix(grants[0].Realm, grants[0].Username), maxGrantsPerScan)
		if err != nil {
			return err
		}
		stored = append(stored, found...)
	}
	var err error
	if len(stored) >= maxGrantsPerScan {
		err = s.revokeAllForUser(ctx, grants)
	} else {
		err = s.revokeEach(ctx, grants, stored)
	}
	if err == nil {
		for _, g := range grants {
			s.notifyChange(ctx, g, true)
		}
	}
	return err
}

// revokeEach writes one revocation for each grant. stored holds the user's grant records, whose
// expiry times determine how long each revocation is retained.
func (s *Service) revokeEach(ctx context.Context, grants []Grant, stored []token.Token) error {
	maxExpiry, err := s.maxExpiry(ctx, grants[0].Realm)
	if err != nil {
		return err
	}
	until := make(map[token.ID]time.Time, len(stored))
	for _, t := range stored {
		until[t.ID] = t.Expires
	}
	op := record.Logout{Reason: session.Destroyed}
	for _, g := range grants {
		op.Grants = append(op.Grants, s.planRevocation(session.GrantKey(g.ID), maxExpiry, until[g.ID])...)
	}
	if _, _, err = s.config.Store.Logout(ctx, op); err == nil {
		s.CountRevocations(op.Grants)
	}
	return err
}

// revokeAllForUser revokes all grants and client-side sessions of the user who owns grants, as a
// password change does. It stores a single revocation, so that a user who creates and revokes
// thousands of grants cannot flood the revocation list.
func (s *Service) revokeAllForUser(ctx context.Context, grants []Grant) error {
	now := s.config.Now()
	cutoff := now
	for _, g := range grants {
		if g.GrantedAt.After(cutoff) {
			cutoff = g.GrantedAt
		}
	}
	return s.config.Store.RevokeBefore(ctx, session.UserKey(grants[0].Realm, grants[0].Username), cutoff.Add(time.Second), now.Add(realm.MaxGrantLifetime+2*maxClockSkew))
}

// notifyChange calls Config.OnGrantChange, if it is set, for a grant that was created or revoked.
func (s *Service) notifyChange(ctx context.Context, g Grant, revoked bool) {
	if s.config.OnGrantChange != nil {
		s.config.OnGrantChange(ctx, g, revoked)
	}
}

// PlanLogout returns the revocation, if one is needed, of all grants that are linked to the OIDC
// session ID sid, except offline grants. The realm and username are empty if they are unknown.
func (s *Service) PlanLogout(ctx context.Context, r realm.Name, username string, sid session.ID) ([]record.RevokeBefore, error) {
	maxExpiry, err := s.maxExpiry(ctx, r)
	if err != nil {
		return nil, err
	}
	var until time.Time
	err = s.forEachGrant(ctx, token.Grant, r, username, maxExpiry, func(rec *grantRecord, expires time.Time) error {
		if rec.Session == sid && !rec.Offline && expires.After(until) {
			until = expires
		}
		return nil
	})
	return s.planRevocation(session.OIDCSessionKey(sid), maxExpiry, until), err
}

// IssuesTokens reports whether the realm is currently configured to issue OAuth tokens.
func (s *Service) IssuesTokens(ctx context.Context, r realm.Name) (bool, error) {
	lifetime, err := s.config.MaxLifetime(ctx, r)
	return lifetime > 0, err
}

// RevokeToken revokes a single access token on all members. The token's grant stays valid.
func (s *Service) RevokeToken(ctx context.Context, t Token) error {
	until := t.Expires.Add(revocationMargin)
	err := s.config.Store.RevokeBefore(ctx, session.AccessTokenKey(t.nonce), until, until)
	if err == nil {
		s.counters.revokedTokens.Add(1)
	}
	return err
}

// maxExpiry returns the latest possible expiry time of a token that the realm issues now.
func (s *Service) maxExpiry(ctx context.Context, r realm.Name) (time.Time, error) {
	lifetime, err := s.config.MaxLifetime(ctx, r)
	return s.config.Now().Add(min(lifetime, realm.MaxGrantLifetime)), err
}

// planRevocation returns the revocation of the grant, or the session's grants, that key identifies,
// unless all their tokens have expired. They do so at the later of currentExpiry, computed from the
// realm's current settings, and originalExpiry, computed from the settings when they were issued.
func (s *Service) planRevocation(key session.RevocationKey, currentExpiry, originalExpiry time.Time) []record.RevokeBefore {
	until := currentExpiry
	if originalExpiry.After(until) {
		until = originalExpiry
	}
	if !until.After(s.config.Now()) {
		return nil
	}
	until = until.Add(revocationMargin)
	return []record.RevokeBefore{{Key: key, Before: until, Until: until}}
}

// revocationMargin covers a token that a member whose clock is ahead issues during a revocation.
const revocationMargin = 2 * maxClockSkew

// CatchUp makes the next lists include the grants that other members have just stored, as a revocation needs. It costs
// one write.
func (s *Service) CatchUp(ctx context.Context) error { return s.config.Store.CatchUp(ctx) }

// ListByUser returns a user's grants that have neither expired nor been revoked, newest first.
func (s *Service) ListByUser(ctx context.Context, r realm.Name, username string) ([]Grant, error) {
	return s.listValid(ctx, token.Grant, r, username)
}

func (s *Service) listValid(ctx context.Context, kind token.Kind, r realm.Name, username string) ([]Grant, error) {
	var grants []Grant
	err := s.forEachGrant(ctx, kind, r, username, s.config.Now(), func(rec *grantRecord, _ time.Time) error {
		err := s.checkNotRevoked(ctx, Token{Grant: rec.Grant})
		if errors.Is(err, ErrInvalidToken) {
			return nil
		}
		grants = append(grants, rec.Grant)
		return err
	})
	slices.SortFunc(grants, func(a, b Grant) int { return b.GrantedAt.Compare(a.GrantedAt) })
	return grants, err
}

// maxGrantsPerScan limits how many of a user's grants are read at once. The grants of a user who
// reaches this limit can only be revoked all together.
const maxGrantsPerScan = 10_000

// forEachGrant calls fn with the stored record and expiry time of each of a user's grants. It skips
// grants that expire at or before the time given by the parameter after. It reads this member's
// local copy, and stops at the first error from fn.
func (s *Service) forEachGrant(ctx context.Context, kind token.Kind, r realm.Name, username string, after time.Time, fn func(*grantRecord, time.Time) error) error {
	found, err := s.config.Store.ListTokens(ctx, kind, userPrefix(r, username), maxGrantsPerScan)
	if err != nil {
		return err
	}
	for _, t := range found {
		if !t.Expires.After(after) {
			continue
		}
		rec, err := decodeGrantRecord(t)
		if err != nil || rec.Realm != r || identity.Key(rec.Username) != identity.Key(username) {
			continue
		}
		if err := fn(&rec, t.Expires); err != nil {
			return err
		}
	}
	return nil
}

func decodeGrantRecord(t token.Token) (grantRecord, error) {
	var r grantRecord
	c := codec.NewDecoder(t.Body, errMalformed)
	c.ShareStrings()
	r.serialize(&c)
	return r, c.Finish()
}
