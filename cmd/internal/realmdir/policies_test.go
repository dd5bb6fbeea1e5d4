package realmdir

import (
	"testing"

	"sojourn/http/client"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
)

func policyFile(name, more string) string {
	return `{"policy":{"` + name + `":{"active":true,"resources":["https://a.example/*"],` + more + `}}}`
}

func TestOneInvalidPolicyHoldsBackTheOthers(t *testing.T) {
	in := newInstallation(t)
	has := func(name string) bool {
		return in.has(config.Address{Kind: realm.KindPolicy, Realm: realm.Root, ID: name})
	}
	in.load(writeFiles(t, map[string]string{"root/old.json": policyFile("old", `"actionValues":{"GET":false}`)}))
	for _, invalid := range []string{policyFile("deny", `"condition":{"type":"Script"}`), "{"} {
		errs := in.load(writeFiles(t, map[string]string{"root/allow.json": policyFile("allow", `"actionValues":{"GET":true}`), "root/deny.json": invalid}))
		if errs == nil || has("allow") || !has("old") {
			t.Errorf("with %s: %v; the new policy is stored: %t, the old one: %t", invalid, errs, has("allow"), has("old"))
		}
	}
}

func TestDatesOfAPolicyAreNoChange(t *testing.T) {
	in := newInstallation(t)
	for i, date := range []string{"2030-01-01T00:00:00.000Z", "2031-01-01T00:00:00.000Z"} {
		outcome := in.mustApply(writeFiles(t, map[string]string{"root/a.json": policyFile("a", `"lastModifiedDate":"`+date+`"`)}), client.ApplyOptions{})
		if len(outcome.Changes) != 1-i {
			t.Errorf("round %d changes %v", i, outcome.Changes)
		}
	}
}
