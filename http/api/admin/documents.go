package admin

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/http"

	"sojourn/actors/callback"
	"sojourn/actors/tree"
	"sojourn/http/api"
	"sojourn/internal/mail"
	"sojourn/internal/realm"
)

// documents are those of one kind in a realm, as the API has them.
type documents struct {
	Config

	kind realm.DocumentKind
	// show is a stored document as AM shows it.
	show func(r *api.Request, d realm.Document) (json.RawMessage, error)
	// read makes the document that is stored of a request's body. Without an id, the
	// body has one or it is made.
	read func(r *api.Request, id string) (realm.Document, error)
	// creates is set where a new one may be posted.
	creates bool
}

func (k documents) operations(path string) []api.Operation {
	all := []api.Operation{
		{Method: "GET", Path: path, Run: k.list},
		{Method: "GET", Path: path + "/{id}", Run: k.get},
		{Method: "PUT", Path: path + "/{id}", Run: k.put},
		{Method: "DELETE", Path: path + "/{id}", Run: k.remove},
	}
	if k.creates {
		all = append(all, api.Operation{Method: "POST", Path: path, Action: "create", Run: k.create})
	}
	return all
}

func (k documents) list(r *api.Request) error {
	all, err := k.Documents.Documents(r.Context(), k.kind, r.Realm)
	if err != nil {
		return err
	}
	return k.listed(r, all)
}

func (k documents) listed(r *api.Request, all []realm.Document) error {
	bodies := make([][]byte, len(all))
	for i, d := range all {
		var err error
		if bodies[i], err = k.show(r, d); err != nil {
			return err
		}
	}
	return api.AnswerList(r, bodies)
}

func (k documents) get(r *api.Request) error {
	d, err := k.Documents.Document(r.Context(), k.kind, r.Realm, api.ResourceName(r))
	return k.shown(r, d, err)
}

// shown answers with a document, unless there is an error.
func (k documents) shown(r *api.Request, d realm.Document, err error) error {
	if err != nil {
		return err
	}
	body, err := k.show(r, d)
	if err != nil {
		return err
	}
	return api.Show(r, body, d.Rev)
}

func (k documents) put(r *api.Request) error {
	d, err := k.read(r, api.ResourceName(r))
	if err != nil {
		return err
	}
	d, made, err := k.write(r, d)
	if err != nil {
		return err
	}
	return k.written(r, d, made, "")
}

// written answers a write, as api.Written does.
func (k documents) written(r *api.Request, d realm.Document, made bool, id string) error {
	body, err := k.show(r, d)
	if err != nil {
		return err
	}
	return api.Written(r, body, d.Rev, made, id)
}

// write stores a document under the request's precondition, and tells whether it is
// new.
func (c Config) write(r *api.Request, d realm.Document) (realm.Document, bool, error) {
	p, err := api.Precondition(r)
	if err != nil {
		return d, false, err
	}
	return c.store(r, d, p)
}

func (c Config) store(r *api.Request, d realm.Document, p realm.Precondition) (realm.Document, bool, error) {
	if len(d.Body) > realm.MaxDocumentBytes {
		return d, false, api.ErrTooLarge
	}
	return c.Documents.PutDocument(r.Context(), d, p)
}

// amend replaces a document by what next makes of it, which is given nil where there is none.
// Without a precondition, what somebody else has written meanwhile is no obstacle: next is asked
// again.
func (c Config) amend(r *api.Request, d realm.Document, next func(now json.RawMessage) (json.RawMessage, error)) (realm.Document, bool, error) {
	asked, err := api.Precondition(r)
	if err != nil {
		return d, false, err
	}
	for {
		now, err := c.Documents.Document(r.Context(), d.Kind, d.Realm, d.ID)
		p := realm.Precondition{IfMatch: now.Rev}
		switch {
		case errors.Is(err, realm.ErrNoDocument):
			p = realm.Precondition{IfNoneMatch: true}
		case err != nil:
			return d, false, err
		}
		if asked != (realm.Precondition{}) {
			p = asked
		}
		if d.Body, err = next(now.Body); err != nil {
			return d, false, err
		}
		stored, made, err := c.store(r, d, p)
		if errors.Is(err, realm.ErrConflict) && p != asked && r.Context().Err() == nil {
			continue
		}
		return stored, made, err
	}
}

func (k documents) create(r *api.Request) error {
	d, err := k.read(r, "")
	if err != nil {
		return err
	}
	if d, err = k.made(r, d); err != nil {
		return err
	}
	return k.written(r, d, true, d.ID)
}

// made stores a document that must be new.
func (c Config) made(r *api.Request, d realm.Document) (realm.Document, error) {
	d, _, err := c.Documents.PutDocument(r.Context(), d, realm.Precondition{IfNoneMatch: true})
	if errors.Is(err, realm.ErrConflict) {
		err = errExists
	}
	return d, err
}

// errExists is what AM says.
var errExists = api.Error{Status: http.StatusConflict, Message: "Unable to save config: Service already exists"}

func (k documents) remove(r *api.Request) error {
	p, err := api.Precondition(r)
	if err != nil {
		return err
	}
	d, err := k.Documents.DeleteDocument(r.Context(), k.kind, r.Realm, api.ResourceName(r), p)
	return k.shown(r, d, err)
}

// definitionError is the answer to a tree, node or script that cannot be read.
func definitionError(err error) api.Error {
	var (
		attribute *tree.AttributeError
		value     *tree.ValueError
		entry     *tree.EntryError
	)
	switch {
	case errors.As(err, &attribute):
		refused := api.BadRequest("Invalid attribute specified.")
		refused.Detail = []callback.Entry{{Name: "validAttributes", Value: attribute.Valid}}
		return refused
	case errors.As(err, &value):
		return api.InvalidAttribute(value.Attribute, "")
	case errors.As(err, &entry):
		id := cmp.Or(string(entry.Entry), "entryNodeId")
		return api.BadRequest("Node with ID " + api.Shorten(id) + " must exist in the tree.")
	}
	return api.BadRequest(api.Shorten(err.Error()))
}

// webhooks are those that are called when a session ends, under names of their own
// (am-contract section 7.7). Sessions that name one which is gone end without
// telling it.
func (c Config) webhooks() documents {
	return c.asWritten(realm.KindWebhook, api.ResourceType{ID: "webhooks", Name: "Webhook Service", Collection: true}, func(name string, body []byte) error {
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

// emailTemplates have the form that IDM, which keeps them beside AM, gives them, and a
// path of our own: AM has none.
func (c Config) emailTemplates() documents {
	return c.asWritten(realm.KindEmailTemplate, api.ResourceType{ID: "emailTemplates", Name: "Email Templates", Collection: true}, func(name string, body []byte) error {
		if err := mail.CheckTemplateName(name); err != nil {
			return err
		}
		_, err := mail.DecodeTemplate(body)
		return err
	})
}

// asWritten are documents that are stored and shown as their clients write them, if
// check takes them.
func (c Config) asWritten(kind realm.DocumentKind, what api.ResourceType, check func(name string, body []byte) error) documents {
	return documents{
		Config: c, kind: kind,
		show: func(_ *api.Request, d realm.Document) (json.RawMessage, error) {
			return api.WithMeta(d.Body, d.ID, d.Rev, what)
		},
		read: func(r *api.Request, name string) (realm.Document, error) {
			body, err := r.Body()
			if err != nil {
				return realm.Document{}, err
			}
			if err := check(name, body); err != nil {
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
