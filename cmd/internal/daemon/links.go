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

	"sojourn/actors"
	"sojourn/cluster"
	"sojourn/cluster/link"
	"sojourn/cluster/placement"
	"sojourn/cmd/internal/config"
	"sojourn/cmd/internal/secret"
	"sojourn/cmd/internal/textfile"
	"sojourn/cts"
)

// The versions of what members say to each other that this one speaks.
const (
	oldestProtocol = placement.OldestProtocol
	protocol       = placement.Protocol
)

// What a call to another member is for.
const (
	callStore    byte = 1
	callJourneys byte = 2
	callLogins   byte = 3
)

// Net is the network below a member.
type Net interface {
	Listen(addr string) (net.Listener, error)
	ListenPacket(addr string) (net.PacketConn, error)
	Dial(ctx context.Context, addr string) (net.Conn, error)
}

// systemNet is the operating system's network.
type systemNet struct{}

// Listen is described at Net.
func (systemNet) Listen(addr string) (net.Listener, error) {
	return (&net.ListenConfig{}).Listen(context.Background(), "tcp", addr)
}

// ListenPacket is described at Net.
func (systemNet) ListenPacket(addr string) (net.PacketConn, error) {
	return (&net.ListenConfig{}).ListenPacket(context.Background(), "udp", addr)
}

// Dial is described at Net.
func (systemNet) Dial(ctx context.Context, addr string) (net.Conn, error) {
	return (&net.Dialer{}).DialContext(ctx, "tcp", addr)
}

// linksConfig is what a member tells others, and how.
type linksConfig struct {
	config.Cluster
	Name   string
	Secret secret.Secret
	Net    Net
	Log    *slog.Logger
}

// memberLinks is the side of a member that faces the others: how it reaches them, and whom it
// sees. Gossip, the store's log and calls between members share one port (package cluster/link).
// openLinks binds it and lets nobody in; Join makes the member known. A member alone has links
// too: its view is itself, and nobody can be called.
type memberLinks struct {
	config linksConfig
	link   *link.Link     // nil for a member alone
	udp    net.PacketConn // nil for a member alone
	// gossip and raft are nil for a member alone. Who comes before somebody
	// takes them waits.
	gossip, raft net.Listener

	// alone is a view of this member, until there is a membership.
	alone      atomic.Pointer[placement.View]
	membership atomic.Pointer[cluster.Membership]

	names memberNames // for the log

	// watching ends with the membership.
	watching sync.WaitGroup

	mu    sync.Mutex              // held while what is below changes
	self  placement.Member        // what the others are told
	known map[string]acquaintance // by store
}

type acquaintance struct {
	placement.Member
	seen time.Time // when it was in a view last
}

const maxKnown = 256

// errAlone is the answer to a call that a member alone cannot make.
var errAlone = &link.DownError{Err: errors.New("this member has no cluster address")}

// openLinks opens the cluster's port, if there is to be one, and takes nobody in yet.
func openLinks(c linksConfig) (_ *memberLinks, err error) {
	n := &memberLinks{config: c, known: map[string]acquaintance{}}
	n.config.Log = slog.New(memberLogHandler{c.Log.Handler(), n.findMemberName})
	id := make([]byte, 16)
	_, _ = rand.Read(id) // never fails
	n.self = placement.Member{
		ID: placement.MemberID(fmt.Sprintf("%x", id)), Name: c.Name, Expect: c.Expect, Protocol: protocol,
		Starting: true,
	}
	if c.Addr != "" {
		if err := n.open(c.Cluster); err != nil {
			return nil, fmt.Errorf("cluster port: %w", err)
		}
	}
	n.note()
	return n, nil
}

func (n *memberLinks) note() {
	view := placement.NewView(0, n.self)
	n.alone.Store(&view)
}

func (n *memberLinks) open(c config.Cluster) error {
	credentials, err := n.credentials(c)
	if err != nil {
		return err
	}
	listener, err := n.listen(c.Addr)
	if err != nil {
		return err
	}
	n.link, err = link.New(link.Config{
		Listener: listener,
		Dial:     n.config.Net.Dial,
		TLS:      credentials,
		Member:   string(n.self.ID),
		Slow:     c.Slow,
		Log:      n.config.Log.With("part", "link"),
	})
	if err != nil {
		return errors.Join(err, listener.Close(), n.udp.Close())
	}
	n.gossip, n.raft = n.link.Listen(link.Gossip), n.link.Listen(link.Raft)
	_, port, err := net.SplitHostPort(listener.Addr().String())
	if err != nil {
		return errors.Join(err, n.Close())
	}
	n.self.Address = c.Advertised(port)
	return nil
}

