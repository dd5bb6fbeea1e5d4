package admin

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"

	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/http/api"
	"sojourn/http/changelog"
	"sojourn/http/journeyhistory"
	"sojourn/http/service/config"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// putJourney atomically imports a journey in the export format of the frodo tool, with its nodes,
// scripts, email templates and identity providers. PingAM has no such operation. Inner journeys
// must be imported separately. With force=true, a journey is stored even if it has errors, as in
// PingAM. Script errors are only returned as warnings. If-Match refers to the ETag of getJourney.
func (c Config) putJourney(r *api.Request, h *journeyhistory.History, name string) error {
	j, err := parseJourney(r, name)
	if err != nil {
		return err
	}
	p, err := c.preparePublication(r, h, j, parsePublishOptions(r, false))
	if err != nil {
		return err
	}
	p.DiscardDraft = r.Query.Get("discardDraft")
	result, err := c.publish(r, p)
	if err != nil {
		return err
	}
	status := http.StatusOK
	if result.Created {
		status = http.StatusCreated
	}
	api.SetETag(r, result.Revision)
	resp := struct {
		ID string `json:"_id"`
		changelog.Publication
	}{name, p.describe(result)}
	if r.Buf, err = amjson.Marshal(resp); err != nil {
		return err
	}
	r.Write(status, r.Buf)
	return nil
}

// deleteJourney atomically deletes a journey and the nodes that no other journey uses.
func (c Config) deleteJourney(r *api.Request, h *journeyhistory.History, name string) error {
	precondition, err := api.ParsePrecondition(r)
	_, revision := h.Journey(name)
	switch {
	case err != nil:
		return err
	case revision == "":
		return realm.ErrNoDocument
	case !journeyhistory.Satisfies(revision, precondition):
		return realm.ErrConflict
	}
	p := &publication{Publication: journeyhistory.Publication{
		Journey: name, Precondition: realm.Precondition{IfMatch: revision}, DiscardDraft: r.Query.Get("discardDraft"),
		Writes: []realm.DocumentWrite{{Document: realm.Document{Kind: realm.KindTree, Realm: r.Realm, ID: name}, Delete: true}},
	}}
	c.deleteUnusedNodes(r, h, p)
	if _, err := c.apply(r, func(_ Config, tx *config.Tx) error { return tx.Publish(r.Context(), p.Publication) }); err != nil {
		return err
	}
	return api.WriteSuccess(r)
}

// previewJourney responds with the effect that putJourney would have, and stores nothing. It also
// checks the stored scripts that the journey uses. It is not a parameter of putJourney, because earlier
// releases would ignore that and store the journey.
func (c Config) previewJourney(r *api.Request, h *journeyhistory.History, name string) error {
	j, err := parseJourney(r, name)
	if err != nil {
		return err
	}
	p, err := c.preparePublication(r, h, j, parsePublishOptions(r, true))
	if err != nil {
		return err
	}
	var storedScripts []tree.Script
	for _, id := range j.ScriptIDs() {
		if _, isImported := j.Scripts[id]; !isImported && h.Script(id).Text != "" {
			storedScripts = append(storedScripts, h.Script(id))
		}
	}
	warnings, err := c.checkScripts(r.Context(), r.Realm, p.log, storedScripts...)
	if err != nil {
		return err
	}
	p.warnings = append(p.warnings, warnings...)
	result, err := c.publish(r, p)
	if err != nil {
		return err
	}
	_, revision := h.Journey(name)
	return api.WriteJSON(r, changelog.Preview{Publication: p.describe(result), Objects: h.ListChangedObjects(name, p.Writes), Unchanged: result.Revision == revision})
}

// parseJourney returns the named journey from the request's body.
func parseJourney(r *api.Request, name string) (tree.Journey, error) {
	body, err := r.Body()
	if err != nil {
		return tree.Journey{}, err
	}
	j, err := tree.DecodeJourney(body)
	switch {
	case errors.Is(err, tree.ErrNotOneJourney), err == nil && j.Tree.Name != name:
		return tree.Journey{}, api.BadRequest("The body must contain only the journey named in the path")
	case err != nil:
		return tree.Journey{}, api.BadRequest(api.ShortenTo(err.Error(), api.MaxDetailBytes))
	}
	return j, nil
}

// publishOptions specifies how a whole journey is stored. See client.JourneyOptions.
type publishOptions struct {
	note                             string
	force, prune, keepAccess, dryRun bool
}

func parsePublishOptions(r *api.Request, dryRun bool) publishOptions {
	isSet := func(parameter string) bool { return r.Query.Get(parameter) == "true" }
	return publishOptions{note: r.Query.Get("note"), force: isSet("force"), prune: isSet("prune"), keepAccess: isSet("keepAccess"), dryRun: dryRun}
}

// publication holds the writes that store a whole journey, and what the client must know about them.
type publication struct {
	journeyhistory.Publication

	dryRun   bool
	log      *slog.Logger // discards the messages of a dry run
	warnings []string
	lockout  changelog.Lockout
}

func (p *publication) describe(result journeyhistory.Result) changelog.Publication {
	return changelog.Publication{Version: result.Version, AffectedJourneys: result.Affected, Warnings: p.warnings, Lockout: p.lockout}
}

