// Package cluster provides membership and failure detection. Members discover each other from a few
// seed addresses and a shared key, detect failed members, and publish the live members as immutable
// views.
//
// The package wraps hashicorp/memberlist (SWIM gossip) without exposing it. Callbacks from
// memberlist update a member table, which publishes a new view after each change. DESIGN.md lists
// the guarantees.
package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"log"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"

	"sojourn/cluster/placement"
)

const (
	// KeySize is the length of a gossip encryption key in bytes (AES-256-GCM).
	KeySize = 32
	// MaxKeys limits a member's gossip keys: the active key and, during key rotation, the previous
	// or next key.
	MaxKeys = 2
	// MaxSlow is the largest factor by which Config.Slow may lengthen gossip's intervals and
	// timeouts on slow machines.
	MaxSlow = 10

	// gossipLabel is authenticated with every gossip message, to distinguish Sojourn's gossip from
	// that of other software. Keys and cluster IDs distinguish one cluster from another.
	gossipLabel = "sojourn"
)

// Config holds the arguments of Join. Fields are required unless their comment gives a default.
type Config struct {
	// Self describes this member. Self.ID must be new for each process start and have at most 64
	// bytes. Self.Address is where other members send this member's gossip traffic, over both TCP
	// and UDP. A host name in that address is resolved only once, by Join.
	Self placement.Member
	// OldestProtocol is the oldest cluster protocol version that this member supports. Zero means
	// that it supports only Self.Protocol.
	OldestProtocol int
	// Keys holds one or two gossip keys of KeySize bytes. The first key encrypts, and either can
	// decrypt.
	Keys [][]byte
	// Seeds lists up to MaxMembers addresses (HOST:PORT) that this member contacts to join the
	// cluster, and may include its own. While no live member is known at a seed, the seed is
	// resolved and tried again every second (multiplied by Slow). Without seeds, this member waits
	// for others to contact it.
	Seeds []string
	// FormerPeers lists the peers that this member had before its last restart. It maps each peer's
	// store ID (the ID of its data directory) to its HOST:PORT. This member keeps trying to join
	// each address, as it does for a dead member, until a member with that store ID appears at any
	// address.
	FormerPeers map[string]string
	// Stream and DialStream carry gossip's TCP traffic: full state exchanges, and fallback probes
	// of members that do not respond over UDP. DialStream receives IP:PORT. Membership.Close closes
	// Stream.
	Stream     net.Listener
	DialStream func(ctx context.Context, addr string) (net.Conn, error)
	// Packets is the UDP socket for gossip messages. It must listen on the port that this member
	// advertises in Self.Address. Membership.Close closes it.
	Packets net.PacketConn
	// Slow multiplies all intervals and timeouts, for slow machines. It ranges from 1 to 10, and
	// zero means 1.
	Slow int
	// Now is the clock for this process's start time. If it is nil, time.Now is used.
	Now func() time.Time
	// Lookup resolves a host name to IP addresses. If it is nil, Go's default resolver is used.
	Lookup func(ctx context.Context, host string) ([]string, error)
	Log    *slog.Logger
}

// Membership runs the gossip protocol for this process and tracks the live members. It is safe for
// concurrent use.
type Membership struct {
	config    Config
	slow      time.Duration
	table     *memberTable
	logs      *logQueue
	attempts  attemptTracker
	seeds     seedTracker
	transport *transport
	keyring   *memberlist.Keyring
	list      *memberlist.Memberlist

	ctx       context.Context // canceled by Close
	cancel    context.CancelCauseFunc
	logWriter sync.WaitGroup // waits for the goroutine that writes queued log lines, which exits last

	closeMu sync.Mutex
	closed  bool
	calls   sync.WaitGroup // counts running calls into memberlist, so that Close can wait for them

	// updateLock serializes key changes and calls to memberlist's UpdateNode, which reads shared
	// state without a lock. It is a channel instead of a mutex because its holder waits for timers.
	updateLock chan struct{}
}

// ErrClosed is returned by the methods of a Membership after Close.
var ErrClosed = errors.New("membership is closed")

