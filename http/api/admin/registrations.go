package admin

import (
	"encoding/json"
	"slices"

	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// registrationOperations returns the operations on the OAuth clients that registered themselves.
func (c Config) registrationOperations() []api.Operation {
	const path = "sojourn/registrations"
	h := documentHandler{Config: c, kind: realm.KindRegistration, render: renderRegistration}
	return []api.Operation{
		{Method: "GET", Path: path, Run: h.listRegistrations},
		{Method: "DELETE", Path: path + "/{id}", Run: h.remove},
	}
}

// listRegistrations responds with the registrations that have not expired.
func (h documentHandler) listRegistrations(r *api.Request) error {
	docs, err := h.documents.Documents(r.Context(), h.kind, r.Realm)
	if err != nil {
		return err
	}
	return h.writeList(r, slices.DeleteFunc(docs, func(d realm.Document) bool {
		reg, err := realm.DecodeRegistration(d)
		return err != nil || reg.HasExpired(r.Now)
	}))
}

func renderRegistration(_ *api.Request, d realm.Document) (json.RawMessage, error) {
	reg, err := realm.DecodeRegistration(d)
	if err != nil {
		return nil, err
	}
	return amjson.Marshal(wire.Registration{
		ID: reg.ID, Name: reg.Name, Public: reg.Secret == "", RedirectURIs: reg.RedirectURIs,
		Source: reg.Source, FirstUser: reg.FirstUser, Created: reg.Created, Expires: reg.Expires,
	})
}
