package cli

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"sojourn/internal/testenv"
)

// Each command must be complete after its first write, and inviting a user or removing a device must
// also work without the requests that release 0.4.0 lacks.
func TestUserCommandsNeedOneWrite(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs many commands against a whole member")
	for name, isOld := range map[string]bool{"interrupted": false, "release 0.4.0": true} {
		t.Run(name, func(t *testing.T) {
			o, _ := openHelpDesk(t)
			o.mustRun("anna", "a-password", "login", "--user", "anna", "--journey=Login", "--password-stdin")
			o.mustRun("", "", "users", "set", "anna", `oathDeviceProfiles={"uuid":"o1"}`)
			target, err := url.Parse(o.server)
			if err != nil {
				t.Fatal(err)
			}
			forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: target.Scheme, Host: target.Host})
			var writes atomic.Int32
			proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				action := r.URL.Query().Get("_action")
				switch {
				case isOld && action == "invite" && strings.HasSuffix(r.URL.Path, "/users"):
					http.Error(w, `{"code":501,"message":"Action not implemented"}`, http.StatusNotImplemented)
					return
				case isOld:
					r.URL.RawQuery = strings.ReplaceAll(r.URL.RawQuery, "revokeSessions=true", "")
				case r.Method != http.MethodGet && writes.Add(1) > 1:
					w.WriteHeader(http.StatusBadRequest)
					return
				}
				forward.ServeHTTP(w, r)
			}))
			defer proxy.Close()
			for _, step := range []struct{ change, check, want string }{
				{change: "users invite newcomer --email new@example.com", check: "users invite newcomer --status", want: "pending until"},
				{change: "users set anna --group one --group two", check: "groups show two", want: "anna"},
				{change: "users remove-device anna oath", check: "users show anna --json", want: `"sessions": 0`},
			} {
				writes.Store(0)
				o.server = proxy.URL + target.Path
				code, _, stderr := o.runAs("", "", strings.Fields(step.change)...)
				o.server = target.String()
				if _, got, _ := o.runAs("", "", strings.Fields(step.check)...); !strings.Contains(got, step.want) || isOld && code != 0 {
					t.Errorf("%s: exit code %d: %s\nwant %q in %q", step.change, code, stderr, step.want, got)
				}
			}
		})
	}
}
