package admin

import (
	"encoding/json"

	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

// listEffectiveSettings responds with each setting of the realm, or each global setting, with its
// effective value and where that comes from. For a value that is set at the requested level, the
// response also has the inherited value that it overrides.
func (c Config) listEffectiveSettings(r *api.Request, global bool) error {
	layers, err := c.Service.Layers(r.Context(), c.documents, r.Realm)
	if err != nil {
		return err
	}
	// The layers without this level's documents. An empty optional document makes its settings appear.
	inheritedLayers, ownOrigin := layers, settings.FromRealm
	inheritedLayers.Realm = map[string]json.RawMessage{realm.DocumentProvider: json.RawMessage("{}")}
	if global {
		layers, ownOrigin = inheritedLayers, settings.FromGlobal
		inheritedLayers.Global = nil
	}
	all, err := layers.EffectiveSettings()
	if err != nil {
		return err
	}
	inherited, err := indexInheritedSettings(inheritedLayers)
	if err != nil {
		return err
	}
	bodies := make([][]byte, len(all))
	for i, s := range all {
		setting := wire.SettingInForce{ID: settingID(s), Document: s.Document, Setting: s.Path, Value: s.Value, Origin: string(s.Origin)}
		if s.Origin == ownOrigin {
			setting.Inherited = inherited[setting.ID]
		}
		if bodies[i], err = amjson.Marshal(setting); err != nil {
			return err
		}
	}
	return api.WriteList(r, bodies)
}

func settingID(s settings.EffectiveSetting) string { return s.Document + "." + s.Path }

// indexInheritedSettings returns the effective settings of layers by their IDs.
func indexInheritedSettings(layers settings.Layers) (map[string]*wire.InheritedSetting, error) {
	all, err := layers.EffectiveSettings()
	index := make(map[string]*wire.InheritedSetting, len(all))
	for _, s := range all {
		index[settingID(s)] = &wire.InheritedSetting{Value: s.Value, Origin: string(s.Origin)}
	}
	return index, err
}
