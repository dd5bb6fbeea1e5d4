package users

import (
	"slices"

	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// listProviders tells at which of the realm's identity providers a user may sign in.
func (c Config) listProviders(r *api.Request) error {
	name, _, err := subject(r, realm.Reader)
	if err != nil {
		return err
	}
	who, err := c.Store.Identity(r.Context(), r.Realm, name)
	if err != nil {
		return err
	}
	var bodies [][]byte
	all, links := r.Settings.IdentityProviders, who.Links()
	for _, p := range all {
		if slices.ContainsFunc(links, func(link string) bool { return all.FindByLink(link) == p }) {
			body, err := amjson.Marshal(wire.LinkedProvider{ID: p.Name, Name: p.DisplayName()})
			if err != nil {
				return err
			}
			bodies = append(bodies, body)
		}
	}
	return api.WriteList(r, bodies)
}

// unlinkProvider has nobody at a provider be a user any more.
func (c Config) unlinkProvider(r *api.Request) error {
	if err := c.requireStrongestLogin(r, realm.Support); err != nil {
		return err
	}
	var gone *realm.IdentityProvider
	err := c.edit(r, realm.Support, func(who identity.Identity) (map[string][]string, error) {
		changed := map[string][]string{}
		for attribute, links := range who.Attributes {
			for _, link := range links {
				if p := r.Settings.IdentityProviders.FindByLink(link); identity.IsLinkAttribute(attribute) && p != nil && p.Name == api.ResourceName(r) {
					gone = p
					changed[attribute] = slices.DeleteFunc(slices.Clone(links), func(one string) bool { return r.Settings.IdentityProviders.FindByLink(one) == p })
				}
			}
		}
		if len(changed) == 0 {
			return nil, identity.ErrNotFound
		}
		return changed, nil
	})
	if err != nil {
		return err
	}
	body, err := amjson.Marshal(wire.LinkedProvider{ID: gone.Name, Name: gone.DisplayName()})
	if err != nil {
		return err
	}
	return r.WriteOK(body)
}
