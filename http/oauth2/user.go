package oauth2

import (
	"cmp"
	"fmt"
	"log/slog"

	"sojourn/actors/access"
	"sojourn/actors/account"
	"sojourn/cts/grant"
	"sojourn/http/api"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// user is the account behind a session or a grant.
type user struct {
	identity.Identity
	// id is the user's stable ID. It is empty for an LDAP user whose ID attribute cannot be read.
	id string
}

// The reasons for which the access decision refuses a grant.
const (
	errUserInactive   grant.InvalidTokenError = "the user's account is inactive or was deleted"
	errUserRevoked    grant.InvalidTokenError = "the user's account was deleted, or all of its tokens were revoked"
	errUserLacksMFA   grant.InvalidTokenError = "the login did not use the required second factor"
	errUserNotInGroup grant.InvalidTokenError = "the user is in none of the client's allowed groups"
)

// missingIDError logs that a user's stable ID cannot be read, and returns an error that maps to
// status 503. Tokens cannot be issued, because a substitute sub claim could differ from the user's
// usual one.
func missingIDError(r *api.Request, name string) error {
	r.Logger().LogAttrs(r.Context(), r.WarnLevel(),
		"cannot issue tokens without the user's ID: let the LDAP service account read entryUUID or objectGUID, and upgrade all members to release 0.4.0",
		slog.String("user", name))
	return fmt.Errorf("%w: the user's ID is not visible", identity.ErrUnavailable)
}

// newUser returns the user for the result of an access check. grantedID is the user's ID in an existing
// grant, if any.
func newUser(r *api.Request, name string, found *identity.Identity, grantedID string) (user, error) {
	id, err := subjectID(r, name, found, grantedID)
	if found.Name == "" {
		return user{Identity: identity.Identity{Realm: r.Realm, Name: name}, id: id}, err
	}
	return user{Identity: *found, id: id}, err
}

// subjectID returns a user's stable ID, or an error if it is needed but cannot be read.
func subjectID(r *api.Request, name string, found *identity.Identity, grantedID string) (string, error) {
	id := access.SubjectID(r.Realm, name, found)
	if id == "" && (grantedID != "" || r.Settings.Provider.StableSubject) {
		return "", missingIDError(r, name)
	}
	return id, nil
}

// grantRequest returns the input of the access decision for a grant of client c.
func grantRequest(r *api.Request, c *realm.Client, g *grant.Grant) access.Request {
	return access.Request{Grant: g, Settings: r.Settings, Rule: access.ClientRule(c), Now: r.Now}
}

// noMethods distinguishes the access token of a login that verified nothing from one of release 0.4.0, which
// recorded no methods.
const noMethods = "none"

// bearerRequest is grantRequest for a token that may be an access token.
func bearerRequest(r *api.Request, c *realm.Client, t *grant.Token) access.Request {
	req := grantRequest(r, c, &t.Grant)
	req.MethodsUnknown = t.Kind == grant.Access && t.Methods == ""
	return req
}

// grantUser returns the user of req.Grant. Its error matches grant.ErrInvalidToken if the access
// decision refuses the grant.
func (s *Server) grantUser(r *api.Request, req access.Request) (user, error) {
	d, found, err := access.Check(r.Context(), s.config.User, &req)
	if err = cmp.Or(err, grantRefusal(d.Outcome)); err != nil {
		return user{}, err
	}
	return newUser(r, req.Grant.Username, &found, req.Grant.UserID)
}

// checkIntrospected is like grantUser, but accepts cached LDAP state and a token without a user. It
// sets t.UserID, which tokens of release 0.3.0 lack.
func (s *Server) checkIntrospected(r *api.Request, c *realm.Client, t *grant.Token) error {
	if isAdminGrant(&t.Grant) {
		return grant.ErrInvalidToken
	}
	if t.Username == "" {
		return nil
	}
	req := bearerRequest(r, c, t)
	d, found, err := s.config.Access.Check(r.Context(), &req)
	if err = cmp.Or(err, grantRefusal(d.Outcome)); err != nil {
		return err
	}
	t.UserID, err = subjectID(r, t.Username, &found, t.UserID)
	return err
}

func grantRefusal(outcome access.Outcome) error {
	switch outcome {
	case access.Allowed:
		return nil
	case access.Inactive:
		return errUserInactive
	case access.NeedsMFA:
		return errUserLacksMFA
	case access.NotInGroup:
		return errUserNotInGroup
	default:
		return errUserRevoked
	}
}

// hasRevoked reports whether g is no longer valid for u.
func (u user) hasRevoked(g grant.Grant) bool { return access.IsGrantRevoked(&g, &u.Identity, u.id) }

// newBinding returns the values that tie a grant to one client and one account: their permanent
// IDs, the time of the account's last revocation, and the authentication methods used. They
// invalidate the grant after a later revocation, or if the client or account is recreated under the
// same name.
func newBinding(c *realm.Client, u user, methods account.Methods) grant.Binding {
	return grant.Binding{
		ClientID: c.StableID, ClientCreated: c.Created,
		UserID: u.id, RevocationMarker: u.Revocation().Logins, Methods: methods.WithoutTimes().String(),
	}
}

// subjectClaim returns the sub claim for a user: the stable ID if the provider is configured to use
// it, and otherwise the username.
func subjectClaim(p *realm.Provider, name, id string) string {
	if p.StableSubject {
		return id
	}
	return name
}
