package daemon

import (
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sojourn/cmd/internal/config"
	"sojourn/internal/testenv"
)

func TestGroupsAPI(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	auditDir := filepath.Join(t.TempDir(), "audit")
	m := start(t, testConfig(t, func(c *config.Config) { c.Audit.Dir = auditDir }), nil)
	s := &testServer{member: m, t: t}
	s.addUser("sam", firstPassword)
	s.addUser("ann", firstPassword)
	s.putUser("sam", `{"sojournRole":"support"}`)
	s.putUser("ann", `{"memberOf":["/it/ops"]}`)
	operator := m.operatorHeader()
	sam := []string{"iPlanetDirectoryPro", s.loginAs("", "sam", firstPassword).field(t, "tokenId")}
	ann := []string{"iPlanetDirectoryPro", s.loginAs("", "ann", firstPassword).field(t, "tokenId")}
	for _, step := range []struct {
		caller        []string
		request, body string
		status        int
		want          string
	}{
		{operator, "GET /groups/%2FIT%2Fops", "", 200, `"members":{"uniqueMember":["ann"]}`},
		{operator, "PUT /groups/staff", `{"uniquemember":["nobody"]}`, 400, "nobody"},
		{operator, "PUT /groups/staff", `{"privileges":{"RealmAdmin":true}}`, 400, "roles.administrators"},
		{operator, "PUT /groups/staff", `{"color":"unknown field"}`, 400, "only a name"},
		{operator, "PUT /groups/staff", `{"description":"a\nb"}`, 400, "one line"},
		{operator, "PUT /groups/staff", `{"username":"other"}`, 400, "rename"},
		{operator, "PUT /groups/%20staff", `{}`, 400, "space"},
		{operator, "POST /groups?_action=create", `{}`, 400, "empty"},
		{operator, "GET /groups/staff", "", 404, "staff"},
		{operator, "PUT /groups/staff", `{"members":{"uniqueMember":["SAM"]},"privileges":{"RealmAdmin":false}}`, 201, `["sam"]`},
		{operator, "PUT /groups/staff/members/nobody", "", 404, "no such user"},
		{operator, "PUT /groups/staff/members/ann", "", 200, ""},
		{sam, "GET /groups/staff/members?_queryFilter=true&_pageSize=1", "", 200, `"pagedResultsCookie":"YW5u"`},
		{sam, "GET /groups/staff/members?_queryFilter=true&_pageSize=1&_pagedResultsCookie=YW5u", "", 200, `"groupname":"staff"}],"resultCount":1,"pagedResultsCookie":null`},
		{sam, "GET /groups?_queryFilter=true&_pageSize=1", "", 200, `"pagedResultsCookie":"L2l0L29wcw"`},
		{sam, "GET /groups?_queryFilter=true&_pagedResultsCookie=L2l0L29wcw", "", 200, `"resultCount":1`},
		{sam, "GET /groups?_queryFilter=cn+sw+%22ST%22", "", 200, `"resultCount":1`},
		{sam, "PUT /groups/%2Fit%2Fops/members/sam", "", 403, ""},
		{sam, "PUT /groups/staff", `{"uniquemember":[]}`, 403, ""},
		{sam, "POST /users/sam/groups?_action=updateMemberships", `{"groups":["/it/ops"]}`, 403, ""},
		{sam, "PUT /users/ann", `{"isMemberOf":["admins"]}`, 403, ""},
		{sam, "PUT /users/sam", `{"sojournProviderGroups":["{}"]}`, 403, ""},
		{ann, "GET /users/ann/groups?_queryFilter=true", "", 200, `"resultCount":2`},
		{ann, "GET /users/sam/groups?_queryFilter=true", "", 403, ""},
		{ann, "GET /groups/staff", "", 403, ""},
		{operator, "POST /users/ann/groups?_action=updateMemberships", `{"groups":["missing"]}`, 404, "missing"},
		{operator, "POST /users/ann/groups?_action=updateMemberships", `{}`, 400, "missing"},
		{operator, "DELETE /groups/staff/members/ann", "", 200, ""},
		{append(m.operatorHeader(), "If-Match", "1"), "DELETE /groups/staff", "", 412, ""},
		{operator, "POST /groups/staff?_action=rename", `{"name":"/IT/ops"}`, 409, "already exists"},
		{operator, "PUT /realm-config/services/sojourn", `{"roles":{"readers":["staff"]}}`, 200, ""},
		{operator, "POST /groups/staff?_action=rename", `{"name":"team"}`, 200, `"_role":"reader"`},
		{operator, "GET /groups/team", "", 200, `["sam"]`},
		{operator, "GET /realm-config/services/sojourn", "", 200, `"readers":["team"]`},
		{operator, "DELETE /groups/team", "", 200, ""},
	} {
		method, path, _ := strings.Cut(step.request, " ")
		if a := s.do(method, alphaPath+path, step.body, step.caller...); a.status != step.status || !strings.Contains(a.text, step.want) {
			t.Errorf("%s %s: %d %s, want %d with %s", step.request, step.body, a.status, a.text, step.status, step.want)
		}
	}
	if _, page := m.request(t, http.MethodGet, "/operate?user=ann&realm=/alpha", nil, "Cookie", sam[0]+"="+sam[1]); !strings.Contains(page, "<bdi>/it/ops</bdi></a>") {
		t.Errorf("the operator page lacks ann's group: %s", page)
	}
	if err := m.stop(); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, e := range auditEvents(t, auditDir, "activity") {
		if e.Name == "AM-GROUP-CHANGE" {
			got = append(got, fmt.Sprintln(e.RunAs, e.Operation, e.ObjectID, e.Before, e.After))
		}
	}
	if want := []string{
		"operator CREATE group/staff map[] map[]\n",
		"operator MODIFY group/staff map[] map[member:sam]\n",
		"operator MODIFY group/staff map[] map[member:ann]\n",
		"operator MODIFY group/staff map[member:ann] map[]\n",
		"operator MODIFY group/staff map[name:staff] map[name:team]\n",
		"operator DELETE group/team map[] map[]\n",
	}; !slices.Equal(got, want) {
		t.Errorf("audit events:\n%s\nwant:\n%s", got, want)
	}
}

