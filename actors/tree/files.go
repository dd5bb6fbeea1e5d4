package tree

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// File is a file that has journeys, or parts of them.
type File struct {
	// Name is its slash path in the folder; empty for a file that stands alone.
	Name string
	// Realm is the one that its place in the folder means, in any way of writing it;
	// empty when the place means none.
	Realm string
	Text  []byte // UTF-8
}

// Files puts the journeys of a folder together, whose trees, nodes, scripts and
// email templates lie in files of their own: frodo's, those of fr-config-manager and
// of Amster, and AM's file-based configuration. A file with whole journeys is a
// folder of one.
type Files struct {
	// Read returns another file of the folder as UTF-8, by its slash path, and an
	// fs.ErrNotExist where there is none. Nil: there are no others.
	Read func(name string) ([]byte, error)

	realms map[string]*files // by realmKey; what belongs to all is under the empty one
	folder bool
}

// files are those of one realm.
type files struct {
	name     realm.Name
	journeys []source
	parts    map[partKey]*part
	ignored  []string
}

// source is a journey as a file has it.
type source struct {
	file, name string
	at         string // its place in a file of several, a JSON pointer
	sections   map[string]json.RawMessage
	err        error // why it has none
}

// RealmsError says that there are journeys of several realms, and none of them was
// meant.
type RealmsError struct{ Realms []realm.Name }

func (e *RealmsError) Error() string {
	texts := make([]string, len(e.Realms))
	for i, name := range e.Realms {
		texts[i] = string(name)
	}
	return "found journeys of several realms: " + strings.Join(texts, ", ")
}

// errNothing says that there is no journey in a folder.
var errNothing = errors.New("no journeys found")

// Add takes a file. In a folder, what is no part of a journey is passed over. An
// error is about this file alone.
func (f *Files) Add(file File) error {
	file.Text = bytes.TrimPrefix(file.Text, []byte("\ufeff"))
	alone := file.Name == ""
	f.folder = f.folder || !alone
	if err := amjson.Check(file.Text, MaxFileSize); err != nil {
		if alone || hasPart(file.Text) {
			return err
		}
		return nil // such as the settings of an editor, with comments
	}
	members, err := amjson.Object(file.Text)
	if err != nil {
		if alone {
			return err
		}
		return nil // a list is no part of a journey
	}
	switch {
	case !alone && members["trees"] != nil && amjson.DescribeType(members["trees"]) != "an object":
		return nil // trees of another kind
	case members["data"] != nil && members["metadata"] != nil:
		if alone {
			return errors.New("this file is only one part of an Amster or file-based export: specify the export's directory instead")
		}
		return f.addEntity(file, members)
	case members["tree"] != nil && members["trees"] == nil:
		if id, _ := optional(members["_id"]); IsUUID(NodeID(id)) && !alone {
			return f.addRecord(file, id, file.Text, members) // a node that calls a tree
		}
		f.of(file.Realm, true).add(source{file: file.Name, sections: members})
		return nil
	case members["trees"] == nil && members["entryNodeId"] != nil, members["_id"] != nil && !alone:
		id, err := optional(members["_id"])
		if err != nil {
			return nil //nolint:nilerr // an _id of another kind belongs to something else
		}
		return f.addRecord(file, id, file.Text, members)
	}
	taken, err := f.addSections(file, file.Realm, members)
	if err != nil {
		return err
	}
	if members["trees"] != nil {
		r := f.of(file.Realm, true)
		for _, section := range sections(members, taken...) {
			r.ignored = append(r.ignored, fmt.Sprintf("section %q", section))
		}
		return nil
	}
	found, err := f.addDeployment(file, members)
	if err == nil && !found && alone {
		err = fmt.Errorf("expected the key trees, tree or entryNodeId, but found only %s", strings.Join(slices.Sorted(maps.Keys(members)), ", "))
	}
	return err
}

// hasPart reports whether a text that is no JSON looks like a part of a journey.
func hasPart(text []byte) bool {
	for _, name := range []string{`"_id"`, `"nodes"`, `"tree`, `"script"`} {
		if bytes.Contains(text, []byte(name)) {
			return true
		}
	}
	return false
}

