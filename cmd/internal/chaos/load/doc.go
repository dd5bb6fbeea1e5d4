// Package load generates client traffic for a chaos run and records the responses.
//
// A [Load] logs users in and out and validates their sessions. If [Config.Journeys] is set, it also
// runs multi-step logins, sending each request to a different member. It records every request with
// its timing and outcome, for package history to check. If [Config.Admins] is set, it also makes
// administrative changes to separate accounts and journeys.
//
// The load acts like a load balancer without health checks: it keeps sending requests to dead
// members. It also limits each member to a fair share of the in-flight requests, so that a frozen
// member cannot block all workers. A measured gap in service is therefore caused by the cluster,
// not by the load generator.
package load
