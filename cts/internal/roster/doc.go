// Package roster holds the membership rules of the store's raft group: which member bootstraps the
// cluster, which members are added, promoted, demoted or removed, and when a follower starts an
// early election.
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
// Many new members that start next to an existing cluster could find each other before they find
// the cluster. A candidate therefore also waits for its seed addresses to respond
// ([Ballot.CheckSeeds]).
//
// # Membership changes
//
// The leader compares the raft configuration with the live members and makes one change at a time
// ([Policy.Reconcile]). All live members are added. The leader then chooses the target set of
// voters among the members that are caught up, are not shutting down and are not standby members:
//
//   - The set has the largest odd size up to Policy.MaxVoters, because one more voter increases the
//     quorum without tolerating another failure. Two members are both voters.
//   - If the members span three zones, no zone gets a majority, even if the set is then smaller.
//     A member without a zone is not limited, and does not count towards the three zones.
//   - The leader and the current voters are preferred, so that few votes move.
//   - Voters that are down or leaving stay in the set if it would otherwise have fewer than three.
//     The exception is one of two voters that is shutting down, because the other could not go on.
//
// A vote moves by a promotion followed by a demotion. It moves at once if its voter is shutting
// down, and after Policy.MoveVoteAfter if its voter is down. A vote without a successor is given up
// only if the cluster then tolerates more failures or the loss of a zone, or if its voter is
// permanently gone. The restart of one of three or five members therefore changes nothing.
//
// No vote moves if the members that stay would be no quorum of the target set, as when the whole
// cluster shuts down. The leader never demotes itself, so a leader that stops in the middle of a
// change has the longest log and a vote in both configurations, and can be elected again.
//
// A member that shuts down asks the leader whether it may exit ([Policy.AssessDeparture]). The
// leader sees these requests in one order, so that members that stop together cannot each rely on
// the others' votes.
//
// A non-voter is removed once it is permanently gone. One of the last three voters is removed only
// after Policy.RemoveVoterAfter, and only if the other two are alive.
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