// preparePublication validates j, and returns the writes that store it under the request's precondition.
func (c Config) preparePublication(r *api.Request, h *journeyhistory.History, j tree.Journey, o publishOptions) (_ *publication, err error) {
	p := &publication{Publication: journeyhistory.Publication{Journey: j.Tree.Name, Note: o.note}, dryRun: o.dryRun, log: r.Logger()}
	if o.dryRun {
		p.log = slog.New(slog.DiscardHandler)
	}
	if utf8.RuneCountInString(o.note) > journeyhistory.MaxNoteLength {
		return nil, api.BadRequest(fmt.Sprintf("The note is too long: use at most %d characters", journeyhistory.MaxNoteLength))
	}
	if p.Precondition, err = api.ParsePrecondition(r); err != nil {
		return nil, err
	}
	if !o.force {
		if err := firstBlockingError(tree.ValidateImport(&tree.Set{Realm: r.Realm}, tree.Export{Journeys: []tree.Journey{j}}, c.NodeTypes)[0].Report); err != nil {
			return nil, err
		}
	}
	if p.warnings, err = c.checkScripts(r.Context(), r.Realm, p.log, slices.Collect(maps.Values(j.AllScripts()))...); err != nil {
		return nil, err
	}
	if err := c.addWrites(r, p, j); err != nil {
		return nil, err
	}
	if stored, _ := h.Journey(p.Journey); r.Settings.MFA.Mode == realm.MFABuiltIn && stored.Tree != nil && stored.Tree.BuiltIn() && !j.Tree.BuiltIn() {
		p.warnings = append(p.warnings, "the journey stops being a built-in journey, so it asks users for their second factor only if it has a node for that")
	}
	if o.prune {
		c.deleteUnusedNodes(r, h, p)
	}
	if p.lockout, err = c.checkJourneyLockout(r, h, p.Journey, p.Writes); err == nil && o.keepAccess && p.lockout.Certain {
		err = api.Error{Status: http.StatusUnprocessableEntity, Message: "The change would lock administrators out: " + api.ShortenTo(p.lockout.Problems[0], api.MaxDetailBytes)}
	}
	return p, err
}

// addWrites adds writes to p for the documents of j, and for the identity providers that j needs and the realm
// lacks. If an imported node omits a secret, the stored secret is retained, so that importing an export without
// secrets does not erase them.
func (c Config) addWrites(r *api.Request, p *publication, j tree.Journey) error {
	documents, err := j.Documents(r.Realm, c.NodeTypes)
	if err != nil {
		return api.BadRequest(api.ShortenTo(err.Error(), api.MaxDetailBytes))
	}
	providers, err := c.missingProviders(r, j)
	if err != nil {
		return err
	}
	names := journeyhistory.NodeNames(j)
	for _, d := range slices.Concat(providers, documents) {
		if d.Kind == realm.KindNode {
			stored, err := c.documents.Document(r.Context(), d.Kind, d.Realm, d.ID)
			if err != nil && !errors.Is(err, realm.ErrNoDocument) {
				return err
			}
			var dropped []string
			if d.Body, dropped, err = c.NodeTypes.KeepDocumentSecrets(d.Body, stored.Body); err != nil {
				return err
			}
			for _, secret := range dropped {
				p.log.Warn("removed a stored secret from a node: set it again if the node needs it", "reason", node.DroppedSecretReason, "node", d.ID, "attributes", secret)
				p.warnings = append(p.warnings, fmt.Sprintf("node %q loses its secret %s, because %s", names[tree.NodeID(d.ID)], secret, node.DroppedSecretReason))
			}
		}
		p.Writes = append(p.Writes, realm.DocumentWrite{Document: d})
	}
	return nil
}

// deleteUnusedNodes adds the deletion of the nodes that p removes from its journey, unless another journey
// uses them. Logins in progress are not affected, because they run on a stored copy of their version.
func (c Config) deleteUnusedNodes(r *api.Request, h *journeyhistory.History, p *publication) {
	stored, _ := h.Journey(p.Journey)
	for _, id := range h.ListUnusedNodes(p.Journey, p.Writes) {
		p.Writes = append(p.Writes, realm.DocumentWrite{Document: realm.Document{Kind: realm.KindNode, Realm: r.Realm, ID: string(id)}, Delete: true})
		if _, secrets := c.NodeTypes.OmitSecrets(stored.Nodes[id]); len(secrets) > 0 {
			p.warnings = append(p.warnings, fmt.Sprintf("node %q is deleted with its secret %s, which a rollback cannot restore", journeyhistory.NodeNames(stored)[id], strings.Join(secrets, ", ")))
		}
	}
}

// publish commits p, or only computes its result if it is a dry run.
func (c Config) publish(r *api.Request, p *publication) (journeyhistory.Result, error) {
	change := func(tx *config.Tx) error { return tx.Publish(r.Context(), p.Publication) }
	if p.dryRun {
		result, err := c.Service.DryRun(r.Context(), change)
		return result.Journey, explainJourneyConflict(err)
	}
	if err := c.authorizeWrite(r, realm.KindTree); err != nil {
		return journeyhistory.Result{}, err
	}
	result, err := c.Service.Apply(r.Context(), p.log, change)
	return result.Journey, explainJourneyConflict(err)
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
