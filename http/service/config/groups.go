package config

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"sojourn/cts/record"
	"sojourn/http/service"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// GroupList is a list of group names in a document.
type GroupList struct {
	// Path holds the keys of the JSON objects, and the positions in arrays, that lead to the list.
	Path  []string
	Names []string
	// Encode, if set, returns the stored list for the given names.
	Encode func(names []string) []string
	// Assigns is true if the list puts users into its groups. Otherwise it is a rule for their members.
	Assigns bool
}

func (l GroupList) has(group string) bool {
	return slices.ContainsFunc(l.Names, func(name string) bool { return strings.EqualFold(name, group) })
}

func settingsGroups(d realm.Document) []GroupList {
	body := d.Body
	if d.Kind == realm.KindGlobal { // the paths are those of a realm's document, because a rename never writes this one
		body = valueAt(body, settings.GlobalWrapperKey(d.ID))
	}
	switch d.ID {
	case realm.DocumentSojourn:
		return append(listsIn(body, "roles", "administrators", "support", "readers"), listsIn(body, "mfa", "groups")...)
	case realm.DocumentProvider:
		return listsIn(body, "sojournConfig", "dynamicClientGroups")
	}
	return nil
}

func clientGroups(d realm.Document) []GroupList {
	return listsIn(d.Body, "sojournConfig", "allowedGroups", "claimGroups")
}

func providerGroups(d realm.Document) []GroupList {
	const attribute = "groupMappings"
	mappings, _ := amjson.Object(valueAt(d.Body, attribute)) // an invalid value maps nothing
	lists := listsIn(d.Body, attribute, slices.Sorted(maps.Keys(mappings))...)
	for i := range lists {
		lists[i].Assigns = true
	}
	return lists
}

// valueAt returns a member of a JSON object, or nil.
func valueAt(object json.RawMessage, key string) json.RawMessage {
	members, _ := amjson.Object(object) // anything else has no members
	return members[key]
}

// listsIn returns the lists that are set under the given keys in one top-level object of body.
func listsIn(body json.RawMessage, object string, keys ...string) (lists []GroupList) {
	members, _ := amjson.Object(valueAt(body, object)) // anything else has no members
	for _, key := range keys {
		if names, err := amjson.Strings(members[key]); err == nil && names != nil {
			lists = append(lists, GroupList{Path: []string{object, key}, Names: names})
		}
	}
	return lists
}

// withList returns a JSON object with names in place of the value at path.
func withList(object json.RawMessage, path, names []string) (json.RawMessage, error) {
	if len(path) == 0 {
		return amjson.Marshal(names)
	}
	var elements []json.RawMessage
	if i, err := strconv.Atoi(path[0]); err == nil && json.Unmarshal(object, &elements) == nil {
		if elements[i], err = withList(elements[i], path[1:], names); err != nil {
			return nil, err
		}
		return amjson.Marshal(elements)
	}
	members, err := amjson.Object(object)
	if err != nil {
		return nil, err
	}
	if members[path[0]], err = withList(members[path[0]], path[1:], names); err != nil {
		return nil, err
	}
	return amjson.Marshal(members)
}

// GroupRename is the first or the last step of renaming a group, between which its members move. The first step
// adds the new name to every rule that has the old one, and the last step removes the old name, so that a rule
// applies to each member all the time.
type GroupRename struct {
	Realm    realm.Name
	From, To string
	IsLast   bool
}

// NamePlan holds the changes of the configuration that follow from the rename or deletion of a group or a user.
type NamePlan struct {
	// Transaction must be committed with the write of the group or user. It has the documents and their history entries,
	// and fails with realm.ErrConflict if the configuration has changed since it was read.
	Transaction record.Transaction
	// ChangesRules is true if the last step takes the old name out of a rule.
	ChangesRules bool
	// Committed must be called once Transaction is stored.
	Committed func()
}

// PlanGroupRename plans one step of a rename. The first step returns a *service.ConflictError if a list has only the new
// name, or if a list that this service cannot change has only the old one.
func (s *Service) PlanGroupRename(ctx context.Context, rename GroupRename) (plan NamePlan, err error) {
	tx, err := s.plan(ctx, func(tx *Tx) error {
		for _, kind := range s.Kinds {
			if kind.Groups == nil {
				continue
			}
			documents, err := tx.Documents(ctx, kind.Name, kind.realmOf(rename.Realm))
			if err != nil {
				return err
			}
			for _, d := range documents {
				if err := rename.update(ctx, tx, kind, d, &plan); err != nil {
					return err
				}
			}
		}
		return nil
	})
	if err != nil {
		return plan, err
	}
	plan.attach(ctx, tx, rename.Realm)
	return plan, nil
}

