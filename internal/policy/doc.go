// Package policy decodes and evaluates PingAM's authorization policies, for the REST API and for forward auth.
//
// A Policy says which actions a subject may perform on some resources, under a condition. A Set indexes the policies
// of one policy set, and Set.Evaluate combines those that match a resource. The caller supplies the session, the
// account and the time, and acts on the Decision.
//
// Subjects and conditions have three values: true, false and unknown. A policy allows only if both are true, and
// denies unless one is false. So what cannot be evaluated never grants access, not even under NOT.
package policy