// of are the files of a realm. Journeys whose realm nothing says are the top level's,
// parts belong to all.
func (f *Files) of(name string, journeys bool) *files {
	if name == "" && journeys {
		name = string(realm.Root)
	}
	parsed := realmOf(name)
	key := realmKey(parsed)
	if f.realms[key] == nil {
		if f.realms == nil {
			f.realms = map[string]*files{}
		}
		f.realms[key] = &files{name: parsed, parts: map[partKey]*part{}}
	}
	return f.realms[key]
}

func (r *files) add(s source) { r.journeys = append(r.journeys, s) }

// realmOf reads a realm as exports name it: "/alpha", "alpha", or frodo's "root-alpha".
func realmOf(text string) realm.Name {
	if text == "" {
		return ""
	}
	if below, ok := strings.CutPrefix(text, "root-"); ok {
		text = below
	}
	if name, err := realm.Parse(text); err == nil {
		return name
	}
	return realm.Name("/" + strings.Trim(text, "/"))
}

// realmKey is alike for all ways to write a realm: AM's realms have no case, and frodo
// writes the slashes as dashes.
func realmKey(name realm.Name) string {
	return strings.ToLower(strings.ReplaceAll(string(name), "/", "-"))
}

// addSections takes what frodo exports of a realm, {trees, script, emailTemplate}, and
// returns the names of the sections that it took.
func (f *Files) addSections(file File, of string, members map[string]json.RawMessage) (taken []string, err error) {
	trees, err := amjson.Object(members["trees"])
	if err != nil {
		return nil, fmt.Errorf("/trees: %w", err)
	}
	if len(trees) > MaxJourneys {
		return nil, fmt.Errorf("/trees: %d journeys exceed the limit of %d", len(trees), MaxJourneys)
	}
	for _, name := range slices.Sorted(maps.Keys(trees)) {
		sections, err := amjson.Object(trees[name])
		f.of(of, true).add(source{file.Name, name, amjson.Pointer("trees", name), sections, err})
	}
	taken = []string{"meta", "trees"}
	for section, kind := range map[string]realm.DocumentKind{
		"script": realm.KindScript, "emailTemplate": realm.KindEmailTemplate, "nodeTypes": kindNodeType, "nodeType": kindNodeType,
	} {
		all, err := amjson.Object(members[section])
		if err != nil || !objects(all) {
			continue
		}
		taken = append(taken, section)
		for id, raw := range all {
			if kind == kindNodeType {
				f.addNodeType(file, id, raw)
				continue
			}
			f.of(of, false).addPart(kind, id, &part{file: file.Name, raw: raw})
		}
	}
	return taken, nil
}

func objects(members map[string]json.RawMessage) bool {
	for _, raw := range members {
		if amjson.DescribeType(raw) != "an object" {
			return false
		}
	}
	return len(members) > 0
}

