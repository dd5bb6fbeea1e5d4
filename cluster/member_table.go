package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"

	"sojourn/cluster/placement"
)

// MaxMembers limits the members that one member tracks, including itself and crashed processes that
// gossip has not yet declared dead. Further members are rejected, because the cost of gossip and
// views has been measured only up to this size.
const MaxMembers = 64

// rejoinPeriod is how long we keep trying to rejoin the address of a dead member.
const rejoinPeriod = 72 * time.Hour

var errOtherCluster = errors.New("belongs to a different cluster")

// memberTable holds the members that gossip reports, and publishes them as views. Its exported
// methods are memberlist callbacks, which run with memberlist's locks held. They must not call
// memberlist or block, so they log through a queue.
type memberTable struct {
	logs    *logQueue
	address string // this member's IP:PORT, in memberlist's format

	mu          sync.Mutex
	self        metadata
	peers       map[string]*peer      // by memberlist node name, which is the member ID
	lost        map[string]lostMember // dead members to rejoin, by address
	lastMembers []placement.Member
	events      uint64 // logical clock for peer.firstSeen and peer.lastHeard

	published atomic.Pointer[publishedView]
}

// peer is another member that memberlist considers alive.
type peer struct {
	metadata
	address string
	// refused is true if the peer became incompatible after it joined, for example by turning out
	// to belong to another cluster. memberlist cannot evict a peer, so it is only left out of the
	// published list of live members.
	refused bool
	// stale is true if this peer's process has been replaced, usually by a restart: a newer process
	// has the same address or data directory. Stale peers are left out of the published list of
	// live members.
	stale bool
	// duplicateOf, if set, is the process of whose data directory this peer uses a copy.
	duplicateOf placement.MemberID
	// firstSeen is when gossip first reported the peer's process, and lastHeard is when a message
	// from it last arrived, or 0 if none has. Both are values of a logical clock, the counter
	// memberTable.events.
	firstSeen, lastHeard uint64
}

// lostMember is a member that crashed or was cut off by a network partition.
type lostMember struct {
	store string
	since time.Time
}

// publishedView pairs a view with a channel that signals when a newer view is available.
type publishedView struct {
	view       placement.View
	superseded chan struct{} // closed when the next view is published
}

func newMemberTable(self metadata, address string, logs *logQueue) *memberTable {
	t := &memberTable{logs: logs, address: address, self: self, peers: map[string]*peer{}, lost: map[string]lostMember{}}
	t.publish()
	return t
}

// NotifyAlive implements memberlist.AliveDelegate. It rejects a member that has invalid metadata,
// is incompatible, or would exceed MaxMembers.
func (t *memberTable) NotifyAlive(n *memberlist.Node) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if n.Name == string(t.self.member.ID) {
		return nil
	}
	known := t.peers[n.Name]
	r, err := decodeMetadata(n.Name, n.Meta)
	if err == nil {
		err = t.checkCompatible(r)
	}
	if err == nil && known == nil && len(t.peers) >= MaxMembers-1 {
		err = fmt.Errorf("the limit of %d members is reached", MaxMembers)
	}
	if err == nil {
		return nil
	}
	t.rejectPeer(n.Name, n.Address(), r.member.Name, err)
	return err
}

// rejectPeer logs why a member is rejected, at most once a minute, and removes the member from the
// view if it was accepted earlier.
func (t *memberTable) rejectPeer(id, address, name string, reason error) {
	t.logs.addThrottled(slog.LevelWarn, "member refused", "refused "+id, "member", id, "address", address, "name", name, "err", reason)
	if p := t.peers[id]; p != nil && !p.refused {
		p.refused = true
		t.publish()
	}
}

// AckPayload implements memberlist.PingDelegate. It adds this member's cluster ID to every probe
// response, because a peer that rejects this member no longer sees its metadata updates.
func (t *memberTable) AckPayload() []byte {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.self.member.Cluster[:])
}

// NotifyPingComplete implements memberlist.PingDelegate. It rejects a known peer whose probe
// response shows that it now belongs to another cluster.
func (t *memberTable) NotifyPingComplete(n *memberlist.Node, _ time.Duration, payload []byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	p := t.peers[n.Name]
	if p == nil || len(payload) != len(p.member.Cluster) {
		return
	}
	current := p.metadata
	current.member.Cluster = [16]byte(payload)
	if err := t.checkCompatible(current); err != nil {
		t.rejectPeer(n.Name, n.Address(), p.member.Name, err)
	}
	t.markHeard(p)
}

