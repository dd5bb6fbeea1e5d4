// Package sim contains only simulation tests. They run whole clusters in one process, in virtual
// time, on a network with failures that are generated from a seed.
//
// Each member runs everything that "sojourn serve" runs, from the HTTP server down to raft, Badger
// and gossip. Only the network and the clock are simulated. Process death, process pauses and disk
// failures are not: a crashing member loses its connections at once and is then shut down cleanly,
// and the disk never loses a write. Package e2e tests these failures with real processes.
package sim
