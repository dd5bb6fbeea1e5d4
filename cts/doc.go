// Package cts is the token store: sessions, identities and configuration,
// replicated by raft and kept in Badger.
//
// A write may be asked of any member: it is carried out where the leader is,
// through raft's log, and returns when it is durable and can be read. Every
// member answers reads under a lease, sessions from memory when they are hot; a
// logout returns when no member calls its session valid. A store that cannot
// be sure of its answer gives none: it returns a *unavailable.Error,
// never "no such session". DESIGN.md tells how, and what lies on the disk.
//
// Begin with [Actor], whose comment tells the life of one write; write.go and forward.go are
// the rest of it. [Store] is the door. What holds for each kind of record stands in files of
// its name: sessions, directory, configuration, tokens, denials.
package cts
