package journey

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/users/identity"
)

// Visit records that a login completed a node, for logs and troubleshooting.
type Visit struct {
	Tree string
	Node tree.NodeID
	// Type is the node's type, and Name is its display name in the tree, if any.
	Type, Name string
	Outcome    tree.Outcome
	// After is the time from the start of the login until the node completed.
	After time.Duration
	// Found is a diagnostic for the operator that says, without any secrets, what went wrong in the
	// visited node; it is empty if nothing did. Because is the same problem as a reason code, if
	// there is one.
	Found   string
	Because node.Reason

	nodeType *node.Type
}

// maxVisits limits how many node visits are recorded for one request.
const maxVisits = 100

// Visits returns the nodes that were completed during this request, including those of a replayed
// start.
func (s State) Visits() []Visit { return s.visits }

// User returns the username that the login concerns: the user that a node identified, or else the
// name that was entered.
func (s *State) User() string { return cmp.Or(s.Ending.User, s.Values.GetString(node.KeyUsername)) }

// UserForLog returns the login's username for logs. An unknown username is truncated to two
// characters and "…", because it may be a password that was typed into the wrong field.
func (s State) UserForLog() string {
	name := []rune(s.User())
	if s.Ending.User == "" && len(name) > 0 && slices.ContainsFunc(s.visits, func(v Visit) bool { return v.Because == node.NoSuchUser }) {
		return string(name[:min(len(name), 2)]) + "…"
	}
	return string(name)
}

// recordVisit records that node v completed with the given outcome, and updates the login's failure
// reason.
func (e *executor) recordVisit(v *vertex, outcome tree.Outcome) {
	if v.page != nil { // a page of version 2 prefixes its outcomes with the last child's ID, so strip that
		last := v.page.children[len(v.page.children)-1]
		outcome = tree.Outcome(strings.TrimPrefix(string(outcome), string(last.id)+"-"))
	}
	if len(e.state.visits) < maxVisits {
		e.state.visits = append(e.state.visits, Visit{
			Tree: e.state.currentFrame().Tree, Node: v.id, Type: v.typ.Name, Name: v.name, Outcome: outcome,
			After: e.env.Now.Sub(e.state.Started), Found: e.nodeRefusal.Text, Because: e.nodeRefusal.Reason, nodeType: v.typ,
		})
	}
	e.nodeRefusal = node.Refusal{}
	e.updateReasonFromOutcome(v.typ, outcome)
}

// refusalFromEffect describes for the operator what went wrong in a node's side effect, such as a
// wrong password in a password check. It returns the zero Refusal if there is nothing to report.
func refusalFromEffect(effect, result any) node.Refusal {
	switch result := result.(type) {
	case node.AuthenticateResult:
		switch {
		case result.Verdict == identity.Locked && result.Identity.Name == "":
			return noSuchUserRefusal()
		case result.Identity.Status == identity.Inactive &&
			(result.Verdict == identity.MatchButLocked || result.Verdict == identity.Locked && result.Identity.Failures.Locks == 0):
			return node.Refusal{Reason: node.AccountInactive, Text: "the account is inactive"}
		case result.Verdict == identity.Expired && result.Identity.MustChangePassword():
			return node.Refusal{Reason: node.PasswordExpired, Text: "the password must be changed"}
		}
		return refusalFromVerdict(result.Verdict)
	case node.AgentResult:
		return refusalFromVerdict(result.Verdict)
	case node.ProofResult:
		if _, isAnswerCheck := effect.(node.CheckAnswers); isAnswerCheck && result.Verdict == identity.Mismatch {
			return node.Refusal{Reason: node.WrongAnswer, Text: "wrong answer to a security question"}
		}
		if result.Verdict == identity.Unknown || result.Verdict == identity.Mismatch || result.Verdict == identity.Passwordless {
			return node.Refusal{} // the node reports the details itself
		}
		return refusalFromEffect(effect, node.AuthenticateResult{Verdict: result.Verdict, Identity: result.Identity})
	case node.PasswordChanged:
		if result.NewPasswordRejected {
			return node.Refusal{Reason: node.PasswordRejected, Text: "the new password is not accepted"}
		}
		return refusalFromVerdict(result.Verdict)
	case node.UserResult:
		_, isLookup := effect.(node.Lookup)
		switch {
		case result.OK:
		case isLookup:
			return noSuchUserRefusal()
		case errors.Is(result.Rejection, identity.ErrEmailTaken):
			return node.Refusal{Reason: node.EmailTaken, Text: "another user has this email address, and the realm requires unique addresses"}
		default:
			return node.Refusal{Text: "the user could not be updated"}
		}
	case node.CookieOpened:
		if !result.OK {
			return node.Refusal{Text: "the persistent cookie is not valid"}
		}
	case node.MailSent:
		switch {
		case result.ErrorMessage != "":
			return node.Refusal{Text: "the email could not be sent: " + result.ErrorMessage}
		case !result.OK:
			return node.Refusal{Text: "the user has no valid email address or phone number"}
		}
	case node.HTTPResult:
		if result.ErrorMessage != "" {
			return node.Refusal{Text: "an HTTP request failed: " + result.ErrorMessage}
		}
	case node.ScriptResult:
		if result.Err != nil {
			return node.Refusal{Text: result.Err.Error()}
		}
	}
	return node.Refusal{}
}

