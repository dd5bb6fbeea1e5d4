package actors

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/catalog/catalogtest"
	"sojourn/actors/internal/record"
	"sojourn/actors/journey"
	"sojourn/internal/realm"
)

func (c *testCluster) invalidate() {
	for _, m := range c.members {
		m.catalog.Invalidate(realm.KindTree, realm.Root)
	}
}

// A login continues with its original tree version, even on a member that started after that version was replaced.
func TestVersionsOutliveMembers(t *testing.T) {
	c := newCluster(t, 3)
	before := c.members[0].start(t, "Login")
	c.members[0].publishLogin("Login", "Changed")
	c.docs.Put(realm.KindNode, checkID, `{"_type":{"_id":"NoSuchNode"}}`)
	c.invalidate()
	if got := c.members[1].start(t, "Login").Ask.Header; got != "Changed" {
		t.Fatalf("a new journey shows %q", got)
	}
	fresh := c.add()
	c.setAllViews(c.ids()...)
	done, err := fresh.runStepLocally(t, before.Ref, "demo", "secret")
	if err != nil || done.Done == nil || !done.Done.Success {
		t.Fatalf("at a member that never saw the version: %+v, %v", done.Done, err)
	}
	if n := c.net.total(); n != 0 {
		t.Errorf("%d requests were forwarded, want 0", n)
	}
}

// Changes to a tree or its nodes do not affect logins in progress.
func TestTreeChangesDoNotAffectLoginsInProgress(t *testing.T) {
	tests := []struct {
		name   string
		change func(m *testMember)
	}{
		{"tree deleted", func(m *testMember) { m.docs.Remove(realm.KindTree, "Login") }},
		{"tree disabled", func(m *testMember) {
			m.docs.Put(realm.KindTree, "Login", `{"enabled":false,"entryNodeId":"`+successNodeID+`"}`)
		}},
		{"tree unreadable", func(m *testMember) { m.docs.Put(realm.KindTree, "Login", `[]`) }},
		{"node deleted", func(m *testMember) { m.docs.Remove(realm.KindNode, checkID) }},
		{"page deleted", func(m *testMember) { m.docs.Remove(realm.KindNode, pageID) }},
		{"child deleted", func(m *testMember) { m.docs.Remove(realm.KindNode, passID) }},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			c := newCluster(t, 1)
			before := c.members[0].start(t, "Login")
			tt.change(c.members[0])
			fresh := c.add()
			c.setAllViews(c.ids()...)
			if done, err := fresh.runStepLocally(t, before.Ref, "demo", "secret"); err != nil || done.Done == nil || !done.Done.Success {
				t.Errorf("got %+v, %v", done.Done, err)
			}
		})
	}
	t.Run("inner tree changed", func(t *testing.T) {
		c := newCluster(t, 1)
		const callID = "00000000-0000-4000-8000-000000000009"
		c.docs.Put(realm.KindNode, callID, `{"_type":{"_id":"InnerTreeEvaluatorNode"},"tree":"Login"}`)
		c.docs.Put(realm.KindTree, "Outer", fmt.Sprintf(`{"entryNodeId":%q,"nodes":{%q:{"nodeType":"InnerTreeEvaluatorNode","connections":{"true":%q,"false":%q}}}}`,
			callID, callID, successNodeID, failureNodeID))
		c.invalidate()
		before := c.members[0].start(t, "Outer")
		c.docs.Remove(realm.KindTree, "Login")
		fresh := c.add()
		c.setAllViews(c.ids()...)
		if done, err := fresh.runStepLocally(t, before.Ref, "demo", "secret"); err != nil || done.Done == nil || !done.Done.Success {
			t.Errorf("got %+v, %v", done.Done, err)
		}
	})
	t.Run("realm deleted", func(t *testing.T) { // deleting a realm ends its logins
		c := newCluster(t, 1)
		c.docs.Put(realm.KindRealm, "/gone", `{}`)
		for _, kind := range []realm.DocumentKind{realm.KindTree, realm.KindNode} {
			all, _ := c.docs.Documents(t.Context(), kind, realm.Root)
			for _, d := range all {
				c.docs.PutRaw(kind, "/gone", d.ID, string(d.Body))
			}
		}
		reply, err := c.members[0].Start(t.Context(), journey.StartRequest{Realm: "/gone", Tree: "Login"})
		if err != nil {
			t.Fatal(err)
		}
		c.docs.Remove(realm.KindRealm, "/gone")
		c.members[0].catalog.Invalidate(realm.KindRealm, realm.Root)
		if _, err := c.members[0].answer(t, reply.Ref, "demo", "secret"); !errors.Is(err, journey.ErrNoRealm) {
			t.Errorf("got %v", err)
		}
	})
}

