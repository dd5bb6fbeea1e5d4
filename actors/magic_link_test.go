package actors

import (
	"errors"
	"fmt"
	"html"
	"net/url"
	"regexp"
	"testing"

	"sojourn/actors/callback"
	"sojourn/actors/journey"
	"sojourn/internal/mail"
	"sojourn/internal/realm"
)

const suspendID = "00000000-0000-4000-8000-00000000000a"

// publishMagicLink stores a tree that asks for a username, emails a link to that user, and succeeds when the link
// is opened.
func (m *testMember) publishMagicLink(name string) {
	m.docs.Put(realm.KindNode, firstID, `{"_type":{"_id":"UsernameCollectorNode"}}`)
	m.docs.Put(realm.KindNode, suspendID, `{"_type":{"_id":"EmailSuspendNode"},"objectLookup":true,"emailTemplateName":"link","emailAttribute":"userName"}`)
	m.docs.Put(realm.KindEmailTemplate, "link", `{"subject":{"en":"Your link"},"message":{"en":"<a href=\"{{object.resumeURI}}\">in</a>"}}`)
	m.docs.Put(realm.KindTree, name, fmt.Sprintf(`{"entryNodeId":%q,"nodes":{
		%q:{"nodeType":"UsernameCollectorNode","connections":{"outcome":%q}},
		%q:{"nodeType":"EmailSuspendNode","connections":{"outcome":%q}}}}`, firstID, firstID, suspendID, suspendID, successNodeID))
	m.catalog.Invalidate(realm.KindTree, realm.Root)
}

// outbox is a Mailer that records its messages.
type outbox []mail.Message

func (o *outbox) Send(m mail.Message) error {
	*o = append(*o, m)
	return nil
}

// An emailed link logs its recipient in once, on any member. The reply is the same whether or not an email was
// sent.
func TestMagicLink(t *testing.T) {
	var sent outbox
	c := newClusterWith(t, 3, func(own *Config) {
		own.Effects.Mail, own.LoginPage = &sent, func() string { return "https://login.example/am/XUI/?x=1" }
	})
	c.members[0].publishMagicLink("Link")
	ask := func(user string) *journey.Ask {
		t.Helper()
		first := c.members[0].start(t, "Link")
		reply, err := c.members[1].Resume(t.Context(), journey.ResumeRequest{
			Ref: first.Ref, Answers: []callback.Answer{{Type: callback.Name, Values: []any{user}}},
		})
		if err != nil || reply.Ask == nil {
			t.Fatalf("%s: %+v, %v", user, reply.Done, err)
		}
		return reply.Ask
	}
	known, unknown := ask("ann@example.com"), ask("nobody")
	if a, b := fmt.Sprintf("%+v", known), fmt.Sprintf("%+v", unknown); a != b || known.Callbacks[0].Type != callback.SuspendedText {
		t.Errorf("the prompt is %s with an email and %s without, want the same suspension message", a, b)
	}
	if len(sent) != 1 || sent[0].To != "ann@example.com" {
		t.Fatalf("%d emails were sent, want one to ann@example.com", len(sent))
	}
	link := regexp.MustCompile(`href="([^"]+)"`).FindStringSubmatch(sent[0].Body)
	if link == nil {
		t.Fatal("the email has no link")
	}
	at, err := url.Parse(html.UnescapeString(link[1]))
	if err != nil {
		t.Fatal(err)
	}
	id := journey.SuspendedID(at.Query().Get("suspendedId"))
	open := func(at int) (journey.Reply, error) {
		return c.members[at].ResumeSuspended(t.Context(), journey.ResumeSuspendedRequest{Realm: realm.Root, ID: id})
	}
	if done, err := open(2); err != nil || done.Done == nil || !done.Done.Success || done.Done.Session.Principal.Username != "ann@example.com" {
		t.Fatalf("the link: %+v, %v", done, err)
	}
	if again, err := open(0); !errors.Is(err, journey.ErrCannotResume) {
		t.Errorf("reusing the link: got %+v, %v; want ErrCannotResume", again, err)
	}
}