func noSuchUserRefusal() node.Refusal {
	return node.Refusal{Reason: node.NoSuchUser, Text: "no such user"}
}

// refusalFromVerdict describes for the operator why a password check failed. It returns the zero
// Refusal if the password matched.
func refusalFromVerdict(verdict identity.Verdict) node.Refusal {
	switch verdict {
	case identity.Match:
	case identity.Mismatch:
		return node.Refusal{Reason: node.WrongPassword, Text: "wrong password"}
	case identity.Passwordless:
		return node.Refusal{Text: "the user has no password"}
	case identity.Unknown:
		return noSuchUserRefusal()
	case identity.Expired:
		return node.Refusal{Reason: node.PasswordExpired, Text: "the password has expired"}
	case identity.Locked, identity.MatchButLocked:
		return accountLockedRefusal()
	}
	return node.Refusal{}
}

func accountLockedRefusal() node.Refusal {
	return node.Refusal{Reason: node.AccountLocked, Text: "the account is locked"}
}

// ExplainFailure returns why the login failed, based on the nodes that it visited. The result is
// meant for the operator, so unlike Done.Because it may reveal details such as an unknown username.
func (d *Done) ExplainFailure(visits []Visit) node.Refusal {
	switch refusal, refused := errors.AsType[node.Refusal](d.Err); {
	case refused && refusal.Reason == node.TooManyAttempts: // an authenticator lock is not the node's error, so omit the node from the message
		return refusal
	case d.Err != nil:
		return node.Refusal{Reason: reasonFromError(d.Err), Text: d.Err.Error()}
	case d.Message == messageLockedOut: // PingAM uses the lockout message for inactive accounts too
		if n := len(visits); n > 0 && visits[n-1].Found != "" {
			return visits[n-1].explain()
		}
		return accountLockedRefusal()
	case d.Message == messageNoProfile:
		return node.Refusal{Text: "the user has no profile"}
	}
	exhausted := ""
	for i := len(visits) - 1; i >= 0; i-- {
		switch v := &visits[i]; {
		case v.Found != "":
			cause := v.explain()
			cause.Text += exhausted
			return cause
		case v.nodeType.CountsRetries:
			exhausted = ", and the retry limit was reached"
		case v.Outcome != node.Next && v.Type != node.InnerTreeType:
			return v.explain()
		}
	}
	return node.Refusal{Text: "the journey leads to Failure"}
}

// explain returns what went wrong during the visit, or otherwise the meaning of the node's outcome.
func (v *Visit) explain() node.Refusal {
	if v.Found != "" {
		return node.Refusal{Reason: v.Because, Text: v.Found}
	}
	if refusal := v.nodeType.Refusals[v.Outcome]; refusal.Text != "" {
		return refusal
	}
	return node.Refusal{Text: fmt.Sprintf("%s had the outcome %q", v.Title(), v.Outcome)}
}

// Title returns the node's display name, or its type without the suffix "Node" if it has no name.
func (v *Visit) Title() string { return cmp.Or(v.Name, strings.TrimSuffix(v.Type, "Node")) }

// updateReasonFromEffect sets the failure reason for the client from the result of a node's side
// effect, such as a password check. A successful check clears the reason of an earlier failed one.
func (e *executor) updateReasonFromEffect(effect, result any) {
	switch result := result.(type) {
	case node.AuthenticateResult:
		e.reason = reasonFromVerdict(result.Verdict, result.Identity)
	case node.PasswordChanged:
		e.reason = reasonFromVerdict(result.Verdict, result.Identity)
	case node.MailSent:
		if result.ErrorMessage != "" {
			e.reason = node.InternalError
		}
	case node.UserResult:
		e.reason = reasonFromUserResult(effect, result, e.reason)
	case node.ProofResult:
		if _, isAnswerCheck := effect.(node.CheckAnswers); isAnswerCheck {
			e.reason = reasonUnless(result.Verdict != identity.Mismatch, node.WrongAnswer)
		}
	}
}

