package consoletest

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"sojourn/cts/session"
	"sojourn/http/logbook"
	"sojourn/http/wire"
	"sojourn/internal/users/identity"
)

// AddSampleData fills the server with an hour of logins and three healthy members. A scene other than ""
// names a variation.
func (s *Server) AddSampleData(scene string) {
	s.History.Lock()
	defer s.History.Unlock()
	now := time.Now()
	s.History.Stats, s.History.All = logbook.Figures{Waiting: 37}, nil
	reasonCounts := map[string]int{"wrong password": 421, "the user did not continue in time": 113, "the account is locked": 41, "no such user": 18, "the script Risk failed: x is not defined": 3}
	raw, err := json.Marshal(map[string]any{"reasons": reasonCounts, "waiting": 37})
	if err = errors.Join(err, json.Unmarshal(raw, &s.History.Stats)); err != nil {
		s.T.Fatal(err)
	}
	for i := range s.History.Stats.Minutes {
		s.History.Stats.Minutes[i] = logbook.Minute{Succeeded: 380 + i*2%50 + i*i%37, Failed: 6 + i*7%11}
	}
	s.History.Stats.Journeys = []logbook.Count{{Realm: "/", Name: "Login", Succeeded: 21034, Failed: 460}, {Realm: "/customers", Name: "Registration", Succeeded: 812, Failed: 113}, {Realm: "/", Name: "StepUp", Succeeded: 2210, Failed: 23}}
	names := []string{"anna", "b.jensen@example.com", "", "مريم", "a-very-long-name-that-somebody-has-chosen-and-that-does-not-end@a-long-domain.example.com", "scarter", "mrossi"}
	reasons := []string{"wrong password", "the account is locked", "the script Risk failed: x is not defined", "the user did not continue in time"}
	for i := range 20 {
		l := logbook.Login{
			ID: fmt.Sprintf("%08x54dd7b3e885fbb0cd12cf6c6dae", 0x9f3a0000+i*4099), Realm: "/", Tree: "Login", User: names[i%len(names)], Client: fmt.Sprintf("10.1.%d.%d", i%3, i+7), Device: "Firefox on Linux",
			Began: now.Add(-time.Duration(i+1) * time.Minute), Outcome: logbook.Failed, Reason: reasons[i%len(reasons)], Latest: now.Add(-time.Duration(i*47+20) * time.Second),
		}
		l.Steps = []logbook.Step{{At: l.Latest, Member: "m1", Request: "4f2a-17", Client: l.Client, Outcome: l.Outcome, Reason: l.Reason, Nodes: []logbook.Node{{At: l.Latest, Tree: "Login", Name: "Data Store Decision", Type: "DataStoreDecisionNode", Outcome: "false", Reason: l.Reason}}}}
		s.History.All = append(s.History.All, l)
	}
	member := func(name string) wire.ClusterMember {
		return wire.ClusterMember{ID: "id-" + name, Name: name, Voter: true, State: wire.MemberAlive, Version: "0.9.2", Disk: wire.DiskPlenty, Waiting: new(int64(19)), Outstanding: new(int64(0)), Median: new(.0042), LastSeen: &now}
	}
	all := []wire.ClusterMember{member("m1"), member("m2"), member("m3")}
	all[0].Leader, all[2].Median = true, new(.038)
	lastSeen := now.Add(-4 * time.Minute)
	switch scene {
	case "new-failure":
		s.History.All = slices.Insert(s.History.All, 0, logbook.Login{ID: "ffff", Realm: "/", User: "newcomer", Latest: now, Outcome: logbook.Failed, Reason: "wrong password"})
	case "member-down":
		all[2] = wire.ClusterMember{ID: "id-m3", Name: "m3", Voter: true, State: wire.MemberDead, LastSeen: &lastSeen}
		all[1].Outstanding = new(int64(12))
	case "upgrade":
		all[0].Version = "0.9.3"
	case "election":
		all[0].Leader = false
	case "single-server":
		all = all[:1]
	case "seven-members":
		lag := uint64(48120)
		all = append(all, member("m4"), member("m5"), member("a-member-with-a-long-name.eu-central-1.example.com"), member("m7"))
		all[6].Voter, all[6].Lag = false, &lag
		all[4].Disk = wire.DiskLow
	case "quiet":
		s.History.Stats, s.History.All = logbook.Figures{}, nil
	case "busy":
		for i := range s.History.Stats.Minutes {
			s.History.Stats.Minutes[i] = logbook.Minute{Succeeded: 10000 + i*131%900, Failed: 1200 + i*31%200}
		}
	case "failing":
		for i := 50; i < len(s.History.Stats.Minutes); i++ {
			s.History.Stats.Minutes[i] = logbook.Minute{Failed: 290 + i}
		}
	}
	s.Members.All = all
}

// AddLockedUser stores a user of the top-level realm whose account is locked, and who has two
// passkeys and two sessions.
func (s *Server) AddLockedUser(name string) {
	s.AddUser("/", name, "", func(user *identity.Identity) {
		user.Failures.Until = time.Now().Add(14 * time.Minute)
		user.Attributes["webauthnDeviceProfiles"] = []string{
			`{"uuid":"key-1","deviceName":"Yubi","createdDate":1767225600000}`, `{"uuid":"key-2","deviceName":"Phone","createdDate":1767225600000}`,
		}
	})
	for i, device := range []string{"Firefox on Windows", "Safari on iPhone"} {
		s.Login("/", name, func(sess *session.Session) {
			sess.Created = time.Now().Add(-time.Duration(i+3) * time.Hour)
			sess.Properties = map[string]string{session.PropertyHost: "10.1.0.7", session.PropertyDevice: device}
		})
	}
}
