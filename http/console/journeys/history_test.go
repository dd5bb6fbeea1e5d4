package journeys_test

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"sojourn/http/journeyhistory"
	"sojourn/http/service/config"
	"sojourn/internal/realm"
)

// publishRetryLimit publishes a version of the journey Login with another retry limit.
func (s server) publishRetryLimit(limit int, note string) {
	s.T.Helper()
	d := realm.Document{Kind: realm.KindNode, Realm: realm.Root, ID: nodeID("Again"), Body: fmt.Appendf(nil, `{"retryLimit":%d,"_type":{"_id":"RetryLimitDecisionNode"}}`, limit)}
	p := journeyhistory.Publication{Journey: "Login", Note: note, Writes: []realm.DocumentWrite{{Document: d}}}
	if _, err := s.Service.Apply(s.T.Context(), s.Service.History.Log, func(tx *config.Tx) error { return tx.Publish(s.T.Context(), p) }); err != nil {
		s.T.Fatal(err)
	}
}

func TestHistoryAndRollback(t *testing.T) {
	s, chief := newServer(t)
	s.storeJourney("Factor", true, node{"Again", "RetryLimitDecisionNode", `"retryLimit":7,`, map[string]string{"Retry": "success", "Reject": "failure"}})
	const history, rollback = "/journeys/history?name=Login", "/journeys/rollback?name=Login&version=1"
	chief.Get(history).Expect(http.StatusOK, "Version 1 Current", "first version")
	s.publishRetryLimit(2, "<b>stricter</b>")
	chief.Get(history).Expect(http.StatusOK, "Version 2 Current <b>stricter</b>", "Again node modified retryLimit Removed: 7 Added: 2")
	chief.Get(history+"&from=9").Expect(http.StatusOK, "version 9 is not retained")

	confirmed := url.Values{"acknowledged": {"on"}, "note": {"too strict"}}
	outdated := chief.Get(rollback).Expect(http.StatusOK, "share a restored script or node: Factor.")
	s.publishRetryLimit(3, "")
	outdated.Submit("Roll back", confirmed).Expect(http.StatusPreconditionFailed, "Someone else changed")
	dialog := chief.Get(rollback)
	dialog.Submit("Roll back", nil).Expect(http.StatusBadRequest, "Check this box")
	dialog.Submit("Roll back", confirmed).Expect(http.StatusOK, "Version 4 Current too strict Rollback to version 1", "Removed: 3 Added: 7")

	s.Service.RealmsDir = "realms"
	if page := chief.Get(history); strings.Contains(page.Text(), "Roll back") {
		t.Error("a journey from files can be rolled back")
	}
	chief.Get(rollback).Expect(http.StatusConflict, "edit the files instead")
}
