package admin

import (
	"encoding/json"
	"slices"

	"sojourn/actors/script"
	"sojourn/actors/tree"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// providers are the identity providers of a realm. AM keeps them by their types; a name is one provider's
// alone, here as there, so only a write needs the type.
func (c Config) providers() []api.Operation {
	const service = "services/SocialIdentityProviders"
	k := documents{Config: c, kind: realm.KindIdentityProvider, show: showProvider}
	return []api.Operation{
		{Method: "GET", Path: service, Run: c.providerService},
		{Method: "POST", Path: service, Action: "nextdescendents", Run: k.allProviders},
		{Method: "GET", Path: service + "/{type}/{id}", Run: k.get},
		{Method: "PUT", Path: service + "/{type}/{id}", Run: k.putProvider},
		{Method: "DELETE", Path: service + "/{type}/{id}", Run: k.remove},
	}
}

// providerService is always there.
func (c Config) providerService(r *api.Request) error {
	return r.Answer(append(wire.AppendString(append(r.Buf[:0], `{"_id":"","enabled":true,"defaultRedirectURI":`...), c.ReturnTo), '}'))
}

func showProvider(_ *api.Request, d realm.Document) (json.RawMessage, error) {
	shown, err := realm.RedactProvider(d.Body)
	if err != nil {
		return nil, err
	}
	if named, _ := wire.Member(shown, "transform"); named == "" || named == realm.Unset { // frodo reads one, whatever it is
		shown = merged(shown, []byte(`{"transform":"`+script.DefaultProfileScriptID+`"}`))
	}
	return api.WithMeta(shown, d.ID, d.Rev, nil)
}

func (k documents) allProviders(r *api.Request) error {
	all, err := k.Documents.Documents(r.Context(), k.kind, r.Realm)
	bodies := make([][]byte, len(all))
	for i := 0; err == nil && i < len(all); i++ {
		bodies[i], err = showProvider(r, all[i])
	}
	if err != nil {
		return err
	}
	return api.AnswerResults(r, bodies)
}

func (k documents) putProvider(r *api.Request) error {
	body, err := r.Body()
	if err != nil {
		return err
	}
	members, err := amjson.Object(body)
	if err != nil || members == nil {
		return api.ErrNotJSON
	}
	typ := r.Path[len(r.Path)-2]
	if members["_type"], err = amjson.Marshal(api.ResourceType{ID: typ, Name: typ, Collection: true}); err != nil {
		return err
	}
	if body, err = amjson.Marshal(members); err != nil {
		return err
	}
	d := realm.Document{Kind: k.kind, Realm: r.Realm, ID: api.ResourceName(r)}
	d, made, err := k.amend(r, d, func(now json.RawMessage) (json.RawMessage, error) {
		return realm.PrepareProviderForStorage(d.ID, body, now)
	})
	if err != nil {
		return err
	}
	return k.written(r, d, made, "")
}

// newProviders are those that came with a journey and that the realm lacks. Its own stay as they are: a journey
// that comes from a rehearsal must not send everybody there.
func (c Config) newProviders(r *api.Request, j tree.Journey) ([]realm.Document, error) {
	if len(j.Providers) == 0 {
		return nil, nil
	}
	has, err := c.Documents.Documents(r.Context(), realm.KindIdentityProvider, r.Realm)
	return slices.DeleteFunc(j.ProviderDocuments(r.Realm), func(d realm.Document) bool {
		return slices.ContainsFunc(has, func(own realm.Document) bool { return own.ID == d.ID })
	}), err
}