// Join starts the gossip protocol and returns without waiting for the seeds, which it contacts in
// the background. ctx limits only the DNS lookup of Self.Address. If Join fails, the caller must
// close Stream and Packets, which may already be closed.
func Join(ctx context.Context, c Config) (*Membership, error) {
	if c.Lookup == nil {
		c.Lookup = net.DefaultResolver.LookupHost
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	c.Slow = cmp.Or(c.Slow, 1)
	c.OldestProtocol = cmp.Or(c.OldestProtocol, c.Self.Protocol)
	self := metadata{member: c.Self, oldestProtocol: c.OldestProtocol, started: c.Now()}
	if err := c.validate(self); err != nil {
		return nil, fmt.Errorf("join cluster: %w", err)
	}
	found, err := resolveAddress(ctx, c.Lookup, c.Self.Address)
	if err != nil {
		return nil, fmt.Errorf("join cluster: resolve this member's address: %w", err)
	}
	address := found[0]
	if address.Addr().IsUnspecified() {
		return nil, fmt.Errorf("join cluster: other members cannot reach the address %s: set cluster.advertise", c.Self.Address)
	}
	keys := make([][]byte, len(c.Keys))
	for i, k := range c.Keys {
		keys[i] = slices.Clone(k)
	}
	keyring, err := memberlist.NewKeyring(keys, keys[0])
	if err != nil {
		return nil, fmt.Errorf("join cluster: %w", err)
	}

	m := &Membership{config: c, slow: time.Duration(c.Slow), logs: newLogQueue(c.Log), keyring: keyring, updateLock: make(chan struct{}, 1)}
	m.table = newMemberTable(self, address.String(), m.logs)
	m.table.addFormerPeers(c.FormerPeers)
	m.ctx, m.cancel = context.WithCancelCause(context.WithoutCancel(ctx))
	m.logWriter.Go(func() { m.logs.run(m.ctx) })
	m.transport = newTransport(address, c, m.logs)
	m.list, err = memberlist.Create(m.memberlistConfig())
	if err != nil {
		m.cancel(err)
		return nil, errors.Join(fmt.Errorf("join cluster: %w", err), m.transport.Shutdown())
	}
	m.calls.Go(m.rejoinLoop)
	return m, nil
}

// validate checks the gossip configuration and this member's metadata self, and returns all
// problems in one error.
func (c Config) validate(self metadata) error {
	var errs []error
	addError := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	if err := self.validate(); err != nil {
		addError("self: %w", err)
	}
	if len(c.Keys) < 1 || len(c.Keys) > MaxKeys {
		addError("%d keys, expected 1 to %d", len(c.Keys), MaxKeys)
	}
	for i, k := range c.Keys {
		if len(k) != KeySize {
			addError("key %d has %d bytes, expected %d", i, len(k), KeySize)
		}
	}
	if len(c.Seeds) > MaxMembers {
		addError("%d seed addresses, the maximum is %d", len(c.Seeds), MaxMembers)
	}
	for _, s := range c.Seeds {
		if err := checkAddress(s); err != nil {
			addError("seed: %w", err)
		}
	}
	if c.Stream == nil || c.DialStream == nil || c.Packets == nil || c.Log == nil {
		addError("Stream, DialStream, Packets and Log are required")
	}
	if c.Slow < 1 || c.Slow > MaxSlow {
		addError("slow is %d, must be 1 to %d", c.Slow, MaxSlow)
	}
	return errors.Join(errs...)
}

// memberlistConfig returns memberlist's LAN defaults with Sojourn's timeouts, transport and
// callbacks. See "Failure detection" in DESIGN.md.
func (m *Membership) memberlistConfig() *memberlist.Config {
	slow := m.slow
	c := memberlist.DefaultLANConfig()
	c.Name = string(m.config.Self.ID)
	c.Transport, c.Keyring, c.Label = m.transport, m.keyring, gossipLabel
	c.BindPort, c.AdvertisePort = int(m.transport.self.Port()), int(m.transport.self.Port())
	c.ProbeInterval, c.ProbeTimeout = 500*time.Millisecond*slow, 300*time.Millisecond*slow
	c.SuspicionMult, c.SuspicionMaxTimeoutMult = 4, 2
	c.GossipInterval, c.GossipToTheDeadTime = 100*time.Millisecond*slow, 30*time.Second*slow
	c.TCPTimeout, c.PushPullInterval = 2*time.Second*slow, 10*time.Second*slow
	c.EnableCompression = false // pings do not compress, and the gossip state is small
	c.Delegate, c.Events, c.Alive, c.Merge, c.Ping = m.table, m.table, m.table, m.table, m.table
	c.Logger = log.New(m.logs, "", 0)
	return c
}

// View returns the members that this member currently considers alive, always including itself.
func (m *Membership) View() placement.View { return m.table.latest().view }

// Watch yields the current view, and then the latest view after each change, until ctx is done or
// Close is called. A slow reader skips intermediate views but always gets the latest.
func (m *Membership) Watch(ctx context.Context) iter.Seq[placement.View] {
	return func(yield func(placement.View) bool) {
		for {
			p := m.table.latest()
			if !yield(p.view) {
				return
			}
			select {
			case <-p.superseded:
			case <-ctx.Done():
				return
			case <-m.ctx.Done():
				return
			}
		}
	}
}

// Announce applies change to this member's metadata and gossips the result. This member sees the
// change at once, and other members within a few gossip intervals (each 100 ms multiplied by
// Config.Slow). Changes to ID and Address are ignored. If a field exceeds its size limit, Announce
// returns an error and changes nothing.
func (m *Membership) Announce(change func(*placement.Member)) error {
	return m.announce(func(md *metadata) { change(&md.member) })
}

func (m *Membership) announce(change func(*metadata)) error {
	if err := m.table.updateSelf(change); err != nil {
		return fmt.Errorf("announce: %w", err)
	}
	if !m.beginCall() {
		return ErrClosed
	}
	defer m.calls.Done()
	// Queue this member's changed metadata for gossip, without waiting until it is sent. The tiny
	// timeout causes an error that can be ignored, because memberlist sends the update anyway.
	_ = m.broadcastMetadata(time.Nanosecond)
	return nil
}

// syncTimeout limits Sync's wait for members that do not respond. It is multiplied by Config.Slow.
const syncTimeout = 500 * time.Millisecond

// Sync exchanges the gossip state directly with each live member, so that they all have this
// member's latest announcement. Gossip alone sends an update only a few times, to random members,
// and may miss one for many seconds. Sync returns when all exchanges have ended, or after
// syncTimeout. A member that it cannot reach is left to gossip.
func (m *Membership) Sync(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, syncTimeout*m.slow)
	defer cancel()
	addresses := m.table.peerAddresses()
	ended := make(chan struct{}, len(addresses))
	for _, address := range addresses {
		if !m.beginCall() {
			return
		}
		go func() {
			defer m.calls.Done()
			_, _ = m.list.Join([]string{address})
			ended <- struct{}{}
		}()
	}
	for range addresses {
		select {
		case <-ended:
		case <-ctx.Done():
			return
		}
	}
}

