package admin

import (
	"encoding/json"
	"strconv"
	"time"

	"sojourn/http/api"
	"sojourn/http/service/config"
	"sojourn/http/wire"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// clientOperations returns the operations on OAuth clients. Like PingAM, they return a single
// client in a different JSON format than the clients in a list, and accept both formats.
func (c Config) clientOperations() []api.Operation {
	const path = "agents/OAuth2Client"
	single := documentHandler{Config: c, kind: realm.KindClient, render: clientRenderer(true), parse: parseClient}
	list := documentHandler{Config: c, kind: realm.KindClient, render: clientRenderer(false)}
	return []api.Operation{
		{Method: "GET", Path: path, Run: list.list},
		{Method: "POST", Path: path, Action: "create", Run: single.create},
		{Method: "GET", Path: path + "/{id}", Run: single.get},
		{Method: "PUT", Path: path + "/{id}", Run: single.put},
		{Method: "PATCH", Path: path + "/{id}", Run: single.patchClient},
		{Method: "DELETE", Path: path + "/{id}", Run: single.remove},
		{Method: "GET", Path: "sojourn/client-status", Run: c.listClientStatuses},
	}
}

// clientRenderer returns a function that converts a stored OAuth client to PingAM's JSON format.
// wrapped selects the format for a single client instead of the format for lists.
func clientRenderer(wrapped bool) func(*api.Request, realm.Document) (json.RawMessage, error) {
	return func(r *api.Request, d realm.Document) (rendered json.RawMessage, err error) {
		if !wrapped && r.Query.Get("omitDefaults") == "true" {
			rendered, err = settings.RenderClientWithoutDefaults(d.Body)
		} else {
			rendered, err = settings.RenderClient(d.ID, d.Body, wrapped)
		}
		if err != nil {
			return nil, err
		}
		return api.WithMeta(rendered, d.ID, d.Rev, api.ResourceType{ID: "OAuth2Client", Name: "OAuth2 Clients", Collection: true})
	}
}

// parseClient returns the OAuth client in the request body. If id is empty, the body's _id is used.
func parseClient(r *api.Request, id string) (realm.Document, error) {
	body, err := r.Body()
	if err == nil && id == "" {
		id, err = wire.Member(body, "_id")
	}
	return realm.Document{Kind: realm.KindClient, Realm: r.Realm, ID: id, Body: body}, err
}

// patchClient applies a JSON merge patch (RFC 7396) to an OAuth client. If the patch changes the
// secret, the parameter oldSecretFor=SECONDS keeps the old secret valid for that long.
func (h documentHandler) patchClient(r *api.Request) error {
	var oldSecretExpiry time.Time
	if value, found := r.Query.Lookup("oldSecretFor"); found {
		seconds, err := strconv.ParseUint(value, 10, 31)
		if err != nil {
			return api.BadRequest("The oldSecretFor parameter must be a number of seconds")
		}
		oldSecretExpiry = r.Now.Add(time.Duration(seconds) * time.Second) //nolint:gosec // seconds has at most 31 bits, so it cannot overflow
	}
	h.prepare = func(_ Config, _ *api.Request, d config.Draft) (json.RawMessage, error) {
		if d.Stored == nil {
			return nil, realm.ErrNoDocument
		}
		d.Body = amjson.MergePatch(d.Stored, d.Body)
		return config.PrepareClient(d, oldSecretExpiry)
	}
	return h.put(r)
}
