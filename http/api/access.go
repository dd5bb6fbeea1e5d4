package api

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"

	"sojourn/actors/access"
	"sojourn/actors/callback"
	"sojourn/cts/session"
	"sojourn/http/service"
	"sojourn/internal/realm"
	"sojourn/internal/redact"
	"sojourn/internal/users/identity"
)

// Access is the access policy of an operation. The zero value allows only administrators, so an
// operation without an explicit policy is closed to ordinary users. The operator token satisfies
// every policy.
type Access int

// The access policies. Those that identify a caller come before TokenHolder.
const (
	Admin       Access = iota // an administrator of the realm, or of the top-level realm for global resources
	TopLevel                  // an administrator of the top-level realm, whichever realm the request is about
	Agent                     // an agent or an administrator of the realm
	Support                   // a user with the support or administrator role in the realm
	Reader                    // a user with any administrative role in the realm
	AnySession                // any user's valid session, sent in a header or a cookie
	TokenHolder               // the session token that the request is about serves as the credential
	Anyone                    // no credential is required
)

// requiredRole returns the lowest role in a realm that satisfies the access policy.
func (a Access) requiredRole() realm.Role {
	switch a {
	case Support:
		return realm.Support
	case Reader:
		return realm.Reader
	case AnySession, TokenHolder, Anyone:
		return realm.User
	case Admin, TopLevel, Agent:
	}
	return realm.Administrator
}

// requiredRealm returns the realm in which the caller of a request to the given realm needs the role.
func (a Access) requiredRealm(requested realm.Name) realm.Name {
	if a == TopLevel {
		return realm.Root
	}
	return requested
}

// OperatorID is the value of Request.CallerID for a request that is authenticated with the operator
// token.
const OperatorID = "operator"

// Caller describes the sender of an authorized request, for records of the changes that it makes.
type Caller struct {
	// ID is the request's CallerID.
	ID string
	// InProcess is true if one of the server's own pages made the request.
	InProcess bool
	UserAgent string
}

type callerKey struct{}

// withCaller adds the authorized caller to the request's context, and the check that the services repeat.
func (r *Request) withCaller() {
	_, inProcess := r.Writer.(*InternalResponse)
	caller := Caller{ID: r.CallerID, InProcess: inProcess, UserAgent: r.HTTP.UserAgent()}
	r.HTTP = r.HTTP.WithContext(service.WithAuthorization(context.WithValue(r.HTTP.Context(), callerKey{}, caller), r.Reauthorize))
}

// CallerFromContext returns the caller of the request that ctx belongs to. It returns the zero value
// unless that is an authorized request that modifies data.
func CallerFromContext(ctx context.Context) Caller {
	caller, _ := ctx.Value(callerKey{}).(Caller)
	return caller
}

// CallerIDFromContext returns the ID of the authorized caller, for audit records of changes. It
// returns "" unless ctx belongs to an authorized request that modifies data.
func CallerIDFromContext(ctx context.Context) string { return CallerFromContext(ctx).ID }

// Authorize checks the caller against an access policy and sets r.CallerID. An unknown or expired
// session results in 401 and a missing role in 403. If the session store is unavailable, Authorize
// returns the store's error instead of either status.
func (r *Request) Authorize(policy Access) error {
	if policy == Anyone || policy == TokenHolder {
		return nil
	}
	isOperator, err := r.IsOperator()
	switch {
	case err != nil: // another bearer token
		return r.authorizeService(policy)
	case isOperator:
		r.CallerID = OperatorID
		return nil
	}
	caller, err := r.UserOrAgentCaller()
	if err != nil {
		return err
	}
	r.CallerID = caller.Principal.UniversalID
	if policy != Agent || !caller.IsAgentOf(r.Realm) {
		if err := r.requireRole(caller, policy.requiredRole(), policy.requiredRealm(r.Realm)); err != nil {
			return err
		}
	}
	r.Touch(caller)
	return nil
}

// IsTopLevel reports whether the caller satisfies the policy TopLevel.
func (r *Request) IsTopLevel() (bool, error) { return isAllowed(r.Authorize(TopLevel)) }

