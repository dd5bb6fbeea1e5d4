package logbook

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// TrafficQuery selects the logins of one journey whose Traffic is requested.
type TrafficQuery struct {
	// Segment restricts the query to a version, an application or both. Its zero fields match all logins.
	Segment

	Realm   string `json:"realm"`
	Journey string `json:"journey"`
	// Since excludes the logins that started before the hour that contains this time. The zero time
	// excludes none.
	Since time.Time `json:"since,omitzero"`
}

// Segment identifies the logins that started with one version of a journey, for one application. The
// fields are those of Login, except that Application can be OtherApplications.
type Segment struct {
	Version     int    `json:"version,omitempty"`
	Application string `json:"application,omitempty"`
}

// OtherApplications stands for the applications that a member has not counted separately, to save memory.
const OtherApplications = "(other)"

// Totals counts logins by their result.
type Totals struct {
	// Started includes the logins that never submitted their first page.
	Started   int `json:"started"`
	Succeeded int `json:"succeeded"`
	Failed    int `json:"failed"`
}

// SuccessPercent returns the share of the started logins that succeeded. It is 100 only if all did.
func (t Totals) SuccessPercent() int { return 100 * t.Succeeded / max(t.Started, t.Succeeded, 1) }

func (t Totals) plus(other Totals) Totals {
	return Totals{t.Started + other.Started, t.Succeeded + other.Succeeded, t.Failed + other.Failed}
}

// Traffic counts the logins that started with one journey, and the outcomes that they took.
type Traffic struct {
	Totals

	// Edges includes the edges of inner journeys. It omits the edges that no login took.
	Edges []EdgeCount `json:"edges"`
	// Left counts the logins that reached a node but took none of its outcomes. A login that left in an
	// inner journey also counts at the calling node. The counts of a single member can be negative.
	Left []EdgeCount `json:"left"`
	// Versions has the totals of each version, even if the query selects one. Applications has those of
	// each application in the same way. The key is the zero value for logins that have none.
	Versions     map[int]Totals    `json:"versions,omitempty"`
	Applications map[string]Totals `json:"applications,omitempty"`
	// MissingMembers names the members whose counts are not included.
	MissingMembers []string `json:"missingMembers,omitempty"`
}

// CountUnattributed returns how many logins the filter of t has left out only because their version is
// unknown, or because their application was not counted separately.
func (t Traffic) CountUnattributed(filter Segment) (n int) {
	if filter.Version != 0 {
		n += t.Versions[0].Started
	}
	if filter.Application != "" && filter.Application != OtherApplications {
		n += t.Applications[OtherApplications].Started
	}
	return n
}

// Edge identifies an outcome of a node in a journey. In Traffic.Left, it has no outcome.
type Edge struct {
	Tree    string `json:"tree"`
	Node    string `json:"node"`
	Outcome string `json:"outcome,omitempty"`
}

// The counts treat the MFA policy as a node of each journey. A login passes it if it has reached Success, and must
// still use or enroll a second factor.
const (
	PolicyNode      = "mfa-policy"
	PolicyName      = "MFA policy"
	PolicyCompleted = "completed"
	PolicyFailed    = "failed"
)

// EdgeCount is the number of times that logins took an edge. A login that loops is counted each time.
type EdgeCount struct {
	Edge

	// Name is the node's display name, or its type if it has none. It is empty if no login has completed
	// the node.
	Name  string `json:"name"`
	Count int    `json:"count"`
}

// TrafficSum adds up the Traffic of several hours, segments or members. The zero value is an empty sum.
type TrafficSum struct {
	Totals

	edges, left  edgeCounts
	versions     map[int]Totals
	applications map[string]Totals
}

// edgeCounts holds a count for each edge.
type edgeCounts map[Edge]*EdgeCount

// add adds the count of one edge. The node's name replaces an earlier one.
func (counts *edgeCounts) add(e EdgeCount) {
	sum := (*counts)[e.Edge]
	if sum == nil {
		if *counts == nil {
			*counts = edgeCounts{}
		}
		sum = &EdgeCount{Edge: e.Edge}
		(*counts)[e.Edge] = sum
	}
	sum.Name, sum.Count = e.Name, sum.Count+e.Count
}

// addTotals adds t to the totals of key in a map that may be nil.
func addTotals[K comparable](totals *map[K]Totals, key K, t Totals) {
	if *totals == nil {
		*totals = map[K]Totals{}
	}
	(*totals)[key] = (*totals)[key].plus(t)
}

// Add adds the counts of t to the sum.
func (s *TrafficSum) Add(t Traffic) {
	s.Totals = s.plus(t.Totals)
	for _, e := range t.Edges {
		s.edges.add(e)
	}
	for _, e := range t.Left {
		s.left.add(e)
	}
	for version, totals := range t.Versions {
		addTotals(&s.versions, version, totals)
	}
	for application, totals := range t.Applications {
		addTotals(&s.applications, application, totals)
	}
}

// AddSegment adds the counts of a segment to the sum, as far as they match the filter of a TrafficQuery.
func (s *TrafficSum) AddSegment(segment Segment, counts *TrafficSum, filter Segment) {
	hasVersion, hasApplication := Query{Version: filter.Version}.MatchesSegment(segment), Query{Application: filter.Application}.MatchesSegment(segment)
	if hasApplication {
		addTotals(&s.versions, segment.Version, counts.Totals)
	}
	if hasVersion {
		addTotals(&s.applications, segment.Application, counts.Totals)
	}
	if !hasVersion || !hasApplication {
		return
	}
	s.Totals = s.plus(counts.Totals)
	for _, e := range counts.edges {
		s.edges.add(*e)
	}
	for _, e := range counts.left {
		s.left.add(*e)
	}
}

// AddEdge adds the count of one edge to the sum.
func (s *TrafficSum) AddEdge(e EdgeCount) { s.edges.add(e) }

// AddLeft adds n to the logins that have left at a node. n is negative for logins that continue from there.
func (s *TrafficSum) AddLeft(tree, node string, n int) {
	s.left.add(EdgeCount{Edge: Edge{Tree: tree, Node: node}, Count: n})
}

// Len returns the number of counters that the sum has for edges and nodes.
func (s *TrafficSum) Len() int { return len(s.edges) + len(s.left) }

// Traffic returns a copy of the sum, with the edges sorted by journey, node name and outcome.
func (s *TrafficSum) Traffic() Traffic {
	t := Traffic{Totals: s.Totals, Edges: []EdgeCount{}, Left: []EdgeCount{}, Versions: maps.Clone(s.versions), Applications: maps.Clone(s.applications)}
	for _, e := range s.edges {
		t.Edges = append(t.Edges, *e)
	}
	slices.SortFunc(t.Edges, compareEdges)
	names := map[Edge]string{}
	for _, e := range t.Edges {
		names[Edge{Tree: e.Tree, Node: e.Node}] = e.Name
	}
	for node, e := range s.left {
		if node.Node == PolicyNode {
			names[node] = PolicyName
		}
		if e.Count != 0 {
			t.Left = append(t.Left, EdgeCount{node, names[node], e.Count})
		}
	}
	slices.SortFunc(t.Left, compareEdges)
	return t
}

func compareEdges(a, b EdgeCount) int {
	return cmp.Or(cmp.Compare(a.Tree, b.Tree), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Node, b.Node), cmp.Compare(a.Outcome, b.Outcome))
}
