package sessions

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"sojourn/cts/clientside"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// sessionClaims holds the claims that a client-side session token has in addition to the registered
// JWT claims. All claims of a token look like this:
//
//	{"jti":"…","sub":"id=demo,ou=user,o=alpha,…","iss":"/alpha","iat":1772359200,"exp":1772366400,
//	 "at":1772359200000000,"uid":"demo","level":1,"trees":["Login"],"props":{"AMCtxId":"…"}}
type sessionClaims struct {
	// At is the session's creation time in Unix microseconds.
	At       int64             `json:"at"`
	Username string            `json:"uid"`
	Level    int               `json:"level,omitempty"`
	Trees    []string          `json:"trees,omitempty"`
	Props    map[string]string `json:"props,omitempty"`
}

// createClientSide creates the client-side session of a login. replaced is the caller's session, or nil.
func (s *Service) createClientSide(ctx context.Context, sess session.Session, replaced *session.Session) (_ session.CreateResult, err error) {
	if sess.Created, err = s.adjustCreationTime(ctx, sess); err != nil {
		return session.CreateResult{}, err
	}
	result, err := s.issueToken(ctx, sess)
	if !errors.Is(err, session.ErrNotFound) || replaced == nil || !replaced.ClientSide {
		return result, err
	}
	// The login may have changed the password, under a leader whose clock is ahead.
	if sess.Created, err = s.renewalTime(ctx, *replaced, replaced.IssueID()); err != nil {
		return session.CreateResult{}, err
	}
	return s.issueToken(ctx, sess)
}

// issueToken encodes sess into a token. It returns session.ErrNotFound if the session has already been
// revoked.
func (s *Service) issueToken(ctx context.Context, sess session.Session) (session.CreateResult, error) {
	sess = sess.AsClientSide()
	if revoked, err := s.config.Store.IsRevoked(ctx, sess); err != nil {
		return session.CreateResult{}, err
	} else if revoked {
		return session.CreateResult{}, session.ErrNotFound
	}
	if err := s.ensureRealmMarker(ctx, sess.Principal.Realm); err != nil {
		return session.CreateResult{}, err
	}
	settings, err := s.config.Realms.SettingsIncludingInactive(ctx, sess.Principal.Realm)
	if err != nil {
		return session.CreateResult{}, err
	}
	body, err := json.Marshal(sessionClaims{
		At: sess.Created.UnixMicro(), Username: sess.Principal.Username, Level: sess.AuthLevel, Trees: sess.Trees, Props: sess.Properties,
	})
	if err != nil {
		return session.CreateResult{}, fmt.Errorf("encode a session: %w", err)
	}
	jwt, err := s.codec.Seal(clientside.Session, settings.ClientSide, clientside.Content{
		ID: sess.ID, Subject: sess.Principal.UniversalID, Realm: string(sess.Principal.Realm),
		Issued: sess.Created, Expires: sess.MaxExpires(), Body: body,
	})
	var missing *clientside.MissingKeyError
	switch {
	case errors.Is(err, clientside.ErrTooLarge):
		return session.CreateResult{}, newTokenSizeError(sess, 0)
	case errors.As(err, &missing):
		return session.CreateResult{}, &unavailable.Error{Reason: missing.Error(), RetryAfter: time.Second}
	case err != nil:
		return session.CreateResult{}, fmt.Errorf("create token: %w", err)
	}
	token := session.NewClientSideToken(jwt, s.config.ServerID)
	if len(token) > session.MaxTokenBytes {
		return session.CreateResult{}, newTokenSizeError(sess, len(token))
	}
	if err := s.config.Applications.RememberOwner(ctx, sess); err != nil {
		return session.CreateResult{}, err
	}
	s.reportCreated(ctx, sess)
	return session.CreateResult{Session: sess, Token: token}, nil
}

// adjustCreationTime returns the creation time to put into a new client-side token. Revoking all of
// a user's sessions rejects tokens created before a cutoff time, which is set up to session.CutoffSkew in
// the future. A session that is created within session.CutoffSkew before the cutoff is therefore dated at
// the cutoff, so that it is not revoked immediately.
func (s *Service) adjustCreationTime(ctx context.Context, sess session.Session) (time.Time, error) {
	cutoff, err := s.config.Store.RevokedBefore(ctx, session.UserKey(sess.Principal.Realm, sess.Principal.Username))
	if err == nil && sess.Created.Before(cutoff) && !sess.Created.Before(cutoff.Add(-session.CutoffSkew)) {
		return cutoff.Add(time.Microsecond - 1), nil
	}
	return sess.Created, err
}

