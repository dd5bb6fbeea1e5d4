package e2e

func clusterRules() importRules {
	return importRules{
		imports: map[string][]string{
			"cluster/link":        {"internal/telemetry"},
			"cluster/placement":   {},
			"cluster/quorum":      {},
			"cluster/incarnation": {"cluster/placement"},
			"cluster":             {"cluster/placement", "internal/telemetry"},
			"cluster/clock":       {"cluster/placement"},
			"cluster/simnet":      {},
		},
		pure: []string{
			"cluster/placement",
			"cluster/incarnation",
		},
		libraries: map[string][]string{
			"github.com/hashicorp/memberlist": {"cluster", "cluster/simnet"},
			"github.com/hashicorp/raft":       {"cluster/simnet"},
		},
	}
}
