package e2e

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"testing"

	"sojourn/http/client"
	"sojourn/http/wire"
	"sojourn/internal/testenv"
)

// Nodes of the journey Mailed, which asks for a username, emails a link, and then asks for the password.
const (
	mailedName  = "e2e00000-0000-4000-8000-000000000021"
	mailedMail  = "e2e00000-0000-4000-8000-000000000022"
	mailedPass  = "e2e00000-0000-4000-8000-000000000023"
	mailedCheck = "e2e00000-0000-4000-8000-000000000024"
)

func publishMailed(t *testing.T, c *client.Client) {
	t.Helper()
	_, err := c.PutEmailTemplate(t.Context(), "/", "resume", []byte(`{"enabled":true,"from":"a@example.com","mimeType":"text/plain",
		"subject":{"en":"Go on"},"message":{"en":"{{object.resumeURI}}"},"defaultLocale":"en"}`))
	must(t, err)
	for id, node := range map[string][2]string{
		mailedName:  {"UsernameCollectorNode", "{}"},
		mailedPass:  {"PasswordCollectorNode", "{}"},
		mailedCheck: {"DataStoreDecisionNode", "{}"},
		mailedMail: {
			"EmailSuspendNode",
			`{"emailTemplateName":"resume","emailAttribute":"mail","objectLookup":true,"identityAttribute":"userName","emailSuspendMessage":{"en":"Look"}}`,
		},
	} {
		_, err := c.PutNode(t.Context(), "/", node[0], id, []byte(node[1]))
		must(t, err)
	}
	_, err = c.PutTree(t.Context(), "/", "Mailed", fmt.Appendf(nil, `{"entryNodeId":%q,"nodes":{
		%q:{"nodeType":"UsernameCollectorNode","displayName":"","connections":{"outcome":%q}},
		%q:{"nodeType":"EmailSuspendNode","displayName":"","connections":{"outcome":%q}},
		%q:{"nodeType":"PasswordCollectorNode","displayName":"","connections":{"outcome":%q}},
		%q:{"nodeType":"DataStoreDecisionNode","displayName":"","connections":{"true":%q,"false":%q}}}}`,
		mailedName, mailedName, mailedMail, mailedMail, mailedPass, mailedPass, mailedCheck, mailedCheck, treeSuccess, treeFailure))
	must(t, err)
}

// suspendedID waits for the next email, and returns the suspendedId of its link.
func (s *fakeSMTPServer) suspendedID(t *testing.T) string {
	t.Helper()
	mail := s.nextEmail(t)
	at, err := url.Parse(regexp.MustCompile(`https?://\S+`).FindString(mail))
	must(t, err)
	if id := at.Query().Get("suspendedId"); len(id) == 27 {
		return id
	}
	t.Fatalf("the email has no link with a valid suspendedId: %s", mail)
	return ""
}

// begunInStores holds the logins that TestLoginsResumeAfterAllMembersAreKilled starts in one journey store.
type begunInStores struct {
	setting string
	id      string     // the ID of a suspended login
	waiting *wire.Step // a login in progress; nil for the in-memory store
}

// TestLoginsResumeAfterAllMembersAreKilled kills all members with SIGKILL and restarts them. With every journey store, a suspended login must
// resume at any member, exactly once. Logins in progress in the CTS or in a JWT must also continue.
func TestLoginsResumeAfterAllMembersAreKilled(t *testing.T) {
	testenv.SkipUnlessLong(t, "starts three members")
	post := startFakeSMTPServer(t)
	p := newMemberEnv(t)
	members := []*member{p.start(t, append([]string{"--cluster", "127.0.0.1:0"}, post.flags()...)...)}
	members = append(members, joinNewMember(t, members[0], "another1"), joinNewMember(t, members[0], "another2"))
	c := members[0].client(t)
	eventually(t, readyLimit, "all members vote", func() bool {
		all, err := c.Members(t.Context())
		return err == nil && len(all) == 3 && all[0].Voter && all[1].Voter && all[2].Voter
	})
	publishMailed(t, c)
	members[0].importJourneys(t, "steps.json")
	var all []begunInStores
	for _, setting := range []string{"In-Memory", "CTS", "JWT"} {
		must(t, c.PutSettings(t.Context(), "/", "authentication", fmt.Appendf(nil, `{"trees":{"authenticationSessionsStateManagement":%q}}`, setting)))
		if step := startWithUsername(t, c, "Mailed", p.seed.User); step.Callbacks[0].Type != "SuspendedTextOutputCallback" {
			t.Fatalf("not suspended: %+v", step.Callbacks)
		}
		b := begunInStores{setting: setting, id: post.suspendedID(t)}
		if setting != "In-Memory" {
			b.waiting = startWithUsername(t, c, "Steps", p.seed.User)
		}
		all = append(all, b)
	}

	for _, m := range members {
		m.kill(t)
	}
	var starts sync.WaitGroup
	for i, m := range members {
		starts.Go(func() { members[i] = m.restartWith(t, "", []*member{members[(i+1)%3], members[(i+2)%3]}) })
	}
	starts.Wait()
	lb := newRoundRobin(t, members)
	for _, b := range all {
		t.Run(b.setting, func(t *testing.T) {
			reply, err := lb.resume(t, b.id)
			must(t, err)
			if reply.Step == nil || reply.Step.Callbacks[0].Type != "PasswordCallback" {
				t.Fatalf("resuming the login returned %+v, want a PasswordCallback", reply)
			}
			for range members {
				var said *client.Error
				if _, err := lb.resume(t, b.id); !errors.As(err, &said) || said.Status != http.StatusUnauthorized ||
					!strings.Contains(said.Message, "SuspendedAuthSessionException") {
					t.Errorf("reusing the link: got %v, want 401 with SuspendedAuthSessionException", err)
				}
			}
			done, err := lb.next(t.Context(), *reply.Step, p.seed.Password)
			if err != nil || done.Success == nil {
				t.Errorf("submitting the password: %+v, %v; want success", done, err)
			}
			if b.waiting != nil {
				if next, err := lb.next(t.Context(), *b.waiting, p.seed.Password); err != nil || next.Step == nil && next.Success == nil {
					t.Errorf("continuing a login in progress failed: %+v, %v", next, err)
				}
			}
		})
	}
}

// startWithUsername starts a journey, submits the username in its first step, and returns the next step.
func startWithUsername(t *testing.T, c *client.Client, tree, user string) *wire.Step {
	t.Helper()
	reply, err := c.Start(t.Context(), client.Journey{Tree: tree})
	must(t, err)
	reply.Step.Callbacks[0].Input[0].Value = user
	reply, err = c.Next(t.Context(), "/", *reply.Step)
	must(t, err)
	if reply.Step == nil {
		t.Fatalf("%s ended: %+v", tree, reply)
	}
	return reply.Step
}

// resume follows the link of a suspended journey.
func (r *roundRobin) resume(t *testing.T, id string) (reply wire.Reply, err error) {
	t.Helper()
	err = r.tryMembers(t.Context(), func(ctx context.Context, c *client.Client) error {
		reply, err = c.Start(ctx, client.Journey{Query: url.Values{"suspendedId": {id}}})
		return err
	})
	return reply, err
}
