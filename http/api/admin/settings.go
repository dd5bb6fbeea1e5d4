package admin

import (
	"encoding/json"
	"errors"
	"reflect"
	"slices"

	"sojourn/http/api"
	"sojourn/http/service/config"
	"sojourn/http/wire"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// settingsType returns PingAM's _type object for a settings document, or nil if the document has
// none.
func settingsType(id string) any {
	switch id {
	case realm.DocumentSession:
		return api.ResourceType{ID: "session", Name: "Session"}
	case realm.DocumentProperties:
		return api.ResourceType{ID: "amSessionPropertyWhitelist", Name: "Session Property Whitelist Service"}
	case realm.DocumentValidation:
		return api.ResourceType{ID: "validation", Name: "Validation Service"}
	case realm.DocumentPlatform:
		return api.ResourceType{ID: "platform", Name: "Platform"}
	case realm.DocumentREST:
		return api.ResourceType{ID: "rest", Name: "REST APIs"}
	case realm.DocumentProvider:
		return api.ResourceType{ID: "oauth-oidc", Name: "OAuth2 Provider"}
	case realm.DocumentSojourn:
		return api.ResourceType{ID: "sojourn", Name: "Sojourn"}
	case realm.DocumentServerSession, realm.DocumentServerSecurity, realm.DocumentServerAdvanced:
		return nil // PingAM returns no _type for server properties
	}
	return api.ResourceType{ID: "EMPTY", Name: "Core"}
}

func isService(id string) bool {
	return settings.DocumentPath(id) == "services/"+id
}

// settingsOperations returns the operations on a realm's settings documents, or on the global
// settings documents if global is set.
func (c Config) settingsOperations(global bool) []api.Operation {
	documents := settings.RealmDocumentIDs()
	if global {
		documents = settings.GlobalDocumentIDs()
	}
	operations := []api.Operation{
		{Method: "POST", Path: "services", Action: "nextdescendents", Run: func(r *api.Request) error { return c.listServices(r, documents, global) }},
	}
	for _, id := range documents {
		h := settingsHandler{c, id, global}
		operations = append(operations,
			api.Operation{Method: "GET", Path: settings.DocumentPath(id), Run: h.get},
			api.Operation{Method: "PUT", Path: settings.DocumentPath(id), Run: h.put},
			api.Operation{Method: "PATCH", Path: settings.DocumentPath(id), Run: h.patch},
			api.Operation{Method: "DELETE", Path: settings.DocumentPath(id), Run: h.reset})
		if isService(id) {
			operations = append(operations, api.Operation{Method: "POST", Path: settings.DocumentPath(id), Action: "nextdescendents", Run: listNoDescendants})
		}
		if h.isOptional() {
			operations = append(operations, api.Operation{Method: "POST", Path: settings.DocumentPath(id), Action: "create", Run: h.create})
		}
	}
	operations = append(operations, api.Operation{Method: "GET", Path: "sojourn/settings", Run: func(r *api.Request) error { return c.listEffectiveSettings(r, global) }})
	if !global {
		operations = append(operations,
			api.Operation{Method: "GET", Path: "sojourn/source", Access: api.Reader, Run: c.getConfigSource},
			api.Operation{Method: "GET", Path: "sojourn/sign-in-methods", Run: c.listSignInMethods})
	}
	return operations
}

// settingsHandler serves one settings document, either per realm or global.
type settingsHandler struct {
	Config

	id     string
	global bool
}

// isOptional reports whether the settings document exists only after an administrator creates it.
// All other documents always exist, with default values if nothing is stored.
func (h settingsHandler) isOptional() bool { return !h.global && settings.IsOptional(h.id) }

// emptyDocument returns the settings document's kind, realm and ID, without a body.
func (h settingsHandler) emptyDocument(r *api.Request) realm.Document {
	if h.global {
		return realm.Document{Kind: realm.KindGlobal, Realm: realm.Root, ID: h.id}
	}
	return realm.Document{Kind: realm.KindSettings, Realm: r.Realm, ID: h.id}
}

// resourceID returns the _id field for a response that contains only this settings document. As in
// PingAM, it is "null/properties/NAME" for the server properties document "server-NAME", and
// otherwise empty.
func (h settingsHandler) resourceID() string {
	if settingsType(h.id) == nil {
		return "null/properties/" + h.id[len("server-"):]
	}
	return ""
}

// render returns the settings document as JSON with the effective value of every attribute,
// including defaults, and its revision. If the document is not stored, the revision is computed
// from the content.
func (h settingsHandler) render(r *api.Request, resourceID string) (body json.RawMessage, rev string, err error) {
	stored := h.emptyDocument(r)
	d, err := h.documents.Document(r.Context(), stored.Kind, stored.Realm, h.id)
	if err != nil && !errors.Is(err, realm.ErrNoDocument) {
		return nil, "", err
	}
	layers, err := h.Service.Layers(r.Context(), h.documents, stored.Realm)
	if err != nil {
		return nil, "", err
	}
	var effective json.RawMessage
	if h.global {
		effective, err = layers.RenderGlobalDocument(h.id)
	} else {
		effective, err = layers.RenderDocument(h.id)
	}
	if err != nil {
		return nil, "", err
	}
	if rev = d.Rev; rev == "" {
		rev = wire.Rev(effective)
	}
	body, err = api.WithMeta(effective, resourceID, rev, settingsType(h.id))
	return body, rev, err
}

// get responds with the settings document, showing the effective value of every attribute,
// including defaults.
func (h settingsHandler) get(r *api.Request) error {
	body, rev, err := h.render(r, h.resourceID())
	if err != nil {
		return err
	}
	return api.WriteResource(r, body, rev)
}

// parsePrecondition returns the request's precondition for the stored settings document. A document
// that is not stored has a revision that is computed from its inherited values. If-Match with that
// revision becomes the condition that the document is still not stored.
func (h settingsHandler) parsePrecondition(r *api.Request) (realm.Precondition, error) {
	p, err := api.ParsePrecondition(r)
	if err != nil || p.IfMatch == "" || h.isOptional() {
		return p, err
	}
	d := h.emptyDocument(r)
	if _, err := h.documents.Document(r.Context(), d.Kind, d.Realm, d.ID); !errors.Is(err, realm.ErrNoDocument) {
		return p, err
	}
	_, rev, err := h.render(r, "")
	if err == nil && !api.MatchesRevision(p, rev) {
		err = realm.ErrConflict
	}
	return realm.Precondition{IfNoneMatch: true}, err
}

// put stores the request body as the settings document, subject to If-Match or If-None-Match, and
// responds with the resulting settings.
func (h settingsHandler) put(r *api.Request) error {
	p, err := h.parsePrecondition(r)
	if err != nil {
		return err
	}
	created, err := h.saveBody(r, p)
	if err != nil {
		return err
	}
	return h.writeSettings(r, created && h.isOptional())
}

// create stores the request body as the settings document and responds with 201. It fails if the
// document is already stored.
func (h settingsHandler) create(r *api.Request) error {
	if _, err := h.saveBody(r, realm.Precondition{IfNoneMatch: true}); err != nil {
		return existsIfConflict(err)
	}
	return h.writeSettings(r, true)
}

// change commits what write does to the settings, if the caller may cause its effects.
func (h settingsHandler) change(r *api.Request, write func(h settingsHandler, tx *config.Tx) error) (created bool, err error) {
	result, err := h.apply(r, func(c Config, tx *config.Tx) error {
		h.Config = c
		if err := write(h, tx); err != nil {
			return err
		}
		return c.authorizeSettings(r, tx)
	})
	return result.Created, err
}

// update stores the body that edit returns for the stored one, which may be nil, if the precondition holds.
func (h settingsHandler) update(
	r *api.Request, p realm.Precondition, edit func(h settingsHandler, current json.RawMessage) (json.RawMessage, error),
) (created bool, err error) {
	return h.change(r, func(h settingsHandler, tx *config.Tx) error {
		return tx.Update(r.Context(), h.emptyDocument(r), p, func(d config.Draft) (_ json.RawMessage, err error) {
			if d.Body, err = edit(h, d.Stored); err != nil {
				return nil, err
			}
			return d.Prepare()
		})
	})
}

// saveBody validates the request body and stores it as the settings document if the precondition
// holds.
func (h settingsHandler) saveBody(r *api.Request, p realm.Precondition) (created bool, err error) {
	body, err := r.Body()
	if err != nil {
		return false, err
	}
	if body, err = api.WithoutMeta(body, false); err != nil {
		return false, api.ErrNotJSON
	}
	return h.update(r, p, func(h settingsHandler, current json.RawMessage) (json.RawMessage, error) {
		if h.id == realm.DocumentProvider {
			return settings.KeepExtensions(body, current)
		}
		return h.keepBaseline(r, body)
	})
}

// keepBaseline returns body, which replaces the whole settings document, with the settings of the security
// baseline that would otherwise be lost. A nil body deletes the document.
func (h settingsHandler) keepBaseline(r *api.Request, body json.RawMessage) (json.RawMessage, error) {
	if h.id != realm.DocumentSojourn {
		return body, nil
	}
	layers, err := h.Service.Layers(r.Context(), h.documents, r.Realm)
	if err != nil {
		return nil, err
	}
	return layers.KeepBaseline(body, h.global)
}

// patch applies a JSON merge patch (RFC 7396) to the stored settings document. PingAM offers only
// PUT, with which concurrent changes to different settings overwrite each other.
func (h settingsHandler) patch(r *api.Request) error {
	patch, err := r.Body()
	if err != nil {
		return err
	}
	if patch, err = api.WithoutMeta(patch, false); err != nil {
		return api.ErrNotJSON
	}
	p, err := h.parsePrecondition(r)
	if err != nil {
		return err
	}
	_, err = h.update(r, p, func(h settingsHandler, current json.RawMessage) (json.RawMessage, error) {
		if current == nil && h.isOptional() {
			return nil, realm.ErrNoDocument
		}
		return amjson.MergePatch(current, patch), nil
	})
	if err != nil {
		return err
	}
	return h.writeSettings(r, false)
}

// reset deletes the stored settings document, so that global or default values apply again, and
// responds with those values. For a document that exists only while it is stored, it responds with
// the deleted values. The settings of the security baseline return to their initial values instead.
func (h settingsHandler) reset(r *api.Request) error {
	p, err := api.ParsePrecondition(r)
	if err != nil {
		return err
	}
	previous, rev, err := h.render(r, h.resourceID())
	if err != nil {
		return err
	}
	if _, err := h.change(r, func(h settingsHandler, tx *config.Tx) error { return h.resetIn(r, tx, p) }); err != nil {
		return err
	}
	if h.isOptional() {
		return api.WriteResource(r, previous, rev)
	}
	return h.writeSettings(r, false)
}

func (h settingsHandler) resetIn(r *api.Request, tx *config.Tx, p realm.Precondition) (err error) {
	d := h.emptyDocument(r)
	if d.Body, err = h.keepBaseline(r, nil); err != nil {
		return err
	}
	if d.Body == nil {
		return tx.Delete(r.Context(), d, p)
	}
	return tx.Put(r.Context(), d, p)
}

// writeSettings responds with the current settings document, with status 201 if it was just
// created.
func (h settingsHandler) writeSettings(r *api.Request, created bool) error {
	body, rev, err := h.render(r, h.resourceID())
	if err != nil {
		return err
	}
	return api.WriteSaved(r, body, rev, created, "")
}

// authorizeSettings checks that the caller may make the changes that tx causes in the settings of any realm.
func (c Config) authorizeSettings(r *api.Request, tx *config.Tx) error {
	changes, err := tx.SettingsChanges(r.Context())
	for _, change := range changes {
		if !change.IsValid() {
			return nil // the service refuses it
		}
	}
	for _, change := range changes {
		if err == nil && !hasSameAccessPolicy(&change.Before, &change.After) {
			err = r.RequireRecentLogin()
		}
		if err == nil {
			err = c.checkSwitchesSupported(&change.Before, &change.After)
		}
		if err == nil {
			err = c.checkLockout(r, tx, &change)
		}
	}
	return err
}

// hasSameAccessPolicy reports whether two versions of a realm's settings grant the same roles, and protect
// logins and accounts in the same way.
func hasSameAccessPolicy(a, b *realm.Settings) bool {
	return a.Administrators == b.Administrators && a.LoginPage == b.LoginPage && // emailed links lead to that page
		a.Passwords.RestrictFirst == b.Passwords.RestrictFirst && a.SignIn == b.SignIn && slices.Equal(a.WebhookHTTPHosts, b.WebhookHTTPHosts) &&
		reflect.DeepEqual(a.Roles, b.Roles) && reflect.DeepEqual(a.MFA, b.MFA) && reflect.DeepEqual(a.Account, b.Account)
}

// listServices responds with the settings of all existing services, which are PingAM's named groups
// of settings, such as "session". The frodo configuration tool uses this action for exports.
func (c Config) listServices(r *api.Request, documents []string, global bool) error {
	var bodies [][]byte
	for _, id := range documents {
		if !isService(id) {
			continue
		}
		body, _, err := (settingsHandler{c, id, global}).render(r, id)
		if errors.Is(err, realm.ErrNoDocument) {
			continue
		}
		if err != nil {
			return err
		}
		bodies = append(bodies, body)
	}
	return api.WriteResults(r, bodies)
}

// listNoDescendants responds to a service's nextdescendents action with an empty list, because no
// service has child resources.
func listNoDescendants(r *api.Request) error { return api.WriteResults(r, nil) }
