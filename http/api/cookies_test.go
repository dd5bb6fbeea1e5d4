package api_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"sojourn/cts/session"
	"sojourn/http/api/apitest"
	"sojourn/internal/unavailable"
)

// sent returns a Cookie header with one session cookie for each token.
func sent(tokens ...session.TokenID) map[string]string {
	all := make([]string, len(tokens))
	for i, token := range tokens {
		all[i] = "iPlanetDirectoryPro=" + string(token)
	}
	return map[string]string{"Cookie": strings.Join(all, "; ")}
}

// If a request has several session cookies, the one with a live session is used, and a logout ends all their
// sessions.
func TestSeveralSessionCookies(t *testing.T) {
	const (
		validate = "/realms/root/realms/alpha/sessions?_action=validate"
		logout   = "/realms/root/realms/alpha/sessions?_action=logout"
		yes, no  = `{"valid":true,"sessionUid":"ctx-bjensen","uid":"bjensen","realm":"/alpha"}`, `{"valid":false}`
		done     = `{"result":"Successfully logged out"}`
	)
	r := apitest.New(t, func(c *apitest.Config) { c.API.ProcessSettings.Cookies.Domains = []string{"example.com"} })
	r.Realms["/alpha"].Deployment.Cookies.Domains = []string{"example.com"}
	own, _ := r.Login("/alpha", "bjensen")
	second, _ := r.Login("/alpha", "bjensen")
	dead := r.EndedToken()
	r.Expect("the older is over", apitest.Request{Path: validate, Header: sent(dead, own)}, 200, yes)
	r.Expect("the newer is over", apitest.Request{Path: validate, Header: sent(own, dead)}, 200, yes)
	r.Expect("both are over", apitest.Request{Path: validate, Header: sent(dead, "x")}, 200, no)
	r.Expect("a name in other letters", apitest.Request{Path: validate, Header: map[string]string{"Cookie": `iplanetdirectorypro="` + string(own) + `"`}}, 200, yes)
	r.Expect("escaped", apitest.Request{Path: validate, Header: sent(session.TokenID(fmt.Sprintf("%%%02X%s", own[0], string(own[1:]))))}, 200, yes)
	many := slices.Repeat([]session.TokenID{dead}, 50)
	r.Expect("the same again and again", apitest.Request{Path: validate, Header: sent(append(many, own)...)}, 200, yes)
	r.Expect("more than are looked at", apitest.Request{Path: validate, Header: sent("1", "2", "3", "4", "5", "6", own)}, 200, no)

	r.Store.Fail = &unavailable.Error{Reason: "no lease"}
	r.Expect("nothing is known", apitest.Request{Path: validate, Header: sent(dead, own)}, 503, apitest.Unavailable)
	r.Expect("a logout of what is not known", apitest.Request{Path: logout, Header: sent(dead, own)}, 503, apitest.Unavailable)
	r.Store.Fail = nil

	w := r.Do(apitest.Request{Path: logout, Header: sent(dead, own, second)})
	if w.Body.String() != done || len(r.Store.All) != 0 {
		t.Errorf("logout returned %s and left %d sessions, want none", w.Body, len(r.Store.All))
	}
	cleared := w.Header()["Set-Cookie"]
	if len(cleared) != 2 || !strings.Contains(cleared[0], "Domain=example.com") || strings.Contains(cleared[1], "Domain") {
		t.Errorf("logout cleared the cookies %q, want the domain cookie and then the host-only cookie", cleared)
	}
	// A logout with a token in the header does not end the session in the browser's cookie.
	one, _ := r.Login("/alpha", "bjensen")
	two, _ := r.Login("/alpha", "bjensen")
	header := sent(two)
	header["iPlanetDirectoryPro"] = string(one)
	r.Expect("by header", apitest.Request{Path: logout, Header: header}, 200, done)
	r.Expect("the cookie's", apitest.Request{Path: validate, Header: sent(two)}, 200, yes)
}
