package simnet

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"net"
	"sync"
	"time"
)

const (
	defaultBuffer = 256 << 10
	hostsPerNet   = 250
)

// Options sets the properties of the network when no faults are injected.
type Options struct {
	Latency time.Duration // one-way delay between two hosts
	Jitter  time.Duration // maximum random delay that is added to Latency
	Buffer  int           // bytes that a stream buffers in each direction; 0 means 256 KiB
}

// Network is a set of simulated hosts and the paths between them. It is safe for concurrent use
// within the synctest bubble that created it.
type Network struct {
	seed uint64
	opts Options

	mu       sync.Mutex // guards the network and all its hosts, paths, streams and sockets
	machines map[string]*machine
	byIP     map[string]*machine
	paths    map[direction]*path
	streams  map[*stream]struct{}
	healed   signal
}

type direction struct{ from, to string }

// path holds the injected faults and the counters for one direction between two hosts.
type path struct {
	network *Network
	seed    uint64 // seed of this path's random decisions
	local   bool   // true for loopback traffic, which has no latency or faults

	cut         bool
	delay       time.Duration
	loss        float64
	segmentLoss float64
	streams     uint64 // counter that numbers the path's streams and handshake packets
	packets     uint64
}

// machine is a host name and IP address, which outlive a crash of the Host that uses them.
type machine struct {
	name string
	ip   net.IP
	host *Host // the running incarnation, or nil if there is none
}

// New returns a network without hosts. seed determines all simulated jitter and packet loss.
func New(seed uint64, opts Options) *Network {
	if opts.Latency < 0 || opts.Jitter < 0 || opts.Buffer < 0 {
		panic(fmt.Sprintf("simnet: negative option in %+v", opts))
	}
	opts.Buffer = cmp.Or(opts.Buffer, defaultBuffer)
	return &Network{
		seed:     seed,
		opts:     opts,
		machines: map[string]*machine{},
		byIP:     map[string]*machine{},
		paths:    map[direction]*path{},
		streams:  map[*stream]struct{}{},
		healed:   newSignal(),
	}
}

// Host returns the simulated process that runs on the named host. It starts a new one on first use
// and after a crash. Hosts get the IP addresses 10.0.0.1, 10.0.0.2 and so on, in order of first
// use.
func (n *Network) Host(name string) *Host {
	n.mu.Lock()
	defer n.mu.Unlock()
	m := n.machine(name)
	if m.host == nil {
		m.host = &Host{network: n, machine: m, listeners: map[int]*listener{}, packets: map[int]*packetConn{}, lastPort: firstEphemeralPort}
	}
	return m.host
}

// machine returns the simulated machine with the given name. On first use, it creates the machine
// and assigns it the next IP address.
func (n *Network) machine(name string) *machine {
	m := n.machines[name]
	if m == nil {
		i := len(n.machines)
		m = &machine{name: name, ip: net.IPv4(10, 0, byte(i/hostsPerNet), byte(1+i%hostsPerNet)).To4()} //nolint:gosec // tests have too few hosts to overflow a byte
		n.machines[name] = m
		n.byIP[m.ip.String()] = m
	}
	return m
}

// path returns the simulated one-way route from one host to another, creating it on first use.
func (n *Network) path(from, to string) *path {
	d := direction{from, to}
	p := n.paths[d]
	if p == nil {
		p = &path{network: n, seed: pathKey(n.seed, from, to), local: from == to}
		n.paths[d] = p
	}
	return p
}

// Cut partitions two hosts from each other in both directions.
func (n *Network) Cut(a, b string) {
	n.CutOneWay(a, b)
	n.CutOneWay(b, a)
}

// CutOneWay blocks all traffic from one host to another, but not the reverse direction.
func (n *Network) CutOneWay(from, to string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	p := n.path(from, to)
	if p.local || p.cut {
		return
	}
	p.cut = true
	now := time.Now()
	for s := range n.streams {
		for _, h := range s.pipes {
			if h.path == p {
				h.markArrived(now)
			}
		}
	}
}

// Heal removes all partitions, delays and packet loss from the network.
func (n *Network) Heal() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, p := range n.paths {
		p.delay, p.loss, p.segmentLoss = 0, 0, 0
	}
	for _, p := range n.paths {
		n.heal(p)
	}
}

// HealBetween removes all partitions, delays and packet loss between two hosts.
func (n *Network) HealBetween(a, b string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, p := range []*path{n.path(a, b), n.path(b, a)} {
		p.delay, p.loss, p.segmentLoss = 0, 0, 0
		n.heal(p)
	}
}

