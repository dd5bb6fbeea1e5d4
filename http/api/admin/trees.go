package admin

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"sojourn/actors/tree"
	"sojourn/http/api"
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
// PingAM. Script errors are only returned as warnings.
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
	types := c.NodeTypes
	if r.Query.Get("force") != "true" {
		if err := firstBlockingError(tree.ValidateImport(&tree.Set{Realm: r.Realm}, export, types)[0].Report); err != nil {
			return err
		}
	}
	warnings, err := c.collectScriptWarnings(r, slices.Collect(maps.Values(export.Journeys[0].AllScripts()))...)
	if err != nil {
		return err
	}
	documents, err := export.Journeys[0].Documents(r.Realm, types)
	if err != nil {
		return api.BadRequest(api.ShortenTo(err.Error(), api.MaxDetailBytes))
	}
	if err := c.keepJourneySecrets(r, documents); err != nil {
		return err
	}
	providers, err := c.missingProviders(r, export.Journeys[0])
	if err != nil {
		return err
	}
	documents = append(providers, documents...)
	writes := make([]realm.DocumentWrite, len(documents))
	for i, d := range documents {
		writes[i].Document = d
	}
	existed, err := c.Documents.WriteDocuments(r.Context(), writes)
	if err != nil {
		return err
	}
	status := http.StatusOK
	if !existed[len(existed)-1] { // the last document is the journey itself
		status = http.StatusCreated
	}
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
