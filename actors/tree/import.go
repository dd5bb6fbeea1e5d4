package tree

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// MaxJourneys is how many journeys one file may hold.
const MaxJourneys = 5000

// Export is a file of journeys: what people move between servers.
type Export struct {
	// Journeys stand in the order to import them: inner trees before the trees
	// that call them, else by name.
	Journeys []Journey
	// Refused are those of the file that cannot be read, by name: they keep no other
	// journey out.
	Refused []RefusedError
	// Ignored names what the file holds and this server does not take.
	Ignored []string
	// Others are the journeys of the file that were not asked for.
	Others []string
}

// RefusedError is a journey of a file that cannot be taken, and why.
type RefusedError struct {
	Name string
	Err  error
}

func (r RefusedError) Error() string { return fmt.Sprintf("journey %q: %v", r.Name, r.Err) }

// Err joins the refusals; nil when every journey of the file was read.
func (e Export) Err() error {
	errs := make([]error, len(e.Refused))
	for i, r := range e.Refused {
		errs[i] = r
	}
	return errors.Join(errs...)
}

// Journey is a tree with all that belongs to it.
type Journey struct {
	Tree *Tree
	// Nodes are the configurations of the tree's nodes and of the children of
	// its pages. Some may be missing; Judge says so.
	Nodes   map[NodeID]Config
	Scripts map[string]Script
	// EmailTemplates are those that came with the journey, by name.
	EmailTemplates map[string]json.RawMessage
	// Providers are the identity providers that came with it, by name. They are the realm's, and not among its Documents.
	Providers map[string]json.RawMessage
}

// DecodeExport reads a file of journeys in any of the forms that are around:
// frodo's for several journeys ({"trees": {name: {tree, nodes, innerNodes,
// scripts}}}), for one ({tree, nodes, innerNodes, scripts}) and for a whole
// deployment ({"realm": {"root-alpha": {trees, script}}}), that of the older AM
// treetool ("innernodes"), a tree with a list of nodes ({tree, nodes: [...]}), and
// a bare tree with its _id. Errors say where in the file. With names, only these
// journeys are read, and the others cannot disagree with them.
func DecodeExport(raw []byte, names ...string) (Export, error) {
	var files Files
	err := files.Add(File{Text: raw})
	if err != nil {
		return Export{}, fmt.Errorf("journey file: %w", err)
	}
	export, err := files.Export("", names...)
	if err != nil {
		return Export{}, fmt.Errorf("journey file: %w", err)
	}
	return export, nil
}

// importer reads the journeys of one realm.
type importer struct {
	names    []string // that are wanted; empty for all
	seen     []string // all that are there
	journeys []Journey
	refused  []RefusedError
	ignored  []string
	parts    parts // what lies beside the journeys
}

func (d *importer) ignore(format string, args ...any) {
	d.ignored = append(d.ignored, fmt.Sprintf(format, args...))
}

// read takes a journey. The error is that of a file that has nothing else.
func (d *importer) read(s source) error {
	err := d.journey(s)
	switch {
	case err == nil:
		return nil
	case s.at != "":
		err = fmt.Errorf("%s: %w", s.at, err)
	case s.file == "":
		return err
	}
	if s.file != "" {
		err = fmt.Errorf("%s: %w", s.file, err)
	}
	d.refused = append(d.refused, RefusedError{cmp.Or(s.name, s.file), err})
	return nil
}

// sections are those of a file that are not taken and hold something.
func sections(file map[string]json.RawMessage, taken ...string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(file)), func(section string) bool {
		return slices.Contains(taken, section) || amjson.IsAbsent(file[section]) || empty(file[section])
	})
}

func empty(raw json.RawMessage) bool {
	var list []json.RawMessage
	members, err := amjson.Object(raw)
	return err == nil && len(members) == 0 || json.Unmarshal(raw, &list) == nil && len(list) == 0
}

