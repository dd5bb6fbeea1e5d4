package metrics

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"sojourn/cts"
	"sojourn/internal/telemetry"
)

// families are all that a page has, beside those of Go and of the process.
func families() []family {
	return slices.Concat(ofAM(), ofClients(), ofJourneys(), ofTheCluster(), ofTheStore(), ofOthers())
}

// of makes the rows of a family that has one series.
func of(value func(*Sample) float64) func(*rows, *Sample, *Sample) {
	return func(r *rows, now, _ *Sample) { r.number(value(now)) }
}

func truth(is bool) float64 {
	if is {
		return 1
	}
	return 0
}

func ofClients() []family {
	return []family{
		{
			"sojourn_http_request_seconds", "HTTP request latency from the request header to the end of the response, by route and status class. Excludes streams and backups.",
			histogram,
			[]string{"route", "code"},
			requests,
		},
		{"sojourn_http_requests_in_flight", "HTTP requests that are being processed.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Server.InFlight) })},
		{"sojourn_http_streams", "Open notification streams.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Server.Streams) })},
		{
			"sojourn_http_refused_total", "HTTP requests rejected because of overload. Kind any is the limit on all requests, and kind begin is the limit on new logins.",
			counter,
			[]string{"kind"},
			func(r *rows, now, _ *Sample) {
				r.total(whole(now.Server.Refused), "any")
				r.total(whole(now.Server.RefusedNewWork), "begin")
			},
		},
		{
			"sojourn_login_failures_total", "Failed logins by reason. credentials: wrong password, code or user name, or push not approved. locked: locked account or " +
				"authenticator, or disabled account. timeout: no response in time. error: a node failed. other: any other cause.",
			counter,
			[]string{"reason"},
			func(r *rows, now, _ *Sample) {
				r.total(now.Logins.Failed[Credentials], "credentials")
				r.total(now.Logins.Failed[Locked], "locked")
				r.total(whole(now.Journeys.TimedOut+now.Journeys.TimedOutClientSide), "timeout")
				r.total(now.Logins.Failed[Fault], "error")
				r.total(now.Logins.Failed[Other], "other")
			},
		},
		{
			"sojourn_journey_outcomes_total", "Finished logins by realm, journey (label tree) and outcome. After the first 200 " +
				"journeys, all others are counted with empty realm and tree labels.",
			counter,
			[]string{"realm", "tree", "outcome"},
			func(r *rows, now, _ *Sample) {
				for _, j := range now.ByJourney {
					if j.Realm == "" {
						j.Name = ""
					}
					r.total(whole(int64(j.Succeeded)), j.Realm, j.Name, success)
					r.total(whole(int64(j.Failed)), j.Realm, j.Name, failure)
				}
			},
		},
		{
			"sojourn_login_median_seconds", "Recent median time for a password check plus a session write, shown as MEDIAN by " +
				"`sojourn members`. Absent if this member had no recent logins.",
			gauge, nil, func(r *rows, now, _ *Sample) {
				if now.Median != nil {
					r.number(*now.Median)
				}
			},
		},
		{"sojourn_password_hashes_total", "Password hashes computed.", counter, nil, of(func(s *Sample) float64 { return float64(s.Hashing.Done) })},
		{"sojourn_password_hash_seconds_total", "Total time spent computing password hashes.", counter, nil, of(func(s *Sample) float64 { return s.Hashing.HashTime.Seconds() })},
		{"sojourn_password_wait_seconds_total", "Total time that password hashes waited for a worker.", counter, nil, of(func(s *Sample) float64 { return s.Hashing.WaitTime.Seconds() })},
		{"sojourn_password_workers", "Maximum number of password hashes computed concurrently.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Hashing.Workers) })},
		{"sojourn_password_workers_busy", "Password hashes that are being computed.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Hashing.Busy) })},
		{"sojourn_password_waiting", "Password hashes that are waiting for a worker.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Hashing.Waiting) })},
		{
			"sojourn_password_refused_total", "Password hashes that were not computed. queue: the queue was full or too slow. client: the caller disconnected.",
			counter,
			[]string{"reason"},
			func(r *rows, now, _ *Sample) {
				r.total(now.Hashing.Refused, "queue")
				r.total(now.Hashing.Abandoned, "client")
			},
		},
		{"sojourn_password_unusable_total", "Password checks against a stored hash that Sojourn cannot verify.", counter, nil, of(func(s *Sample) float64 { return float64(s.Checks.Unusable) })},
	}
}

func requests(r *rows, now, _ *Sample) {
	var none telemetry.Snapshot
	for i := range now.Requests {
		one := &now.Requests[i]
		for class, code := range [...]string{"2xx", "3xx", "4xx", "5xx"} {
			r.times(&one.ByClass[class], &none, one.Route, code)
		}
	}
}

func ofJourneys() []family {
	return []family{
		{"sojourn_journeys_waiting", "Logins in progress that this member holds, as their owner or as a replica.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Journeys.Waiting) })},
		{"sojourn_journeys_active", "Logins for which this member is processing a request.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Journeys.Active) })},
		{"sojourn_journeys_outstanding", "Logins in progress whose replicas need to be repaired or moved.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Journeys.PendingRepairs) })},
		{
			"sojourn_journeys_lost_total", "Requests for an unexpired login that no member could find, because all of its replicas were lost.",
			counter, nil, of(func(s *Sample) float64 { return float64(s.Journeys.LostLogins) }),
		},
		{"sojourn_journey_takeovers_total", "Attempts by this member to take over a login from another member.", counter, nil, of(func(s *Sample) float64 { return float64(s.Journeys.Takeovers) })},
		{"sojourn_journey_repairs_total", "Logins that were copied to new replicas, including handovers from a member that is shutting down.", counter, nil, of(func(s *Sample) float64 { return float64(s.Journeys.Repaired) })},
		{"sojourn_journey_replays_total", "Repeated login requests that received the stored response of the first request.", counter, nil, of(func(s *Sample) float64 { return float64(s.Journeys.Replayed) })},
		{
			"sojourn_journey_suspensions_total", "Suspended journey events. suspended: a journey was suspended. resumed: a user " +
				"resumed it. unknown: a resume link was unknown, used or expired.",
			counter,
			[]string{"event"},
			func(r *rows, now, _ *Sample) {
				r.total(whole(now.Journeys.Suspended), "suspended")
				r.total(whole(now.Journeys.Resumed), "resumed")
				r.total(whole(now.Journeys.NotResumed), "unknown")
			},
		},
		{
			"sojourn_journey_messages_total", "Login requests that this member forwarded to another member (sent) or processed for another member (served).",
			counter,
			[]string{"direction"},
			func(r *rows, now, _ *Sample) {
				r.total(whole(now.Journeys.Forwarded), "sent")
				r.total(whole(now.Journeys.Served), "served")
			},
		},
		{
			"sojourn_journey_records_total", "Login state records that this member sent to replicas (sent) or accepted from other members (served).",
			counter,
			[]string{"direction"},
			func(r *rows, now, _ *Sample) {
				r.total(whole(now.Journeys.AcceptsSent), "sent")
				r.total(whole(now.Journeys.AcceptsReceived), "served")
			},
		},
		{
			"sojourn_journey_unavailable_total", "Login requests that failed with status 503. replicas: too few replicas were reachable. lost: a " +
				"response between members was lost. cut-off: this member may be partitioned from the cluster.",
			counter,
			[]string{"reason"},
			func(r *rows, now, _ *Sample) {
				r.total(whole(now.Journeys.UnavailableReplicas), "replicas")
				r.total(whole(now.Journeys.UnavailableLost), "lost")
				r.total(whole(now.Journeys.UnavailableQuorum), "cut-off")
			},
		},
	}
}

func ofTheCluster() []family {
	return []family{
		{"sojourn_build_info", "Always 1. The label version is the Sojourn version.", gauge, []string{"version"}, func(r *rows, now, _ *Sample) { r.number(1, now.Version) }},
		{"sojourn_leader", "1 if this member is the raft leader and can write, otherwise 0.", gauge, nil, of(func(s *Sample) float64 { return truth(s.Store.Leader) })},
		{
			"sojourn_members", "Cluster members by state, as seen by this member.",
			gauge,
			[]string{"state"},
			func(r *rows, now, _ *Sample) {
				r.number(float64(now.Members.Alive), "alive")
				r.number(float64(now.Members.Dead), "dead")
				r.number(float64(now.Members.Left), "left")
			},
		},
		{"sojourn_members_voting", "Voting members of the cluster, including those that are down.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Members.Voting) })},
		{"sojourn_views_total", "Changes of the cluster membership that this member has observed.", counter, nil, of(func(s *Sample) float64 { return float64(s.Members.Views) })},
		{"sojourn_raft_term", "Current raft term. It increases with each leader election.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Work.Term) })},
		{"sojourn_raft_last_index", "Index of the last entry in this member's raft log.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Store.LastIndex) })},
		{
			"sojourn_raft_applied_index", "Index of the last raft log entry that this member has applied. The replication lag is the difference from the highest value in the cluster.",
			gauge, nil, of(func(s *Sample) float64 { return float64(s.Store.Applied) }),
		},
		{
			"sojourn_lease_seconds", "Remaining time of this member's read lease. Absent if this member is the only voter and needs no lease.",
			gauge, nil, func(r *rows, now, _ *Sample) {
				if now.Work.LeaseRemaining < cts.UnlimitedLease {
					r.number(max(now.Work.LeaseRemaining, time.Duration(0)).Seconds())
				}
			},
		},
	}
}

func ofTheStore() []family {
	return []family{
		{"sojourn_store_commands_total", "Writes that this member appended to the raft log.", counter, nil, of(func(s *Sample) float64 { return float64(s.Store.Commands) })},
		{"sojourn_store_entries_total", "Raft log entries that this member appended. Each entry is a batch of writes and costs one disk flush.", counter, nil, of(func(s *Sample) float64 { return float64(s.Store.Entries) })},
		{"sojourn_store_misses_total", "Session cache misses: sessions that were read from disk.", counter, nil, of(func(s *Sample) float64 { return float64(s.Work.CacheMisses) })},
		{"sojourn_store_denied_sessions", "Client-side sessions on the denylist, which were revoked before their expiry.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Store.RevokedSessions) })},
		{
			"sojourn_disk_flush_seconds", "Time to flush raft log entries to this member's disk. Every login waits for the leader's flush.",
			histogram, nil, func(r *rows, now, _ *Sample) { r.times(&now.Work.Flushes, &telemetry.Snapshot{}) },
		},
		{"sojourn_disk_free_bytes", "Free disk space for the data directory.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Work.DiskFree) })},
		{"sojourn_disk_level", "Disk space state. 0: enough space. 1: nearly full, so no new data is stored. 2: full, so all writes are rejected.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Store.DiskLevel) })},
		{"sojourn_badger_tables", "Tables of the Badger storage engine, by level. Many tables at level 0 slow down writes.", gauge, []string{"level"}, func(r *rows, now, _ *Sample) {
			for level, n := range now.Work.Tables {
				r.number(float64(n), strconv.Itoa(level))
			}
		}},
		{"sojourn_badger_bytes", "Disk space used by the tables of the Badger storage engine, by level.", gauge, []string{"level"}, func(r *rows, now, _ *Sample) {
			for level, n := range now.Work.TableBytes {
				r.number(float64(n), strconv.Itoa(level))
			}
		}},
	}
}

func ofOthers() []family {
	return []family{
		{"sojourn_webhook_calls_total", "Logout webhook calls. sent: delivered. failed: abandoned after errors. dropped: never attempted because the queue was full.", counter, []string{"outcome"}, func(r *rows, now, _ *Sample) {
			r.total(whole(now.Webhooks.Sent), "sent")
			r.total(whole(now.Webhooks.Failed), "failed")
			r.total(whole(now.Webhooks.Dropped), "dropped")
		}},
		{"sojourn_webhook_waiting", "Logout webhook calls in the queue.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Webhooks.Waiting) })},
		{"sojourn_mails_total", "Emails and SMS messages. sent: accepted by the server. failed: abandoned after errors.", counter, []string{"outcome"}, func(r *rows, now, _ *Sample) {
			r.total(whole(now.Mail.Sent), "sent")
			r.total(whole(now.Mail.Failed), "failed")
		}},
		{"sojourn_mails_waiting", "Emails and SMS messages in the queue.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Mail.Waiting) })},
		{"sojourn_audit_dropped_total", "Audit events that could not be written. Absent if the audit log is disabled.", counter, nil, func(r *rows, now, _ *Sample) {
			if now.AuditLost != nil {
				r.total(whole(*now.AuditLost))
			}
		}},
		{"sojourn_directory_connections", "LDAP connections by realm. busy: connections in use. waiting: requests that are waiting for a connection.", gauge, []string{"realm", "state"}, func(r *rows, now, _ *Sample) {
			for _, name := range slices.Sorted(maps.Keys(now.Directories)) {
				r.number(float64(now.Directories[name].Busy), name, "busy")
				r.number(float64(now.Directories[name].Waiting), name, "waiting")
			}
		}},
		{"sojourn_directory_faults_total", "LDAP connection failures by realm. connect: a connection could not be opened. wait: a request got no connection from the pool.", counter, []string{"realm", "fault"}, func(r *rows, now, _ *Sample) {
			for _, name := range slices.Sorted(maps.Keys(now.Directories)) {
				r.total(now.Directories[name].Failed, name, "connect")
				r.total(now.Directories[name].Refused, name, "wait")
			}
		}},
		{"sojourn_certificate_end_timestamp_seconds", "Expiry time of each configured certificate, in seconds since the Unix epoch.", gauge, []string{"certificate"}, func(r *rows, now, _ *Sample) {
			for _, key := range slices.Sorted(maps.Keys(now.Certificates)) {
				r.number(float64(now.Certificates[key].Unix()), key)
			}
		}},
		{"sojourn_node_events_total", "Events counted by Meter and Timer nodes, by metric name. Limited to the first 1,000 names.", counter, []string{"metric"}, func(r *rows, now, _ *Sample) {
			for _, key := range slices.Sorted(maps.Keys(now.Meters)) {
				r.total(whole(now.Meters[key].Count), key)
			}
		}},
		{"sojourn_node_seconds_total", "Total time measured by Timer nodes, by metric name.", counter, []string{"metric"}, func(r *rows, now, _ *Sample) {
			for _, key := range slices.Sorted(maps.Keys(now.Meters)) {
				if total := now.Meters[key].Total; total > 0 {
					r.number(total.Seconds(), key)
				}
			}
		}},
		{"sojourn_node_lost_total", "Measurements of Meter and Timer nodes that were dropped because the limit of metric names was reached.", counter, nil, of(func(s *Sample) float64 { return float64(s.MetersLost) })},
	}
}
