package actors

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/internal/record"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
)

// script describes a login: its tree and the client's requests.
type script struct {
	tree    string
	request journey.StartRequest
	turns   []scriptedRequest
}

// scriptedRequest is one request, which answers the latest step or an earlier one.
type scriptedRequest struct {
	answers   []callback.Answer
	request   node.Request
	session   *session.Session
	stepsBack int           // how many steps before the latest one the request answers
	wait      time.Duration // delay before the request
}

func newAnswer(t callback.Type, values ...any) callback.Answer {
	return callback.Answer{Type: t, Values: values}
}

func textRequest(t callback.Type, value string) scriptedRequest {
	return scriptedRequest{answers: []callback.Answer{newAnswer(t, value)}}
}

func scripts() map[string]script {
	tooLate := 6 * time.Minute // a login may take five
	if testenv.Slow() {
		tooLate = time.Hour
	}
	name, password := textRequest(callback.Name, "demo"), textRequest(callback.Password, "secret")
	wrong := textRequest(callback.Password, "guess")
	press := scriptedRequest{answers: []callback.Answer{newAnswer(callback.TextOutput), newAnswer(callback.Confirmation, 0.0)}}
	pick := func(i any) scriptedRequest {
		return scriptedRequest{answers: []callback.Answer{newAnswer(callback.Choice, i)}}
	}
	page := scriptedRequest{answers: []callback.Answer{newAnswer(callback.Name, "demo"), newAnswer(callback.Password, "secret")}}
	french := node.Request{Locales: []string{"fr"}, ClientIP: "192.0.2.1", Parameters: map[string][]string{"goto": {"/there"}}}
	upgrade := &session.Session{
		ID: session.ID{1}, Principal: session.Principal{Realm: "/", Username: "demo", UniversalID: "id=demo,ou=user,ou=am-config"},
		Trees: []string{"Other"}, AuthLevel: 3, Properties: map[string]string{"am.x": "from the session"},
	}
	stranger := *upgrade
	stranger.Principal.UniversalID = "id=else,ou=user,ou=am-config"
	again, old := func(n scriptedRequest, back int) scriptedRequest { n.stepsBack = back; return n }, 1
	return map[string]script{
		"page":         {tree: "Login", turns: []scriptedRequest{page}},
		"page retried": {tree: "Login", turns: []scriptedRequest{page, again(page, 1), again(page, 1)}},
		"steps":        {tree: "Steps", turns: []scriptedRequest{name, password, press}},
		"each retried": {tree: "Steps", turns: []scriptedRequest{name, again(name, old), password, again(password, old), press, again(press, old)}},
		"going back":   {tree: "Steps", turns: []scriptedRequest{name, password, again(textRequest(callback.Name, "other"), 2), again(wrong, 1), press}},
		"malformed":    {tree: "Steps", turns: []scriptedRequest{password, {}, name, name, password, pick(7.0), press}},
		"choice":       {tree: "Choose", turns: []scriptedRequest{pick(0.0), name, password}},
		"no choice":    {tree: "Choose", turns: []scriptedRequest{pick(3.0), pick("x"), pick("2")}},
		"retry":        {tree: "Choose", turns: []scriptedRequest{pick(0.0), name, wrong, name, password}},
		"retry limit":  {tree: "Choose", turns: []scriptedRequest{pick(0.0), name, wrong, name, wrong, name, wrong, password}},
		"code":         {tree: "Choose", turns: []scriptedRequest{pick(1.0), textRequest(callback.Password, "000000"), name, password}},
		"never":        {tree: "Choose", turns: []scriptedRequest{pick(2.0), pick(2.0), pick(0.0)}},
		"headers and clock": {tree: "Wait", turns: []scriptedRequest{
			{answers: []callback.Answer{newAnswer(callback.PollingWait)}},
			{answers: []callback.Answer{newAnswer(callback.PollingWait)}, wait: 6 * time.Second},
			{answers: []callback.Answer{newAnswer(callback.Name, "x")}, request: node.Request{
				Headers: map[string][]string{"X-Openam-Username": {"demo"}, "X-Openam-Password": {"secret"}},
			}},
		}},
		"session, language and goto": {tree: "Carry", turns: []scriptedRequest{
			{answers: press.answers, request: node.Request{Session: upgrade.Properties}, session: upgrade},
			{answers: []callback.Answer{newAnswer(callback.TextOutput), newAnswer(callback.TextOutput), newAnswer(callback.TextOutput)}},
			{answers: name.answers, request: french, session: upgrade},
		}},
		"another user's session": {tree: "Login", turns: []scriptedRequest{{answers: page.answers, session: &stranger}, page}},
		"kept from its start": {tree: "Login", request: journey.StartRequest{Request: node.Request{
			Locales: []string{"de"}, Parameters: map[string][]string{"x": {strings.Repeat("long", record.MaxTraceBytes)}},
		}}, turns: []scriptedRequest{page}},
		"no session": {tree: "Login", request: journey.StartRequest{NoSession: true}, turns: []scriptedRequest{page}},
		"too late":   {tree: "Steps", turns: []scriptedRequest{name, {answers: password.answers, wait: tooLate}}},
	}
}