// journey reads one; without a name its tree says its name.
func (d *importer) journey(s source) error {
	if s.err != nil {
		return s.err
	}
	name := s.name
	members, err := amjson.Object(s.sections["tree"])
	if err != nil {
		return fmt.Errorf("/tree: %w", err)
	}
	if members == nil {
		return errors.New("/tree is missing")
	}
	if name == "" {
		if name, err = optional(members["_id"]); err != nil || name == "" {
			return errors.New("/tree/_id: the journey's name is required")
		}
	}
	if d.seen = append(d.seen, name); len(d.names) > 0 && !slices.Contains(d.names, name) {
		return nil
	}
	j := Journey{Nodes: map[NodeID]Config{}, Scripts: map[string]Script{}, EmailTemplates: map[string]json.RawMessage{}}
	if j.Tree, err = DecodeTree(name, s.sections["tree"]); err != nil {
		return fmt.Errorf("/tree: %w", err)
	}
	for _, section := range []string{"nodes", "innerNodes", "innernodes"} {
		if err := j.addNodes(s.sections[section]); err != nil {
			return fmt.Errorf("/%s%w", section, err)
		}
	}
	if err := d.parts.addNodes(&j); err != nil {
		return err
	}
	if len(j.Nodes) > MaxNodes {
		return fmt.Errorf("/nodes: %d nodes exceed the limit of %d", len(j.Nodes), MaxNodes)
	}
	if err := j.addNodeTypes(s.sections["nodeTypes"]); err != nil {
		return fmt.Errorf("/nodeTypes%w", err)
	}
	if err := d.parts.addNodeTypes(&j); err != nil {
		return err
	}
	if err := d.addScripts(&j, s); err != nil {
		return fmt.Errorf("/scripts%w", err)
	}
	if err := j.addEmailTemplates(s.sections["emailTemplates"]); err != nil {
		return fmt.Errorf("/emailTemplates%w", err)
	}
	if j.Providers, err = amjson.Object(s.sections[providersSection]); err != nil {
		return fmt.Errorf("/%s: %w", providersSection, err)
	}
	for _, id := range j.dropStrangers() {
		d.ignore("node %q, which is not part of journey %q", id, name)
	}
	if err := d.parts.addTexts(&j); err != nil {
		return err
	}
	if err := j.checkIDs(); err != nil {
		return err
	}
	for _, section := range sections(s.sections, "meta", "origin", "tree", "nodes", "innerNodes", "innernodes", "nodeTypes", "scripts", "emailTemplates", providersSection) {
		d.ignore("section %q of journey %q", section, name)
	}
	d.journeys = append(d.journeys, j)
	return nil
}

// checkIDs refuses ids that nothing can be stored under.
func (j *Journey) checkIDs() error {
	ids := append(slices.Collect(maps.Keys(j.Scripts)), slices.Collect(maps.Keys(j.EmailTemplates))...)
	for id := range j.Nodes {
		ids = append(ids, string(id))
	}
	for _, id := range ids {
		if id == "" || len(id) > MaxName {
			return fmt.Errorf("an ID must have 1 to %d bytes, not %d", MaxName, len(id))
		}
	}
	return nil
}

func (j *Journey) addNodes(raw json.RawMessage) error {
	if amjson.IsAbsent(raw) {
		return nil
	}
	var list []json.RawMessage
	if json.Unmarshal(raw, &list) == nil {
		for i, item := range list {
			c, err := decodeListed(item)
			if err == nil && c.ID == "" {
				err = errors.New("_id is required")
			}
			if err == nil {
				err = j.addNode(c, item)
			}
			if err != nil {
				return fmt.Errorf("/%d: %w", i, err)
			}
		}
		return nil
	}
	members, err := amjson.Object(raw)
	if err != nil {
		return fmt.Errorf(": %w", err)
	}
	for _, id := range slices.Sorted(maps.Keys(members)) {
		c, err := decodeConfig(members[id])
		if err == nil {
			c.ID = NodeID(id)
			err = j.addNode(c, members[id])
		}
		if err != nil {
			return fmt.Errorf("%s: %w", amjson.Pointer(id), err)
		}
	}
	return nil
}

