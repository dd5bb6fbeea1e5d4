package e2e

func httpRules() rules {
	return rules{
		imports: map[string][]string{
			"http/wire":          {"internal/amjson", "actors/callback", "actors/realm"},
			"http/api":           {"internal/amjson", "internal/filter", "internal/telemetry", "actors/mail", "actors/password", "http/wire", "cts/session", "cts/clientside", "actors/account", "actors/callback", "actors/identity", "actors/journey", "actors/realm"},
			"http/api/*":         append(pureCore(), "internal/amjson", "internal/filter", "actors/factor", "actors/script", "http/api", "http/wire", "http/logbook", "cts/grant", "cts/session", "cts/clientside", "cts/sessions"),
			"http/api/apitest":   append(pureCore(), "internal/amjson", "internal/filter", "actors/factor", "actors/nodes", "actors/script", "http/api", "http/api/*", "http/client", "http/server", "http/wire", "http/logbook", "cts/grant", "cts/session", "cts/sessions"),
			"http/client":        {"internal/amjson", "http/wire", "http/logbook"},
			"http/logbook":       {},
			"http/server":        {"internal/telemetry", "http/wire"},
			"http/forwardauth":   {"http/api", "actors/account", "actors/identity", "actors/journey", "actors/realm", "cts/session"},
			"http/oauth2":        {"internal/amjson", "http/api", "http/wire", "cts/grant", "cts/session", "cts/token", "actors/account", "actors/identity", "actors/journey", "actors/realm", "actors/script"},
			"http/page":          {"http/page/*", "http/api", "http/logbook", "http/wire", "actors/journey", "actors/node", "actors/realm", "cts/session"},
			"http/page/operate":  {"http/api", "http/logbook", "http/wire", "actors/realm", "cts/session"},
			"http/page/form":     {"http/page/language", "http/wire", "actors/callback"},
			"http/page/language": {}, // actors/settings knows by it which texts a realm may have of its own
			"http/outbound":      {"actors/mail", "actors/realm", "actors/script", "cts/session"},
		},
		pure: []string{
			"http/wire",
			"http/logbook",
		},
	}
}
