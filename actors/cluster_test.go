package actors

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"sojourn/actors/catalog/catalogtest"
	"sojourn/actors/internal/record"
	"sojourn/actors/internal/register"
	"sojourn/actors/journey"
	"sojourn/cluster/placement"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// testCluster is a cluster of members in one process. They share their stores, which simulates replication.
type testCluster struct {
	t       testing.TB
	now     func() time.Time
	net     *testNet
	members []*testMember
	views   []*atomic.Pointer[placement.View]

	docs       *catalogtest.Store
	users      *testUsers
	sessions   *memorySessions
	tokens     *memoryTokens
	quorum     atomic.Pointer[unavailable.Error] // the result of CheckQuorum; nil means that there is a quorum
	version    atomic.Uint64
	editConfig func(*Config)           // adjusts each member's configuration; may be nil
	editMember func(*placement.Member) // adds to each member of a new view; may be nil

	mu sync.Mutex // guards members and their dead fields while a test's clients run
}

func newCluster(t testing.TB, n int) *testCluster {
	t.Helper()
	return newClusterWith(t, n, nil)
}

func newClusterWith(t testing.TB, n int, change func(*Config)) *testCluster {
	t.Helper()
	c := &testCluster{
		t: t, now: time.Now, net: newTestNet(), editConfig: change,
		docs:     &catalogtest.Store{},
		users:    &testUsers{password: "secret"},
		sessions: &memorySessions{byJourney: map[[16]byte]session.Session{}},
		tokens:   newTokens(time.Now),
	}
	for range n {
		c.add()
	}
	c.members[0].publishLogin("Login", "User Name")
	c.members[0].publishSteps("Steps")
	for _, tree := range testTrees() {
		c.members[0].publishTree(tree)
	}
	c.setAllViews(c.ids()...)
	return c
}

// add starts a member that is not yet in any view, not even its own.
func (c *testCluster) add() *testMember {
	id := placement.MemberID(fmt.Sprintf("member-%d", len(c.members)))
	view := &atomic.Pointer[placement.View]{}
	view.Store(&placement.View{})
	m := &testMember{docs: c.docs, users: c.users, sessions: c.sessions, tokens: c.tokens}
	m.open(c.t, c.now, func(own *Config) {
		own.Self, own.View = id, func() placement.View { return *view.Load() }
		own.Transport = testPeers{c.net, id}
		own.CheckQuorum = func(context.Context) error {
			if err := c.quorum.Load(); err != nil {
				return err
			}
			return nil
		}
		if c.editConfig != nil {
			c.editConfig(own)
		}
	})
	c.mu.Lock()
	c.members, c.views = append(c.members, m), append(c.views, view)
	c.mu.Unlock()
	c.net.join(id, m.Journeys)
	return m
}

func (c *testCluster) ids() []placement.MemberID {
	ids := make([]placement.MemberID, len(c.members))
	for i, m := range c.members {
		ids[i] = m.config.Self
	}
	return ids
}

// kill crashes a member without changing the views of the others.
func (c *testCluster) kill(id placement.MemberID) {
	c.mu.Lock()
	for _, m := range c.members {
		if m.config.Self == id {
			m.dead = true
		}
	}
	c.mu.Unlock()
	c.net.crash(id)
}

// alive returns the members that were not killed.
func (c *testCluster) alive() []*testMember {
	c.mu.Lock()
	defer c.mu.Unlock()
	var alive []*testMember
	for _, m := range c.members {
		if !m.dead {
			alive = append(alive, m)
		}
	}
	return alive
}

// setAllViews gives every member the same view. The suffix "-" on an ID marks a draining member, and "+" a starting
// member.
func (c *testCluster) setAllViews(ids ...placement.MemberID) {
	for i := range c.members {
		c.setView(i, ids...)
	}
}

// setView gives one member a view.
func (c *testCluster) setView(i int, ids ...placement.MemberID) {
	list := make([]placement.Member, len(ids))
	for k, id := range ids {
		name, draining := strings.CutSuffix(string(id), "-")
		name, starting := strings.CutSuffix(name, "+")
		list[k] = placement.Member{
			ID: placement.MemberID(name), Draining: draining, Starting: starting, Protocol: placement.Protocol,
		}
		if c.editMember != nil {
			c.editMember(&list[k])
		}
	}
	view := placement.NewView(c.version.Add(1), list...)
	c.views[i].Store(&view)
}

// ownerIndex returns the index of the member that owns a login, according to the first member's view.
func (c *testCluster) ownerIndex(id journey.ID) int {
	owner, _ := c.views[0].Load().Owner(id)
	for i, m := range c.members {
		if m.config.Self == owner.ID {
			return i
		}
	}
	c.t.Fatalf("nobody owns %v", id)
	return 0
}

func (c *testCluster) close() {
	for _, m := range c.members {
		m.Close()
	}
	c.net.work.Wait()
}

