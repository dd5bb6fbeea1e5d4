package amimport

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"sojourn/actors/tree"
	"sojourn/internal/amexport"
	"sojourn/internal/realm"
	"sojourn/internal/textencoding"
)

// Export is the content of a directory, a zip archive or a file.
type Export struct {
	objects []amexport.Object
	dir     *amexport.Dir // nil if there are no other files to refer to
	others  []string      // the files in dir that are not JSON
}

// ReadDir reads the named files of a directory, or all of them.
func ReadDir(dir *amexport.Dir, names ...string) (_ *Export, err error) {
	e := &Export{dir: dir}
	if len(names) == 0 {
		if names, err = dir.List(); err != nil {
			return nil, err
		}
		e.others = slices.DeleteFunc(slices.Clone(names), amexport.IsJSON)
		names = slices.DeleteFunc(names, func(name string) bool { return !amexport.IsJSON(name) })
	}
	if e.objects, err = dir.Objects(names); err != nil {
		return nil, err
	}
	return e, e.checkContent()
}

// ReadFile reads a JSON file, or a zip archive that expands to at most maxExpandedBytes.
func ReadFile(name string, data []byte, maxExpandedBytes uint64) (*Export, error) {
	if amexport.IsZip(data) {
		files, err := amexport.OpenZip(data, maxExpandedBytes)
		if err != nil {
			return nil, err
		}
		return ReadDir(&amexport.Dir{FS: files, MaxFileBytes: amexport.MaxFileBytes})
	}
	text, err := textencoding.Decode(data)
	if err != nil {
		return nil, err
	}
	e := &Export{}
	if e.objects, err = amexport.Split(amexport.File{Name: name, Text: text}, amexport.MaxFileBytes); err != nil {
		return nil, err
	}
	return e, e.checkContent()
}

// checkContent returns an error unless something in e comes from PingAM.
func (e *Export) checkContent() error {
	for _, o := range e.objects {
		if o.Type != amexport.TypeFile || o.Kind != amexport.KindOther {
			return nil
		}
	}
	if i := slices.IndexFunc(e.objects, func(o amexport.Object) bool { return o.Err != nil }); i >= 0 {
		return fmt.Errorf("%s: %w", e.objects[i].File, e.objects[i].Err)
	}
	return errors.New("it holds no JSON export of Amster, frodo, fr-config-manager or PingAM's file-based configuration")
}

// newFiles returns an empty collection of journeys, which can refer to the files of e.
func (e *Export) newFiles() *tree.Files {
	if e.dir == nil {
		return &tree.Files{}
	}
	return &tree.Files{Read: e.dir.Read}
}

// SelectionError reports that Options.Source or Options.Target does not fit the export.
type SelectionError struct {
	// NeedsTarget is true if the export names no realm. Otherwise Source must be one of Realms.
	NeedsTarget bool
	Realms      []string
}

func (e *SelectionError) Error() string {
	if e.NeedsTarget {
		return "the export does not name its realm"
	}
	return fmt.Sprintf("the export has the realms %.1000s", strings.Join(e.Realms, ", "))
}

// sourceRealm is one realm of an export.
type sourceRealm struct {
	name, target realm.Name
	objects      []amexport.Object
}

// hiddenRealm holds PingAM's internal delegation policies.
const hiddenRealm = "/sunamhiddenrealmdelegationservicepermissions"

// selection is an export, sorted by where its objects go.
type selection struct {
	realms []*sourceRealm // parents first
	// global holds the objects of no realm, and skipped the names of the realms that were not selected.
	global  []amexport.Object
	skipped []realm.Name
}

// isOfRealm reports whether o needs a realm, even if the export names none for it.
func isOfRealm(o amexport.Object) bool {
	shared := []realm.DocumentKind{amexport.KindOther, amexport.KindNodeType, amexport.KindTerms, amexport.KindVariable, realm.KindEmailTemplate}
	return !o.IsGlobal && !slices.Contains(shared, o.Kind)
}

// selectRealms sorts the objects by realm, and applies o.Source and o.Target.
func (e *Export) selectRealms(o Options) (s selection, _ error) {
	byKey := map[string]*sourceRealm{}
	var unnamed []amexport.Object
	for _, object := range e.objects {
		written, _ := o.Values.resolveText(object.Realm)
		switch {
		case object.Kind == realm.KindRealm:
			written, _ = o.Values.resolveText(object.ID)
		case object.IsGlobal, written == "" && !isOfRealm(object):
			s.global = append(s.global, object)
			continue
		case written == "":
			unnamed = append(unnamed, object)
			continue
		}
		name := amexport.ParseRealm(written)
		key := amexport.RealmKey(name)
		if byKey[key] == nil {
			byKey[key] = &sourceRealm{name: name}
		}
		if strings.HasPrefix(written, "/") { // not ambiguous like frodo's "root-a-b"
			byKey[key].name = name
		}
		byKey[key].objects = append(byKey[key].objects, object)
	}
	if hidden := amexport.RealmKey(hiddenRealm); byKey[hidden] != nil {
		s.skipped = append(s.skipped, hiddenRealm)
		delete(byKey, hidden)
	}
	switch {
	case len(unnamed) > 0 && len(byKey) == 0 && o.Target == "":
		return s, &SelectionError{NeedsTarget: true}
	case len(unnamed) > 0 && len(byKey) == 0:
		name := cmp.Or(o.Source, o.Target)
		byKey[amexport.RealmKey(name)] = &sourceRealm{name: name, objects: unnamed}
	case len(byKey) == 1:
		for _, only := range byKey {
			only.objects = append(only.objects, unnamed...)
		}
	default:
		s.global = append(s.global, unnamed...)
	}
	return s, s.choose(byKey, o)
}

func (s *selection) choose(byKey map[string]*sourceRealm, o Options) error {
	var names []string
	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		r := byKey[key]
		r.name = nestBelowParent(r, byKey)
		r.target = cmp.Or(o.Target, r.name)
		names = append(names, string(r.name))
		if o.Source == "" || amexport.RealmKey(o.Source) == key {
			s.realms = append(s.realms, r)
		} else {
			s.skipped = append(s.skipped, r.name)
		}
	}
	if o.Source != "" && len(s.realms) == 0 || o.Target != "" && len(s.realms) > 1 {
		return &SelectionError{Realms: names}
	}
	return nil
}

// nestBelowParent reads frodo's "root-a-b" as "/a/b" if the export has the realm "/a", and no path for that realm.
// The names of the parents must be final.
func nestBelowParent(r *sourceRealm, byKey map[string]*sourceRealm) realm.Name {
	if slices.ContainsFunc(r.objects, func(o amexport.Object) bool {
		return o.Kind == realm.KindRealm || o.Realm != "" && !strings.HasPrefix(o.Realm, "root-")
	}) {
		return r.name
	}
	for i := strings.LastIndexByte(string(r.name), '-'); i > 1; i = strings.LastIndexByte(string(r.name[:i]), '-') {
		if parent := byKey[amexport.RealmKey(r.name[:i])]; parent != nil {
			return parent.name + "/" + r.name[i+1:]
		}
	}
	return r.name
}
