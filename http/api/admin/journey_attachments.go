package admin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"sojourn/actors/tree"
	"sojourn/http/api"
	"sojourn/http/changelog"
	"sojourn/http/journeyhistory"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// Attachments stores the drafts and tests of journeys. Its methods are like those of Documents, but its
// writes are not recorded in the change history, and are allowed if realms are loaded from files.
type Attachments interface {
	Document(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error)
	Documents(ctx context.Context, kind realm.DocumentKind, r realm.Name) ([]realm.Document, error)
	PutDocument(ctx context.Context, d realm.Document, p realm.Precondition) (realm.Document, bool, error)
	DeleteDocument(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string, p realm.Precondition) (realm.Document, error)
}

// attachmentHandler implements the REST operations for one kind of journeyhistory.Attachment.
type attachmentHandler struct {
	store Attachments
	kind  realm.DocumentKind
	noun  string // names one attachment in messages
	// contentType names the JSON type of the content in messages, and contentStart is its first byte.
	contentType  string
	contentStart byte
	// maxBytes limits the encoded content, and maxCount the attachments of this kind in one realm.
	maxBytes, maxCount int
}

// attachmentOperations returns the operations on the drafts and stored tests of journeys.
func (c Config) attachmentOperations() []api.Operation {
	drafts := attachmentHandler{
		store: c.Attachments, kind: journeyhistory.KindDraft, noun: "draft", contentType: "object", contentStart: '{', maxBytes: 1_000_000, maxCount: changelog.MaxDrafts,
	}
	tests := attachmentHandler{
		store: c.Attachments, kind: journeyhistory.KindTests, noun: "test file", contentType: "string", contentStart: '"', maxBytes: 250_000, maxCount: 200,
	}
	return slices.Concat(
		drafts.operations("sojourn/journeys/{name}/draft"), tests.operations("sojourn/journeys/{name}/tests"),
		[]api.Operation{{Method: "GET", Path: "sojourn/drafts", Run: drafts.list}},
	)
}

func (h attachmentHandler) operations(path string) []api.Operation {
	return []api.Operation{
		{Method: "GET", Path: path, Run: h.get},
		{Method: "PUT", Path: path, Run: h.put},
		{Method: "DELETE", Path: path, Run: h.remove},
	}
}

// journeyName returns the name in a path that starts with sojourn/journeys/{name}.
func journeyName(r *api.Request) string { return r.Path[2] }

// renderAttachment returns the JSON object that describes a stored attachment, and separately its content.
func renderAttachment(d realm.Document) (description, content []byte, err error) {
	a, err := journeyhistory.DecodeAttachment(d)
	if err != nil {
		return nil, nil, err
	}
	description, err = amjson.Marshal(changelog.JourneyDraft{Journey: d.ID, Rev: d.Rev, Author: a.Author, Time: a.Time})
	return description, a.Content, err
}

func (h attachmentHandler) list(r *api.Request) error {
	documents, err := h.store.Documents(r.Context(), h.kind, r.Realm)
	if err != nil {
		return err
	}
	bodies := make([][]byte, len(documents))
	for i, d := range documents {
		if bodies[i], _, err = renderAttachment(d); err != nil {
			return err
		}
	}
	return api.WriteResults(r, bodies)
}

func (h attachmentHandler) get(r *api.Request) error {
	d, err := h.store.Document(r.Context(), h.kind, r.Realm, journeyName(r))
	if err != nil {
		return h.explain(r, err)
	}
	description, content, err := renderAttachment(d)
	if err != nil {
		return err
	}
	if d.Kind == journeyhistory.KindDraft { // it holds the secrets that were entered in the editor
		if err := authorizeNodeSecrets(r); err != nil {
			return err
		}
	}
	// The content was validated when it was stored, and an encoder would scan it again.
	return api.WriteResource(r, slices.Concat(description[:len(description)-1], []byte(`,"content":`), content, []byte("}")), d.Rev)
}

// put stores an attachment, and responds without its content.
func (h attachmentHandler) put(r *api.Request) error {
	p, err := api.ParsePrecondition(r)
	if err != nil {
		return err
	}
	d, err := h.parse(r)
	if err != nil {
		return err
	}
	if p.IfMatch == "" {
		if err := h.checkCount(r); err != nil {
			return err
		}
	}
	d, created, err := h.store.PutDocument(r.Context(), d, p)
	if err != nil {
		return h.explain(r, err)
	}
	description, _, err := renderAttachment(d)
	if err != nil {
		return err
	}
	return api.WriteSaved(r, description, d.Rev, created, "")
}

// parse converts the request to the document to store.
func (h attachmentHandler) parse(r *api.Request) (d realm.Document, err error) {
	d = realm.Document{Kind: h.kind, Realm: r.Realm, ID: journeyName(r)}
	if err := tree.CheckName(d.ID); err != nil {
		return d, definitionError(err)
	}
	body, err := r.Body()
	if err != nil {
		return d, err
	}
	var request struct {
		Content json.RawMessage `json:"content"`
	}
	if json.Unmarshal(body, &request) != nil || len(request.Content) == 0 || request.Content[0] != h.contentStart {
		return d, api.BadRequest(`The body must be a JSON object whose field "content" is a JSON ` + h.contentType)
	}
	if len(request.Content) > h.maxBytes {
		return d, api.Error{Status: http.StatusRequestEntityTooLarge, Message: fmt.Sprintf(
			"The %s was not stored, because it has %d bytes: reduce it to at most %d bytes", h.noun, len(request.Content), h.maxBytes)}
	}
	author, _ := realm.ParseAuthor(r.CallerID)
	a := journeyhistory.Attachment{Author: author, Time: r.Now.UTC(), Content: request.Content}
	d.Body, err = a.Encode()
	return d, err
}

// checkCount returns an error if the request would add an attachment to a realm that has the maximum. The
// check is not atomic with the write, so concurrent requests can exceed the limit.
func (h attachmentHandler) checkCount(r *api.Request) error {
	documents, err := h.store.Documents(r.Context(), h.kind, r.Realm)
	if err != nil || len(documents) < h.maxCount || slices.ContainsFunc(documents, func(d realm.Document) bool { return d.ID == journeyName(r) }) {
		return err
	}
	return &api.ConflictError{Reason: fmt.Sprintf("The %[1]s was not stored, because a realm can have at most %[2]d %[1]ss: delete the %[1]s of another journey", h.noun, h.maxCount)}
}

func (h attachmentHandler) remove(r *api.Request) error {
	p, err := api.ParsePrecondition(r)
	if err != nil {
		return err
	}
	if _, err := h.store.DeleteDocument(r.Context(), h.kind, r.Realm, journeyName(r), p); err != nil {
		return h.explain(r, err)
	}
	return api.WriteSuccess(r)
}

// explain adds a message to the errors for a missing attachment and for a failed precondition.
func (h attachmentHandler) explain(r *api.Request, err error) error {
	switch {
	case errors.Is(err, realm.ErrNoDocument):
		return api.Error{Status: http.StatusNotFound, Message: "The journey " + api.Shorten(journeyName(r)) + " has no " + h.noun}
	case errors.Is(err, realm.ErrConflict):
		return api.Error{Status: http.StatusPreconditionFailed, Message: "The " + h.noun + " was not changed, because another request has created, changed or deleted it: read it again and repeat your change"}
	}
	return err
}