// sendAccept sends the member an accept request for r. If the member itself is the record's leader, it first promises
// the record's epoch.
func (m *testMember) sendAccept(t testing.TB, id journey.ID, r *register.Record) record.AcceptResult {
	t.Helper()
	if r.Epoch.Member == m.config.Self {
		if said, err := m.replicas.HandlePrepare(&record.PrepareRequest{ID: id, Epoch: r.Epoch, Expires: r.Expires}); err != nil || !said.OK {
			t.Fatalf("%+v, %v", said, err)
		}
	}
	body, err := record.Encode(&record.AcceptRequest{Entries: []record.AcceptEntry{{ID: id, Record: r.Encode()}}})
	if err != nil {
		t.Fatal(err)
	}
	raw, _ := m.Serve(t.Context(), "another", body)
	a, err := record.DecodeResponse(raw)
	if err != nil || len(a.Accepted) != 1 {
		t.Fatalf("%+v, %v", a, err)
	}
	return a.Accepted[0]
}

// testNet delivers calls between members, and injects faults.
type testNet struct {
	unresponsive register.ReplicaSet // the members that Silent reports; guarded by mu
	mu           sync.Mutex
	members      map[placement.MemberID]*Journeys
	faults       func(from, to placement.MemberID) fault
	calls        map[placement.MemberID]int // the number of forwarded requests, by caller
	work         sync.WaitGroup
}

// fault describes what happens to one call.
type fault struct {
	kind  faultKind
	delay time.Duration // before the request arrives
}

type faultKind int

const (
	faultNone         faultKind = iota
	faultRefuse                 // certainly not delivered
	faultLoseRequest            // not delivered, and the caller cannot know
	faultLoseResponse           // delivered and processed, but the response is lost
	faultDuplicate              // delivered twice concurrently
	faultHang                   // not delivered, and the call hangs until the connection's pings time out
)

// linkPings is how long a connection takes to detect an unresponsive peer.
const linkPings = 1500 * time.Millisecond

var errDown, errBroken = errors.New("connection refused"), errors.New("connection reset")

func newTestNet() *testNet {
	return &testNet{members: map[placement.MemberID]*Journeys{}, calls: map[placement.MemberID]int{}}
}

func (n *testNet) join(id placement.MemberID, j *Journeys) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.members[id] = j
}

// crash disconnects a member and closes it.
func (n *testNet) crash(id placement.MemberID) {
	n.mu.Lock()
	j := n.members[id]
	delete(n.members, id)
	n.mu.Unlock()
	j.Close()
}

// inject sets the function that chooses each call's fault; nil heals the network.
func (n *testNet) inject(faults func(from, to placement.MemberID) fault) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.faults = faults
}

// setUnresponsive sets the members that the transport reports as unresponsive.
func (n *testNet) setUnresponsive(all ...placement.MemberID) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.unresponsive = all
}

// injectForMember injects a fault into the next count calls to one member, or into all of them if count is negative.
func (n *testNet) injectForMember(to placement.MemberID, kind faultKind, count int) {
	n.inject(func(_, callee placement.MemberID) fault {
		if callee != to || count == 0 {
			return fault{}
		}
		count--
		return fault{kind: kind}
	})
}

func (n *testNet) total() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	sum := 0
	for _, calls := range n.calls {
		sum += calls
	}
	return sum
}

// injectRandomFaults injects seeded faults: each call is delayed by up to delay, and with probability p gets one of kinds.
func (n *testNet) injectRandomFaults(seed uint64, p float64, delay time.Duration, kinds ...faultKind) {
	random := rand.New(rand.NewPCG(seed, 1))
	n.inject(func(_, _ placement.MemberID) fault {
		f := fault{delay: time.Duration(random.Int64N(int64(delay)))}
		if random.Float64() < p {
			f.kind = kinds[random.IntN(len(kinds))]
		}
		return f
	})
}

// testPeers is one member's transport over a testNet.
type testPeers struct {
	net  *testNet
	from placement.MemberID
}

func (p testPeers) IsUndelivered(err error) bool { return errors.Is(err, errDown) }

func (testPeers) Allowance(placement.Member) time.Duration { return 0 }

func (p testPeers) Silent(m placement.Member) bool {
	p.net.mu.Lock()
	defer p.net.mu.Unlock()
	return p.net.unresponsive.Has(m.ID)
}

func (p testPeers) Send(until time.Time, m placement.Member, body []byte, then func([]byte, error)) {
	p.net.work.Go(func() {
		ctx, cancel := context.WithDeadline(context.Background(), until)
		defer cancel()
		then(p.Call(ctx, m, body))
	})
}