func TestGroupsOfAnLDAPRealmAreRefused(t *testing.T) {
	testenv.SkipUnlessSlow(t, "sends many requests to a whole member")
	t.Parallel()
	s := newTestServer(t, func(c *config.Config) {
		c.LDAP = []config.LDAP{directoryServer(t, 0)}
		c.LDAP[0].Realm = string(alphaRealm)
	})
	for _, request := range []string{"GET /groups?_queryFilter=true", "PUT /groups/staff", "PUT /groups/staff/members/ann", "POST /users/ann/groups?_action=updateMemberships"} {
		method, path, _ := strings.Cut(request, " ")
		body := "{}"
		if method == http.MethodPost {
			body = `{"groups":[]}`
		}
		if a := s.do(method, alphaPath+path, body, s.operatorHeader()...); a.status != http.StatusConflict || !strings.Contains(a.text, "change groups in the LDAP directory") {
			t.Errorf("%s: %d %s", request, a.status, a.text)
		}
	}
	s.requireOK(s.do(http.MethodGet, alphaPath+"/users/ann/groups?_queryFilter=true", "", s.operatorHeader()...))
	s.requireOK(s.do(http.MethodGet, alphaPath+"/users/ann/groups/usage", "", s.operatorHeader()...))
	if found := s.do(http.MethodGet, alphaPath+"/users?search=an&_fields=_account", "", s.operatorHeader()...); !strings.Contains(found.text, `"ldap":true`) {
		t.Errorf("a search of the LDAP directory: %d %s", found.status, found.text)
	}
}
