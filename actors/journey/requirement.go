package journey

import "sojourn/actors/account"

// RequireMFAValue returns the value of the query parameter requireMfa that makes a login enforce
// the given requirement, or "" if the requirement needs no second factor.
func RequireMFAValue(required account.Requirement) string {
	switch {
	case required.MFA:
		return RequireMFA
	case required.Enrolled:
		return RequireEnrolled
	}
	return ""
}
