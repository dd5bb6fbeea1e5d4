package actors

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/journey"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// registering is a journey that makes an account.
func registering() testTree {
	return testTree{"Register", []testNode{
		{"reA", "ValidatedUsernameNode", `,"validateInput":true`, "outcome>reB"},
		{"reB", "AttributeCollectorNode", `,"attributesToCollect":["givenName","sn","mail"],"required":true`, "outcome>reC"},
		{"reC", "ValidatedPasswordNode", "", "outcome>reD"},
		{"reD", "CreateObjectNode", "", "CREATED>ok FAILURE>bad"},
	}}
}

// walked answers the steps of a journey, each with the values of its callbacks and at the next member.
func walked(t *testing.T, members []*testMember, reply journey.Reply, steps ...[]any) journey.Reply {
	t.Helper()
	for step, values := range steps {
		if reply.Ask == nil {
			t.Errorf("it ended before %v: %+v", values, reply.Done)
			return reply
		}
		var answers []callback.Answer
		for i, asked := range reply.Ask.Callbacks {
			answers = append(answers, callback.Answer{Type: asked.Type, Values: []any{values[i], false}[:len(asked.Input)]})
		}
		var err error
		if reply, err = members[step%len(members)].Resume(t.Context(), journey.ResumeRequest{Ref: reply.Ref, Answers: answers}); err != nil {
			t.Errorf("%v: %v", values, err)
			return journey.Reply{}
		}
	}
	return reply
}

// Of all who register one name at once, at all members, one gets it.
func TestOneNameForOne(t *testing.T) {
	users, _ := newUserstore(t)
	c := newClusterWith(t, 3, func(own *Config) { own.Effects.Users = users })
	c.members[0].publishTree(registering())
	const people = 1000
	begun := make([]journey.Reply, people) // all have found the name free
	for i := range begun {
		begun[i] = walked(t, c.members, c.members[i%3].start(t, "Register"), []any{"sam"}, []any{"Sam", "Carter", "sam@example.com"})
	}
	got := make(chan string, people)
	atOnce := make(chan struct{}, 50)
	var all sync.WaitGroup
	for i, reply := range begun {
		all.Go(func() {
			atOnce <- struct{}{}
			defer func() { <-atOnce }()
			password := fmt.Sprintf("the password of person %d", i)
			end := walked(t, c.members[i%3:], reply, []any{password})
			switch {
			case end.Done == nil:
				t.Error("a registration has no end")
			case end.Done.Success:
				got <- password
			}
		})
	}
	all.Wait()
	close(got)
	if len(got) != 1 {
		t.Fatalf("%d people have the name", len(got))
	}
	verdict, _, err := users.Authenticate(t.Context(), realm.Root, "sam", identity.Secret(<-got), identity.Guess{})
	if err != nil || verdict != identity.Match {
		t.Errorf("the password of who got it: %d, %v", verdict, err)
	}
}

// Somebody registers, is logged in by that, and sets another password in a journey that
// asks for the old one.
func TestRegistrationAndProfile(t *testing.T) {
	users, _ := newUserstore(t)
	m := newMember(t, time.Now)
	m.open(t, time.Now, func(c *Config) { c.Effects.Users, c.Effects.Editor.Hash = users, users.HashPassword })
	m.publishTree(registering())
	m.publishTree(testTree{"Profile", []testNode{
		{"prA", "UsernameCollectorNode", "", "outcome>prB"},
		{"prB", "PasswordCollectorNode", "", "outcome>prC"},
		{"prC", "DataStoreDecisionNode", "", "true>prD false>bad"},
		{"prD", "AttributeCollectorNode", `,"attributesToCollect":["mail"]`, "outcome>prE"},
		{"prE", "ValidatedPasswordNode", "", "outcome>prF"},
		{"prF", "PatchObjectNode", `,"identityAttribute":"mail"`, "PATCHED>ok FAILURE>bad"},
	}})
	walk := func(tree string, steps ...[]any) *journey.Done {
		t.Helper()
		reply := walked(t, []*testMember{m}, m.start(t, tree), steps...)
		if reply.Done == nil {
			t.Fatalf("%s still asks", tree)
		}
		return reply.Done
	}
	if done := walk("Register", []any{"sam"}, []any{"Sam", "Carter", "sam@example.com"}, []any{"first password"}); !done.Success {
		t.Fatalf("registered: %+v", done)
	}
	if done := walk("Profile", []any{"sam"}, []any{"first password"}, []any{"carter@example.com"}, []any{"second password"}); !done.Success {
		t.Fatalf("changed: %+v", done)
	}
	verdict, who, err := users.Authenticate(t.Context(), realm.Root, "sam", "second password", identity.Guess{})
	if err != nil || verdict != identity.Match || who.Attributes["mail"][0] != "carter@example.com" || who.Attributes["sn"][0] != "Carter" {
		t.Errorf("verdict %d, %+v, %v", verdict, who, err)
	}
}
