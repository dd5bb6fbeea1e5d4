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
			"sojourn_http_request_seconds", "How long requests took, from their header to the end of the answer, by what they were for and the first digit of the status. Streams and backups are left out.",
			histogram,
			[]string{"route", "code"},
			requests,
		},
		{"sojourn_http_requests_in_flight", "Requests that are worked on.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Server.InFlight) })},
		{"sojourn_http_streams", "Streams of notifications that are open.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Server.Streams) })},
		{
			"sojourn_http_refused_total", "Requests for which there was no place: of any kind, or to begin a journey.",
			counter,
			[]string{"kind"},
			func(r *rows, now, _ *Sample) {
				r.total(whole(now.Server.Refused), "any")
				r.total(whole(now.Server.RefusedBegins), "begin")
			},
		},
		{
			"sojourn_login_failures_total", "Journeys that failed: a wrong password, code or name, or no approval by a phone; an account or authenticator that is locked, or an inactive account; no answer in time; a fault of a node; anything else.",
			counter,
			[]string{"reason"},
			func(r *rows, now, _ *Sample) {
				r.total(now.Logins.Failed[Credentials], "credentials")
				r.total(now.Logins.Failed[Locked], "locked")
				r.total(whole(now.Journeys.TimedOut+now.Journeys.TimedOutCarried), "timeout")
				r.total(now.Logins.Failed[Fault], "error")
				r.total(now.Logins.Failed[Other], "other")
			},
		},
		{
			"sojourn_journey_outcomes_total", "Journeys that came to an end, by realm and name. The first 200 are told apart; what has neither is the rest.",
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
			"sojourn_login_median_seconds", "How long a login takes at this member: MEDIAN of `sojourn members`. Not there where nobody has logged in lately.",
			gauge, nil, func(r *rows, now, _ *Sample) {
				if now.Median != nil {
					r.number(*now.Median)
				}
			},
		},
		{"sojourn_password_hashes_total", "Password hashes that were computed.", counter, nil, of(func(s *Sample) float64 { return float64(s.Hashing.Done) })},
		{"sojourn_password_hash_seconds_total", "Time that they took.", counter, nil, of(func(s *Sample) float64 { return s.Hashing.Worked.Seconds() })},
		{"sojourn_password_wait_seconds_total", "Time that they waited for before.", counter, nil, of(func(s *Sample) float64 { return s.Hashing.Waited.Seconds() })},
		{"sojourn_password_workers", "Hashes that may be computed at a time.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Hashing.Workers) })},
		{"sojourn_password_workers_busy", "Hashes that are being computed.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Hashing.Busy) })},
		{"sojourn_password_waiting", "Hashes that wait for a worker.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Hashing.Waiting) })},
		{
			"sojourn_password_refused_total", "Hashes that were not computed: the queue was full or too slow, or the client had left.",
			counter,
			[]string{"reason"},
			func(r *rows, now, _ *Sample) {
				r.total(now.Hashing.Refused, "queue")
				r.total(now.Hashing.Abandoned, "client")
			},
		},
		{"sojourn_password_unusable_total", "Checks against a stored hash that cannot be verified.", counter, nil, of(func(s *Sample) float64 { return float64(s.Checks.Unusable) })},
	}
}

func requests(r *rows, now, _ *Sample) {
	var none telemetry.Counts
	for i := range now.Requests {
		one := &now.Requests[i]
		for class, code := range [...]string{"2xx", "3xx", "4xx", "5xx"} {
			r.times(&one.ByClass[class], &none, one.Route, code)
		}
	}
}

func ofJourneys() []family {
	return []family{
		{"sojourn_journeys_waiting", "Journeys of which this member has a record, as the one that leads them or as a replica.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Journeys.Waiting) })},
		{"sojourn_journeys_active", "Journeys that a request is at.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Journeys.Active) })},
		{"sojourn_journeys_outstanding", "Journeys that ought to have other replicas than they have.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Journeys.Outstanding) })},
		{
			"sojourn_journeys_lost_total", "Steps of journeys whose time was not over and of which no member knew: all their replicas were lost.",
			counter, nil, of(func(s *Sample) float64 { return float64(s.Journeys.Unknown) }),
		},
		{"sojourn_journey_takeovers_total", "Tries of this member to lead a journey in the place of another.", counter, nil, of(func(s *Sample) float64 { return float64(s.Journeys.Takeovers) })},
		{"sojourn_journey_repairs_total", "Journeys that were given new replicas, those of a member that leaves among them.", counter, nil, of(func(s *Sample) float64 { return float64(s.Journeys.Repaired) })},
		{"sojourn_journey_replays_total", "Requests that came again and got the reply of the first.", counter, nil, of(func(s *Sample) float64 { return float64(s.Journeys.Replayed) })},
		{
			"sojourn_journey_suspensions_total", "Journeys that were suspended, that somebody came back to, and links that led to none.",
			counter,
			[]string{"event"},
			func(r *rows, now, _ *Sample) {
				r.total(whole(now.Journeys.Suspended), "suspended")
				r.total(whole(now.Journeys.Resumed), "resumed")
				r.total(whole(now.Journeys.NotResumed), "unknown")
			},
		},
		{
			"sojourn_journey_messages_total", "Requests that this member had another one answer, and answered for others.",
			counter,
			[]string{"direction"},
			func(r *rows, now, _ *Sample) {
				r.total(whole(now.Journeys.Forwarded), "sent")
				r.total(whole(now.Journeys.Served), "served")
			},
		},
		{
			"sojourn_journey_records_total", "Records of journeys that went to other replicas, and that were taken from others.",
			counter,
			[]string{"direction"},
			func(r *rows, now, _ *Sample) {
				r.total(whole(now.Journeys.AcceptsSent), "sent")
				r.total(whole(now.Journeys.AcceptsServed), "served")
			},
		},
		{
			"sojourn_journey_unavailable_total", "Steps answered 503: too few replicas were reached, an answer between members was lost, or this member may have been cut off.",
			counter,
			[]string{"reason"},
			func(r *rows, now, _ *Sample) {
				r.total(whole(now.Journeys.UnavailableCutOff), "replicas")
				r.total(whole(now.Journeys.UnavailableLost), "lost")
				r.total(whole(now.Journeys.UnavailableQuorum), "cut-off")
			},
		},
	}
}

func ofTheCluster() []family {
	return []family{
		{"sojourn_build_info", "1, with the program's version.", gauge, []string{"version"}, func(r *rows, now, _ *Sample) { r.number(1, now.Version) }},
		{"sojourn_leader", "1 at the member that leads and can write, 0 at the others.", gauge, nil, of(func(s *Sample) float64 { return truth(s.Store.Leader) })},
		{
			"sojourn_members", "Members of the cluster as this one sees them.",
			gauge,
			[]string{"state"},
			func(r *rows, now, _ *Sample) {
				r.number(float64(now.Members.Alive), "alive")
				r.number(float64(now.Members.Dead), "dead")
				r.number(float64(now.Members.Left), "left")
			},
		},
		{"sojourn_members_voting", "Members that have a vote, alive or not.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Members.Voting) })},
		{"sojourn_views_total", "How often this member saw another set of members than before.", counter, nil, of(func(s *Sample) float64 { return float64(s.Members.Views) })},
		{"sojourn_raft_term", "Raft's term: it grows with each election.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Work.Term) })},
		{"sojourn_raft_last_index", "The last entry of this member's log.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Store.LastIndex) })},
		{
			"sojourn_raft_applied_index", "The last entry that can be read here. How far a member lags behind is the difference to the highest of all.",
			gauge, nil, of(func(s *Sample) float64 { return float64(s.Store.Applied) }),
		},
		{
			"sojourn_lease_seconds", "For how much longer this member may answer reads. Not there where it alone has a vote and needs no lease.",
			gauge, nil, func(r *rows, now, _ *Sample) {
				if now.Work.Lease < cts.Endless {
					r.number(max(now.Work.Lease, time.Duration(0)).Seconds())
				}
			},
		},
	}
}

func ofTheStore() []family {
	return []family{
		{"sojourn_store_commands_total", "Writes that this member put into the log.", counter, nil, of(func(s *Sample) float64 { return float64(s.Store.Commands) })},
		{"sojourn_store_entries_total", "Entries of the log that they were packed into: each is one flush of the disk.", counter, nil, of(func(s *Sample) float64 { return float64(s.Store.Entries) })},
		{"sojourn_store_misses_total", "Sessions that were read from disk, since they were not in memory.", counter, nil, of(func(s *Sample) float64 { return float64(s.Work.Misses) })},
		{"sojourn_store_denied_sessions", "Sessions that their holders keep and that were ended before their time.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Store.Denied) })},
		{
			"sojourn_disk_flush_seconds", "How long this member's disk took to keep entries of the log. All logins wait for that of the member that leads.",
			histogram, nil, func(r *rows, now, _ *Sample) { r.times(&now.Work.Flushes, &telemetry.Counts{}) },
		},
		{"sojourn_disk_free_bytes", "Free space for the data folder.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Work.DiskFree) })},
		{"sojourn_disk_level", "0: there is room; 1: nothing new is stored; 2: nothing is written.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Store.DiskLevel) })},
		{"sojourn_badger_tables", "Badger's tables, by level. Many at level 0 slow writes down.", gauge, []string{"level"}, func(r *rows, now, _ *Sample) {
			for level, n := range now.Work.Tables {
				r.number(float64(n), strconv.Itoa(level))
			}
		}},
		{"sojourn_badger_bytes", "How much they take on the disk.", gauge, []string{"level"}, func(r *rows, now, _ *Sample) {
			for level, n := range now.Work.Bytes {
				r.number(float64(n), strconv.Itoa(level))
			}
		}},
	}
}

func ofOthers() []family {
	return []family{
		{"sojourn_webhook_calls_total", "Logout webhooks that were told, that were given up, and that were never tried since too many waited.", counter, []string{"outcome"}, func(r *rows, now, _ *Sample) {
			r.total(whole(now.Webhooks.Sent), "sent")
			r.total(whole(now.Webhooks.Failed), "failed")
			r.total(whole(now.Webhooks.Dropped), "dropped")
		}},
		{"sojourn_webhook_waiting", "Calls of logout webhooks that wait.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Webhooks.Waiting) })},
		{"sojourn_mails_total", "Mails and text messages that were taken by a server, and that were given up.", counter, []string{"outcome"}, func(r *rows, now, _ *Sample) {
			r.total(whole(now.Mail.Sent), "sent")
			r.total(whole(now.Mail.Failed), "failed")
		}},
		{"sojourn_mails_waiting", "Mails and text messages that wait to be sent.", gauge, nil, of(func(s *Sample) float64 { return float64(s.Mail.Waiting) })},
		{"sojourn_audit_dropped_total", "Lines of the audit that nobody wrote down. Not there without an audit.", counter, nil, func(r *rows, now, _ *Sample) {
			if now.AuditLost != nil {
				r.total(whole(*now.AuditLost))
			}
		}},
		{"sojourn_directory_connections", "Connections to a realm's LDAP directory: in use, and requests that wait for one.", gauge, []string{"realm", "state"}, func(r *rows, now, _ *Sample) {
			for _, name := range slices.Sorted(maps.Keys(now.Directories)) {
				r.number(float64(now.Directories[name].Busy), name, "busy")
				r.number(float64(now.Directories[name].Waiting), name, "waiting")
			}
		}},
		{"sojourn_directory_faults_total", "Connections to the directory that could not be made, and requests that waited in vain for one.", counter, []string{"realm", "fault"}, func(r *rows, now, _ *Sample) {
			for _, name := range slices.Sorted(maps.Keys(now.Directories)) {
				r.total(now.Directories[name].Failed, name, "connect")
				r.total(now.Directories[name].Refused, name, "wait")
			}
		}},
		{"sojourn_certificate_end_timestamp_seconds", "When a certificate that the configuration names runs out, in seconds since 1970.", gauge, []string{"certificate"}, func(r *rows, now, _ *Sample) {
			for _, key := range slices.Sorted(maps.Keys(now.Certificates)) {
				r.number(float64(now.Certificates[key].Unix()), key)
			}
		}},
		{"sojourn_node_events_total", "What Meter and Timer nodes have counted, by the metric that they name: the first 1,000.", counter, []string{"metric"}, func(r *rows, now, _ *Sample) {
			for _, key := range slices.Sorted(maps.Keys(now.Meters)) {
				r.total(whole(now.Meters[key].Count), key)
			}
		}},
		{"sojourn_node_seconds_total", "What Timer nodes have measured.", counter, []string{"metric"}, func(r *rows, now, _ *Sample) {
			for _, key := range slices.Sorted(maps.Keys(now.Meters)) {
				if total := now.Meters[key].Total; total > 0 {
					r.number(total.Seconds(), key)
				}
			}
		}},
		{"sojourn_node_lost_total", "Measurements of nodes that were lost, since they named a further metric.", counter, nil, of(func(s *Sample) float64 { return float64(s.MetersLost) })},
	}
}
