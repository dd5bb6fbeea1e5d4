package e2e

func httpRules() importRules {
	return importRules{
		imports: map[string][]string{
			"http/wire":             {"internal/amjson", "actors/callback", "actors/realm"},
			"http/api":              {"actors/access", "internal/amjson", "internal/filter", "internal/telemetry", "internal/mail", "internal/users/password", "http/wire", "cts/session", "cts/clientside", "actors/account", "actors/callback", "internal/users/identity", "actors/journey", "internal/realm"},
			"http/api/*":            append(pureCore(), "cts/record", "http/service/config", "http/adminlockout", "internal/ratelimit", "internal/amjson", "internal/filter", "internal/users/factor", "actors/script", "http/api", "http/wire", "http/clientstatus", "http/changelog", "http/journeyhistory", "http/logbook", "cts/grant", "cts/job", "cts/token", "cts/session", "cts/clientside", "cts/sessions"),
			"http/api/groups":       {"actors/groups", "actors/node", "http/api", "http/wire", "internal/amjson", "internal/filter", "internal/realm", "internal/users/identity"},
			"http/api/apitest":      append(pureCore(), "cts/record", "http/service/config", "internal/amjson", "internal/filter", "internal/users/factor", "actors/groups", "actors/nodes", "actors/script", "http/api", "http/api/*", "http/client", "http/clientstatus", "http/server", "http/wire", "http/changelog", "http/journeyhistory", "http/logbook", "cts/grant", "cts/job", "cts/token", "cts/session", "cts/sessions"),
			"http/client":           {"internal/amjson", "http/wire", "http/clientstatus", "http/changelog", "http/logbook"},
			"http/manage/clients":   {"http/client", "http/clientstatus", "http/wire", "internal/realm", "internal/realm/settings"},
			"http/manage/journeys":  {"http/changelog", "http/client", "http/journeyhistory", "http/wire", "actors/analysis", "actors/catalog", "actors/nodes", "actors/script", "actors/tree", "internal/realm"},
			"http/manage/realms":    {"http/client", "http/manage/journeys", "actors/tree", "internal/realm/settings"},
			"http/manage/logo":      {},
			"http/manage/members":   {"cluster/quorum", "http/wire"},
			"http/manage/providers": {"http/client", "http/wire", "internal/realm", "internal/users/identity"},
			"http/manage/emails":    {"http/client", "http/wire", "internal/mail"},
			"http/adminlockout":     {"actors/analysis", "actors/journey", "actors/node", "actors/tree", "http/changelog", "internal/realm"},
			"http/clientstatus":     {"internal/cache"},
			"http/changelog":        {"internal/amjson"},
			"http/journeyhistory":   {"actors/node", "actors/tree", "http/changelog", "internal/amjson", "internal/realm"},
			"http/journeytest":      append(pureCore(), "actors/catalog", "actors/effect", "internal/users/factor", "internal/users/factor/phonetest", "actors/idp", "internal/users/passkey", "internal/users/passkey/passkeytest", "actors/nodes", "actors/script", "actors/script/machine", "cts/clientside", "cts/session", "cts/token", "http/client", "http/wire", "internal/amjson", "internal/realm/settings", "internal/textfile"),
			"http/logbook":          {},
			"http/server":           {"internal/telemetry", "http/wire"},
			"http/forwardauth":      {"actors/access", "http/api", "actors/account", "internal/users/identity", "actors/journey", "internal/realm", "internal/textfile", "cts/session"},
			"http/oauth2":           {"actors/access", "http/oauth2/dynamic", "internal/amjson", "http/api", "http/wire", "http/clientstatus", "cts/grant", "cts/logout", "cts/session", "cts/token", "actors/account", "internal/users/identity", "actors/journey", "internal/realm", "actors/script", "internal/ratelimit"},
			"http/page":             {"http/page/*", "internal/language", "http/api", "http/logbook", "http/wire", "actors/account", "actors/callback", "actors/journey", "actors/node", "internal/realm", "cts/session"},
			"http/page/form":        {"internal/language", "http/wire", "actors/callback", "actors/node"},
			"http/outbound":         {"internal/mail", "internal/realm", "actors/script", "cts/session"},

			"http/manage/users":   {"http/client", "http/wire", "internal/mail", "internal/realm", "internal/users/identity"},
			"http/console/groups": {"http/console/ui", "http/client", "http/wire", "internal/realm", "internal/users/identity"},
			"http/console/users": {
				"http/console/*", "http/manage/*", "http/api", "http/client", "http/logbook", "http/wire", "cts/session",
				"internal/realm", "internal/users/factor", "internal/users/identity", "internal/users/userfile",
			},
			"http/manage/userimport": {"http/client", "http/wire", "internal/mail", "internal/realm", "internal/textencoding", "internal/users/identity", "internal/users/userfile"},

			"http/console":             {"actors/tree", "http/journeytest", "http/console/*", "http/manage/journeys"},
			"http/console/*":           {"http/console/*", "http/manage/*", "http/api", "http/client", "http/clientstatus", "http/logbook", "http/wire", "internal/realm", "cts/session"},
			"http/console/branding":    {"http/console/ui", "http/manage/*", "http/wire", "internal/language", "internal/realm", "internal/realm/settings"},
			"http/console/consoletest": {"http/page", "http/journeytest", "actors/script/machine", "actors/tree", "http/api", "http/api/apitest", "http/console/ui", "http/logbook", "http/wire", "internal/realm", "internal/users/identity", "cts/session"},
			"http/console/audit":       {"http/changelog", "http/console/ui", "internal/realm"},
			"http/console/settings":    {"actors/tree", "http/client", "http/console/ui", "http/manage/journeys", "http/manage/realms", "http/wire", "internal/amjson", "internal/realm", "internal/realm/settings"},
			"http/console/ui":          {"http/api", "http/client", "internal/realm", "internal/shellword", "cts/session"},

			"http/console/journeys": {
				"http/journeytest", "http/page/form", "http/wire", "actors/callback", "internal/language", "internal/textfile",
				"http/console/logins", "http/console/ui", "http/manage/clients", "http/manage/journeys", "http/changelog", "http/client", "http/logbook",
				"actors/diagram", "actors/draft", "actors/shortform", "actors/node", "actors/nodes", "actors/tree", "internal/amjson", "internal/realm",
			},

			"http/service/config": {"actors/catalog", "actors/script", "internal/mail", "internal/realm/settings", "actors/node", "actors/tree", "cts/record", "http/changelog", "http/journeyhistory", "internal/amjson", "internal/realm"},
			"http/oauth2/dynamic": {"http/outbound", "http/wire", "internal/ratelimit", "internal/realm"},
		},
		pure: []string{
			"http/wire",
			"http/logbook",
			"http/changelog",
		},
	}
}
