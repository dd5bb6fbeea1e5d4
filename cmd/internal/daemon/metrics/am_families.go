package metrics

import (
	"sojourn/cts"
	"sojourn/cts/session"
	"sojourn/cts/sessions"
	"sojourn/internal/realm"
	"sojourn/internal/telemetry"
)

// Label values that PingAM's metrics use.
const (
	success, failure                     = "success", "failure"
	serverSideSession, clientSideSession = "cts-based", "client-based"
	journeyInMemory                      = "authentication-in-memory"
	journeyInStore                       = "authentication-cts-based"
	journeyWithClient                    = "authentication-client-based"
)

// amFamilies returns the metric families that have PingAM's names. It omits PingAM's metrics for
// features that Sojourn lacks, because a constant zero would look healthy.
func amFamilies() []family {
	return []family{
		{"am_authentication", "Logins that finished, by outcome.", amCount, []string{"outcome"}, collectAuthentications},
		{
			"am_session", "Logins (session_type authentication-*) and sessions that were created or ended on this member. Session timeouts are counted on the leader.",
			amEvent,
			[]string{"session_type", "operation", "outcome"},
			collectSessions,
		},
		{"am_session_lifetime", "Lifetime of the sessions that have ended.", amTimer, []string{"session_type"}, func(r *rowSet, cur, _ *Sample) {
			r.addSum(cur.Sessions.ServerSide.LifetimeCount, cur.Sessions.ServerSide.LifetimeSum, serverSideSession)
			r.addSum(cur.Sessions.ClientSide.LifetimeCount, cur.Sessions.ClientSide.LifetimeSum, clientSideSession)
		}},
		{
			"am_cts_task", "Duration of token store operations on this member. An operation counts as a failure only if it still failed after retries.",
			amTimer,
			[]string{"token_type", "operation", "outcome"},
			collectStoreTasks,
		},
		{"am_cts_task_queue", "Time that writes waited to be appended to the raft log. Measured on the leader.", amTimer, nil, func(r *rowSet, cur, prev *Sample) {
			r.addDistribution(&cur.StoreWork.QueueLatency, &prev.StoreWork.QueueLatency)
		}},
		{"am_cts_task_queue_size", "Writes that are waiting to be appended to the raft log. Measured on the leader.", gauge, nil, func(r *rowSet, cur, _ *Sample) {
			r.addValue(float64(cur.StoreWork.QueuedWrites))
		}},
		{"am_cts_reaper_search", "Duration of the scans for expired sessions and tokens. Measured on the leader.", amTimer, []string{"outcome"}, func(r *rowSet, cur, prev *Sample) {
			r.addDistribution(&cur.StoreWork.Sweeps, &prev.StoreWork.Sweeps, success)
			r.addDistribution(&cur.StoreWork.FailedSweeps, &prev.StoreWork.FailedSweeps, failure)
		}},
		{
			"am_cts_reaper_deletion", "Expired sessions that the leader deleted. The series with reaper_type search exists for AM's dashboards and is always 0.",
			amCount,
			[]string{"reaper_type", "outcome"},
			func(r *rowSet, cur, _ *Sample) {
				r.addCount(cur.StoreWork.Swept, "cache", success)
				r.addCount(0, "search", success)
			},
		},
		{"am_oauth2_grant", "OAuth 2.0 grants used at the token endpoint, by grant type.", amCount, []string{"grant_type"}, func(r *rowSet, cur, _ *Sample) {
			r.addCount(cur.Grants.CodesRedeemed, "authorization-code")
			r.addCount(cur.Grants.Refreshes, "refresh")
			r.addCount(cur.Grants.ClientCredentials, "client-credentials")
			r.addCount(cur.Grants.DeviceCodesRedeemed, "device-code")
		}},
		{"am_oauth2_grant_revoke", "OAuth 2.0 grants that were revoked. A logout that revokes all grants of a session counts once.", amCount, []string{"grant_type"}, func(r *rowSet, cur, _ *Sample) {
			r.addCount(cur.Grants.Revoked, "unknown")
		}},
		{"am_oauth2_token_issue", "OAuth 2.0 authorization codes and tokens that were issued.", amCount, []string{"token_type"}, func(r *rowSet, cur, _ *Sample) {
			r.addCount(cur.Grants.Codes, "authorization-code")
			r.addCount(cur.Grants.Access, "access-token")
			r.addCount(cur.Grants.Refresh, "refresh-token")
			r.addCount(cur.Grants.DeviceCodes, "device-code")
		}},
		{"am_oauth2_token_revoke", "Access tokens that were revoked individually.", amCount, []string{"token_type"}, func(r *rowSet, cur, _ *Sample) {
			r.addCount(cur.Grants.RevokedTokens, "access-token")
		}},
	}
}

// collectAuthentications adds the rows of am_authentication: the numbers of successful, failed and
// timed-out logins.
func collectAuthentications(r *rowSet, cur, _ *Sample) {
	var failed uint64
	for _, n := range cur.Logins.Failed {
		failed += n
	}
	r.addCount(cur.Logins.Succeeded, success)
	r.addCount(failed, failure)
	r.addCount(nonNegative(cur.Journeys.TimedOut+cur.Journeys.TimedOutClientSide), "timeout")
}

// nonNegative converts n to uint64, and returns 0 if n is negative.
func nonNegative(n int64) uint64 { return uint64(max(n, 0)) }

// collectSessions adds the series of the metric am_session, which counts how many logins and
// sessions were created and how many ended.
func collectSessions(r *rowSet, cur, _ *Sample) {
	started := &cur.Logins.Started
	r.addCount(started[realm.InMemory], journeyInMemory, "create", success)
	r.addCount(started[realm.CTS], journeyInStore, "create", success)
	r.addCount(started[realm.JWT], journeyWithClient, "create", success)
	r.addCount(nonNegative(cur.Journeys.TimedOut), journeyInMemory, "max-timeout", success)
	r.addCount(nonNegative(cur.Journeys.TimedOutClientSide), journeyWithClient, "max-timeout", success)
	for _, v := range [...]struct {
		kind  string
		lives *sessions.LifecycleStats
	}{{serverSideSession, &cur.Sessions.ServerSide}, {clientSideSession, &cur.Sessions.ClientSide}} {
		ended := &v.lives.Ended
		r.addCount(v.lives.Created, v.kind, "create", success)
		r.addCount(ended[session.Logout], v.kind, "logout", success)
		r.addCount(ended[session.Destroyed]+ended[session.Upgraded], v.kind, "destroy", success)
	}
	r.addCount(cur.Sessions.ServerSide.Ended[session.IdleTimeout], serverSideSession, "idle-timeout", success)
	r.addCount(cur.Sessions.ServerSide.Ended[session.MaxTimeout], serverSideSession, "max-timeout", success)
}

// collectStoreTasks adds the rows of am_cts_task: the duration of store operations by token type,
// operation and outcome.
func collectStoreTasks(r *rowSet, cur, prev *Sample) {
	for i := range cur.StoreWork.Operations {
		task, before := &cur.StoreWork.Operations[i], &cts.OperationStats{}
		if i < len(prev.StoreWork.Operations) {
			before = &prev.StoreWork.Operations[i]
		}
		for _, v := range [...]struct {
			outcome   string
			cur, prev *telemetry.Snapshot
		}{{success, &task.Completed, &before.Completed}, {failure, &task.Unavailable, &before.Unavailable}} {
			r.addDistribution(v.cur, v.prev, task.Token, task.Operation, v.outcome)
		}
	}
}
