package urlmatch

import (
	"slices"
	"strings"
)

// Index finds the patterns that match a resource. It tries only those whose literal end of the host and literal
// start of the path and query fit. The zero value is empty. Concurrent calls of Find are safe.
type Index struct {
	hosts       map[string]*hostIndex // by the literal end of the host
	hostLengths []int                 // of the keys of hosts
}

type hostIndex struct {
	entries map[string][]indexEntry // by the literal start of the path and query
	lengths []int                   // of the keys of entries
}

type indexEntry struct {
	pattern Pattern
	ids     []int
}

// Add adds a pattern under a number that the caller chooses.
func (x *Index) Add(p Pattern, id int) {
	host := p.globs.host
	if i := strings.LastIndexByte(host, '*'); i >= 0 {
		host = strings.TrimPrefix(host[i+1:], "-")
	}
	if x.hosts == nil {
		x.hosts = map[string]*hostIndex{}
	}
	h := x.hosts[host]
	if h == nil {
		h = &hostIndex{entries: map[string][]indexEntry{}}
		x.hosts[host] = h
		x.hostLengths = addLength(x.hostLengths, host)
	}
	prefix := literalPrefix(p.globs.path + p.globs.query)
	h.lengths = addLength(h.lengths, prefix)
	entries := h.entries[prefix]
	if last := len(entries) - 1; last >= 0 && entries[last].pattern == p {
		entries[last].ids = append(entries[last].ids, id)
		return
	}
	h.entries[prefix] = append(entries, indexEntry{pattern: p, ids: []int{id}})
}

func addLength(lengths []int, key string) []int {
	if slices.Contains(lengths, len(key)) {
		return lengths
	}
	return append(lengths, len(key))
}

// Find adds the numbers of the patterns that match r to ids. The result is sorted and has no duplicates.
func (x *Index) Find(ids []int, r Resource) []int {
	target := append(append(make([]byte, 0, 256), r.path...), r.query...)
	for _, hostLength := range x.hostLengths {
		if hostLength > len(r.host) {
			continue
		}
		h := x.hosts[r.host[len(r.host)-hostLength:]]
		if h == nil {
			continue
		}
		for _, length := range h.lengths {
			if length > len(target) {
				continue
			}
			for _, entry := range h.entries[string(target[:length])] {
				if entry.pattern.Matches(r) {
					ids = append(ids, entry.ids...)
				}
			}
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}
