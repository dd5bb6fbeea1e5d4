package admin

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/http"
	"slices"

	"sojourn/actors/callback"
	"sojourn/actors/tree"
	"sojourn/http/api"
	"sojourn/internal/mail"
	"sojourn/internal/realm"
)

// documentHandler implements the REST operations for one kind of configuration document in a realm.
type documentHandler struct {
	Config

	kind realm.DocumentKind
	// render converts a stored document to the JSON that PingAM returns.
	render func(r *api.Request, d realm.Document) (json.RawMessage, error)
	// parse converts the request body to the document to store. If id is empty, the ID comes from
	// the body or is generated.
	parse func(r *api.Request, id string) (realm.Document, error)
	// allowCreate enables creating documents with POST and _action=create.
	allowCreate bool
}

// operations returns the list, get, put, delete and optional create operations for the documents
// under path.
func (h documentHandler) operations(path string) []api.Operation {
	ops := []api.Operation{
		{Method: "GET", Path: path, Run: h.list},
		{Method: "GET", Path: path + "/{id}", Run: h.get},
		{Method: "PUT", Path: path + "/{id}", Run: h.put},
		{Method: "DELETE", Path: path + "/{id}", Run: h.remove},
	}
	if h.allowCreate {
		ops = append(ops, api.Operation{Method: "POST", Path: path, Action: "create", Run: h.create})
	}
	return ops
}

// list responds with the realm's configuration documents of the handler's kind that match the
// request's _queryFilter.
func (h documentHandler) list(r *api.Request) error {
	docs, err := h.Documents.Documents(r.Context(), h.kind, r.Realm)
	if err != nil {
		return err
	}
	return h.writeList(r, docs)
}

// writeList renders docs and responds with those that match the request's _queryFilter.
func (h documentHandler) writeList(r *api.Request, docs []realm.Document) error {
	bodies := make([][]byte, len(docs))
	for i, d := range docs {
		var err error
		if bodies[i], err = h.render(r, d); err != nil {
			return err
		}
	}
	return api.WriteList(r, bodies)
}

func (h documentHandler) get(r *api.Request) error {
	d, err := h.Documents.Document(r.Context(), h.kind, r.Realm, api.ResourceName(r))
	return h.writeDocument(r, d, err)
}

// writeDocument responds with the rendered document d. If err is not nil, it returns err instead,
// so that callers can pass on the result of a lookup.
func (h documentHandler) writeDocument(r *api.Request, d realm.Document, err error) error {
	if err != nil {
		return err
	}
	body, err := h.render(r, d)
	if err != nil {
		return err
	}
	return api.WriteResource(r, body, d.Rev)
}

// put creates or replaces the configuration document that the URL names, and responds with the
// stored document.
func (h documentHandler) put(r *api.Request) error {
	d, err := h.parse(r, api.ResourceName(r))
	if err != nil {
		return err
	}
	d, created, err := h.saveDocument(r, d)
	if err != nil {
		return err
	}
	return h.writeSaved(r, d, created, "")
}

// writeSaved responds with a document that was just stored: 201 if it was created, and 200
// otherwise (see api.WriteSaved).
func (h documentHandler) writeSaved(r *api.Request, d realm.Document, created bool, id string) error {
	body, err := h.render(r, d)
	if err != nil {
		return err
	}
	return api.WriteSaved(r, body, d.Rev, created, id)
}

// saveDocument stores a document, subject to the request's If-Match or If-None-Match header. The
// boolean reports whether the document was created.
func (c Config) saveDocument(r *api.Request, d realm.Document) (realm.Document, bool, error) {
	p, err := api.ParsePrecondition(r)
	if err != nil {
		return d, false, err
	}
	return c.saveDocumentIf(r, d, p)
}

// saveDocumentIf stores a document if the precondition holds and the document is within the size
// limit. The boolean reports whether the document was created.
func (c Config) saveDocumentIf(r *api.Request, d realm.Document, p realm.Precondition) (realm.Document, bool, error) {
	if len(d.Body) > realm.MaxDocumentBytes {
		return d, false, api.ErrTooLarge
	}
	if err := authorizeWrite(r, d.Kind); err != nil {
		return d, false, err
	}
	return c.Documents.PutDocument(r.Context(), d, p)
}

// authorizeWrite requires a recent login to store the kinds of document that decide who logs in, or that see
// login codes and links. With one of them, an old session could give itself a recent login.
func authorizeWrite(r *api.Request, kind realm.DocumentKind) error {
	if !slices.Contains([]realm.DocumentKind{realm.KindTree, realm.KindNode, realm.KindScript, realm.KindEmailTemplate, realm.KindWebhook}, kind) {
		return nil
	}
	return r.RequireRecentLogin()
}

// updateDocument does a read-modify-write of a document with optimistic locking. The update
// function gets the current body, or nil if the document does not exist. After a conflict the
// update is retried, unless the request has its own precondition. The boolean reports whether the
// document was created.
func (c Config) updateDocument(r *api.Request, d realm.Document, update func(current json.RawMessage) (json.RawMessage, error)) (realm.Document, bool, error) {
	requested, err := api.ParsePrecondition(r)
	if err != nil {
		return d, false, err
	}
	return c.updateDocumentIf(r, d, requested, update)
}

