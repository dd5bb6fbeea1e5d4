// Package register implements a Paxos register, the consensus protocol that replicates the state of
// a login in progress. It is Multi-Paxos with a single value instead of a log: each login has one
// [Record], which one leader at a time overwrites and a majority of the login's replicas stores.
//
// The package is pure: it has no I/O, clock or goroutine. Package replica sends the messages. The
// tests run randomized simulations with network faults, false suspicions and crashes, and show that
// each rule below is necessary.
//
// # Paxos terms
//
//   - An [Epoch] is a ballot number.
//   - An [Acceptor] is one member's acceptor state for one login: the highest epoch that it has
//     promised, and the newest record that it has accepted.
//   - A [Takeover] is the proposer's side of phase 1 (prepare and promise).
//   - An [AcceptRound] is the proposer's side of phase 2 (accept).
//   - The leader is the proposer that has completed phase 1. It is unrelated to the cluster's Raft
//     leader.
//   - A record is committed (chosen) when a majority of its replica set has accepted it.
//
// # The protocol
//
// The leader proposes one record after another under its epoch, with one phase 2 round each. A
// client learns the content of a record only after the record is committed.
//
// Any other member that receives a request for the login takes it over. The new proposer picks a
// higher epoch, and collects promises from a majority of the acceptors to reject all lower epochs.
// It adopts the newest record that they report, and commits that record, or the next one, under its
// own epoch before it replies. Safety does not depend on clocks, leases or membership: a false
// suspicion costs only one extra round.
//
// A login that has only shown its first page has no record. Its trace names the initial replica
// set, and the protocol treats that set as an implicit record with epoch zero. The first member of
// the initial set may skip phase 1 ([Acceptor.PromiseInitialEpoch]). It uses the lowest possible
// epoch, so there is no earlier record that it would have to adopt.
//
// # Safety: two leaders never commit different steps
//
// Suppose that record r is committed under epoch E, and another proposer completes phase 1 with a
// higher epoch F. A majority accepted r and a majority promised F, so at least one acceptor did
// both. That acceptor accepted r first, because after promising F it would have rejected r. Its
// promise therefore reported r or a newer record. A newer record was proposed after r under E, or
// under an epoch between E and F. By induction on the epochs from E upward, every such record
// descends from r. The new leader therefore continues from r or from a descendant of r.
//
// Neither leader needs to know that r was committed. However, the new leader must commit what it
// adopted under its own epoch before relying on it. A record that only a minority accepted can be
// found by one takeover and missed by the next, until a majority has accepted it under a newer
// epoch.
//
// The proof requires that Epoch and Seq identify a record uniquely. Each epoch is therefore used
// for one takeover by one process ([Acceptor.PromiseNextEpoch]), and each record directly follows
// the previous one ([Acceptor.Propose]). A leader continues from its last proposal even if it does
// not know whether that proposal was committed. The proof also requires that acceptors never
// forget. Acceptor state is held in memory, so a restarted process counts as a new member.
//
// # Changing the replica set (joint consensus)
//
// Majorities of two different sets need not intersect. As in Raft's joint consensus, a record that
// changes the set therefore names both sets (Replicas and PrevReplicas) and needs a majority of
// each. A proposer that collects promises from a majority of the old set either finds the change,
// and must then contact the new set too, or has fenced it, because the change cannot commit without
// the old set. A change begins only after the previous change is committed and settled.
//
// A second record, without PrevReplicas, settles the change. Until then, the login needs majorities
// of both sets, and the replaced member still counts. An idle login would therefore be lost when a
// second member terminates. The settling record must wait until the change is committed, because
// before that the old set may not know of the new one.
//
// A member that has left the set retains a stub until the login expires: the settled record without
// its body. If former replicas forgot the login, a majority of the old set might report no record,
// and a proposer would start the login again. Stubs are sent only after the settled record is
// committed, because until then a departing member may hold the only body. A majority of the set
// that a stub names thus has the body, so a proposer follows a stub to that set and never adopts
// it.
//
// # Sets of two members
//
// A majority of two is both members. If one has exited, the other is a quorum by itself,
// because every committed record was accepted by both, or by the survivor after the termination.
// Only the registry of retired processes can establish a termination; a failure detector cannot.
// The proposer must know of the termination before it contacts the survivor. Otherwise, one
// proposer could combine an old response from A with the termination of B, while another combines
// an old response from B with the termination of A.
//
// # Obligations of the caller
//
//   - Store the updated Acceptor before sending its response.
//   - Retain an Acceptor as long as any authId of the login is valid, even if it holds only a
//     promise. A record never expires earlier than its predecessor.
//   - Base every reply to a client, even a rejection, on a committed record. A local copy may be
//     stale, so propose it again if necessary.
//   - Assume nothing about an unreachable member. The outcome is then Unavailable, not NotFound.
package register
