package config

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"

	"sojourn/http/service"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// groupSojourn is the group in which PingAM's documents hold the attributes that Sojourn defines.
const groupSojourn = "sojournConfig"

var allSettings = sync.OnceValue(settings.Reference) //nolint:gochecknoglobals // read-only

// settingsOf returns the settings that a document of KindSettings or KindGlobal can have.
func settingsOf(kind realm.DocumentKind, id string) []settings.Setting {
	return slices.DeleteFunc(slices.Clone(allSettings()), func(s settings.Setting) bool {
		return s.Document != id || kind == realm.KindGlobal && !s.Global || kind == realm.KindSettings && !s.Realm
	})
}

// SettingsShape describes a document of KindSettings or KindGlobal, whose settings can be nested in their groups or
// written with dots.
func SettingsShape(kind realm.DocumentKind, id string) *Shape {
	shape := newShape(nil)
	for _, s := range settingsOf(kind, id) {
		shape.Fields[s.Path] = settingShape(s)
		if s.Group == "" {
			continue
		}
		if shape.Fields[s.Group] == nil {
			shape.Fields[s.Group] = newShape(nil)
		}
		shape.Fields[s.Group].Fields[s.Name()] = shape.Fields[s.Path]
	}
	return shape
}

func settingShape(s settings.Setting) *Shape {
	if s.Ignored {
		return &Shape{Description: "No effect. " + s.Description}
	}
	return &Shape{Description: s.Description + " Values: " + s.AllowedValues + ".", Choices: s.Choices}
}

// SettingsIn returns the object that holds the settings in the fields of a document. It is nil if there is none.
func SettingsIn(d realm.Document, fields Object) Object {
	if key := settings.GlobalWrapperKey(d.ID); d.Kind == realm.KindGlobal && key != "" {
		fields, _ = fields[key].(Object)
	}
	return fields
}

// ExistsOnlyIfStored is false for those settings documents that mean the same empty as absent.
func ExistsOnlyIfStored(d realm.Document) bool {
	return d.Kind != realm.KindGlobal && (d.Kind != realm.KindSettings || settings.IsOptional(d.ID))
}

// groupOf returns the object that holds a setting, or nil.
func groupOf(fields Object, s settings.Setting) Object {
	if s.Group != "" {
		fields, _ = fields[s.Group].(Object)
	}
	return fields
}

// Layers returns the sources of a realm's settings.
func (s *Service) Layers(ctx context.Context, documents Reader, r realm.Name) (layers settings.Layers, err error) {
	public, err := readBodies(ctx, documents, realm.KindPublicURL, realm.Root)
	if err != nil {
		return layers, err
	}
	layers.Process = s.Process.WithPublicURL(public[realm.DocumentDefault])
	if layers.Global, err = readBodies(ctx, documents, realm.KindGlobal, realm.Root); err == nil {
		layers.Realm, err = readBodies(ctx, documents, realm.KindSettings, r)
	}
	return layers, err
}

func readBodies(ctx context.Context, documents Reader, kind realm.DocumentKind, r realm.Name) (Bodies, error) {
	all, err := documents.Documents(ctx, kind, r)
	bodies := make(Bodies, len(all))
	for _, d := range all {
		bodies[d.ID] = d.Body
	}
	return bodies, err
}

func prepareSettings(d Draft) (json.RawMessage, error) {
	isGlobal := d.Kind == realm.KindGlobal
	if len(settingsOf(d.Kind, d.ID)) == 0 {
		return nil, service.Invalid("", "There are no such settings")
	}
	body, err := withoutMetadata(d.Body, false)
	if err == nil {
		body, err = settings.Layers{Process: d.Process}.PrepareForStorage(d.ID, body, isGlobal)
	}
	if err != nil {
		return nil, err
	}
	for _, setting := range settings.IneffectiveInDocument(d.ID, isGlobal, body) {
		d.Warn(setting.String())
	}
	fields := DecodeObject(body)
	stored := DecodeObject(d.Stored)
	if d.ID == realm.DocumentSojourn && isGlobal {
		err = checkKnown("", fields, stored, Object{settings.GlobalWrapperKey(d.ID): nil}, false)
	}
	if err != nil {
		return nil, err
	}
	return body, checkOwnSettings(settingsOf(d.Kind, d.ID), SettingsIn(d.Document, fields), SettingsIn(d.Document, stored))
}

