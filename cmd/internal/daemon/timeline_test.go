package daemon

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"sojourn/cts"
	"sojourn/http/logbook"
	"sojourn/internal/testenv"
)

// readTimeline returns a line for each event of a user in the realm at the given path, oldest first.
func (s *testServer) readTimeline(realmPath, name string) (lines []string) {
	s.t.Helper()
	a := s.requireOK(s.do(http.MethodGet, realmPath+"/realm-config/sojourn/timeline?user="+name, "", s.operatorHeader()...))
	var page struct{ Result []logbook.Event }
	if err := json.Unmarshal([]byte(a.text), &page); err != nil {
		s.t.Fatal(err)
	}
	for _, e := range slices.Backward(page.Result) {
		lines = append(lines, strings.Join(strings.Fields(fmt.Sprint(e.Kind, " ", e.Application, " ", e.Author, " ", e.Text)), " "))
	}
	return lines
}

func TestTimelineSaysWhatHasHappenedToAUser(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	s.configureProvider(`{` + skipConsentSetting + `}`)
	s.changeAs(http.MethodPatch, alphaPath+"/realm-config/agents/OAuth2Client/app", `{"sojournConfig":{"allowedGroups":["staff"]}}`)
	wantAccess := func(want string) {
		t.Helper()
		wantResponse(t, "access", s.do(http.MethodGet, alphaPath+"/users/kim/access?application=AP", "", s.operatorHeader()...), http.StatusOK, want)
	}
	s.requireOK(s.addUser("kim", firstPassword))
	cookie := "iPlanetDirectoryPro=" + s.loginAs("", "kim", firstPassword).field(t, "tokenId")
	for range 3 {
		wantResponse(t, "the application", s.getPath(authorizeURL(), "Cookie", cookie), http.StatusForbidden, "")
	}
	wantAccess(`"allowed":false,"reason":"the user is in none of the allowed groups: staff"`)
	s.changeAs(http.MethodPut, alphaPath+"/groups/staff", `{"uniquemember":["kim"]}`)
	wantAccess(`"allowed":true}`)
	for range 3 {
		wantResponse(t, "the application", s.getPath(authorizeURL(), "Cookie", cookie), http.StatusFound, "")
	}
	s.changeAs(http.MethodPatch, alphaPath+"/realm-config/agents/OAuth2Client/app", `{"sojournConfig":{"requireMfa":true}}`)
	wantAccess(`"allowed":true,"reason":"requires a second factor"`)
	s.set("sojourn", `{"signIn":{"passkey":"disabled","authenticatorApp":"disabled"}}`)
	wantAccess(`"allowed":false,"reason":"the realm has disabled the sign-in methods that the user needs"}],"more":false}`)
	s.set("sojourn", `{"signIn":{"password":"disabled"}}`)
	wantAccess(`"lacksMethod":true`)
	s.requireOK(s.putUser("kim", `{"inetUserStatus":"Inactive","sn":"Private"}`))
	wantAccess(`"allowed":false,"reason":"the account is disabled`)
	s.changeAs(http.MethodDelete, alphaPath+"/users/kim", "")

	want := []string{
		"change operator account created",
		"login signed in",
		"refusal app the user is in none of the allowed groups: staff",
		"change operator added to the group staff",
		"access app opened with single sign-on",
		"change operator disabled; profile changed: sn",
		"change operator account deleted",
	}
	if got := s.readTimeline(alphaPath, "KIM"); !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
	if got := s.readTimeline("", "kim"); len(got) > 0 {
		t.Errorf("a namesake in another realm has the events %q", got)
	}
}

func TestTimelineHasFailedLoginsByAddress(t *testing.T) {
	t.Parallel()
	s := newTestServer(t)
	s.addWithEmail("kim", "kim@example.com")
	s.loginAs("", "Kim@example.com", "wrong")
	if got := s.readTimeline(alphaPath, "kim"); len(got) != 2 || !strings.HasPrefix(got[1], "login ") {
		t.Errorf("got %q, want the account's creation and a login", got)
	}
}

func TestTimelineCoversAllMembers(t *testing.T) {
	testenv.SkipUnlessSlow(t, "starts three members on real sockets")
	t.Parallel()
	members := startThreeServers(t)
	members[0].changeAs(http.MethodPut, alphaPath+"/users/kim", `{}`)
	members[1].changeAs(http.MethodPut, alphaPath+"/users/kim", `{"sn":"Lee"}`)
	want := []string{"change operator account created", "change operator profile changed: sn"}
	if got := members[2].readTimeline(alphaPath, "kim"); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	eventually(t, "all members vote", func() bool {
		all, err := members[0].store.Cluster.Members(t.Context())
		return err == nil && !slices.ContainsFunc(all, func(m cts.Member) bool { return !m.Voter })
	})
	if err := members[1].stop(); err != nil {
		t.Fatal(err)
	}
	want[1] = "gap events may be missing, because these members did not respond: m2"
	if got := members[2].readTimeline(alphaPath, "kim"); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
