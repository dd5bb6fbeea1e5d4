package tree

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// MergeExports combines the exports of several files. A journey that occurs in more than one is
// rejected unless its definitions are identical.
func MergeExports(exports []Export) Export {
	var imp importer
	var ignored []string
	first := map[string]Journey{}
	differing := map[string]bool{}
	for _, e := range exports {
		imp.rejected = append(imp.rejected, e.Rejected...)
		ignored = append(ignored, e.Ignored...)
		for _, j := range e.Journeys {
			other, duplicate := first[j.Tree.Name]
			if duplicate {
				a, errA := j.Tree.Encode()
				b, errB := other.Tree.Encode()
				differing[j.Tree.Name] = differing[j.Tree.Name] || errA != nil || errB != nil || !bytes.Equal(a, b) || !j.isConsistentWith(other)
			} else {
				first[j.Tree.Name] = j
			}
			imp.journeys = append(imp.journeys, j)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(differing)) {
		if differing[name] {
			imp.rejected = append(imp.rejected, RejectedError{name, errors.New("another file defines it differently")})
			imp.journeys = slices.DeleteFunc(imp.journeys, func(j Journey) bool { return j.Tree.Name == name })
		}
	}
	imp.rejectConflicts()
	return Export{Journeys: importOrder(imp.journeys), Rejected: imp.rejected, Ignored: ignored}
}

// rejectConflicts rejects journeys that have different definitions of the same node, script or
// email template. Otherwise the last journey to be imported would silently change the others.
func (imp *importer) rejectConflicts() {
	owners := map[string][]int{} // for each node, script and template, the indexes of the journeys that define it
	for i, j := range imp.journeys {
		for id := range j.Nodes {
			owners["node "+string(id)] = append(owners["node "+string(id)], i)
		}
		for id := range j.Scripts {
			owners["script "+id] = append(owners["script "+id], i)
		}
		for name := range j.EmailTemplates {
			owners["email template "+name] = append(owners["email template "+name], i)
		}
	}
	conflicts := map[int]error{}
	for _, key := range slices.Sorted(maps.Keys(owners)) {
		indexes := owners[key]
		other := slices.IndexFunc(indexes, func(i int) bool { return !imp.journeys[i].hasSameDefinition(imp.journeys[indexes[0]], key) })
		if other < 0 {
			continue
		}
		for _, i := range indexes {
			conflicting := indexes[other]
			if imp.journeys[i].hasSameDefinition(imp.journeys[conflicting], key) {
				conflicting = indexes[0]
			}
			conflicts[i] = cmp.Or(conflicts[i], fmt.Errorf("%s is defined differently in journey %q of the same file: import one journey at a time, by name",
				key, imp.journeys[conflicting].Tree.Name))
		}
	}
	var kept []Journey
	for i, j := range imp.journeys {
		if err := conflicts[i]; err != nil {
			imp.rejected = append(imp.rejected, RejectedError{j.Tree.Name, err})
		} else {
			kept = append(kept, j)
		}
	}
	imp.journeys = kept
}

// isConsistentWith reports whether the nodes, scripts and email templates that both journeys define
// are identical.
func (j Journey) isConsistentWith(other Journey) bool {
	for id := range j.Nodes {
		if _, shared := other.Nodes[id]; shared && !j.hasSameDefinition(other, "node "+string(id)) {
			return false
		}
	}
	for id := range j.Scripts {
		if _, shared := other.Scripts[id]; shared && !j.hasSameDefinition(other, "script "+id) {
			return false
		}
	}
	for name := range j.EmailTemplates {
		if _, shared := other.EmailTemplates[name]; shared && !j.hasSameDefinition(other, "email template "+name) {
			return false
		}
	}
	return true
}

// hasSameDefinition reports whether two journeys define one resource identically. key is "node ID",
// "script ID" or "email template NAME".
func (j Journey) hasSameDefinition(other Journey, key string) bool {
	kind, id, _ := strings.Cut(key, " ")
	switch kind {
	case "node":
		return j.Nodes[NodeID(id)].equal(other.Nodes[NodeID(id)])
	case "script":
		return j.Scripts[id].Text == other.Scripts[id].Text
	}
	name := strings.TrimPrefix(id, "template ")
	return canonicalJSON(j.EmailTemplates[name]) == canonicalJSON(other.EmailTemplates[name])
}
