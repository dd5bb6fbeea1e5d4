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

// MaxJourneys is the maximum number of journeys in one export file.
const MaxJourneys = 5000

// Export is a parsed export file, with which administrators move journeys between servers.
type Export struct {
	// Journeys holds the file's journeys in the order in which to import them: a journey comes
	// before the journeys that call it as an inner tree. Apart from that, they are sorted by name.
	Journeys []Journey
	// Rejected lists the journeys that could not be read, sorted by name. They do not prevent the
	// import of the other journeys.
	Rejected []RejectedError
	// Ignored describes the content of the file that this server does not import.
	Ignored []string
	// Unused describes the other realms of the file, and its scripts and email templates that none of Journeys uses.
	Unused []string
	// Unselected names the journeys in the file that the caller did not request.
	Unselected []string
}

// RejectedError reports why one journey of an export file cannot be imported.
type RejectedError struct {
	Name string
	Err  error
}

func (r RejectedError) Error() string { return fmt.Sprintf("journey %q: %v", r.Name, r.Err) }

// Err joins the errors of all rejected journeys. It returns nil if every journey was read.
func (e Export) Err() error {
	errs := make([]error, len(e.Rejected))
	for i, r := range e.Rejected {
		errs[i] = r
	}
	return errors.Join(errs...)
}

// Journey is a tree together with the nodes, scripts and other resources that are imported and
// exported with it.
type Journey struct {
	Tree *Tree
	// Nodes holds the configurations of the tree's nodes, including the children of Page nodes.
	// Validate reports any that are missing.
	Nodes   map[NodeID]Config
	Scripts map[string]Script
	// EmailTemplates holds the email templates that were exported with the journey, by name.
	EmailTemplates map[string]json.RawMessage
	// Providers holds the identity providers that were exported with the journey, by name. They
	// belong to the realm, so they are not among the documents that store the journey
	// (Journey.Documents).
	Providers map[string]json.RawMessage
}

// DecodeExport parses a file of exported journeys. Errors include the position in the file. If
// names are given, only those journeys are read, so the other journeys cannot conflict with them.
//
// It accepts these formats:
//   - frodo, several journeys: {"trees": {name: {tree, nodes, innerNodes, scripts}}}
//   - frodo, one journey: {tree, nodes, innerNodes, scripts}
//   - frodo, a whole deployment: {"realm": {"root-alpha": {trees, script}}}
//   - the older AM treetool, which writes "innernodes"
//   - a tree with a list of nodes: {tree, nodes: [...]}
//   - a single tree with its _id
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

// ErrNotOneJourney reports that an export has no journey, or several.
var ErrNotOneJourney = errors.New("the export must contain exactly one journey")

// DecodeJourney is like DecodeExport, for an export of one journey. It returns ErrNotOneJourney for any
// other number of journeys.
func DecodeJourney(raw []byte) (Journey, error) {
	export, err := DecodeExport(raw)
	if err == nil {
		err = export.Err()
	}
	if err != nil {
		return Journey{}, err
	}
	if len(export.Journeys) != 1 {
		return Journey{}, ErrNotOneJourney
	}
	return export.Journeys[0], nil
}

// importer collects the journeys of one realm from export files.
type importer struct {
	selected []string // names of the journeys to import; empty for all
	seen     []string // names of all journeys found, selected or not
	journeys []Journey
	rejected []RejectedError
	ignored  []string
	parts    partIndex // nodes, scripts and templates that were exported separately
}

func (imp *importer) ignore(format string, args ...any) {
	imp.ignored = append(imp.ignored, fmt.Sprintf(format, args...))
}

// importOrReject imports one journey, or records it as rejected if it is invalid. It returns the
// error instead if the journey is the only content of a standalone file.
func (imp *importer) importOrReject(src journeySource) error {
	err := imp.importJourney(src)
	switch {
	case err == nil:
		return nil
	case src.pointer != "":
		err = fmt.Errorf("%s: %w", src.pointer, err)
	case src.file == "":
		return err
	}
	if src.file != "" {
		err = fmt.Errorf("%s: %w", src.file, err)
	}
	imp.rejected = append(imp.rejected, RejectedError{cmp.Or(src.name, src.file), err})
	return nil
}

// unhandledSections returns the sorted top-level keys of an export file that have content and are
// not listed in handled.
func unhandledSections(file map[string]json.RawMessage, handled ...string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(file)), func(section string) bool {
		return slices.Contains(handled, section) || amjson.IsAbsent(file[section]) || isEmptyJSON(file[section])
	})
}

