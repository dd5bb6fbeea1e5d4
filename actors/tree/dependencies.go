package tree

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"hash"
	"maps"
	"slices"
	"time"
)

// Version is a hash that identifies the exact definitions that a login runs on. It does not depend
// on the order of JSON keys or on the positions of nodes in the editor.
type Version [16]byte

func (v Version) String() string { return hex.EncodeToString(v[:]) }

// Dependencies lists the trees and nodes that a login on one tree can reach.
type Dependencies struct {
	// Trees holds the sorted names of the tree and of its inner trees at any depth, including inner
	// trees that do not exist.
	Trees []string
	// Nodes holds the sorted IDs of all nodes in Trees, including the children of pages.
	Nodes []NodeID
	// Version is a hash of the definitions of the tree, its inner trees and all their nodes, so it
	// changes when any of them is edited.
	Version Version
}

// Dependencies returns the trees and nodes that a login on the named tree can reach. ok is false if
// the set has no such tree.
func (s *Set) Dependencies(name string) (deps Dependencies, ok bool) {
	if _, ok := s.Trees[name]; !ok {
		return Dependencies{}, false
	}
	trees, nodes := s.transitiveClosure(name)
	deps = Dependencies{Trees: slices.Sorted(maps.Keys(trees)), Nodes: slices.Sorted(maps.Keys(nodes))}
	deps.Version = s.computeVersion(name, deps)
	return deps, true
}

// transitiveClosure returns all trees and nodes that the named tree includes, following inner trees
// and pages.
func (s *Set) transitiveClosure(name string) (trees map[string]struct{}, nodes map[NodeID]struct{}) {
	trees, nodes = map[string]struct{}{name: {}}, map[NodeID]struct{}{}
	for queue := []string{name}; len(queue) > 0; queue = queue[1:] {
		t, ok := s.Trees[queue[0]]
		if !ok {
			continue
		}
		for id := range t.Nodes {
			nodes[id] = struct{}{}
			c := s.Nodes[id]
			children, _ := Children(c) // a malformed page is treated as having no children
			for _, child := range children {
				nodes[child.ID] = struct{}{}
			}
			inner := InnerTreeName(c)
			if _, seen := trees[inner]; inner != "" && !seen {
				trees[inner] = struct{}{}
				queue = append(queue, inner)
			}
		}
	}
	return trees, nodes
}

// RecursiveCallers finds the trees that form a call cycle with the named tree: those that it calls
// and that also call it, directly or indirectly. The result always includes the named tree itself.
func (s *Set) RecursiveCallers(name string) map[string]struct{} {
	calledBy := map[string][]string{}
	trees, _ := s.transitiveClosure(name)
	for caller := range trees {
		t, ok := s.Trees[caller]
		if !ok {
			continue
		}
		for id := range t.Nodes {
			if inner := InnerTreeName(s.Nodes[id]); inner != "" {
				calledBy[inner] = append(calledBy[inner], caller)
			}
		}
	}
	found := map[string]struct{}{name: {}}
	for queue := []string{name}; len(queue) > 0; queue = queue[1:] {
		for _, caller := range calledBy[queue[0]] {
			if _, seen := found[caller]; !seen {
				found[caller] = struct{}{}
				queue = append(queue, caller)
			}
		}
	}
	return found
}

// Version returns the hash of the named tree and its dependencies, or zero if the set has no such
// tree.
func (s *Set) Version(name string) Version {
	deps, _ := s.Dependencies(name)
	return deps.Version
}

// computeVersion hashes the definitions of the named tree and its dependencies. Each value is
// prefixed with its length or a marker, so that different definitions cannot produce the same input
// to the hash.

