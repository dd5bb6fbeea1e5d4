package admin

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/http"

	"sojourn/actors/callback"
	"sojourn/actors/tree"
	"sojourn/http/api"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
)

// documentHandler implements the REST operations for one kind of configuration document in a realm.
type documentHandler struct {
	Config

	kind realm.DocumentKind
	// render converts a stored document to the JSON that PingAM returns.
	render func(r *api.Request, d realm.Document) (json.RawMessage, error)
	// parse converts the request body to a document. If id is empty, the ID comes from the body or is
	// generated.
	parse func(r *api.Request, id string) (realm.Document, error)
	// prepare, if set, replaces the kind's own Prepare.
	prepare func(c Config, r *api.Request, d config.Draft) (json.RawMessage, error)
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
	docs, err := h.documents.Documents(r.Context(), h.kind, r.Realm)
	if err != nil {
		return err
	}
	return h.writeList(r, docs)
}

// listAll responds with all of the realm's documents of the handler's kind, as PingAM's action nextdescendents does.
func (h documentHandler) listAll(r *api.Request) error {
	all, err := h.documents.Documents(r.Context(), h.kind, r.Realm)
	bodies := make([][]byte, len(all))
	for i := 0; err == nil && i < len(all); i++ {
		bodies[i], err = h.render(r, all[i])
	}
	if err != nil {
		return err
	}
	return api.WriteResults(r, bodies)
}

// writeList renders docs and responds with those that match the request's _queryFilter.
func (h documentHandler) writeList(r *api.Request, docs []realm.Document) error {
	bodies, err := h.renderAll(r, docs)
	if err != nil {
		return err
	}
	return api.WriteList(r, bodies)
}

func (h documentHandler) renderAll(r *api.Request, docs []realm.Document) (bodies [][]byte, err error) {
	bodies = make([][]byte, len(docs))
	for i, d := range docs {
		if bodies[i], err = h.render(r, d); err != nil {
			return nil, err
		}
	}
	return bodies, nil
}

func (h documentHandler) get(r *api.Request) error {
	d, err := h.documents.Document(r.Context(), h.kind, r.Realm, api.ResourceName(r))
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
	p, err := api.ParsePrecondition(r)
	if err != nil {
		return err
	}
	result, err := h.save(r, d, p)
	if err != nil {
		return err
	}
	return h.writeSaved(r, result.Document, result.Created, "")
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

// apply commits the writes of change: see config.Service.Apply. The Config that change receives reads through
// the transaction, so that what it has checked still holds at the commit.
func (c Config) apply(r *api.Request, change func(c Config, tx *config.Tx) error) (config.Result, error) {
	return c.Service.Apply(r.Context(), r.Logger(), func(tx *config.Tx) error {
		c.documents = tx
		return change(c, tx)
	})
}

// save stores a document if the precondition holds.
func (h documentHandler) save(r *api.Request, d realm.Document, p realm.Precondition) (config.Result, error) {
	if err := h.authorizeWrite(r, d.Kind); err != nil {
		return config.Result{}, err
	}
	return h.apply(r, func(c Config, tx *config.Tx) error {
		if h.prepare == nil {
			if err := tx.Put(r.Context(), d, p); err != nil {
				return err
			}
			return c.authorizeHosts(r, tx)
		}
		return tx.Update(r.Context(), d, p, func(draft config.Draft) (json.RawMessage, error) { return h.prepare(c, r, draft) })
	})
}

// authorizeWrite requires a recent login to store a document with which an old session could give itself one.
func (c Config) authorizeWrite(r *api.Request, kind realm.DocumentKind) error {
	if !c.Service.Kinds.Of(kind).GrantsLogin {
		return nil
	}
	return r.RequireRecentLogin()
}

// create stores the request body as a new configuration document and responds with 201. It returns
// 409 if the ID is in use.
func (h documentHandler) create(r *api.Request) error {
	d, err := h.parse(r, "")
	if err != nil {
		return err
	}
	result, err := h.save(r, d, realm.Precondition{IfNoneMatch: true})
	if err != nil {
		return existsIfConflict(err)
	}
	return h.writeSaved(r, result.Document, true, d.ID)
}

// existsIfConflict converts the failed precondition of a creation to PingAM's error.
func existsIfConflict(err error) error {
	if errors.Is(err, realm.ErrConflict) {
		return api.Error{Status: http.StatusConflict, Message: "Unable to save config: Service already exists"}
	}
	return err
}

// remove deletes the configuration document that the URL names, and responds with the deleted
// document.
func (h documentHandler) remove(r *api.Request) error {
	d, err := h.deleteNamed(r)
	return h.writeDocument(r, d, err)
}

// deleteNamed deletes the document that the URL names, subject to If-Match, and returns its last version.
func (h documentHandler) deleteNamed(r *api.Request) (realm.Document, error) {
	p, err := api.ParsePrecondition(r)
	if err != nil {
		return realm.Document{}, err
	}
	if err := h.Service.Writable(h.kind); err != nil {
		return realm.Document{}, err
	}
	result, err := h.apply(r, func(c Config, tx *config.Tx) error {
		if err := tx.Delete(r.Context(), realm.Document{Kind: h.kind, Realm: r.Realm, ID: api.ResourceName(r)}, p); err != nil {
			return err
		}
		return c.authorizeHosts(r, tx)
	})
	return result.Document, err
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

// resourceOperations returns the operations of the kinds whose documents are served as they are stored, apart from
// secrets that not even an administrator may read.
func (c Config) resourceOperations() (operations []api.Operation) {
	for _, kind := range c.Service.Kinds {
		if kind.Resource.Path == "" {
			continue
		}
		h := documentHandler{
			Config: c, kind: kind.Name,
			render: func(_ *api.Request, d realm.Document) (json.RawMessage, error) {
				if kind.Redact != nil {
					d.Body, _ = kind.Redact(d.Body, c.Service.NodeTypes, true)
				}
				return api.WithMeta(d.Body, d.ID, d.Rev, api.ResourceType{ID: kind.Resource.Path, Name: kind.Resource.Title, Collection: true})
			},
			parse: func(r *api.Request, name string) (realm.Document, error) {
				body, err := r.Body()
				return realm.Document{Kind: kind.Name, Realm: r.Realm, ID: name, Body: body}, err
			},
		}
		for _, operation := range h.operations(kind.Resource.Path) {
			if kind.NamesHosts {
				operation.Access = api.TopLevel
			}
			operations = append(operations, operation)
		}
	}
	return operations
}
