package admin

import (
	"encoding/json"

	"sojourn/actors/tree"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

func (c Config) treeHandler() documentHandler {
	return documentHandler{Config: c, kind: realm.KindTree, allowCreate: true, render: renderTree, parse: parseTree}
}

// renderTree converts a stored journey definition to PingAM's JSON format.
func renderTree(_ *api.Request, d realm.Document) (json.RawMessage, error) {
	t, err := tree.DecodeTree(d.ID, d.Body)
	if err != nil {
		return nil, err
	}
	raw, err := t.Encode()
	if err != nil {
		return nil, err
	}
	return api.WithMeta(raw, d.ID, d.Rev, nil)
}

// parseTree validates the journey definition in the request body and returns the document to store.
// If name is empty, the body's _id is used.
func parseTree(r *api.Request, name string) (realm.Document, error) {
	body, err := r.Body()
	if err != nil {
		return realm.Document{}, err
	}
	if name == "" {
		if name, err = wire.Member(body, "_id"); err != nil {
			return realm.Document{}, err
		}
		if name == "" {
			return realm.Document{}, api.BadRequest("The _id of the new tree is missing")
		}
	}
	if _, err := tree.DecodeTreeStrict(name, body); err != nil {
		return realm.Document{}, definitionError(err)
	}
	return realm.Document{Kind: realm.KindTree, Realm: r.Realm, ID: name, Body: body}, nil
}
