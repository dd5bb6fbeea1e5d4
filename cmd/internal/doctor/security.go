package doctor

import (
	"encoding/json"
	"strings"

	"sojourn/cluster/placement"
	"sojourn/http/wire"
)

// AccountSecurity reports whether all members, running or not, enforce the account security rules.
func AccountSecurity(all []wire.ClusterMember) Finding {
	const check = "account security"
	var older []string
	for _, m := range all {
		if m.Protocol != 0 && m.Protocol < placement.ProtocolAccountSecurity { // zero: the member was never seen
			older = append(older, m.Name)
		}
	}
	if len(older) == 0 {
		return well(check, "all members enforce the account security rules")
	}
	return well(check, "the account security rules are not enforced yet: release 0.3.0 or earlier, which ignores MFA policies, runs on %s", strings.Join(older, ", ")).
		but(Warning, "finish the rolling upgrade")
}

// Subject checks what a realm's OpenID provider uses as the claim sub.
func Subject(in string, provider json.RawMessage) Finding {
	const check = "subject"
	var settings struct {
		Own struct {
			Subject string `json:"subject"`
		} `json:"sojournConfig"`
	}
	if json.Unmarshal(provider, &settings) == nil && strings.EqualFold(settings.Own.Subject, "id") {
		return well(check, "realm %s identifies users to applications by ID", in)
	}
	return well(check, "realm %s uses user names as the OpenID Connect claim sub, so a new user with a deleted user's name gets that user's data in applications", in).
		but(Warning, `never reuse a name, or migrate the applications' accounts to user IDs and set sojournConfig.subject of oauth-oidc to "id"`)
}

// SubjectsUnknown is the finding if the OpenID provider settings cannot be read.
func SubjectsUnknown(err error) Finding {
	return well("subject", "cannot read the OpenID provider settings: %v", err).but(Warning, "run doctor again when the cluster is available")
}
