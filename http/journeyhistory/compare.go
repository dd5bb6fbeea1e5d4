package journeyhistory

import (
	"cmp"
	"encoding/json"
	"maps"
	"reflect"
	"slices"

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
	d.Objects = h.compareJourneys(before, after)
	return d, err
}

// part is a tree, node or script in the form that is compared. It refers to nodes by name, and has no
// positions.
type part struct {
	name    string
	body    json.RawMessage
	secrets []string // the paths in body whose values are secret
}

// compareJourneys returns the parts that differ: first the tree, then nodes, and then scripts.
func (h *History) compareJourneys(before, after tree.Journey) []changelog.Object {
	labels := labelNodes(before, after)
	unchanged := findUnchangedNodes(before, after)
	oldParts := h.listParts(before, labels, unchanged)
	newParts := h.listParts(after, labels, unchanged)
	all := maps.Clone(oldParts)
	maps.Copy(all, newParts)
	objects := []changelog.Object{}
	for _, key := range slices.SortedFunc(maps.Keys(all), func(a, b partKey) int {
		return cmp.Or(cmp.Compare(slices.Index(partKinds(), a.kind), slices.Index(partKinds(), b.kind)), cmp.Compare(all[a].name, all[b].name), cmp.Compare(a.id, b.id))
	}) {
		oldPart, newPart := oldParts[key], newParts[key]
		o := changelog.Object{Kind: string(key.kind), ID: key.id, Name: all[key].name, Operation: changelog.Modified}
		switch {
		case oldPart.body == nil:
			o.Operation = changelog.Created
		case newPart.body == nil:
			o.Operation = changelog.Deleted
		}
		if o.Fields = changelog.Compare(oldPart.body, newPart.body, slices.Concat(oldPart.secrets, newPart.secrets)); len(o.Fields) > 0 {
			objects = append(objects, o)
		}
	}
	return objects
}

// findUnchangedNodes returns the nodes that are identical in the graphs of two journeys, which may be zero.
func findUnchangedNodes(before, after tree.Journey) map[tree.NodeID]bool {
	unchanged := map[tree.NodeID]bool{}
	if before.Tree != nil && after.Tree != nil {
		for id, vertex := range after.Tree.Nodes {
			unchanged[id] = reflect.DeepEqual(before.Tree.Nodes[id], vertex) && reflect.DeepEqual(before.Nodes[id], after.Nodes[id])
		}
	}
	return unchanged
}

// listParts returns the parts of j, which may be zero, except for the omitted nodes.
func (h *History) listParts(j tree.Journey, labels nodeLabels, omitted map[tree.NodeID]bool) map[partKey]part {
	parts := map[partKey]part{}
	for id, s := range j.Scripts {
		parts[partKey{realm.KindScript, id}] = part{name: s.Name, body: encodeScript(s)}
	}
	if j.Tree == nil {
		return parts
	}
	withoutNodes := *j.Tree
	withoutNodes.Nodes = nil
	encoded, _ := withoutNodes.Encode() // no conversion here can fail, because j was decoded from JSON
	settings, _ := amjson.Object(encoded)
	delete(settings, "nodes")
	delete(settings, "staticNodes")
	settings["entryNodeId"], _ = amjson.Marshal(labels.of(j.Tree.Entry))
	body, _ := amjson.Marshal(settings)
	parts[partKey{realm.KindTree, j.Tree.Name}] = part{body: body}
	for id, name := range NodeNames(j) {
		if omitted[id] {
			continue
		}
		body, _ := amjson.Marshal(listNodeFields(j, id, name, labels))
		_, secrets := h.types.OmitSecrets(j.Nodes[id])
		parts[partKey{realm.KindNode, string(id)}] = part{labels.of(id), body, secrets}
	}
	return parts
}

// listNodeFields returns a node's attributes, together with its name, type and connections.
func listNodeFields(j tree.Journey, id tree.NodeID, name string, labels nodeLabels) map[string]any {
	config, vertex := j.Nodes[id], j.Tree.Nodes[id]
	var connections, children []string
	for _, outcome := range slices.Sorted(maps.Keys(vertex.Connections)) {
		connections = append(connections, string(outcome)+" → "+labels.of(vertex.Connections[outcome]))
	}
	fields := map[string]any{"_type": cmp.Or(config.Type, vertex.Type), "displayName": name, "connections": connections}
	for attribute, value := range config.Attributes {
		fields[attribute] = value
	}
	onPage, _ := tree.Children(config) // an invalid page is compared as it is stored
	for _, child := range onPage {
		children = append(children, labels.of(child.ID))
		fields["nodes"] = children
	}
	return fields
}

// nodeLabels holds a distinct name for each node.
type nodeLabels map[tree.NodeID]string

func (l nodeLabels) of(id tree.NodeID) string { return cmp.Or(l[id], string(id)) }

// labelNodes labels each node with its name in the last version that has it. If several nodes have one name,
// their labels include the start of their IDs.
func labelNodes(versions ...tree.Journey) nodeLabels {
	labels, uses := nodeLabels{}, map[string]int{"Success": 1, "Failure": 1}
	for _, j := range versions {
		if j.Tree != nil {
			for id, name := range NodeNames(j) {
				labels[id] = cmp.Or(name, j.Nodes[id].Type)
			}
		}
	}
	for _, label := range labels {
		uses[label]++
	}
	for id, label := range labels {
		if uses[label] > 1 {
			labels[id] = label + " (" + string(id[:min(len(id), 8)]) + ")"
		}
	}
	labels[tree.Success], labels[tree.Failure] = "Success", "Failure"
	return labels
}

// NodeNames returns the display names of a journey's nodes by ID, including the nodes on pages.
func NodeNames(j tree.Journey) map[tree.NodeID]string {
	names := map[tree.NodeID]string{}
	for id, vertex := range j.Tree.Nodes {
		names[id] = vertex.DisplayName
		children, _ := tree.Children(j.Nodes[id]) // validation reports a malformed page
		for _, child := range children {
			names[child.ID] = child.DisplayName
		}
	}
	return names
}
