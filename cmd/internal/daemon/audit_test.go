package daemon

import (
	"bufio"
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"sojourn/cmd/internal/config"
	"sojourn/cts/session"
	"sojourn/internal/testenv"
)

// The audit file has a line for each event in a session's life cycle, with PingAM's event names and without
// secrets.
func TestAuditFile(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	file := filepath.Join(t.TempDir(), "audit.jsonl")
	m := start(t, testConfig(t, func(c *config.Config) { c.Audit.File = file }), nil)
	clients := 0
	status, text := m.login(t, m.demo.Password)
	var login struct {
		TokenID string `json:"tokenId"`
	}
	if err := json.Unmarshal([]byte(text), &login); err != nil || status != 200 {
		t.Fatalf("login: %d %s", status, text)
	}
	for _, action := range []string{"validate", "logout", "logout"} {
		if status, text := m.request(t, "POST", "/json/sessions?_action="+action, strings.NewReader(`{"tokenId":"`+login.TokenID+`"}`)); status != 200 {
			t.Fatalf("%s: %d %s", action, status, text)
		}
	}
	m.sessionFeed.Publish(session.Event{
		Kind: session.EventEnded, Reason: session.IdleTimeout, Local: true, Index: 1 << 40,
		Session: session.Session{ID: session.ID{1}, Principal: session.Principal{Realm: "/", UniversalID: "id=idler"}},
	})
	eventually(t, "the audit has a time-out", func() bool {
		raw, err := os.ReadFile(file)
		return err == nil && bytes.Contains(raw, []byte("AM-SESSION-IDLE_TIMED_OUT"))
	})
	if err := m.stop(); err != nil {
		t.Fatal(err)
	}
	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var events []string
	for lines := bufio.NewScanner(bytes.NewReader(raw)); lines.Scan(); {
		var line map[string]any
		if err := json.Unmarshal(lines.Bytes(), &line); err != nil {
			t.Fatalf("%s: %v", lines.Text(), err)
		}
		name, _ := line["eventName"].(string)
		events = append(events, name)
		if at, _ := line["timestamp"].(string); len(at) != len("2026-11-22T08:00:00.000Z") || line["level"] != nil || line["component"] != "Session" {
			t.Errorf("%s", lines.Text())
		}
		if client, _ := line["client"].(map[string]any); client["ip"] == "127.0.0.1" {
			clients++
		}
		if name == "AM-SESSION-LOGGED_OUT" && (line["transactionId"] == nil || line["runAs"] == nil || line["realm"] != "/") {
			t.Errorf("%s", lines.Text())
		}
	}
	if want := []string{"AM-SESSION-CREATED", "AM-SESSION-LOGGED_OUT", "AM-SESSION-IDLE_TIMED_OUT"}; !slices.Equal(events, want) {
		t.Errorf("events %v, want %v", events, want)
	}
	if clients != 2 {
		t.Errorf("%d lines have the client IP, want 2: the login and the logout", clients)
	}
	if secret, _, _ := strings.Cut(login.TokenID, "*"); bytes.Contains(raw, []byte(secret)) {
		t.Error("the audit file contains the session token")
	}
}

// A session that times out in the store has exactly one line in the audit log.
func TestTimeoutIsAuditedOnce(t *testing.T) {
	testenv.SkipUnlessSlow(t, "waits for real timers")
	t.Parallel()
	file := filepath.Join(t.TempDir(), "audit.jsonl")
	m := start(t, testConfig(t, func(c *config.Config) { c.Audit.File = file }), nil)
	count := func(user string) int {
		raw, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		n := 0
		for line := range bytes.Lines(raw) {
			if bytes.Contains(line, []byte("AM-SESSION-MAX_TIMED_OUT")) && bytes.Contains(line, []byte("id="+user)) {
				n++
			}
		}
		return n
	}
	users := []string{"first", "second"}
	for i, user := range users { // once the second user has a line, all lines of the first have been written
		past := time.Now().Add(-time.Hour)
		x := session.New(session.Policy{MaxSession: time.Minute}, session.Principal{Realm: "/", Username: user, UniversalID: "id=" + user}, past)
		x.ID = session.ID{byte(i + 1)}
		if _, err := m.store.Create(t.Context(), session.CreateRequest{Session: x}); err != nil {
			t.Fatal(err)
		}
		eventually(t, "the audit has a time-out", func() bool { return count(user) > 0 })
	}
	if n := count(users[0]); n != 1 {
		t.Errorf("got %d lines for one timeout, want 1", n)
	}
}

// Disabling an account ends all of its sessions, both server-side and client-side. A client-side session can also
// be ended by its handle.
func TestDisablingAccountRevokesSessions(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	s := newTestServer(t)
	stored := s.token()
	s.set("authentication", `{"general":{"statelessSessionsEnabled":true}}`)
	first, second := s.token(), s.token()
	if !s.storedSession(first).ClientSide || s.storedSession(stored).ClientSide || !s.valid(stored) {
		t.Fatal("the test needs a client-side session and a valid server-side session")
	}
	handle := s.storedSession(first).Handle()
	if a := s.do("POST", alphaPath+"/sessions?_action=logoutByHandle", `{"sessionHandles":["`+string(handle)+`"]}`, s.operatorHeader()...); a.status != 200 {
		t.Fatal(a.text)
	}
	if s.valid(first) || !s.valid(second) || !s.valid(stored) {
		t.Error("logoutByHandle did not end exactly the session with that handle")
	}
	if a := s.do("PUT", alphaPath+"/users/"+s.demo.User, `{"inetUserStatus":"Inactive"}`, s.operatorHeader()...); a.status != 200 {
		t.Fatal(a.text)
	}
	if s.valid(second) || s.valid(stored) {
		t.Error("the disabled account still has a valid session")
	}
}