// tries to find a port that is free for both protocols, when the kernel chooses.
const tries = 16

func (n *memberLinks) listen(addr string) (net.Listener, error) {
	var faults error
	for range tries {
		listener, err := n.config.Net.Listen(addr)
		if err != nil {
			return nil, err
		}
		n.udp, err = n.config.Net.ListenPacket(listener.Addr().String())
		if err == nil {
			return listener, nil
		}
		faults = errors.Join(err, listener.Close())
		if _, port, _ := net.SplitHostPort(addr); port != "0" {
			break
		}
	}
	return nil, faults
}

func (n *memberLinks) credentials(c config.Cluster) (*link.Credentials, error) {
	if c.TLSCert != "" {
		return link.LoadCredentials(c.TLSCert, c.TLSKey, c.TLSCA, textfile.ReadArmour)
	}
	seeds := n.accepted(secret.MemberCA)
	return link.DeriveCredentials(seeds[0], string(n.self.ID), rand.Reader, seeds[1:]...)
}

// accepted are the keys of a purpose by which others get in, the one in use first.
func (n *memberLinks) accepted(p secret.Purpose) [][]byte {
	var all [][]byte
	for _, s := range n.config.Secret.Accepted() {
		all = append(all, s.Derive(p))
	}
	return all
}

// Join makes this member known: from now on others send it work. former are the addresses
// of the members of its cluster, by store, as it knows them from before its start.
func (n *memberLinks) Join(ctx context.Context, http net.Addr, store string, former map[string]string) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.self.HTTP, n.self.Store = http.String(), store
	n.note()
	if n.link == nil {
		return nil
	}
	m, err := cluster.Join(ctx, cluster.Config{
		Self:           n.self,
		OldestProtocol: oldestProtocol,
		Keys:           n.accepted(secret.Gossip),
		Seeds:          n.config.Join,
		FormerPeers:    former,
		Stream:         n.gossip,
		DialStream: func(ctx context.Context, addr string) (net.Conn, error) {
			return n.link.DialGossip(ctx, addr)
		},
		Packets: n.udp,
		Slow:    n.config.Slow,
		Log:     n.config.Log.With("part", "cluster"),
	})
	if err != nil {
		return fmt.Errorf("join the cluster: %w", err)
	}
	n.membership.Store(m)
	n.watching.Go(func() {
		var before placement.View
		for view := range m.Watch(context.Background()) { // ends with the membership
			n.remember(before)
			n.remember(view)
			before = view
		}
	})
	return nil
}

// remember notes who is in a view, or was until now.
func (n *memberLinks) remember(v placement.View) {
	n.names.addView(v)
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, m := range v.Members() {
		if _, known := n.known[m.Store]; known || len(n.known) < maxKnown {
			n.known[m.Store] = acquaintance{Member: m, seen: time.Now()}
		}
	}
}

// Met tells what is remembered of a store's member, and when it was in a view last.
func (n *memberLinks) Met(store string) (m placement.Member, seen time.Time, ok bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	a, ok := n.known[store]
	return a.Member, a.seen, ok
}

// View is the members as this one sees them, itself among them.
func (n *memberLinks) View() placement.View {
	if m := n.membership.Load(); m != nil {
		return m.View()
	}
	return *n.alone.Load()
}

// Announce changes what the others are told of this member.
func (n *memberLinks) Announce(change func(*placement.Member)) {
	n.mu.Lock()
	change(&n.self)
	n.note()
	n.mu.Unlock()
	if m := n.membership.Load(); m != nil {
		if err := m.Announce(change); err != nil {
			n.config.Log.Error("cannot announce this member's state to the other members", "err", err)
		}
	}
}

const farewell = time.Second

// Leave says good-bye to the others. It returns when they are told, or will not be.
func (n *memberLinks) Leave() {
	m := n.membership.Load()
	if m == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), farewell)
	defer cancel()
	if err := m.Leave(ctx); err != nil { // they will notice
		n.config.Log.Info("cannot confirm that the other members know this member has left", "err", err)
	}
}

