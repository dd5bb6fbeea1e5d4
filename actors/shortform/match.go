package shortform

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/textfile"
)

// noOrigin marks an item that is new.
const noOrigin = -1

// matching pairs the items of a list with those of its earlier version, by a sequence of criteria.
type matching[T any] struct {
	before, after []T
	origins       []int // for each item of after, its index in before or noOrigin
	isPaired      []bool
}

func newMatching[T any](before, after []T) matching[T] {
	return matching[T]{before, after, slices.Repeat([]int{noOrigin}, len(after)), make([]bool, len(before))}
}

// pairInOrder pairs the remaining items that have the same key. The function key receives an item and its index.
func (m matching[T]) pairInOrder(key func(int, T) string) { m.pair(key, false) }

// pairUnique is like pairInOrder, but ignores a key that several items of one list have.
func (m matching[T]) pairUnique(key func(int, T) string) { m.pair(key, true) }

func (m matching[T]) pair(key func(int, T) string, mustBeUnique bool) {
	if !slices.Contains(m.origins, noOrigin) || !slices.Contains(m.isPaired, false) {
		return
	}
	before := groupByKey(m.before, key, func(i int) bool { return !m.isPaired[i] })
	for k, after := range groupByKey(m.after, key, func(i int) bool { return m.origins[i] == noOrigin }) {
		if mustBeUnique && (len(before[k]) > 1 || len(after) > 1) {
			continue
		}
		for n := range min(len(before[k]), len(after)) {
			m.origins[after[n]], m.isPaired[before[k][n]] = before[k][n], true
		}
	}
}

// groupByKey returns the indexes of the included items, by key.
func groupByKey[T any](items []T, key func(int, T) string, isIncluded func(int) bool) map[string][]int {
	groups := map[string][]int{}
	for i, item := range items {
		if isIncluded(i) {
			k := key(i, item)
			groups[k] = append(groups[k], i)
		}
	}
	return groups
}

// matchList returns the origin of each item of after. It prefers an item that has the same content at the same
// index, then one that has moved, and then one of the same kind.
func matchList[T any](before, after []T, content, kind func(T) string) []int {
	m := newMatching(before, after)
	m.pairInOrder(func(i int, item T) string { return strconv.Itoa(i) + " " + content(item) })
	m.pairInOrder(func(_ int, item T) string { return content(item) })
	m.pairInOrder(func(_ int, item T) string { return kind(item) })
	return m.origins
}

// matchChildren returns the origin of each child of the page after.
func matchChildren(before, after parsedNode) []int {
	return matchList(before.children, after.children, parsedNode.describeContent, func(n parsedNode) string { return n.Type })
}

// placedVertex is a vertex with the connections that lead to it.
type placedVertex struct {
	vertex

	incoming []string
}

func placeVertices(j *journeyBuilder) []placedVertex {
	incoming := map[tree.NodeID][]string{}
	for i, v := range j.vertices {
		if i == 0 {
			incoming[v.ID] = []string{"start"}
		}
		for outcome, to := range v.connections {
			incoming[to] = append(incoming[to], string(v.ID)+string(outcome))
		}
	}
	placed := make([]placedVertex, len(j.vertices))
	for i, v := range j.vertices {
		placed[i] = placedVertex{v, incoming[v.ID]}
	}
	return placed
}

// matchVertices returns the origin of each vertex of after. The first criteria are the given keys. A node then
// matches one of the same type and name. It was renamed if only one remaining node has the same attributes, or
// the same type and place in the graph.
func matchVertices(before, after *journeyBuilder, keys ...func(vertex) string) []int {
	m := newMatching(placeVertices(before), placeVertices(after))
	for _, key := range keys {
		m.pairUnique(func(_ int, v placedVertex) string { return key(v.vertex) })
	}
	m.pairUnique(func(_ int, v placedVertex) string { return string(v.ID) + v.Type }) // the ID is derived from the name
	m.pairUnique(func(_ int, v placedVertex) string { return v.describeContent() + toCanonicalJSON(v.connections) })
	m.pairUnique(func(_ int, v placedVertex) string { return v.describeContent() })
	m.pairUnique(func(_ int, v placedVertex) string {
		if len(v.incoming) == 0 { // it has no place
			return string(v.ID) + v.Type
		}
		return v.Type + toCanonicalJSON(slices.Sorted(slices.Values(v.incoming)))
	})
	return m.origins
}

// describeContent returns a text that is the same for nodes of the same type with the same attributes.
func (c parsedNode) describeContent() string {
	values := map[string]string{}
	for _, p := range c.attributes {
		if !c.isRedundant(p) && !c.isChildList(p.Name()) {
			values[p.Name()] = describeValue(p.Value)
		}
	}
	parts := []string{c.Type}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		parts = append(parts, strconv.Quote(name), values[name])
	}
	for _, child := range c.children {
		parts = append(parts, "("+child.describeContent()+")")
	}
	return strings.Join(parts, " ")
}

// isChildList reports whether the named attribute lists the children of a page.
func (c parsedNode) isChildList(name string) bool { return name == "nodes" && c.Type == tree.PageType }

// findProperty returns the declaration of an attribute, or false if the node's type does not declare it.
func (c parsedNode) findProperty(name string) (node.Property, bool) {
	if i := slices.IndexFunc(c.schema, func(p node.Property) bool { return p.Name == name }); i >= 0 {
		return c.schema[i], true
	}
	return node.Property{}, false
}

// isRedundant reports whether omitting the attribute p has the same effect as writing it.
func (c parsedNode) isRedundant(p textfile.Pair) bool {
	property, isDeclared := c.findProperty(p.Name())
	return isDeclared && p.Name() != "script" && isRedundant(property, toValue(p.Value))
}

// toValue returns the value of n, which a converter has validated, as decodeJSON would.
func toValue(n *yaml.Node) any {
	value, _ := textfile.ToJSONValue(n)
	return value
}

// describeValue returns a text that is the same for YAML nodes with the same value.
func describeValue(n *yaml.Node) string { return toCanonicalJSON(toValue(n)) }

func toCanonicalJSON(value any) string {
	data, _ := json.Marshal(value) // cannot fail for strings and the results of toValue
	return string(data)
}
