package history

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"
)

// SessionVerdict is the result of checking the recorded session requests of a chaos run. Its
// integer slices hold session numbers in ascending order.
type SessionVerdict struct {
	// Acknowledged counts the sessions whose token a client received. LoggedOut counts those
	// sessions whose logout was acknowledged.
	Acknowledged int `json:"acknowledged"`
	LoggedOut    int `json:"loggedOut"`
	// Lost lists the sessions whose token a client received, but that a member did not find at the
	// end of the run, although no client tried to log them out.
	Lost []int `json:"lost,omitempty"`
	// ValidAfterLogout lists sessions that a member reported as valid in a read that started after
	// the logout was acknowledged.
	ValidAfterLogout []int `json:"undead,omitempty"`
	// Duplicated lists sessions whose login returned two different tokens.
	Duplicated []int `json:"doubled,omitempty"`
	// Inconsistent lists sessions that were valid on some members and invalid on others after all
	// faults were repaired. If a client's logout got no response, the session may be either valid
	// or invalid, but all members must agree.
	Inconsistent []int `json:"split,omitempty"`
	// WronglyRejected lists requests with valid credentials or a valid session that were rejected
	// as unauthorized or invalid. It excludes the reads that check every session at the end of the
	// run.
	WronglyRejected []Op `json:"denied,omitempty"`
	// InvalidResponses counts responses that a member must never send, even during a fault, such as
	// status 500.
	InvalidResponses int `json:"broken"`
	// MissingFinalReads counts the end-of-run session checks that were not sent or got no result.
	// Each acknowledged session must be read once on every member.
	MissingFinalReads int `json:"unread"`
	// NotLinearizable lists sessions whose history is not linearizable. Undecided lists sessions
	// for which the linearizability check timed out.
	NotLinearizable []int `json:"illegal,omitempty"`
	Undecided       []int `json:"undecided,omitempty"`
}

// CheckSessions checks the recorded logins, validations and logouts for sessions that were lost,
// duplicated, wrongly rejected or valid after logout, and for linearizability. The argument members
// is the cluster size: each session must have been read on every member at the end of the run.
func CheckSessions(ops []Op, members int) SessionVerdict {
	var v SessionVerdict
	bySession := map[int][]Op{}
	for _, op := range ops {
		if op.Outcome == InvalidResponse {
			v.InvalidResponses++
		}
		if op.Kind == Begin {
			if op.Outcome.isRejection() {
				v.WronglyRejected = append(v.WronglyRejected, op)
			}
			continue
		}
		bySession[op.Session] = append(bySession[op.Session], op)
	}
	for _, n := range slices.Sorted(maps.Keys(bySession)) {
		v.checkSession(n, bySession[n], members)
	}
	return v
}

// checkSession checks the operations of one session and adds its findings to v.
func (v *SessionVerdict) checkSession(session int, ops []Op, members int) {
	const never = time.Duration(1<<63 - 1)
	acknowledged, duplicated := false, false
	var token uint64
	logoutStart, logoutAcked := never, never // earliest start of a logout; earliest end of an acknowledged logout
	for _, op := range ops {
		switch {
		case op.Kind == Login && op.Outcome == OK:
			duplicated = duplicated || acknowledged && token != op.Token
			acknowledged, token = true, op.Token
		case op.Kind == Logout && op.Outcome != ConnRefused:
			logoutStart = min(logoutStart, op.Start)
			if op.Outcome == OK {
				logoutAcked = min(logoutAcked, op.End)
			}
		}
	}
	if duplicated {
		v.Duplicated = append(v.Duplicated, session)
	}
	validAfterLogout, lost, validCount := false, false, 0
	finalOutcomes := map[int]Outcome{} // result of the final read, by member index
	for _, op := range ops {
		switch {
		case op.Kind == Validate && op.Outcome == OK && op.Start > logoutAcked:
			validAfterLogout = true
		case op.Outcome.isRejection() && op.End < logoutStart && !op.Final:
			v.WronglyRejected = append(v.WronglyRejected, op)
		}
		if op.Final && op.Outcome.isDefinite() {
			finalOutcomes[op.Member] = op.Outcome
			lost = lost || op.Outcome.isRejection() && logoutStart == never
		}
	}
	if !acknowledged {
		return
	}
	v.Acknowledged++
	if logoutAcked != never {
		v.LoggedOut++
	}
	if validAfterLogout {
		v.ValidAfterLogout = append(v.ValidAfterLogout, session)
	}
	if lost {
		v.Lost = append(v.Lost, session)
	}
	for _, o := range finalOutcomes {
		if o == OK {
			validCount++
		}
	}
	if validCount > 0 && validCount < len(finalOutcomes) {
		v.Inconsistent = append(v.Inconsistent, session)
	}
	v.MissingFinalReads += members - len(finalOutcomes)
	switch checkSessionLinearizable(ops) {
	case resultNotLinearizable:
		v.NotLinearizable = append(v.NotLinearizable, session)
	case resultUndecided:
		v.Undecided = append(v.Undecided, session)
	case resultLinearizable:
	}
}

// Violation describes how a guarantee was violated. Guarantee is an ID from docs/architecture.md,
// such as "P4" (durable sessions).
type Violation struct{ Guarantee, Description string }

// violations collects a Violation for each failure count that is not zero.
type violations []Violation

// add records a violation of guarantee if count is positive. The description is count followed by
// the formatted message.
func (vs *violations) add(guarantee string, count int, format string, args ...any) {
	if count > 0 {
		*vs = append(*vs, Violation{guarantee, fmt.Sprintf("%d "+format, append([]any{count}, args...)...)})
	}
}

