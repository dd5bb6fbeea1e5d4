// Package effect performs the side effects that journey nodes request: it checks passwords, updates
// users, sends email and push notifications, creates and reads persistent cookies, completes
// transactions, runs scripts and records metrics.
//
// A step may be retried on this member or on another one. Each effect therefore has an idempotency
// key (see [Invocation]), so that a stored counter is incremented only once.
package effect
