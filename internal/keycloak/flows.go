package keycloak

import (
	"cmp"
	"slices"
	"strings"
)

// flow is an authentication flow of Keycloak.
type flow struct {
	id, alias string
	steps     []step
}

// step is an execution of a flow: an authenticator, or a subflow if subflow is set. requirement is
// REQUIRED, ALTERNATIVE or CONDITIONAL.
type step struct{ authenticator, subflow, requirement string }

// flows holds a realm's authentication flows.
type flows struct {
	all     []flow
	custom  []string // the aliases of the top-level flows that the operator created
	browser string   // the alias of the flow for logins in a browser
}

func readFlows(realm object) flows {
	f := flows{browser: cmp.Or(realm.text("browserFlow"), "browser")}
	for _, o := range realm.objects("authenticationFlows") {
		next := flow{id: o.text("id"), alias: o.text("alias")}
		for _, execution := range o.objects("authenticationExecutions") {
			if s := (step{execution.text("authenticator"), execution.text("flowAlias"), execution.text("requirement")}); s.requirement != "DISABLED" {
				next.steps = append(next.steps, s)
			}
		}
		if f.all = append(f.all, next); o.flag("topLevel", false) && !o.flag("builtIn", false) {
			f.custom = append(f.custom, next.alias)
		}
	}
	return f
}

// authenticators returns the authenticators that a Keycloak flow and its subflows can run. The argument
// name is the flow's alias or ID. If unconditional is true, conditional subflows are omitted.
func (f flows) authenticators(name string, unconditional bool) (names []string) {
	visited := map[string]bool{}
	for queue := []string{name}; len(queue) > 0; queue = queue[1:] {
		index := slices.IndexFunc(f.all, func(other flow) bool { return other.alias == queue[0] || other.id == queue[0] })
		if index < 0 || visited[queue[0]] {
			continue
		}
		visited[queue[0]] = true
		for _, s := range f.all[index].steps {
			if s.subflow == "" {
				names = append(names, s.authenticator)
			} else if !unconditional || s.requirement != "CONDITIONAL" {
				queue = append(queue, s.subflow)
			}
		}
	}
	return names
}

// requiresMFA reports whether a flow asks for a second factor regardless of any condition, such as
// that the user has enrolled one.
func (f flows) requiresMFA(name string) bool {
	return slices.ContainsFunc(f.authenticators(name, true), func(a string) bool { return a == "auth-otp-form" || a == "webauthn-authenticator" })
}

// unknownAuthenticators returns the authenticators of a flow that the built-in journeys do not replace.
// Such authenticators may deny access, or require further steps from some users.
func (f flows) unknownAuthenticators(name string) []string {
	return slices.DeleteFunc(f.authenticators(name, false), func(a string) bool {
		return strings.HasPrefix(a, "webauthn-authenticator") || slices.Contains([]string{
			"auth-cookie", "auth-spnego", "identity-provider-redirector", "auth-username-password-form", "auth-username-form", "auth-password-form", "auth-otp-form",
			"auth-recovery-authn-code-form", "conditional-user-configured", "conditional-credential", "organization",
		}, a)
	})
}
