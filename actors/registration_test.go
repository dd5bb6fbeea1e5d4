package actors

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/journey"
	"sojourn/internal/realm"
	"sojourn/internal/testenv"
	"sojourn/internal/users/identity"
)

// registering returns a tree that creates an account.
func registering() testTree {
	return testTree{"Register", []testNode{
		{"reA", "ValidatedUsernameNode", `,"validateInput":true`, "outcome>reB"},
		{"reB", "AttributeCollectorNode", `,"attributesToCollect":["givenName","sn","mail"],"required":true`, "outcome>reC"},
		{"reC", "ValidatedPasswordNode", "", "outcome>reD"},
		{"reD", "CreateObjectNode", "", "CREATED>ok FAILURE>bad"},
	}}
}

// walked submits the given callback values for each step of a login, to each member in turn.
func walked(t *testing.T, members []*testMember, reply journey.Reply, steps ...[]any) journey.Reply {
	t.Helper()
	for step, values := range steps {
		if reply.Ask == nil {
			t.Errorf("the login ended before the answers %v: %+v", values, reply.Done)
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

// Of concurrent registrations of the same username on all members, exactly one succeeds.
func TestConcurrentRegistrationsOfOneUsername(t *testing.T) {
	testenv.SkipUnlessSlow(t, "runs many logins or clusters")
	users, _ := newUserstore(t)
	c := newClusterWith(t, 3, func(own *Config) { own.Effects.Users = users })
	c.members[0].publishTree(registering())
	const people = 1000
	begun := make([]journey.Reply, people) // each login has seen that the username is available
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
				t.Error("a registration did not finish")
			case end.Done.Success:
				got <- password
			}
		})
	}
	all.Wait()
	close(got)
	if len(got) != 1 {
		t.Fatalf("%d registrations succeeded, want 1", len(got))
	}
	verdict, _, err := users.Authenticate(t.Context(), realm.Root, "sam", identity.Secret(<-got), identity.Guess{})
	if err != nil || verdict != identity.Match {
		t.Errorf("checking the winner's password: got the verdict %d, %v; want a match", verdict, err)
	}
}

// A user registers, which also logs them in. They then change their password in a tree that asks for the old one.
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
			t.Fatalf("%s still prompts for input, want a finished login", tree)
		}
		return reply.Done
	}
	if done := walk("Register", []any{"sam"}, []any{"Sam", "Carter", "sam@example.com"}, []any{"first password"}); !done.Success {
		t.Fatalf("the registration failed: %+v", done)
	}
	if done := walk("Profile", []any{"sam"}, []any{"first password"}, []any{"carter@example.com"}, []any{"second password"}); !done.Success {
		t.Fatalf("the profile change failed: %+v", done)
	}
	verdict, who, err := users.Authenticate(t.Context(), realm.Root, "sam", "second password", identity.Guess{})
	if err != nil || verdict != identity.Match || who.Attributes["mail"][0] != "carter@example.com" || who.Attributes["sn"][0] != "Carter" {
		t.Errorf("verdict %d, %+v, %v", verdict, who, err)
	}
}
