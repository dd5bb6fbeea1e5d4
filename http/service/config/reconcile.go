package config

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"

	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/http/changelog"
	"sojourn/http/service"
	"sojourn/internal/realm"
)

// Desired is the configuration that files define.
type Desired struct {
	// Documents are stored unless they mean the same as the stored ones. The document of a realm can lack a body,
	// and then only creates the realm if it is missing.
	Documents []realm.Document
	// Realms lists the realms in which other documents are left over, and Global does the same for the global settings.
	Realms []realm.Name
	Global bool
	// Deletes reports whether a document that is left over is deleted. The nodes of a journey go with it.
	Deletes func(realm.Document) bool
	// KeepsBaseline retains those settings of the security baseline that the documents would weaken by omission,
	// and gives them to new realms unless Global is set.
	KeepsBaseline bool
	// AllowsUnresolved stores a document although one of its placeholders has no value.
	AllowsUnresolved bool
	// IsIndivisible refuses a change that the cluster could store only in several steps, as during an upgrade.
	IsIndivisible bool
}

// ForAPI returns the documents and their scope as a request has them.
func (d Desired) ForAPI() changelog.Configuration {
	c := changelog.Configuration{Global: d.Global}
	for _, name := range d.Realms {
		c.Realms = append(c.Realms, string(name))
	}
	for _, document := range d.Documents {
		c.Documents = append(c.Documents, ForAPI(document))
	}
	return c
}

// Difference is what Reconcile has found.
type Difference struct {
	Changes []changelog.RealmChange
	// LeftOver names the documents that are stored, but neither desired nor deleted.
	LeftOver []Problem
	// Unresolved lists the desired documents with a placeholder that has no value.
	Unresolved []Problem
}

// Reconcile adds the writes that turn the stored configuration into the desired one. If documents are invalid, the
// error is a Refusals with all of them.
func (tx *Tx) Reconcile(ctx context.Context, desired Desired) (Difference, error) {
	tx.isIndivisible = desired.IsIndivisible
	r := reconciler{Tx: tx, Desired: desired, isDesired: map[Address]bool{}}
	byKind := map[realm.DocumentKind][]realm.Document{}
	for _, d := range desired.Documents {
		r.isDesired[AddressOf(d)] = true
		byKind[d.Kind] = append(byKind[d.Kind], d)
	}
	for _, kind := range tx.service.Kinds {
		if err := r.reconcileKind(ctx, kind, byKind[kind.Name]); err != nil {
			return Difference{}, err
		}
		delete(byKind, kind.Name)
	}
	for kind := range byKind {
		return Difference{}, service.Invalid("", "There is no kind of configuration %.80q", kind)
	}
	if err := r.deleteUnusedNodes(ctx); err != nil {
		return Difference{}, err
	}
	if len(r.refusals) > 0 {
		others, err := tx.check(ctx)
		return Difference{}, cmp.Or(err, error(append(r.refusals, others...)))
	}
	r.describe()
	return r.Difference, nil
}

type reconciler struct {
	*Tx
	Desired
	Difference

	isDesired map[Address]bool
	global    Bodies // after the change, once that kind is done
	refusals  Refusals
}

func (r *reconciler) reconcileKind(ctx context.Context, kind Kind, documents []realm.Document) (err error) {
	for _, d := range documents {
		if isPlaced, err := r.checkPlace(ctx, kind, d); err != nil {
			return err
		} else if !isPlaced {
			continue
		}
		if err := r.put(ctx, kind, d); err != nil {
			return err
		}
	}
	realms := r.Realms
	switch {
	case kind.Name == realm.KindNode, kind.StaysInPlace, kind.Name == realm.KindGlobal && !r.Global:
		realms = nil
	case kind.Shared:
		realms = []realm.Name{realm.Root}
	}
	for _, name := range realms {
		if err := r.findLeftOver(ctx, kind, name); err != nil {
			return err
		}
	}
	if kind.Name == realm.KindGlobal {
		r.global, err = readBodies(ctx, r.Tx, kind.Name, realm.Root)
	}
	if kind.Name == realm.KindSettings && r.KeepsBaseline && !r.Global {
		err = r.giveBaselineToNewRealms(ctx)
	}
	return err
}