// attach fills in Transaction and Committed from the writes of tx in the realm r.
func (plan *NamePlan) attach(ctx context.Context, tx *Tx, r realm.Name) {
	s := tx.service
	// Every write is attached, because a leader of release 0.4.0 commits only those together with the group.
	t := &plan.Transaction
	t.Attached = s.entriesFor(ctx, tx.writes)
	for _, w := range tx.writes {
		t.Attached = append(t.Attached, w.DocumentWrite())
	}
	for _, guard := range tx.guards {
		check := ifUnchanged(realm.DocumentWrite{Document: guard})
		check.CheckOnly = true
		t.Documents = append(t.Documents, check)
		if guard.Realm == r && len(tx.writes) > 0 {
			t.Attached = append(t.Attached, check.DocumentWrite)
		}
	}
	plan.Committed = func() {
		for _, w := range tx.writes {
			s.OnWrite(ctx, w)
		}
	}
}

// update adds the write of d to tx, if the step changes one of its lists.
func (r GroupRename) update(ctx context.Context, tx *Tx, kind Kind, d realm.Document, plan *NamePlan) (err error) {
	isWritable := !kind.Shared && tx.service.Writable(kind.Name) == nil
	for _, list := range kind.Groups(d) {
		if err := r.check(ctx, tx, d, list, isWritable); err != nil {
			return err
		}
		if !isWritable || !list.has(r.From) {
			continue
		}
		plan.ChangesRules = plan.ChangesRules || !list.Assigns
		names := r.apply(list)
		if slices.Equal(names, list.Names) {
			continue
		}
		if list.Encode != nil {
			names = list.Encode(names)
		}
		if d.Body, err = withList(d.Body, list.Path, names); err != nil {
			return err
		}
		if err := tx.Write(ctx, realm.DocumentWrite{Document: d}); err != nil {
			return err
		}
	}
	return nil
}

// apply returns the names of a list that has the old name, as they are after the step.
func (r GroupRename) apply(list GroupList) []string {
	names := slices.Clone(list.Names)
	isOld := func(name string) bool { return strings.EqualFold(name, r.From) }
	switch {
	case strings.EqualFold(r.From, r.To), !list.has(r.To) && (r.IsLast || list.Assigns):
		names[slices.IndexFunc(names, isOld)] = r.To
	case !list.has(r.To):
		return append(names, r.To)
	case !r.IsLast && !list.Assigns:
		return names
	}
	return slices.DeleteFunc(names, func(name string) bool { return isOld(name) && name != r.To })
}

// check refuses a first step after which a list would treat the two names differently.
func (r GroupRename) check(ctx context.Context, tx *Tx, d realm.Document, list GroupList, isWritable bool) error {
	if r.IsLast || list.has(r.From) == list.has(r.To) || list.has(r.From) && isWritable {
		return nil
	}
	if d.Kind == realm.KindGlobal {
		if applies, err := tx.inherits(ctx, r.Realm, d.ID, list.Path); err != nil || !applies {
			return err
		}
	}
	problem := fmt.Sprintf("already lists %q, and would then apply to this group: remove that name there, or choose another", r.To)
	switch {
	case list.has(r.To):
	case d.Kind == realm.KindGlobal:
		problem = "lists it for all realms: first add the new name there"
	default:
		problem = "lists it, and is loaded from the directory " + tx.service.RealmsDir + " (realmsDir): first add the new name to that file"
	}
	return &service.ConflictError{Reason: fmt.Sprintf("The group %q cannot be renamed, because %s of the %s %s", r.From, strings.Join(list.Path, "."), tx.service.Kinds.Identify(d), problem)}
}

// inherits reports whether a global list of groups can apply to a realm. An invalid value overrides nothing.
func (tx *Tx) inherits(ctx context.Context, r realm.Name, id string, path []string) (bool, error) {
	own, err := tx.current(ctx, realm.Document{Kind: realm.KindSettings, Realm: r, ID: id})
	_, invalid := settings.Layers{Process: realm.DefaultDeployment(), Realm: map[string]json.RawMessage{id: own.After}}.Settings()
	return invalid != nil || listsIn(own.After, path[0], path[1]) == nil, err
}
