package operate_test

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/api/apitest"
	"sojourn/http/logbook"
	"sojourn/http/page/operate"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// stage is the page over the whole API, whose stores are in memory.
type stage struct {
	t    testing.TB
	rig  *apitest.Rig
	http http.Handler
	told atomic.Int64 // requests to the API that its watcher was told of

	mu      sync.Mutex
	logins  []logbook.Login
	figures logbook.Figures
	away    error // why nobody can tell of logins
}

func newStage(t testing.TB) *stage {
	t.Helper()
	s := &stage{t: t}
	s.rig = apitest.New(t, func(c *apitest.Config) {
		c.API.Now, c.API.Observer, c.Ops.Logins = time.Now, s, s
		c.API.ClientIP = func(r *http.Request) string { return strings.Split(r.RemoteAddr, ":")[0] }
	})
	s.rig.Now = time.Now()
	page, err := operate.New(operate.Config{API: s.rig.Handler, Rand: rand.Reader})
	if err != nil {
		t.Fatal(err)
	}
	mux := http.NewServeMux()
	mux.Handle("/am/json/", s.rig.Handler)
	mux.Handle("/am/operate", s.rig.MountPage(api.AllRealms, page.Serve))
	s.http = mux
	return s
}

// OnRequest implements api.Observer, as does Answered.
func (s *stage) OnRequest(*api.Request) { s.told.Add(1) }

func (s *stage) OnResponse(*api.Request, int) {}

// Logins implements admin.Logins, as do Count and Figures.
func (s *stage) Logins(_ context.Context, q logbook.Query) ([]logbook.Login, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(s.logins), func(l logbook.Login) bool { return !q.Matches(&l) }), s.away
}

func (s *stage) Count(context.Context, logbook.Query, logbook.By) ([]logbook.Count, error) {
	return nil, errors.New("the page does not ask for that")
}

func (s *stage) Figures(_ context.Context, within string) (logbook.Figures, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := s.figures
	f.Journeys = slices.DeleteFunc(slices.Clone(f.Journeys), func(c logbook.Count) bool { return !strings.HasPrefix(c.Realm, within) })
	return f, nil
}

// add stores a user, with a role or none.
func (s *stage) add(in realm.Name, name string, role string, edit ...func(*identity.Identity)) {
	s.t.Helper()
	who := identity.Identity{Realm: in, Name: name, Status: identity.Active, Hash: "x", Attributes: map[string][]string{"cn": {strings.ToUpper(name[:1]) + name[1:] + " Lee"}, "mail": {name + "@example.com"}}}
	if role != "" {
		who.Attributes["sojournRole"] = []string{role}
	}
	for _, e := range edit {
		e(&who)
	}
	if _, err := s.rig.Users.PutIdentity(s.t.Context(), who, false); err != nil {
		s.t.Fatal(err)
	}
}

