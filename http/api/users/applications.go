package users

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"sojourn/actors/node"
	"sojourn/cts/grant"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Grants lists and revokes the OAuth grants that users have given to clients.
type Grants interface {
	// CatchUp makes the next lists include the grants that other members have just stored.
	CatchUp(ctx context.Context) error
	// ListByUser returns a user's valid grants, newest first.
	ListByUser(ctx context.Context, r realm.Name, username string) ([]grant.Grant, error)
	// ListConsents returns a user's stored consents, which have the form of grants.
	ListConsents(ctx context.Context, r realm.Name, username string) ([]grant.Grant, error)
	// Revoke revokes grants and consents that all belong to one user. It returns once no member
	// accepts their tokens.
	Revoke(ctx context.Context, all ...grant.Grant) error
}

// application is an OAuth client as the API presents it, together with one user's grants to that
// client.
type application struct {
	wire.Application

	grants []grant.Grant
}

// authorizedApplications returns the OAuth clients that hold a valid grant or consent from the user
// in the request path, most recent first.
func (c Config) authorizedApplications(r *api.Request) ([]*application, error) {
	name, _, err := authorizeTargetUser(r, realm.Administrator)
	if err != nil {
		return nil, err
	}
	user, err := c.Service.Identity(r.Context(), r.Realm, name)
	if err != nil && !errors.Is(err, identity.ErrNotFound) {
		return nil, err
	}
	grants, err := c.listGrantsAndConsents(r, cmp.Or(user.Name, name))
	if err != nil {
		return nil, err
	}
	if user.Name != "" {
		grants = slices.DeleteFunc(grants, func(g grant.Grant) bool { return g.RevokedBy(user.StableID(), user.Revocation()) })
	}
	var apps []*application
	for _, g := range grants {
		title := g.Client // fall back to the client ID if the client is inactive or deleted
		switch client, err := c.Client(r.Context(), r.Realm, g.Client); {
		case errors.Is(err, realm.ErrNoClient):
		case err != nil:
			return nil, err
		case !g.IssuedTo(client):
			continue
		default:
			title = cmp.Or(node.Localize(client.Name, r.Locales(), ""), title)
		}
		idx := slices.IndexFunc(apps, func(a *application) bool { return a.ID == g.Client })
		if idx < 0 {
			idx, apps = len(apps), append(apps, &application{Application: wire.Application{ID: g.Client, Name: title, Scopes: map[string]string{}}})
		}
		a := apps[idx]
		a.grants, a.Given = append(a.grants, g), g.GrantedAt.Truncate(time.Second)
		for _, scope := range g.Scopes {
			a.Scopes[scope] = scopeDescription(r, scope)
		}
	}
	return apps, nil
}

// listGrantsAndConsents returns a user's grants and consents, newest first. It omits consents to
// clients that were removed or deactivated, which would otherwise be listed for a year.
func (c Config) listGrantsAndConsents(r *api.Request, username string) ([]grant.Grant, error) {
	all, err := c.Grants.ListByUser(r.Context(), r.Realm, username)
	if err != nil {
		return nil, err
	}
	consents, err := c.Grants.ListConsents(r.Context(), r.Realm, username)
	if err != nil {
		return nil, err
	}
	for _, consent := range consents {
		switch _, err := c.Client(r.Context(), r.Realm, consent.Client); {
		case err == nil:
			all = append(all, consent)
		case !errors.Is(err, realm.ErrNoClient):
			return nil, err
		}
	}
	slices.SortStableFunc(all, func(a, b grant.Grant) int { return b.GrantedAt.Compare(a.GrantedAt) })
	return all, nil
}

// scopeDescription returns the localized description of scope from the realm's OpenID provider
// settings, or scope itself if there is none.
func scopeDescription(r *api.Request, scope string) string {
	if r.Settings.Provider == nil {
		return scope
	}
	return cmp.Or(node.Localize(r.Settings.Provider.Scopes[scope], r.Locales(), ""), scope)
}

// toResource returns the application's JSON representation in the REST API, and its revision.
func (a *application) toResource() (body []byte, rev string, err error) {
	if body, err = amjson.Marshal(a.Application); err != nil {
		return nil, "", err
	}
	rev = wire.Rev(body)
	body, err = api.WithMeta(body, a.ID, rev, nil)
	return body, rev, err
}

// listApplications responds with the OAuth clients that the user has authorized.
func (c Config) listApplications(r *api.Request) error {
	apps, err := c.authorizedApplications(r)
	if err != nil {
		return err
	}
	bodies := make([][]byte, len(apps))
	for i, a := range apps {
		if bodies[i], _, err = a.toResource(); err != nil {
			return err
		}
	}
	return api.WriteList(r, bodies)
}

// revokeApplication revokes all grants and consents that the user has given to the OAuth client in
// the request path.
func (c Config) revokeApplication(r *api.Request) error {
	if err := c.Grants.CatchUp(r.Context()); err != nil {
		return err
	}
	apps, err := c.authorizedApplications(r)
	if err != nil {
		return err
	}
	idx := slices.IndexFunc(apps, func(a *application) bool { return a.ID == api.ResourceName(r) })
	if idx < 0 {
		return identity.ErrNotFound
	}
	if err := c.Grants.Revoke(r.Context(), apps[idx].grants...); err != nil {
		return err
	}
	body, rev, err := apps[idx].toResource()
	if err != nil {
		return err
	}
	return api.WriteResource(r, body, rev)
}