// isEmptyJSON reports whether raw is an empty JSON object or array, or null.
func isEmptyJSON(raw json.RawMessage) bool {
	var list []json.RawMessage
	fields, err := amjson.Object(raw)
	return err == nil && len(fields) == 0 || json.Unmarshal(raw, &list) == nil && len(list) == 0
}

// importJourney parses one journey with its nodes, scripts and templates, and appends it to
// imp.journeys. If src has no name, the tree's _id is used.
func (imp *importer) importJourney(src journeySource) error {
	if src.err != nil {
		return src.err
	}
	name := src.name
	fields, err := amjson.Object(src.sections["tree"])
	if err != nil {
		return fmt.Errorf("/tree: %w", err)
	}
	if fields == nil {
		return errors.New("/tree is missing")
	}
	if name == "" {
		if name, err = optionalString(fields["_id"]); err != nil || name == "" {
			return errors.New("/tree/_id: the journey's name is required")
		}
	}
	if imp.seen = append(imp.seen, name); len(imp.selected) > 0 && !slices.Contains(imp.selected, name) {
		return nil
	}
	j := Journey{Nodes: map[NodeID]Config{}, Scripts: map[string]Script{}, EmailTemplates: map[string]json.RawMessage{}}
	if j.Tree, err = DecodeTree(name, src.sections["tree"]); err != nil {
		return fmt.Errorf("/tree: %w", err)
	}
	for _, section := range []string{"nodes", "innerNodes", "innernodes"} {
		if err := j.addNodes(src.sections[section]); err != nil {
			return fmt.Errorf("/%s%w", section, err)
		}
	}
	if err := imp.parts.addNodes(&j); err != nil {
		return err
	}
	if len(j.Nodes) > MaxNodes {
		return fmt.Errorf("/nodes: %d nodes exceed the limit of %d", len(j.Nodes), MaxNodes)
	}
	if err := j.addNodeTypes(src.sections["nodeTypes"]); err != nil {
		return fmt.Errorf("/nodeTypes%w", err)
	}
	if err := imp.parts.addNodeTypes(&j); err != nil {
		return err
	}
	if err := imp.addScripts(&j, src); err != nil {
		return fmt.Errorf("/scripts%w", err)
	}
	if err := j.addEmailTemplates(src.sections["emailTemplates"]); err != nil {
		return fmt.Errorf("/emailTemplates%w", err)
	}
	if j.Providers, err = amjson.Object(src.sections[providersSection]); err != nil {
		return fmt.Errorf("/%s: %w", providersSection, err)
	}
	for _, id := range j.removeOrphanNodes() {
		imp.ignore("node %q, which is not part of journey %q", id, name)
	}
	if err := imp.parts.addScriptsAndTemplates(&j); err != nil {
		return err
	}
	if err := j.checkIDs(); err != nil {
		return err
	}
	for _, section := range unhandledSections(src.sections, "meta", "origin", "tree", "nodes", "innerNodes", "innernodes", "nodeTypes", "scripts", "emailTemplates", providersSection) {
		imp.ignore("section %q of journey %q", section, name)
	}
	imp.journeys = append(imp.journeys, j)
	return nil
}

// checkIDs returns an error if the ID of a node, script or email template is empty or too long to
// be stored.
func (j *Journey) checkIDs() error {
	ids := append(slices.Collect(maps.Keys(j.Scripts)), slices.Collect(maps.Keys(j.EmailTemplates))...)
	for id := range j.Nodes {
		ids = append(ids, string(id))
	}
	for _, id := range ids {
		if id == "" || len(id) > MaxNameBytes {
			return fmt.Errorf("an ID must have 1 to %d bytes, not %d", MaxNameBytes, len(id))
		}
	}
	return nil
}

