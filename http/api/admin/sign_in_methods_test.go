package admin_test

import (
	"net/http"
	"strings"
	"testing"

	"sojourn/http/api/admin"
	"sojourn/http/api/apitest"
)

// duringUpgrade is the environment of a cluster that has a member of release 0.4.0.
type duringUpgrade struct{ admin.SignInEnvironment }

func (duringUpgrade) SupportsSwitches() bool { return false }

func TestSwitchesWaitForTheEndOfAnUpgrade(t *testing.T) {
	r := apitest.New(t, func(c *apitest.Config) { c.Admin.SignIn = duringUpgrade{SignInEnvironment: c.Admin.SignIn} })
	for patch, want := range map[string]int{
		`{"signIn":{"password":"disabled"}}`: http.StatusConflict,
		`{"mfa":{"requirePasskey":true}}`:    http.StatusConflict,
		`{"mfa":{"mode":"always"}}`:          http.StatusOK,
	} {
		w := r.Do(apitest.Request{Method: http.MethodPatch, Path: "/realm-config/services/sojourn", Body: patch, Header: apitest.Bearer(apitest.OperatorToken)})
		if w.Code != want || want == http.StatusConflict && !strings.Contains(w.Body.String(), "finish the upgrade") {
			t.Errorf("%s: %d %s", patch, w.Code, w.Body)
		}
	}
}
