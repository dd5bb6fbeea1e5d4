// Package lease implements the read lease protocol. It decides which members may serve reads from
// their local copy, and how long a write must wait until no member can return data from before the
// write.
//
// The package is pure: it uses no goroutines, locks, clocks or network. Times are passed in as
// durations since an arbitrary origin on the member's own clock. That clock must be monotonic and
// keep running during suspend (CLOCK_BOOTTIME). The clocks of two members may have any offset, but
// their rates may differ by at most 5 percent. No type is safe for concurrent use.
//
// # Roles
//
// Every member, including non-voters and the leader, has a [Holder]. Every [Timing.RenewInterval],
// the member reads its clock and requests a [Grant] from the leader. The grant is a lease of
// duration D from that clock reading. It is usable once the member has applied the log index
// MinIndex. The member serves a read only if it has a usable lease that ends after the read started.
// A read may wait for such a lease, and may use it even if it has expired since. An idle member
// renews half as often ([Timing.IdleRenewThreshold]).
//
// A member that would slow down writes gets a read index instead ([Granter.GrantIndex]): a lease
// with D = 0, which covers only the reads that started before the request. No write waits for it.
//
// The leader has a [Granter]. It grants leases while a quorum of voters has confirmed its term
// within the last V. Every [Timing.ConfirmInterval], it reads its clock and asks each voter,
// including itself, for its term. It asks less often while it serves no reads
// ([Timing.IdleConfirmInterval]). The proof does not depend on these intervals.
//
// The voters' responses also give the leader its own lease, which lasts for [Timing.LeaderLease]
// from the latest instant after which a quorum confirmed the term ([Granter.GrantSelf]). Before a
// new leader asks any voter, it gives up all leases from other leaders ([Holder.BecomeLeader]).
// A leader that is far from its quorum asks the voters for an extended lease, which lasts for D
// ([Granter.BeginQuery]).
//
// A [Voter] holds the state that a voter needs to respond to these term queries.
//
// # What a write waits for
//
// Suppose that a logout is committed at index i and the leader has applied it. [Granter.Holders]
// then lists all other members that may hold a lease. The logout is acknowledged once each of them
// has acknowledged a tombstone for the session, has applied i, or has let its lease expire. A
// member that is being removed gets no more grants, and is removed after its lease has expired
// ([Granter.Evict]).
//
// A member that shuts down releases its lease, so that writes need not wait for it. It drops all
// its leases, stops renewing and notifies the leader ([Granter.Release]). The leader then
// disregards its own grants to that member and those of earlier leaders. A release applies to one
// raft term. The member has stored that term on disk, so its next process accepts no lease from an
// older term. A release also applies to only one process, because the next process may already hold
// a lease when a delayed release arrives.
//
// # Proof: a read that starts after the acknowledgment does not see the session
//
// Suppose that leader L of term T has acknowledged the logout, and that member N reads under a
// lease that leader L' granted in term T'. The lease ends after the read started, and so after the
// acknowledgment. Suppose also that N has neither the tombstone nor index i.
//
// Case T' = T. If the lease was granted after the call to [Granter.Holders], its MinIndex is at
// least i, so N cannot use it. If it was granted before, Holders listed N and L waited for the
// lease to expire. N counts D from before it sent the request, and L counts D plus clock drift from
// after it received the request, so N's lease ended first. A read index was requested after the
// read started, so it was granted after the call to Holders.
//
// Case T' > T. Before it granted leases, L' applied an entry from term T', which follows all
// earlier committed entries including i. So MinIndex is at least i.
//
// Case T' < T. L' relied on a quorum M' of its configuration C' that responded "term T'" after some
// instant tv. It granted the lease less than V after tv, so the lease ends at most V + D after tv
// on the slowest clock, or [Timing.Wait] after tv on any clock. L treats all members as lease
// holders until Wait after an instant that is not before tv. L has two such instants.
//
// The first instant is L's election. The first leader after T' was elected by a quorum of C' or of
// an adjacent configuration, and that quorum shares a voter with M'. This voter responded "term T'"
// before it voted in a higher term, so it voted after tv. Any further configuration was written by
// that leader or a later one.
//
// The second instant is the start of the quiet period of a quorum M of L's configuration C. It is
// usually much earlier, so after a crash of L' most of the wait is over when L is elected. Each
// voter in M responded "term T" and reported its quiet period: the time since it last responded in
// an older term, applied a new configuration or restarted. C is committed, and every voter in M has
// applied it. Let x be the latest start of a quiet period in M.
//
//   - If C is C' or adjacent to it, M and M' share a voter. That voter responded to L' after tv,
//     and x is not before this response, because the voter remembers it or has restarted since.
//     After responding in T, it never responds in T' again.
//   - If C is further from C', it was written after L' granted the lease, either by L' or by a
//     leader elected after tv. Every voter in M applied C after that, and remembers when or has
//     restarted since.
//
// If N is L' itself, its own lease ends LeaderLease after tv, so L waits for LeaderLease instead of
// V + D. For this, L must know that N holds no lease from another leader, which the next section
// shows.
//
// The case of a distant configuration is the reason why a Voter tracks the configuration index.
// Without it, a cluster that replaced most of its voters within one lease duration could elect a
// leader with a quorum that no earlier leader ever queried. That quorum would truthfully report a
// long quiet period.
//
// # Proof: writes wait only for a former leader's own lease
//
// After a leader crash, logouts would wait for V + D although the leader held only its own short
// lease. To avoid this, each voter in M also reports the last older term in which it responded, and
// the leader that queried it in that term. It reports them only if that happened under C and in its
// current process. Suppose that all voters in M report a leader. Let B be the highest reported term
// and F its leader. Then F holds no lease that another leader L" granted in any term T" before T.
//
// Case T" < B. F sent queries as the leader of B, so it had already given up its leases, and B was
// its raft term on disk. Since then it has accepted no grant from an older term
// ([Holder.AddGrant]).
//
// Case T" = B. A term has only one leader.
//
// Case T" > B. A quorum M" of a configuration C" responded in T" before L" granted the lease. If C"
// is C or adjacent to it, a voter in both quorums would report T", a later term or no leader. If C"
// is further away, C was written by L" or a later leader, in term T" or later. But the voter that
// reported B had applied C when it responded in B, and a log never has an entry from a term after
// raft's current term.
//
// By the argument of the previous section, any lease that F granted itself in an older term ends
// LeaderLease after x, unless it is an extended lease.
//
// # Proof: an extended lease has expired before its holder is reported
//
// An extended lease ends D after tv, so Wait covers it. It remains to show that if L identifies F
// as above, F's extended leases ended before x. F gave up those of earlier terms when it became the
// leader of B. In term B, a quorum M' of F's configuration C' agreed to the extension after tv. C
// was written in term B or earlier, and F replaces its leases before each configuration change, so
// C is C' or adjacent to it. M and M' therefore share a voter, and that voter reported F. So after
// it agreed, it accepted F's name from another query, and x is not before its response.
//
//   - If F sent that query after it asked for the extension, the lease had expired, because F does
//     not name itself earlier.
//   - If F sent it before, the call had returned when F asked for the extension, so the query
//     cannot reach a later process of the voter. The process that agreed ignores names until the
//     lease has expired.
//
// A release that predates extended leases rejects the request for one, so it is never in M'. As L,
// it needs no change, because the voters withhold F's name. It is never granted a read index.
//
// # Promotions and demotions
//
// Two configurations are adjacent if they differ in one server, so a promotion or a demotion leads
// to an adjacent configuration, and any two of their quorums share a voter. A vote moves in two
// such changes, and the second starts only after the first is committed. A demoted member remains a
// possible lease holder, so its lease need not expire first. Its earlier responses stop counting
// towards a quorum ([Granter.SetConfiguration]). If it is promoted again, its quiet period starts
// anew, because it has applied a new configuration.
//
// # Assumptions
//
// The proofs assume nothing about election timeouts, heartbeats, votes after a restart, message
// delays or wall clocks. Two limits remain. If a machine's clock is stopped, for example by a
// hypervisor, the member serves reads after it resumes for the remainder of D on its clock. The
// proofs also do not cover raft.RecoverCluster, before which every member must have been stopped
// for Wait, or the promotion of a standby site, which the former primary site's leases can outlast.
package lease
