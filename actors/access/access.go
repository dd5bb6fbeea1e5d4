// Package access decides whether a session or an OAuth grant may use an application or an
// administrative role.
//
// Decide is the decision, as a pure function. Check reads the account first, and Cache.Check does so
// for the endpoints that applications call at every request. An error from either means that the
// answer is unavailable, never that access is refused.
package access

import (
	"slices"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/grant"
	"sojourn/cts/session"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Rule is what an application requires in addition to the policy of its realm.
type Rule struct {
	Groups realm.AllowedGroups
	MFA    account.Requirement
	// Paths holds the rules of a forward auth application that apply to the request.
	Paths []*realm.PathRule
	// Journey must be among a session's journeys. If HasLevel is set, Level is its lowest authentication
	// level. Neither applies to a grant, whose session met them when the grant was issued.
	Journey  string
	Level    int
	HasLevel bool
	Role     realm.Role
	// RefusesLocked also refuses an account that wrong passwords have locked. Other rules accept its
	// sessions, because an attacker could otherwise log a user out by guessing.
	RefusesLocked bool
}

// ClientRule returns the rule of an OAuth client.
func ClientRule(c *realm.Client) Rule {
	return Rule{Groups: c.AllowedGroups, MFA: account.Requirement{MFA: c.RequireMFA}, Journey: c.Journey, RefusesLocked: true}
}

// RoleRule returns the rule for using an administrative role, given the settings of the user's realm.
func RoleRule(settings *realm.Settings, role realm.Role) Rule {
	return Rule{Role: role, MFA: account.Requirement{Enrolled: true}, Journey: settings.Administrators.Journey, Level: settings.Administrators.Level, HasLevel: true}
}

// Request asks for access with exactly one of Session and Grant. The caller has verified that it is
// authentic and current, and belongs to a realm that the application accepts.
type Request struct {
	Session *session.Session
	Grant   *grant.Grant
	// MethodsUnknown exempts a grant from MFA requirements. It is for access tokens that record no
	// authentication methods, as in release 0.4.0, and met the requirements when they were issued.
	MethodsUnknown bool
	// Settings are those of the user's realm.
	Settings *realm.Settings
	Rule     Rule
	Prompt   Prompt
	Now      time.Time
}

// Outcome is the result of a decision. Only Allowed grants access.
type Outcome int

// The outcomes.
const (
	Inactive    Outcome = iota // the account is deleted, disabled or locked
	Replaced                   // the username now belongs to another account
	Revoked                    // a change such as a new password has revoked the session or grant
	MissingRole                // the user does not have the rule's role
	NotInGroup                 // the user is in none of the groups of the rule, or of Decision.Path

	NeedsFreshLogin // the user must authenticate again despite the session
	NeedsJourney    // the session has not completed Decision.Journey
	NeedsLevel      // the session's authentication level is too low
	NeedsMFA        // the login lacks only a factor

	LoginIgnored // the user has returned without the requested login, so asking again would loop
	MFAIgnored   // likewise, without the requested factor

	Allowed
)

// Decision is the answer to a Request.
type Decision struct {
	Outcome Outcome
	// Role is the user's role, if the rule asks for one and access is allowed.
	Role realm.Role
	// Path is the one of Rule.Paths that refuses the user, if any.
	Path *realm.PathRule
	// Journey, MFA and Progress describe the login that the outcome needs. MFA is zero if no factor is
	// missing. Progress belongs in the Marker of that login.
	Journey  string
	MFA      account.Requirement
	Progress Progress
}

// Refusal explains the outcome NotInGroup to administrators, given the rule that was checked.
func (d Decision) Refusal(rule Rule) string {
	if d.Path != nil {
		return d.Path.Refusal()
	}
	return rule.Groups.Refusal()
}

// Decide checks the account's state, the role, the login, the groups and the factors, in that order.
// user is the zero value if there is no account.
func Decide(req *Request, user *identity.Identity) Decision {
	if outcome := req.checkAccount(user); outcome != Allowed {
		return Decision{Outcome: outcome}
	}
	role := req.role(user)
	if role < req.Rule.Role {
		return Decision{Outcome: MissingRole}
	}
	if role > realm.User && req.methods(user).HasLostAllProof(*user, time.Time{}) {
		return Decision{Outcome: Revoked}
	}
	d := req.checkLogin(req.missingMFA(user))
	isSameUser := d.Outcome == Allowed || d.Outcome == NeedsMFA // any other login may change the user or the groups
	if isSameUser && len(req.Rule.Groups) > 0 && !req.Rule.Groups.Allows(user.GroupsAndDNs()) {
		return Decision{Outcome: NotInGroup}
	}
	for _, path := range req.Rule.Paths {
		if path.Deny || isSameUser && !path.AllowedGroups.Allows(user.GroupsAndDNs()) {
			return Decision{Outcome: NotInGroup, Path: path}
		}
	}
	if d.Outcome != Allowed {
		return d
	}
	return Decision{Outcome: Allowed, Role: role}
}

// role returns the user's role if the rule asks for one.
func (req *Request) role(user *identity.Identity) realm.Role {
	switch {
	case req.Rule.Role == realm.User || req.Session == nil:
		return realm.User
	case req.Session.Admin:
		return realm.Administrator
	case req.Settings.Administrators.ProviderSession:
		methods := account.SessionMethods(*req.Session)
		since := req.Session.Created.Add(-req.Session.Policy.MaxSession) // or else session upgrades would pass the login on forever
		return user.RoleVia(req.Settings.Roles, func(provider string) bool { return methods.HasProviderSince(*user, provider, since) })
	}
	return user.Role(req.Settings.Roles)
}

// missingMFA returns what the rule and the realm's policy require, or zero if the login meets that. A
// login can be older than the policy, or than its user's role, group or authenticator.
func (req *Request) missingMFA(user *identity.Identity) account.Requirement {
	need := req.Rule.MFA
	need.MFA = need.MFA || account.PolicyRequiresMFA(req.Settings, *user) || slices.ContainsFunc(req.Rule.Paths, func(p *realm.PathRule) bool { return p.RequireMFA })
	need.Enrolled = need.Enrolled || req.Settings.MFA.Mode == realm.MFAEnrolled
	isTrivial := need == account.Requirement{} || need == account.Requirement{Enrolled: true} && !account.HasSecondFactor(*user) // saves parsing the methods
	if isTrivial || req.MethodsUnknown || account.CheckLogin(req.Settings, *user, req.methods(user), need) == account.Satisfied {
		return account.Requirement{}
	}
	return need
}

func (req *Request) methods(user *identity.Identity) account.Methods {
	if req.Session == nil {
		return account.ParseMethods(req.Grant.Methods).WithoutRemoved(*user, req.Grant.GrantedAt)
	}
	return account.SessionMethods(*req.Session)
}

// dependsOnAccount reports whether Decide could refuse the request because of its account. The state
// of a local account is no such reason, because disabling or deleting it revokes its sessions.
func (req *Request) dependsOnAccount() bool {
	rule := &req.Rule
	policy := &req.Settings.MFA
	return len(rule.Groups) > 0 || len(rule.Paths) > 0 || rule.MFA != account.Requirement{} || rule.Role > realm.User || rule.RefusesLocked ||
		policy.IsRequiredForAnyUser() || policy.Mode == realm.MFAEnrolled ||
		req.Session == nil || isLDAPSession(req.Session) || req.Session.Properties[session.PropertyAccount] == ""
}
