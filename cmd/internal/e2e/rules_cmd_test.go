package e2e

func cmdRules() rules {
	meets := []string{
		"actors", "actors/*", "actors/script/*", "cluster", "cluster/*", "cts", "cts/*",
		"http/wire", "http/logbook", "http/api", "http/api/*", "http/forwardauth", "http/oauth2", "http/page", "http/page/operate", "http/outbound", "http/server",
		"cmd/internal/config", "cmd/internal/secret", "cmd/internal/textfile", "cmd/internal/realmdir", "cmd/internal/ready", "cmd/internal/daemon/*", "internal/argon2", "internal/filter",
	}
	return rules{
		imports: map[string][]string{
			"cmd/internal/secret":        {},
			"cmd/internal/bench":         {"cmd/internal/cli/command", "cmd/internal/chaos/fleet", "cmd/internal/chaos/load", "http/client", "http/wire", "actors/identity", "actors/nodes", "actors/password", "actors/tree", "internal/argon2"},
			"cmd/internal/chaos":         {"cmd/internal/cli/command", "http/client", "http/wire", "cmd/internal/chaos/*"},
			"cmd/internal/chaos/history": {},
			"cmd/internal/chaos/fleet":   {},
			"cmd/internal/chaos/load":    {"http/client", "http/wire", "cmd/internal/chaos/history"},
			"cmd/internal/textfile":      {},
			"cmd/internal/journeytest":   append(pureCore(), "actors/catalog", "actors/effect", "actors/factor", "actors/factor/phonetest", "actors/idp", "actors/passkey", "actors/passkey/passkeytest", "actors/nodes", "actors/script", "actors/script/machine", "cts/clientside", "cts/session", "cts/token", "http/client", "http/wire", "cmd/internal/textfile"),
			"cmd/internal/config":        {"actors/realm", "cmd/internal/secret", "cmd/internal/textfile", "http/wire", "internal/argon2"},
			"cmd/internal/daemon":        meets,
			"cmd/internal/daemon/audit":  {"actors/realm", "actors", "http/api", "http/server", "actors/journey", "internal/telemetry"},
			"cmd/internal/daemon/traces": {"actors", "http/api", "internal/telemetry"},
			"cmd/internal/daemon/logins": {"actors", "actors/journey", "actors/node", "actors/realm", "cluster/placement", "cts/session", "http/logbook", "internal/octets"},
			"cmd/internal/daemon/metrics": {
				"actors", "actors/effect", "actors/journey", "actors/node", "actors/ldap", "actors/realm", "actors/smtp", "actors/userstore",
				"cts", "cts/grant", "cts/session", "cts/sessions", "http/logbook", "http/server", "http/outbound", "internal/telemetry",
			},
			"cmd/internal/cli": {
				"actors/script/workers",
				"cmd/internal/cli/command", "cmd/internal/bench", "cmd/internal/chaos", "cmd/internal/journeytest", "cmd/internal/realmdir", "cmd/internal/ready", "cmd/internal/shortform", "cmd/internal/config", "cmd/internal/secret", "cmd/internal/textfile", "cmd/internal/doctor", "cmd/internal/daemon",
				"cts/clientside", "cts/session", "http/client", "http/logbook", "http/page/form", "http/page/language", "http/wire", "actors/identity", "actors/node", "actors/nodes", "actors/realm", "actors/script", "actors/script/judge", "actors/settings", "actors/tree", "actors/userfile",
			},
			"cmd/internal/cli/command":     {"cmd/internal/config", "cmd/internal/secret", "cmd/internal/textfile", "http/client", "http/wire", "actors/realm"},
			"cmd/internal/doctor":          {"actors/ldap", "cluster/placement", "cmd/internal/config", "cmd/internal/textfile", "http/client", "http/wire"},
			"cmd/internal/shortform":       {"internal/amjson", "cmd/internal/textfile", "actors/node", "actors/nodes", "actors/realm", "actors/script", "actors/tree"},
			"cmd/internal/ready":           {"cmd/internal/shortform", "cmd/internal/textfile", "actors/tree"},
			"cmd/internal/ready/readytest": {"cmd/internal/ready", "actors/tree"},
			"cmd/internal/realmdir":        {"cmd/internal/shortform", "cmd/internal/textfile", "http/client", "actors/node", "actors/nodes", "actors/tree", "actors/realm", "actors/settings"},
			"cmd/internal/e2e/attacker":    {},
			"cmd/internal/e2e/sim":         {},
			"cmd/internal/e2e": {
				"cluster/simnet", "cmd/internal/chaos", "cmd/internal/config", "cmd/internal/daemon", "cmd/internal/secret",
				"http/client", "http/wire",
			},
			"cmd/sojourn": {"cmd/internal/cli"},
		},
		pure: []string{
			"cmd/internal/secret",
			"cmd/internal/chaos/history",
		},
		shells: map[string][]string{
			"github.com/prometheus":    {"cmd/internal/daemon/metrics"},
			"github.com/spf13/cobra":   {"cmd/internal/cli", "cmd/internal/cli/*", "cmd/internal/bench", "cmd/internal/chaos"},
			"go.opentelemetry.io/otel": {"cmd/internal/daemon/traces"},
			"go.yaml.in/yaml/v3":       {"cmd/internal/config", "cmd/internal/journeytest", "cmd/internal/shortform", "cmd/internal/textfile"},
		},
	}
}

func internalRules() rules {
	return rules{
		imports: map[string][]string{
			"internal/*": {},
		},
		pure: []string{
			"internal/amjson",
			"internal/filter",
			"internal/octets",
		},
		shells: map[string][]string{
			"github.com/asynkron/protoactor-go": {"internal/actorsystem"},
		},
	}
}
