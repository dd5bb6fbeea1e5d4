package doctor

import (
	"encoding/json"
	"strconv"
	"strings"

	"sojourn/http/wire"
	"sojourn/internal/realm/settings"
)

// CheckSubjectClaim warns if a realm's OpenID provider uses user names instead of user IDs as the
// "sub" claim, because a name can be reused.
func CheckSubjectClaim(realm string, providerSettings json.RawMessage) Finding {
	const check = "subject"
	var settings struct {
		Own struct {
			Subject string `json:"subject"`
		} `json:"sojournConfig"`
	}
	if json.Unmarshal(providerSettings, &settings) == nil && strings.EqualFold(settings.Own.Subject, "id") {
		return newFinding(check, "realm %s identifies users to applications by ID", realm)
	}
	return newFinding(check, "realm %s uses user names as the OpenID Connect claim sub, so a new user with a deleted user's name gets that user's data in applications", realm).
		withRemedy(Warning, `never reuse a name, or migrate the applications' accounts to user IDs and set sojournConfig.subject of oauth-oidc to "id"`)
}

// SubjectCheckFailed returns the warning that CheckSubjectClaim could not run, because reading the
// OpenID provider settings failed with err.
func SubjectCheckFailed(err error) Finding {
	return newFinding("subject", "cannot read the OpenID provider settings: %v", err).withRemedy(Warning, "run doctor again when the cluster is available")
}

// DuplicateEmails returns the warning that users of a realm share count email addresses, or more than
// that if truncated is true.
func DuplicateEmails(realm string, count int, truncated bool) Finding {
	amount := strconv.Itoa(count)
	if truncated {
		amount = "more than " + amount
	}
	return newFinding("email", "realm %s has duplicate email addresses (%s), with which their users may be unable to log in", realm, amount).
		withRemedy(Warning, `list them with "sojourn users duplicates --realm `+realm+`"`)
}

// CheckBaseline warns if a realm has weaker security settings than a new realm.
func CheckBaseline(realm string, inForce []wire.SettingInForce) []Finding {
	var risks, assignments []string
	for _, s := range inForce {
		if gap, isBelow := settings.BelowBaseline(s.Document, s.Setting, s.Value); isBelow {
			risks = append(risks, gap.Risk)
			assignments = append(assignments, gap.Path+"="+strings.Trim(gap.Value, `"`))
		}
	}
	if len(risks) == 0 {
		return nil
	}
	return []Finding{
		newFinding("baseline", "realm %s has weaker settings than a new realm: %s", realm, strings.Join(risks, "; ")).
			withRemedy(Warning, `run "sojourn realms set `+realm+" sojourn "+strings.Join(assignments, " ")+`"`),
	}
}

// BaselineCheckFailed returns the warning that CheckBaseline could not run, because reading a realm's
// settings failed with err.
func BaselineCheckFailed(realm string, err error) Finding {
	return newFinding("baseline", "cannot read the settings of realm %s: %v", realm, err).withRemedy(Warning, "run doctor when the cluster is available")
}