// checkPlace refuses a document that no route of the REST API could have: one without a body or ID, or outside a realm.
func (r *reconciler) checkPlace(ctx context.Context, kind Kind, d realm.Document) (isPlaced bool, err error) {
	reason := ""
	switch {
	case d.ID == "" || d.Body == nil && d.Kind != realm.KindRealm:
		reason = "it needs an ID and a body"
	case d.Realm != kind.realmOf(d.Realm):
		reason = "it belongs to the top-level realm"
	case d.Realm != realm.Root:
		declared, err := r.current(ctx, realm.Document{Kind: realm.KindRealm, Realm: realm.Root, ID: string(d.Realm)})
		if err != nil {
			return false, err
		}
		if declared.After == nil || realm.StateOf(declared.documentWith(declared.After)) != realm.Complete {
			reason = "its realm does not exist, or is being deleted or restored"
		}
	}
	if reason != "" {
		r.refusals = append(r.refusals, Problem{Address: AddressOf(d), Err: service.Invalid("", "%s", reason)})
	}
	return reason == "", nil
}

func (r *reconciler) findLeftOver(ctx context.Context, kind Kind, name realm.Name) error {
	stored, err := r.Tx.Documents(ctx, kind.Name, name)
	for _, d := range stored {
		switch {
		case err != nil || r.isDesired[AddressOf(d)]:
		case r.Deletes(d):
			d.Body = nil
			err = r.put(ctx, kind, d)
		case !kind.HasData:
			r.LeftOver = append(r.LeftOver, Problem{Address: AddressOf(d), Err: errors.New(r.service.Kinds.Identify(d))})
		}
	}
	return err
}

// put stores d, or deletes it if it has no body and is not desired. It returns only the errors of the store.
func (r *reconciler) put(ctx context.Context, kind Kind, d realm.Document) error {
	w, err := r.current(ctx, d)
	if err != nil {
		return err
	}
	if d.Kind == realm.KindRealm && d.Body == nil && r.isDesired[AddressOf(d)] {
		if w.Before != nil {
			return nil
		}
		d.Body = json.RawMessage("{}")
	}
	if d.ID == realm.DocumentSojourn && r.KeepsBaseline && (d.Kind == realm.KindSettings || d.Kind == realm.KindGlobal) {
		if d.Body, err = r.keepBaseline(ctx, d); err != nil {
			return err
		}
	}
	known := len(r.result.Warnings)
	w.After = nil
	if d.Body != nil {
		w.After, err = r.draft(d, w.Before).Prepare()
	}
	var unresolved error
	if err == nil {
		unresolved = r.checkPlaceholders(kind, w)
	}
	switch {
	case err == nil && r.meansTheSame(kind, w):
		r.result.Warnings = r.result.Warnings[:known]
	case err == nil && (unresolved == nil || r.AllowsUnresolved):
		r.refusals.add(w, r.record(w))
	default:
		r.refusals.add(w, cmp.Or(err, unresolved))
	}
	if unresolved != nil {
		r.Unresolved = append(r.Unresolved, Problem{Address: w.Address(), Err: unresolved})
	}
	return nil
}

func (r *reconciler) keepBaseline(ctx context.Context, d realm.Document) (json.RawMessage, error) {
	layers, err := r.service.Layers(ctx, r.Tx, d.Realm)
	if err != nil {
		return nil, err
	}
	if body, err := layers.KeepBaseline(d.Body, d.Kind == realm.KindGlobal); err == nil {
		return body, nil
	}
	return d.Body, nil // Prepare reports why it is invalid
}

func (r *reconciler) giveBaselineToNewRealms(ctx context.Context) error {
	for _, name := range r.NewRealms() {
		if err := r.AddBaseline(ctx, name); err != nil {
			return err
		}
		r.isDesired[Address{Kind: realm.KindSettings, Realm: name, ID: realm.DocumentSojourn}] = true
	}
	return nil
}

// AddBaseline gives a new realm those settings of the security baseline that it neither sets nor inherits.
func (tx *Tx) AddBaseline(ctx context.Context, name realm.Name) error {
	layers, err := tx.service.Layers(ctx, tx, name)
	if err != nil {
		return err
	}
	body, err := layers.InitialDocument()
	if err != nil || body == nil {
		return err
	}
	return tx.Write(ctx, realm.DocumentWrite{Document: realm.Document{Kind: realm.KindSettings, Realm: name, ID: realm.DocumentSojourn, Body: body}})
}

