package daemon

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"sojourn/cmd/internal/config"
	"sojourn/internal/testenv"
)

// The audit log names the user who acts through a role, even if the request is refused. It names the holder of the
// cluster secret "operator".
func TestAuditOfRoles(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	folder := filepath.Join(t.TempDir(), "audit")
	m := start(t, testConfig(t, func(c *config.Config) { c.Audit.Dir = folder }), nil)
	s := &testServer{member: m, t: t}
	for _, name := range []string{"sam", "ann"} {
		s.addUser(name, firstPassword)
	}
	s.putUser("sam", `{"sojournRole":"support"}`)
	s.loginAs("", "ann", firstPassword) // before ann has a second factor
	s.putUser("ann", `{"webauthnDeviceProfiles":["{\"uuid\":\"w1\"}"]}`)
	sam := s.loginAs("", "sam", firstPassword).field(t, "tokenId")
	const ann = alphaPath + "/users/ann"
	for _, deed := range []struct {
		method, path, body string
		want               int
	}{
		{http.MethodPost, alphaPath + "/sessions?_action=logoutByUser", `{"username":"ann"}`, 200},
		{http.MethodPut, ann, `{"userpassword":"` + secondPassword + `","pwdReset":"TRUE"}`, 200},
		{http.MethodPut, ann, `{"inetUserStatus":"Active"}`, 200},
		{http.MethodDelete, ann + "/devices/2fa/webauthn/w1", "", 200},
		{http.MethodPut, ann, `{"_admin":true}`, 403},
	} {
		if a := s.do(deed.method, deed.path, deed.body, "iPlanetDirectoryPro", sam); a.status != deed.want {
			t.Fatalf("%s %s %s: %d %s", deed.method, deed.path, deed.body, a.status, a.text)
		}
	}
	s.putUser("ann", `{"_admin":true}`)
	if err := m.stop(); err != nil {
		t.Fatal(err)
	}
	var logged []string
	for _, e := range auditEvents(t, folder, "activity") {
		if by, _, _ := strings.Cut(e.RunAs, ","); strings.HasPrefix(e.User, "id=ann,") && e.Operation != "CREATE" {
			logged = append(logged, by+" "+e.Name+" "+strings.Join(e.ChangedFields, ","))
		}
	}
	const want = "operator AM-IDENTITY-CHANGE webauthnDeviceProfiles; id=sam AM-SESSION-DESTROYED ; " +
		"id=sam AM-IDENTITY-CHANGE pwdReset,sojournSupportReset,userpassword; id=sam AM-IDENTITY-CHANGE ; id=sam AM-IDENTITY-CHANGE webauthnDeviceProfiles; operator AM-IDENTITY-CHANGE _admin"
	if got := strings.Join(logged, "; "); got != want {
		t.Errorf("changes of ann:\n got %s\nwant %s", got, want)
	}
	refused := 0
	for _, e := range auditEvents(t, folder, "access") {
		if e.Response != nil && e.Response.Code == "403" && strings.HasPrefix(e.User, "id=sam,") {
			refused++
		}
	}
	if refused != 1 {
		t.Errorf("the audit log has %d refused requests of sam, want 1", refused)
	}
}
