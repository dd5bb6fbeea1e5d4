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

// Join makes one export of several files. A journey that two of them have is taken
// when it is the same in both.
func Join(all []Export) Export {
	var d importer
	var ignored []string
	first := map[string]Journey{}
	differing := map[string]bool{}
	for _, e := range all {
		d.refused = append(d.refused, e.Refused...)
		ignored = append(ignored, e.Ignored...)
		for _, j := range e.Journeys {
			other, twice := first[j.Tree.Name]
			if twice {
				a, errA := j.Tree.Encode()
				b, errB := other.Tree.Encode()
				differing[j.Tree.Name] = differing[j.Tree.Name] || errA != nil || errB != nil || !bytes.Equal(a, b) || !j.agrees(other)
			} else {
				first[j.Tree.Name] = j
			}
			d.journeys = append(d.journeys, j)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(differing)) {
		if differing[name] {
			d.refused = append(d.refused, RefusedError{name, errors.New("another file defines it differently")})
			d.journeys = slices.DeleteFunc(d.journeys, func(j Journey) bool { return j.Tree.Name == name })
		}
	}
	d.settle()
	return Export{Journeys: importOrder(d.journeys), Refused: d.refused, Ignored: ignored}
}

// settle refuses journeys that define a node, a script or an email template
// differently: whichever came last would change the others.
func (d *importer) settle() {
	owners := map[string][]int{} // journeys by what they define
	for i, j := range d.journeys {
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
	faults := map[int]error{}
	for _, what := range slices.Sorted(maps.Keys(owners)) {
		several := owners[what]
		other := slices.IndexFunc(several, func(i int) bool { return !d.journeys[i].sameAs(d.journeys[several[0]], what) })
		if other < 0 {
			continue
		}
		for _, i := range several {
			with := several[other]
			if d.journeys[i].sameAs(d.journeys[with], what) {
				with = several[0]
			}
			faults[i] = cmp.Or(faults[i], fmt.Errorf("%s is defined differently in journey %q of the same file: import one journey at a time, by name",
				what, d.journeys[with].Tree.Name))
		}
	}
	var kept []Journey
	for i, j := range d.journeys {
		if err := faults[i]; err != nil {
			d.refused = append(d.refused, RefusedError{j.Tree.Name, err})
		} else {
			kept = append(kept, j)
		}
	}
	d.journeys = kept
}

// agrees reports whether what both journeys define is alike.
func (j Journey) agrees(other Journey) bool {
	for id := range j.Nodes {
		if _, both := other.Nodes[id]; both && !j.sameAs(other, "node "+string(id)) {
			return false
		}
	}
	for id := range j.Scripts {
		if _, both := other.Scripts[id]; both && !j.sameAs(other, "script "+id) {
			return false
		}
	}
	for name := range j.EmailTemplates {
		if _, both := other.EmailTemplates[name]; both && !j.sameAs(other, "email template "+name) {
			return false
		}
	}
	return true
}

// sameAs reports whether two journeys define something alike.
func (j Journey) sameAs(other Journey, what string) bool {
	kind, id, _ := strings.Cut(what, " ")
	switch kind {
	case "node":
		return j.Nodes[NodeID(id)].equal(other.Nodes[NodeID(id)])
	case "script":
		return j.Scripts[id].Text == other.Scripts[id].Text
	}
	name := strings.TrimPrefix(id, "template ")
	return canonical(j.EmailTemplates[name]) == canonical(other.EmailTemplates[name])
}
