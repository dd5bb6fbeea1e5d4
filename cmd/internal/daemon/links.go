package daemon

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"sojourn/cluster"
	"sojourn/cluster/link"
	"sojourn/cluster/placement"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/secret"
	"sojourn/cts"
	"sojourn/internal/cache"
	"sojourn/internal/textfile"
)

// Service numbers, which route a call between members to its handler.
const (
	serviceStore    byte = 1
	serviceJourneys byte = 2
	serviceLogins   byte = 3
	serviceClock    byte = 4
)

// Net is the TCP and UDP network that a member uses. Tests replace it with a simulated network.
type Net interface {
	Listen(addr string) (net.Listener, error)
	ListenPacket(addr string) (net.PacketConn, error)
	Dial(ctx context.Context, addr string) (net.Conn, error)
}

// systemNet implements Net with the operating system's network.
type systemNet struct{}

// Listen opens a TCP listener on addr.
func (systemNet) Listen(addr string) (net.Listener, error) {
	return (&net.ListenConfig{}).Listen(context.Background(), "tcp", addr)
}

// ListenPacket opens a UDP socket on addr.
func (systemNet) ListenPacket(addr string) (net.PacketConn, error) {
	return (&net.ListenConfig{}).ListenPacket(context.Background(), "udp", addr)
}

// Dial opens a TCP connection to addr.
func (systemNet) Dial(ctx context.Context, addr string) (net.Conn, error) {
	return (&net.Dialer{}).DialContext(ctx, "tcp", addr)
}

// linksConfig configures a member's connections to the other members.
type linksConfig struct {
	config.Cluster
	Name   string
	Secret secret.Secret
	Net    Net
	Now    func() time.Time
	Log    *slog.Logger
}

// memberLinks holds a member's connections to the other members and its view of the membership.
// Gossip, raft and calls between members share one port (package cluster/link). openLinks binds the
// port, and Join announces the member. A standalone server also has a memberLinks: its view
// contains only itself, and all calls fail.
type memberLinks struct {
	config linksConfig
	link   *link.Link     // nil for a standalone server
	udp    net.PacketConn // gossip socket; nil for a standalone server
	// gossip and raft are the listeners for other members' gossip and raft connections, and are nil
	// on a standalone server. An incoming connection waits until the component for its protocol has
	// started.
	gossip, raft net.Listener

	// localView is a member list that contains only this member. It is used until the member has
	// joined gossip, and on a standalone server.
	localView  atomic.Pointer[placement.View]
	membership atomic.Pointer[cluster.Membership]

	refused chan error // see Refused

	names memberNames // maps member IDs to names for log lines

	// watcher lets shutdown wait for the goroutine that follows changes to the member list. That
	// goroutine exits when gossip is closed.
	watcher sync.WaitGroup

	mu       sync.Mutex                    // guards changes to the fields below
	self     placement.Member              // this member's state, as announced to the other members
	level    int                           // the cluster's feature level, which is the oldest protocol that this member accepts
	lastSeen cache.Map[string, seenMember] // last known state of each member, by store ID
}

type seenMember struct {
	placement.Member
	at time.Time // when the member was last in a membership view
}

const maxSeenMembers = 256

// errStandalone is returned when a server without a cluster address tries to call another member.
var errStandalone = &link.DownError{Err: errors.New("this member has no cluster address")}

// openLinks creates a random ID for this process and binds the cluster port, if one is configured.
// The member stays unknown to the cluster until Join is called.
func openLinks(c linksConfig) (_ *memberLinks, err error) {
	l := &memberLinks{config: c, level: placement.OldestProtocol, refused: make(chan error, 1)}
	l.config.Log = slog.New(memberLogHandler{c.Log.Handler(), l.findMemberName})
	id := make([]byte, 16)
	_, _ = rand.Read(id) // crypto/rand.Read never fails
	l.self = placement.Member{
		ID: placement.MemberID(fmt.Sprintf("%x", id)), Name: c.Name, Expect: c.Expect, Protocol: placement.Protocol,
		Zone: c.Zone, Standby: c.Standby, Starting: true,
	}
	if c.Addr != "" {
		if err := l.openPort(c.Cluster); err != nil {
			return nil, fmt.Errorf("cluster port: %w", err)
		}
	}
	l.updateLocalView()
	return l, nil
}

