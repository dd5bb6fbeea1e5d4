package admin

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"unicode/utf8"

	"sojourn/actors/tree"
	"sojourn/http/api"
	"sojourn/http/journeyhistory"
	"sojourn/http/wire"
	"sojourn/internal/amjson"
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
	t, err := tree.DecodeTreeStrict(name, body)
	if err != nil {
		return realm.Document{}, definitionError(err)
	}
	raw, err := t.Encode()
	if err != nil {
		return realm.Document{}, err
	}
	stored, err := api.WithoutMeta(raw, false)
	return realm.Document{Kind: realm.KindTree, Realm: r.Realm, ID: name, Body: stored}, err
}

// putJourney atomically imports a journey in the export format of the frodo tool, with its nodes,
// scripts, email templates and identity providers. PingAM has no such operation. Inner journeys
// must be imported separately. With force=true, a journey is stored even if it has errors, as in
// PingAM. Script errors are only returned as warnings. If-Match refers to the ETag of getJourney.
func (c Config) putJourney(r *api.Request) error {
	body, err := r.Body()
	if err != nil {
		return err
	}
	export, err := tree.DecodeExport(body)
	if err == nil {
		err = export.Err()
	}
	if err != nil {
		return api.BadRequest(api.ShortenTo(err.Error(), api.MaxDetailBytes))
	}
	if len(export.Journeys) != 1 || export.Journeys[0].Tree.Name != api.ResourceName(r) {
		return api.BadRequest("The body must contain only the journey named in the path")
	}
	p, warnings, err := c.preparePublication(r, export.Journeys[0], r.Query.Get("note"), r.Query.Get("force") == "true")
	if err != nil {
		return err
	}
	result, err := c.Documents.PublishJourney(r.Context(), p)
	if err != nil {
		return explainJourneyConflict(err)
	}
	status := http.StatusOK
	if result.Created {
		status = http.StatusCreated
	}
	api.SetETag(r, result.Revision)
	resp := struct {
		ID       string   `json:"_id"`
		Warnings []string `json:"warnings,omitempty"`
	}{api.ResourceName(r), warnings}
	if r.Buf, err = amjson.Marshal(resp); err != nil {
		return err
	}
	r.Write(status, r.Buf)
	return nil
}

// preparePublication validates j, unless force is set, and returns the writes that store it under the
// request's precondition. The warnings are the errors in its scripts.
func (c Config) preparePublication(r *api.Request, j tree.Journey, note string, force bool) (p journeyhistory.Publication, warnings []string, err error) {
	p = journeyhistory.Publication{Journey: j.Tree.Name, Note: note}
	if utf8.RuneCountInString(note) > journeyhistory.MaxNoteLength {
		return p, nil, api.BadRequest(fmt.Sprintf("The note is too long: use at most %d characters", journeyhistory.MaxNoteLength))
	}
	if p.Precondition, err = api.ParsePrecondition(r); err != nil {
		return p, nil, err
	}
	if !force {
		if err := firstBlockingError(tree.ValidateImport(&tree.Set{Realm: r.Realm}, tree.Export{Journeys: []tree.Journey{j}}, c.NodeTypes)[0].Report); err != nil {
			return p, nil, err
		}
	}
	if warnings, err = c.collectScriptWarnings(r, slices.Collect(maps.Values(j.AllScripts()))...); err != nil {
		return p, nil, err
	}
	documents, err := j.Documents(r.Realm, c.NodeTypes)
	if err != nil {
		return p, nil, api.BadRequest(api.ShortenTo(err.Error(), api.MaxDetailBytes))
	}
	if err := c.keepJourneySecrets(r, documents); err != nil {
		return p, nil, err
	}
	providers, err := c.missingProviders(r, j)
	for _, d := range slices.Concat(providers, documents) {
		p.Writes = append(p.Writes, realm.DocumentWrite{Document: d})
	}
	return p, warnings, err
}

// explainJourneyConflict adds a message to the failure of a journey's precondition.
func explainJourneyConflict(err error) error {
	if errors.Is(err, realm.ErrConflict) {
		return api.Error{Status: http.StatusPreconditionFailed, Message: "The journey was not stored, because it or one of its nodes or scripts has changed: read it again and repeat your change"}
	}
	return err
}

// firstBlockingError returns a 400 error for the first error in a journey's validation report, or
// nil if there is none. Warnings and missing or disabled inner journeys do not block an import.
func firstBlockingError(report tree.Report) error {
	report = slices.DeleteFunc(report, func(p tree.Problem) bool {
		return p.Severity != tree.Error || p.Kind == tree.KindMissingInner || p.Kind == tree.KindDisabledInner
	})
	if len(report) == 0 {
		return nil
	}
	message := api.ShortenTo(report[0].Error(), api.MaxDetailBytes)
	if more := len(report) - 1; more > 0 {
		message += fmt.Sprintf(" (and %d more)", more)
	}
	return api.BadRequest(message)
}
