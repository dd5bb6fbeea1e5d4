package realmdir

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"sojourn/http/service/config"
	"sojourn/internal/realm"
	"sojourn/internal/textfile"
)

// ServerPrefix is the ID prefix of the settings documents that hold server properties.
const ServerPrefix = "server-"

// SettingsFile is frodo's export format for a realm's authentication settings and services. Server
// also holds the properties of server-default, which frodo exports to separate files.
type SettingsFile struct {
	Authentication json.RawMessage            `json:"authentication,omitempty"`
	Service        map[string]json.RawMessage `json:"service,omitempty"`
	Server         map[string]json.RawMessage `json:"server,omitempty"`
	// Groups is set only in the export of a single realm.
	Groups []ExportedGroup `json:"groups,omitempty"`
	// Clients holds OAuth clients by ID, as a client file does.
	Clients map[string]json.RawMessage `json:"application,omitempty"`
}

// ExportedGroup is a group without its members, which are exported with the users.
type ExportedGroup struct {
	Name        string `json:"name"`
	Description string `json:"description,omitempty"`
	ID          string `json:"id,omitempty"`
}

// NewSettingsFile sorts settings documents, keyed by ID, into the sections of a SettingsFile.
func NewSettingsFile(documents map[string]json.RawMessage) SettingsFile {
	f := SettingsFile{Service: map[string]json.RawMessage{}, Server: map[string]json.RawMessage{}}
	for id, body := range documents {
		name, isServer := strings.CutPrefix(id, ServerPrefix)
		switch {
		case id == realm.DocumentAuthentication:
			f.Authentication = body
		case isServer:
			f.Server[name] = body
		default:
			f.Service[id] = body
		}
	}
	return f
}

// Documents returns the file's settings documents by ID, without the metadata fields that frodo
// adds.
func (f SettingsFile) Documents() (map[string]json.RawMessage, error) {
	all := maps.Clone(f.Service)
	if all == nil {
		all = map[string]json.RawMessage{}
	}
	for name, body := range f.Server {
		all[ServerPrefix+name] = body
	}
	if len(f.Authentication) > 0 {
		all[realm.DocumentAuthentication] = f.Authentication
	}
	for id, body := range all {
		fields := objectWithout(body, "location", "nextDescendents")
		if fields == nil {
			return nil, fmt.Errorf("%s is not an object", id)
		}
		var err error
		if all[id], err = json.Marshal(fields); err != nil {
			return nil, fmt.Errorf("%s: %w", id, err)
		}
	}
	return all, nil
}

// objectWithout decodes a JSON object and removes the fields listed in omit. It returns nil if
// object is not a JSON object.
func objectWithout(object json.RawMessage, omit ...string) map[string]json.RawMessage {
	var fields map[string]json.RawMessage
	if json.Unmarshal(object, &fields) != nil {
		return nil
	}
	for _, name := range omit {
		delete(fields, name)
	}
	return fields
}

// readSettings collects the settings documents of a file.
func (r *reader) readSettings(f parsedFile) {
	if raw := f.sections[sectionAuthentication]; raw != nil {
		f.sections[sectionAuthentication] = config.EncodeValue(config.Bodies{realm.DocumentAuthentication: raw})
	}
	for _, section := range []string{sectionService, sectionServer, sectionAuthentication} {
		if !r.readSection(f, section, func(def definition) error {
			if section == sectionServer {
				def.ID = ServerPrefix + def.ID
			}
			return r.addSettings(def, f.global)
		}) {
			r.state(f.scope).lacksSettings = true
		}
	}
}

// addSettings adds one settings document, without the metadata that frodo adds. It skips the services that
// Sojourn does not implement.
func (r *reader) addSettings(def definition, global bool) error {
	kind, known := settingsDocuments(global)
	if !slices.Contains(known, def.ID) {
		if hint := textfile.DidYouMean(def.ID, map[string]bool{realm.DocumentSojourn: true}); hint != "" {
			return errors.New("unknown settings" + hint)
		}
		return nil
	}
	fields := objectWithout(def.Body, "_id", "_rev", "_type", "location", "nextDescendents")
	if fields == nil {
		return errors.New("expected an object")
	}
	def.Kind = kind
	def.Body = config.EncodeValue(fields)
	return r.define(def)
}

// mayHoldSettings reports whether a file that cannot be parsed may have been meant to hold settings.
func mayHoldSettings(f realmFile) bool {
	letters := bytes.ReplaceAll(f.raw, []byte{0}, nil) // UTF-16 adds a zero byte to each ASCII letter
	if isYAML(f.path) {
		return hasRealmFileName(f.path) || !isBlank(f) && !bytes.Contains(letters, []byte(keyJourneys)) ||
			bytes.Contains(letters, []byte(realm.DocumentSojourn+":")) || bytes.Contains(letters, []byte("\n"+keySettings))
	}
	return path.Base(f.path) == settingsFileName || bytes.Contains(letters, []byte(`"`+realm.DocumentSojourn+`"`))
}
