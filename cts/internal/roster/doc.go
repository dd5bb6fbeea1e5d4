// Package roster holds the membership rules of the store's raft group: which member bootstraps the
// cluster, which members are added, promoted or removed, and when a follower starts an early
// election.
//
// The package is pure: its functions take the current state and return the next action. A server is
// identified by its store ID, the random ID of its data directory, so a member with an empty disk
// is a new server.
//
// # Bootstrap
//
// A cluster starts with one member, which adds all others through the raft log. Members that are
// started with the same Expect choose that member by voting. Once at least Expect members without a
// cluster have found each other, the one with the smallest ID becomes the candidate
// ([PlanBootstrap]). It requests their votes ([Promise.Vote]), and bootstraps when it has Expect
// votes including its own ([Promise.HasWon]).
//
// Votes are saved to disk before they are sent, so they survive restarts. A member votes for one
// candidate. It switches to a candidate with a smaller ID only if its earlier choice has itself
// voted for that candidate, and so cannot win. Without this rule, members that discover each other
// in an unlucky order would split the vote and wait forever.
//
// Two candidates cannot both win. A candidate wins only while it votes for itself, so none of its
// voters can have switched, and two winners would need two disjoint sets of Expect members. Expect
// must therefore be more than half of all members that are started with it.
//
// # Membership changes
//
// The leader compares the raft configuration with the live members and makes one change at a time
// ([Policy.Reconcile]). All live members are added, and up to Policy.MaxVoters of them become
// voters. An odd number of voters is preferred, because one more voter increases the quorum without
// tolerating another failure. Four members are therefore three voters and one non-voter. Two
// members are both voters: each has all data, and writes need both.
//
// A dead voter is removed only if a quorum of the remaining voters, and at least two of them, are
// alive.
//
// # Leader failover
//
// A follower can start an election long before raft's election timeout ([Failover]). This package
// decides only when an election starts. Raft decides the winner, and read leases end based on
// clocks and the voters' responses. A false alarm therefore costs an election but never breaks a
// guarantee.
//
// When a follower's connection breaks or the leader is silent for a while, the follower probes the
// leader ([LeaderHealth]). It then asks the other voters, which probe the leader too
// ([VoterReport]). If a quorum has lost the leader, the voter with the longest log starts an
// election at once. The others wait for better candidates first ([Candidacy]), because simultaneous
// candidates can split the vote and must then wait for raft's timers.
package roster
