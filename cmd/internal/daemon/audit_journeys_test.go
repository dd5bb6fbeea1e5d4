package daemon

import (
	"encoding/base64"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/daemon/audit"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/users/identity"
)

// A login has an audit event from its first page on, even if nobody submits the page, and another event when it is
// resumed after a suspension.
func TestAuditOfLoginStartAndResume(t *testing.T) {
	t.Parallel()
	folder := filepath.Join(t.TempDir(), "audit")
	s := newTestServer(t, func(c *config.Config) { c.Audit.Dir = folder })
	s.begin("")
	link, _ := s.suspend()
	if a := s.resume(link); a.status != http.StatusOK {
		t.Fatalf("%d %s", a.status, a.text)
	}
	if a := s.resume(link); a.status != http.StatusUnauthorized {
		t.Fatalf("reusing a link: %d %s", a.status, a.text)
	}
	if err := s.stop(); err != nil {
		t.Fatal(err)
	}
	said := ""
	all := auditEvents(t, folder, "authentication")
	for _, e := range all {
		said += strings.TrimPrefix(e.Name, "AM-") + " " + e.Entries[0].Info.Tree + " " + e.Result + "\n"
	}
	if want := "TREE-LOGIN-STARTED Login \n" +
		"TREE-LOGIN-STARTED Suspending \nNODE-LOGIN-COMPLETED Suspending \n" +
		"TREE-LOGIN-STARTED Suspending continue\nNODE-LOGIN-COMPLETED Suspending \nTREE-LOGIN-COMPLETED Suspending SUCCESSFUL\n"; said != want {
		t.Errorf("events:\n%s", said)
	}
	first, journey := all[0], all[1:]
	request := func(e audit.Event) bool { return e.TransactionID == first.TransactionID }
	if info := first.Entries[0].Info; info.Address != "127.0.0.1" || first.Realm != "/alpha" || !slices.ContainsFunc(auditEvents(t, folder, "access"), request) {
		t.Errorf("wrong event for the login whose page was only opened: %+v", first)
	}
	for _, e := range journey {
		if !slices.Equal(e.TrackingIDs, journey[0].TrackingIDs) || slices.Equal(e.TrackingIDs, first.TrackingIDs) {
			t.Errorf("the event does not have the tracking ID of its login: %+v", e)
		}
	}
	if journey[0].TransactionID != journey[1].TransactionID || journey[1].TransactionID == journey[2].TransactionID {
		t.Errorf("events must have the same transaction ID only if they belong to the same request: %+v", journey)
	}
}

// The audit log records the changes that journeys make to users, with the login that made them. A lockout has no
// acting user, and a write that changes nothing has no event.
func TestAuditOfChangedUsers(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	folder := filepath.Join(t.TempDir(), "audit")
	s := newTestServer(t, func(c *config.Config) { c.Audit.Dir = folder })
	const (
		name, password, create = "5e771265-0000-4000-8000-000000000041", "5e771265-0000-4000-8000-000000000042", "5e771265-0000-4000-8000-000000000043"
		more, script           = "5e771265-0000-4000-8000-000000000044", "5e771265-0000-4000-8000-000000000045"
	)
	s.putNode(more, "AttributeCollectorNode", `{"attributesToCollect":["givenName","sn","mail"],"required":true}`)
	s.putNode(name, "ValidatedUsernameNode", `{"validateInput":true}`)
	s.putNode(password, "ValidatedPasswordNode", "{}")
	s.putNode(create, "CreateObjectNode", "{}")
	s.putJourney("Register", `{"entryNodeId":"`+name+`","nodes":{
		"`+name+`":{"nodeType":"ValidatedUsernameNode","displayName":"Name","connections":{"outcome":"`+more+`"}},
		"`+more+`":{"nodeType":"AttributeCollectorNode","displayName":"More","connections":{"outcome":"`+password+`"}},
		"`+password+`":{"nodeType":"ValidatedPasswordNode","displayName":"Password","connections":{"outcome":"`+create+`"}},
		"`+create+`":{"nodeType":"CreateObjectNode","displayName":"Store","connections":{"CREATED":"`+success+`","FAILURE":"`+failure+`"}}}}`)
	asked := s.reply(s.begin("Register"), "sam", "false")
	asked = s.reply(asked, "Sam", "false", "Carter", "false", "carter@example.com", "false")
	if a := s.reply(asked, "Correct-Horse-8"); a.status != http.StatusOK {
		t.Fatalf("%d %s", a.status, a.text)
	}
	text := base64.StdEncoding.EncodeToString([]byte(`idRepository.setAttribute("sam", "mail", ["sam@example.com"]); outcome = "true"`))
	if a := s.do(http.MethodPut, alphaPath+"/scripts/"+script, `{"name":"Mail","language":"JAVASCRIPT","context":"AUTHENTICATION_TREE_DECISION_NODE","script":"`+text+`"}`,
		append(s.operatorHeader(), "Accept-API-Version", "protocol=2.0,resource=1.1")...); a.status/100 != 2 {
		t.Fatalf("%d %s", a.status, a.text)
	}
	s.defineGraph("Scripted", 1, [3]string{"UsernameCollectorNode", "{}", "outcome=1"}, [3]string{"ExternalAuthenticationNode", "{}", "outcome=2"},
		[3]string{"ScriptedDecisionNode", `{"script":"` + script + `","outcomes":["true"]}`, "true=success"})
	if a := s.reply(s.begin("Scripted"), s.demo.User); a.status != http.StatusUnauthorized {
		t.Fatalf("another user's login changes the address: %d %s", a.status, a.text)
	}
	for range 2 {
		if a := s.reply(s.begin("Scripted"), "sam"); a.status != http.StatusOK {
			t.Fatalf("%d %s", a.status, a.text)
		}
	}
	for _, minutes := range []string{"0", "5"} {
		t.Run("locked for "+minutes, func(t *testing.T) { // a subtest, so that its cleanup restores the settings and the user
			s := &testServer{s.member, t, s.emails}
			s.set(realm.DocumentAuthentication, `{"accountlockout":{"loginFailureLockoutMode":true,"loginFailureCount":1,"lockoutDuration":`+minutes+`}}`)
			s.user(func(*identity.Identity) {})
			for range 2 {
				s.login("X-OpenAM-Password", "wrong")
			}
		})
	}
	if err := s.stop(); err != nil {
		t.Fatal(err)
	}
	said := ""
	logins := auditEvents(t, folder, "authentication")
	for _, e := range auditEvents(t, folder, "activity") {
		if e.Name != "AM-IDENTITY-CHANGE" {
			continue
		}
		user, _, _ := strings.Cut(e.User, ",")
		by, _, _ := strings.Cut(e.RunAs, ",")
		said += e.Operation + " " + user + " " + strings.Join(e.ChangedFields, ",") + " by " + by + "\n"
		if !slices.ContainsFunc(logins, func(l audit.Event) bool {
			return l.TransactionID == e.TransactionID && slices.Equal(l.TrackingIDs, e.TrackingIDs)
		}) {
			t.Errorf("no login has the transaction ID and tracking IDs of this change: %+v", e)
		}
	}
	if want := "CREATE id=sam givenName,inetuserstatus,mail,sn,sojournUnverifiedMail,userpassword by id=sam\nMODIFY id=sam mail,sojournUnverifiedMail by id=sam\n" +
		"MODIFY id=demo inetuserstatus by \nMODIFY id=demo sunAMAuthInvalidAttemptsData by \n"; said != want {
		t.Errorf("changes:\n%s", said)
	}
}
