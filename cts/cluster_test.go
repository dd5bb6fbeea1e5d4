package cts

import (
	"context"
	crand "crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/cluster/placement"
	"sojourn/cluster/simnet"
	"sojourn/cts/internal/replication"
)

// cluster is a set of members in one process, on a simulated network and in virtual time. Gossip has no delay.
type cluster struct {
	t   testing.TB
	net *simnet.Network
	dir string

	expect     int
	zones      map[string]string // by host; may be nil
	editConfig func(*Config)     // adjusts a member's configuration; may be nil
	closing    sync.WaitGroup

	mu            sync.Mutex
	members       map[string]*member // by host
	hostByStoreID map[string]string  // the last host of each store ID
	partitioned   map[[2]string]bool // pairs of hosts that cannot see each other in gossip
	refused       map[[2]string]bool // connections from one host to another that a firewall refuses
	oldProtocols  map[string]int     // the protocol version of hosts that announce an earlier release
}

type member struct {
	*Store
	host    *simnet.Host
	network *simNetwork
}

// inCluster runs a test in a synctest bubble, on a cluster with one member for each letter in names.
func inCluster(t *testing.T, expect int, names string, test func(t *testing.T, c *cluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, time.Millisecond, expect, names)
		defer c.closeAll()
		test(t, c)
	})
}

func newCluster(t testing.TB, latency time.Duration, expect int, names string) *cluster {
	t.Helper()
	c := &cluster{
		t: t, net: simnet.New(1, simnet.Options{Latency: latency}), dir: t.TempDir(), expect: expect,
		members: map[string]*member{}, hostByStoreID: map[string]string{}, partitioned: map[[2]string]bool{}, refused: map[[2]string]bool{},
	}
	for _, name := range names {
		c.start(string(name))
	}
	return c
}

// start starts a member in the data directory that is named after it.
func (c *cluster) start(name string) *member {
	c.t.Helper()
	m, err := c.open(name, name)
	if err != nil {
		c.t.Fatal(err)
	}
	return m
}

func (c *cluster) open(name, folder string) (*member, error) {
	host := c.net.Host(name)
	n := &simNetwork{of: c, host: host, process: crand.Text(), expect: c.expect, zone: c.zones[name]}
	config := Config{
		Dir: filepath.Join(c.dir, folder), DiskMin: 64 << 20, DiskFree: func(string) (uint64, error) { return 1 << 40, nil },
		Log:     slog.New(slog.NewTextHandler(c.t.Output(), nil)).With("member", name),
		Network: n, Address: host.Addr(raftPort), Name: name, Join: true, Expect: c.expect,
		Boottime: func() time.Duration { return time.Duration(time.Now().UnixNano()) },
		bootID:   func() (string, error) { return "same", nil },

		DiskBallast: 1 << 20,
		segmentSize: testSegmentSize(),
	}
	if c.editConfig != nil {
		c.editConfig(&config)
	}
	n.expect = config.Expect
	s, err := Start(config)
	if err != nil {
		return nil, err
	}
	m := &member{Store: s, host: host, network: n}
	c.mu.Lock()
	defer c.mu.Unlock()
	n.store = s.rpc.Self
	c.hostByStoreID[n.store] = name
	c.members[name] = m
	return m, nil
}

// stop closes a member.
func (c *cluster) stop(name string) {
	c.t.Helper()
	m := c.leave(name)
	if err := m.Close(); err != nil {
		c.t.Error(err)
	}
	m.host.Crash()
}

// kill stops a member abruptly, without notifying the others.
func (c *cluster) kill(name string) {
	m := c.leave(name)
	m.host.Crash()
	if err := m.Close(); err != nil {
		c.t.Error(err)
	}
}

// crash is like kill, but does not wait for the store to close.
func (c *cluster) crash(name string) {
	m := c.leave(name)
	m.host.Crash()
	c.closing.Go(func() {
		if err := m.Close(); err != nil {
			c.t.Error(err)
		}
	})
}

