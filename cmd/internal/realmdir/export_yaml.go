package realmdir

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"

	"sojourn/actors/shortform"
	"sojourn/actors/tree"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
)

// yamlHeader returns the first lines of an exported realm.yaml in the given subdirectory.
func yamlHeader(dir string) string {
	return fmt.Sprintf("# yaml-language-server: $schema=%s%s\n# Written by \"sojourn realms export\".\n", strings.Repeat("../", strings.Count(dir, "/")+1), schemaFileName)
}

// addYAML adds realm.yaml, and a JSON file for each journey that the short form cannot express.
func (e *exporter) addYAML() error {
	journeys, inlined, err := e.encodeJourneys()
	if err != nil {
		return err
	}
	values := config.Object{}
	isPrivate := false
	for _, d := range e.documents {
		isPrivate = isPrivate || e.hasSecrets(d)
		if d.Kind != realm.KindScript || !inlined[d.ID] {
			e.addEntry(values, d)
		}
	}
	keys := []string{keyAliases, keySettings}
	for _, kind := range e.Kinds {
		keys = append(keys, kind.Form.Key)
	}
	parts := [][]byte{[]byte(yamlHeader(e.dir()))}
	for _, key := range keys {
		if values[key] == nil {
			continue
		}
		part, err := shortform.EncodeSection(key, values[key])
		if err != nil {
			return err
		}
		parts = append(parts, part)
	}
	if journeys != nil {
		parts = append(parts, journeys)
	}
	if len(parts) == 1 {
		parts = append(parts, []byte("{}\n"))
	}
	e.files.add(yamlFileName, "", exportFile{data: bytes.Join(parts, []byte("\n")), isPrivate: isPrivate})
	return nil
}

// addEntry adds a document to the top-level values of the file, unless it is part of a journey or has no effect.
func (e *exporter) addEntry(values config.Object, d realm.Document) {
	kind := e.Kinds.Of(d.Kind)
	key := kind.Form.Key
	name := d.ID
	entry := config.DecodeObject(kind.Minimal(d, e.inherited))
	switch {
	case d.Kind == realm.KindRealm:
		if aliases, _ := config.DecodeObject(d.Body)[keyAliases].([]any); len(aliases) > 0 {
			values[keyAliases] = aliases
		}
		return
	case d.Kind == realm.KindSettings, d.Kind == realm.KindGlobal:
		key = keySettings
		entry = config.SettingsIn(d, entry)
		if len(entry) == 0 && !config.ExistsOnlyIfStored(d) {
			return
		}
	case key == "":
		return
	case kind.Form.Shorten != nil:
		name, entry = kind.Form.Shorten(d.ID, entry)
	}
	if values[key] == nil {
		values[key] = config.Object{}
	}
	entries, _ := values[key].(config.Object)
	if _, isTaken := entries[name]; isTaken { // only the names of scripts can repeat
		entry["name"] = name
		entry["id"] = d.ID
		name += " " + d.ID
	}
	entries[name] = entry
}

// encodeJourneys returns the section with the journeys, and the IDs of the scripts that stand in it.
func (e *exporter) encodeJourneys() (section []byte, inlined map[string]bool, err error) {
	scripts := map[string]realm.Document{}
	for _, d := range e.documents {
		if d.Kind == realm.KindScript {
			scripts[d.ID] = d
		}
	}
	inlined = map[string]bool{}
	var short []tree.Journey
	for _, name := range slices.Sorted(maps.Keys(e.set.Trees)) {
		j, _ := e.set.Journey(name)
		for _, id := range j.ScriptIDs() {
			if s, err := tree.DecodeScript(scripts[id].Body); err == nil {
				j.Scripts[id] = s
			}
		}
		again, isExpressible := readBack(j)
		maps.DeleteFunc(j.Scripts, func(id string, _ tree.Script) bool { return !e.isSameScript(scripts[id], again.Scripts[id]) })
		if !isExpressible {
			again, isExpressible = readBack(j)
		}
		if !isExpressible || again.Tree.BuiltIn() != j.Tree.BuiltIn() || sharesOwnScript(j) {
			if err := e.addJourney(name); err != nil {
				return nil, nil, err
			}
			continue
		}
		short = append(short, j)
		for id := range j.Scripts {
			inlined[id] = true
		}
	}
	if len(short) > 0 {
		section, err = shortform.Encode(short)
	}
	return section, inlined, err
}

// sharesOwnScript reports whether several nodes run a script that stands in j, which would become several scripts.
func sharesOwnScript(j tree.Journey) bool {
	users := 0
	for _, n := range j.Nodes {
		if _, isInlined := j.Scripts[n.ScriptID()]; isInlined {
			users++
		}
	}
	return users > len(j.Scripts)
}

// readBack returns what reading the short form of j results in.
func readBack(j tree.Journey) (_ tree.Journey, isExpressible bool) {
	text, err := shortform.Encode([]tree.Journey{j})
	if err != nil {
		return tree.Journey{}, false
	}
	export, err := ReadJourneyFile(text, "", JourneyFilter{})
	if err != nil || len(export.Journeys) != 1 {
		return tree.Journey{}, false
	}
	return export.Journeys[0], true
}

func (e *exporter) isSameScript(stored realm.Document, s tree.Script) bool {
	kind := e.Kinds.Of(realm.KindScript)
	body, err := tree.EncodeScript(s)
	return err == nil && bytes.Equal(kind.Minimal(stored, nil), kind.Minimal(realm.Document{Body: body}, nil))
}
