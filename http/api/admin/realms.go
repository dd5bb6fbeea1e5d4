package admin

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"time"

	"sojourn/actors/callback"
	"sojourn/http/api"
	"sojourn/http/service/config"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// realmOperations returns the global-config operations that list, create, update, delete and
// restore realms.
func (c Config) realmOperations() []api.Operation {
	return []api.Operation{
		{Method: "GET", Path: "authentication/authenticationtrees", Run: getTreeDefaults},
		{Method: "GET", Path: "realms", Access: api.Reader, Run: c.listRealms},
		{Method: "POST", Path: "realms", Action: "create", Run: c.createRealm},
		{Method: "GET", Path: "realms/{id}", Run: c.getRealm},
		{Method: "PUT", Path: "realms/{id}", Run: c.putRealm},
		{Method: "GET", Path: "realms/{id}/contents", Run: c.getRealmContents},
		{Method: "DELETE", Path: "realms/{id}", Run: c.deleteRealm},
		{Method: "POST", Path: "sojourn/backup", Action: "restoreRealm", Run: api.WithRecentLogin(c.restoreRealm)},
	}
}

// getTreeDefaults responds with PingAM's global journey configuration, which is always empty in
// Sojourn.
func getTreeDefaults(r *api.Request) error {
	kind := api.ResourceType{ID: "EMPTY", Name: "Authentication Trees Configuration"}
	body, err := api.WithMeta(json.RawMessage("{}"), "", wire.Rev(nil), kind)
	if err != nil {
		return err
	}
	return api.WriteResource(r, body, wire.Rev(nil))
}

// realmBody is the JSON form of a realm in PingAM's API. ParentPath is nil for the top-level realm.
type realmBody struct {
	ParentPath *string  `json:"parentPath"`
	Active     *bool    `json:"active"`
	Name       string   `json:"name"`
	Aliases    []string `json:"aliases"`
}

// realmID returns PingAM's ID for a realm, which is its path in base64url.
func realmID(n realm.Name) string { return base64.RawURLEncoding.EncodeToString([]byte(n)) }

// realmFromURL decodes the realm ID in the path "realms/{id}" and returns the realm's canonical
// name. A malformed ID results in realm.ErrNoDocument.
func realmFromURL(r *api.Request) (realm.Name, error) {
	raw, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(r.Path[1], "="))
	if err != nil {
		return "", realm.ErrNoDocument
	}
	name, err := realm.Parse(string(raw))
	if err != nil || string(name) != string(raw) {
		return "", realm.ErrNoDocument
	}
	return r.CanonicalRealm(name)
}

// rootDocument returns a synthetic document for the top-level realm, which is not stored.
func rootDocument() realm.Document {
	body := json.RawMessage(`{"active":true,"aliases":[],"name":"/","parentPath":null}`)
	return realm.Document{Kind: realm.KindRealm, Realm: realm.Root, ID: string(realm.Root), Body: body, Rev: wire.Rev(body)}
}

// realmHandler returns a documentHandler that renders realm documents with PingAM's realm IDs.
func (c Config) realmHandler() documentHandler {
	return documentHandler{Config: c, kind: realm.KindRealm, render: func(_ *api.Request, d realm.Document) (json.RawMessage, error) {
		return api.WithMeta(d.Body, realmID(realm.Name(d.ID)), d.Rev, nil)
	}}
}

// findRealmDocument returns the document of the realm whose ID is in the URL.
func (c Config) findRealmDocument(r *api.Request) (realm.Document, error) {
	name, err := realmFromURL(r)
	switch {
	case err != nil:
		return realm.Document{}, err
	case name == realm.Root:
		return rootDocument(), nil
	}
	return c.documents.Document(r.Context(), realm.KindRealm, realm.Root, string(name))
}

func (c Config) getRealm(r *api.Request) error {
	d, err := c.findRealmDocument(r)
	return c.realmHandler().writeDocument(r, d, err)
}

// listRealms responds with the realms, including the top-level realm, that match the request's
// _queryFilter.
func (c Config) listRealms(r *api.Request) error {
	documents, err := c.documents.Documents(r.Context(), realm.KindRealm, realm.Root)
	if err != nil {
		return err
	}
	return c.realmHandler().writeList(r, append([]realm.Document{rootDocument()}, documents...))
}

// errInactive rejects a realm with "active": false, because Sojourn would not enforce that setting.
var errInactive = api.BadRequest("Realms cannot be deactivated: delete the realm, or disable its journeys")

// parseRealm validates the realm in the request body and returns the document to store.
func parseRealm(r *api.Request) (realm.Document, error) {
	raw, err := r.Body()
	if err != nil {
		return realm.Document{}, err
	}
	if err := wire.Members(raw, func(_, _ []byte) error { return nil }); err != nil {
		return realm.Document{}, err
	}
	var body realmBody
	if err := json.Unmarshal(raw, &body); err != nil {
		return realm.Document{}, api.ErrNotJSON
	}
	if body.Active != nil && !*body.Active {
		return realm.Document{}, errInactive
	}
	parent := realm.Root
	if body.ParentPath != nil {
		if parent, err = realm.Parse(*body.ParentPath); err != nil {
			return realm.Document{}, api.InvalidAttribute("parentPath", "")
		}
	}
	body.Name = string(realm.Name(body.Name).Key())
	name, err := realm.Parse(strings.TrimSuffix(string(parent), "/") + "/" + body.Name)
	if err != nil || body.Name == "" || strings.Contains(body.Name, "/") || name == realm.Root || len(name.Segments()) != len(parent.Segments())+1 {
		return realm.Document{}, api.InvalidAttribute("name", "")
	}
	return config.RealmDocument(name, body.Aliases), nil
}

