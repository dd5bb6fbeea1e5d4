// Package simnet simulates a network for tests, with TCP-like streams, UDP-like packets and fault
// injection. It is designed for the virtual time of testing/synctest, so create the Network inside
// the bubble. It starts no goroutines and blocks only on the bubble's channels and timers.
//
//	n := simnet.New(seed, simnet.Options{Latency: time.Millisecond})
//	ln, err := n.Host("a").Listen(7000)
//	conn, err := n.Host("b").Dial(ctx, "a:7000")
//	n.Cut("a", "b")  // conn stalls
//	n.Heal()         // conn resumes
//
// # Behavior
//
// Streams behave like TCP. Bytes arrive in order, one latency after they were written. A write
// blocks only when the peer is a full buffer behind. Bytes that a partition (a cut) holds back
// arrive one latency after it heals. A one-way partition holds back the bytes of that direction.
// The other direction continues until its buffer is full, because acknowledgments are blocked. A lost
// segment (Network.LoseSegments) and everything behind it arrive one retransmission timeout late.
//
// Connecting takes one round trip, blocks while either direction is cut, and times out after 127 s.
// It is refused if the port has no listener. A connection is established once it is in the
// listener's backlog of 128, even before it is accepted.
//
// After Close, the peer reads the remaining bytes and then io.EOF, or a reset if the closing side
// had unread bytes. Writing to a closed peer causes a reset.
//
// Packets behave like UDP, and may be lost or reordered. A packet is dropped if its direction is
// cut, the port has no socket, or 4096 packets are already queued there.
//
// Host.Crash simulates a process crash: listeners close, streams are reset and new connections are
// refused. Resets are delayed by latency and partitions like other data. The crashed Host stays
// unusable, so that its leftover goroutines cannot communicate. Network.Host returns a new
// incarnation with the same name and address. To simulate a machine that vanishes, cut it off and
// then crash it.
//
// Bandwidth is unlimited and packets are not fragmented. Traffic within one host is never delayed
// or cut.
//
// # Reproducibility
//
// Each random decision is a pure function of the seed, the source and destination hosts, the
// stream's number and the number of the packet or segment. There is no shared random number
// generator, so traffic between one pair of hosts never affects another pair. Virtual time is
// exact.
//
// The seed does not determine the order of goroutines that are runnable at the same virtual
// instant. Two goroutines that write to the same stream or send packets to the same host may swap
// their numbers. The same seed therefore gives the same latencies and losses at the same positions,
// but not always to the same messages. Run a failing seed several times to reproduce the failure.
package simnet
