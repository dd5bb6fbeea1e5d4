package page

import (
	"net/url"
	"slices"

	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// paramProvider names an identity provider: to a journey that a link leads to, and in the form that removes it from an
// account.
const paramProvider = "provider"

// providers are the identity providers that an account is linked to, and the others.
func (p *Pages) providers(v *view, who wire.SessionInfo) (linked []row, others realm.IdentityProviders, ok bool) {
	others = slices.Clone(v.r.Settings.IdentityProviders)
	if len(others) == 0 {
		return nil, nil, true
	}
	var page struct {
		Result []wire.LinkedProvider `json:"result"`
	}
	ok = p.known(v, who, "/providers", url.Values{"_queryFilter": {"true"}}, &page)
	for _, one := range page.Result {
		linked = append(linked, row{What: one.Name, Do: step{Text: v.Say.Remove, Post: true, Fields: map[string]string{paramProvider: one.ID}}})
		others = slices.DeleteFunc(others, func(p *realm.IdentityProvider) bool { return p.Name == one.ID })
	}
	return linked, others, ok
}
