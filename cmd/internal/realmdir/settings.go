package realmdir

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// ServerPrefix begins the ids of documents with properties of servers.
const ServerPrefix = "server-"

// SettingsFile is what frodo exports of a realm's settings: its authentication
// settings and its services. Server has the properties of server-default, which
// frodo keeps in files of their own.
type SettingsFile struct {
	Authentication json.RawMessage            `json:"authentication,omitempty"`
	Service        map[string]json.RawMessage `json:"service,omitempty"`
	Server         map[string]json.RawMessage `json:"server,omitempty"`
}

// NewSettingsFile makes the file of documents, which come by their ids.
func NewSettingsFile(documents map[string]json.RawMessage) SettingsFile {
	f := SettingsFile{Service: map[string]json.RawMessage{}, Server: map[string]json.RawMessage{}}
	for id, body := range documents {
		name, properties := strings.CutPrefix(id, ServerPrefix)
		switch {
		case id == realm.DocumentAuthentication:
			f.Authentication = body
		case properties:
			f.Server[name] = body
		default:
			f.Service[id] = body
		}
	}
	return f
}

// Documents are those of the file by their ids, without what frodo adds of its own.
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
		members := without(body, "location", "nextDescendents")
		if members == nil {
			return nil, fmt.Errorf("%s is not an object", id)
		}
		var err error
		if all[id], err = json.Marshal(members); err != nil {
			return nil, fmt.Errorf("%s: %w", id, err)
		}
	}
	return all, nil
}

// without is an object without some members; nil for what is none.
func without(object json.RawMessage, names ...string) map[string]json.RawMessage {
	var members map[string]json.RawMessage
	if json.Unmarshal(object, &members) != nil {
		return nil
	}
	for _, name := range names {
		delete(members, name)
	}
	return members
}

// setting keeps a settings document. Services that are none of this server's are
// passed over, and what frodo and the API add to a document is left out.
func (r *reader) setting(file string, at place, id string, raw json.RawMessage) error {
	known, kind := settings.RealmDocumentIDs(), realm.KindSettings
	if at.global {
		known, kind = settings.GlobalDocumentIDs(), realm.KindGlobal
	}
	if !slices.Contains(known, id) {
		return nil
	}
	members := without(raw, "_id", "_rev", "_type", "location", "nextDescendents")
	if members == nil {
		return errors.New("expected an object")
	}
	body, err := json.Marshal(members)
	if err != nil {
		return err
	}
	d := realm.Document{Kind: kind, Realm: at.realm, ID: id, Body: body}
	if err := r.add(d, file); err != nil {
		return err
	}
	r.settings = append(r.settings, keyOf(d))
	return nil
}

// addSettings judges the settings of each realm, with those of all realms, and leaves
// out the documents at fault: what is stored of them stays.
func (r *reader) addSettings() {
	bad := map[documentKey]bool{}
	bodies := func(kind realm.DocumentKind, of realm.Name) map[string]json.RawMessage {
		found := map[string]json.RawMessage{}
		for _, key := range r.settings {
			if key.kind == kind && key.realm == of && !bad[key] {
				found[key.id] = r.plain[key].body
			}
		}
		return found
	}
	for _, name := range append([]realm.Name{realm.Root}, slices.Sorted(maps.Keys(r.realms))...) {
		layers := settings.Layers{Process: r.process, Global: bodies(realm.KindGlobal, realm.Root), Realm: bodies(realm.KindSettings, name)}
		_, err := layers.Settings()
		for _, fault := range settingFaults(err) {
			key := documentKey{realm.KindSettings, name, fault.Document}
			if layers.Realm[fault.Document] == nil {
				key = documentKey{realm.KindGlobal, realm.Root, fault.Document}
			}
			bad[key] = true
			file := r.plain[key].file
			r.fault(file, lineOf(r.texts[file], fault.Document, fault.Attribute), fault)
		}
	}
	for key := range bad {
		r.state.kept[key] = true
		delete(r.plain, key)
	}
	for _, key := range r.settings {
		d, there := r.plain[key]
		if !there {
			continue
		}
		layers := settings.Layers{Process: r.process}
		if d.body, _ = layers.PrepareForStorage(key.id, d.body, key.kind == realm.KindGlobal); d.body != nil {
			r.plain[key] = d
		}
	}
}

// settingFaults takes joined errors apart.
func settingFaults(err error) (all []*realm.SettingError) {
	var many interface{ Unwrap() []error }
	if errors.As(err, &many) {
		for _, e := range many.Unwrap() {
			all = append(all, settingFaults(e)...)
		}
		return all
	}
	if one, ok := errors.AsType[*realm.SettingError](err); ok {
		all = append(all, one)
	}
	return all
}
