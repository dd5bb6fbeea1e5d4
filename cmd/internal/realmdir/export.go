package realmdir

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"sojourn/actors/tree"
	"sojourn/http/changelog"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
)

// GlobalDir is the subdirectory for the settings that all realms inherit, and rootRealmDir is the
// subdirectory for the top-level realm.
const (
	GlobalDir    = "@global"
	rootRealmDir = "root"
)

// The suffix and names of exported files that are not declared by a config.Form.
const (
	journeySuffix    = ".journey.json"
	settingsFileName = "settings.json"
	realmFileName    = "realm.json"
	yamlFileName     = "realm.yaml"
)

// ExportOptions configures Export. Environment and Report are required.
type ExportOptions struct {
	config.Environment

	// YAML selects the short form, which has only the values that differ from the defaults.
	YAML bool
	// HasSecrets is true if the documents include secrets. Only their owner can read the files with one.
	HasSecrets bool
	// Report is called after each realm is exported, with the number of files written and the secrets of nodes and
	// webhooks that were omitted.
	Report func(realm string, files int, omitted []string)
}

// DocumentsOf returns the documents of an export.
func DocumentsOf(exported []changelog.Document) []realm.Document {
	documents := make([]realm.Document, len(exported))
	for i, d := range exported {
		documents[i] = config.DocumentOf(d)
	}
	return documents
}

// Export writes the configuration of all realms to dir, in the layout that Read expects. It removes the files of
// earlier exports whose object or realm no longer exists.
func Export(dir string, exported []changelog.Document, o ExportOptions) error {
	byScope := map[scope][]changelog.Document{{realm: realm.Root}: nil}
	global := config.Bodies{}
	for _, d := range exported {
		s := scopeOf(config.DocumentOf(d))
		byScope[s] = append(byScope[s], d)
		if s.global {
			global[d.ID] = d.Body
		}
	}
	written := map[string]bool{}
	for _, s := range slices.SortedFunc(maps.Keys(byScope), func(a, b scope) int { return cmp.Compare(a.dir(), b.dir()) }) {
		e := exporter{ExportOptions: o, scope: s, inherited: global, documents: DocumentsOf(byScope[s])}
		e.set = DecodeSet(s.realm, e.documents)
		if err := e.addFiles(); err != nil {
			return fmt.Errorf("export realm %s: %w", s.realm, err)
		}
		target := filepath.Join(dir, filepath.FromSlash(s.dir()))
		if err := writeExportDir(target, e.files, o.Kinds); err != nil {
			return err
		}
		written[target] = true
		if !s.global {
			o.Report(string(s.realm), len(e.files.byName), e.listOmitted(byScope[s]))
		}
	}
	if o.YAML {
		if err := replaceFile(filepath.Join(dir, schemaFileName), exportFile{data: indentJSON(Schema(o.Environment))}); err != nil {
			return err
		}
	}
	return removeDeletedRealms(dir, written, o.Kinds)
}

// exporter builds the files of one realm, or of the global settings.
type exporter struct {
	ExportOptions
	scope

	inherited config.Bodies // the global settings
	documents []realm.Document
	set       *tree.Set
	files     exportFiles
}

func (e *exporter) addFiles() error {
	if e.YAML {
		return e.addYAML()
	}
	bodies := config.Bodies{}
	for _, d := range e.documents {
		switch form := e.Kinds.Of(d.Kind).Form; {
		case d.Kind == realm.KindRealm:
			e.files.add(realmFileName, "", exportFile{data: indentJSON(config.Object{sectionRealm: config.Bodies{d.ID: d.Body}})})
		case d.Kind == realm.KindSettings, d.Kind == realm.KindGlobal:
			bodies[d.ID] = d.Body
		case form.Section != "":
			if err := e.addDocument(d); err != nil {
				return fmt.Errorf("%s: %w", e.Kinds.Identify(d), err)
			}
		}
	}
	if len(bodies) > 0 {
		e.files.add(settingsFileName, "", exportFile{data: indentJSON(NewSettingsFile(bodies))})
	}
	for _, name := range slices.Sorted(maps.Keys(e.set.Trees)) {
		if err := e.addJourney(name); err != nil {
			return err
		}
	}
	return nil
}

// addDocument adds the JSON file of a document whose kind has a config.Form.
func (e *exporter) addDocument(d realm.Document) (err error) {
	kind := e.Kinds.Of(d.Kind)
	body := json.RawMessage(d.Body)
	if kind.Form.Render != nil {
		body, err = kind.Form.Render(d)
	}
	name := d.ID
	if kind.DisplayName != nil {
		name = cmp.Or(kind.DisplayName(d.Body), name)
	}
	content := config.Object{kind.Form.Section: config.Object{d.ID: config.DecodeObject(body)}}
	e.files.add(name, kind.Form.Suffix, exportFile{data: indentJSON(content), isPrivate: e.hasSecrets(d)})
	return err
}

// addJourney adds the JSON file of a journey, without its scripts and email templates.
func (e *exporter) addJourney(name string) error {
	j, _ := e.set.Journey(name)
	encoded, err := tree.EncodeExport([]tree.Journey{j}, tree.ExportMeta{}, e.NodeTypes)
	if err != nil {
		return fmt.Errorf("journey %q: %w", name, err)
	}
	_, secrets := OmitSecrets(j)
	e.files.add(name, journeySuffix, exportFile{data: indentJSON(json.RawMessage(encoded)), isPrivate: len(secrets) > 0})
	return nil
}

func (e *exporter) hasSecrets(d realm.Document) bool {
	redact := e.Kinds.Of(d.Kind).Redact
	if redact == nil || !e.HasSecrets {
		return false
	}
	_, secrets := redact(d.Body, e.NodeTypes, false)
	return len(secrets) > 0
}

// listOmitted describes the secrets that an export can include, and this one lacks.
func (e *exporter) listOmitted(exported []changelog.Document) (omitted []string) {
	ofNodes := map[tree.NodeID][]string{}
	for _, d := range exported {
		switch realm.DocumentKind(d.Kind) { //nolint:exhaustive // no export has the secrets of other kinds
		case realm.KindNode:
			ofNodes[tree.NodeID(d.ID)] = d.Omitted
		case realm.KindWebhook:
			for _, name := range d.Omitted {
				omitted = append(omitted, fmt.Sprintf("webhook %q: %s", d.ID, name))
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(e.set.Trees)) {
		j, _ := e.set.Journey(name)
		for _, id := range slices.Sorted(maps.Keys(j.Nodes)) {
			for _, secret := range ofNodes[id] {
				omitted = append(omitted, describeNode(j, id)+": "+secret)
			}
		}
	}
	return omitted
}

// indentJSON returns the content of a JSON file.
func indentJSON(content any) []byte {
	var buf bytes.Buffer
	encoder := json.NewEncoder(&buf)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	_ = encoder.Encode(content) // cannot fail, because it was decoded from JSON
	return buf.Bytes()
}
