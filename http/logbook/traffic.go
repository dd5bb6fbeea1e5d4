package logbook

import (
	"cmp"
	"slices"
	"time"
)

// TrafficQuery selects the logins of one journey whose Traffic is requested.
type TrafficQuery struct {
	Realm   string `json:"realm"`
	Journey string `json:"journey"`
	// Since excludes the logins that started before the hour that contains this time. The zero time
	// excludes none.
	Since time.Time `json:"since,omitzero"`
}

// Traffic counts the logins that started with one journey, and the outcomes that they took.
type Traffic struct {
	// Started includes the logins that never submitted their first page.
	Started   int `json:"started"`
	Succeeded int `json:"succeeded"`
	Failed    int `json:"failed"`
	// Edges includes the edges of inner journeys. It omits the edges that no login took.
	Edges []EdgeCount `json:"edges"`
	// MissingMembers names the members whose counts are not included.
	MissingMembers []string `json:"missingMembers,omitempty"`
}

// Edge identifies an outcome of a node in a journey.
type Edge struct {
	Tree    string `json:"tree"`
	Node    string `json:"node"`
	Outcome string `json:"outcome"`
}

// EdgeCount is the number of times that logins took an edge. A login that loops is counted each time.
type EdgeCount struct {
	Edge

	// Name is the node's display name, or its type if it has none.
	Name  string `json:"name"`
	Count int    `json:"count"`
}

// TrafficSum adds up the Traffic of several hours or members. The zero value is an empty sum.
type TrafficSum struct {
	Started, Succeeded, Failed int

	edges map[Edge]*EdgeCount
}

// Add adds the counts of t to the sum.
func (s *TrafficSum) Add(t Traffic) {
	s.Started, s.Succeeded, s.Failed = s.Started+t.Started, s.Succeeded+t.Succeeded, s.Failed+t.Failed
	for _, e := range t.Edges {
		s.AddEdge(e)
	}
}

// AddEdge adds the count of one edge to the sum. The node's name replaces an earlier one.
func (s *TrafficSum) AddEdge(e EdgeCount) {
	sum := s.edges[e.Edge]
	if sum == nil {
		if s.edges == nil {
			s.edges = map[Edge]*EdgeCount{}
		}
		sum = &EdgeCount{Edge: e.Edge}
		s.edges[e.Edge] = sum
	}
	sum.Name, sum.Count = e.Name, sum.Count+e.Count
}

// Len returns the number of different edges in the sum.
func (s *TrafficSum) Len() int { return len(s.edges) }

// Traffic returns a copy of the sum, with the edges sorted by journey, node name and outcome.
func (s *TrafficSum) Traffic() Traffic {
	t := Traffic{Started: s.Started, Succeeded: s.Succeeded, Failed: s.Failed, Edges: make([]EdgeCount, 0, len(s.edges))}
	for _, e := range s.edges {
		t.Edges = append(t.Edges, *e)
	}
	slices.SortFunc(t.Edges, func(a, b EdgeCount) int {
		return cmp.Or(cmp.Compare(a.Tree, b.Tree), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Node, b.Node), cmp.Compare(a.Outcome, b.Outcome))
	})
	return t
}