// addNodes adds node configurations to the journey from a JSON array, or from a JSON object keyed
// by node ID.
func (j *Journey) addNodes(raw json.RawMessage) error {
	if amjson.IsAbsent(raw) {
		return nil
	}
	var list []json.RawMessage
	if json.Unmarshal(raw, &list) == nil {
		for i, item := range list {
			c, err := decodeNodeListItem(item)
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
	fields, err := amjson.Object(raw)
	if err != nil {
		return fmt.Errorf(": %w", err)
	}
	for _, id := range slices.Sorted(maps.Keys(fields)) {
		c, err := decodeConfig(fields[id])
		if err == nil {
			c.ID = NodeID(id)
			err = j.addNode(c, fields[id])
		}
		if err != nil {
			return fmt.Errorf("%s: %w", amjson.Pointer(id), err)
		}
	}
	return nil
}

// addNode adds the configuration c to the journey, unless its JSON form, raw, is too large. If c
// has no type, it gets the type that the tree declares.
func (j *Journey) addNode(c Config, raw json.RawMessage) error {
	if len(raw) > realm.MaxDocumentBytes {
		return fmt.Errorf("larger than %d bytes", realm.MaxDocumentBytes)
	}
	c.Type = cmp.Or(c.Type, j.Tree.Nodes[c.ID].Type)
	j.Nodes[c.ID] = c
	return nil
}

// decodeNodeListItem parses one element of a JSON array of nodes. The element is either a node
// configuration, or {_id, nodeType, details} with the attributes in details.
func decodeNodeListItem(raw json.RawMessage) (Config, error) {
	c, err := decodeConfig(raw)
	if err != nil || c.Type != "" || c.Attributes["nodeType"] == nil || c.Attributes["details"] == nil {
		return c, err
	}
	typeName, err := optionalString(c.Attributes["nodeType"])
	if err != nil {
		return Config{}, fmt.Errorf("nodeType: %w", err)
	}
	details, err := decodeConfig(c.Attributes["details"])
	if err != nil {
		return Config{}, fmt.Errorf("details: %w", err)
	}
	return Config{ID: c.ID, Type: typeName, Attributes: details.Attributes}, nil
}

// addScripts adds the scripts in the "scripts" section of src to the journey. It skips scripts
// without source code.
func (imp *importer) addScripts(j *Journey, src journeySource) error {
	fields, err := amjson.Object(src.sections["scripts"])
	if err != nil {
		return fmt.Errorf(": %w", err)
	}
	for _, id := range slices.Sorted(maps.Keys(fields)) {
		s, err := imp.parts.decodeScript(fields[id], src.file)
		if err != nil {
			return fmt.Errorf("%s: %w", amjson.Pointer(id), err)
		}
		if s.ID = id; s.Text == "" {
			if imp.parts.find(realm.KindScript, id) != nil {
				continue // the script was exported separately and is added later
			}
			imp.ignore("script %q of journey %q, which has no source code", id, j.Tree.Name)
			continue
		}
		j.Scripts[id] = s
	}
	return nil
}

// removeOrphanNodes removes the node configurations that neither the tree nor one of its pages
// refers to, and returns their IDs. It also gives untyped page children the type that their page
// declares.
func (j *Journey) removeOrphanNodes() []NodeID {
	used := map[NodeID]struct{}{}
	for id := range j.Tree.Nodes {
		used[id] = struct{}{}
		children, _ := Children(j.Nodes[id]) // ignore a malformed page here; Validate reports it
		for _, child := range children {
			used[child.ID] = struct{}{}
			if c, ok := j.Nodes[child.ID]; ok && c.Type == "" {
				c.Type = child.Type
				j.Nodes[child.ID] = c
			}
		}
	}
	var orphans []NodeID
	for id := range j.Nodes {
		if _, ok := used[id]; !ok {
			orphans = append(orphans, id)
			delete(j.Nodes, id)
		}
	}
	slices.Sort(orphans)
	return orphans
}

func (c Config) equal(other Config) bool {
	same := func(a, b json.RawMessage) bool { return canonicalJSON(a) == canonicalJSON(b) }
	return BaseType(c.Type) == BaseType(other.Type) && maps.EqualFunc(c.Attributes, other.Attributes, same)
}

// importOrder sorts journeys topologically, so that inner trees precede their callers. In a cycle
// of calls, the tree whose name sorts first comes last.
func importOrder(journeys []Journey) []Journey {
	byName := make(map[string]Journey, len(journeys))
	for _, j := range journeys {
		byName[j.Tree.Name] = j
	}
	ordered := make([]Journey, 0, len(journeys))
	visited := map[string]bool{}
	var visit func(name string)
	visit = func(name string) {
		j, ok := byName[name]
		if !ok || visited[name] {
			return
		}
		visited[name] = true
		var inner []string
		for id := range j.Tree.Nodes {
			inner = append(inner, InnerTreeName(j.Nodes[id]))
		}
		slices.Sort(inner)
		for _, name := range inner {
			visit(name)
		}
		ordered = append(ordered, j)
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		visit(name)
	}
	return ordered
}
