package nodes

import (
	"encoding/json"
	"errors"
	"testing"

	"sojourn/actors/node"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

func TestFactorThatWasNotImportedIsNoInternalError(t *testing.T) {
	device, err := json.Marshal(factor.Missing())
	if err != nil {
		t.Fatal(err)
	}
	_, err = readDevices(identity.Identity{Attributes: map[string][]string{string(factor.OATH): {string(device)}}}, factor.OATH)
	if refusal, _ := errors.AsType[node.Refusal](err); refusal.Reason != node.MFARequired {
		t.Errorf("got %#v, want a refusal with the reason MFARequired", err)
	}
}