// heal ends the partition of one path, and releases the stream data and acknowledgments that it
// held back.
func (n *Network) heal(p *path) {
	if !p.cut {
		return
	}
	p.cut = false
	now := time.Now()
	for s := range n.streams {
		for _, h := range s.pipes {
			if h.path == p {
				h.retransmit(now)
			}
			if h.back == p {
				h.acknowledge()
			}
		}
		s.changed.broadcast()
	}
	n.healed.broadcast()
}

// Delay adds d to the latency between two hosts in both directions. Zero removes the delay.
func (n *Network) Delay(a, b string, d time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.path(a, b).delay, n.path(b, a).delay = d, d
}

// Loss drops packets between two hosts with probability p. Zero stops the loss. Streams are not
// affected, so use LoseSegments or Cut for them.
func (n *Network) Loss(a, b string, p float64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.path(a, b).loss, n.path(b, a).loss = p, p
}

// LoseSegments makes streams between two hosts lose each segment with probability p, which must be
// below 1. A lost segment stalls its stream until TCP would retransmit it. Zero stops the loss.
func (n *Network) LoseSegments(a, b string, p float64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.path(a, b).segmentLoss, n.path(b, a).segmentLoss = p, p
}

// Break resets all streams between two hosts, as a restarting firewall would.
func (n *Network) Break(a, b string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for s := range n.streams {
		from, to := s.ends[0].host.machine.name, s.ends[1].host.machine.name
		if from == a && to == b || from == b && to == a {
			for _, h := range s.pipes {
				h.end(errReset)
			}
			s.changed.broadcast()
		}
	}
}

// signal is a condition variable that is based on a channel, so that waits can time out. Network.mu
// guards it.
type signal struct{ ch chan struct{} }

func newSignal() signal { return signal{make(chan struct{})} }

func (s *signal) broadcast() {
	close(s.ch)
	s.ch = make(chan struct{})
}

// wait releases the network's lock until s is signaled or the deadline passes. A zero deadline
// means no timeout.
func (n *Network) wait(s *signal, deadline time.Time) {
	ch := s.ch
	n.mu.Unlock()
	defer n.mu.Lock()
	if deadline.IsZero() {
		<-ch
		return
	}
	timer := time.NewTimer(time.Until(deadline))
	defer timer.Stop()
	select {
	case <-ch:
	case <-timer.C:
	}
}

// earlierDeadline returns the earlier of two deadlines, where zero means no deadline.
func earlierDeadline(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

func expired(deadline, now time.Time) bool { return !deadline.IsZero() && !now.Before(deadline) }

// These constants name the purpose of a random decision, so that different purposes get independent
// random numbers.
const (
	forStream uint64 = iota + 1
	forPacket
	forLoss
	forSegmentLoss // must be last, because each retransmission uses the next value
)

// mix64 is the splitmix64 finalizer, which scrambles the bits of x.
func mix64(x uint64) uint64 {
	x ^= x >> 30
	x *= 0xbf58476d1ce4e5b9
	x ^= x >> 27
	x *= 0x94d049bb133111eb
	return x ^ x>>31
}

// pathKey derives the random seed for one direction between two hosts from the network's seed.
func pathKey(seed uint64, from, to string) uint64 {
	h := fnv.New64a()
	for _, name := range []string{from, to} {
		_, _ = h.Write([]byte(name))
		_, _ = h.Write([]byte{0})
	}
	return mix64(seed ^ mix64(h.Sum64()))
}

// random returns a pseudorandom number in [0, 1) for simulating jitter or packet loss. The result
// depends only on the path's seed and the arguments, so runs are reproducible. purpose identifies
// what the number is for, series identifies a sequence such as one stream, and event is the
// position in that sequence.
func (p *path) random(purpose, series, event uint64) float64 {
	x := p.seed
	for _, part := range [...]uint64{purpose, series, event} {
		x = mix64(x + part*0x9e3779b97f4a7c15)
	}
	return float64(x>>11) / (1 << 53)
}

// transitTime returns the latency of one packet or segment on the path, including injected delay
// and deterministic jitter.
func (p *path) transitTime(purpose, series, event uint64) time.Duration {
	if p.local {
		return 0
	}
	jitter := time.Duration(p.random(purpose, series, event) * float64(p.network.opts.Jitter))
	return p.network.opts.Latency + p.delay + jitter
}
