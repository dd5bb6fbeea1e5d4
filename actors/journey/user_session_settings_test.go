package journey

import (
	"maps"
	"math"
	"testing"
	"time"

	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

func TestUserLimits(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"": 0, "0": 0, "-1": 0, "1.5": 0, "ten": 0, "1": time.Minute, "90": 90 * time.Minute, "2147483648": 0,
		"2147483647": math.MaxInt64 / time.Minute * time.Minute,
	} {
		who := identity.Identity{Attributes: map[string][]string{attributeMaxIdle: {text}}}
		if got := minutesAttribute(who, attributeMaxIdle); got != want {
			t.Errorf("%q is %v, want %v", text, got, want)
		}
		if got := positiveIntAttribute(who, attributeSessionQuota); got != 0 {
			t.Errorf("an attribute that is not set has the value %d, want 0", got)
		}
	}
}

func TestPropertiesOfANewSession(t *testing.T) {
	who := identity.Identity{Attributes: map[string][]string{"mail": {"a@example.com", "b@example.com"}, "sn": {"Ay"}, "empty": {""}}}
	mapping := []realm.AttributeMapping{
		{Attribute: "mail", Property: "user.mail"},
		{Attribute: "sn", Property: "by.node"},
		{Attribute: "sn", Property: "removed"},
		{Attribute: "sn", Property: "AMCtxId"},
		{Attribute: "empty", Property: "user.empty"},
		{Attribute: "none", Property: "user.none"},
	}
	got := sessionProperties(who, &realm.Settings{SessionMapping: mapping}, map[string]string{"by.node": "node", "removed": "", "own": "x"})
	want := map[string]string{"user.mail": "a@example.com", "by.node": "node", "own": "x"}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestForwardedPropertiesOfANewSession(t *testing.T) {
	user := identity.Identity{Attributes: map[string][]string{
		"mail": {"boss@example.com", "eve@example.com"}, identity.AttributeUnverifiedEmail: {"Boss@example.com"},
	}}
	settings := &realm.Settings{
		SessionMapping:    []realm.AttributeMapping{{Attribute: "mail", Property: "email"}},
		SessionProperties: []string{"tier"},
		ForwardHeaders:    []realm.AttributeMapping{{Attribute: "mail", Property: "Email"}, {Attribute: "tier", Property: "Tier"}},
	}
	got := sessionProperties(user, settings, map[string]string{"tier": "gold"})
	want := map[string]string{
		"email": "eve@example.com", session.PropertyForwardPrefix + "Email": "eve@example.com",
		"tier": "gold", session.PropertyForwardPrefix + "Tier": "gold",
	}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
