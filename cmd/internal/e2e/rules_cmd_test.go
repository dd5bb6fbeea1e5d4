package e2e

func cmdRules() importRules {
	// The daemon wires all components together.
	daemonImports := []string{
		"actors", "actors/*", "actors/script/*", "cluster", "cluster/*", "cts", "cts/*",
		"http/wire", "http/changelog", "http/journeyhistory", "http/journeytest", "http/logbook", "http/clientstatus", "http/api", "http/api/*", "http/forwardauth", "http/oauth2", "http/oauth2/dynamic", "http/page", "http/console", "http/console/ui", "http/outbound", "http/server",
		"cmd/internal/config", "cmd/internal/secret", "internal/textfile", "cmd/internal/realmdir", "cmd/internal/builtin", "cmd/internal/daemon/*", "http/service/config",
		"internal/filter", "internal/mail", "internal/mail/smtp", "internal/shellword", "internal/realm", "internal/realm/settings", "internal/users/*",
	}
	return importRules{
		imports: map[string][]string{
			"cmd/internal/secret":        {},
			"cmd/internal/bench":         {"cmd/internal/cli/command", "cmd/internal/chaos/fleet", "cmd/internal/chaos/load", "http/client", "http/wire", "internal/users/identity", "actors/nodes", "internal/users/password", "actors/tree", "internal/users/argon2"},
			"cmd/internal/chaos":         {"cluster/placement", "cmd/internal/cli/command", "http/client", "http/wire", "cmd/internal/chaos/*"},
			"cmd/internal/chaos/history": {},
			"cmd/internal/chaos/fleet":   {},
			"cmd/internal/chaos/load":    {"http/changelog", "http/client", "http/wire", "cmd/internal/chaos/history"},
			"cmd/internal/config":        {"cluster/placement", "internal/realm", "cmd/internal/secret", "internal/textfile", "http/wire", "internal/users/argon2"},
			"cmd/internal/daemon":        daemonImports,
			"cmd/internal/daemon/audit":  {"internal/realm", "actors", "http/api", "http/server", "actors/journey", "internal/telemetry"},
			"cmd/internal/daemon/traces": {"actors", "http/api", "internal/telemetry"},
			"cmd/internal/daemon/logins": {"actors", "actors/journey", "actors/node", "internal/realm", "cluster/placement", "cts/session", "http/logbook", "http/clientstatus", "internal/codec"},
			"cmd/internal/daemon/metrics": {
				"cluster/clock", "cluster/placement",
				"actors", "actors/access", "actors/effect", "actors/journey", "actors/node", "internal/users/ldap", "internal/realm", "internal/mail/smtp", "internal/users/userstore",
				"cts", "actors/outbox", "cts/grant", "cts/job", "cts/logout", "cts/session", "cts/sessions", "http/logbook", "http/server", "http/outbound", "internal/telemetry",
			},
			"cmd/internal/cli": {
				"actors/analysis", "actors/diagram", "actors/draft", "http/journeyhistory", "internal/shellword", "actors/script/workers", "http/manage/*", "http/clientstatus",
				"cmd/internal/cli/command", "cmd/internal/bench", "cmd/internal/chaos", "http/journeytest", "cmd/internal/realmdir", "cmd/internal/builtin", "actors/shortform", "cmd/internal/config", "cmd/internal/secret", "internal/textfile", "cmd/internal/doctor", "cmd/internal/daemon",
				"cts/clientside", "cts/session", "http/client", "http/changelog", "http/logbook", "http/page/form", "internal/language", "internal/mail", "http/wire", "internal/users/identity", "actors/node", "actors/nodes", "internal/realm", "actors/script", "actors/script/scriptcheck", "internal/realm/settings", "actors/tree", "internal/users/userfile", "internal/keycloak", "internal/textencoding",
			},
			"cmd/internal/cli/command":         {"internal/textencoding", "cmd/internal/config", "cmd/internal/secret", "internal/textfile", "http/client", "http/wire", "internal/realm"},
			"cmd/internal/doctor":              {"internal/realm/settings", "internal/users/ldap", "internal/users/identity", "cmd/internal/config", "internal/textfile", "http/client", "http/manage/members", "http/wire"},
			"cmd/internal/builtin":             {"actors/shortform", "internal/textfile", "actors/tree"},
			"cmd/internal/builtin/builtintest": {"cmd/internal/builtin", "actors/tree"},
			"cmd/internal/realmdir":            {"http/service/config", "internal/textencoding", "internal/amjson", "actors/shortform", "internal/textfile", "http/client", "http/manage/journeys", "actors/node", "actors/nodes", "actors/tree", "internal/realm", "internal/realm/settings"},
			"cmd/internal/e2e/attacker":        {},
			"cmd/internal/e2e/mutation":        {},
			"cmd/internal/e2e/sim":             {},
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
		libraries: map[string][]string{
			"github.com/prometheus":    {"cmd/internal/daemon/metrics"},
			"github.com/spf13/cobra":   {"cmd/internal/cli", "cmd/internal/cli/*", "cmd/internal/bench", "cmd/internal/chaos"},
			"go.opentelemetry.io/otel": {"cmd/internal/daemon/traces"},
			"go.yaml.in/yaml/v3":       {"cmd/internal/config", "http/journeytest", "actors/shortform", "internal/textfile", "internal/users/userfile"},
		},
	}
}
