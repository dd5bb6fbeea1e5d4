package daemon

import (
	"bufio"
	"bytes"
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/daemon/audit"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

// auditEvents returns the audit events of a topic.
func auditEvents(t *testing.T, folder, topic string) []audit.Event {
	t.Helper()
	raw, err := os.ReadFile(filepath.Join(folder, topic+".audit.json"))
	if err != nil {
		t.Fatal(err)
	}
	var all []audit.Event
	for lines := bufio.NewScanner(bytes.NewReader(raw)); lines.Scan(); {
		var e audit.Event
		if err := json.Unmarshal(lines.Bytes(), &e); err != nil || string(e.Topic) != topic || e.ID == "" || len(e.Timestamp) != len("2026-11-22T08:00:00.000Z") {
			t.Fatalf("%s: %s, %v", topic, lines.Text(), err)
		}
		all = append(all, e)
	}
	return all
}

// Logins, logouts and changes appear in PingAM's four audit files, and can be correlated by PingAM's transaction
// IDs and tracking IDs.
func TestAuditTopics(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	folder := filepath.Join(t.TempDir(), "audit")
	m := start(t, testConfig(t, func(c *config.Config) { c.Audit.Dir = folder }), nil)
	s := &testServer{member: m, t: t}
	if a := s.login("X-OpenAM-Password", "wrong-secret"); a.status != http.StatusUnauthorized {
		t.Fatalf("%d %s", a.status, a.text)
	}
	token := s.token()
	if a := s.sessionAction("logout", token); a.status != http.StatusOK {
		t.Fatalf("%d %s", a.status, a.text)
	}
	for _, body := range []string{`{"username":"anna","userpassword":"Correct-Horse-8"}`, `{"username":"anna","inetUserStatus":"Inactive","mail":["a@example.com"]}`} {
		if a := s.do(http.MethodPut, alphaPath+"/users/anna", body, s.operatorHeader()...); a.status/100 != 2 {
			t.Fatalf("%d %s", a.status, a.text)
		}
	}
	if a := s.do(http.MethodDelete, alphaPath+"/users/anna", "", s.operatorHeader()...); a.status != http.StatusOK {
		t.Fatalf("%d %s", a.status, a.text)
	}
	if a := s.do(http.MethodPost, alphaPath+"/users?_action=export&secrets=false", "", s.operatorHeader()...); a.status != http.StatusOK {
		t.Fatalf("%d %s", a.status, a.text)
	}
	for _, count := range []string{"4", "3"} {
		body := `{"accountlockout":{"loginFailureCount":` + count + `}}`
		if a := s.do(http.MethodPut, settingsPath(realm.DocumentAuthentication, false), body, s.operatorHeader()...); a.status != http.StatusOK {
			t.Fatalf("%d %s", a.status, a.text)
		}
	}
	if err := m.stop(); err != nil {
		t.Fatal(err)
	}

	logins := auditEvents(t, folder, "authentication")
	var names []string
	for _, e := range logins {
		names = append(names, strings.TrimPrefix(e.Name, "AM-")+" "+e.Result)
	}
	if want := []string{
		"TREE-LOGIN-STARTED ", "NODE-LOGIN-COMPLETED ", "NODE-LOGIN-COMPLETED ", "TREE-LOGIN-COMPLETED FAILED",
		"TREE-LOGIN-STARTED ", "NODE-LOGIN-COMPLETED ", "NODE-LOGIN-COMPLETED ", "NODE-LOGIN-COMPLETED ", "TREE-LOGIN-COMPLETED SUCCESSFUL", "LOGOUT SUCCESSFUL",
	}; !slices.Equal(names, want) {
		t.Fatalf("events %q", names)
	}
	wrong, right := logins[3], logins[8]
	if info := wrong.Entries[0].Info; wrong.Principal[0] != "demo" || info.Tree != "Login" || info.Address != "127.0.0.1" ||
		info.Extra.Reason != "Login failure" || info.Extra.Cause != "wrong password" || wrong.TrackingIDs[0] != logins[0].TrackingIDs[0] {
		t.Errorf("the failure: %+v", wrong)
	}
	if right.User == "" || right.TrackingIDs[0] == wrong.TrackingIDs[0] || logins[9].TrackingIDs[0] != right.TrackingIDs[0] {
		t.Errorf("the success: %+v, the logout %+v", right, logins[9])
	}

	all := auditEvents(t, folder, "activity")
	people := slices.DeleteFunc(slices.Clone(all), func(e audit.Event) bool { return e.Name != "AM-IDENTITY-CHANGE" })
	if at := slices.IndexFunc(all, func(e audit.Event) bool { return e.Name == "IDENTITY-EXPORT" }); at < 0 || all[at].RunAs != "operator" || all[at].Realm != "/alpha" || all[at].After["secrets"] != false {
		t.Errorf("no export by the operator in %+v", all)
	}
	operations := ""
	for _, e := range people {
		operations += e.Operation + " " + strings.Join(e.ChangedFields, ",") + "; "
		if !strings.HasPrefix(e.ObjectID, "id=anna,") || e.RunAs != "operator" {
			t.Errorf("a user's change: %+v", e)
		}
	}
	if operations != "CREATE inetuserstatus,userpassword; MODIFY inetuserstatus,mail; DELETE ; " {
		t.Errorf("changes of a user: %s", operations)
	}
	sessions := slices.DeleteFunc(all, func(e audit.Event) bool { return !strings.HasPrefix(e.Name, "AM-SESSION") })
	if len(sessions) != 2 || sessions[0].Name != "AM-SESSION-CREATED" || sessions[0].ObjectID != right.TrackingIDs[0] ||
		sessions[0].TransactionID != right.TransactionID || sessions[1].Operation != "DELETE" {
		t.Errorf("sessions: %+v", sessions)
	}

	asked := map[string][]string{}
	for _, e := range auditEvents(t, folder, "access") {
		code := "?"
		if e.Response != nil {
			code = e.Response.Code
		}
		asked[e.TransactionID] = append(asked[e.TransactionID], code)
	}
	if got := asked[wrong.TransactionID]; !slices.Equal(got, []string{"?", "401"}) {
		t.Errorf("the wrong password's request: %q", got)
	}

	changes := auditEvents(t, folder, "config")
	if len(changes) != 2 {
		t.Fatalf("changes: %+v", changes)
	}
	const setting = "accountlockout.loginFailureCount"
	last := changes[1]
	if last.Operation != "MODIFY" || last.RunAs != "operator" || last.Realm != "/alpha" || !slices.Equal(last.ChangedFields, []string{setting}) ||
		last.Before[setting] != 4.0 || last.After[setting] != 3.0 || asked[last.TransactionID] == nil {
		t.Errorf("the change: %+v", last)
	}
	for _, topic := range []string{"access", "activity", "authentication", "config"} {
		raw, _ := os.ReadFile(filepath.Join(folder, topic+".audit.json"))
		for _, secret := range []string{"wrong-secret", m.demo.Password, strings.Split(token, "*")[0], m.config.Secret.OperatorToken().Reveal()} {
			if bytes.Contains(raw, []byte(secret)) {
				t.Errorf("%s has a secret", topic)
			}
		}
	}
}