// While versions are published and rolled back concurrently, each login uses one version from start to finish, on
// any member.
func TestPublishingUnderLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		publish := func(header string) {
			c.docs.Put(realm.KindNode, msgID, fmt.Sprintf(`{"_type":{"_id":"MessageNode"},"message":{"en":%q}}`, header))
			c.docs.Put(realm.KindNode, pageID, fmt.Sprintf(`{"_type":{"_id":"PageNode"},"pageHeader":{"en":%q},"nodes":[{"_id":%q,"nodeType":"UsernameCollectorNode"}]}`, header, userID))
			for i := range c.members { // the members learn of the change one at a time
				c.members[(i+len(header))%3].catalog.Invalidate(realm.KindNode, realm.Root)
			}
		}
		c.docs.Put(realm.KindTree, "Twice", fmt.Sprintf(`{"entryNodeId":%q,"nodes":{
			%q:{"nodeType":"PageNode","connections":{"outcome":%q}},
			%q:{"nodeType":"MessageNode","connections":{"true":%q,"false":%q}}}}`, pageID, pageID, msgID, msgID, successNodeID, failureNodeID))
		publish("a")

		var work sync.WaitGroup
		stop := make(chan struct{})
		for seed := range uint64(2) { // two concurrent publishers
			random := rand.New(rand.NewPCG(1, seed))
			work.Go(func() {
				for range 100 {
					publish(string(rune('a' + random.IntN(5))))
					time.Sleep(time.Duration(random.IntN(20)) * time.Millisecond)
				}
			})
		}
		var publishers sync.WaitGroup
		publishers.Go(func() { work.Wait(); close(stop) })
		var clients sync.WaitGroup
		for seed := range uint64(6) {
			random := rand.New(rand.NewPCG(2, seed))
			clients.Go(func() {
				for n := 0; ; n++ {
					select {
					case <-stop:
						return
					default:
					}
					if err := c.checkTreeVersion(t, random); err != nil {
						t.Errorf("journey %d: %v", n, err)
						return
					}
				}
			})
		}
		publishers.Wait()
		clients.Wait()
		if n := len(versionsOf(t, c.docs, "Twice")); n < 5 {
			t.Errorf("only %d versions were stored, want at least 5", n)
		}
		c.close()
		synctest.Wait()
	})
}

// checkTreeVersion runs a login of the tree Twice, and checks that its message belongs to the version that it started with.
// The page and the message may have different texts, because the two nodes are not written atomically.
func (c *testCluster) checkTreeVersion(t *testing.T, random *rand.Rand) error {
	at := func() *testMember { return c.members[random.IntN(len(c.members))] }
	first, err := at().Start(t.Context(), journey.StartRequest{Realm: realm.Root, Tree: "Twice"})
	if err != nil {
		return fmt.Errorf("start: %w", err)
	}
	version, err := record.DecodeTrace(first.Ref.Trace, nil)
	if err != nil {
		return err
	}
	time.Sleep(time.Duration(random.IntN(50)) * time.Millisecond)
	second, err := at().Resume(t.Context(), resumeWith(first.Ref, "demo"))
	if err != nil {
		return fmt.Errorf("first answer: %w", err)
	}
	kept, found := versionsOf(t, c.docs, "Twice")[version.Version.String()]
	if !found {
		return fmt.Errorf("version %s is not kept", version.Version)
	}
	message := ""
	for _, cb := range second.Ask.Callbacks {
		if cb.Type == callback.TextOutput {
			message = fmt.Sprint(cb.Output[0].Value)
		}
	}
	if node := string(kept[msgID]); message == "" || !strings.Contains(node, `"en":"`+message+`"`) {
		return fmt.Errorf("the message %q is not that of the version: %s", message, node)
	}
	time.Sleep(time.Duration(random.IntN(50)) * time.Millisecond)
	done, err := at().Resume(t.Context(), resumeWith(second.Ref, "yes"))
	if err != nil || done.Done == nil {
		return fmt.Errorf("second answer: %w", err)
	}
	return nil
}

// A version is written only once, however many logins and members use it.
func TestVersionsCostOneWrite(t *testing.T) {
	c := newCluster(t, 3)
	for range 20 {
		for _, m := range c.members {
			m.start(t, "Login")
		}
	}
	c.invalidate()
	c.members[2].start(t, "Login")
	if c.docs.Writes() != 1 {
		t.Errorf("%d writes", c.docs.Writes())
	}
}

// versionsOf returns the nodes of each stored version of a tree, keyed by version.
func versionsOf(t testing.TB, docs *catalogtest.Store, name string) map[string]map[string]json.RawMessage {
	t.Helper()
	found := map[string]map[string]json.RawMessage{}
	all, _ := docs.Documents(t.Context(), realm.KindVersion, realm.Root)
	for _, d := range all {
		var kept struct {
			Tree  string                     `json:"tree"`
			Nodes map[string]json.RawMessage `json:"nodes"`
		}
		if err := json.Unmarshal(d.Body, &kept); err != nil {
			t.Fatal(err)
		}
		if kept.Tree == name {
			found[d.ID] = kept.Nodes
		}
	}
	return found
}
