package journey

import "sojourn/actors/account"

// RequireMFAValue returns the value of ParameterRequireMFA that makes a login meet a requirement, or ""
// if the requirement needs no second factor.
func RequireMFAValue(required account.Requirement) string {
	switch {
	case required.MFA:
		return RequireMFA
	case required.Enrolled:
		return RequireEnrolled
	}
	return ""
}
