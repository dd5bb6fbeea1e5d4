package amexport

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// SectionTrees is the section of frodo's exports that holds journeys.
const SectionTrees = "trees"

// File is one file of an export.
type File struct {
	// Name is the slash-separated path within the export. It is empty for a standalone file.
	Name string
	// Realm and IsGlobal are what the file's path implies. See Object.
	Realm    string
	IsGlobal bool
	Text     []byte // in UTF-8
}

func (f File) newObject() Object {
	return Object{Kind: KindOther, Type: TypeFile, Realm: f.Realm, IsGlobal: f.IsGlobal, File: f.Name}
}

// Split detects the format of a JSON file of at most maxBytes, and returns its objects.
func Split(file File, maxBytes int) ([]Object, error) {
	text := bytes.TrimPrefix(file.Text, []byte("\ufeff"))
	if err := amjson.Check(text, maxBytes); err != nil {
		return nil, err
	}
	o := file.newObject()
	o.Body = text
	top, err := amjson.Object(text)
	f := fields(top)
	switch {
	case err != nil && file.Name == "":
		return nil, err
	case err != nil:
		return o.splitList(), nil
	case f.has("data", "metadata"):
		return o.splitEntity(f)
	case f.has("tree") && !f.has(SectionTrees) && (file.Name == "" || !isUUID(f.text("_id"))): // an inner tree node also has "tree"
		o.Kind = KindJourney
		return []Object{o}, nil
	case isRESTObject(f) && (file.Name != "" || !f.has(SectionTrees) || f.has("core")):
		return []Object{o.asRESTObject(f)}, nil
	case f.has("result") && amjson.DescribeType(f["result"]) != "an object":
		o.Body = f["result"]
		return o.splitList(), nil
	case file.Name != "" && !isFrodoExport(f):
		o.ID = file.Name
		return []Object{o}, nil
	}
	if meta, _ := amjson.Object(f["meta"]); o.Realm == "" && !o.IsGlobal {
		o.Realm = fields(meta).text("realm")
	}
	return o.splitSections(f, true)
}

// isRESTObject reports whether f is a single object of PingAM's or PingIDM's REST API, as fr-config-manager stores it.
func isRESTObject(f fields) bool {
	return f.has("_id") || f.has("_type") || f.has("coreOAuth2Config") || f.has("core", "accountlockout") || kindOfFields("", f) != ""
}

func (o Object) asRESTObject(f fields) Object {
	o.ID = f.text("_id")
	o.Type = f.typeID()
	if o.Type == "" && o.File != "" {
		o.Type = path.Base(path.Dir(o.File))
		if name := strings.TrimSuffix(path.Base(o.File), path.Ext(o.File)); o.Realm != "" && settingsID(name) != "" {
			o.Type = name
		}
	}
	return o.classify(f)
}

// splitList returns the objects of a query's result, or the whole file if it holds something else.
func (o Object) splitList() (objects []Object) {
	var items []json.RawMessage
	err := json.Unmarshal(o.Body, &items)
	for _, raw := range items {
		if f, _ := amjson.Object(raw); isRESTObject(f) {
			item := o
			item.Body = raw
			objects = append(objects, item.asRESTObject(f))
		}
	}
	if err != nil || len(objects) < len(items) {
		o.ID = o.File
		return []Object{o}
	}
	return objects
}

// isFrodoExport reports whether f consists of sections, each of which is a JSON object.
func isFrodoExport(f fields) bool {
	if f.has(SectionTrees) {
		return amjson.DescribeType(f[SectionTrees]) == "an object"
	}
	for name, raw := range f {
		if amjson.DescribeType(raw) != "an object" && name != "meta" {
			return f.has("meta") || f.has("global", "realm")
		}
	}
	return true
}

// splitSections returns the objects in the sections of a frodo export. At the top level, these can be
// {"global": {...}, "realm": {"root-alpha": {...}}}.
func (o Object) splitSections(sections fields, isTop bool) (objects []Object, _ error) {
	for _, section := range slices.Sorted(maps.Keys(sections)) {
		o.Section = section
		o.Type = section
		o.ID = section
		o.Body = sections[section]
		items, err := amjson.Object(o.Body)
		var found []Object
		switch {
		case err != nil && section == SectionTrees:
			return nil, fmt.Errorf("/trees: %w", err)
		case section == "meta", amjson.IsAbsent(o.Body), err == nil && len(items) == 0, isEmptyList(o.Body):
			continue
		case err != nil, section == "sync", section == "server", section == "defaultProperties":
			objects = append(objects, o)
			continue
		case section == realm.DocumentAuthentication:
			found = []Object{o.classify(items)}
		case section == "global" && isTop:
			global := o
			global.Realm = ""
			global.IsGlobal = true
			delete(items, SectionTrees)
			found, err = global.splitSections(items, false)
		case section == "realm" && isTop:
			found, err = o.splitRealms(items)
		case section == "saml":
			found = o.splitSAML(items)
		default:
			found = o.splitItems(items)
		}
		if err != nil {
			return nil, fmt.Errorf("/%s%w", section, err)
		}
		objects = append(objects, found...)
	}
	return objects, nil
}

func isEmptyList(raw json.RawMessage) bool {
	var list []json.RawMessage
	return amjson.DescribeType(raw) != "an object" && json.Unmarshal(raw, &list) == nil && len(list) == 0
}

// splitRealms returns the objects in the section "realm", which either declares realms or has their sections.
func (o Object) splitRealms(realms fields) (objects []Object, _ error) {
	for _, name := range slices.Sorted(maps.Keys(realms)) {
		content, err := amjson.Object(realms[name])
		if err != nil || fields(content).has("parentPath") {
			objects = append(objects, o.splitItems(fields{name: realms[name]})...)
			continue
		}
		inRealm := o
		inRealm.Realm = name
		inRealm.IsGlobal = false
		found, err := inRealm.splitSections(content, false)
		if err != nil {
			return nil, fmt.Errorf("%s%w", amjson.Pointer(name), err)
		}
		objects = append(objects, found...)
	}
	return objects, nil
}

// splitSAML returns the entities and circles of trust in the section "saml". Their metadata belongs to them.
func (o Object) splitSAML(groups fields) (objects []Object) {
	delete(groups, "metadata")
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		items, _ := amjson.Object(groups[name]) // anything else describes no entity
		objects = append(objects, o.splitItems(items)...)
	}
	return objects
}

// splitItems returns the objects of one section.
func (o Object) splitItems(items fields) (objects []Object) {
	for _, id := range slices.Sorted(maps.Keys(items)) {
		item := o
		item.ID = id
		item.Body = items[id]
		f, err := amjson.Object(item.Body)
		item.Err = err
		switch o.Section {
		case SectionTrees:
			item.Kind = KindJourney
			objects = append(objects, item)
			continue
		case "service":
			item.Type = id
			objects = append(objects, item.splitDescendants(f)...)
		case "agent":
			item.Type = cmp.Or(fields(f).typeID(), item.Type)
		}
		objects = append(objects, item.classify(f))
	}
	return objects
}

// splitDescendants returns the entries of a service, such as its identity providers.
func (o Object) splitDescendants(service fields) []Object {
	if amjson.IsAbsent(service["nextDescendents"]) {
		return nil
	}
	o.Body = service["nextDescendents"]
	return o.splitList()
}
