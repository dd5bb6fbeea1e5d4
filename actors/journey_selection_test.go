package actors

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/internal/record"
	"sojourn/actors/journey"
	"sojourn/cts/session"
	"sojourn/internal/realm"
)

const levelID = "00000000-0000-4000-8000-000000000007"

// publishStepUp stores a tree that asks for a password and then raises the level
// to 5.
func (m *testMember) publishStepUp(name string) {
	m.docs.Put(realm.KindNode, levelID, `{"_type":{"_id":"ModifyAuthLevelNode"},"authLevelIncrement":5}`)
	m.docs.Put(realm.KindTree, name, fmt.Sprintf(`{"entryNodeId":%q,"nodes":{
		%q:{"nodeType":"PageNode","connections":{"outcome":%q}},
		%q:{"nodeType":"DataStoreDecisionNode","connections":{"true":%q,"false":%q}},
		%q:{"nodeType":"ModifyAuthLevelNode","connections":{"outcome":%q}}}}`,
		pageID, pageID, checkID, checkID, levelID, failureNodeID, levelID, successNodeID))
	m.catalog.Invalidate(realm.KindTree, realm.Root)
}

// choiceAnswer answers a choice of trees.
func choiceAnswer(ref journey.Ref, i int) journey.ResumeRequest {
	return journey.ResumeRequest{Ref: ref, Answers: []callback.Answer{{Type: callback.Choice, Values: []any{float64(i)}}}}
}

// startWithGoal starts a login with the goal w, and expects a prompt.
func (m *testMember) startWithGoal(t *testing.T, w journey.Goal) journey.Reply {
	t.Helper()
	reply, err := m.Start(t.Context(), journey.StartRequest{Realm: realm.Root, Goal: &w, ForceAuth: true})
	if err != nil {
		t.Fatal(err)
	}
	if reply.Ask == nil {
		t.Fatalf("got no prompt, but the result %+v", reply.Done)
	}
	return reply
}

func choicesOf(t *testing.T, ask *journey.Ask) []string {
	t.Helper()
	for _, e := range ask.Callbacks[0].Output {
		if e.Name == "choices" {
			return e.Value.([]string)
		}
	}
	t.Fatalf("the callback is a %s, want a choice", ask.Callbacks[0].Type)
	return nil
}

// After the user chooses one of several trees, the login behaves as if it had started on that tree. Nothing is
// stored until the choice is submitted.
func TestChoice(t *testing.T) {
	m := newMember(t, time.Now)
	asked := m.startWithGoal(t, journey.Goal{Trees: []string{"Steps", "Login", "Nothing", "Login"}})
	if got := choicesOf(t, asked.Ask); !slices.Equal(got, []string{"Login", "Steps"}) {
		t.Fatalf("choices %q", got)
	}
	if len(asked.Ref.Trace) == 0 || m.Metrics().Waiting != 0 {
		t.Error("the choice of trees is stored on the server, want only a trace")
	}
	page, err := m.Resume(t.Context(), choiceAnswer(asked.Ref, 0))
	if err != nil || page.Ask == nil || page.Ask.Header != "User Name" {
		t.Fatalf("chose Login, got %+v, %v", page.Ask, err)
	}
	if again, err := m.Resume(t.Context(), choiceAnswer(asked.Ref, 0)); err != nil || again.Ask == nil || again.Ref.Step != page.Ref.Step {
		t.Errorf("the same choice again: %+v, %v", again, err)
	}
	if _, err := m.Resume(t.Context(), choiceAnswer(asked.Ref, 1)); !errors.Is(err, journey.ErrGone) {
		t.Errorf("another choice: %v", err)
	}
	done, err := m.answer(t, page.Ref, "demo", "secret")
	if err != nil || done.Done == nil || !done.Done.Success {
		t.Fatalf("the end: %+v, %v", done, err)
	}
	if trees := done.Done.Session.Trees; !slices.Equal(trees, []string{"Login"}) {
		t.Errorf("the session satisfies %q", trees)
	}
}

// An invalid choice is rejected, and the user can choose again.
func TestChoiceMalformed(t *testing.T) {
	m := newMember(t, time.Now)
	asked := m.startWithGoal(t, journey.Goal{Trees: []string{"Steps", "Login"}})
	var value *callback.ValueError
	if _, err := m.Resume(t.Context(), choiceAnswer(asked.Ref, 2)); !errors.As(err, &value) {
		t.Errorf("a choice out of range: got %v, want a ValueError", err)
	}
	if page, err := m.Resume(t.Context(), choiceAnswer(asked.Ref, 1)); err != nil || page.Ask == nil {
		t.Errorf("a valid choice afterward: %v", err)
	}
}