func (p testPeers) Call(ctx context.Context, m placement.Member, body []byte) ([]byte, error) {
	p.net.mu.Lock()
	if kind := body[1]; kind == 1 || kind == 5 || kind == 13 {
		p.net.calls[p.from]++
	}
	to, up := p.net.members[m.ID]
	var f fault
	if p.net.faults != nil {
		f = p.net.faults(p.from, m.ID)
	}
	p.net.mu.Unlock()
	if !up || f.kind == faultRefuse {
		return nil, errDown
	}
	if f.kind == faultHang {
		select {
		case <-time.After(linkPings):
			return nil, errBroken
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
	if f.delay > 0 {
		time.Sleep(f.delay) // virtual time in a synctest bubble
	}
	if f.kind == faultLoseRequest {
		return nil, errBroken
	}
	answers := make(chan []byte, 2)
	for range 1 + oneIf(f.kind == faultDuplicate) {
		p.net.work.Go(func() {
			// The receiver gets the caller's deadline, but not its cancellation.
			own := context.Background()
			if deadline, ok := ctx.Deadline(); ok {
				var cancel context.CancelFunc
				own, cancel = context.WithDeadline(own, deadline)
				defer cancel()
			}
			asked := append([]byte(nil), body...)
			answer, done := to.TryServeInline(string(p.from), asked)
			if !done {
				var err error
				if answer, err = to.Serve(own, string(p.from), asked); err != nil {
					panic(err)
				}
			}
			answers <- answer
		})
	}
	select {
	case answer := <-answers:
		if f.kind == faultLoseResponse {
			return nil, errBroken
		}
		return answer, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// testTree is a compact tree definition: each node has a key, a type, attributes and connections.
type testTree struct {
	name  string
	nodes []testNode
}

type testNode struct {
	key, typ, attributes string
	to                   string // "outcome>key ..."
}

func testNodeID(key string) string {
	switch key {
	case "ok":
		return successNodeID
	case "bad":
		return failureNodeID
	}
	return fmt.Sprintf("00000000-0000-4000-8000-%012x", []byte(key))
}

// publishTree stores a tree.
func (m *testMember) publishTree(t testTree) {
	var vertices []string
	for _, n := range t.nodes {
		var edges []string
		for edge := range strings.FieldsSeq(n.to) {
			outcome, to, _ := strings.Cut(edge, ">")
			edges = append(edges, fmt.Sprintf("%q:%q", outcome, testNodeID(to)))
		}
		body := fmt.Sprintf(`{"_type":{"_id":%q}%s}`, n.typ, n.attributes)
		m.docs.Put(realm.KindNode, testNodeID(n.key), body)
		vertices = append(vertices, fmt.Sprintf(`%q:{"nodeType":%q,"connections":{%s}}`, testNodeID(n.key), n.typ, strings.Join(edges, ",")))
	}
	m.docs.Put(realm.KindTree, t.name, fmt.Sprintf(`{"entryNodeId":%q,"nodes":{%s}}`, testNodeID(t.nodes[0].key), strings.Join(vertices, ",")))
	m.catalog.Invalidate(realm.KindTree, realm.Root)
}

func testTrees() []testTree {
	return []testTree{
		{"Choose", []testNode{
			{"chA", "ChoiceCollectorNode", `,"prompt":"How?","choices":["password","code","never"],"defaultChoice":"code"`, "password>chB code>chE never>bad"},
			{"chB", "UsernameCollectorNode", "", "outcome>chC"},
			{"chC", "PasswordCollectorNode", "", "outcome>chD"},
			{"chD", "DataStoreDecisionNode", "", "true>ok false>chG"},
			{"chE", "OneTimePasswordGeneratorNode", "", "outcome>chF"},
			{"chF", "OneTimePasswordCollectorDecisionNode", "", "true>ok false>chG"},
			{"chG", "RetryLimitDecisionNode", `,"retryLimit":2,"incrementUserAttributeOnFailure":false`, "Retry>chB Reject>bad"},
		}},
		{"Wait", []testNode{
			{"waA", "PollingWaitNode", `,"secondsToWait":5`, "DONE>waB"},
			{"waB", "UsernameCollectorNode", "", "outcome>waC"},
			{"waC", "ZeroPageLoginNode", "", "true>waD false>bad"},
			{"waD", "DataStoreDecisionNode", "", "true>ok false>bad"},
		}},
		{"Carry", []testNode{
			{"caA", "MessageNode", "", "true>caB false>bad"},
			{"caB", "SessionDataNode", `,"sessionDataKey":"am.x","sharedStateKey":"x"`, "outcome>caC"},
			{"caC", "DebugNode", "", "outcome>caD"},
			{"caD", "UsernameCollectorNode", "", "outcome>ok"},
		}},
	}
}

// safeBuffer collects a log that several members write.
type safeBuffer struct {
	mu sync.Mutex
	b  strings.Builder
}

func (b *safeBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.Write(p)
}

func (b *safeBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.String()
}

func oneIf(b bool) int {
	if b {
		return 1
	}
	return 0
}
