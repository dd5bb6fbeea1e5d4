// Package clock decides whether this member may act on its wall clock.
//
// A [Guard] compares the wall clock with those of the other members about once a second. Between
// comparisons it checks the wall clock against a monotonic clock at every use, so that a jump is
// noticed before anything acts on it. Components take the time from [Guard.Now], and do nothing
// that depends on the time while [Guard.Err] returns an error.
//
// The rules are pure: verdict.go evaluates one comparison, and state.go applies the result.
// cluster/DESIGN.md explains what they guarantee.
package clock