func (l *memberLinks) updateLocalView() {
	view := placement.NewView(0, l.self)
	l.localView.Store(&view)
}

// openPort binds the cluster port, sets up mutual TLS on it, and records the address to advertise
// to other members.
func (l *memberLinks) openPort(c config.Cluster) error {
	credentials, err := l.tlsCredentials(c)
	if err != nil {
		return err
	}
	listener, err := l.listenTCPAndUDP(c.Addr)
	if err != nil {
		return err
	}
	l.link, err = link.New(link.Config{
		Listener: listener,
		Dial:     l.config.Net.Dial,
		TLS:      credentials,
		Member:   string(l.self.ID),
		Slow:     c.TimeoutFactor,
		Log:      l.config.Log.With("part", "link"),
	})
	if err != nil {
		return errors.Join(err, listener.Close(), l.udp.Close())
	}
	l.gossip, l.raft = l.link.Listen(link.Gossip), l.link.Listen(link.Raft)
	_, port, err := net.SplitHostPort(listener.Addr().String())
	if err != nil {
		return errors.Join(err, l.Close())
	}
	l.self.Address = c.AdvertisedAddr(port)
	return nil
}

// maxListenAttempts limits the attempts to find a port that is free for both TCP and UDP when the
// configured port is 0.
const maxListenAttempts = 16

// listenTCPAndUDP binds the same port for TCP and UDP, stores the UDP socket in l.udp, and returns
// the TCP listener.
func (l *memberLinks) listenTCPAndUDP(addr string) (net.Listener, error) {
	var lastErr error
	for range maxListenAttempts {
		listener, err := l.config.Net.Listen(addr)
		if err != nil {
			return nil, err
		}
		l.udp, err = l.config.Net.ListenPacket(listener.Addr().String())
		if err == nil {
			return listener, nil
		}
		lastErr = errors.Join(err, listener.Close())
		if _, port, _ := net.SplitHostPort(addr); port != "0" {
			break
		}
	}
	return nil, lastErr
}

// tlsCredentials returns the mutual TLS credentials for connections between members. They come from
// the configured files, or else are derived from the cluster secret.
func (l *memberLinks) tlsCredentials(c config.Cluster) (*link.Credentials, error) {
	if c.TLSCert != "" {
		return link.LoadCredentials(c.TLSCert, c.TLSKey, c.TLSCA, textfile.ReadArmoredFile)
	}
	seeds := l.acceptedKeys(secret.MemberCA)
	return link.DeriveCredentials(seeds[0], string(l.self.ID), rand.Reader, seeds[1:]...)
}

// acceptedKeys derives a key for the purpose from each accepted version of the cluster secret. The
// key that is in use comes first.
func (l *memberLinks) acceptedKeys(purpose secret.Purpose) [][]byte {
	var keys [][]byte
	for _, s := range l.config.Secret.Accepted() {
		keys = append(keys, s.Derive(purpose))
	}
	return keys
}

// Join announces this member through gossip, after which other members may send it requests.
// storeID identifies this member's data directory. formerAddrs holds the other members' addresses
// from before the restart, by their store IDs.
func (l *memberLinks) Join(ctx context.Context, httpAddr net.Addr, storeID string, formerAddrs map[string]string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.self.HTTP, l.self.Store = httpAddr.String(), storeID
	l.updateLocalView()
	if l.link == nil {
		return nil
	}
	m, err := cluster.Join(ctx, cluster.Config{
		Self:           l.self,
		OldestProtocol: l.level,
		Keys:           l.acceptedKeys(secret.Gossip),
		Seeds:          l.config.Join,
		FormerPeers:    formerAddrs,
		Stream:         l.gossip,
		DialStream: func(ctx context.Context, addr string) (net.Conn, error) {
			return l.link.DialGossip(ctx, addr)
		},
		Packets: l.udp,
		Now:     l.config.Now,
		Slow:    l.config.TimeoutFactor,
		Log:     l.config.Log.With("part", "cluster"),
	})
	if err != nil {
		return fmt.Errorf("join the cluster: %w", err)
	}
	l.membership.Store(m)
	l.watcher.Go(func() {
		var previous placement.View
		for view := range m.Watch(context.Background()) { // the loop ends when the membership is closed
			l.rememberMembers(previous)
			l.rememberMembers(view)
			previous = view
		}
	})
	return nil
}