// Reauthorize returns an error unless the caller still has the role that this request has used. It is safe for
// concurrent use.
func (r *Request) Reauthorize() error {
	if r.service != nil {
		current, err := r.handler.cfg.Service(r)
		if err != nil {
			return err
		}
		return current.requireRole(r.service.Role, r.service.Realm)
	}
	if r.usedRole == realm.User {
		return nil
	}
	caller, err := r.CallerSession()
	if err != nil {
		return err
	}
	return r.requireRole(caller, r.usedRole, caller.Principal.Realm)
}

// HasRole reports whether a session has at least the given role in a realm. A role applies in the
// user's own realm and all its subrealms, but only if the session meets the login requirements that
// the user's realm sets for administrators.
func (r *Request) HasRole(sess session.Session, role realm.Role, realmName realm.Name) (bool, error) {
	return isAllowed(r.requireRole(sess, role, realmName))
}

// isAllowed converts the result of a check to a boolean. A refusal (403) is not an error.
func isAllowed(err error) (bool, error) {
	if apiErr, ok := errors.AsType[Error](err); ok && apiErr.Status == http.StatusForbidden {
		return false, nil
	}
	return err == nil, err
}

// AdministrativeRole returns the role that a session has in its own realm and all its subrealms. If
// it has none, AdministrativeRole returns a 403 error that explains what is missing.
func (r *Request) AdministrativeRole(sess session.Session) (realm.Role, error) {
	return r.useRole(sess, realm.Reader, sess.Principal.Realm)
}

// requireRole returns nil if a session has at least the given role in a realm, or else a 403 error
// that explains what is missing.
func (r *Request) requireRole(sess session.Session, role realm.Role, realmName realm.Name) error {
	if sess.IsOfAgentProfile() {
		return Error{Status: http.StatusForbidden, Message: "An agent may only evaluate policies and inspect sessions in its own realm"}
	}
	if role == realm.User {
		return nil
	}
	_, err := r.useRole(sess, role, realmName)
	return err
}

// useRole is requireRole for an administrative role, and also returns the role that the session has.
func (r *Request) useRole(sess session.Session, role realm.Role, realmName realm.Name) (realm.Role, error) {
	if !realmName.IsWithin(sess.Principal.Realm) {
		return realm.User, MissingRole(role, realmName)
	}
	settings, err := r.RealmSettings(sess.Principal.Realm)
	if err != nil {
		return realm.User, err
	}
	d, err := r.decideRole(sess, role, settings)
	if err != nil {
		return realm.User, err
	}
	refusal := Error{Status: http.StatusForbidden}
	switch d.Outcome {
	case access.Allowed:
		if role > r.usedRole { // not an unconditional write, because the goroutines of an import repeat the check
			r.usedRole = role
		}
		return d.Role, nil
	case access.NeedsJourney:
		refusal.Message = "This operation requires a login with the journey " + d.Journey + ": log in again with that journey"
	case access.NeedsLevel:
		refusal.Message = fmt.Sprintf("This operation requires authentication level %d: log in again with a journey that reaches that level", settings.Administrators.Level)
	case access.NeedsMFA:
		refusal.Message = "Using your role requires a login with a second factor: log in again with requireMfa=enrolled"
		refusal.Detail = []callback.Entry{{Name: "secondFactor", Value: true}}
	case access.Revoked, access.Replaced:
		refusal.Message = "Your password or account has changed: log in again"
	default:
		refusal = MissingRole(role, realmName)
	}
	return realm.User, refusal
}

func (r *Request) decideRole(sess session.Session, role realm.Role, homeSettings *realm.Settings) (access.Decision, error) {
	d, _, err := access.Check(r.Context(), r.handler.cfg.User, &access.Request{Session: &sess, Settings: homeSettings, Rule: access.RoleRule(homeSettings, role), Now: r.Now})
	return d, err
}

// KeepsAdministratorRole reports whether an administrator's session would still have that role if its
// realm had the given settings.
func (r *Request) KeepsAdministratorRole(sess session.Session, homeSettings *realm.Settings) (bool, error) {
	d, err := r.decideRole(sess, realm.Administrator, homeSettings)
	return d.Outcome == access.Allowed, err
}

