package users

import (
	"slices"

	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// listProviders responds with the realm's identity providers to which the user's account is linked.
func (c Config) listProviders(r *api.Request) error {
	name, _, err := authorizeTargetUser(r, realm.Reader)
	if err != nil {
		return err
	}
	user, err := c.Service.Identity(r.Context(), r.Realm, name)
	if err != nil {
		return err
	}
	var bodies [][]byte
	providers, links := r.Settings.IdentityProviders, user.Links()
	for _, p := range providers {
		if slices.ContainsFunc(links, func(link string) bool { return providers.FindByLink(link) == p }) {
			body, err := amjson.Marshal(wire.LinkedProvider{ID: p.Name, Name: p.DisplayName()})
			if err != nil {
				return err
			}
			bodies = append(bodies, body)
		}
	}
	return api.WriteList(r, bodies)
}

// unlinkProvider removes all links between the user and the identity provider in the request path.
func (c Config) unlinkProvider(r *api.Request) error {
	if err := c.requireStrongestLogin(r, realm.Support); err != nil {
		return err
	}
	var unlinked *realm.IdentityProvider
	err := c.editAttributes(r, realm.Support, func(user identity.Identity) (map[string][]string, error) {
		changed := map[string][]string{}
		for attribute, links := range user.Attributes {
			for _, link := range links {
				if p := r.Settings.IdentityProviders.FindByLink(link); identity.IsLinkAttribute(attribute) && p != nil && p.Name == api.ResourceName(r) {
					unlinked = p
					changed[attribute] = slices.DeleteFunc(slices.Clone(links), func(other string) bool { return r.Settings.IdentityProviders.FindByLink(other) == p })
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
	body, err := amjson.Marshal(wire.LinkedProvider{ID: unlinked.Name, Name: unlinked.DisplayName()})
	if err != nil {
		return err
	}
	return r.WriteOK(body)
}
