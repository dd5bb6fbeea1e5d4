package journeyhistory

import (
	"cmp"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"

	"sojourn/actors/tree"
	"sojourn/http/changelog"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// Compare returns the difference between two versions of a journey. If to is zero, it is the latest
// version. If from is zero, it is the version before to, or nothing if to is the first.
func (h *History) Compare(name string, from, to int) (d changelog.JourneyDifference, err error) {
	versions, err := h.Versions(name)
	if err != nil {
		return d, err
	}
	d.To = cmp.Or(to, versions[0].Number)
	d.From = cmp.Or(from, d.To-1)
	_, after, err := h.readVersion(name, d.To)
	var before tree.Journey
	if err == nil && d.From != 0 {
		_, before, err = h.readVersion(name, d.From)
	}
	d.Objects = compareJourneys(before, after)
	return d, err
}

// part is a tree, node or script in the form that is compared.
type part struct {
	name string
	body json.RawMessage
}

// listParts returns the parts of j, which may be zero.
func listParts(j tree.Journey) map[partKey]part {
	parts := map[partKey]part{}
	if j.Tree == nil {
		return parts
	}
	body, _ := j.Tree.Encode() // this and the next encoding cannot fail, because j was decoded from JSON
	parts[partKey{realm.KindTree, j.Tree.Name}] = part{body: body}
	for id, config := range j.Nodes {
		attributes := map[string]any{"_type": config.Type}
		for name, value := range config.Attributes {
			attributes[name] = value
		}
		body, _ := amjson.Marshal(attributes)
		parts[partKey{realm.KindNode, string(id)}] = part{cmp.Or(j.Tree.Nodes[id].DisplayName, config.Type), body}
	}
	for id, s := range j.Scripts {
		parts[partKey{realm.KindScript, id}] = part{s.Name, encodeScript(s)}
	}
	return parts
}

// positionPath matches the paths of the attributes of a tree that only place its nodes in a diagram.
var positionPath = regexp.MustCompile(`^(nodes|staticNodes)\.[^.]+\.[xy]$`)

// compareJourneys returns the parts that differ: first the tree, then nodes, and then scripts.
func compareJourneys(before, after tree.Journey) []changelog.Object {
	oldParts, newParts := listParts(before), listParts(after)
	all := maps.Clone(oldParts)
	maps.Copy(all, newParts)
	objects := []changelog.Object{}
	for _, key := range slices.SortedFunc(maps.Keys(all), compareKeys) {
		oldBody, newBody := oldParts[key].body, newParts[key].body
		o := changelog.Object{Kind: string(key.kind), ID: key.id, Name: all[key].name, Operation: changelog.Modified, Fields: changelog.Compare(oldBody, newBody, nil)}
		switch {
		case oldBody == nil:
			o.Operation = changelog.Created
		case newBody == nil:
			o.Operation = changelog.Deleted
		}
		if key.kind == realm.KindTree {
			o.Fields = nameNodes(slices.DeleteFunc(o.Fields, func(f changelog.Field) bool { return positionPath.MatchString(f.Path) }), all)
		}
		if len(o.Fields) > 0 {
			objects = append(objects, o)
		}
	}
	return objects
}

func compareKeys(a, b partKey) int {
	return cmp.Or(cmp.Compare(slices.Index(partKinds(), a.kind), slices.Index(partKinds(), b.kind)), cmp.Compare(a.id, b.id))
}

// nameNodes replaces the node IDs in the fields of a tree with the nodes' names and the start of their IDs.
func nameNodes(fields []changelog.Field, parts map[partKey]part) []changelog.Field {
	labels := map[string]string{string(tree.Success): "Success", string(tree.Failure): "Failure"}
	for key, p := range parts {
		if key.kind == realm.KindNode {
			labels[key.id] = p.name + " (" + key.id[:min(len(key.id), 8)] + ")"
		}
	}
	relabel := func(value json.RawMessage) json.RawMessage {
		if id, _ := amjson.String(value); labels[id] != "" { // other values than strings are no IDs
			value, _ = amjson.Marshal(labels[id])
		}
		return value
	}
	for i, f := range fields {
		segments := strings.Split(f.Path, ".")
		for n, segment := range segments {
			segments[n] = cmp.Or(labels[segment], segment)
		}
		fields[i].Path, fields[i].Before, fields[i].After = strings.Join(segments, "."), relabel(f.Before), relabel(f.After)
	}
	return fields
}