// NotifyMerge implements memberlist.MergeDelegate. It rejects a peer's whole gossip state if any
// live member in it belongs to another cluster, or if no member in it is acceptable. NotifyAlive
// rejects individual members.
func (t *memberTable) NotifyMerge(nodes []*memberlist.Node) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	var refused error
	var accepted bool
	for _, n := range nodes {
		if n.Name == string(t.self.member.ID) || n.State == memberlist.StateDead || n.State == memberlist.StateLeft {
			continue
		}
		r, err := decodeMetadata(n.Name, n.Meta)
		if err == nil {
			err = t.checkCompatible(r)
		}
		if err == nil {
			accepted = true
			continue
		}
		refused = fmt.Errorf("member %s at %s: %w", n.Name, n.Address(), err)
		t.rejectPeer(n.Name, n.Address(), r.member.Name, err)
		if errors.Is(err, errOtherCluster) {
			return refused
		}
	}
	if accepted {
		return nil
	}
	return refused
}

// checkCompatible returns an error if a member has no protocol version in common with this one or
// belongs to another cluster.
func (t *memberTable) checkCompatible(md metadata) error {
	if err := checkProtocol(t.self, md); err != nil {
		return err
	}
	if md.member.Cluster == ([16]byte{}) {
		return nil
	}
	if ours := t.clusterID(md.member.ID); ours != ([16]byte{}) && ours != md.member.Cluster {
		return fmt.Errorf("%w: %x, not %x", errOtherCluster, md.member.Cluster, ours)
	}
	return nil
}

// clusterID returns the cluster ID that peers must match, or zero if none is known. This is the
// member's own cluster ID or, until it has one, that of any accepted peer other than exclude. The
// fallback keeps a new member from accepting peers of two different clusters.
func (t *memberTable) clusterID(exclude placement.MemberID) [16]byte {
	if t.self.member.Cluster != ([16]byte{}) {
		return t.self.member.Cluster
	}
	for _, p := range t.peers {
		if p.member.ID != exclude && !p.refused && p.member.Cluster != ([16]byte{}) {
			return p.member.Cluster
		}
	}
	return [16]byte{}
}

// peerAddresses returns the gossip addresses of the other live members.
func (t *memberTable) peerAddresses() []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	var addresses []string
	for _, p := range t.peers {
		if !p.refused {
			addresses = append(addresses, p.address)
		}
	}
	return addresses
}

// NotifyJoin implements memberlist.EventDelegate. It adds a new live member to the table.
func (t *memberTable) NotifyJoin(n *memberlist.Node) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.storePeer(n) {
		p := t.peers[n.Name]
		t.logs.add(slog.LevelInfo, "member joined", "member", n.Name, "name", p.member.Name, "address", p.member.Address)
	}
}

// NotifyUpdate implements memberlist.EventDelegate. It stores a member's changed metadata.
func (t *memberTable) NotifyUpdate(n *memberlist.Node) {
	t.mu.Lock()
	defer t.mu.Unlock()
	var before placement.Member
	if p := t.peers[n.Name]; p != nil {
		before = p.member
	}
	if t.storePeer(n) {
		if p := t.peers[n.Name]; p.member.Draining && !before.Draining {
			t.logs.add(slog.LevelInfo, "member is leaving", "member", n.Name, "name", p.member.Name, "address", p.member.Address)
		}
	}
}

// storePeer adds or updates a member that passed NotifyAlive, and publishes a new view. It returns
// false for this member itself and for invalid metadata.
func (t *memberTable) storePeer(n *memberlist.Node) bool {
	if n.Name == string(t.self.member.ID) {
		return false
	}
	r, err := decodeMetadata(n.Name, n.Meta)
	if err != nil {
		return false
	}
	t.events++
	p := &peer{metadata: r, address: n.Address(), firstSeen: t.events}
	p.refused = checkProtocol(t.self, r) != nil // the feature level may have risen since NotifyAlive
	if known := t.peers[n.Name]; known != nil {
		p.firstSeen, p.lastHeard = known.firstSeen, known.lastHeard
		p.duplicateOf = known.duplicateOf
	}
	t.peers[n.Name] = p
	delete(t.lost, n.Address())
	for address, l := range t.lost {
		if l.store != "" && l.store == r.member.Store {
			delete(t.lost, address)
		}
	}
	t.publish()
	return true
}

// NotifyLeave implements memberlist.EventDelegate. It removes a member that left or died.
// memberlist does not report which, so the leaving flag in the member's last metadata decides.
func (t *memberTable) NotifyLeave(n *memberlist.Node) {
	t.mu.Lock()
	defer t.mu.Unlock()
	p := t.peers[n.Name]
	if p == nil {
		return
	}
	delete(t.peers, n.Name)
	switch {
	case p.leaving:
		t.logs.add(slog.LevelInfo, "member left", "member", n.Name, "name", p.member.Name, "address", p.member.Address)
	case p.stale:
		t.logs.add(slog.LevelInfo, "member forgotten: a newer process replaced it", "member", n.Name, "name", p.member.Name, "address", p.member.Address)
	default:
		t.logs.add(slog.LevelWarn, "member dead", "member", n.Name, "name", p.member.Name, "address", p.member.Address)
		if !p.refused {
			t.rememberLost(p)
		}
	}
	t.publish()
}

