package policy

import (
	"fmt"
	"slices"
	"strings"

	"sojourn/internal/urlmatch"
)

// Verdict is the decision about a visit, with the method for which it was made.
type Verdict struct {
	Decision

	Method    string
	IsAllowed bool
}

// Admit decides an HTTP request, whose method is the action. It returns the first refusal among the ways to read the
// request, or else the decision about the literal one. Many servers ignore a trailing slash, so the path without it
// must not be restricted either. It need not be allowed, because /docs/* does not match /docs.
func (s *Set) Admit(req *Request, visit urlmatch.Visit) (first Verdict) {
	for _, resource := range visit.Resources {
		d := s.Evaluate(req, resource)
		var withoutSlash Decision
		if trimmed := resource.WithoutTrailingSlash(); trimmed != resource {
			withoutSlash = s.Evaluate(req, trimmed)
		}
		for _, method := range visit.Methods {
			v := d.verdict(method)
			if !v.IsAllowed {
				return v
			}
			if other := withoutSlash.verdict(method); other.isRestricted() {
				return other
			}
			if !first.IsAllowed {
				first = v
			}
		}
	}
	return first
}

// verdict applies a decision to a method. A deny of GET also covers HEAD, which runs the same code.
func (d Decision) verdict(method string) Verdict {
	if method == "HEAD" {
		if allowsGet, isDecided := d.Actions["GET"]; isDecided && !allowsGet {
			method = "GET"
		}
	}
	return Verdict{Decision: d, Method: method, IsAllowed: d.Actions[method]}
}

// isRestricted reports whether a policy refuses the method, which is more than that none allows it.
func (v Verdict) isRestricted() bool {
	allows, isDecided := v.Actions[v.Method]
	return isDecided && !allows || len(v.Advices) > 0 || slices.ContainsFunc(v.Effects, func(e Effect) bool { return e.Policy.isBroken })
}

// maxExplained limits the policies that an explanation names.
const maxExplained = 5

// Explain names the policies that have decided, for administrators.
func (v Verdict) Explain() string {
	var deciding, others []string
	for _, e := range v.Effects {
		text, isDeciding := e.explain(v)
		if text == "" {
			continue
		}
		if text = fmt.Sprintf("the policy %.100q %s", e.Policy.Name, text); isDeciding {
			deciding = append(deciding, text)
		} else {
			others = append(others, text)
		}
	}
	if len(deciding) == 0 {
		deciding = append([]string{fmt.Sprintf("no policy allows %.20s", v.Method)}, others...)
	}
	if more := len(deciding) - maxExplained; more > 0 {
		deciding = append(deciding[:maxExplained], fmt.Sprintf("%d more", more))
	}
	return strings.Join(deciding, "; ")
}

// explain describes what a policy means for the verdict's method, or returns "" if it means nothing.
func (e Effect) explain(v Verdict) (text string, isDeciding bool) {
	allows, isMentioned := e.Policy.Actions[v.Method]
	applies := min(e.subject, e.condition)
	switch {
	case e.Policy.isBroken:
		return "is invalid, and refuses everything", true
	case len(e.advices) > 0:
		return "requires " + e.advices[0].Describe(), true
	case !isMentioned, !allows && applies == no:
		return "", false
	case !allows && applies == unknown:
		return "denies " + v.Method + ", because it cannot be evaluated for this request", true
	case !allows:
		return "denies " + v.Method, true
	case applies == yes:
		return "allows " + v.Method, v.IsAllowed
	case e.subject != yes:
		return "is for other users", false
	case e.condition == unknown:
		return "has a condition that cannot be evaluated for this request", false
	}
	return "has a condition that does not hold", false
}