// ask asks for the page as a browser does, as whoever holds a token.
func (s *stage) ask(method, query string, token session.TokenID, fields url.Values, header ...string) *httptest.ResponseRecorder {
	s.t.Helper()
	in := httptest.NewRequestWithContext(s.t.Context(), method, "http://login.example.com/am/operate"+query, strings.NewReader(fields.Encode()))
	in.Header.Set("Sec-Fetch-Site", "same-origin")
	if method == http.MethodPost {
		in.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	if token != "" {
		in.Header.Set("Cookie", "iPlanetDirectoryPro="+string(token))
	}
	for i := 0; i < len(header); i += 2 {
		in.Header.Set(header[i], header[i+1])
	}
	out := httptest.NewRecorder()
	s.http.ServeHTTP(out, in)
	return out
}

// fill has an hour of logins, and members that live.
func (s *stage) fill(scene string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	s.figures, s.logins = logbook.Figures{Waiting: 37}, nil
	why := map[string]int{"wrong password": 421, "the user did not continue in time": 113, "the account is locked": 41, "no such user": 18, "the script Risk failed: x is not defined": 3}
	raw, _ := json.Marshal(map[string]any{"reasons": why, "waiting": 37})
	if err := json.Unmarshal(raw, &s.figures); err != nil {
		s.t.Fatal(err)
	}
	for i := range s.figures.Minutes {
		s.figures.Minutes[i] = logbook.Minute{Succeeded: 380 + i*2%50 + i*i%37, Failed: 6 + i*7%11}
	}
	s.figures.Journeys = []logbook.Count{{Realm: "/", Name: "Login", Succeeded: 21034, Failed: 460}, {Realm: "/customers", Name: "Registration", Succeeded: 812, Failed: 113}, {Realm: "/", Name: "StepUp", Succeeded: 2210, Failed: 23}}
	names := []string{"anna", "b.jensen@example.com", "", "مريم", "a-very-long-name-that-somebody-has-chosen-and-that-does-not-end@a-long-domain.example.com", "scarter", "mrossi"}
	reasons := []string{"wrong password", "the account is locked", "the script Risk failed: x is not defined", "the user did not continue in time"}
	for i := range 20 {
		l := logbook.Login{
			ID: fmt.Sprintf("%08x54dd7b3e885fbb0cd12cf6c6dae", 0x9f3a0000+i*4099), Realm: "/", Tree: "Login", User: names[i%len(names)], Client: fmt.Sprintf("10.1.%d.%d", i%3, i+7), Device: "Firefox on Linux",
			Began: now.Add(-time.Duration(i+1) * time.Minute), Outcome: logbook.Failed, Reason: reasons[i%len(reasons)], Latest: now.Add(-time.Duration(i*47+20) * time.Second),
		}
		l.Steps = []logbook.Step{{At: l.Latest, Member: "m1", Request: "4f2a-17", Client: l.Client, Outcome: l.Outcome, Reason: l.Reason, Nodes: []logbook.Node{{At: l.Latest, Tree: "Login", Name: "Data Store Decision", Type: "DataStoreDecisionNode", Outcome: "false", Reason: l.Reason}}}}
		s.logins = append(s.logins, l)
	}
	n := func(x int64) *int64 { return &x }
	f := func(x float64) *float64 { return &x }
	member := func(name string) wire.ClusterMember {
		return wire.ClusterMember{ID: "id-" + name, Name: name, Voter: true, State: wire.MemberAlive, Version: "0.9.2", Disk: wire.DiskPlenty, Waiting: n(19), Outstanding: n(0), Median: f(.0042), LastSeen: &now}
	}
	all := []wire.ClusterMember{member("m1"), member("m2"), member("m3")}
	all[0].Leader, all[2].Median = true, f(.038)
	gone := now.Add(-4 * time.Minute)
	switch scene {
	case "more":
		s.logins = slices.Insert(s.logins, 0, logbook.Login{ID: "ffff", Realm: "/", User: "newcomer", Latest: now, Outcome: logbook.Failed, Reason: "wrong password"})
	case "away":
		all[2] = wire.ClusterMember{ID: "id-m3", Name: "m3", Voter: true, State: wire.MemberDead, LastSeen: &gone}
		all[1].Outstanding = n(12)
	case "upgrade":
		all[0].Version = "0.9.3"
	case "election":
		all[0].Leader = false
	case "alone":
		all = all[:1]
	case "seven":
		lag := uint64(48120)
		all = append(all, member("m4"), member("m5"), member("a-member-with-a-long-name.eu-central-1.example.com"), member("m7"))
		all[6].Voter, all[6].Lag = false, &lag
		all[4].Disk = wire.DiskLow
	case "quiet":
		s.figures, s.logins = logbook.Figures{}, nil
	case "busy":
		for i := range s.figures.Minutes {
			s.figures.Minutes[i] = logbook.Minute{Succeeded: 10000 + i*131%900, Failed: 1200 + i*31%200}
		}
	case "failing":
		for i := 50; i < len(s.figures.Minutes); i++ {
			s.figures.Minutes[i] = logbook.Minute{Failed: 290 + i}
		}
	}
	s.rig.Members.All = all
}

// people are users with and without roles.
func (s *stage) people() {
	s.lock("anna")
	s.add("/", "annabel", "")
	s.add("/", "chief", "administrator", func(who *identity.Identity) { *who = who.WithAdmin(true) })
	s.add("/", "helper", "support")
	s.add("/", "wall", "reader")
	s.add("/alpha", "local", "support")
	for i, device := range []string{"Firefox on Windows", "Safari on iPhone"} {
		s.rig.Login("/", "anna", func(x *session.Session) {
			x.Created = time.Now().Add(-time.Duration(i+3) * time.Hour)
			x.Properties = map[string]string{session.PropertyHost: "10.1.0.7", session.PropertyDevice: device}
		})
	}
}

// lock stores a user with two keys, whose account is locked.
func (s *stage) lock(name string) {
	s.add("/", name, "", func(who *identity.Identity) {
		who.Failures.Until = time.Now().Add(14 * time.Minute)
		who.Attributes["webauthnDeviceProfiles"] = []string{`{"uuid":"key-1","deviceName":"Yubi","createdDate":1767225600000}`, `{"uuid":"key-2","deviceName":"Phone","createdDate":1767225600000}`}
	})
}
