package e2e

func internalRules() importRules {
	return importRules{
		imports: map[string][]string{
			"internal/*":                             {},
			"internal/mail/smtp":                     {"internal/mail", "internal/ratelimit", "internal/telemetry"},
			"internal/realm":                         {"internal/amjson", "internal/stringprep"},
			"internal/realm/settings":                {"internal/realm", "internal/amjson", "internal/language"},
			"internal/users/argon2":                  {},
			"internal/users/factor":                  {"internal/users/identity"},
			"internal/users/factor/phonetest":        {},
			"internal/users/identity":                {"internal/realm", "internal/stringprep"},
			"internal/users/ldap":                    {"internal/users/factor", "internal/users/identity", "internal/realm", "internal/filter"},
			"internal/users/ldap/sambatest":          {},
			"internal/users/passkey":                 {"internal/users/factor"},
			"internal/users/passkey/passkeytest":     {"internal/users/passkey"},
			"internal/users/password":                {"internal/users/identity"},
			"internal/users/userfile":                {"internal/users/identity", "internal/users/password", "internal/amjson"},
			"internal/users/userstore":               {"internal/users/identity", "internal/users/password", "internal/ratelimit", "internal/realm", "internal/telemetry"},
			"internal/users/userstore/userstoretest": {"internal/realm", "internal/users/identity"},
		},
		pure: []string{
			"internal/amjson",
			"internal/cache",
			"internal/filter",
			"internal/language",
			"internal/mail",
			"internal/codec",
			"internal/realm",
			"internal/realm/settings",
			"internal/redact",
			"internal/stringprep",
			"internal/unavailable",
			"internal/users/factor",
			"internal/users/identity",
			"internal/users/passkey",
			"internal/users/password",
			"internal/users/userfile",
		},
		libraries: map[string][]string{
			"github.com/asynkron/protoactor-go": {"internal/actorsystem"},
			"github.com/go-ldap/ldap/v3":        {"internal/users/ldap", "internal/users/ldap/sambatest"},
			"golang.org/x/oauth2":               {"internal/mail/smtp"},
			"github.com/wneessen/go-mail":       {"internal/mail/smtp"},
			"github.com/go-webauthn/webauthn":   {"internal/users/passkey", "internal/users/passkey/passkeytest"},
		},
	}
}
