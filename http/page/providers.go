package page

import (
	"net/url"
	"slices"

	"sojourn/actors/node"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// paramProvider is the parameter that names an identity provider, both in links to a journey and in
// the form that unlinks the provider from an account.
const paramProvider = "provider"

// linkedProviderRows returns the account page's rows for the user's linked identity providers, and
// the realm's providers that are not linked. If ok is false, an error page or a redirect has
// already been written.
func (p *Pages) linkedProviderRows(v *view, user wire.SessionInfo) (linked []row, unlinked realm.IdentityProviders, ok bool) {
	unlinked = slices.Clone(v.r.Settings.IdentityProviders)
	if len(unlinked) == 0 {
		return nil, nil, true
	}
	var page struct {
		Result []wire.LinkedProvider `json:"result"`
	}
	ok = p.getUserResource(v, user, "/providers", url.Values{"_queryFilter": {"true"}}, &page)
	for _, provider := range page.Result {
		linked = append(linked, row{Label: provider.Name, Action: action{Text: v.Locale.Remove, Post: true, Destructive: true, Fields: map[string]string{paramProvider: provider.ID}}})
		unlinked = slices.DeleteFunc(unlinked, func(p *realm.IdentityProvider) bool { return p.Name == provider.ID })
	}
	return linked, unlinked, ok
}

// providerSignUpLinks returns the link that creates an account with the identity provider that the
// user has just used, if that login failed because no account is linked and the realm allows it.
func (p *Pages) providerSignUpLinks(v *view) []action {
	if v.failureReason != node.NotLinked || v.currentJourney() == journeyProviderSignUp {
		return nil
	}
	v.links = p.TreeLinks(v.r.Context(), v.r.Realm)
	return slices.DeleteFunc(v.loginLinks().providerSignUps, func(a action) bool { return queryParam(a.URL, paramProvider) != v.r.Query.Get(paramProvider) })
}
