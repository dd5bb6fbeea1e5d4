// Package replica replicates each login in progress in the memory of several members, using Paxos.
//
// A login's state is one record, which a majority of its replicas must accept before the client
// gets a reply. [Replicas] plays this member's roles in the protocol: it stores records and
// promises as an acceptor, proposes records as a leader, and repairs replica sets when members
// leave or fail.
//
// To run a step, a member needs the login's [Leadership]. It either has that already
// ([Replicas.LocalLeadership]) or gains it with Paxos phase 1 ([Replicas.TakeOver]).
// [Replicas.CommitNext] then commits the next record with Paxos phase 2.
//
// Package register implements the protocol and contains its safety proof. This package inspects the
// body of a record only through record.Status.
package replica