// Close closes the port.
func (n *memberLinks) Close() error {
	var errs []error
	if m := n.membership.Load(); m != nil {
		errs = append(errs, m.Close())
		n.watching.Wait()
	} else if n.udp != nil {
		errs = append(errs, n.udp.Close())
	}
	if n.link != nil {
		errs = append(errs, n.link.Close())
	}
	return errors.Join(errs...)
}

// ID is that of this run of the member.
func (n *memberLinks) ID() placement.MemberID { return n.self.ID }

// Address is where the others reach this member; empty for a member alone.
func (n *memberLinks) Address() string { return n.self.Address }

// Serve takes the calls of journeys at other members: p sees them first.
func (n *memberLinks) Serve(p link.InlineHandler, h link.Handler) {
	if n.link != nil {
		n.link.HandleInline(callJourneys, p)
		n.link.Handle(callJourneys, h)
	}
}

// Store is the network of the token store; nil for a member alone.
func (n *memberLinks) Store() cts.Network {
	if n.link == nil {
		return nil
	}
	return storeNetwork{n}
}

func (n *memberLinks) call(ctx context.Context, to placement.Member, service byte, body []byte) ([]byte, error) {
	if n.link == nil {
		return nil, errAlone
	}
	answer, err := n.link.Call(ctx, linked(to), service, body)
	n.heed(to, err)
	return answer, err
}

func linked(m placement.Member) link.Member { return link.Member{ID: string(m.ID), Addr: m.Address} }

// heed has gossip find out who is at a member's address when that is somebody else:
// a member that was restarted is known at once then.
func (n *memberLinks) heed(to placement.Member, err error) {
	if m := n.membership.Load(); m != nil && errors.Is(err, link.ErrWrongMember) {
		m.Find(to.Address)
	}
}

// NotDone reports for certain that what a call asked for did not happen.
func (*memberLinks) IsUndelivered(err error) bool {
	var down *link.DownError
	return errors.As(err, &down)
}

type storeNetwork struct{ *memberLinks }

func (n storeNetwork) Listen() net.Listener { return n.raft }

func (n storeNetwork) Dial(ctx context.Context, store string) (net.Conn, error) {
	to, err := n.user(store)
	if err != nil {
		return nil, err
	}
	conn, err := n.link.Dial(ctx, linked(to))
	n.heed(to, err)
	return conn, err
}

func (n storeNetwork) Call(ctx context.Context, store string, body []byte) ([]byte, error) {
	to, err := n.user(store)
	if err != nil {
		return nil, err
	}
	return n.call(ctx, to, callStore, body)
}

// errUnmet is the answer to a call to a store that this process has never seen.
var errUnmet = &link.DownError{Err: errors.New("the member's address is unknown")}

// user is the member that uses a store, or did when it was seen last: gossip may have
// given it up while it is only slow, or cut off.
func (n storeNetwork) user(store string) (placement.Member, error) {
	for _, m := range n.View().Members() {
		if m.Store == store {
			return m, nil
		}
	}
	if m, _, met := n.Met(store); met {
		return m, nil
	}
	return placement.Member{}, errUnmet
}

func (n storeNetwork) Handle(h func(ctx context.Context, from string, body []byte) ([]byte, error)) {
	n.link.Handle(callStore, h)
}

func (n storeNetwork) AnnounceClusterID(id [16]byte) {
	n.link.SetCluster(id)
	n.Announce(func(m *placement.Member) { m.Cluster = id })
}

func (n storeNetwork) AnnounceDiskLevel(disk int) {
	n.Announce(func(m *placement.Member) { m.Disk = disk })
}

func (n storeNetwork) Peers() []placement.Member {
	// This one has no store before it has joined.
	return slices.DeleteFunc(n.View().Members(), func(m placement.Member) bool { return m.Store == "" })
}

// Journeys is the network of the journeys.
func (n *memberLinks) Journeys() actors.Transport { return journeyPeers{n} }

type journeyPeers struct{ *memberLinks }

func (n journeyPeers) Call(ctx context.Context, m placement.Member, body []byte) ([]byte, error) {
	return n.call(ctx, m, callJourneys, body)
}

func (n journeyPeers) Send(until time.Time, m placement.Member, body []byte, then func([]byte, error)) {
	if n.link == nil {
		then(nil, errAlone)
		return
	}
	n.link.Send(until, linked(m), callJourneys, body, func(answer []byte, err error) {
		n.heed(m, err)
		then(answer, err)
	})
}

func (n journeyPeers) Silent(m placement.Member) bool {
	return n.link != nil && n.link.IsUnresponsive(linked(m))
}
