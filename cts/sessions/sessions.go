// Package sessions creates a session at the end of a login, looks up sessions by token, and ends
// them. It hides from the rest of the server whether a session is stored in the replicated store
// (server-side) or in its token (client-side).
package sessions

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"time"

	"sojourn/cluster/placement"
	"sojourn/cts/clientside"
	"sojourn/cts/record"
	"sojourn/cts/session"
	"sojourn/cts/token"
	"sojourn/internal/realm"
)

// Store is the part of the replicated store that the Service uses. For all methods,
// session.ErrNotFound means that the session definitely does not exist, and an *unavailable.Error
// means that the result is unknown.
type Store interface {
	// Create atomically stores a session, ends the session that it replaces, and evicts sessions
	// that exceed the quota. A retry for the same login returns the stored session, or
	// session.ErrNotFound if that session has since ended.
	Create(ctx context.Context, req session.CreateRequest) (session.StoreResult, error)
	// Session returns the session with the given ID if it is valid. index is the raft index from
	// the session's token. A member that has not applied that index yet waits for it.
	Session(ctx context.Context, id session.ID, index uint64) (session.Session, error)
	// Touch records that a session was used at now, which resets its idle timeout. It does not
	// block.
	Touch(id session.ID, now time.Time)
	// Logout applies op atomically, and reports for each server-side session whether it existed.
	// withGrants holds the final state of the deleted sessions that had OAuth grants. When it returns,
	// no member accepts what op revokes.
	Logout(ctx context.Context, op record.Logout) (existed []bool, withGrants []session.Session, err error)
	// SetProperties sets the given session properties and returns the updated session. An empty
	// value removes a property.
	SetProperties(ctx context.Context, id session.ID, changes map[string]string) (session.Session, error)
	// CatchUp waits until this member has applied every write that any member acknowledged before
	// the call.
	CatchUp(ctx context.Context) error
	// ListUserSessions returns one page of up to limit server-side sessions of a user, in ID order.
	// The parameter after is the last session ID of the previous page, or zero.
	ListUserSessions(ctx context.Context, r realm.Name, username string, after session.ID, limit int) ([]session.Session, error)
	// ListRealmSessions returns one page of up to limit server-side sessions of a realm, in ID
	// order. The parameter after is the last session ID of the previous page, or zero.
	ListRealmSessions(ctx context.Context, r realm.Name, after session.ID, limit int) ([]session.Session, error)
	// ListAllUserSessions returns one page of up to limit server-side sessions of a user, in ID
	// order, starting after the given session ID. Unlike ListUserSessions, it includes sessions
	// that look expired on this member, because another member may know of a later access.
	ListAllUserSessions(ctx context.Context, r realm.Name, username string, after session.ID, limit int) ([]session.Session, error)
	// ListCutOffSessions is like ListAllUserSessions for the sessions that the user's cutoff revokes.
	ListCutOffSessions(ctx context.Context, r realm.Name, username string, after session.ID, limit int) ([]session.Session, error)
	// SettleCutoff lets the cutoff of a user's server-side sessions expire, unless there is a newer one.
	SettleCutoff(ctx context.Context, r realm.Name, username string, cutoff time.Time) error
	// Commit applies a transaction, which may have a cutoff once Supports reports
	// placement.FeatureTransactions.
	Commit(ctx context.Context, tx record.Transaction) (record.OperationResult, error)
	Supports(placement.Feature) bool
	// Applied returns the index of the last raft entry that this member has applied.
	Applied() uint64

	// Token reads a stored record with an expiry time (a token.Token). The Service uses such
	// records to mark the realms that have client-side sessions.
	Token(ctx context.Context, kind token.Kind, id token.ID, index uint64) (token.Token, error)
	// PutToken creates or replaces a stored record with an expiry time (a token.Token) by
	// compare-and-set, and returns the record as now stored.
	PutToken(ctx context.Context, put token.Put) (current token.Token, swapped bool, err error)
	// RevokeBefore revokes all client-side sessions of the user in key that were created earlier
	// than the first time argument. The store may discard the revocation after the second time
	// argument. When the call returns, no member accepts the sessions.
	RevokeBefore(ctx context.Context, key session.RevocationKey, before, until time.Time) error
	// IsRevoked reports whether a client-side session has been revoked. It reads local data and
	// does not contact other members.
	IsRevoked(ctx context.Context, sess session.Session) (bool, error)
	// RevokedBefore returns the user's revocation cutoff time: client-side sessions that were
	// created earlier are revoked. It returns the zero time if there is no cutoff.
	RevokedBefore(ctx context.Context, key session.RevocationKey) (time.Time, error)
}

