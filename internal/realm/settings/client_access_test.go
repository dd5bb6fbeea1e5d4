package settings_test

import (
	"testing"

	"sojourn/internal/realm/settings"
)

func TestInvalidAccessRuleAllowsNobody(t *testing.T) {
	for _, rule := range []string{`[""]`, `["staff "]`, `{"staff":true}`} {
		body := []byte(`{"sojournConfig":{"allowedGroups":` + rule + `}}`)
		if _, err := settings.PrepareClientForStorage("app", body, settings.ClientWrite{}); err == nil {
			t.Errorf("%s was accepted", rule)
		}
		if c, err := settings.DecodeStoredClient("app", body); err == nil || !c.Disabled {
			t.Errorf("stored rule %s: disabled = %t, error = %v", rule, c.Disabled, err)
		}
	}
}
