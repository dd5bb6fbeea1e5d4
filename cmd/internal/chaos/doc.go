// Package chaos implements "sojourn chaos", which injects faults into a cluster under load and
// checks that Sojourn's guarantees hold.
//
// A [Scenario] lists the members, the faults and the limits. [Run] starts the members (package
// fleet), generates a steady load (package load) and executes the scenario's steps. It then repairs
// all faults, reads every acknowledged session and every administrative change on every member, and
// checks the recorded requests (package history).
//
// A [Plan] creates the standard scenarios, which repeat a fault at intervals. [Attach] checks a
// running cluster in which the operator injects the faults. The [Report] has a [Row] for each step,
// a [FaultSummary] for each kind of fault, and a verdict on each [Guarantee]. [Command] provides
// the command line.
package chaos
