package tree

import (
	"bytes"
	"cmp"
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

// File is an exported file that contains journeys or parts of journeys.
type File struct {
	// Name is the slash-separated path within the import directory. It is empty for a standalone
	// file.
	Name string
	// Realm is the realm that the file's path implies, in any notation such as "/alpha" or
	// "root-alpha". It is empty if the path implies no realm.
	Realm string
	Text  []byte // the file's content, in UTF-8
}

// Files assembles journeys from an export directory, in which trees, nodes, scripts and email
// templates may be separate files. It supports the layouts of frodo, fr-config-manager, Amster and
// PingAM's file-based configuration. A standalone export file is treated as a directory with one
// file.
type Files struct {
	// Read returns the UTF-8 content of a file in the import directory, given its slash-separated
	// path, or fs.ErrNotExist. Read is nil for a standalone file.
	Read func(name string) ([]byte, error)

	realms      map[string]*realmFiles // keyed by realmKey; the empty key holds the parts that all realms share
	isDirectory bool
}

// realmFiles holds the journeys and parts that were found for one realm.
type realmFiles struct {
	name     realm.Name
	journeys []journeySource
	parts    map[partKey]*part
	ignored  []string
}

// journeySource is the unparsed JSON of one journey, with its location in the export.
type journeySource struct {
	file, name string
	pointer    string // JSON pointer to the journey in a file that has several
	sections   map[string]json.RawMessage
	err        error // why the journey's sections could not be parsed
}

// AmbiguousRealmError reports that an export has journeys of several realms, none of which is the
// requested realm.
type AmbiguousRealmError struct{ Realms []realm.Name }

func (e *AmbiguousRealmError) Error() string {
	names := make([]string, len(e.Realms))
	for i, name := range e.Realms {
		names[i] = string(name)
	}
	return "found journeys of several realms: " + strings.Join(names, ", ")
}

// errNoJourneys reports that an import directory contains no journey.
var errNoJourneys = errors.New("no journeys found")

// Add detects the format of an exported file, and records the journeys, nodes, scripts and
// templates in it for a later call to Export. When a directory is imported, files that are
// unrelated to journeys are skipped. An error concerns only this file.
func (f *Files) Add(file File) error {
	file.Text = bytes.TrimPrefix(file.Text, []byte("\ufeff"))
	standalone := file.Name == ""
	f.isDirectory = f.isDirectory || !standalone
	if err := amjson.Check(file.Text, MaxFileSize); err != nil {
		if standalone || looksLikeJourneyData(file.Text) {
			return err
		}
		return nil // skip unrelated invalid JSON, such as editor settings with comments
	}
	fields, err := amjson.Object(file.Text)
	if err != nil {
		if standalone {
			return err
		}
		return nil // skip JSON that is not an object: it cannot be part of a journey
	}
	switch {
	case !standalone && fields["trees"] != nil && amjson.DescribeType(fields["trees"]) != "an object":
		return nil // skip an unrelated file that happens to have the key "trees"
	case fields["data"] != nil && fields["metadata"] != nil:
		if standalone {
			return errors.New("this file is only one part of an Amster or file-based export: specify the export's directory instead")
		}
		return f.addAmsterEntity(file, fields)
	case fields["tree"] != nil && fields["trees"] == nil:
		if id, _ := optionalString(fields["_id"]); IsUUID(NodeID(id)) && !standalone {
			return f.addRESTObject(file, id, file.Text, fields) // an inner tree node, whose "tree" attribute names the tree to call
		}
		f.forRealm(file.Realm, true).addJourney(journeySource{file: file.Name, sections: fields})
		return nil
	case fields["trees"] == nil && fields["entryNodeId"] != nil, fields["_id"] != nil && !standalone:
		id, err := optionalString(fields["_id"])
		if err != nil {
			return nil //nolint:nilerr // skip the file: journey data always has a string as its _id
		}
		return f.addRESTObject(file, id, file.Text, fields)
	}
	handled, err := f.addSections(file, file.Realm, fields)
	if err != nil {
		return err
	}
	if fields["trees"] != nil {
		r := f.forRealm(file.Realm, true)
		for _, section := range unhandledSections(fields, handled...) {
			r.ignored = append(r.ignored, fmt.Sprintf("section %q", section))
		}
		return nil
	}
	found, err := f.addDeployment(file, fields)
	if err == nil && !found && standalone {
		err = fmt.Errorf("expected the key trees, tree or entryNodeId, but found only %s", strings.Join(slices.Sorted(maps.Keys(fields)), ", "))
	}
	return err
}

// looksLikeJourneyData reports whether a file with invalid JSON contains keys that are typical of
// journey exports.
func looksLikeJourneyData(data []byte) bool {
	for _, name := range []string{`"_id"`, `"nodes"`, `"tree`, `"script"`} {
		if bytes.Contains(data, []byte(name)) {
			return true
		}
	}
	return false
}

// forRealm returns the collection of imported content for the named realm, creating it if
// necessary. If name is empty and forJourneys is true, it selects the root realm. Otherwise an
// empty name selects the nodes, scripts and templates that all realms share.
func (f *Files) forRealm(name string, forJourneys bool) *realmFiles {
	if name == "" && forJourneys {
		name = string(realm.Root)
	}
	parsed := parseRealmName(name)
	key := realmKey(parsed)
	if f.realms[key] == nil {
		if f.realms == nil {
			f.realms = map[string]*realmFiles{}
		}
		f.realms[key] = &realmFiles{name: parsed, parts: map[partKey]*part{}}
	}
	return f.realms[key]
}

func (r *realmFiles) addJourney(s journeySource) { r.journeys = append(r.journeys, s) }

// parseRealmName parses a realm name as exports write it: "/alpha", "alpha", or frodo's
// "root-alpha".
func parseRealmName(s string) realm.Name {
	if s == "" {
		return ""
	}
	if rest, ok := strings.CutPrefix(s, "root-"); ok {
		s = rest
	}
	if name, err := realm.Parse(s); err == nil {
		return name
	}
	return realm.Name("/" + strings.Trim(s, "/"))
}

// realmKey normalizes a realm name for comparison. PingAM's realm names are case-insensitive, and
// frodo replaces their slashes with dashes.
func realmKey(name realm.Name) string {
	return strings.ToLower(strings.ReplaceAll(string(name), "/", "-"))
}

// addSections records the journeys, scripts and email templates in an export of one realm by the
// tool frodo. fields holds the export's top-level JSON sections, and the result names the sections
// that were handled.
func (f *Files) addSections(file File, realmName string, fields map[string]json.RawMessage) (handled []string, err error) {
	trees, err := amjson.Object(fields["trees"])
	if err != nil {
		return nil, fmt.Errorf("/trees: %w", err)
	}
	if len(trees) > MaxJourneys {
		return nil, fmt.Errorf("/trees: %d journeys exceed the limit of %d", len(trees), MaxJourneys)
	}
	for _, name := range slices.Sorted(maps.Keys(trees)) {
		journeySections, err := amjson.Object(trees[name])
		f.forRealm(realmName, true).addJourney(journeySource{file.Name, name, amjson.Pointer("trees", name), journeySections, err})
	}
	handled = []string{"meta", "trees"}
	for section, kind := range map[string]realm.DocumentKind{
		"script": realm.KindScript, "emailTemplate": realm.KindEmailTemplate, "nodeTypes": kindNodeType, "nodeType": kindNodeType,
	} {
		items, err := amjson.Object(fields[section])
		if err != nil || !allValuesAreObjects(items) {
			continue
		}
		handled = append(handled, section)
		for id, raw := range items {
			if kind == kindNodeType {
				f.addNodeType(file, id, raw)
				continue
			}
			f.forRealm(realmName, false).addPart(kind, id, &part{file: file.Name, raw: raw})
		}
	}
	return handled, nil
}

// allValuesAreObjects reports whether fields is not empty and all its values are JSON objects.
func allValuesAreObjects(fields map[string]json.RawMessage) bool {
	for _, raw := range fields {
		if amjson.DescribeType(raw) != "an object" {
			return false
		}
	}
	return len(fields) > 0
}

// addDeployment records the content of frodo's export of a whole deployment: {"global": {...},
// "realm": {"root-alpha": {...}}}. It reports whether any realm had a "trees" section.
func (f *Files) addDeployment(file File, fields map[string]json.RawMessage) (found bool, err error) {
	realms, err := amjson.Object(fields["realm"])
	if err != nil || !allValuesAreObjects(realms) {
		return false, nil //nolint:nilerr // the key "realm" belongs to an unrelated kind of file
	}
	if global, err := amjson.Object(fields["global"]); err == nil {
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
		handled, err := f.addSections(file, name, content)
		if err != nil {
			return true, fmt.Errorf("%s%w", amjson.Pointer("realm", name), err)
		}
		found = true
		if others := unhandledSections(content, handled...); len(others) > 0 {
			r := f.forRealm(name, true)
			r.ignored = append(r.ignored, fmt.Sprintf("of realm %s: %s", r.name, strings.Join(others, ", ")))
		}
	}
	return found, nil
}

// addAmsterEntity records one configuration object, such as a tree or node, from PingAM's export
// tool Amster or from its file-based configuration. The file has the form {"metadata": {"realm",
// "entityType", "entityId"}, "data": {...}}.
func (f *Files) addAmsterEntity(file File, fields map[string]json.RawMessage) error {
	metadata, err := amjson.Object(fields["metadata"])
	if err != nil {
		return fmt.Errorf("/metadata: %w", err)
	}
	data, err := amjson.Object(fields["data"])
	if err != nil {
		return fmt.Errorf("/data: %w", err)
	}
	if name, err := optionalString(metadata["realm"]); err == nil && name != "" {
		file.Realm = name
	}
	id, err := optionalString(data["_id"])
	if err == nil && id == "" {
		id, err = optionalString(metadata["entityId"])
	}
	if err != nil {
		return fmt.Errorf("/data/_id: %w", err)
	}
	return f.addRESTObject(file, strings.TrimPrefix(id, "default/"), fields["data"], data)
}

// addRESTObject records a tree, node, node type, script or email template in the format of PingAM's
// or PingIDM's REST API. It infers the kind from the object's ID and fields, and ignores other
// objects.
func (f *Files) addRESTObject(file File, id string, raw json.RawMessage, fields map[string]json.RawMessage) error {
	baseID := path.Base(id) // strip a prefix such as "scriptConfigurations/"
	name, isTemplate := strings.CutPrefix(id, emailTemplateIDPrefix)
	switch {
	case fields["entryNodeId"] != nil:
		if id == "" && file.Name != "" {
			id = strings.TrimSuffix(path.Base(file.Name), path.Ext(file.Name))
		}
		f.forRealm(file.Realm, true).addJourney(journeySource{file: file.Name, name: id, sections: map[string]json.RawMessage{"tree": raw}})
	case fields["serviceName"] != nil && fields["script"] != nil:
		f.addNodeType(file, id, raw)
	case isTemplate:
		f.forRealm(file.Realm, false).addPart(realm.KindEmailTemplate, name, &part{file: file.Name, raw: raw})
	case fields["script"] != nil && fields["context"] != nil && fields["name"] != nil:
		f.forRealm(file.Realm, false).addPart(realm.KindScript, baseID, &part{file: file.Name, raw: raw})
	case IsUUID(NodeID(baseID)):
		c, err := decodeConfig(raw)
		c.ID = NodeID(baseID)
		f.forRealm(file.Realm, false).addPart(realm.KindNode, baseID, &part{file: file.Name, raw: raw, node: c, err: err})
	}
	return nil
}

// Realms returns the sorted names of the realms for which journeys were found.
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

// Export assembles the journeys of one realm from the files added so far. If several realms have
// journeys, the parameter wanted must name one of them, or the error is an *AmbiguousRealmError. If
// journey names are given, only those journeys are read, so the other journeys cannot conflict with
// them.
func (f *Files) Export(wanted realm.Name, names ...string) (Export, error) {
	realms := f.Realms()
	if len(realms) > 1 {
		i := slices.IndexFunc(realms, func(name realm.Name) bool { return realmKey(name) == realmKey(wanted) })
		if i < 0 {
			return Export{}, &AmbiguousRealmError{realms}
		}
		realms = realms[i : i+1]
	}
	if len(realms) == 0 {
		if f.isDirectory {
			return Export{}, errNoJourneys
		}
		realms = []realm.Name{realm.Root}
	}
	src := f.forRealm(string(realms[0]), true)
	imp := importer{selected: names, parts: newPartIndex(f.Read, src.parts, f.forRealm("", false).parts)}
	for _, s := range src.journeys {
		if err := imp.importOrReject(s); err != nil {
			return Export{}, err
		}
	}
	out := MergeExports([]Export{{Journeys: imp.journeys, Rejected: imp.rejected, Ignored: append(imp.ignored, src.ignored...)}})
	for _, name := range names {
		if !slices.ContainsFunc(out.Journeys, func(j Journey) bool { return j.Tree.Name == name }) &&
			!slices.ContainsFunc(out.Rejected, func(r RejectedError) bool { return r.Name == name }) {
			return Export{}, fmt.Errorf("journey %q not found; the export contains %s", name, strings.Join(imp.seen, ", "))
		}
	}
	if len(names) > 0 {
		out.Unselected = slices.DeleteFunc(imp.seen, func(name string) bool { return slices.Contains(names, name) })
	}
	out.Unused = f.listUnused(src, out.Journeys)
	slices.SortStableFunc(out.Rejected, func(a, b RejectedError) int { return strings.Compare(a.Name, b.Name) })
	return out, nil
}

// listUnused describes the realms other than src, and the scripts and templates that none of its journeys has.
func (f *Files) listUnused(src *realmFiles, journeys []Journey) (unused []string) {
	for _, name := range f.Realms() {
		if name != src.name {
			unused = append(unused, "the journeys of realm "+string(name))
		}
	}
	for _, r := range []*realmFiles{src, f.forRealm("", false)} {
		for key, p := range r.parts {
			switch {
			case key.kind == realm.KindScript && !slices.ContainsFunc(journeys, func(j Journey) bool { return j.Scripts[key.id].ID != "" }):
				s, _ := decodeScript(p.raw) // an invalid script has no name
				unused = append(unused, fmt.Sprintf("script %q, which no journey uses", cmp.Or(s.Name, key.id)))
			case key.kind == realm.KindEmailTemplate && !slices.ContainsFunc(journeys, func(j Journey) bool { return j.EmailTemplates[key.id] != nil }):
				unused = append(unused, fmt.Sprintf("email template %q, which no node uses", key.id))
			}
		}
	}
	slices.Sort(unused)
	return unused
}