// addDeployment takes frodo's export of everything: {"global": {...}, "realm":
// {"root-alpha": {...}}}.
func (f *Files) addDeployment(file File, members map[string]json.RawMessage) (found bool, err error) {
	realms, err := amjson.Object(members["realm"])
	if err != nil || !objects(realms) {
		return false, nil //nolint:nilerr // it is the realm of something else
	}
	if global, err := amjson.Object(members["global"]); err == nil {
		delete(global, "trees")
		if _, err := f.addSections(file, "", global); err != nil {
			return false, fmt.Errorf("/global%w", err)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(realms)) {
		content, err := amjson.Object(realms[name])
		if err != nil || content["trees"] == nil {
			continue
		}
		taken, err := f.addSections(file, name, content)
		if err != nil {
			return true, fmt.Errorf("%s%w", amjson.Pointer("realm", name), err)
		}
		found = true
		if others := sections(content, taken...); len(others) > 0 {
			r := f.of(name, true)
			r.ignored = append(r.ignored, fmt.Sprintf("of realm %s: %s", r.name, strings.Join(others, ", ")))
		}
	}
	return found, nil
}

// addEntity takes a file of Amster, or of AM's file-based configuration: {"metadata":
// {"realm", "entityType", "entityId"}, "data": {...}}.
func (f *Files) addEntity(file File, members map[string]json.RawMessage) error {
	metadata, err := amjson.Object(members["metadata"])
	if err != nil {
		return fmt.Errorf("/metadata: %w", err)
	}
	data, err := amjson.Object(members["data"])
	if err != nil {
		return fmt.Errorf("/data: %w", err)
	}
	if name, err := optional(metadata["realm"]); err == nil && name != "" {
		file.Realm = name
	}
	id, err := optional(data["_id"])
	if err == nil && id == "" {
		id, err = optional(metadata["entityId"])
	}
	if err != nil {
		return fmt.Errorf("/data/_id: %w", err)
	}
	return f.addRecord(file, strings.TrimPrefix(id, "default/"), members["data"], data)
}

// addRecord takes one object of AM or IDM as their APIs show it. What it is can be
// told by its members.
func (f *Files) addRecord(file File, id string, raw json.RawMessage, members map[string]json.RawMessage) error {
	last := path.Base(id) // of "scriptConfigurations/…"
	name, isTemplate := strings.CutPrefix(id, emailTemplateID)
	switch {
	case members["entryNodeId"] != nil:
		if id == "" && file.Name != "" {
			id = strings.TrimSuffix(path.Base(file.Name), path.Ext(file.Name))
		}
		f.of(file.Realm, true).add(source{file: file.Name, name: id, sections: map[string]json.RawMessage{"tree": raw}})
	case members["serviceName"] != nil && members["script"] != nil:
		f.addNodeType(file, id, raw)
	case isTemplate:
		f.of(file.Realm, false).addPart(realm.KindEmailTemplate, name, &part{file: file.Name, raw: raw})
	case members["script"] != nil && members["context"] != nil && members["name"] != nil:
		f.of(file.Realm, false).addPart(realm.KindScript, last, &part{file: file.Name, raw: raw})
	case IsUUID(NodeID(last)):
		c, err := decodeConfig(raw)
		c.ID = NodeID(last)
		f.of(file.Realm, false).addPart(realm.KindNode, last, &part{file: file.Name, raw: raw, node: c, err: err})
	}
	return nil
}

// Realms are those that have journeys, sorted.
func (f *Files) Realms() []realm.Name {
	var names []realm.Name
	for _, r := range f.realms {
		if len(r.journeys) > 0 {
			names = append(names, r.name)
		}
	}
	slices.Sort(names)
	return names
}

// Export puts the journeys of a realm together: the only one that has some, or the one
// that is wanted. It returns a *RealmsError when there are several and none of them is
// wanted. With names, only these journeys are read, and the others cannot disagree
// with them.
func (f *Files) Export(wanted realm.Name, names ...string) (Export, error) {
	realms := f.Realms()
	if len(realms) > 1 {
		i := slices.IndexFunc(realms, func(name realm.Name) bool { return realmKey(name) == realmKey(wanted) })
		if i < 0 {
			return Export{}, &RealmsError{realms}
		}
		realms = realms[i : i+1]
	}
	if len(realms) == 0 {
		if f.folder {
			return Export{}, errNothing
		}
		realms = []realm.Name{realm.Root}
	}
	from := f.of(string(realms[0]), true)
	d := importer{names: names, parts: newParts(f.Read, from.parts, f.of("", false).parts)}
	for _, s := range from.journeys {
		if err := d.read(s); err != nil {
			return Export{}, err
		}
	}
	out := Join([]Export{{Journeys: d.journeys, Refused: d.refused, Ignored: append(d.ignored, from.ignored...)}})
	for _, name := range names {
		if !slices.ContainsFunc(out.Journeys, func(j Journey) bool { return j.Tree.Name == name }) &&
			!slices.ContainsFunc(out.Refused, func(r RefusedError) bool { return r.Name == name }) {
			return Export{}, fmt.Errorf("journey %q not found; the export contains %s", name, strings.Join(d.seen, ", "))
		}
	}
	if len(names) > 0 {
		out.Others = slices.DeleteFunc(d.seen, func(name string) bool { return slices.Contains(names, name) })
	}
	slices.SortStableFunc(out.Refused, func(a, b RefusedError) int { return strings.Compare(a.Name, b.Name) })
	return out, nil
}
