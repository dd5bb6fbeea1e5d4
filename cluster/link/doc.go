// Package link carries all TCP traffic between members over one port: gossip streams, raft streams
// and RPC calls.
//
// # Connections
//
// Every connection uses mutual TLS 1.3 with the ALPN protocol sojourn/1. Credentials describes
// which peers are accepted. After the TLS handshake, the dialing side sends a preamble and waits
// for the response:
//
//	"SJRN"   4   magic
//	length   2   bytes that follow, at most 512
//	min max  1+1 protocol versions that the sender supports
//	kind     1   1 gossip, 2 raft, 3 RPC
//	cluster  16  sender's cluster ID, or zero if it has none yet
//	member   1+n sender's member ID, prefixed with its length
//	claim    n   optional, see below
//
// The response is:
//
//	"SJRN"   4   magic
//	length   2   bytes that follow, at most 512
//	status   1   0 if accepted, otherwise a Refusal
//	version  1   protocol version of this connection
//	cluster  16  acceptor's cluster ID
//	member   1+n acceptor's member ID
//	detail   1+n human-readable reason for a refusal
//	claim    n   optional, see below
//
// A process that has opened its data directory adds a claim, by which its peers recognize and refuse
// a copy of a running member's directory (see Directory):
//
//	store    1+n ID of the data directory
//	lock     1+n identifies the process's lock on the directory, and may be empty
//	age      8   nanoseconds since the process opened the directory
//
// This preamble opens an RPC connection from member "7f", which supports only version 1 and has no
// cluster ID:
//
//	53 4a 52 4e  00 16  01 01  03  00*16  02 37 66
//
// Trailing bytes are ignored, so that later versions can add fields. Both sides log a refusal, at
// most once a minute for each peer and reason.
//
// Only the response proves that the peer is alive. The kernel still accepts connections briefly for
// a dying process, and for a paused process until its backlog is full. No request is sent before
// the response arrives, so every failure up to that point is a DownError.
//
// # RPC calls
//
// A call is addressed to a member ID as well as an address, and is never delivered to another
// process. The preamble response identifies the process at the address. A restarted process has
// forgotten its predecessor's Paxos promises, so it must not respond in its place. Only gossip
// streams accept any process.
//
// A member has one RPC connection to each address that it calls. The connection is opened on first
// use and stays open while idle. Both directions use this frame:
//
//	length   4   bytes that follow, at most 14 + 4 MiB
//	id       8   identifies the call on this connection
//	kind     1   1 request, 2 response, 3 error, 4 refusal, 5 ping, 6 pong
//	sub      1   request: the service; refusal: the reason
//	arg      4   request: timeout in milliseconds, 0 for none; error: its code
//	body     n
//
// This frame is request 1 for service 2, with a timeout of one second and the body "hi":
//
//	00 00 00 10  00 00 00 00 00 00 00 01  01  02  00 00 03 e8  68 69
//
// Writes are batched. A goroutine that has a frame writes it together with all queued frames, and
// other goroutines only queue while it writes. A response is written by its handler's goroutine. An
// InlineHandler runs on the goroutine that reads the connection, because waking another goroutine
// costs more than most responses.
//
// A caller must not block beyond its context. It therefore writes its own request only while at
// most 4 KiB of requests may be unread at the peer, which fits any socket buffer. Each direction
// has a background goroutine that writes all other frames.
//
// # Results of a call
//
// A call ends in one of four ways:
//
//   - The handler's response.
//   - A RemoteError, which is the handler's error.
//   - A DownError: the handler certainly did not run, so the caller can try another member at once.
//   - A LostError: the request was sent but no response arrived, so it may have been executed.
//
// A broken connection fails all its calls immediately. Calls that were not yet written are retried
// once on a new connection, or fail with a DownError.
//
// # Dead connections
//
// A peer can stop responding without closing the connection, because its host is gone, a firewall
// drops packets or its process is paused. While calls are in flight, this is detected after 1.5 to
// 1.75 s. The caller pings every 500 ms, checks every 250 ms whether any data has arrived, and
// closes the connection after six checks without data. It counts checks instead of elapsed time, so
// that a process that was paused itself does not mistake the peer for dead.
//
// While a connection is in use, each check also sends a ping to measure the round trip. A distant
// peer gets two more checks for every 62.5 ms of round trip, up to eight more.
//
// A ping can be delayed behind large requests, so a member sends a pong for every 64 KiB that it
// reads. An idle connection is pinged after five seconds. TCP keepalive is not sufficient, because
// the kernel responds to it even if the process is paused.
//
// # Limits
//
//	request or response body         4 MiB, then ErrTooLarge
//	calls in flight to one address   4096, further calls wait
//	running requests from one peer   4096 and 64 MiB, then ErrBusy
//	concurrent handshakes            256, further connections are closed
//	connect timeout                  1 s, plus 1 s for handshake and preamble
//	streams waiting for Accept       64 of each kind, further streams are closed
//	error message                    1 KiB, longer messages are truncated
package link
