package settings

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// Setting describes one attribute of a settings document, for the reference documentation and the
// CLI.
type Setting struct {
	// Document is the settings document's ID. Path is the attribute's dotted path in that document.
	Document, Path string
	// Group is the first part of Path if the attribute is nested, and empty otherwise.
	Group string
	// Secret is true if the API never returns the value.
	Secret bool
	// Global and Realm indicate whether the setting can be set globally and per realm. GlobalInAM
	// indicates that AM has it only globally.
	Global, Realm, GlobalInAM bool
	// AllowedValues describes the accepted values. Description explains the setting's effect or, if
	// Ignored is set, why it has none.
	AllowedValues, Description string
	Ignored                    bool
	// Default is the setting's default value as JSON. The field ProcessDefault is true if the
	// default is not fixed, but comes from the configuration with which the server was started.
	Default        json.RawMessage
	ProcessDefault bool
	// Unit is the unit of a duration setting: a second or a minute. It is zero for other settings.
	Unit time.Duration
	// Choices lists the values of a setting that accepts only a few names. It is nil for other
	// settings.
	Choices []string
	// Form is the console's form that has the setting, and Title is its label there. Both are empty for most settings.
	Form  FormID
	Title string
	// ChoiceTitles, if not nil, has a label for each of Choices.
	ChoiceTitles []string
}

// Name returns the setting's key within its group.
func (s Setting) Name() string { return strings.TrimPrefix(s.Path, s.Group+".") }

// JourneyName is the AllowedValues of a setting that names a journey.
const JourneyName = "journey name"

// GroupNames is the AllowedValues of a setting that lists user groups.
const GroupNames = "list of group names"

// FirstURL is the AllowedValues of a setting that holds one URL in a list.
const FirstURL = "list of URLs (only the first is used)"

// AnyValue is the AllowedValues of an ignored setting whose value is stored without validation.
const AnyValue = "any"

// Reference describes every known global and realm setting, grouped by document.
func Reference() []Setting {
	b := newBuilder(realm.DefaultDeployment())
	var settings []Setting
	index := map[string]int{}
	for _, spec := range documentSpecs(true) {
		for _, a := range spec.attributes(b) {
			index[spec.id+" "+a.path()] = len(settings)
			settings = append(settings, a.toSetting(spec.id, true))
		}
	}
	for _, spec := range documentSpecs(false) {
		for _, a := range spec.attributes(b) {
			if i, ok := index[spec.id+" "+a.path()]; ok {
				settings[i].Realm = true
			} else {
				settings = append(settings, a.toSetting(spec.id, false))
			}
		}
	}
	return settings
}

// ClientReference describes every known attribute of an OAuth client.
func ClientReference() []Setting {
	var settings []Setting
	for _, a := range clientAttributes(newClientBuilder("")) {
		settings = append(settings, a.toSetting(clientDocument, true))
	}
	return settings
}

// toSetting returns the reference entry for the attribute, with its current value as the default.
func (a attribute) toSetting(document string, global bool) Setting {
	defaultValue, err := amjson.Marshal(a.encode())
	if err != nil {
		panic("realm: the default of " + a.path() + " is not valid JSON: " + err.Error())
	}
	return Setting{
		Document: document, Path: a.path(), Group: a.group, Secret: a.secret, Global: global, Realm: !global, GlobalInAM: a.globalInAM, AllowedValues: a.allowedValues, Description: a.description,
		Ignored: a.ignored, Default: defaultValue, ProcessDefault: a.processDefault, Unit: a.unit, Choices: a.choices,
		Form: a.form, Title: a.title, ChoiceTitles: a.choiceTitles,
	}
}

// Origin identifies the layer that a setting's effective value comes from.
type Origin string

// The settings layers, from lowest to highest precedence.
const (
	FromDefault Origin = "default"
	FromProcess Origin = "process"
	FromGlobal  Origin = "global"
	FromRealm   Origin = "realm"
)

// EffectiveSetting is the current value of a realm setting and the layer that it comes from.
type EffectiveSetting struct {
	Document, Path string
	Value          json.RawMessage
	Origin         Origin
}

// EffectiveSettings lists the realm's settings, except those that Sojourn ignores. Each has its
// normalized value and its origin: the default, the process configuration, a global document or the
// realm's document. If the realm lacks an optional document, such as the OpenID provider settings,
// only the globally set values of that document are listed.
func (l Layers) EffectiveSettings() ([]EffectiveSetting, error) {
	b, _ := l.merge()
	var settings []EffectiveSetting
	index := map[string]int{}
	addLayer := func(specs []documentSpec, stored map[string]json.RawMessage, origin Origin) error {
		for _, spec := range specs {
			doc := spec.bind(b, stored)
			c, err := doc.parse()
			if err != nil {
				c = parsedDocument{} // treat an invalid document as absent
			}
			defaults, scratch := spec.attributes(newBuilder(realm.DefaultDeployment())), spec.attributes(newBuilder(l.Process))
			for i, a := range doc.attributes {
				value, defaultValue, err := marshalValues(a, defaults[i])
				if err != nil {
					return err
				}
				key, setting := spec.id+" "+a.path(), EffectiveSetting{spec.id, a.path(), value, FromDefault}
				raw := c.value(a)
				stored := !amjson.IsAbsent(raw) && scratch[i].decode(raw) == nil
				switch {
				case stored:
					setting.Origin = origin
				case a.processDefault && string(defaultValue) != string(value):
					setting.Origin = FromProcess
				}
				switch i, ok := index[key]; {
				case a.ignored:
				case ok && stored:
					settings[i] = setting
				case !ok && (stored || !a.globalInAM || origin == FromGlobal):
					index[key] = len(settings)
					settings = append(settings, setting)
				}
			}
		}
		return nil
	}
	if err := addLayer(documentSpecs(true), l.Global, FromGlobal); err != nil {
		return nil, err
	}
	err := addLayer(documentSpecs(false), l.Realm, FromRealm)
	return slices.DeleteFunc(settings, func(setting EffectiveSetting) bool {
		return setting.Origin == FromDefault && !l.hasDocument(setting.Document)
	}), err
}

// marshalValues returns a setting's current value and its default value as JSON. defaultAttr is the
// same setting as a, but reads from the default settings.
func marshalValues(a, defaultAttr attribute) (value, defaultValue json.RawMessage, err error) {
	if value, err = amjson.Marshal(a.encode()); err != nil {
		return nil, nil, err
	}
	defaultValue, err = amjson.Marshal(defaultAttr.encode())
	return value, defaultValue, err
}
