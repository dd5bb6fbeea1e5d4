package oauth2

import (
	"errors"
	"fmt"
	"log/slog"

	"github.com/google/uuid"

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

const errUserRevoked grant.InvalidTokenError = "the user's account was deleted, or all of its tokens were revoked"

// missingIDError logs that a user's stable ID cannot be read, and returns an error that maps to
// status 503. Tokens cannot be issued, because a substitute sub claim could differ from the user's
// usual one.
func missingIDError(r *api.Request, name string) error {
	r.Logger().LogAttrs(r.Context(), r.WarnLevel(),
		"cannot issue tokens without the user's ID: let the LDAP service account read entryUUID or objectGUID, and upgrade all members to release 0.4.0",
		slog.String("user", name))
	return fmt.Errorf("%w: the user's ID is not visible", identity.ErrUnavailable)
}

// findUser returns the account with a name, or grant.ErrInvalidToken if it is missing or blocked.
func (s *Server) findUser(r *api.Request, name string) (user, error) {
	ident, err := s.config.User(r.Context(), r.Realm, name)
	switch {
	case errors.Is(err, identity.ErrNotFound) && !r.Settings.ProfileRequired:
		// This realm allows logins without a stored account, and such a user has only a name.
		// Derive an ID from the name that cannot collide with a real account's.
		id := uuid.NewSHA1(uuid.NameSpaceURL, []byte("sojourn:no-profile:"+string(r.Realm.Key())+"\x00"+identity.Key(name)))
		return user{identity.Identity{Realm: r.Realm, Name: name}, id.String()}, nil
	case errors.Is(err, identity.ErrNotFound), err == nil && account.IsBlocked(ident, r.Now):
		return user{}, grant.InvalidTokenError("the user's account is inactive or was deleted")
	case err != nil:
		return user{}, err
	case ident.StableID() == "" && r.Settings.Provider.StableSubject:
		return user{}, missingIDError(r, name)
	}
	return user{ident, ident.StableID()}, nil
}

// grantUser returns the account that the grant g was issued for. It returns grant.ErrInvalidToken
// if the account is missing or inactive, or if its tokens were revoked after g was issued.
func (s *Server) grantUser(r *api.Request, g grant.Grant) (user, error) {
	u, err := s.findUser(r, g.Username)
	switch {
	case err != nil:
		return u, err
	case u.hasRevoked(g):
		return u, errUserRevoked
	case g.UserID != "" && u.id == "":
		return u, missingIDError(r, g.Username)
	}
	return u, nil
}

// hasRevoked reports whether g is no longer valid for u, because it was issued to an earlier
// account with the same name or before u's grants were last revoked.
func (u user) hasRevoked(g grant.Grant) bool {
	return g.RevokedBy(u.id, u.Revocation()) || g.UserID == "" && !u.MatchesAccountRef("", g.GrantedAt)
}

// checkRevocation returns grant.ErrInvalidToken if the grant's user has been deleted, or if the
// user's tokens were revoked after the grant was issued. It sends no request to an LDAP directory,
// so it does not notice changes made there.
func (s *Server) checkRevocation(r *api.Request, g grant.Grant) error {
	if g.Username == "" {
		return nil
	}
	id, marker, err := s.config.Revocation(r.Context(), r.Realm, g.Username)
	switch {
	case errors.Is(err, identity.ErrNotFound) && !r.Settings.ProfileRequired:
		return nil
	case errors.Is(err, identity.ErrNotFound), err == nil && g.RevokedBy(id, marker):
		return errUserRevoked
	}
	return err
}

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
