package journey_test

import (
	"reflect"
	"testing"

	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/internal/users/identity"
)

func TestProviderUpdateSurvivesEncoding(t *testing.T) {
	update := &node.ProviderUpdate{
		Provider: "office", Link: "office-1", SetGroups: true, Profile: map[string][]string{"sn": {"Lee"}},
		Groups: []identity.GrantedGroup{{Name: "admins", Mapped: true}, {Name: "sales"}},
	}
	encoded, err := journey.State{Login: journey.Login{ProviderUpdate: update}}.Encode(journey.FormatWithLogin)
	if err != nil {
		t.Fatal(err)
	}
	if decoded, err := journey.Decode(encoded); err != nil || !reflect.DeepEqual(decoded.Login.ProviderUpdate, update) {
		t.Errorf("got %+v, %v", decoded.Login.ProviderUpdate, err)
	}
}