// newTokenSizeError returns a *session.TokenSizeError for a session that does not fit into a token.
// The error lists the session's five largest properties.
func newTokenSizeError(sess session.Session, size int) error {
	const maxNames = 5
	names := slices.SortedFunc(maps.Keys(sess.Properties), func(a, b string) int {
		return cmp.Or(len(sess.Properties[b])-len(sess.Properties[a]), cmp.Compare(a, b))
	})
	return &session.TokenSizeError{Size: size, Limit: session.MaxTokenBytes, Largest: names[:min(maxNames, len(names))]}
}

// lookupClientSide returns the client-side session in jwt, or session.ErrNotFound if the token is
// invalid, expired or revoked. It caches decoded tokens, but checks expiry and revocation on every
// call.
func (s *Service) lookupClientSide(ctx context.Context, jwt string) (session.Session, error) {
	if len(jwt) > session.MaxTokenBytes {
		return session.Session{}, session.ErrNotFound
	}
	keys := s.config.ClientSideKeys()
	hash := hashToken(jwt)
	sess, cached := s.tokenCache.get(hash, keys)
	if !cached {
		var err error
		if sess, err = s.decodeToken(ctx, jwt); err != nil {
			return session.Session{}, err
		}
		s.tokenCache.put(hash, keys, sess)
	}
	return s.validateClientSide(ctx, sess)
}

// validateClientSide returns sess if the client-side session has neither expired nor been revoked,
// and session.ErrNotFound otherwise.
func (s *Service) validateClientSide(ctx context.Context, sess session.Session) (session.Session, error) {
	if !sess.Valid(s.config.Now()) {
		return session.Session{}, session.ErrNotFound
	}
	revoked, err := s.config.Store.IsRevoked(ctx, sess)
	switch {
	case err != nil:
		return session.Session{}, err
	case revoked:
		return session.Session{}, session.ErrNotFound
	}
	return sess, nil
}

// decodeToken verifies and decrypts a client-side session token without checking expiry or
// revocation. Before it rejects a token, it confirms that this member has the latest keys, because
// a partitioned member may have missed a key rotation.
func (s *Service) decodeToken(ctx context.Context, jwt string) (session.Session, error) {
	content, err := s.codec.Open(clientside.Session, jwt)
	if err != nil {
		if err := s.config.CheckKeysCurrent(ctx); err != nil {
			return session.Session{}, err
		}
		if content, err = s.codec.Open(clientside.Session, jwt); err != nil {
			return session.Session{}, session.ErrNotFound
		}
	}
	sess, err := sessionFromContent(content)
	if err != nil {
		return session.Session{}, session.ErrNotFound
	}
	return sess, nil
}

// errInvalidClaims means that a token is authentic, but its claims do not describe a valid session.
var errInvalidClaims = errors.New("invalid session body")

// sessionFromContent converts the verified claims of a token to a client-side session, and checks
// that they are consistent.
func sessionFromContent(content clientside.Content) (session.Session, error) {
	var claims sessionClaims
	if err := json.Unmarshal(content.Body, &claims); err != nil {
		return session.Session{}, fmt.Errorf("%w: %w", errInvalidClaims, err)
	}
	sess := session.Session{
		ID: content.ID,
		Principal: session.Principal{
			Realm: realm.Name(content.Realm), Username: claims.Username, UniversalID: content.Subject,
		},
		Created: time.UnixMicro(claims.At).UTC(), AuthLevel: claims.Level, Trees: claims.Trees, ClientSide: true,
		Properties: claims.Props,
	}
	sess.LastAccess = sess.Created
	sess.Policy.MaxSession = content.Expires.Sub(sess.Created)
	switch lifetime := sess.Policy.MaxSession; {
	case claims.Username == "", content.Subject == "", content.Realm == "",
		!sess.Created.Truncate(time.Second).Equal(content.Issued), lifetime <= 0, lifetime > session.MaxClientSideLifetime:
		return session.Session{}, errInvalidClaims
	}
	return sess, nil
}
