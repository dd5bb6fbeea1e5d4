package journey

import "sojourn/actors/account"

// RequireMFAValue returns the value of ParameterRequireMFA that makes a login meet a requirement, or ""
// if the requirement needs no second factor.
func RequireMFAValue(need account.Requirement) string {
	switch {
	case need.MFA:
		return RequireMFA
	case need.Enrolled:
		return RequireEnrolled
	}
	return ""
}