// play runs a script and returns a transcript of the replies, without random values. The function at chooses the
// member for each request.
func play(t *testing.T, s script, at func(turn int) *testMember) string {
	t.Helper()
	var out strings.Builder
	request := s.request
	request.Realm, request.Tree = realm.Root, s.tree
	reply, err := at(0).Start(t.Context(), request)
	refs := []journey.Ref{reply.Ref}
	write(&out, reply, err)
	for i, n := range s.turns {
		time.Sleep(n.wait)
		reply, err := at(i+1).Resume(t.Context(), journey.ResumeRequest{
			Ref: refs[max(0, len(refs)-1-n.stepsBack)], Answers: n.answers, Request: n.request, Session: n.session,
		})
		write(&out, reply, err)
		if err == nil && (reply.Ask == nil || reply.Ref.Step > refs[len(refs)-1].Step) {
			refs = append(refs, reply.Ref)
			if reply.Ask == nil {
				refs[len(refs)-1] = refs[len(refs)-2]
			}
		}
	}
	return out.String()
}

func write(out *strings.Builder, reply journey.Reply, err error) {
	if err != nil {
		fmt.Fprintf(out, "error %v\n", err)
		return
	}
	if done := reply.Done; done != nil {
		fmt.Fprintf(out, "done %v url=%q message=%q because=%q lockout=%v user=%v level=%d trees=%v token=%v existing=%v err=%v details=%v\n",
			done.Success, done.URL, done.Message, done.Because, done.Lockout, done.Session.Principal, done.Session.AuthLevel, done.Session.Trees,
			reply.Token != "", reply.Existing, done.Err, done.Details)
		for _, name := range slices.Sorted(maps.Keys(done.Session.Properties)) {
			switch value := done.Session.Properties[name]; name {
			case session.PropertyContextID:
			case session.PropertyMethods: // each run has its own times, so compare the methods' ages
				for entry := range strings.FieldsSeq(value) {
					method, at, _ := strings.Cut(entry, "=")
					seconds, err := strconv.ParseInt(at, 10, 64)
					fmt.Fprintf(out, "  %s %s age=%ds %v\n", name, method, done.Session.Created.Unix()-seconds, err)
				}
			default:
				fmt.Fprintf(out, "  %s=%s\n", name, value)
			}
		}
		return
	}
	asked, err := json.Marshal(reply.Ask)
	fmt.Fprintf(out, "ask %d %s %s %s %v\n", reply.Ref.Step, reply.Realm, reply.Ref.Expires.Sub(reply.Ref.Started), asked, err)
}

// TestAnyMember (P1): a login gets the same replies whether its requests go to different members or to one.
func TestAnyMember(t *testing.T) { forEachStore(t, testAnyMember) }

func testAnyMember(t *testing.T, in storeCase) {
	t.Helper()
	for name, s := range scripts() {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				one, three := newCluster(t, 1), in.newCluster(t, 3)
				defer one.close()
				defer three.close()
				want := play(t, s, func(int) *testMember { return one.members[0] })
				if !strings.Contains(want, "done") && !strings.Contains(want, "error") {
					t.Fatalf("the script ends with neither a result nor an error:\n%s", want)
				}
				for _, next := range []func(turn int) int{
					func(i int) int { return i },
					func(i int) int { return 2 * i },
					func(i int) int { return min(i, 1) }, // all requests after the first go to a second member
				} {
					for offset := range three.members {
						got := play(t, s, func(i int) *testMember { return three.members[(offset+next(i))%3] })
						if got != want {
							t.Errorf("three members replied\n%s\nbut a single member replied\n%s", got, want)
						}
					}
				}
				if in != ctsLoginStore() && three.net.total() < 3 {
					t.Errorf("%d requests were forwarded, want at least 3", three.net.total())
				}
			})
		})
	}
}
