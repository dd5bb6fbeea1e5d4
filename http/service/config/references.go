package config

import (
	"bytes"
	"encoding/json"
	"strings"

	"sojourn/actors/catalog"
	"sojourn/actors/script"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

func scriptIDKey(id string) Key { return Key{Field: "script ID", Value: strings.ToLower(id)} }

func libraryKey(name string) Key { return Key{Field: "library name", Value: name} }

// customScripts returns the keys of script IDs, except for those of PingAM's default scripts. Where those produce
// claims or profiles, the built-in version can take the place of a deleted one. A node's default script cannot,
// because it lets everyone pass.
func customScripts(ids ...string) (keys []Key) {
	for _, id := range ids {
		if _, isBuiltIn := script.Builtin(id); !isBuiltIn {
			keys = append(keys, scriptIDKey(id))
		}
	}
	return keys
}

func scriptKeys(d realm.Document) []Key {
	keys := []Key{scriptIDKey(d.ID)}
	if s, err := tree.DecodeScript(d.Body); err == nil && catalog.IsLibrary(catalog.ScriptDefinition(s)) {
		keys = append(keys, libraryKey(s.Name))
	}
	return keys
}

func scriptReferences(d realm.Document) []Key {
	s, _ := tree.DecodeScript(d.Body) // an invalid script has no source
	return requiredLibraries(s)
}

func requiredLibraries(s tree.Script) (keys []Key) {
	for _, name := range script.RequiredLibraries(s.Text) {
		keys = append(keys, libraryKey(name))
	}
	return keys
}

func nodeReferences(d realm.Document) []Key {
	n, _ := tree.DecodeNode(d.Body) // an invalid node has no attributes
	keys := []Key{scriptIDKey(n.ScriptID())}
	for _, embedded := range (tree.Journey{Nodes: map[tree.NodeID]tree.Config{n.ID: n}}).AllScripts() {
		keys = append(keys, requiredLibraries(embedded)...)
	}
	return keys
}

func settingsReferences(d realm.Document) []Key {
	if d.ID != realm.DocumentProvider {
		return nil
	}
	layers := settings.Layers{Realm: map[string]json.RawMessage{d.ID: d.Body}}
	if d.Kind == realm.KindGlobal {
		layers.Global = layers.Realm
		layers.Realm = map[string]json.RawMessage{d.ID: json.RawMessage("{}")}
	}
	effective, _ := layers.Settings() // an invalid value does not affect the others
	if effective.Provider == nil {
		return nil
	}
	return customScripts(effective.Provider.ClaimsScript, effective.Provider.AccessTokens.Script)
}

func clientReferences(d realm.Document) []Key {
	const overrides = `"providerOverridesEnabled"`
	if !bytes.Contains(d.Body, []byte(overrides)) || bytes.Contains(d.Body, []byte(overrides+":false")) {
		return nil // saves decoding most of a realm's thousands of clients
	}
	client, _ := settings.DecodeStoredClient(d.ID, d.Body) // an invalid value does not affect the others
	if client.Overrides == nil {
		return nil
	}
	return customScripts(client.Overrides.ClaimsScript, client.Overrides.AccessTokenScript)
}

func providerReferences(d realm.Document) []Key {
	provider, err := realm.DecodeIdentityProvider(d.ID, d.Body)
	if err != nil {
		return nil
	}
	return customScripts(provider.TransformScript)
}
