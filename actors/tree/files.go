package tree

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"sojourn/internal/amexport"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// File is an exported file that contains journeys or parts of journeys.
type File = amexport.File

// Files assembles journeys from an export directory, in which trees, nodes, scripts and email
// templates may be separate files, in any format of package amexport. A standalone export file is
// treated as a directory with one file.
type Files struct {
	// Read returns the UTF-8 content of a file in the import directory, given its slash-separated
	// path, or fs.ErrNotExist. Read is nil for a standalone file.
	Read func(name string) ([]byte, error)

	realms      map[string]*realmFiles // keyed by amexport.RealmKey; the empty key holds the parts that all realms share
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

// Add records the journeys, nodes, scripts and templates in an exported file for a later call to
// Export. When a directory is imported, files that are unrelated to journeys are skipped. An error
// concerns only this file.
func (f *Files) Add(file File) error {
	standalone := file.Name == ""
	f.isDirectory = f.isDirectory || !standalone
	objects, err := amexport.Split(file, MaxFileSize)
	if err != nil {
		if standalone || looksLikeJourneyData(file.Text) {
			return err
		}
		return nil // skip unrelated invalid JSON, such as editor settings with comments
	}
	journeyCounts := map[string]int{} // by realm
	others := map[string][]string{}   // the other sections, by realm
	for _, o := range objects {
		if standalone && o.IsEntity {
			return errors.New("this file is only one part of an Amster or file-based export: specify the export's directory instead")
		}
		if o.Kind == amexport.KindJourney || o.Kind == realm.KindTree {
			journeyCounts[o.Realm]++
		}
		if !f.AddObject(o) && o.Section != "" && !o.IsGlobal {
			others[o.Realm] = append(others[o.Realm], o.Section)
		}
	}
	for _, count := range journeyCounts {
		if count > MaxJourneys {
			return fmt.Errorf("/trees: %d journeys exceed the limit of %d", count, MaxJourneys)
		}
	}
	if len(journeyCounts) == 0 && !standalone {
		return nil
	}
	top, _ := amjson.Object(bytes.TrimPrefix(file.Text, []byte("\ufeff"))) // a list has no keys
	if len(journeyCounts) == 0 && top[amexport.SectionTrees] == nil {
		return fmt.Errorf("expected the key trees, tree or entryNodeId, but found only %s", strings.Join(slices.Sorted(maps.Keys(top)), ", "))
	}
	for name, sections := range others {
		f.forRealm(name, true).ignoreSections(slices.Compact(sections), top[amexport.SectionTrees] == nil)
	}
	return nil
}

// ignoreSections records the sections of a frodo export that have nothing for journeys. isDeployment is true if
// the file holds whole realms.
func (r *realmFiles) ignoreSections(sections []string, isDeployment bool) {
	if isDeployment {
		r.ignored = append(r.ignored, fmt.Sprintf("of realm %s: %s", r.name, strings.Join(sections, ", ")))
		return
	}
	for _, section := range sections {
		r.ignored = append(r.ignored, fmt.Sprintf("section %q", section))
	}
}

// AddObject records a journey, tree, node, node type, script or email template. It returns false for other objects.
func (f *Files) AddObject(o amexport.Object) bool {
	p := &part{file: o.File, raw: o.Body, err: o.Err}
	if o.IsGlobal && o.Kind == realm.KindScript {
		o.Realm = ""
	}
	switch o.Kind { //nolint:exhaustive // the other kinds are no parts of journeys
	case amexport.KindJourney:
		s := journeySource{file: o.File, name: o.ID}
		if o.Section != "" {
			s.pointer = amjson.Pointer(o.Section, o.ID)
		}
		s.sections, s.err = amjson.Object(o.Body)
		f.forRealm(o.Realm, true).addJourney(s)
	case realm.KindTree:
		f.forRealm(o.Realm, true).addJourney(journeySource{file: o.File, name: o.ID, sections: map[string]json.RawMessage{"tree": o.Body}})
	case amexport.KindNodeType:
		f.forRealm("", false).addPart(o.Kind, serviceNameOf(o.ID), p)
	case realm.KindNode:
		p.node, p.err = decodeConfig(o.Body)
		p.node.ID = NodeID(o.ID)
		fallthrough
	case realm.KindScript, realm.KindEmailTemplate:
		f.forRealm(o.Realm, false).addPart(o.Kind, o.ID, p)
	default:
		return false
	}
	return true
}

// Script parses an exported script, whose source code may be in a separate file.
func (f *Files) Script(o amexport.Object) (Script, error) {
	s, err := partIndex{readFile: f.Read}.decodeScript(o.Body, o.File)
	s.ID = o.ID
	return s, err
}

// Inline returns the JSON of an exported object, such as an email template, with the content of the files that it
// refers to.
func (f *Files) Inline(o amexport.Object) (json.RawMessage, error) {
	return partIndex{readFile: f.Read}.inlineFileReferences(&part{file: o.File, raw: o.Body})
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
	parsed := amexport.ParseRealm(name)
	key := amexport.RealmKey(parsed)
	if f.realms[key] == nil {
		if f.realms == nil {
			f.realms = map[string]*realmFiles{}
		}
		f.realms[key] = &realmFiles{name: parsed, parts: map[partKey]*part{}}
	}
	return f.realms[key]
}

func (r *realmFiles) addJourney(s journeySource) { r.journeys = append(r.journeys, s) }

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
		i := slices.IndexFunc(realms, func(name realm.Name) bool { return amexport.RealmKey(name) == amexport.RealmKey(wanted) })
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
