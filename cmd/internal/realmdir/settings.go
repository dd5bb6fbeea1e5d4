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

	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// ServerPrefix is the ID prefix of the settings documents that hold server properties.
const ServerPrefix = "server-"

// SettingsFile is frodo's export format for a realm's authentication settings and services. Server
// also holds the properties of server-default, which frodo exports to separate files.
type SettingsFile struct {
	Authentication json.RawMessage            `json:"authentication,omitempty"`
	Service        map[string]json.RawMessage `json:"service,omitempty"`
	Server         map[string]json.RawMessage `json:"server,omitempty"`
	// Groups is set only in the export of a single realm. A realms directory does not define
	// groups, because they change with the users, who are not in files either.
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

// parseSettings collects one settings document, without the metadata fields that frodo and the REST
// API add. Services that Sojourn does not implement are skipped.
func (b *stateBuilder) parseSettings(file string, fileScope scope, id string, raw json.RawMessage) error {
	known, kind := settings.RealmDocumentIDs(), realm.KindSettings
	if fileScope.global {
		known, kind = settings.GlobalDocumentIDs(), realm.KindGlobal
	}
	if !slices.Contains(known, id) {
		return nil
	}
	fields := objectWithout(raw, "_id", "_rev", "_type", "location", "nextDescendents")
	if fields == nil {
		return errors.New("expected an object")
	}
	body, err := json.Marshal(fields)
	if err != nil {
		return err
	}
	d := realm.Document{Kind: kind, Realm: fileScope.realm, ID: id, Body: body}
	if id == realm.DocumentSojourn { // in AM's documents, an unknown key may come from a later release of AM
		_, _, unknown, _ := settings.Normalize(id, fileScope.global, body)
		if wrapper := settings.GlobalWrapperKey(id); fileScope.global && fields[wrapper] != nil {
			delete(fields, wrapper)
			unknown = append(unknown, slices.Sorted(maps.Keys(fields))...)
		}
		if len(unknown) > 0 {
			return fmt.Errorf(`unknown setting %.80q; "sojourn realms settings /" lists all`, strings.TrimPrefix(unknown[0], id+": "))
		}
	}
	if err := b.addDocument(d, file); err != nil {
		return err
	}
	b.settings = append(b.settings, keyOf(d))
	return nil
}

// addSettings validates the parsed settings of each realm together with the global settings, and
// prepares the valid documents for storage. An invalid document is dropped, and its stored version
// stays in effect.
func (b *stateBuilder) addSettings() {
	invalid := map[documentKey]bool{}
	bodies := func(kind realm.DocumentKind, realmName realm.Name) map[string]json.RawMessage {
		found := map[string]json.RawMessage{}
		for _, key := range b.settings {
			if key.kind == kind && key.realm == realmName && !invalid[key] {
				found[key.id] = b.standalone[key].body
			}
		}
		return found
	}
	for _, name := range append([]realm.Name{realm.Root}, slices.Sorted(maps.Keys(b.realms))...) {
		layers := settings.Layers{Process: b.deployment, Global: bodies(realm.KindGlobal, realm.Root), Realm: bodies(realm.KindSettings, name)}
		_, err := layers.Settings()
		for _, settingErr := range splitSettingErrors(err) {
			key := documentKey{realm.KindSettings, name, settingErr.Document}
			if layers.Realm[settingErr.Document] == nil {
				key = documentKey{realm.KindGlobal, realm.Root, settingErr.Document}
			}
			invalid[key] = true
			if key.id == realm.DocumentSojourn {
				b.distrustPolicy(scope{realm: key.realm, global: key.kind == realm.KindGlobal})
			}
			file := b.standalone[key].file
			b.addError(file, findKeyLine(b.sources[file], settingErr.Document, settingErr.Attribute), settingErr)
		}
	}
	for key := range invalid {
		b.state.retained[key] = true
		delete(b.standalone, key)
	}
	for _, key := range b.settings {
		d, exists := b.standalone[key]
		if !exists {
			continue
		}
		layers := settings.Layers{Process: b.deployment}
		if d.body, _ = layers.PrepareForStorage(key.id, d.body, key.kind == realm.KindGlobal); d.body != nil {
			b.standalone[key] = d
		}
	}
}

// mayHoldPolicy reports whether a file that cannot be parsed may have been meant to hold Sojourn's settings.
func mayHoldPolicy(f realmFile) bool {
	withoutZeros := bytes.ReplaceAll(f.raw, []byte{0}, nil) // UTF-16 adds a zero byte to each ASCII letter
	return path.Base(f.path) == settingsFileName || bytes.Contains(withoutZeros, []byte(`"`+realm.DocumentSojourn+`"`))
}

func (b *stateBuilder) distrustPolicy(fileScope scope) {
	if fileScope.global {
		fileScope.realm = ""
	}
	b.state.unknownPolicy[fileScope.realm] = true
}

// splitSettingErrors returns every *realm.SettingError in err, which may combine several errors
// with errors.Join.
func splitSettingErrors(err error) (errs []*realm.SettingError) {
	var joined interface{ Unwrap() []error }
	if errors.As(err, &joined) {
		for _, e := range joined.Unwrap() {
			errs = append(errs, splitSettingErrors(e)...)
		}
		return errs
	}
	if settingErr, ok := errors.AsType[*realm.SettingError](err); ok {
		errs = append(errs, settingErr)
	}
	return errs
}