func (j *Journey) addNode(c Config, raw json.RawMessage) error {
	if len(raw) > realm.MaxDocumentBytes {
		return fmt.Errorf("larger than %d bytes", realm.MaxDocumentBytes)
	}
	c.Type = cmp.Or(c.Type, j.Tree.Nodes[c.ID].Type)
	j.Nodes[c.ID] = c
	return nil
}

// decodeListed reads a node of a list: a configuration, or {_id, nodeType,
// details} with the attributes in details.
func decodeListed(raw json.RawMessage) (Config, error) {
	c, err := decodeConfig(raw)
	if err != nil || c.Type != "" || c.Attributes["nodeType"] == nil || c.Attributes["details"] == nil {
		return c, err
	}
	typeName, err := optional(c.Attributes["nodeType"])
	if err != nil {
		return Config{}, fmt.Errorf("nodeType: %w", err)
	}
	details, err := decodeConfig(c.Attributes["details"])
	if err != nil {
		return Config{}, fmt.Errorf("details: %w", err)
	}
	return Config{ID: c.ID, Type: typeName, Attributes: details.Attributes}, nil
}

func (d *importer) addScripts(j *Journey, from source) error {
	members, err := amjson.Object(from.sections["scripts"])
	if err != nil {
		return fmt.Errorf(": %w", err)
	}
	for _, id := range slices.Sorted(maps.Keys(members)) {
		s, err := d.parts.decodeScript(members[id], from.file)
		if err != nil {
			return fmt.Errorf("%s: %w", amjson.Pointer(id), err)
		}
		if s.ID = id; s.Text == "" {
			if d.parts.find(realm.KindScript, id) != nil {
				continue // it lies beside the journey
			}
			d.ignore("script %q of journey %q, which has no source code", id, j.Tree.Name)
			continue
		}
		j.Scripts[id] = s
	}
	return nil
}

// dropStrangers removes and returns the nodes that are neither in the tree nor
// in one of its pages. Page children without a type get that of their page.
func (j *Journey) dropStrangers() []NodeID {
	part := map[NodeID]struct{}{}
	for id := range j.Tree.Nodes {
		part[id] = struct{}{}
		children, _ := Children(j.Nodes[id]) // Judge names a page that cannot be read
		for _, child := range children {
			part[child.ID] = struct{}{}
			if c, ok := j.Nodes[child.ID]; ok && c.Type == "" {
				c.Type = child.Type
				j.Nodes[child.ID] = c
			}
		}
	}
	var strangers []NodeID
	for id := range j.Nodes {
		if _, ok := part[id]; !ok {
			strangers = append(strangers, id)
			delete(j.Nodes, id)
		}
	}
	slices.Sort(strangers)
	return strangers
}

func (c Config) equal(other Config) bool {
	same := func(a, b json.RawMessage) bool { return canonical(a) == canonical(b) }
	return Base(c.Type) == Base(other.Type) && maps.EqualFunc(c.Attributes, other.Attributes, same)
}

// importOrder puts inner trees before those that call them. Of trees that call
// each other in a circle the first by name comes last.
func importOrder(journeys []Journey) []Journey {
	byName := make(map[string]Journey, len(journeys))
	for _, j := range journeys {
		byName[j.Tree.Name] = j
	}
	ordered := make([]Journey, 0, len(journeys))
	placed := map[string]bool{}
	var place func(name string)
	place = func(name string) {
		j, ok := byName[name]
		if !ok || placed[name] {
			return
		}
		placed[name] = true
		var inner []string
		for id := range j.Tree.Nodes {
			inner = append(inner, InnerTree(j.Nodes[id]))
		}
		slices.Sort(inner)
		for _, name := range inner {
			place(name)
		}
		ordered = append(ordered, j)
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		place(name)
	}
	return ordered
}