// reasonFromUserResult returns the login's failure reason after a node looked up or stored a user.
// effect is the node's request, and previous is the reason until then.
func reasonFromUserResult(effect any, result node.UserResult, previous node.Reason) node.Reason {
	_, isLookup := effect.(node.Lookup)
	switch {
	case errors.Is(result.Rejection, identity.ErrNameTaken):
		return node.NameTaken
	case errors.Is(result.Rejection, identity.ErrEmailTaken):
		return node.EmailTaken
	case errors.Is(result.Rejection, identity.ErrPassword):
		return node.PasswordRejected
	case isLookup && !result.OK && previous == "":
		return node.NoSuchUser
	case !isLookup && result.OK && (previous == node.NameTaken || previous == node.EmailTaken || previous == node.PasswordRejected):
		return ""
	}
	return previous
}

// reasonFromVerdict returns the failure reason for the client after a password check, or "" if the
// password matched. An unknown user is reported as a wrong password, to prevent account
// enumeration.
func reasonFromVerdict(verdict identity.Verdict, user identity.Identity) node.Reason {
	switch verdict {
	case identity.Match:
	case identity.Mismatch, identity.Passwordless, identity.Unknown:
		return node.WrongPassword
	case identity.Expired:
		return node.PasswordExpired
	case identity.Locked, identity.MatchButLocked:
		return lockReason(user)
	}
	return ""
}

// lockReason returns why a blocked account cannot log in: it is either inactive or temporarily
// locked.
func lockReason(user identity.Identity) node.Reason {
	if user.Status == identity.Inactive {
		return node.AccountInactive
	}
	return node.AccountLocked
}

// reasonUnless returns reason, or "" if ok is true.
func reasonUnless(ok bool, reason node.Reason) node.Reason {
	if ok {
		return ""
	}
	return reason
}

// updateReasonFromOutcome sets the failure reason for the client to the one that the node type t
// declares for the outcome. It does nothing if t declares no failure reasons at all.
func (e *executor) updateReasonFromOutcome(t *node.Type, outcome tree.Outcome) {
	if t.Refusals == nil {
		return
	}
	e.reason = t.Refusals[outcome].Reason
	if e.reason == node.AccountInactive && e.lastAccount != nil {
		e.reason = lockReason(e.lastAccount.Identity) // distinguish an inactive account from a temporarily locked one
	}
}

// promptReason returns the reason to send with a prompt if the previous answers were rejected or
// the prompt is repeated. Otherwise it returns "".
func (e *executor) promptReason(ask Ask) node.Reason {
	switch {
	case e.state.Step == 0:
		return ""
	case e.reason != "" && e.reason != node.NoSuchUser && e.reason != node.NotLinked && e.reason != node.InternalError:
		return e.reason
	case e.state.Asked.isSamePrompt(ask):
		return node.Repeated
	}
	return ""
}

// isSamePrompt reports whether two prompts look the same to the user. Polling prompts are never
// considered the same, because repeating them is normal.
func (a Ask) isSamePrompt(b Ask) bool {
	if len(a.Callbacks) != len(b.Callbacks) || a.Header != b.Header || a.Description != b.Description {
		return false
	}
	for i, c := range a.Callbacks {
		if c.Type == callback.PollingWait || c.Type != b.Callbacks[i].Type || !bytes.Equal(comparableOutputs(c), comparableOutputs(b.Callbacks[i])) {
			return false
		}
	}
	return true
}

// comparableOutputs returns a callback's outputs as JSON, without prefilled values and validation
// errors. JSON is used for the comparison because storing a state changes the Go types of its
// outputs.
func comparableOutputs(c callback.Callback) []byte {
	out := slices.DeleteFunc(slices.Clone(c.Faultless().Output), func(e callback.Entry) bool { return e.Name == "value" || e.Name == "defaultText" })
	raw, err := json.Marshal(out)
	if err != nil {
		return nil // such a callback could not be sent to the client either
	}
	return raw
}

// failureReason returns the reason to send to the client when a login has failed.
func (e *executor) failureReason(done Done) node.Reason {
	switch {
	case done.Err != nil:
		return reasonFromError(done.Err)
	case e.reason != "":
		return e.reason
	}
	return node.Denied
}

// reasonFromError returns the reason code for an error that ended a login. It is node.InternalError
// unless err is a node.Refusal.
func reasonFromError(err error) node.Reason {
	if refusal, ok := errors.AsType[node.Refusal](err); ok {
		return refusal.Reason
	}
	return node.InternalError
}