// updateDocumentIf is like updateDocument, with the precondition requested instead of the request's.
func (c Config) updateDocumentIf(
	r *api.Request, d realm.Document, requested realm.Precondition, update func(current json.RawMessage) (json.RawMessage, error),
) (realm.Document, bool, error) {
	for {
		current, err := c.Documents.Document(r.Context(), d.Kind, d.Realm, d.ID)
		p := realm.Precondition{IfMatch: current.Rev}
		switch {
		case errors.Is(err, realm.ErrNoDocument):
			p = realm.Precondition{IfNoneMatch: true}
		case err != nil:
			return d, false, err
		}
		if requested != (realm.Precondition{}) {
			p = requested
		}
		if d.Body, err = update(current.Body); err != nil {
			return d, false, err
		}
		stored, created, err := c.saveDocumentIf(r, d, p)
		if errors.Is(err, realm.ErrConflict) && p != requested && r.Context().Err() == nil {
			continue
		}
		return stored, created, err
	}
}

// create stores the request body as a new configuration document and responds with 201. It returns
// 409 if the ID is in use.
func (h documentHandler) create(r *api.Request) error {
	d, err := h.parse(r, "")
	if err != nil {
		return err
	}
	if d, err = h.createDocument(r, d); err != nil {
		return err
	}
	return h.writeSaved(r, d, true, d.ID)
}

// createDocument stores a new document, or returns a 409 error if its ID is already in use.
func (c Config) createDocument(r *api.Request, d realm.Document, with ...realm.DocumentWrite) (realm.Document, error) {
	if err := authorizeWrite(r, d.Kind); err != nil {
		return d, err
	}
	d, _, err := c.Documents.PutDocumentWith(r.Context(), d, realm.Precondition{IfNoneMatch: true}, with)
	if errors.Is(err, realm.ErrConflict) {
		err = errExists
	}
	return d, err
}

// errExists is PingAM's error for creating a document that already exists.
var errExists = api.Error{Status: http.StatusConflict, Message: "Unable to save config: Service already exists"}

// remove deletes the configuration document that the URL names, and responds with the deleted
// document.
func (h documentHandler) remove(r *api.Request) error {
	p, err := api.ParsePrecondition(r)
	if err != nil {
		return err
	}
	d, err := h.Documents.DeleteDocument(r.Context(), h.kind, r.Realm, api.ResourceName(r), p)
	return h.writeDocument(r, d, err)
}

// definitionError converts an error from decoding a journey, node or script to PingAM's 400 error.
func definitionError(err error) api.Error {
	var (
		attribute *tree.AttributeError
		value     *tree.ValueError
		entry     *tree.EntryError
	)
	switch {
	case errors.As(err, &attribute):
		apiErr := api.BadRequest("Invalid attribute specified.")
		apiErr.Detail = []callback.Entry{{Name: "validAttributes", Value: attribute.Valid}}
		return apiErr
	case errors.As(err, &value):
		return api.InvalidAttribute(value.Attribute, "")
	case errors.As(err, &entry):
		id := cmp.Or(string(entry.Entry), "entryNodeId")
		return api.BadRequest("Node with ID " + api.Shorten(id) + " must exist in the tree.")
	}
	return api.BadRequest(api.Shorten(err.Error()))
}

// webhookHandler returns the handler for a realm's named webhooks, which are called when a session
// ends. If a session refers to a deleted webhook, the session ends without that call.
func (c Config) webhookHandler() documentHandler {
	return c.verbatimHandler(realm.KindWebhook, api.ResourceType{ID: "webhooks", Name: "Webhook Service", Collection: true}, func(name string, body []byte) error {
		if err := realm.CheckWebhookName(name); err != nil {
			return err
		}
		w, err := realm.DecodeWebhook(body)
		if err != nil {
			return err
		}
		if err := c.CheckWebhook(w); err != nil {
			return &realm.SettingError{Attribute: "url", Detail: err.Error()}
		}
		return nil
	})
}

// emailTemplateHandler returns the handler for email templates. The JSON format is PingIDM's, and
// the URL path is specific to Sojourn because PingAM has no email templates.
func (c Config) emailTemplateHandler() documentHandler {
	return c.verbatimHandler(realm.KindEmailTemplate, api.ResourceType{ID: "emailTemplates", Name: "Email Templates", Collection: true}, func(name string, body []byte) error {
		if err := mail.CheckTemplateName(name); err != nil {
			return err
		}
		_, err := mail.DecodeTemplate(body)
		return err
	})
}

// verbatimHandler returns a handler for documents that are stored and returned as the client sent
// them, once validate has accepted them.
func (c Config) verbatimHandler(kind realm.DocumentKind, resourceType api.ResourceType, validate func(name string, body []byte) error) documentHandler {
	return documentHandler{
		Config: c, kind: kind,
		render: func(_ *api.Request, d realm.Document) (json.RawMessage, error) {
			return api.WithMeta(d.Body, d.ID, d.Rev, resourceType)
		},
		parse: func(r *api.Request, name string) (realm.Document, error) {
			body, err := r.Body()
			if err != nil {
				return realm.Document{}, err
			}
			if err := validate(name, body); err != nil {
				return realm.Document{}, err
			}
			stored, err := api.WithoutMeta(body, false)
			if err != nil {
				return realm.Document{}, api.ErrNotJSON
			}
			return realm.Document{Kind: kind, Realm: r.Realm, ID: name, Body: stored}, nil
		},
	}
}