// checkOwnSettings refuses an unknown key in those groups of a document that Sojourn defines.
func checkOwnSettings(all []settings.Setting, fields, stored Object) error {
	known := map[string]Object{"": {}}
	for _, s := range all {
		if s.Document != realm.DocumentSojourn && s.Group != groupSojourn {
			continue
		}
		if known[s.Group] == nil {
			known[s.Group] = Object{}
			known[""][s.Group] = nil
		}
		known[s.Group][s.Name()] = nil
	}
	for group, names := range known {
		in := settings.Setting{Group: group}
		if err := checkKnown(group, groupOf(fields, in), groupOf(stored, in), names, group == "" && all[0].Document != realm.DocumentSojourn); err != nil {
			return err
		}
	}
	return nil
}

// SettingsChange holds the effective settings of a realm before and after a change.
type SettingsChange struct {
	Realm         realm.Name
	Before, After realm.Settings

	newErrors []*realm.SettingError
}

// IsValid reports whether the change adds no error to the settings.
func (c SettingsChange) IsValid() bool { return len(c.newErrors) == 0 }

// SettingsChanges returns an entry for each realm whose settings the writes of tx may change.
func (tx *Tx) SettingsChanges(ctx context.Context) (changes []SettingsChange, err error) {
	var realms []realm.Name
	for _, w := range tx.writes {
		if w.Kind == realm.KindSettings && !slices.Contains(realms, w.Realm) {
			realms = append(realms, w.Realm)
		}
	}
	if slices.ContainsFunc(tx.writes, Write.affectsAllSettings) {
		if realms, err = tx.realmsWithin(ctx, realm.Root); err != nil {
			return nil, err
		}
	}
	for _, name := range realms {
		after, errAfter := tx.service.Layers(ctx, tx, name)
		before, errBefore := tx.service.Layers(ctx, tx.service, name)
		if err := errors.Join(errAfter, errBefore); err != nil {
			return nil, err
		}
		change := SettingsChange{Realm: name}
		change.Before, errBefore = before.Settings()
		change.After, errAfter = after.Settings()
		known := splitSettingErrors(errBefore)
		change.newErrors = slices.DeleteFunc(splitSettingErrors(errAfter), func(e *realm.SettingError) bool {
			return slices.ContainsFunc(known, func(other *realm.SettingError) bool { return *other == *e })
		})
		changes = append(changes, change)
	}
	return changes, nil
}

func (w Write) affectsAllSettings() bool {
	return w.Kind == realm.KindGlobal || w.Kind == realm.KindPublicURL
}

// checkSettings refuses writes that add an error to the settings of any realm. It blames the realm's document with
// that error, or else the global one, or else the first write that affects the realm.
func checkSettings(ctx context.Context, tx *Tx, writes []Write) (refusals Refusals, err error) {
	changes, err := tx.SettingsChanges(ctx)
	for _, change := range changes {
		for _, invalid := range change.newErrors {
			w := tx.blame(change.Realm, invalid)
			if w.Realm != change.Realm {
				invalid.Detail += fmt.Sprintf(" (settings of realm %s)", change.Realm)
			}
			if w.Kind == writes[0].Kind && !refusals.has(w) {
				refusals.add(w, invalid)
			}
		}
	}
	return refusals, err
}

func (tx *Tx) blame(r realm.Name, invalid *realm.SettingError) (blamed Write) {
	best := 0
	for _, w := range tx.writes {
		if !w.affectsAllSettings() && (w.Kind != realm.KindSettings || w.Realm != r) {
			continue
		}
		score := 1
		if w.ID == invalid.Document {
			score = 2 + min(bytes.Count(w.After, []byte(invalid.Attribute[strings.LastIndexByte(invalid.Attribute, '.')+1:])), 1)
		}
		if score > best {
			best = score
			blamed = w
		}
	}
	return blamed
}