// createRealm creates the realm in the request body, whose parent realm must exist.
func (c Config) createRealm(r *api.Request) error {
	d, err := parseRealm(r)
	if err != nil {
		return err
	}
	result, err := c.apply(r, func(c Config, tx *config.Tx) error {
		name := realm.Name(d.ID)
		if err := tx.Put(r.Context(), d, realm.Precondition{IfNoneMatch: true}); err != nil {
			return err
		}
		return cmp.Or(c.initializeRealm(r, tx, name), c.addDefaultJourney(r, tx, name), tx.AddBaseline(r.Context(), name))
	})
	if err != nil {
		return existsIfConflict(err)
	}
	return c.realmHandler().writeSaved(r, result.Document, true, realmID(realm.Name(d.ID)))
}

// initializeRealm gives a realm that tx creates its signing keys.
func (c Config) initializeRealm(r *api.Request, tx *config.Tx, name realm.Name) error {
	if err := c.checkNoOrphanedUsers(r, name); err != nil || c.InitialKeys == nil {
		return err
	}
	return tx.Write(r.Context(), c.InitialKeys(name)...)
}

// addDefaultJourney gives a new realm its default journey and sign-in methods, if the request asks for that.
func (c Config) addDefaultJourney(r *api.Request, tx *config.Tx, name realm.Name) error {
	if r.Query.Get(wire.ParamDefaultJourney) != "true" || c.DefaultJourney == nil {
		return nil
	}
	documents, err := c.DefaultJourney(name)
	for _, document := range documents {
		err = cmp.Or(err, tx.Write(r.Context(), realm.DocumentWrite{Document: document}))
	}
	return cmp.Or(err, c.addInitialSignIn(r.Context(), tx, name))
}

// putRealm updates the aliases of an existing realm. A realm cannot be renamed.
func (c Config) putRealm(r *api.Request) error {
	result, err := c.apply(r, func(c Config, tx *config.Tx) error { return c.updateRealm(r, tx) })
	return c.realmHandler().writeDocument(r, result.Document, err)
}

func (c Config) updateRealm(r *api.Request, tx *config.Tx) error {
	old, err := c.findRealmDocument(r)
	if err != nil {
		return err
	}
	if old.ID == string(realm.Root) {
		return api.Error{Status: http.StatusForbidden, Message: "The top-level realm cannot be changed"}
	}
	d, err := parseRealm(r)
	if err != nil {
		return err
	}
	if realm.Name(d.ID).Key() != realm.Name(old.ID).Key() {
		return api.InvalidAttribute("name", "a realm cannot be renamed; create a new realm instead")
	}
	d.ID = old.ID
	p, err := api.ParsePrecondition(r)
	if err != nil {
		return err
	}
	return tx.Put(r.Context(), d, p)
}

// deleteRealm deletes a realm and all its contents, so that a new realm with the same name starts
// empty. It returns 409 if the realm has subrealms.
func (c Config) deleteRealm(r *api.Request) error {
	p, err := api.ParsePrecondition(r)
	if err != nil {
		return err
	}
	d, err := c.findRealmToDelete(r)
	if err != nil {
		return err
	}
	if d.ID == string(realm.Root) {
		return api.Error{Status: http.StatusForbidden, Message: "The top-level realm cannot be deleted"}
	}
	if !api.MatchesRevision(p, d.Rev) && realm.StateOf(d) != realm.Deleting {
		return realm.ErrConflict
	}
	subrealms, err := c.listSubrealms(r, realm.Name(d.ID))
	if err != nil {
		return err
	}
	if len(subrealms) > 0 {
		return api.Error{Status: http.StatusConflict, Message: "The realm has subrealms: delete them first"}
	}
	if err := c.Service.Writable(realm.KindRealm); err != nil {
		return err
	}
	if err := c.deleteAndWait(r, d); err != nil {
		return err
	}
	return c.realmHandler().writeDocument(r, d, nil)
}

// deleteAndWait deletes the realm that d declares. If that takes longer than the request may, it asks
// the client to repeat the request.
func (c Config) deleteAndWait(r *api.Request, d realm.Document) error {
	err := c.Realms.Delete(r.AuditContext(r.Context()), d)
	if !errors.Is(err, ErrStillDeleting) {
		return err
	}
	apiErr, _ := r.ToAPIError(&unavailable.Error{Reason: "the realm " + d.ID + " is still being deleted: repeat the request to wait for the end", RetryAfter: time.Second})
	apiErr.Detail = []callback.Entry{{Name: wire.DetailState, Value: string(realm.Deleting)}}
	return apiErr
}