func (c *cluster) leave(name string) *member {
	c.mu.Lock()
	defer c.mu.Unlock()
	m := c.members[name]
	delete(c.members, name)
	return m
}

func (c *cluster) closeAll() {
	for _, name := range c.names() {
		c.closing.Go(func() { c.stop(name) })
	}
	c.closing.Wait()
}

func (c *cluster) names() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	var names []string
	for name := range c.members {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// isolate partitions a member from the others, on the network and in gossip.
func (c *cluster) isolate(name string) {
	for _, other := range c.names() {
		if other == name {
			continue
		}
		c.net.Cut(name, other)
		c.mu.Lock()
		c.partitioned[[2]string{name, other}], c.partitioned[[2]string{other, name}] = true, true
		c.mu.Unlock()
	}
}

// refuse simulates a firewall that refuses new connections from one member to another and breaks existing ones.
// Gossip and connections in the opposite direction still work.
func (c *cluster) refuse(from, to string) {
	c.mu.Lock()
	c.refused[[2]string{from, to}] = true
	c.mu.Unlock()
	c.net.Break(from, to)
}

func (c *cluster) heal() {
	c.net.Heal()
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.partitioned)
	clear(c.refused)
}

// leader waits until one of the named members (default: all) is the leader and serves writes and reads.
func (c *cluster) leader(names ...string) (string, *member) {
	c.t.Helper()
	if len(names) == 0 {
		names = c.names()
	}
	var found string
	c.waitFor("a leader", func() bool {
		for _, name := range names {
			if m := c.member(name); m.actor.LeaderTerm() != 0 && m.Ready() == nil {
				found = name
				return true
			}
		}
		return false
	})
	return found, c.member(found)
}

func (c *cluster) member(name string) *member {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.members[name]
}

// others returns the names of all members except the given one.
func (c *cluster) others(name string) []string {
	return slices.DeleteFunc(c.names(), func(n string) bool { return n == name })
}

func (c *cluster) waitFor(what string, is func() bool) {
	c.t.Helper()
	for begin := time.Now(); !is(); {
		if time.Since(begin) > time.Minute {
			c.t.Fatalf("timed out waiting for: %s", what)
		}
		time.Sleep(10 * time.Millisecond) // virtual time, except in benchmarks
	}
}

// waitUntilFormed waits until all members are ready and in the raft configuration, with the given number of voters.
func (c *cluster) waitUntilFormed(voters int) {
	c.t.Helper()
	c.waitFor("cluster", func() bool {
		for _, name := range c.names() {
			m := c.member(name)
			config, _ := m.raft.AppliedConfiguration()
			n := 0
			for _, server := range config.Servers {
				if server.Suffrage == 0 {
					n++
				}
			}
			if n != voters || len(config.Servers) != len(c.names()) || m.Ready() != nil {
				return false
			}
		}
		return true
	})
}

const (
	raftPort = 1
	callPort = 2
)

// simNetwork is a Network on a simulated host. Each call opens its own connection.
type simNetwork struct {
	of       *cluster
	host     *simnet.Host
	process  string // a unique process ID
	store    string
	expect   int
	mu       sync.Mutex
	cluster  [16]byte
	disk     int
	zone     string
	draining bool
	standby  bool
	// lose, if set, selects calls to drop. They never get a response.
	lose func(to string, body []byte) bool

	level, heldLevel int // as announced
}

func (n *simNetwork) Listen() net.Listener {
	l, err := n.host.Listen(raftPort)
	if err != nil {
		panic(err)
	}
	return l
}

func (n *simNetwork) Dial(ctx context.Context, store string) (net.Conn, error) {
	addr, err := n.home(store, raftPort)
	if err != nil {
		return nil, err
	}
	return n.host.Dial(ctx, addr)
}

type notDoneError struct{ error }

func (e notDoneError) Unwrap() error { return e.error }

