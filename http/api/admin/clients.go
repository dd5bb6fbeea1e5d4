package admin

import (
	"crypto/rand"
	"encoding/json"
	"strconv"
	"time"

	"github.com/google/uuid"

	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// clients are the applications that get tokens. AM shows a single one in another shape than those
// of a list, and takes both.
func (c Config) clients() []api.Operation {
	const path = "agents/OAuth2Client"
	one, all := documents{Config: c, kind: realm.KindClient, show: showClient(true)}, documents{Config: c, kind: realm.KindClient, show: showClient(false)}
	return []api.Operation{
		{Method: "GET", Path: path, Run: all.list},
		{Method: "POST", Path: path, Action: "create", Run: one.createClient},
		{Method: "GET", Path: path + "/{id}", Run: one.get},
		{Method: "PUT", Path: path + "/{id}", Run: one.putClient},
		{Method: "PATCH", Path: path + "/{id}", Run: one.changeClient},
		{Method: "DELETE", Path: path + "/{id}", Run: one.remove},
	}
}

func showClient(wrapped bool) func(*api.Request, realm.Document) (json.RawMessage, error) {
	return func(_ *api.Request, d realm.Document) (json.RawMessage, error) {
		shown, err := settings.RenderClient(d.ID, d.Body, wrapped)
		if err != nil {
			return nil, err
		}
		return api.WithMeta(shown, d.ID, d.Rev, api.ResourceType{ID: "OAuth2Client", Name: "OAuth2 Clients", Collection: true})
	}
}

func (k documents) putClient(r *api.Request) error {
	body, err := r.Body()
	if err != nil {
		return err
	}
	d := clientOf(r, api.ResourceName(r))
	d, made, err := k.amend(r, d, func(now json.RawMessage) (json.RawMessage, error) {
		return k.storedClient(r, d.ID, body, settings.ClientWrite{Previous: now})
	})
	if err != nil {
		return err
	}
	return k.written(r, d, made, "")
}

// changeClient lays a merge patch (RFC 7396) over a client. With oldSecretFor=SECONDS the secret
// that it replaces is taken for so long beside the new one.
func (k documents) changeClient(r *api.Request) error {
	patch, err := r.Body()
	if err != nil {
		return err
	}
	var w settings.ClientWrite
	if text, given := r.Query.Find("oldSecretFor"); given {
		seconds, err := strconv.ParseUint(text, 10, 31)
		if err != nil {
			return api.BadRequest("The oldSecretFor parameter must be a number of seconds")
		}
		w.OldSecretExpiry = r.Now.Add(time.Duration(seconds) * time.Second) //nolint:gosec // of 31 bits
	}
	d := clientOf(r, api.ResourceName(r))
	d, _, err = k.amend(r, d, func(now json.RawMessage) (json.RawMessage, error) {
		if now == nil {
			return nil, realm.ErrNoDocument
		}
		w.Previous = now
		return k.storedClient(r, d.ID, merged(now, patch), w)
	})
	return k.shown(r, d, err)
}

func (k documents) createClient(r *api.Request) error {
	body, err := r.Body()
	if err != nil {
		return err
	}
	id, err := wire.Member(body, "_id")
	if err != nil {
		return err
	}
	d := clientOf(r, id)
	if d.Body, err = k.storedClient(r, id, body, settings.ClientWrite{}); err != nil {
		return err
	}
	if d, err = k.made(r, d); err != nil {
		return err
	}
	return k.written(r, d, true, id)
}

func clientOf(r *api.Request, id string) realm.Document {
	return realm.Document{Kind: realm.KindClient, Realm: r.Realm, ID: id}
}

// storedClient returns the document to store for a request's body.
func (c Config) storedClient(r *api.Request, id string, body json.RawMessage, w settings.ClientWrite) (json.RawMessage, error) {
	_, _ = rand.Read(w.Salt[:]) // it never fails
	w.NewID, w.Now = uuid.New(), r.Now
	stored, err := settings.PrepareClientForStorage(id, body, w)
	if err == nil && requiresMFA(stored) && !requiresMFA(w.Previous) {
		err = c.requireUpgrade("MFA for a client")
	}
	return stored, err
}

func requiresMFA(stored json.RawMessage) bool {
	c, _ := settings.DecodeStoredClient("", stored) // invalid attributes count as absent
	return c.RequireMFA
}