// rememberMembers records the current time as the last-seen time of every member in v, a snapshot
// of the live members.
func (l *memberLinks) rememberMembers(v placement.View) {
	l.names.addView(v)
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, m := range v.Members() {
		l.lastSeen.Put(m.Store, seenMember{Member: m, at: time.Now()}, maxSeenMembers)
	}
}

// UnansweredSeeds returns the addresses in cluster.join at which no member has responded.
func (l *memberLinks) UnansweredSeeds() []string {
	if m := l.membership.Load(); m != nil {
		return m.UnansweredSeeds()
	}
	return l.config.Join
}

// LastSeen returns the last known state of the member whose data directory has the ID storeID, and
// the time when gossip last listed that member as alive.
func (l *memberLinks) LastSeen(storeID string) (m placement.Member, seen time.Time, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	a, ok := l.lastSeen[storeID]
	return a.Member, a.at, ok
}

// View returns the members that this member considers alive, including itself.
func (l *memberLinks) View() placement.View {
	if m := l.membership.Load(); m != nil {
		return m.View()
	}
	return *l.localView.Load()
}

// Announce applies change to this member's state and gossips the new state to the other members.
func (l *memberLinks) Announce(change func(*placement.Member)) {
	l.mu.Lock()
	change(&l.self)
	l.updateLocalView()
	l.mu.Unlock()
	if m := l.membership.Load(); m != nil {
		if err := m.Announce(change); err != nil {
			l.config.Log.Error("cannot announce this member's state to the other members", "err", err)
		}
	}
}

// AnnounceClockSkewed gossips whether this member's clock is far from that of the majority.
func (l *memberLinks) AnnounceClockSkewed(skewed bool) {
	l.Announce(func(m *placement.Member) { m.ClockSkewed = skewed })
}

// AnnounceShutdown marks this member as draining, and waits briefly until each other member knows.
// A member that did not know could give this one a raft vote or replicas just before it exits.
func (l *memberLinks) AnnounceShutdown(ctx context.Context) {
	l.Announce(func(m *placement.Member) { m.Draining = true })
	if m := l.membership.Load(); m != nil {
		m.Sync(ctx)
	}
}

const leaveTimeout = time.Second

// Leave announces through gossip that this member is leaving. It waits at most leaveTimeout for the
// announcement to be sent.
func (l *memberLinks) Leave() {
	m := l.membership.Load()
	if m == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), leaveTimeout)
	defer cancel()
	if err := m.Leave(ctx); err != nil { // the failure detectors of the other members will notice the exit anyway
		l.config.Log.Info("cannot confirm that the other members know this member has left", "err", err)
	}
}

// Close stops gossip and closes the cluster port.
func (l *memberLinks) Close() error {
	var errs []error
	if m := l.membership.Load(); m != nil {
		errs = append(errs, m.Close())
		l.watcher.Wait()
	} else if l.udp != nil {
		errs = append(errs, l.udp.Close())
	}
	if l.link != nil {
		errs = append(errs, l.link.Close())
	}
	return errors.Join(errs...)
}

// ID returns the ID of this incarnation of the member, which changes on every restart.
func (l *memberLinks) ID() placement.MemberID { return l.self.ID }

// Address returns the address at which other members reach this member, or "" for a standalone
// server.
func (l *memberLinks) Address() string { return l.self.Address }

// ServeJourneys registers the handlers for the requests that other members send about logins in
// progress. Each request goes first to fastPath, which must not block, and then to handler if
// fastPath declines it.
func (l *memberLinks) ServeJourneys(fastPath link.InlineHandler, handler link.Handler) {
	if l.link != nil {
		l.link.HandleInline(serviceJourneys, fastPath)
		l.link.Handle(serviceJourneys, handler)
	}
}

// StoreNetwork returns the network for the replicated store, or nil for a standalone server.
func (l *memberLinks) StoreNetwork() cts.Network {
	if l.link == nil {
		return nil
	}
	return storeNetwork{l}
}

// call sends a request to one service of another member, such as its store, and returns the
// response. It fails on a standalone server.
func (l *memberLinks) call(ctx context.Context, to placement.Member, service byte, body []byte) ([]byte, error) {
	if l.link == nil {
		return nil, errStandalone
	}
	resp, err := l.link.Call(ctx, toLinkMember(to), service, body)
	l.probeIfReplaced(to, err)
	return resp, err
}

