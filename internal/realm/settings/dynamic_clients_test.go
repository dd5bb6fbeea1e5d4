package settings_test

import (
	"encoding/json"
	"testing"

	"sojourn/internal/realm"
	"sojourn/internal/realm/settings"
)

func TestDynamicClientGroupsAreNeverLostSilently(t *testing.T) {
	imported, err := settings.KeepExtensions(json.RawMessage(`{}`), json.RawMessage(`{"sojournConfig":{"dynamicClientGroups":["staff"]}}`))
	if err != nil {
		t.Fatal(err)
	}
	for name, body := range map[string]json.RawMessage{"import from AM": imported, "invalid rule": json.RawMessage(`{"sojournConfig":{"dynamicClientGroups":[" staff"]}}`)} {
		s, _ := settings.Layers{Process: realm.DefaultDeployment(), Realm: map[string]json.RawMessage{realm.DocumentProvider: body}}.Settings()
		if s.Provider.DynamicClients.AllowedGroups.Allows([]string{"guests"}) {
			t.Errorf("%s: every user is allowed", name)
		}
	}
}
