package roster

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"sojourn/cluster/placement"
	"sojourn/internal/testenv"
)

// model is a cluster whose members join, shut down, crash and return. It checks every change that
// the policy makes.
type model struct {
	t       *rapid.T
	zones   []string
	now     time.Duration
	leader  string
	servers []Server
	members map[string]placement.Member // all members that were ever started
	up      map[string]bool
	exited  map[string]bool
	seen    map[string]time.Duration
	changes int // promotions and demotions
}

func newModel(t *rapid.T) *model {
	m := &model{t: t, members: map[string]placement.Member{}, up: map[string]bool{}, exited: map[string]bool{}, seen: map[string]time.Duration{}}
	m.zones = rapid.SampledFrom([][]string{{""}, {"x", "y"}, {"x", "y", "z"}, {"x", "x", "x", "y", "z"}, {"w", "x", "y", "z"}, {"", "x", "y", "z"}}).Draw(t, "zones")
	m.leader = m.join(placement.Member{})
	m.servers = []Server{{ID: m.leader, Address: m.leader, Voter: true}}
	for range rapid.IntRange(2, 8).Draw(t, "others") {
		m.join(placement.Member{})
	}
	m.reconcile()
	return m
}

func (m *model) join(member placement.Member) string {
	id := fmt.Sprintf("m%02d", (len(m.members)*37+50)%100)
	member.Store, member.Address, member.Zone = id, id, rapid.SampledFrom(m.zones).Draw(m.t, "zone")
	m.members[id], m.up[id] = member, true
	return id
}

func (m *model) String() string {
	text := "leader " + m.leader
	for _, s := range m.servers {
		p := m.members[s.ID]
		text += fmt.Sprintf("\n%s zone=%s voter=%v up=%v draining=%v standby=%v skewed=%v", s.ID, p.Zone, s.Voter, m.up[s.ID], p.Draining, p.Standby, p.ClockSkewed)
	}
	return text
}

func (m *model) running() []string { return slices.Sorted(maps.Keys(m.up)) }

func (m *model) state() State {
	s := State{Self: m.leader, Servers: m.servers, Committed: true, Now: m.now, LastSeen: m.seen, Exited: m.exited, Lag: map[string]uint64{}}
	for id := range m.up {
		s.Peers, s.Lag[id], m.seen[id] = append(s.Peers, m.members[id]), 0, m.now
	}
	return s
}

func (m *model) voters() []string { return DefaultPolicy().index(State{Servers: m.servers}).voters() }

func (m *model) hasQuorum() bool {
	return hasQuorum(m.servers, func(id string) bool { return m.up[id] })
}

// elect makes a running voter the leader, if possible one that is not shutting down.
func (m *model) elect() {
	voters := slices.DeleteFunc(m.voters(), func(id string) bool { return !m.up[id] })
	m.leader = slices.MinFunc(voters, func(a, b string) int { return trueFirst(!m.members[a].Draining, !m.members[b].Draining) })
}

// step makes one change, and returns false if none is due.
func (m *model) step() bool {
	if !m.hasQuorum() {
		return false
	}
	if !m.up[m.leader] {
		m.elect()
	}
	change, ok := DefaultPolicy().Reconcile(m.state())
	before := len(m.voters())
	switch c := change.(type) {
	case StepDown:
		m.elect()
	case AddVoter:
		if p := m.members[c.ID]; !m.up[c.ID] || p.Draining || p.Standby || p.ClockSkewed {
			m.t.Fatalf("promoted an ineligible member: %+v", p)
		}
		m.changes++
	case Demote:
		if c.ID == m.leader || before <= 3 {
			m.t.Fatalf("demoted %s of %v under leader %s", c.ID, m.voters(), m.leader)
		}
		m.changes++
	}
	m.servers = applied(m.servers, change)
	if !m.hasQuorum() || len(m.voters()) > 6 {
		m.t.Fatalf("%#v leaves the voters %v with %v running", change, m.voters(), m.running())
	}
	return ok
}

func (m *model) reconcile() {
	for steps := 0; m.step(); steps++ {
		if steps > 200 {
			m.t.Fatalf("the changes do not end: %v", m)
		}
	}
}

func (m *model) wait(d time.Duration) {
	m.reconcile()
	m.now += d
	m.reconcile()
}