// Realms provides the settings of realms, which callers must not modify. It returns default
// settings for a deleted realm, because sessions can outlive their realm.
type Realms interface {
	SettingsIncludingInactive(ctx context.Context, name realm.Name) (*realm.Settings, error)
}

// Grants revokes the OAuth grants that sessions have authorized.
type Grants interface {
	// PlanLogout returns the revocations of all OAuth grants that are linked to the OIDC session ID sid.
	// The realm and username are empty if they are unknown.
	PlanLogout(ctx context.Context, r realm.Name, username string, sid session.ID) ([]record.RevokeBefore, error)
	// CountRevocations is called with those revocations once they are stored.
	CountRevocations([]record.RevokeBefore)
	// IssuesTokens reports whether the realm is configured to issue OAuth tokens.
	IssuesTokens(ctx context.Context, r realm.Name) (bool, error)
}

// Applications notifies the OAuth clients that got ID tokens in a session (back-channel logout). Its
// methods return once the notifications are replicated, and do not wait for their delivery.
type Applications interface {
	// NotifySession sends a back-channel logout to each application that used the session with the OIDC session ID sid.
	NotifySession(ctx context.Context, r realm.Name, username string, sid session.ID, reason session.EndReason) error
	// PlanLogout returns the writes that NotifySession would make.
	PlanLogout(ctx context.Context, r realm.Name, username string, sid session.ID, reason session.EndReason) ([]token.Put, error)
	// NotifyUser sends a back-channel logout to each application that used any of a user's sessions, even
	// expired ones. isNew, if not nil, exempts applications by the raft index at which they were recorded.
	NotifyUser(ctx context.Context, r realm.Name, username string, isNew func(index uint64) bool) error
	// RememberOwner records the user of a new client-side session, if ResolveOwner may need it.
	RememberOwner(ctx context.Context, sess session.Session) error
	// ResolveOwner adds the user and the OIDC session ID, if they were recorded, to a client-side
	// session that is known only by its handle.
	ResolveOwner(ctx context.Context, sess session.Session) (session.Session, error)
}

// ForeignTokenReader decodes session tokens that another system, such as PingAM, has issued. Any
// error means that the token is invalid. The returned session may have expired.
type ForeignTokenReader interface {
	Open(token string, now time.Time) (session.Session, error)
}

// Config holds the dependencies of a Service. Grants, Applications, CheckKeysCurrent, Foreign and
// PrepareWebhooks are optional.
type Config struct {
	Store  Store
	Realms Realms
	// Grants revokes a session's OAuth grants at logout. It may be nil if no grants are ever
	// issued.
	Grants Grants
	// Applications may be nil if no application is ever notified of a logout.
	Applications Applications
	// PrepareCleanup returns the write that queues a job, which calls Service.CleanUp for cutoff. Only
	// Service.Commit needs it.
	PrepareCleanup func(ctx context.Context, cutoff session.Cutoff) (token.Put, error)
	// Keys returns the keys that create and verify server-side session tokens. It is called for
	// each token, because the MAC keys rotate.
	Keys func() session.TokenKeys
	// ClientSideKeys returns the keys that sign and encrypt client-side tokens. It is called for
	// each token, because the keys rotate.
	ClientSideKeys func() *clientside.Keys
	// CheckKeysCurrent is called before a token that fails verification is rejected. It returns an
	// error if this member may have missed a key rotation, because the token could then be valid.
	// If the field is nil, the keys are assumed to be current.
	CheckKeysCurrent func(context.Context) error
	// Foreign decodes client-side session tokens that another system, such as PingAM, has issued.
	// If it is nil, such tokens are rejected.
	Foreign ForeignTokenReader
	// ServerID is included in session tokens in the position of PingAM's server ID, for example
	// "01".
	ServerID string
	// PrepareWebhooks, if not nil, returns the jobs that call a session's logout webhooks.
	// It is not called for timeouts and evictions, which only the store's events report.
	PrepareWebhooks func(session.Session, session.EndReason) []token.Put
	// Audit receives one log record for each session that is created, ended or changed.
	Audit *slog.Logger
	Now   func() time.Time
	Rand  io.Reader
}