// Leave announces a graceful departure, so that other members do not treat this one as failed. It
// gossips that this member is shutting down, and then sends memberlist's leave message. It returns
// when both are sent, or after two seconds multiplied by Config.Slow. The member keeps responding
// to gossip until Close.
func (m *Membership) Leave(ctx context.Context) error {
	if err := m.table.updateSelf(func(r *metadata) { r.member.Draining, r.leaving = true, true }); err != nil {
		return fmt.Errorf("leave cluster: %w", err)
	}
	if !m.beginCall() {
		return ErrClosed
	}
	done := make(chan error, 1)
	go func() {
		defer m.calls.Done()
		// Gossip that this member is leaving, first in its metadata and then in memberlist's leave
		// message. Wait a limited time for each to be sent. After a timeout, memberlist still sends
		// them in the background.
		err := m.broadcastMetadata(time.Second * m.slow)
		done <- errors.Join(err, m.list.Leave(time.Second*m.slow))
	}()
	select {
	case err := <-done:
		if err != nil {
			return fmt.Errorf("leave cluster: %w", err)
		}
		return nil
	case <-ctx.Done():
		return fmt.Errorf("leave cluster: %w", context.Cause(ctx))
	}
}

// broadcastMetadata gossips this member's metadata and waits up to timeout for it to be sent.
func (m *Membership) broadcastMetadata(timeout time.Duration) error {
	m.updateLock <- struct{}{}
	defer func() { <-m.updateLock }()
	return m.list.UpdateNode(timeout)
}

// isLeaving reports whether Leave has been called.
func (m *Membership) isLeaving() bool {
	m.table.mu.Lock()
	defer m.table.mu.Unlock()
	return m.table.self.leaving
}

// beginCall registers a call into memberlist, which the caller must end with m.calls.Done. It
// returns false after Close.
func (m *Membership) beginCall() bool {
	m.closeMu.Lock()
	defer m.closeMu.Unlock()
	if m.closed {
		return false
	}
	m.calls.Add(1)
	return true
}

// Close stops gossiping without notice, so other members see a crash unless Leave was called first.
// It waits for a running Leave to finish. A memberlist probe that is in progress ends by itself
// within one probe interval.
func (m *Membership) Close() error {
	m.closeMu.Lock()
	alreadyClosed := m.closed
	m.closed = true
	m.closeMu.Unlock()
	if alreadyClosed {
		return nil
	}
	m.cancel(ErrClosed)
	m.transport.closeStreams()
	m.calls.Wait()
	err := m.list.Shutdown()
	m.logWriter.Wait()
	return err
}

// resolveAddress resolves HOST:PORT to IP addresses with that port, IPv4 first.
func resolveAddress(ctx context.Context, lookup func(context.Context, string) ([]string, error), address string) ([]netip.AddrPort, error) {
	if a, err := netip.ParseAddrPort(address); err == nil {
		return []netip.AddrPort{netip.AddrPortFrom(a.Addr().Unmap(), a.Port())}, nil
	}
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	hosts, err := lookup(ctx, host)
	if err != nil {
		return nil, err
	}
	var out []netip.AddrPort
	for _, h := range hosts {
		a, err := netip.ParseAddrPort(net.JoinHostPort(h, port))
		if err != nil {
			return nil, err
		}
		out = append(out, netip.AddrPortFrom(a.Addr().Unmap(), a.Port()))
	}
	if len(out) == 0 {
		return nil, fmt.Errorf("no address for %s", host)
	}
	slices.SortStableFunc(out, func(a, b netip.AddrPort) int { return a.Addr().BitLen() - b.Addr().BitLen() })
	return out, nil
}