// shutDown stops members gracefully. Their requests, their exits and the leader's changes are
// interleaved at random, and the leader learns of a shutdown only from the member's request.
func (m *model) shutDown(ids []string) {
	for rounds := 0; len(ids) > 0; rounds++ {
		if rounds > 1000 {
			m.t.Fatalf("%v may never exit: %+v", ids, m)
		}
		id := ids[0]
		if rounds < 20 {
			id = rapid.SampledFrom(ids).Draw(m.t, "asks")
		}
		member := m.members[id]
		member.Draining = true
		m.members[id] = member
		if m.hasQuorum() && !m.up[m.leader] {
			m.elect()
		}
		if !m.hasQuorum() || !DefaultPolicy().AssessDeparture(m.state(), id).Pending {
			delete(m.up, id)
			m.exited[id], ids = true, without(ids, []string{id})
		}
		if rounds >= 20 || rapid.Bool().Draw(m.t, "leader acts") {
			m.step()
		}
	}
}

func (m *model) restart(id string) {
	member := m.members[id]
	member.Draining = false
	m.members[id], m.up[id], m.exited[id] = member, true, false
}

// eligible returns the running members that may vote.
func (m *model) eligible() []string {
	return slices.DeleteFunc(m.running(), func(id string) bool { return m.members[id].Standby || m.members[id].ClockSkewed })
}

func (m *model) countZones(ids []string) map[string]int {
	var members []placement.Member
	for _, id := range ids {
		members = append(members, m.members[id])
	}
	return countByZone(members)
}

// checkZones fails if the eligible members span three zones and the loss of one costs the quorum.
func (m *model) checkZones() {
	zones := m.countZones(m.eligible())
	for zone := range zones {
		if len(zones) >= 3 && !hasQuorum(m.servers, func(id string) bool { return m.up[id] && m.members[id].Zone != zone }) {
			m.t.Fatalf("the loss of zone %s costs the quorum: %+v", zone, m)
		}
	}
}

// TestVotesFollowMembers runs random joins, graceful shutdowns, crashes, zone failures and returns.
// Graceful shutdowns never cost the quorum while two eligible members stay. Within seconds of any
// event, the cluster survives one more failure and the loss of a zone, if its members allow that.
func TestVotesFollowMembers(t *testing.T) {
	testenv.SkipUnlessSlow(t, "tries many cases")
	rapid.Check(t, func(t *rapid.T) {
		m := newModel(t)
		m.checkZones()
		for range rapid.IntRange(1, 20).Draw(t, "events") {
			running := rapid.Permutation(m.running()).Draw(t, "order")
			switch rapid.SampledFrom([]string{"join", "join", "standby", "skewed", "stop", "stop", "crash", "zone", "return"}).Draw(t, "event") {
			case "join":
				m.join(placement.Member{})
			case "standby":
				m.join(placement.Member{Standby: true})
			case "skewed":
				m.join(placement.Member{ClockSkewed: true})
			case "stop":
				m.shutDown(running[:rapid.IntRange(1, len(running)).Draw(t, "count")])
				if len(m.eligible()) >= 2 && !m.hasQuorum() {
					t.Fatalf("graceful shutdowns cost the quorum: %v", m)
				}
			case "crash":
				delete(m.up, running[0])
			case "zone":
				maps.DeleteFunc(m.up, func(id string, _ bool) bool { return m.members[id].Zone == m.members[running[0]].Zone })
			case "return":
				m.restart(rapid.SampledFrom(slices.Sorted(maps.Keys(m.members))).Draw(t, "member"))
			}
			if !m.hasQuorum() {
				for id := range m.members {
					m.restart(id)
				}
			}
			m.wait(DefaultPolicy().MoveVoteAfter)
			m.checkZones()
			for _, lost := range m.voters() {
				if len(m.eligible()) >= 3 && !hasQuorum(m.servers, func(id string) bool { return m.up[id] && id != lost }) {
					t.Fatalf("the loss of %s costs the quorum: %+v", lost, m)
				}
			}
		}
		m.wait(DefaultPolicy().RemoveDeadAfter)
		if len(m.eligible()) >= 3 && (len(m.servers) != len(m.up) || len(m.voters())%2 == 0) {
			t.Fatalf("members that are gone remain, or the number of voters is even: %v", m)
		}
	})
}

// TestRestartMovesFewVotes restarts one member. Without a non-voter, no vote moves. With one, and
// without zones, the member's vote moves once and does not move back.
func TestRestartMovesFewVotes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := newModel(t)
		id, allowed := rapid.SampledFrom(m.running()).Draw(t, "member"), 0
		switch {
		case len(m.voters()) == len(m.servers) || !slices.Contains(m.voters(), id):
		case len(m.countZones(m.running())) < 3:
			allowed = 2
		default:
			return
		}
		m.changes = 0
		m.shutDown([]string{id})
		m.wait(DefaultPolicy().MoveVoteAfter - time.Second)
		m.restart(id)
		m.wait(time.Hour)
		if m.changes > allowed {
			t.Fatalf("%d promotions and demotions, want at most %d", m.changes, allowed)
		}
	})
}