// meansTheSame reports whether w has no effect.
func (r *reconciler) meansTheSame(kind Kind, w Write) bool {
	if bytes.Equal(w.Before, w.After) {
		return true
	}
	if ExistsOnlyIfStored(w.documentWith(nil)) && (w.Before == nil || w.After == nil) {
		return false
	}
	canonical := func(body []byte) json.RawMessage {
		if w.Kind == realm.KindGlobal && w.ID == realm.DocumentSojourn {
			body = withExplicitDefaults(Bodies{w.ID: body})[w.ID]
		}
		return EncodeValue(DecodeObject(kind.Minimal(w.documentWith(body), r.global)))
	}
	return bytes.Equal(canonical(w.Before), canonical(w.After))
}

// checkPlaceholders returns an error if a placeholder in the result of w would be used without a value.
func (r *reconciler) checkPlaceholders(kind Kind, w Write) error {
	if w.Kind == realm.KindAgent || !node.HasPlaceholder(strings.ReplaceAll(string(w.After), `\u0026`, "&")) { // only a profile's password is used
		return nil
	}
	var c tree.Config
	_ = json.Unmarshal(kind.Minimal(w.documentWith(w.After), r.global), &c.Attributes) // Prepare has accepted it
	if kind.ResolvesPlaceholders {
		if _, missing := node.ResolvePlaceholders(c, r.service.LookupPlaceholder); len(missing) > 0 {
			return service.Invalid("", "there is no value for &{%s}: set it in the server's scripts.values", strings.Join(missing, "}, &{"))
		}
		return nil
	}
	fields := DecodeObject(EncodeValue(c.Attributes))
	for _, s := range settingsOf(w.Kind, w.ID) {
		if s.Ignored {
			delete(groupOf(SettingsIn(w.documentWith(nil), fields), s), s.Name())
		}
	}
	for _, key := range slices.Sorted(maps.Keys(fields)) {
		if node.HasPlaceholder(string(EncodeValue(fields[key]))) {
			return &realm.SettingError{Attribute: key, Detail: "placeholders are not resolved here: write the value, or use fromEnv or fromFile in YAML"}
		}
	}
	return nil
}

// deleteUnusedNodes deletes the nodes that only replaced or deleted journeys have used.
func (r *reconciler) deleteUnusedNodes(ctx context.Context) error {
	var readErr error
	nodesOf := func(documents Reader, journey realm.Document) []string {
		return NodesOf(journey, func(id string) []byte {
			d, err := documents.Document(ctx, realm.KindNode, journey.Realm, id)
			if !errors.Is(err, realm.ErrNoDocument) {
				readErr = cmp.Or(readErr, err)
			}
			return d.Body
		})
	}
	unused := map[realm.Name]map[string]bool{}
	for _, w := range r.writes {
		var candidates []string
		if before := w.documentWith(w.Before); w.Kind == realm.KindTree {
			candidates = nodesOf(r.service, before)
		} else if page, _ := tree.DecodeNode(w.Before); w.Kind == realm.KindNode {
			children, _ := tree.Children(page) // any other node has none
			for _, child := range children {
				candidates = append(candidates, string(child.ID))
			}
		}
		for _, id := range candidates {
			if r.isDesired[Address{Kind: realm.KindNode, Realm: w.Realm, ID: id}] {
				continue
			}
			if unused[w.Realm] == nil {
				unused[w.Realm] = map[string]bool{}
			}
			unused[w.Realm][id] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(unused)) {
		journeys, err := r.Tx.Documents(ctx, realm.KindTree, name)
		for _, journey := range journeys {
			for _, id := range nodesOf(r.Tx, journey) {
				delete(unused[name], id)
			}
		}
		for _, id := range slices.Sorted(maps.Keys(unused[name])) {
			err = cmp.Or(err, r.Write(ctx, realm.DocumentWrite{Document: realm.Document{Kind: realm.KindNode, Realm: name, ID: id}, Delete: true}))
		}
		readErr = cmp.Or(readErr, err)
	}
	return readErr
}

// describe fills Changes, without the values that have no effect.
func (r *reconciler) describe() {
	byRealm := map[realm.Name][]changelog.Object{}
	for _, w := range r.writes {
		if kind := r.service.Kinds.Of(w.Kind); w.Before != nil || w.After != nil {
			owner := w.owner()
			w.Before = kind.Minimal(w.documentWith(w.Before), r.global)
			w.After = kind.Minimal(w.documentWith(w.After), r.global)
			object := kind.describe(w, r.service.NodeTypes, w.After != nil || !kind.GrantsLogin) // of the others, the name says enough
			object.Incomplete = object.Incomplete && w.After != nil
			byRealm[owner] = append(byRealm[owner], object)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byRealm)) {
		r.Changes = append(r.Changes, changelog.RealmChange{Realm: string(name), Objects: byRealm[name]})
	}
}
