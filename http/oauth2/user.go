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
	// id is the stable ID. It is empty for an LDAP user whose ID is not visible.
	id string
}

// missingID logs that a user's ID is not visible, and returns an error for status 503. Any other subject
// could differ from the user's usual one.
func missingID(r *api.Request, name string) error {
	r.Logger().LogAttrs(r.Context(), r.WarnLevel(),
		"cannot issue tokens without the user's ID: let the LDAP service account read entryUUID or objectGUID, and upgrade all members to release 0.4.0",
		slog.String("user", name))
	return fmt.Errorf("%w: the user's ID is not visible", identity.ErrUnavailable)
}

// findUser returns the account with a name, or grant.ErrToken if it is missing or inactive.
func (s *Server) findUser(r *api.Request, name string) (user, error) {
	who, err := s.config.User(r.Context(), r.Realm, name)
	switch {
	case errors.Is(err, identity.ErrNotFound) && !r.Settings.ProfileRequired:
		// A user without a profile has only a name. The ID must differ from that of any account.
		id := uuid.NewSHA1(uuid.NameSpaceURL, []byte("sojourn:no-profile:"+string(r.Realm.Key())+"\x00"+identity.Key(name)))
		return user{identity.Identity{Realm: r.Realm, Name: name}, id.String()}, nil
	case errors.Is(err, identity.ErrNotFound), err == nil && who.Status == identity.Inactive:
		return user{}, grant.ErrInvalidToken
	case err != nil:
		return user{}, err
	case who.StableID() == "" && r.Settings.Provider.StableSubject:
		return user{}, missingID(r, name)
	}
	return user{who, who.StableID()}, nil
}

// userOf returns the account that a grant was issued for, or grant.ErrToken if that account is gone or
// has revoked the grant.
func (s *Server) userOf(r *api.Request, g grant.Grant) (user, error) {
	u, err := s.findUser(r, g.Username)
	switch {
	case err != nil:
		return u, err
	case u.revokes(g):
		return u, grant.ErrInvalidToken
	case g.UserID != "" && u.id == "":
		return u, missingID(r, g.Username)
	}
	return u, nil
}

// revokes reports whether a grant for the user's name is from an earlier account, or predates this
// account's revocation marker.
func (u user) revokes(g grant.Grant) bool {
	return g.RevokedBy(u.id, u.Revocation()) || g.UserID == "" && !u.MatchesAccountRef("", g.GrantedAt)
}

// checkRevocation returns grant.ErrToken if the account has revoked a grant. Unlike userOf, it sends no
// request to an LDAP directory, so it does not notice changes that were made there.
func (s *Server) checkRevocation(r *api.Request, g grant.Grant) error {
	if g.Username == "" {
		return nil
	}
	id, marker, err := s.config.Revocation(r.Context(), r.Realm, g.Username)
	switch {
	case errors.Is(err, identity.ErrNotFound) && !r.Settings.ProfileRequired:
		return nil
	case errors.Is(err, identity.ErrNotFound), err == nil && g.RevokedBy(id, marker):
		return grant.ErrInvalidToken
	}
	return err
}

// bind returns the binding of a grant to a client and to the present state of an account.
func bind(c *realm.Client, u user, methods account.Methods) grant.Binding {
	return grant.Binding{
		ClientID: c.StableID, ClientCreated: c.Created,
		UserID: u.id, RevocationMarker: u.Revocation().Logins, Methods: methods.WithoutTimes().String(),
	}
}

// subject returns the sub claim for the user with this name and stable ID.
func subject(p *realm.Provider, name, id string) string {
	if p.StableSubject {
		return id
	}
	return name
}
