package metrics

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"sojourn/cluster/placement"
	"sojourn/cts"
	"sojourn/cts/logout"
	"sojourn/http/outbound"
	"sojourn/internal/telemetry"
)

// allFamilies returns all exported metric families, except the Go runtime and process metrics.
func allFamilies() []family {
	return slices.Concat(amFamilies(), requestFamilies(), journeyFamilies(), clusterFamilies(), storeFamilies(), miscFamilies())
}

// singleValue returns the collect function for a metric family that has one series without labels.
func singleValue(value func(*Sample) float64) func(*rowSet, *Sample, *Sample) {
	return func(r *rowSet, cur, _ *Sample) { r.addValue(value(cur)) }
}

func boolToFloat(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

// requestFamilies returns the metric families for HTTP requests, login outcomes and password
// hashing.
func requestFamilies() []family {
	return []family{
		{
			"sojourn_http_request_seconds", "HTTP request latency from the request header to the end of the response, by route and status class. Excludes streams and backups.",
			histogram,
			[]string{"route", "code"},
			collectRequests,
		},
		{"sojourn_http_requests_in_flight", "HTTP requests that are being processed.", gauge, nil, singleValue(func(s *Sample) float64 { return float64(s.Server.InFlight) })},
		{"sojourn_http_streams", "Open notification streams.", gauge, nil, singleValue(func(s *Sample) float64 { return float64(s.Server.Streams) })},
		{
			"sojourn_http_refused_total", "HTTP requests rejected because of overload. Kind any is the limit on all requests, and kind begin is the limit on new logins.",
			counter,
			[]string{"kind"},
			func(r *rowSet, cur, _ *Sample) {
				r.addCount(nonNegative(cur.Server.Refused), "any")
				r.addCount(nonNegative(cur.Server.RefusedNewWork), "begin")
			},
		},
		{
			"sojourn_login_failures_total", "Failed logins by reason. credentials: wrong password, code or user name, or push not approved. locked: locked account or " +
				"authenticator, or disabled account. timeout: no response in time. error: a node failed. other: any other cause.",
			counter,
			[]string{"reason"},
			func(r *rowSet, cur, _ *Sample) {
				r.addCount(cur.Logins.Failed[ReasonCredentials], "credentials")
				r.addCount(cur.Logins.Failed[ReasonLocked], "locked")
				r.addCount(nonNegative(cur.Journeys.TimedOut+cur.Journeys.TimedOutClientSide), "timeout")
				r.addCount(cur.Logins.Failed[ReasonError], "error")
				r.addCount(cur.Logins.Failed[ReasonOther], "other")
			},
		},
		{
			"sojourn_journey_outcomes_total", "Finished logins by realm, journey (label tree) and outcome. After the first 200 " +
				"journeys, all others are counted with empty realm and tree labels.",
			counter,
			[]string{"realm", "tree", "outcome"},
			func(r *rowSet, cur, _ *Sample) {
				for _, j := range cur.ByJourney {
					if j.Realm == "" {
						j.Name = ""
					}
					r.addCount(nonNegative(int64(j.Succeeded)), j.Realm, j.Name, success)
					r.addCount(nonNegative(int64(j.Failed)), j.Realm, j.Name, failure)
				}
			},
		},
		{
			"sojourn_login_median_seconds", "Recent median time for a password check plus a session write, shown as MEDIAN by " +
				"`sojourn members`. Absent if this member had no recent logins.",
			gauge, nil, func(r *rowSet, cur, _ *Sample) {
				if cur.LoginMedian != nil {
					r.addValue(*cur.LoginMedian)
				}
			},
		},
		{"sojourn_password_hashes_total", "Password hashes computed.", counter, nil, singleValue(func(s *Sample) float64 { return float64(s.Hashing.Done) })},
		{"sojourn_password_hash_seconds_total", "Total time spent computing password hashes.", counter, nil, singleValue(func(s *Sample) float64 { return s.Hashing.HashTime.Seconds() })},
		{"sojourn_password_wait_seconds_total", "Total time that password hashes waited for a worker.", counter, nil, singleValue(func(s *Sample) float64 { return s.Hashing.WaitTime.Seconds() })},
		{"sojourn_password_workers", "Maximum number of password hashes computed concurrently.", gauge, nil, singleValue(func(s *Sample) float64 { return float64(s.Hashing.Workers) })},
		{"sojourn_password_workers_busy", "Password hashes that are being computed.", gauge, nil, singleValue(func(s *Sample) float64 { return float64(s.Hashing.Busy) })},
		{"sojourn_password_waiting", "Password hashes that are waiting for a worker.", gauge, nil, singleValue(func(s *Sample) float64 { return float64(s.Hashing.Waiting) })},
		{
			"sojourn_password_refused_total", "Password hashes that were not computed. queue: the queue was full or too slow. client: the caller disconnected.",
			counter,
			[]string{"reason"},
			func(r *rowSet, cur, _ *Sample) {
				r.addCount(cur.Hashing.Refused, "queue")
				r.addCount(cur.Hashing.Abandoned, "client")
			},
		},
		{"sojourn_password_unusable_total", "Password checks against a stored hash that Sojourn cannot verify.", counter, nil, singleValue(func(s *Sample) float64 { return float64(s.PasswordChecks.Unusable) })},
	}
}

// collectRequests adds one latency histogram for each HTTP route and status class.
func collectRequests(r *rowSet, cur, _ *Sample) {
	var none telemetry.Snapshot
	for i := range cur.Requests {
		route := &cur.Requests[i]
		for class, code := range [...]string{"2xx", "3xx", "4xx", "5xx"} {
			r.addDistribution(&route.ByClass[class], &none, route.Route, code)
		}
	}
}

// journeyFamilies returns the metric families for logins in progress and their replication.
func journeyFamilies() []family {
	return []family{
		{"sojourn_journeys_waiting", "Logins in progress that this member holds, as their owner or as a replica.", gauge, nil, singleValue(func(s *Sample) float64 { return float64(s.Journeys.Waiting) })},
		{"sojourn_journeys_active", "Logins for which this member is processing a request.", gauge, nil, singleValue(func(s *Sample) float64 { return float64(s.Journeys.Active) })},
		{"sojourn_journeys_outstanding", "Logins in progress whose replicas need to be repaired or moved.", gauge, nil, singleValue(func(s *Sample) float64 { return float64(s.Journeys.PendingRepairs) })},
		{
			"sojourn_journeys_lost_total", "Requests for an unexpired login that no member could find, because all of its replicas were lost.",
			counter, nil, singleValue(func(s *Sample) float64 { return float64(s.Journeys.LostLogins) }),
		},
		{"sojourn_journey_takeovers_total", "Attempts by this member to take over a login from another member.", counter, nil, singleValue(func(s *Sample) float64 { return float64(s.Journeys.Takeovers) })},
		{"sojourn_journey_repairs_total", "Logins that were copied to new replicas, including handovers from a member that is shutting down.", counter, nil, singleValue(func(s *Sample) float64 { return float64(s.Journeys.Repaired) })},
		{"sojourn_journey_replays_total", "Repeated login requests that received the stored response of the first request.", counter, nil, singleValue(func(s *Sample) float64 { return float64(s.Journeys.Replayed) })},
		{
			"sojourn_journey_suspensions_total", "Suspended journey events. suspended: a journey was suspended. resumed: a user " +
				"resumed it. unknown: a resume link was unknown, used or expired.",
			counter,
			[]string{"event"},
			func(r *rowSet, cur, _ *Sample) {
				r.addCount(nonNegative(cur.Journeys.Suspended), "suspended")
				r.addCount(nonNegative(cur.Journeys.Resumed), "resumed")
				r.addCount(nonNegative(cur.Journeys.NotResumed), "unknown")
			},
		},
		{
			"sojourn_journey_messages_total", "Login requests that this member forwarded to another member (sent) or processed for another member (served).",
			counter,
			[]string{"direction"},
			func(r *rowSet, cur, _ *Sample) {
				r.addCount(nonNegative(cur.Journeys.Forwarded), "sent")
				r.addCount(nonNegative(cur.Journeys.Served), "served")
			},
		},
		{
			"sojourn_journey_records_total", "Login state records that this member sent to replicas (sent) or accepted from other members (served).",
			counter,
			[]string{"direction"},
			func(r *rowSet, cur, _ *Sample) {
				r.addCount(nonNegative(cur.Journeys.AcceptsSent), "sent")
				r.addCount(nonNegative(cur.Journeys.AcceptsReceived), "served")
			},
		},
		{
			"sojourn_journey_unavailable_total", "Login requests that failed with status 503. replicas: too few replicas were reachable. lost: a " +
				"response between members was lost. cut-off: this member may be partitioned from the cluster.",
			counter,
			[]string{"reason"},
			func(r *rowSet, cur, _ *Sample) {
				r.addCount(nonNegative(cur.Journeys.UnavailableReplicas), "replicas")
				r.addCount(nonNegative(cur.Journeys.UnavailableLost), "lost")
				r.addCount(nonNegative(cur.Journeys.UnavailableQuorum), "cut-off")
			},
		},
	}
}

// clusterFamilies returns the metric families for the build version, cluster membership, raft and
// the read lease.
func clusterFamilies() []family {
	return []family{
		{"sojourn_build_info", "Always 1. The label version is the Sojourn version.", gauge, []string{"version"}, func(r *rowSet, cur, _ *Sample) { r.addValue(1, cur.Version) }},
		{"sojourn_leader", "1 if this member is the raft leader and can write, otherwise 0.", gauge, nil, singleValue(func(s *Sample) float64 { return boolToFloat(s.Store.Leader) })},
		{"sojourn_clock_skewed", "1 while this member serves no requests because its clock is far from the other members' clocks, otherwise 0.", gauge, nil, singleValue(func(s *Sample) float64 { return boolToFloat(s.Clock.Skewed) })},
		{"sojourn_clock_offset_seconds", "How far this member's clock is ahead of the other members' clocks. It is negative if the clock is behind.", gauge, nil, singleValue(func(s *Sample) float64 { return s.Clock.Offset.Seconds() })},
		{
			"sojourn_members", "Cluster members by state, as seen by this member.",
			gauge,
			[]string{"state"},
			func(r *rowSet, cur, _ *Sample) {
				r.addValue(float64(cur.Members.Alive), "alive")
				r.addValue(float64(cur.Members.Dead), "dead")
				r.addValue(float64(cur.Members.Left), "left")
			},
		},
		{"sojourn_members_voting", "Voting members of the cluster, including those that are down.", gauge, nil, singleValue(func(s *Sample) float64 { return float64(s.Members.Voting) })},
		{"sojourn_failure_tolerance", "Voters that can still fail before the cluster loses its quorum, as seen by this member. Negative if the quorum is lost.", gauge, nil, singleValue(func(s *Sample) float64 { return float64(s.Members.Tolerance) })},
		{"sojourn_critical_zones", "Availability zones whose loss would cost the quorum. 0 if the cluster survives the loss of any zone, or has no zones.", gauge, nil, singleValue(func(s *Sample) float64 { return float64(s.Members.CriticalZones) })},
		{"sojourn_views_total", "Changes of the cluster membership that this member has observed.", counter, nil, singleValue(func(s *Sample) float64 { return float64(s.Members.ViewChanges) })},
		{"sojourn_raft_term", "Current raft term. It increases with each leader election.", gauge, nil, singleValue(func(s *Sample) float64 { return float64(s.StoreWork.Term) })},
		{"sojourn_feature_level", "Feature level of the cluster. It rises when an upgrade is complete, and never falls.", gauge, nil, singleValue(func(s *Sample) float64 { return float64(s.FeatureLevel) })},
		{"sojourn_feature_level_supported", "Highest feature level that this member's release supports.", gauge, nil, singleValue(func(*Sample) float64 { return placement.Protocol })},
		{"sojourn_standby", "1 if this member is a standby member, and otherwise 0.", gauge, nil, singleValue(func(s *Sample) float64 { return s.Standby.Flag })},
		{
			"sojourn_standby_lag_seconds", "Time since this standby member last had every write of the primary site. A promotion would lose the writes of this period. 0 on other members.",
			gauge, nil, singleValue(func(s *Sample) float64 { return s.Standby.Lag.Seconds() }),
		},
		{"sojourn_standby_lag_entries", "Raft log entries that this standby member is known to lack. 0 on other members.", gauge, nil, singleValue(func(s *Sample) float64 { return float64(s.Standby.LagEntries) })},
		{"sojourn_raft_last_index", "Index of the last entry in this member's raft log.", gauge, nil, singleValue(func(s *Sample) float64 { return float64(s.Store.LastIndex) })},
		{
			"sojourn_raft_applied_index", "Index of the last raft log entry that this member has applied. The replication lag is the difference from the highest value in the cluster.",
			gauge, nil, singleValue(func(s *Sample) float64 { return float64(s.Store.Applied) }),
		},
		{
			"sojourn_round_trip_seconds", "Median network round trip from this member to the leader or, on the leader, to the nearest quorum of voters. Absent if unknown.",
			gauge, nil, func(r *rowSet, cur, _ *Sample) {
				if cur.StoreWork.RoundTrip > 0 {
					r.addValue(cur.StoreWork.RoundTrip.Seconds())
				}
			},
		},
		{
			"sojourn_lease_withheld", "1 if this member is too slow or too distant for a read lease and confirms its reads with the leader, otherwise 0.",
			gauge, nil, func(r *rowSet, cur, _ *Sample) {
				withheld := 0.0
				if cur.StoreWork.ReadIndex {
					withheld = 1
				}
				r.addValue(withheld)
			},
		},
		{
			"sojourn_lease_seconds", "Remaining time of this member's read lease. Absent if this member is the only voter and needs no lease.",
			gauge, nil, func(r *rowSet, cur, _ *Sample) {
				if cur.StoreWork.LeaseRemaining < cts.UnlimitedLease {
					r.addValue(max(cur.StoreWork.LeaseRemaining, time.Duration(0)).Seconds())
				}
			},
		},
	}
}

// storeFamilies returns the metric families for the replicated store and its disk.
func storeFamilies() []family {
	return []family{
		{"sojourn_store_commands_total", "Writes that this member appended to the raft log.", counter, nil, singleValue(func(s *Sample) float64 { return float64(s.Store.Commands) })},
		{"sojourn_store_entries_total", "Raft log entries that this member appended. Each entry is a batch of writes and costs one disk flush.", counter, nil, singleValue(func(s *Sample) float64 { return float64(s.Store.Entries) })},
		{"sojourn_store_misses_total", "Session cache misses: sessions that were read from disk.", counter, nil, singleValue(func(s *Sample) float64 { return float64(s.StoreWork.CacheMisses) })},
		{"sojourn_store_denied_sessions", "Client-side sessions on the denylist, which were revoked before their expiry.", gauge, nil, singleValue(func(s *Sample) float64 { return float64(s.Store.Revocations.Sessions) })},
		{"sojourn_store_revocations", "Stored revocations of client-side sessions, OAuth tokens and users. 0 while the member counts them after a start.", gauge, nil, singleValue(func(s *Sample) float64 { return float64(s.Store.Revocations.Sessions + s.Store.Revocations.Cutoffs) })},
		{"sojourn_store_revocations_fill_ratio", "Stored revocations relative to the capacity of the in-memory filter. Above 1, more token checks read the disk.", gauge, nil, singleValue(func(s *Sample) float64 { return s.Store.Revocations.Fill })},
		{"sojourn_store_revocation_reads_total", "Revocation lookups that were read from disk, because the in-memory filter and cache could not answer them.", counter, nil, singleValue(func(s *Sample) float64 { return float64(s.Store.Revocations.DiskReads) })},
		{
			"sojourn_disk_flush_seconds", "Time to flush raft log entries to this member's disk. Every login waits for the leader's flush.",
			histogram, nil, func(r *rowSet, cur, _ *Sample) { r.addDistribution(&cur.StoreWork.Flushes, &telemetry.Snapshot{}) },
		},
		{"sojourn_disk_free_bytes", "Free disk space for the data directory.", gauge, nil, singleValue(func(s *Sample) float64 { return float64(s.StoreWork.DiskFree) })},
		{"sojourn_disk_level", "Disk space state. 0: enough space. 1: nearly full, so no new data is stored. 2: full, so all writes are rejected.", gauge, nil, singleValue(func(s *Sample) float64 { return float64(s.Store.DiskLevel) })},
		{"sojourn_badger_tables", "Tables of the Badger storage engine, by level. Many tables at level 0 slow down writes.", gauge, []string{"level"}, func(r *rowSet, cur, _ *Sample) {
			for level, n := range cur.StoreWork.Tables {
				r.addValue(float64(n), strconv.Itoa(level))
			}
		}},
		{"sojourn_badger_bytes", "Disk space used by the tables of the Badger storage engine, by level.", gauge, []string{"level"}, func(r *rowSet, cur, _ *Sample) {
			for level, n := range cur.StoreWork.TableBytes {
				r.addValue(float64(n), strconv.Itoa(level))
			}
		}},
	}
}

// miscFamilies returns the metric families for webhooks, email, the audit log, LDAP, certificates
// and custom node metrics.
func miscFamilies() []family {
	return []family{
		{"sojourn_webhook_calls_total", "Logout webhook calls. sent: delivered. failed: abandoned after errors. dropped: never attempted because the queue was full.", counter, []string{"outcome"}, func(r *rowSet, cur, _ *Sample) {
			calls := cur.Jobs[outbound.LogoutJobKind]
			r.addCount(nonNegative(calls.Done), "sent")
			r.addCount(nonNegative(calls.Failed-calls.OverLimit), "failed")
			r.addCount(nonNegative(calls.OverLimit), "dropped")
		}},
		{"sojourn_webhook_waiting", "Logout webhook calls in the queue.", gauge, nil, singleValue(func(s *Sample) float64 { return float64(s.Jobs[outbound.LogoutJobKind].Pending) })},
		{"sojourn_backchannel_logouts_total", "Attempts to deliver back-channel logout tokens. delivered: accepted by the application. retrying: failed, and will be repeated. abandoned: failed for the last time, or the client's queue was full.", counter, []string{"outcome"}, func(r *rowSet, cur, _ *Sample) {
			r.addCount(nonNegative(cur.Jobs[logout.JobKind].Done), "delivered")
			r.addCount(nonNegative(cur.Jobs[logout.JobKind].Retried), "retrying")
			r.addCount(nonNegative(cur.Jobs[logout.JobKind].Failed), "abandoned")
		}},
		{"sojourn_backchannel_logouts_pending", "Back-channel logout tokens that wait for delivery. Only the leader reports more than 0.", gauge, nil, singleValue(func(s *Sample) float64 { return float64(s.Jobs[logout.JobKind].Pending) })},
		{"sojourn_realm_file_errors", "Errors in the files of this member's realmsDir. What they concern stays as it was.", gauge, nil, singleValue(func(s *Sample) float64 { return float64(s.RealmFileErrors) })},
		{"sojourn_jobs_total", "Attempts at background jobs. done: succeeded. retrying: failed, and will be repeated. failed: abandoned.", counter, []string{"kind", "outcome"}, func(r *rowSet, cur, _ *Sample) {
			for _, kind := range slices.Sorted(maps.Keys(cur.Jobs)) {
				r.addCount(nonNegative(cur.Jobs[kind].Done), string(kind), "done")
				r.addCount(nonNegative(cur.Jobs[kind].Retried), string(kind), "retrying")
				r.addCount(nonNegative(cur.Jobs[kind].Failed), string(kind), "failed")
			}
		}},
		{"sojourn_jobs_pending", "Background jobs that this member has to run. Except during an upgrade, only the leader reports more than 0.", gauge, []string{"kind"}, func(r *rowSet, cur, _ *Sample) {
			for _, kind := range slices.Sorted(maps.Keys(cur.Jobs)) {
				r.addCount(nonNegative(int64(cur.Jobs[kind].Pending)), string(kind))
			}
		}},
		{"sojourn_mails_total", "Emails and SMS messages. sent: accepted by the server. failed: abandoned after errors.", counter, []string{"outcome"}, func(r *rowSet, cur, _ *Sample) {
			r.addCount(nonNegative(cur.Mail.Sent), "sent")
			r.addCount(nonNegative(cur.Mail.Failed), "failed")
		}},
		{"sojourn_mails_waiting", "Emails and SMS messages in the queue. The member that sends them, normally the leader, reports them.", gauge, nil, singleValue(func(s *Sample) float64 { return float64(s.Mail.Waiting) })},
		{"sojourn_audit_dropped_total", "Audit events that could not be written. Absent if the audit log is disabled.", counter, nil, func(r *rowSet, cur, _ *Sample) {
			if cur.AuditDropped != nil {
				r.addCount(nonNegative(*cur.AuditDropped))
			}
		}},
		{"sojourn_directory_connections", "LDAP connections by realm. busy: connections in use. waiting: requests that are waiting for a connection.", gauge, []string{"realm", "state"}, func(r *rowSet, cur, _ *Sample) {
			for _, name := range slices.Sorted(maps.Keys(cur.Directories)) {
				r.addValue(float64(cur.Directories[name].Busy), name, "busy")
				r.addValue(float64(cur.Directories[name].Waiting), name, "waiting")
			}
		}},
		{"sojourn_directory_faults_total", "LDAP connection failures by realm. connect: a connection could not be opened. wait: a request got no connection from the pool.", counter, []string{"realm", "fault"}, func(r *rowSet, cur, _ *Sample) {
			for _, name := range slices.Sorted(maps.Keys(cur.Directories)) {
				r.addCount(cur.Directories[name].Failed, name, "connect")
				r.addCount(cur.Directories[name].Refused, name, "wait")
			}
		}},
		{"sojourn_certificate_end_timestamp_seconds", "Expiry time of each configured certificate, in seconds since the Unix epoch.", gauge, []string{"certificate"}, func(r *rowSet, cur, _ *Sample) {
			for _, key := range slices.Sorted(maps.Keys(cur.CertificateExpiry)) {
				r.addValue(float64(cur.CertificateExpiry[key].Unix()), key)
			}
		}},
		{"sojourn_certificate_renewal_due", "1 from the time at which a certificate must be ordered by ACME until it is issued, otherwise 0. Absent without ACME.", gauge, nil, func(r *rowSet, cur, _ *Sample) {
			if cur.CertificateDue != nil {
				r.addValue(boolToFloat(*cur.CertificateDue))
			}
		}},
		{"sojourn_node_events_total", "Events counted by Meter and Timer nodes, by metric name. Limited to the first 1,000 names.", counter, []string{"metric"}, func(r *rowSet, cur, _ *Sample) {
			for _, key := range slices.Sorted(maps.Keys(cur.Meters)) {
				r.addCount(nonNegative(cur.Meters[key].Count), key)
			}
		}},
		{"sojourn_node_seconds_total", "Total time measured by Timer nodes, by metric name.", counter, []string{"metric"}, func(r *rowSet, cur, _ *Sample) {
			for _, key := range slices.Sorted(maps.Keys(cur.Meters)) {
				if total := cur.Meters[key].Total; total > 0 {
					r.addValue(total.Seconds(), key)
				}
			}
		}},
		{"sojourn_node_lost_total", "Measurements of Meter and Timer nodes that were dropped because the limit of metric names was reached.", counter, nil, singleValue(func(s *Sample) float64 { return float64(s.MetersDropped) })},
	}
}