// AuthorizeOnUser checks that the caller may act on a user's account, and returns the role in which
// the caller acts:
//
//   - realm.Administrator for the operator or an administrator of the user's realm
//   - realm.User if the account is the caller's own
//   - the required role, if the caller has it
//
// All other callers get an error. To prevent privilege escalation, support staff may act only on
// users who have no role. A user with an empty name means all users of the realm.
func (r *Request) AuthorizeOnUser(user session.Principal, required realm.Role) (realm.Role, error) {
	if r.service != nil {
		return r.authorizeServiceOnUser(user, required)
	}
	isOperator, err := r.IsOperator()
	if isOperator || err != nil {
		return realm.Administrator, err
	}
	caller, err := r.CallerSession()
	if err != nil {
		return realm.User, err
	}
	if isAdmin, err := r.HasRole(caller, realm.Administrator, user.Realm); isAdmin || err != nil {
		return realm.Administrator, err
	}
	if IsSessionOf(caller, user) {
		return realm.User, nil
	}
	if err := r.requireRole(caller, required, user.Realm); err != nil || required != realm.Support {
		return required, err
	}
	return required, r.checkSupportTarget(user)
}

// checkSupportTarget returns a 403 error if the user has a role.
func (r *Request) checkSupportTarget(target session.Principal) error {
	user, err := r.handler.cfg.User.Find(r.Context(), target.Realm, target.Username)
	if err != nil || user.Name == "" {
		return err
	}
	settings, err := r.handler.cfg.Realms.SettingsIncludingInactive(r.Context(), target.Realm)
	if err == nil && user.Role(settings.Roles) > realm.User {
		return SupportNotAllowed(target.Realm)
	}
	return err
}

// IsSessionOf reports whether a session belongs to the given user, comparing realm and username.
func IsSessionOf(sess session.Session, user session.Principal) bool {
	return user.Username != "" && sess.Principal.Realm == user.Realm && identity.SameName(sess.Principal.Username, user.Username)
}

// SupportNotAllowed returns the 403 error for support staff who try to change a user who has an
// administrative role.
func SupportNotAllowed(realmName realm.Name) Error {
	e := MissingRole(realm.Administrator, realmName)
	e.Message = "Support staff cannot change a user who has a role. " + e.Message
	return e
}

// MissingRole returns the 403 error for a caller who lacks the required role in a realm.
func MissingRole(role realm.Role, realmName realm.Name) Error {
	where := "in the top-level realm"
	if realmName != realm.Root {
		where = "in the realm " + string(realmName)
	}
	return Error{
		Status: http.StatusForbidden, Message: fmt.Sprintf("This operation requires the role %s %s: ask an administrator", role, where),
		Detail: []callback.Entry{{Name: "role", Value: role.String()}},
	}
}

// IsWeakLogin reports whether err, from AdministrativeRole, refuses a user who has a role because
// the login did not meet the realm's requirements for administrators.
func IsWeakLogin(err error) bool {
	refusal, ok := errors.AsType[Error](err)
	return ok && refusal.Status == http.StatusForbidden && !refusal.hasDetail("role")
}

// LacksSecondFactor reports whether err refuses a session until its user adds a second factor to it.
func LacksSecondFactor(err error) bool {
	refusal, ok := errors.AsType[Error](err)
	return ok && refusal.hasDetail("secondFactor")
}

func (e Error) hasDetail(name string) bool {
	return slices.ContainsFunc(e.Detail, func(entry callback.Entry) bool { return entry.Name == name })
}

// IsOperator reports whether the request carries the operator token, the bearer token that
// authorizes every operation. Any other bearer token results in ErrUnauthorized, even if the
// request also has a valid session.
func (r *Request) IsOperator() (bool, error) {
	values := r.HTTP.Header["Authorization"]
	if len(values) == 0 {
		return false, nil
	}
	scheme, token, _ := strings.Cut(values[0], " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return false, nil
	}
	if len(values) == 1 && (r.handler.cfg.OperatorToken.equal(token) || r.handler.cfg.OtherOperatorToken.equal(token)) {
		return true, nil
	}
	return false, ErrUnauthorized
}

// OperatorToken is the secret bearer token of the cluster's operators, which authorizes every
// operation. It prints as [redacted]. An empty OperatorToken matches no request.
type OperatorToken string

func (OperatorToken) String() string       { return redact.Mark }
func (OperatorToken) GoString() string     { return redact.Mark }
func (OperatorToken) LogValue() slog.Value { return slog.StringValue(redact.Mark) }

// equal reports whether presented is the operator token, using a constant-time comparison.
func (t OperatorToken) equal(presented string) bool {
	want, got := sha256.Sum256([]byte(t)), sha256.Sum256([]byte(presented))
	return subtle.ConstantTimeCompare(want[:], got[:]) == 1 && t != ""
}