// Service creates, looks up and ends authenticated sessions. It is safe for concurrent use.
type Service struct {
	config     Config
	codec      *clientside.Codec
	tokenCache tokenCache
	markers    markerCache

	serverSideCounts, clientSideCounts lifecycleCounters
}

// New returns a session Service, or an error if config lacks a required dependency.
func New(config Config) (*Service, error) {
	if config.Store == nil || config.Realms == nil || config.Keys == nil || config.ClientSideKeys == nil ||
		config.Audit == nil || config.Now == nil || config.Rand == nil {
		return nil, errors.New("sessions: a required dependency is missing")
	}
	if config.CheckKeysCurrent == nil {
		config.CheckKeysCurrent = func(context.Context) error { return nil }
	}
	if config.PrepareWebhooks == nil {
		config.PrepareWebhooks = func(session.Session, session.EndReason) []token.Put { return nil }
	}
	if config.Grants == nil {
		config.Grants = noGrants{}
	}
	if config.Applications == nil {
		config.Applications = noApplications{}
	}
	return &Service{
		config: config, codec: clientside.New(config.ClientSideKeys, config.Rand),
	}, nil
}

// Create creates the session for a successful login and returns it with its token. A retry for the
// same login returns the same session, or session.ErrNotFound if that session has ended. The error
// is session.ErrQuotaExceeded if the user may have no more sessions, and a *session.TokenSizeError
// if the session does not fit into a token.
//
// A client-side session exists only in its token. Create does not store it, and does not end the
// session that it replaces.
func (s *Service) Create(ctx context.Context, req session.CreateRequest) (session.CreateResult, error) {
	if req.ClientSide {
		return s.createClientSide(ctx, req.Session, req.Replaces)
	}
	var replacedClientSide *session.Session // a replaced client-side session, which must be revoked separately
	if req.Replaces != nil && req.Replaces.ClientSide {
		if !req.KeepReplaced {
			replacedClientSide = req.Replaces
		}
		req.Replaces = nil
	}
	result, err := s.config.Store.Create(ctx, req)
	if err != nil {
		return session.CreateResult{}, err
	}
	if !result.Existed {
		s.reportCreated(ctx, result.Session)
		for _, sess := range result.Evicted {
			if sess.Valid(s.config.Now()) { // HandleEvent reports evicted sessions that had already timed out
				s.reportEnded(ctx, session.Cause{Reason: session.Destroyed}, sess)
			}
		}
		if req.Replaces != nil && !req.KeepReplaced {
			s.reportEnded(ctx, upgradeCause(result.Session), *req.Replaces)
		}
	}
	if replacedClientSide != nil {
		if _, err := s.End(ctx, upgradeCause(result.Session), *replacedClientSide); err != nil {
			return session.CreateResult{}, err
		}
	}
	return session.CreateResult{
		Session:  result.Session,
		Token:    s.config.Keys().NewToken(result.Session.Journey, result.Index, s.config.ServerID),
		Existed:  result.Existed,
		Released: result.Released,
	}, nil
}

func upgradeCause(successor session.Session) session.Cause {
	return session.Cause{Reason: session.Upgraded, By: successor.Principal.UniversalID}
}