// err joins the descriptions of all violations into one error, or returns nil if there are none.
func (vs violations) err() error {
	var errs []error
	for _, violation := range vs {
		errs = append(errs, errors.New(violation.Description))
	}
	return errors.Join(errs...)
}

// Violations returns the violations of the session guarantees that the verdict shows.
func (v SessionVerdict) Violations() []Violation {
	var vs violations
	vs.add("P4", len(v.Lost), "of %d acknowledged sessions are lost, such as %v", v.Acknowledged, firstFew(v.Lost))
	vs.add("P5", len(v.ValidAfterLogout), "of %d sessions were valid after their acknowledged logout, such as %v", v.LoggedOut, firstFew(v.ValidAfterLogout))
	vs.add("P3", len(v.Duplicated), "journeys issued two session tokens, such as %v", firstFew(v.Duplicated))
	vs.add("P5", len(v.Inconsistent), "sessions are valid on some members but not on others, such as %v", firstFew(v.Inconsistent))
	vs.add("P6", len(v.WronglyRejected), "valid requests were rejected, such as %+v", firstFew(v.WronglyRejected))
	vs.add("P6", v.InvalidResponses, "responses were invalid")
	vs.add("P4", v.MissingFinalReads, "final reads got no response")
	vs.add("P4", len(v.NotLinearizable), "sessions have a history that is not linearizable, such as %v", firstFew(v.NotLinearizable))
	vs.add("P4", len(v.Undecided), "sessions have a history too complex to check, such as %v", firstFew(v.Undecided))
	return vs
}

// Err returns an error that describes all violated guarantees, or nil if there are none.
func (v SessionVerdict) Err() error { return violations(v.Violations()).err() }

func firstFew[T any](list []T) []T { return list[:min(len(list), 3)] }

// OpStats summarizes the operations of one kind during a time window. Durations are encoded in JSON
// as nanoseconds.
type OpStats struct {
	Kind Kind   `json:"-"`
	Name string `json:"kind"`
	// Attempts counts the operations that ended in the window. Outcomes breaks that count down,
	// indexed by Outcome.
	Attempts int                      `json:"attempts"`
	Outcomes [InvalidResponse + 1]int `json:"-"`
	// Failed counts the operations that failed for a reason other than a broken or refused
	// connection.
	Failed int `json:"failed"`
	// ConnectionErrors counts the operations whose connection broke or was refused.
	ConnectionErrors int `json:"severed"`
	// Gap is the longest period in which clients made attempts but none succeeded.
	Gap time.Duration `json:"gap"`
	// P50, P99 and Max are latencies of the successful operations.
	P50 time.Duration `json:"p50"`
	P99 time.Duration `json:"p99"`
	Max time.Duration `json:"max"`
}

// Summarize computes statistics for the operations of one kind in the time window [from, to]. It
// ignores reads that only check correctness (Op.Watch and Op.Final), because they do not represent
// client traffic. A period without successful requests counts only as far as it lies inside the
// window.
func Summarize(ops []Op, kind Kind, from, to time.Duration) OpStats {
	stats := OpStats{Kind: kind, Name: kind.String()}
	var overlapping []Op
	var latencies []time.Duration
	for _, op := range ops {
		if op.Kind != kind || op.Final || op.Watch || op.End <= from || op.Start >= to {
			continue
		}
		overlapping = append(overlapping, op)
		if op.End > to {
			continue
		}
		stats.Attempts++
		stats.Outcomes[op.Outcome]++
		switch op.Outcome {
		case OK, Gone:
			latencies = append(latencies, op.End-op.Start)
		case ConnBroken, ConnRefused:
			stats.ConnectionErrors++
		case Unauthorized, Unavailable, Timeout, InvalidResponse:
			stats.Failed++
		}
	}
	stats.Gap = longestGap(overlapping, from, to)
	slices.Sort(latencies)
	stats.P50, stats.P99, stats.Max = Quantile(latencies, 0.5), Quantile(latencies, 0.99), Quantile(latencies, 1)
	return stats
}

// longestGap returns the longest period within the time window [from, to] in which clients made
// attempts but none succeeded. It sorts ops in place.
func longestGap(ops []Op, from, to time.Duration) time.Duration {
	// Sort by end time. Among operations that end at the same instant, put successes last, so that
	// a simultaneous failure does not start a new period without service.
	slices.SortFunc(ops, func(a, b Op) int {
		return cmp.Or(cmp.Compare(a.End, b.End), cmp.Compare(successRank(a), successRank(b)))
	})
	// earliest[i] is the earliest start time among ops[i:]. A gap in service counts only from that
	// time, because no client was waiting before it.
	earliest := make([]time.Duration, len(ops)+1)
	earliest[len(ops)] = to
	for i, op := range slices.Backward(ops) {
		earliest[i] = min(earliest[i+1], op.Start)
	}
	var longest time.Duration
	last, next := from, 0 // end time of the latest success; index of the operation after it
	for i, op := range ops {
		if successRank(op) == 0 && i < len(ops)-1 {
			continue
		}
		longest = max(longest, min(op.End, to)-max(last, earliest[next]))
		last, next = op.End, i+1
	}
	return longest
}

// successRank returns 1 if op succeeded and 0 otherwise, for use as a sort key. The response that a
// session does not exist counts as a success.
func successRank(op Op) int {
	if op.Outcome == OK || op.Outcome == Gone {
		return 1
	}
	return 0
}

// Quantile returns the q-quantile of the sorted durations, for q from 0 to 1. It returns 0 for an
// empty slice.
func Quantile(sorted []time.Duration, q float64) time.Duration {
	if len(sorted) == 0 {
		return 0
	}
	return sorted[min(int(q*float64(len(sorted))), len(sorted)-1)]
}
