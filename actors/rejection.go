package actors

import (
	"slices"

	"sojourn/actors/journey"
	"sojourn/actors/node"
)

// describeRejection returns why this step rejected a password, code, security answer or login at an
// identity provider, or "" if it rejected none. It is for steps after which the login continues.
func (j *Journey) describeRejection() string {
	if j.ask == nil {
		return ""
	}
	reason := j.ask.Because
	if j.start != nil && j.state.User() != "" && j.state.Ending.User == "" && reason == "" {
		// The login has just started, so its prompt states no rejection reason. A password from the
		// request headers may nevertheless have been rejected, so search the nodes that have run.
		return findRejection(j.state.Visits(), node.WrongPassword, node.NoSuchUser, node.AccountLocked, node.AccountInactive)
	}
	var general string
	switch reason { //nolint:exhaustive // the other reasons are not about guessed credentials
	case node.WrongPassword:
		general = "wrong password"
	case node.WrongCode:
		general = "wrong code"
	case node.WrongAnswer:
		general = "wrong answer to a security question"
	case node.AccountLocked:
		general = "the account is locked"
	case node.AccountInactive:
		general = "the account is inactive"
	case node.NoProvider:
		for _, visit := range slices.Backward(j.state.Visits()) {
			if visit.Found != "" {
				return visit.Found
			}
		}
		return "the login at the identity provider failed"
	default:
		return ""
	}
	// The client gets the same reason for a wrong password and an unknown user. This text is for
	// operators, so prefer the exact cause that the node recorded.
	if exact := findRejection(j.state.Visits(), reason, node.NoSuchUser); exact != "" {
		return exact
	}
	return general
}

// findRejection returns the operator's description of the most recent node visit that failed for
// one of the given reasons, or "" if there is none. The text is the same as if the login had failed
// at that node.
func findRejection(visits []journey.Visit, reasons ...node.Reason) string {
	var failure journey.Done
	for i := range slices.Backward(visits) {
		if why := failure.ExplainFailure(visits[i : i+1]); slices.Contains(reasons, why.Reason) {
			return why.Text
		}
	}
	return ""
}
