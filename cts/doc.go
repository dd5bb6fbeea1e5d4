// Package cts is Sojourn's replicated store, named after PingAM's Core Token Service. It holds
// sessions, tokens, identities and configuration, replicates them with raft and persists them in
// Badger.
//
// Any member accepts a write and forwards it to the leader. A write returns once it is durable and
// readable, and a logout returns once no member accepts the session. Every member serves reads
// locally under a read lease, and caches recently used sessions in memory. A member that may have
// stale data returns a *unavailable.Error, never "no such session". DESIGN.md explains the
// protocols and the on-disk format.
//
// Start with [Actor], whose comment follows one write through the code, and continue with write.go
// and forward.go. [Store] is the entry point. The rules for each kind of record are in the files
// named after it: sessions, directory, configuration, tokens and revocations.
package cts