// home returns the address of a port on a store's host. It fails if another store now runs on that host.
func (n *simNetwork) home(store string, port int) (string, error) {
	n.of.mu.Lock()
	defer n.of.mu.Unlock()
	name := n.of.hostByStoreID[store]
	if m := n.of.members[name]; name == "" || m != nil && m.network.store != store {
		return "", notDoneError{errors.New("the store is not there")}
	}
	if n.of.refused[[2]string{n.host.Name(), name}] {
		return "", notDoneError{replication.ErrRefused}
	}
	return net.JoinHostPort(name, fmt.Sprint(port)), nil
}

func (n *simNetwork) IsUndelivered(err error) bool {
	_, ok := errors.AsType[notDoneError](err)
	return ok
}

func (n *simNetwork) Call(ctx context.Context, store string, body []byte) ([]byte, error) {
	addr, err := n.home(store, callPort)
	if err != nil {
		return nil, err
	}
	n.mu.Lock()
	lose := n.lose
	n.mu.Unlock()
	if lose != nil && lose(store, body) {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	c, err := n.host.Dial(ctx, addr)
	if err != nil {
		return nil, notDoneError{err}
	}
	defer c.Close()
	defer context.AfterFunc(ctx, func() { _ = c.Close() })()
	if err := errors.Join(send(c, []byte(n.process)), send(c, body)); err != nil {
		return nil, err
	}
	return receive(c)
}

func send(c net.Conn, body []byte) error {
	_, err := c.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...))
	return err
}

func receive(c net.Conn) ([]byte, error) {
	var size [4]byte
	if _, err := io.ReadFull(c, size[:]); err != nil {
		return nil, err
	}
	body := make([]byte, binary.BigEndian.Uint32(size[:]))
	_, err := io.ReadFull(c, body)
	return body, err
}

func (n *simNetwork) Handle(h func(ctx context.Context, from string, body []byte) ([]byte, error)) {
	l, err := n.host.Listen(callPort)
	if err != nil {
		panic(err)
	}
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go n.serve(c, h)
		}
	}()
}

func (n *simNetwork) serve(c net.Conn, h func(ctx context.Context, from string, body []byte) ([]byte, error)) {
	defer c.Close()
	from, err := receive(c)
	if err != nil {
		return
	}
	body, err := receive(c)
	if err != nil {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go func() { // cancel the handler when the caller hangs up
		defer cancel()
		_, _ = c.Read(make([]byte, 1))
	}()
	if answer, err := h(ctx, string(from), body); err == nil {
		_ = send(c, answer)
	}
}

func (n *simNetwork) Peers() []placement.Member {
	n.of.mu.Lock()
	defer n.of.mu.Unlock()
	var all []placement.Member
	for name, m := range n.of.members {
		if n.of.partitioned[[2]string{n.host.Name(), name}] || m.network.store == "" {
			continue
		}
		m.network.mu.Lock()
		all = append(all, placement.Member{
			Store: m.network.store, Address: m.host.Addr(raftPort), Name: name, Cluster: m.network.cluster, Expect: m.network.expect,
			Protocol: placement.Protocol, HeldLevel: m.network.heldLevel, Disk: m.network.disk,
			ID: placement.MemberID(m.network.process), Zone: m.network.zone, Draining: m.network.draining, Standby: m.network.standby,
		})
		if protocol, old := n.of.oldProtocols[name]; old {
			all[len(all)-1].Protocol = protocol
		}
		m.network.mu.Unlock()
	}
	return all
}

func (n *simNetwork) AnnounceDiskLevel(disk int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.disk = disk
}

func (n *simNetwork) AnnounceLevel(level, held int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.level = level
	n.heldLevel = held
}

func (*simNetwork) AnnounceEpoch(uint64, bool) {}

func (n *simNetwork) AnnounceClusterID(cluster [16]byte) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.cluster = cluster
}

func (n *simNetwork) clusterID() [16]byte {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.cluster
}
