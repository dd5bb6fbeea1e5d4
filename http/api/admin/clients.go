package admin

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	"github.com/google/uuid"

	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// clientOperations returns the operations on OAuth clients. Like PingAM, they return a single
// client in a different JSON format than the clients in a list, and accept both formats.
func (c Config) clientOperations() []api.Operation {
	const path = "agents/OAuth2Client"
	single, list := documentHandler{Config: c, kind: realm.KindClient, render: clientRenderer(true)}, documentHandler{Config: c, kind: realm.KindClient, render: clientRenderer(false)}
	return []api.Operation{
		{Method: "GET", Path: path, Run: list.list},
		{Method: "POST", Path: path, Action: "create", Run: api.WithRecentLogin(single.createClient)},
		{Method: "GET", Path: path + "/{id}", Run: single.get},
		{Method: "PUT", Path: path + "/{id}", Run: api.WithRecentLogin(single.putClient)},
		{Method: "PATCH", Path: path + "/{id}", Run: api.WithRecentLogin(single.patchClient)},
		{Method: "DELETE", Path: path + "/{id}", Run: single.remove},
		{Method: "GET", Path: "sojourn/client-status", Run: c.listClientStatuses},
	}
}

// clientRenderer returns a function that converts a stored OAuth client to PingAM's JSON format.
// wrapped selects the format for a single client instead of the format for lists.
func clientRenderer(wrapped bool) func(*api.Request, realm.Document) (json.RawMessage, error) {
	return func(_ *api.Request, d realm.Document) (json.RawMessage, error) {
		rendered, err := settings.RenderClient(d.ID, d.Body, wrapped)
		if err != nil {
			return nil, err
		}
		return api.WithMeta(rendered, d.ID, d.Rev, api.ResourceType{ID: "OAuth2Client", Name: "OAuth2 Clients", Collection: true})
	}
}

// putClient creates or replaces the OAuth client that the URL names, and responds with the stored
// client.
func (h documentHandler) putClient(r *api.Request) error {
	body, err := r.Body()
	if err != nil {
		return err
	}
	d := newClientDocument(r, api.ResourceName(r))
	d, created, err := h.updateDocument(r, d, func(current json.RawMessage) (json.RawMessage, error) {
		return buildClientBody(r, d.ID, body, settings.ClientWrite{Previous: current})
	})
	if err != nil {
		return err
	}
	return h.writeSaved(r, d, created, "")
}

// patchClient applies a JSON merge patch (RFC 7396) to an OAuth client. If the patch changes the
// secret, the parameter oldSecretFor=SECONDS keeps the old secret valid for that long.
func (h documentHandler) patchClient(r *api.Request) error {
	patch, err := r.Body()
	if err != nil {
		return err
	}
	var w settings.ClientWrite
	if value, found := r.Query.Lookup("oldSecretFor"); found {
		seconds, err := strconv.ParseUint(value, 10, 31)
		if err != nil {
			return api.BadRequest("The oldSecretFor parameter must be a number of seconds")
		}
		w.OldSecretExpiry = r.Now.Add(time.Duration(seconds) * time.Second) //nolint:gosec // seconds has at most 31 bits, so it cannot overflow
	}
	d := newClientDocument(r, api.ResourceName(r))
	d, _, err = h.updateDocument(r, d, func(current json.RawMessage) (json.RawMessage, error) {
		if current == nil {
			return nil, realm.ErrNoDocument
		}
		w.Previous = current
		return buildClientBody(r, d.ID, applyMergePatch(current, patch), w)
	})
	return h.writeDocument(r, d, err)
}

// createClient creates the OAuth client in the request body, under the body's _id. It returns 409
// if that ID is in use.
func (h documentHandler) createClient(r *api.Request) error {
	body, err := r.Body()
	if err != nil {
		return err
	}
	id, err := wire.Member(body, "_id")
	if err != nil {
		return err
	}
	d := newClientDocument(r, id)
	if d.Body, err = buildClientBody(r, id, body, settings.ClientWrite{}); err != nil {
		return err
	}
	if d, err = h.createDocument(r, d); err != nil {
		return err
	}
	return h.writeSaved(r, d, true, id)
}

func newClientDocument(r *api.Request, id string) realm.Document {
	return realm.Document{Kind: realm.KindClient, Realm: r.Realm, ID: id}
}

// buildClientBody validates the OAuth client in a request body and returns the JSON to store.
func buildClientBody(r *api.Request, id string, body json.RawMessage, w settings.ClientWrite) (json.RawMessage, error) {
	_, _ = rand.Read(w.Salt[:]) // crypto/rand.Read never fails
	w.NewID, w.Now = uuid.New(), r.Now
	stored, err := settings.PrepareClientForStorage(id, body, w)
	if found := settings.IneffectiveInClient(stored); err == nil && len(found) > 0 {
		r.Logger().Warn("an OAuth client is saved with settings that have no effect", "application", id, "settings", fmt.Sprint(found))
	}
	return stored, err
}