// Any member can process a choice, even if the trees have changed since it was shown.
func TestChoiceAtAnyMember(t *testing.T) {
	c := newCluster(t, 3)
	asked := c.members[0].startWithGoal(t, journey.Goal{Trees: []string{"Steps", "Login"}})
	c.members[0].publishLogin("Login", "Another header")
	for _, m := range c.members {
		m.catalog.Invalidate(realm.KindNode, realm.Root)
	}
	page, err := c.members[1].Resume(t.Context(), choiceAnswer(asked.Ref, 0))
	if err != nil || page.Ask == nil || page.Ask.Header != "User Name" {
		t.Fatalf("the choice: %+v, %v", page.Ask, err)
	}
	done, err := c.members[2].answer(t, page.Ref, "demo", "secret")
	if err != nil || done.Done == nil || !done.Done.Success {
		t.Fatalf("the end: %+v, %v", done, err)
	}
}

func TestGoalSelectsTree(t *testing.T) {
	m := newMember(t, time.Now)
	m.publishStepUp("StepUp")
	reaches := journey.Goal{Level: 5, ByLevel: true}
	if reply := m.startWithGoal(t, reaches); reply.Ask.Callbacks[0].Type != callback.Name {
		t.Errorf("the one tree that reaches the level is not run: %+v", reply.Ask)
	}
	if reply := m.startWithGoal(t, journey.Goal{Trees: []string{"Login", "StepUp"}, Level: 5, ByLevel: true}); reply.Ask.Callbacks[0].Type != callback.Name {
		t.Errorf("of two trees the one that reaches the level is not run: %+v", reply.Ask)
	}
	if reply := m.startWithGoal(t, journey.Goal{Trees: []string{"Login", "Steps"}, Level: 5, ByLevel: true}); reply.Ask.Callbacks[0].Type != callback.Choice {
		t.Errorf("no named tree reaches the level: got %+v, want a choice", reply.Ask)
	}
	m.publishStepUp("StepUp2")
	if got := choicesOf(t, m.startWithGoal(t, reaches).Ask); !slices.Equal(got, []string{"StepUp", "StepUp2"}) {
		t.Errorf("choices %q", got)
	}
	for name, w := range map[string]struct {
		wanted journey.Goal
		want   error
	}{
		"a level that no tree reaches": {journey.Goal{Level: 6, ByLevel: true}, journey.ErrLevel},
		"trees that are not there":     {journey.Goal{Trees: []string{"A", "B"}}, journey.ErrNoTree},
	} {
		if _, err := m.Start(t.Context(), journey.StartRequest{Realm: realm.Root, Goal: &w.wanted}); !errors.Is(err, w.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
	chosen := m.startWithGoal(t, reaches).Ref
	name, _ := record.DecodeTrace(chosen.Trace, m.replicas.InternMemberID)
	if _, err := m.Start(t.Context(), journey.StartRequest{Realm: realm.Root, Tree: name.Tree}); !errors.Is(err, journey.ErrNoTree) {
		t.Errorf("starting the internal name of a choice as a tree: got %v, want ErrNoTree", err)
	}
}

// A session that has the required level is accepted as it is. A session below that level is upgraded by a
// successful login, and is unchanged after a failed one.
func TestStepUp(t *testing.T) {
	m := newMember(t, time.Now)
	m.publishStepUp("StepUp")
	first, err := m.answer(t, m.start(t, "Login").Ref, "demo", "secret")
	if err != nil {
		t.Fatal(err)
	}
	old := first.Done.Session
	start := func(x *session.Session, force bool) journey.Reply {
		t.Helper()
		reply, err := m.Start(t.Context(), journey.StartRequest{
			Realm: realm.Root, Session: x, ForceAuth: force, Goal: &journey.Goal{Level: 5, ByLevel: true},
		})
		if err != nil {
			t.Fatal(err)
		}
		return reply
	}
	page := start(&old, false)
	if page.Ask == nil {
		t.Fatalf("level %d was enough", old.AuthLevel)
	}
	answer := func(password string) journey.Reply {
		t.Helper()
		m.sessions.replaced.Store(nil)
		r := resumeWith(start(&old, false).Ref, "demo", password)
		r.Session = &old
		reply, err := m.Resume(t.Context(), r)
		if err != nil {
			t.Fatal(err)
		}
		return reply
	}
	if failed := answer("wrong"); failed.Done.Success || m.sessions.replaced.Load() != nil {
		t.Errorf("a wrong password: got %+v, want a failure that does not replace the session", failed.Done)
	}
	raised := answer("secret")
	x := raised.Done.Session
	if !raised.Done.Success || x.AuthLevel != 5 || !slices.Equal(x.Trees, []string{"Login", "StepUp"}) {
		t.Fatalf("the step-up: got %+v, want a session of level 5 with both trees", raised.Done)
	}
	if replaced := m.sessions.replaced.Load(); replaced == nil || *replaced != old.ID {
		t.Error("the old session was not replaced")
	}
	if reply := start(&x, false); !reply.Existing {
		t.Error("a session of level 5 was asked for level 5 again")
	}
	if reply := start(&x, true); reply.Ask == nil {
		t.Error("ForceAuth did not run the tree")
	}
}
