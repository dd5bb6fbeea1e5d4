package journeys

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"reflect"
	"slices"

	"sojourn/actors/tree"
	"sojourn/http/changelog"
	"sojourn/http/client"
	"sojourn/http/wire"
)

// kindReplacedScript is the kind of the warning that a draft may overwrite a newer version of a script.
const kindReplacedScript tree.Kind = "replaced-script"

// Review holds what an administrator must know before an edited journey is published.
type Review struct {
	// Preview is zero if the journey has errors that the server cannot even preview.
	changelog.Preview

	// Problems holds the journey's errors and warnings, and a warning for each caller if it is disabled.
	Problems tree.Report
	Findings []Finding
	// Settings are those of the realm.
	Settings []wire.SettingInForce

	journey       tree.Journey // without the scripts that the realm already has
	before, after Content
}

// ReviewJourney returns the effects of publishing j, whose stored secrets may be null. stored must include what
// Index.FetchAffected returns for j. It stores nothing.
func ReviewJourney(ctx context.Context, c *client.Client, stored Content, j tree.Journey) (_ *Review, err error) {
	realmPath := string(stored.Set.Realm)
	export := tree.Export{Journeys: []tree.Journey{withStoredSecrets(j, stored.Set)}}
	r := &Review{
		Problems: slices.Concat(tree.ValidateImport(stored.Set, export, nodeTypes())[0].Report, ValidateReferences(j, nil, &stored.Resources), validateCallers(stored.Set, export)),
		Findings: AnalyzeCredentials(stored, export), journey: j, before: stored, after: stored.withJourney(j),
	}
	r.journey.Scripts = maps.Clone(j.Scripts)
	maps.DeleteFunc(r.journey.Scripts, stored.hasScript)
	if r.Settings, err = c.SettingsInForce(ctx, realmPath); err != nil {
		return nil, fmt.Errorf("read the realm's settings: %w", err)
	}
	attachments := validateAttachments(stored, j)
	r.Problems = slices.Concat(SuggestReplacements(j, r.Problems), validateSecondFactor(r.Settings, r.after.Set, j.Tree.Name), validateReplacedScripts(stored, r.journey), attachments)
	r.Preview, err = Preview(ctx, c, realmPath, withoutUnchangedNodes(r.journey, stored.Set), client.JourneyOptions{Force: true, Prune: true})
	if err != nil && (!client.IsStatus(err, http.StatusBadRequest) || r.Problems.Err() == nil) {
		return nil, err
	}
	r.Unchanged = r.Unchanged && len(attachments) == 0 // they are not part of the journey's revision
	if err := r.addSyntaxErrors(ctx, c, realmPath); err != nil {
		return nil, err
	}
	return r, nil
}

// addSyntaxErrors turns the preview's warnings about scripts that do not compile into errors. A broken journey can
// still be disabled, unless that also changes a script, which other journeys may share.
func (r *Review) addSyntaxErrors(ctx context.Context, c *client.Client, realmPath string) error {
	if len(r.Warnings) == 0 || !r.journey.Tree.Enabled && len(r.journey.Scripts) == 0 {
		return nil
	}
	complete, _ := r.after.Journey(r.journey.Tree.Name)
	report, err := validateSyntax(ctx, c, realmPath, complete)
	r.Problems = append(report, r.Problems...)
	r.Warnings = slices.DeleteFunc(r.Warnings, func(warning string) bool {
		return slices.ContainsFunc(report, func(p tree.Problem) bool { return p.Text == warning })
	})
	return err
}

// Versions returns any journey of the realm before and after the publication, in the form of FetchWithDependencies.
// before is nil for a new journey.
func (r *Review) Versions(name string) (before, after []tree.Journey) {
	return r.before.bundleWithDependencies(name), r.after.bundleWithDependencies(name)
}

// Publish stores the reviewed journey, and deletes the nodes that it leaves unused. base is the revision that
// the stored journey must have, or empty if it must not exist. The server refuses a change that would lock
// administrators out.
// draftRev, if not empty, is the revision of the draft to delete in the same transaction.
func (r *Review) Publish(ctx context.Context, c *client.Client, realmPath, base, draftRev, note string) (changelog.Publication, error) {
	return Store(ctx, c, realmPath, r.journey, client.JourneyOptions{Note: note, IfMatch: base, MustNotExist: base == "", Prune: true, KeepAccess: true, DiscardDraft: draftRev})
}

// withoutUnchangedNodes returns j without the nodes that are stored as they are, which shortens a preview. It retains
// pages and nodes with a script, because the server needs them to find their children and scripts.
func withoutUnchangedNodes(j tree.Journey, stored *tree.Set) tree.Journey {
	j.Nodes = maps.Clone(j.Nodes)
	maps.DeleteFunc(j.Nodes, func(id tree.NodeID, config tree.Config) bool {
		return config.ScriptKey() == "" && tree.BaseType(config.Type) != tree.PageType && reflect.DeepEqual(config, stored.Nodes[id])
	})
	return j
}

// withStoredSecrets returns j as the server would store it.
func withStoredSecrets(j tree.Journey, stored *tree.Set) tree.Journey {
	types := nodeTypes()
	j.Nodes = maps.Clone(j.Nodes)
	for id, config := range j.Nodes {
		j.Nodes[id], _ = types.KeepSecrets(config, stored.Nodes[id])
	}
	return j
}

// validateReplacedScripts warns about each script of j that replaces a stored script which the published journey
// does not use. The journey's revision does not cover such a script, so a newer version of it causes no conflict.
func validateReplacedScripts(stored Content, j tree.Journey) (report tree.Report) {
	published, _ := stored.Journey(j.Tree.Name) // a new journey has no scripts
	for _, id := range j.ScriptIDs() {
		_, isUsed := published.Scripts[id]
		if s, exists := stored.Scripts[id]; exists && !isUsed && j.Scripts[id].ID != "" {
			report = append(report, tree.Problem{
				Severity: tree.Warning, Kind: kindReplacedScript, Tree: j.Tree.Name,
				Text: fmt.Sprintf("the draft replaces the realm's script %q, which may have changed since it was copied into the draft: check the changed lines", s.Name),
			})
		}
	}
	return report
}

// validateCallers warns about the journeys that call the one journey of export, if that is disabled.
func validateCallers(stored *tree.Set, export tree.Export) (report tree.Report) {
	inner := export.Journeys[0].Tree
	if inner.Enabled {
		return nil
	}
	merged, types := stored.WithExport(export), nodeTypes()
	for _, name := range slices.Sorted(maps.Keys(stored.Trees)) {
		for _, p := range tree.Validate(merged, name, types) {
			if p.Kind == tree.KindDisabledInner && tree.InnerTreeName(merged.Nodes[p.Node]) == inner.Name {
				p.Severity = tree.Warning
				report = append(report, p)
			}
		}
	}
	return report
}
