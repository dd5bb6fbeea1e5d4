package catalog

import (
	"crypto/rand"
	"fmt"
	"testing"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/catalog/catalogtest"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/internal/realm"
)

// The login page fetches a passkey challenge for every visitor. That must store nothing, and yet no
// two prompts may share a challenge.
func TestPasskeyChallengeNeedsNoStoredLogin(t *testing.T) {
	catalog, docs := newCatalog(t)
	const id = catalogtest.MessageNodeID
	docs.Put(realm.KindNode, id, `{"_type":{"_id":"WebAuthnAuthenticationNode"},"requiresResidentKey":true,"asScript":false,"mediation":"CONDITIONAL"}`)
	docs.Put(realm.KindTree, "Key", fmt.Sprintf(`{"uiConfig":{"loginLink":"{\"en\":\"Key\"}"},"entryNodeId":%[1]q,"nodes":{%[1]q:{"nodeType":"WebAuthnAuthenticationNode",`+
		`"connections":{"success":%[2]q,"failure":%[1]q,"error":%[1]q,"unsupported":%[1]q,"noDevice":%[1]q}}}}`, id, catalogtest.Success))
	plan, err := catalog.CurrentPlan(t.Context(), realm.Root, "Key")
	if err != nil {
		t.Fatal(err)
	}
	if links := catalog.TreeLinks(t.Context(), realm.Root); !links.Login[0].StartsWithPasskey {
		t.Error("the link is not recognized as a passkey login")
	}
	settings := realm.DefaultSettings()
	newEnv := func(id byte) journey.Env {
		return journey.Env{Now: time.Unix(1000, 0), Rand: rand.Reader, Settings: &settings, Request: &node.Request{}, JourneyID: journey.ID{id}}
	}
	start := func(id byte) journey.State {
		state, _, err := plan.Start(newEnv(id), false, nil)
		if err != nil || state.MustStore {
			t.Fatalf("stored %t, %v", state.MustStore, err)
		}
		return state
	}
	option := func(s journey.State, name string) any {
		options, _ := s.Asked.Callbacks[0].Out("data").(map[string]any)
		return options[name]
	}
	first := start(1)
	if option(first, "challenge") != option(start(1), "challenge") || option(first, "mediation") != "conditional" {
		t.Errorf("the start cannot be replayed, or has no mediation: %v", first.Asked)
	}
	answers := []callback.Answer{{Type: callback.Metadata}, {Type: callback.HiddenValue, Values: []any{"unsupported"}}}
	retry, _, err := journey.Advance(plan.Plan, first, journey.Input{Answers: answers}, newEnv(1))
	if err != nil {
		t.Fatal(err)
	}
	for name, other := range map[string]journey.State{"another login": start(2), "a retry": retry} {
		if option(other, "challenge") == option(first, "challenge") {
			t.Errorf("%s gets the same challenge", name)
		}
	}
}
