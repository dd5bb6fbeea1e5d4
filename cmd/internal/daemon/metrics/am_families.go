package metrics

import (
	"sojourn/cts"
	"sojourn/cts/session"
	"sojourn/cts/sessions"
	"sojourn/internal/realm"
	"sojourn/internal/telemetry"
)

// Values of AM's labels.
const (
	success, failure  = "success", "failure"
	stored, held      = "cts-based", "client-based"
	journeyInMemory   = "authentication-in-memory"
	journeyInStore    = "authentication-cts-based"
	journeyWithClient = "authentication-client-based"
)

// ofAM are the families that AM has as well, by its names. What AM counts and this server
// does not have is left out: a zero would say that all is well.
func ofAM() []family {
	return []family{
		{"am_authentication", "Logins that finished, by outcome.", amCount, []string{"outcome"}, authentications},
		{
			"am_session", "Logins (session_type authentication-*) and sessions that were created or ended on this member. Session timeouts are counted on the leader.",
			amEvent,
			[]string{"session_type", "operation", "outcome"},
			sessionCounts,
		},
		{"am_session_lifetime", "Lifetime of the sessions that have ended.", amTimer, []string{"session_type"}, func(r *rows, now, _ *Sample) {
			r.spent(now.Sessions.ServerSide.LifetimeCount, now.Sessions.ServerSide.LifetimeSum, stored)
			r.spent(now.Sessions.ClientSide.LifetimeCount, now.Sessions.ClientSide.LifetimeSum, held)
		}},
		{
			"am_cts_task", "Duration of token store operations on this member. An operation counts as a failure only if it still failed after retries.",
			amTimer,
			[]string{"token_type", "operation", "outcome"},
			tasks,
		},
		{"am_cts_task_queue", "Time that writes waited to be appended to the raft log. Measured on the leader.", amTimer, nil, func(r *rows, now, was *Sample) {
			r.times(&now.Work.QueueLatency, &was.Work.QueueLatency)
		}},
		{"am_cts_task_queue_size", "Writes that are waiting to be appended to the raft log. Measured on the leader.", gauge, nil, func(r *rows, now, _ *Sample) {
			r.number(float64(now.Work.QueuedWrites))
		}},
		{"am_cts_reaper_search", "Duration of the scans for expired sessions and tokens. Measured on the leader.", amTimer, []string{"outcome"}, func(r *rows, now, was *Sample) {
			r.times(&now.Work.Sweeps, &was.Work.Sweeps, success)
			r.times(&now.Work.FailedSweeps, &was.Work.FailedSweeps, failure)
		}},
		{
			"am_cts_reaper_deletion", "Expired sessions that the leader deleted. The series with reaper_type search exists for AM's dashboards and is always 0.",
			amCount,
			[]string{"reaper_type", "outcome"},
			func(r *rows, now, _ *Sample) {
				r.total(now.Work.Swept, "cache", success)
				r.total(0, "search", success)
			},
		},
		{"am_oauth2_grant", "OAuth 2.0 grants used at the token endpoint, by grant type.", amCount, []string{"grant_type"}, func(r *rows, now, _ *Sample) {
			r.total(now.Grants.CodesRedeemed, "authorization-code")
			r.total(now.Grants.Refreshes, "refresh")
			r.total(now.Grants.ClientCredentials, "client-credentials")
		}},
		{"am_oauth2_grant_revoke", "OAuth 2.0 grants that were revoked. A logout that revokes all grants of a session counts once.", amCount, []string{"grant_type"}, func(r *rows, now, _ *Sample) {
			r.total(now.Grants.Revoked, "unknown")
		}},
		{"am_oauth2_token_issue", "OAuth 2.0 authorization codes and tokens that were issued.", amCount, []string{"token_type"}, func(r *rows, now, _ *Sample) {
			r.total(now.Grants.Codes, "authorization-code")
			r.total(now.Grants.Access, "access-token")
			r.total(now.Grants.Refresh, "refresh-token")
		}},
		{"am_oauth2_token_revoke", "Access tokens that were revoked individually.", amCount, []string{"token_type"}, func(r *rows, now, _ *Sample) {
			r.total(now.Grants.RevokedTokens, "access-token")
		}},
	}
}

func authentications(r *rows, now, _ *Sample) {
	var failed uint64
	for _, n := range now.Logins.Failed {
		failed += n
	}
	r.total(now.Logins.Succeeded, success)
	r.total(failed, failure)
	r.total(whole(now.Journeys.TimedOut+now.Journeys.TimedOutClientSide), "timeout")
}

// whole is a count that cannot be negative.
func whole(n int64) uint64 { return uint64(max(n, 0)) }

func sessionCounts(r *rows, now, _ *Sample) {
	begun := &now.Logins.Begun
	r.total(begun[realm.InMemory], journeyInMemory, "create", success)
	r.total(begun[realm.CTS], journeyInStore, "create", success)
	r.total(begun[realm.JWT], journeyWithClient, "create", success)
	r.total(whole(now.Journeys.TimedOut), journeyInMemory, "max-timeout", success)
	r.total(whole(now.Journeys.TimedOutClientSide), journeyWithClient, "max-timeout", success)
	for _, of := range [...]struct {
		kind  string
		lives *sessions.LifecycleStats
	}{{stored, &now.Sessions.ServerSide}, {held, &now.Sessions.ClientSide}} {
		ended := &of.lives.Ended
		r.total(of.lives.Created, of.kind, "create", success)
		r.total(ended[session.Logout], of.kind, "logout", success)
		r.total(ended[session.Destroyed]+ended[session.Upgraded], of.kind, "destroy", success)
	}
	r.total(now.Sessions.ServerSide.Ended[session.IdleTimeout], stored, "idle-timeout", success)
	r.total(now.Sessions.ServerSide.Ended[session.MaxTimeout], stored, "max-timeout", success)
}

func tasks(r *rows, now, was *Sample) {
	for i := range now.Work.Operations {
		task, before := &now.Work.Operations[i], &cts.OperationStats{}
		if i < len(was.Work.Operations) {
			before = &was.Work.Operations[i]
		}
		for _, of := range [...]struct {
			outcome  string
			now, was *telemetry.Snapshot
		}{{success, &task.Completed, &before.Completed}, {failure, &task.Unavailable, &before.Unavailable}} {
			r.times(of.now, of.was, task.Token, task.Operation, of.outcome)
		}
	}
}