// Session returns the valid session for a session token. It returns session.ErrNotFound if the
// token is invalid, or if its session has expired or been revoked.
func (s *Service) Session(ctx context.Context, token session.TokenID) (session.Session, error) {
	sess, err := s.lookupNative(ctx, token)
	if err == nil && sess.IsOfAgentProfile() {
		return s.validateAgent(ctx, sess)
	}
	if s.config.Foreign == nil || !errors.Is(err, session.ErrNotFound) {
		return sess, err
	}
	sess, openErr := s.config.Foreign.Open(string(token), s.config.Now())
	if openErr != nil {
		return session.Session{}, err
	}
	return s.validateClientSide(ctx, sess)
}

// validateAgent returns the session of an agent's profile, unless the profile has since been deleted or disabled, or has a new
// password. Such a change therefore needs no revocation.
func (s *Service) validateAgent(ctx context.Context, sess session.Session) (session.Session, error) {
	settings, err := s.config.Realms.SettingsIncludingInactive(ctx, sess.Principal.Realm)
	if err != nil {
		return session.Session{}, err
	}
	if !settings.Agents.Admits(sess.Principal.Username, sess.Properties[session.PropertyAgentGeneration]) {
		return session.Session{}, session.ErrNotFound
	}
	return sess, nil
}

// lookupNative returns the valid session for a server-side or client-side token that Sojourn itself
// issued.
func (s *Service) lookupNative(ctx context.Context, token session.TokenID) (session.Session, error) {
	if jwt, ok := token.ClientSideJWT(); ok {
		return s.lookupClientSide(ctx, jwt)
	}
	id, index, err := s.config.Keys().Parse(token)
	if err != nil {
		// A partitioned member may have missed the rotation of the token's MAC key. Confirm that
		// the keys are current before rejecting the token.
		if err := s.config.CheckKeysCurrent(ctx); err != nil {
			return session.Session{}, err
		}
		if id, index, err = s.config.Keys().Parse(token); err != nil {
			return session.Session{}, session.ErrNotFound
		}
	}
	return s.config.Store.Session(ctx, id, index)
}

// Touch records that a session was used at now, which resets its idle timeout. It does not block,
// and does nothing for a client-side session.
func (s *Service) Touch(sess session.Session, now time.Time) {
	if !sess.ClientSide {
		s.config.Store.Touch(sess.ID, now)
	}
}

// SetProperties sets the given properties of a session and returns the updated session. An empty
// value removes a property. by identifies the caller in the audit log. It returns
// session.ErrClientSide for a client-side session, which cannot be changed.
func (s *Service) SetProperties(ctx context.Context, sess session.Session, changes map[string]string, by string) (session.Session, error) {
	if sess.ClientSide {
		return session.Session{}, session.ErrClientSide
	}
	updated, err := s.config.Store.SetProperties(ctx, sess.ID, changes)
	if err == nil {
		s.reportChanged(ctx, by, updated)
	}
	return updated, err
}

// ListByUser returns up to limit server-side sessions of a user in ID order, starting after the ID
// after. Client-side sessions cannot be listed. The username is normalized with identity.Key.
func (s *Service) ListByUser(
	ctx context.Context, r realm.Name, username string, after session.ID, limit int,
) ([]session.Session, error) {
	return s.config.Store.ListUserSessions(ctx, r, username, after, limit)
}

// ListByRealm returns up to limit server-side sessions of a realm in ID order, starting after the
// ID after.
func (s *Service) ListByRealm(ctx context.Context, r realm.Name, after session.ID, limit int) ([]session.Session, error) {
	return s.config.Store.ListRealmSessions(ctx, r, after, limit)
}

// ByHandle returns the valid server-side session for a session handle. It returns
// session.ErrNotFound for the handle of a client-side session.
func (s *Service) ByHandle(ctx context.Context, handle session.Handle) (session.Session, error) {
	id, err := handle.ID()
	if _, clientSide := handle.Revocation(); clientSide || err != nil {
		return session.Session{}, session.ErrNotFound
	}
	return s.config.Store.Session(ctx, id, 0)
}
