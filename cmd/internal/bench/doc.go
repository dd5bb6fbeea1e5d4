// Package bench implements "sojourn bench", a closed-loop load generator. Each worker keeps one
// connection per member and sends its next request only after it has checked the previous response.
//
// A [Subject] is one kind of operation together with the check of its response. A wrong response
// counts as an error, and any error fails the run. In each round, workers repeat a subject's
// operation until the [RoundLimit] is reached, and record the latencies. The [Report] is computed
// only from the recorded results.
//
// The main metric is the server's CPU time per operation, read from the operating system. The
// baseline is "echo": a net/http server in a separate process that decodes a JSON body and encodes
// it again, under the same load in the same run. The rounds of all subjects are interleaved and
// ratios are computed within a round, so a temporary slowdown of the machine affects both sides of
// a ratio.
//
// A [Server] is a single member or a cluster. Its CPU time is the sum over its processes, and each
// worker sends requests to its members in round-robin order.
//
// Load is sent only to loopback addresses. [Command] starts the members and creates the journeys
// and users (servers.go). The file subject_specs.go lists all subjects and their baselines.
package bench