// computeVersion returns a hash of the definitions of all trees and nodes in deps, which the named
// tree depends on. The hash changes whenever an edit could affect how that tree runs.
func (s *Set) computeVersion(name string, deps Dependencies) Version {
	d := digest{sha256.New()}
	d.writeString("sojourn tree 1")
	d.writeString(name)
	for _, name := range deps.Trees {
		d.writeString(name)
		d.writeTree(s.Trees[name])
	}
	for _, id := range deps.Nodes {
		d.writeString(string(id))
		c, ok := s.Nodes[id]
		d.writeBools(ok)
		d.writeConfig(c)
	}
	return Version(d.Sum(nil)[:len(Version{})])
}

type digest struct{ hash.Hash }

func (d digest) writeUint64(n uint64) {
	var b [8]byte
	binary.BigEndian.PutUint64(b[:], n)
	d.Write(b[:]) //nolint:errcheck // writing to a hash never fails
}

func (d digest) writeString(s string) {
	d.writeUint64(uint64(len(s)))
	d.Write([]byte(s)) //nolint:errcheck // writing to a hash never fails
}

// writeBools adds each boolean to the hash as the number 0 or 1.
func (d digest) writeBools(flags ...bool) {
	for _, f := range flags {
		if f {
			d.writeUint64(1)
		} else {
			d.writeUint64(0)
		}
	}
}

func (d digest) writeDuration(x time.Duration) { d.writeUint64(uint64(x)) } //nolint:gosec // only the bit pattern is hashed, so the sign is irrelevant

// writeTree adds a tree to the hash. It omits Description and Extra, which are only stored.
func (d digest) writeTree(t *Tree) {
	d.writeBools(t != nil)
	if t == nil {
		return
	}
	d.writeString(string(t.Entry))
	d.writeBools(t.Enabled, t.InnerOnly, t.MustRun, t.NoSession, t.Transactional)
	d.writeDuration(t.MaxDuration)
	d.writeDuration(t.MaxSession)
	d.writeDuration(t.MaxIdle)
	d.writeString(t.IdentityResource)
	d.writeUint64(uint64(len(t.Nodes)))
	for _, id := range slices.Sorted(maps.Keys(t.Nodes)) {
		v := t.Nodes[id]
		d.writeString(string(id))
		d.writeString(v.Type)
		d.writeString(v.Version)
		d.writeString(v.DisplayName)
		d.writeUint64(uint64(len(v.Connections)))
		for _, outcome := range slices.Sorted(maps.Keys(v.Connections)) {
			d.writeString(string(outcome))
			d.writeString(string(v.Connections[outcome]))
		}
	}
}

// writeConfig adds a node's configuration to the hash. It omits Title, which is only displayed.
func (d digest) writeConfig(c Config) {
	d.writeString(c.Type)
	d.writeString(c.Version)
	d.writeUint64(uint64(len(c.Attributes)))
	for _, name := range slices.Sorted(maps.Keys(c.Attributes)) {
		d.writeString(name)
		d.writeString(canonicalJSON(c.Attributes[name]))
	}
}

// canonicalJSON re-encodes a JSON value with sorted keys and no whitespace. Numbers keep their
// digits, and invalid JSON is returned unchanged.
func canonicalJSON(raw json.RawMessage) string {
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber()
	var value any
	if decoder.Decode(&value) != nil {
		return string(raw)
	}
	out, err := json.Marshal(value)
	if err != nil {
		return string(raw)
	}
	return string(out)
}

// MarshalText encodes the version as 32 hexadecimal digits.
func (v Version) MarshalText() ([]byte, error) {
	return hex.AppendEncode(nil, v[:]), nil
}

// UnmarshalText parses a version from 32 hexadecimal digits.
func (v *Version) UnmarshalText(text []byte) error {
	var parsed Version
	if len(text) != hex.EncodedLen(len(parsed)) {
		return fmt.Errorf("%.40q is not a journey version", text)
	}
	if _, err := hex.Decode(parsed[:], text); err != nil {
		return fmt.Errorf("%q is not a journey version", text)
	}
	*v = parsed
	return nil
}