func toLinkMember(m placement.Member) link.Member {
	return link.Member{ID: string(m.ID), Addr: m.Address}
}

// probeIfReplaced makes gossip probe a member's address if err shows that a different process now
// listens there. A restarted member is thus discovered immediately.
func (l *memberLinks) probeIfReplaced(to placement.Member, err error) {
	if m := l.membership.Load(); m != nil && errors.Is(err, link.ErrWrongMember) {
		m.Find(to.Address)
	}
}

// IsUndelivered reports whether err proves that a call never reached the other member, and so had
// no effect.
func (*memberLinks) IsUndelivered(err error) bool {
	var down *link.DownError
	return errors.As(err, &down)
}

// storeNetwork implements cts.Network. It addresses members by store ID, which does not change on a
// restart.
type storeNetwork struct{ *memberLinks }

func (l storeNetwork) Listen() net.Listener { return l.raft }

// Dial opens a raft connection to the member whose data directory has the ID storeID.
func (l storeNetwork) Dial(ctx context.Context, storeID string) (net.Conn, error) {
	to, err := l.memberForStore(storeID)
	if err != nil {
		return nil, err
	}
	conn, err := l.link.Dial(ctx, toLinkMember(to))
	l.probeIfReplaced(to, err)
	return conn, err
}

// Call sends a request to the replicated store on the member whose data directory has the ID
// storeID, and returns the response.
func (l storeNetwork) Call(ctx context.Context, storeID string, body []byte) ([]byte, error) {
	to, err := l.memberForStore(storeID)
	if err != nil {
		return nil, err
	}
	return l.call(ctx, to, serviceStore, body)
}

// errUnknownAddress is returned for a call to a store whose member this process has never seen.
var errUnknownAddress = &link.DownError{Err: errors.New("the member's address is unknown")}

// memberForStore returns the live member whose data directory has the ID storeID. It falls back to
// the last member seen with that ID, because gossip may have dropped a member that is only slow or
// partitioned. A member that is too old for the feature level is never returned.
func (l storeNetwork) memberForStore(storeID string) (placement.Member, error) {
	for _, m := range l.View().Members() {
		if m.Store == storeID {
			return m, nil
		}
	}
	if m, _, ok := l.LastSeen(storeID); ok && m.Protocol >= l.featureLevel() {
		return m, nil
	}
	return placement.Member{}, errUnknownAddress
}

func (l storeNetwork) Handle(h func(ctx context.Context, from string, body []byte) ([]byte, error)) {
	l.link.Handle(serviceStore, h)
}

func (l storeNetwork) AnnounceClusterID(id [16]byte) {
	l.link.SetCluster(id)
	l.Announce(func(m *placement.Member) { m.Cluster = id })
}

func (l storeNetwork) AnnounceDiskLevel(disk int) {
	l.Announce(func(m *placement.Member) { m.Disk = disk })
}

func (l storeNetwork) AnnounceLevel(level, held int) {
	l.mu.Lock()
	l.level = max(l.level, level)
	l.mu.Unlock()
	l.Announce(func(m *placement.Member) { m.HeldLevel = held })
	if m := l.membership.Load(); m != nil {
		if err := m.RequireProtocol(level); err != nil {
			l.config.Log.Error("cannot announce the feature level to the other members", "err", err)
		}
	}
}

func (l storeNetwork) featureLevel() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.level
}

// AnnounceEpoch also contacts each member directly. Gossip sends an update only a few times, to
// random members, and after the loss of a site most of those are dead.
func (l storeNetwork) AnnounceEpoch(epoch uint64, promoted bool) {
	members := l.View().Members() // the new view omits the members of the earlier epoch
	l.Announce(func(m *placement.Member) { m.Epoch, m.Standby = max(m.Epoch, epoch), m.Standby && !promoted })
	membership := l.membership.Load()
	for _, m := range members {
		if membership != nil && m.ID != l.ID() {
			membership.Find(m.Address)
		}
	}
}

func (l storeNetwork) Peers() []placement.Member {
	// The store identifies its peers by the ID of their data directory (Member.Store), so omit
	// members that have not announced one. This member announces its own only when it joins gossip.
	return slices.DeleteFunc(l.View().Members(), func(m placement.Member) bool { return m.Store == "" })
}