// splitSettingErrors returns every *realm.SettingError in err, which may join several errors.
func splitSettingErrors(err error) (all []*realm.SettingError) {
	if joined, isJoined := err.(interface{ Unwrap() []error }); isJoined { //nolint:errorlint // the wrapped errors are examined recursively
		for _, e := range joined.Unwrap() {
			all = append(all, splitSettingErrors(e)...)
		}
	} else if invalid, ok := errors.AsType[*realm.SettingError](err); ok {
		all = append(all, invalid)
	}
	return all
}

// minimizeSettings drops a default value, unless it overrides the process configuration, the global settings or
// the baseline of a new installation.
func minimizeSettings(d realm.Document, global Bodies) json.RawMessage {
	inherited := SettingsIn(realm.Document{Kind: realm.KindGlobal, ID: d.ID}, DecodeObject(global[d.ID]))
	all := settingsOf(d.Kind, d.ID)
	shorten := func(isRedundant func(settings.Setting) bool) json.RawMessage {
		fields := selectSettings(SettingsIn(d, DecodeObject(d.Body)), all, isRedundant)
		if key := settings.GlobalWrapperKey(d.ID); d.Kind == realm.KindGlobal && key != "" && len(fields) > 0 {
			fields = Object{key: fields}
		}
		return EncodeValue(fields)
	}
	render := func(body json.RawMessage) (json.RawMessage, error) {
		layers := settings.Layers{Process: realm.DefaultDeployment(), Global: global, Realm: Bodies{d.ID: body}}
		if d.Kind == realm.KindGlobal {
			return settings.Layers{Process: layers.Process, Global: layers.Realm}.RenderGlobalDocument(d.ID)
		}
		return layers.RenderDocument(d.ID)
	}
	short := shorten(func(s settings.Setting) bool {
		_, isBaseline := settings.BelowBaseline(s.Document, s.Path, s.Default)
		return !s.ProcessDefault && !isBaseline && (s.Ignored || d.Kind == realm.KindGlobal || groupOf(inherited, s)[s.Name()] == nil)
	})
	return shorterIfSame(short, shorten(func(s settings.Setting) bool { return s.Ignored }), render)
}

// shorterIfSame returns short if it has the same effective values as long. Some defaults depend on other settings.
func shorterIfSame(short, long json.RawMessage, render func(json.RawMessage) (json.RawMessage, error)) json.RawMessage {
	if bytes.Equal(short, long) {
		return short
	}
	fromShort, errShort := render(short)
	fromLong, errLong := render(long)
	if errShort == nil && errLong == nil && reflect.DeepEqual(DecodeObject(fromShort), DecodeObject(fromLong)) {
		return short
	}
	return long
}

// selectSettings returns the known settings in fields, without those that have their default value and for which
// isRedundant returns true.
func selectSettings(fields Object, all []settings.Setting, isRedundant func(settings.Setting) bool) Object {
	selected := Object{}
	for _, s := range all {
		value := groupOf(fields, s)[s.Name()]
		if value == nil || bytes.Equal(EncodeValue(value), s.Default) && isRedundant(s) {
			continue
		}
		setSetting(selected, s, value)
	}
	return selected
}

func setSetting(fields Object, s settings.Setting, value any) {
	if s.Group != "" && groupOf(fields, s) == nil {
		fields[s.Group] = Object{}
	}
	groupOf(fields, s)[s.Name()] = value
}

// withExplicitDefaults returns global settings that also state what a new installation would store otherwise.
func withExplicitDefaults(global Bodies) Bodies {
	wrapper := settings.GlobalWrapperKey(realm.DocumentSojourn)
	fields, _ := DecodeObject(global[realm.DocumentSojourn])[wrapper].(Object)
	if fields == nil {
		fields = Object{}
	}
	for _, s := range settingsOf(realm.KindGlobal, realm.DocumentSojourn) {
		if _, isBaseline := settings.BelowBaseline(s.Document, s.Path, s.Default); isBaseline && groupOf(fields, s)[s.Name()] == nil {
			setSetting(fields, s, s.Default)
		}
	}
	complete := Bodies{realm.DocumentAuthentication: json.RawMessage("{}")}
	maps.Copy(complete, global)
	complete[realm.DocumentSojourn] = EncodeValue(Object{wrapper: fields})
	return complete
}
