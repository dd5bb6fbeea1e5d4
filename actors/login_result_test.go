package actors

import (
	"reflect"
	"testing"
	"time"

	"sojourn/actors/journey"
	"sojourn/internal/realm"
)

// TestSuccessDetails: the success details include computed session properties as well as stored ones, and a retry
// gets the same details.
func TestSuccessDetails(t *testing.T) {
	forEachStore(t, func(t *testing.T, in storeCase) {
		m := in.newMember(t, time.Now)
		m.publishTree(testTree{"Details", []testNode{
			{"deA", "UsernameCollectorNode", "", "outcome>deB"},
			{"deB", "PasswordCollectorNode", "", "outcome>deC"},
			{"deC", "DataStoreDecisionNode", "", "true>deD false>bad"},
			{"deD", "SetSuccessDetailsNode", `,"successDetails":{"fix":"1"},"sessionProperties":{
				"ctx":"AMCtxId","level":"AuthLevel","universalId":"sun.am.UniversalIdentifier","user":"UserId","none":"Missing"}`, "outcome>ok"},
		}})
		for name, noSession := range map[string]bool{"with a session": false, "without": true} {
			t.Run(name, func(t *testing.T) {
				first, err := m.Start(t.Context(), journey.StartRequest{Realm: realm.Root, Tree: "Details", NoSession: noSession})
				if err != nil {
					t.Fatal(err)
				}
				second, err := m.answer(t, first.Ref, "demo")
				if err != nil {
					t.Fatal(err)
				}
				var shown []map[string]string
				for range 2 {
					last, err := m.answer(t, second.Ref, "secret")
					if err != nil || last.Done == nil || !last.Done.Success {
						t.Fatalf("%+v, %v", last.Done, err)
					}
					shown = append(shown, last.Done.ResponseDetails())
				}
				want := map[string]string{
					"fix": "1", "ctx": shown[0]["ctx"], "level": "0", "user": "demo",
					"universalId": "id=demo,ou=user,ou=am-config",
				}
				for i, got := range shown {
					if got["ctx"] == "" || !reflect.DeepEqual(got, want) {
						t.Errorf("reply %d has the details %v, want %v", i, got, want)
					}
				}
			})
		}
	})
}