// rememberLost records the address of a dead member, to rejoin it after a partition heals. If
// MaxMembers addresses are already recorded, the oldest is evicted.
func (t *memberTable) rememberLost(p *peer) {
	if len(t.lost) >= MaxMembers {
		var oldest string
		for address, l := range t.lost {
			if oldest == "" || l.since.Before(t.lost[oldest].since) {
				oldest = address
			}
		}
		delete(t.lost, oldest)
	}
	t.lost[p.address] = lostMember{store: p.member.Store, since: time.Now()}
}

// addFormerPeers records the peers from before a restart as lost members, so that they are
// rejoined. former maps store IDs to addresses.
func (t *memberTable) addFormerPeers(former map[string]string) {
	for store, address := range former {
		t.rememberLost(&peer{metadata: metadata{member: placement.Member{Store: store}}, address: address})
	}
}

// lostAddresses returns the addresses of dead members to rejoin, and forgets those that died more
// than rejoinPeriod ago.
func (t *memberTable) lostAddresses(now time.Time) []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	var out []string
	for address, l := range t.lost {
		if now.Sub(l.since) > rejoinPeriod {
			delete(t.lost, address)
			continue
		}
		out = append(out, address)
	}
	return out
}

// hasLiveMember reports whether this member or a live peer has the address.
func (t *memberTable) hasLiveMember(address string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if address == t.address {
		return true
	}
	for _, p := range t.peers {
		if p.address == address {
			return true
		}
	}
	return false
}

// updateSelf applies update to this member's metadata and publishes a new view. It changes nothing
// if the result is invalid. Changes to the ID and address are ignored.
func (t *memberTable) updateSelf(update func(*metadata)) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	next := t.self
	update(&next)
	next.member.ID, next.member.Address = t.self.member.ID, t.self.member.Address
	if err := next.validate(); err != nil {
		return err
	}
	t.self = next
	t.publish()
	return nil
}

// publish rebuilds the view (the list of live members that callers see) and wakes its watchers,
// unless the list is unchanged. The caller must hold t.mu.
func (t *memberTable) publish() {
	t.markStale()
	members := []placement.Member{t.self.member}
	ours := t.self.member.Cluster
	for _, p := range t.peers {
		foreign := ours != ([16]byte{}) && p.member.Cluster != ([16]byte{}) && p.member.Cluster != ours
		// Each promotion of a standby site (disaster recovery) raises the Epoch of that site's
		// members. A peer with a lower Epoch has data from before the promotion, so omit it from
		// the list of live members. The peer still sees this member through gossip, and so learns
		// of the promotion.
		leftBehind := p.member.Cluster != ([16]byte{}) && p.member.Epoch < t.self.member.Epoch
		if !p.stale && !p.refused && !foreign && !leftBehind {
			members = append(members, p.member)
		}
	}
	slices.SortFunc(members, func(a, b placement.Member) int { return cmp.Compare(a.ID, b.ID) })
	last := t.published.Load()
	if last != nil && slices.Equal(members, t.lastMembers) {
		return
	}
	var version uint64 = 1
	if last != nil {
		version = last.view.Version + 1
	}
	t.lastMembers = members
	t.published.Store(&publishedView{view: placement.NewView(version, members...), superseded: make(chan struct{})})
	if last != nil {
		close(last.superseded)
	}
}

func (t *memberTable) latest() *publishedView { return t.published.Load() }

// NodeMeta implements memberlist.Delegate. It returns this member's encoded metadata, which was
// validated when it was set.
func (t *memberTable) NodeMeta(int) []byte {
	t.mu.Lock()
	defer t.mu.Unlock()
	b, err := t.self.encode()
	if err != nil {
		panic(fmt.Sprintf("cluster: cannot encode this member's metadata %+v: %v", t.self, err))
	}
	return b
}

// NotifyMsg implements memberlist.Delegate. It does nothing, because members gossip only their
// metadata.
func (t *memberTable) NotifyMsg([]byte) {}

// GetBroadcasts implements memberlist.Delegate. Members broadcast no custom messages.
func (t *memberTable) GetBroadcasts(int, int) [][]byte { return nil }

// LocalState implements memberlist.Delegate. Members exchange no custom state.
func (t *memberTable) LocalState(bool) []byte { return nil }

// MergeRemoteState implements memberlist.Delegate. It ignores any custom state that a later release
// may send.
func (t *memberTable) MergeRemoteState([]byte, bool) {}
