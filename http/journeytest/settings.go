package journeytest

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
	"sojourn/internal/textfile"
)

// settingsSpec holds the realm settings of a test case: JSON values by the ID of their document.
type settingsSpec map[string]any

// sandboxDeployment returns the server-wide settings of the sandbox.
func sandboxDeployment() realm.Deployment {
	deployment := realm.DefaultDeployment()
	deployment.PublicOrigin = loginOrigin
	return deployment
}

// UnmarshalYAML decodes the settings of a test case.
func (s *settingsSpec) UnmarshalYAML(n *yaml.Node) error {
	pairs, err := textfile.MappingPairs(n)
	if err != nil {
		return err
	}
	*s = settingsSpec{}
	for _, p := range pairs {
		if ids := settings.RealmDocumentIDs(); !slices.Contains(ids, p.Name()) {
			return textfile.NodeErrorf(p.Key, "settings: unknown document %q; valid documents are %s", p.Name(), strings.Join(ids, ", "))
		}
		var document jsonValue
		if err := document.UnmarshalYAML(p.Value); err != nil {
			return err
		}
		(*s)[p.Name()] = document.any
	}
	return nil
}

// resolve validates s, and returns the settings of a realm that has these documents and providers.
// It takes milliseconds, so it is not called while a file of any size is parsed.
func (s *settingsSpec) resolve(providers realm.IdentityProviders) (*realm.Settings, error) {
	layers := settings.Layers{Process: sandboxDeployment(), Realm: map[string]json.RawMessage{}}
	for id, document := range *s {
		layers.Realm[id], _ = json.Marshal(document) // cannot fail, because the document was decoded from JSON
	}
	if unknown := layers.UnknownAttributes(); len(unknown) > 0 {
		return nil, fmt.Errorf("unknown setting %s", unknown[0])
	}
	resolved, err := layers.Settings()
	resolved.IdentityProviders = providers
	return &resolved, err
}

// selectLoginSettings returns those of a realm's settings that can change the course of a test
// user's login and that are not defaults.
func selectLoginSettings(inForce []wire.SettingInForce) (settingsSpec, error) {
	prefixes := map[string][]string{
		realm.DocumentAuthentication: {"accountlockout.", "general.defaultAuthLevel", "userprofile.", "postauthprocess.userAttributeSessionMapping"},
		realm.DocumentSojourn:        {"account.", "consents.", "journeys.allowedForLogin", "mfa.", "passwords.", "questions.", "terms."},
	}
	selected := settingsSpec{}
	for _, s := range inForce {
		affectsLogins := slices.ContainsFunc(prefixes[s.Document], func(prefix string) bool { return strings.HasPrefix(s.Setting, prefix) })
		if !affectsLogins || s.Origin == string(settings.FromDefault) {
			continue
		}
		var value any
		if err := json.Unmarshal(s.Value, &value); err != nil {
			return nil, err
		}
		group, name, _ := strings.Cut(s.Setting, ".")
		findOrAddObject(findOrAddObject(selected, s.Document), group)[name] = value
	}
	return selected, nil
}

// findOrAddObject returns the JSON object under key in parent, and adds it if there is none.
func findOrAddObject(parent map[string]any, key string) map[string]any {
	child, ok := parent[key].(map[string]any)
	if !ok {
		child = map[string]any{}
		parent[key] = child
	}
	return child
}
