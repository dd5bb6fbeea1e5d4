package logins

import (
	"bytes"
	"testing"
	"time"

	"sojourn/http/clientstatus"
)

func TestClientCountsSurviveARestart(t *testing.T) {
	c := newFakeClock()
	dir := t.TempDir()
	key := clientstatus.Key{Realm: "/", ID: "wiki", StableID: "1"}
	began := time.Unix(1_800_000_000, 0)
	var report clientstatus.Report
	for day := range 3 {
		now := began.Add(time.Duration(day) * 24 * time.Hour)
		clients := clientstatus.NewRecorder(now)
		h := openTestHistory(t, "one", dir, c, func(c *Config) {
			c.Key = bytes.Repeat([]byte{7}, 32)
			c.Clients = clients
		})
		clients.RecordSuccess(key, true, now)
		report = clients.Report([]clientstatus.Key{key}, now)
		if err := h.Close(); err != nil {
			t.Fatal(err)
		}
	}
	if logins := report.Clients[0].Logins; [4]int(logins[clientstatus.Days-4:]) != [4]int{0, 1, 1, 1} || !report.Since.Equal(began) {
		t.Errorf("after two restarts: %+v", report)
	}
}
