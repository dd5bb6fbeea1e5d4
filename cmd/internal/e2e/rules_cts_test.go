package e2e

func ctsRules() importRules {
	return importRules{
		imports: map[string][]string{
			"cts/session":     {"internal/hmacpool", "internal/users/identity", "internal/realm"},
			"cts/token":       {},
			"cts/clientside":  {"cts/session", "internal/hmacpool", "internal/realm"},
			"cts/sessions":    {"cluster/placement", "cts/record", "cts/session", "cts/token", "cts/clientside", "internal/realm"},
			"cts/grant":       {"cts/record", "cts/session", "cts/token", "cts/clientside", "internal/codec", "internal/users/identity", "internal/realm"},
			"cts/job":         {"cts/token", "internal/codec", "internal/ratelimit", "internal/realm", "internal/telemetry"},
			"cts/job/jobtest": {"cts/job", "cts/token"},
			"cts/logout":      {"cts/job", "cts/session", "cts/token", "internal/codec", "internal/users/identity", "internal/realm"},
			"cts/record":      {"cts/session", "cts/token", "internal/codec", "internal/users/identity", "internal/realm"},
			"cts":             {"cluster/placement", "cts/session", "cts/token", "cts/record", "cts/internal/*", "internal/users/identity", "internal/users/password", "internal/realm", "internal/actorsystem", "internal/telemetry"},
			"cts/internal/*":  {"cluster/placement", "cluster/quorum", "cluster/clock", "cluster/incarnation", "internal/codec", "internal/actorsystem", "internal/telemetry", "cts/session", "cts/token", "cts/record", "cts/internal/*", "internal/users/identity", "internal/realm"},
			"cts/ctstest":     {"cts", "cts/session", "cts/record", "cts/internal/state"},
		},
		pure: []string{
			"cts/internal/lease",
			"cts/internal/latency",
			"cts/internal/roster",
			"cts/internal/site",
			"cts/session",
			"cts/token",
			"cts/clientside",
			"cts/record",
		},
		libraries: map[string][]string{
			"github.com/asynkron/protoactor-go": {"cts"},
			"github.com/hashicorp/raft":         {"cts", "cts/ctstest", "cts/internal/*"},
			"github.com/hashicorp/raft-wal":     {"cts", "cts/internal/*"},
			"github.com/dgraph-io/badger/v4":    {"cts", "cts/internal/*"},
		},
	}
}
