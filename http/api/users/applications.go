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

// Grants are what users have let applications have.
type Grants interface {
	// Of lists what a user has given and is still good, the latest first.
	ListByUser(ctx context.Context, r realm.Name, username string) ([]grant.Grant, error)
	// End takes some of one user's back. It returns when no member calls a token of them good.
	Revoke(ctx context.Context, all ...grant.Grant) error
}

// application is what the API tells of a client, and the grants by which it has what it has.
type application struct {
	wire.Application

	grants []grant.Grant
}

// applications are those that a user lets have something, the latest first.
func (c Config) applications(r *api.Request) ([]*application, error) {
	name, _, err := subject(r, realm.Administrator)
	if err != nil {
		return nil, err
	}
	given, err := c.Grants.ListByUser(r.Context(), r.Realm, name)
	if err != nil {
		return nil, err
	}
	who, err := c.Store.Identity(r.Context(), r.Realm, name)
	if err != nil && !errors.Is(err, identity.ErrNotFound) {
		return nil, err
	}
	if err == nil {
		given = slices.DeleteFunc(given, func(g grant.Grant) bool { return g.RevokedBy(who.StableID(), who.Revocation()) })
	}
	var all []*application
	for _, g := range given {
		title := g.Client // also of a client that is inactive or gone
		switch client, err := c.Client(r.Context(), r.Realm, g.Client); {
		case errors.Is(err, realm.ErrNoClient):
		case err != nil:
			return nil, err
		case !g.IssuedTo(client):
			continue
		default:
			title = cmp.Or(node.Localize(client.Name, r.Locales(), ""), title)
		}
		at := slices.IndexFunc(all, func(a *application) bool { return a.ID == g.Client })
		if at < 0 {
			at, all = len(all), append(all, &application{Application: wire.Application{ID: g.Client, Name: title, Scopes: map[string]string{}}})
		}
		a := all[at]
		a.grants, a.Given = append(a.grants, g), g.GrantedAt.Truncate(time.Second)
		for _, scope := range g.Scopes {
			a.Scopes[scope] = described(r, scope)
		}
	}
	return all, nil
}

// described is what a scope means by the realm's provider, or its name.
func described(r *api.Request, scope string) string {
	if r.Settings.Provider == nil {
		return scope
	}
	return cmp.Or(node.Localize(r.Settings.Provider.Scopes[scope], r.Locales(), ""), scope)
}

// show is an application as a resource.
func (a *application) show() (body []byte, rev string, err error) {
	if body, err = amjson.Marshal(a.Application); err != nil {
		return nil, "", err
	}
	rev = wire.Rev(body)
	body, err = api.WithMeta(body, a.ID, rev, nil)
	return body, rev, err
}

func (c Config) listApplications(r *api.Request) error {
	all, err := c.applications(r)
	if err != nil {
		return err
	}
	bodies := make([][]byte, len(all))
	for i, a := range all {
		if bodies[i], _, err = a.show(); err != nil {
			return err
		}
	}
	return api.WriteList(r, bodies)
}

// endApplication takes back all that a user has let an application have.
func (c Config) endApplication(r *api.Request) error {
	all, err := c.applications(r)
	if err != nil {
		return err
	}
	at := slices.IndexFunc(all, func(a *application) bool { return a.ID == api.ResourceName(r) })
	if at < 0 {
		return identity.ErrNotFound
	}
	if err := c.Grants.Revoke(r.Context(), all[at].grants...); err != nil {
		return err
	}
	body, rev, err := all[at].show()
	if err != nil {
		return err
	}
	return api.WriteResource(r, body, rev)
}
