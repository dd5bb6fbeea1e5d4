package admin

import (
	"encoding/json"

	"sojourn/actors/script"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// providerOperations returns the operations on a realm's external identity providers. The URL
// includes the provider's type, as in PingAM, but names are unique across types, so only PUT and
// POST use the type.
func (c Config) providerOperations() []api.Operation {
	const service = "services/SocialIdentityProviders"
	h := documentHandler{Config: c, kind: realm.KindIdentityProvider, render: renderProvider, parse: parseProvider}
	return []api.Operation{
		{Method: "GET", Path: service, Run: c.getProviderService},
		{Method: "POST", Path: service, Action: "nextdescendents", Run: h.listAll},
		{Method: "GET", Path: service + "/{type}/{id}", Run: h.get},
		{Method: "PUT", Path: service + "/{type}/{id}", Run: h.put},
		{Method: "POST", Path: service + "/{type}/{id}", Action: "check", Run: c.checkProvider},
		{Method: "POST", Path: service + "/{type}/{id}", Action: "startTrial", Run: c.ProviderTrials.start},
		{Method: "POST", Path: service + "/{type}/{id}", Action: "finishTrial", Run: c.ProviderTrials.finish},
		{Method: "DELETE", Path: service + "/{type}/{id}", Run: h.remove},
	}
}

// getProviderService responds with PingAM's SocialIdentityProviders service, which in Sojourn
// always exists and is enabled.
func (c Config) getProviderService(r *api.Request) error {
	return r.WriteOK(append(wire.AppendString(append(r.Buf[:0], `{"_id":"","enabled":true,"defaultRedirectURI":`...), c.DefaultRedirectURI()), '}'))
}

// renderProvider converts a stored identity provider to PingAM's JSON format.
func renderProvider(_ *api.Request, d realm.Document) (json.RawMessage, error) {
	rendered, err := realm.RedactProvider(d.Body)
	if err != nil {
		return nil, err
	}
	if transform, _ := wire.Member(rendered, "transform"); transform == "" || transform == realm.Unset { // the frodo tool expects every provider to name a transform script
		rendered = amjson.MergePatch(rendered, []byte(`{"transform":"`+script.DefaultProfileScriptID+`"}`))
	}
	return api.WithMeta(rendered, d.ID, d.Rev, nil)
}

// readTypedBody returns the document in the request, with the type from a URL that ends in {type}/{id}.
func readTypedBody(r *api.Request) ([]byte, error) {
	body, err := r.Body()
	if err != nil {
		return nil, err
	}
	fields, err := amjson.Object(body)
	if err != nil || fields == nil {
		return nil, api.ErrNotJSON
	}
	typ := r.Path[len(r.Path)-2]
	if fields["_type"], err = amjson.Marshal(api.ResourceType{ID: typ, Name: typ, Collection: true}); err != nil {
		return nil, err
	}
	return amjson.Marshal(fields)
}

// checkProvider reports whether this member can use the discovery document of the identity provider
// in the request. It stores nothing.
func (c Config) checkProvider(r *api.Request) error {
	body, err := readTypedBody(r)
	if err != nil {
		return err
	}
	p, err := realm.DecodeIdentityProvider(api.ResourceName(r), body)
	if err != nil {
		return err
	}
	result := wire.ProviderCheck{Status: wire.ProviderUsable}
	switch invalid, err := c.CheckProvider(r.Context(), p); {
	case invalid:
		result = wire.ProviderCheck{Status: wire.ProviderInvalid, Message: err.Error()}
	case err != nil:
		result = wire.ProviderCheck{Status: wire.ProviderUnreachable, Message: err.Error()}
	}
	if body, err = amjson.Marshal(result); err != nil {
		return err
	}
	return r.WriteOK(body)
}

// parseProvider returns the external identity provider in the request, with the type from the URL.
func parseProvider(r *api.Request, name string) (realm.Document, error) {
	body, err := readTypedBody(r)
	return realm.Document{Kind: realm.KindIdentityProvider, Realm: r.Realm, ID: name, Body: body}, err
}
