package attacker

import (
	"flag"
	"fmt"
	"regexp"
	"testing"

	"sojourn/cmd/internal/e2e/mutation"
)

var runMutants = flag.Bool("mutants", false, "build the server without each of its rules, and check that TestAttacker fails")

// edit replaces a text that occurs once in a file.
type edit struct{ file, text, replacement string }

// mutant is a server without one mechanism. TestAttacker must report a violation of its rule, with a
// message that matches the regular expression.
type mutant struct {
	name    string
	rule    rule
	message string
	edits   []edit
}

const (
	editorFile  = "actors/account/editor.go"
	checkFile   = "actors/account/check.go"
	enforceFile = "actors/journey/enforce.go"
	loginFile   = "actors/journey/login.go"
	codesFile   = "internal/users/userstore/codes.go"
)

var mutants = []mutant{
	{"an identity provider may name a group with a role", providerRule, "", []edit{
		{"actors/nodes/social_sync.go", "identity.GrantGroups(named, mapping, c.Settings.Roles)", "identity.GrantGroups(named, mapping, realm.RoleGroups{})"},
	}},
	{"groups survive the link to their identity provider", providerRule, "", []edit{
		{"actors/account/provider_groups.go", "if len(records) == 0 {", "if len(records) >= 0 {"},
	}},
	{"a password change moves no marker", revocationRule, "", []edit{
		{editorFile, "if revoked != revokeNothing {\n", "if revoked != revokeNothing && !changes.Password {\n"},
	}},
	{"an email change revokes nothing", revocationRule, "", []edit{
		{editorFile, "case changes.Email && len(before.Values(identity.AttributeEmail))+len(changes.FormerRecipients) > 0:", "case false:"},
	}},
	{"disabling moves no marker", revocationRule, "", []edit{
		{editorFile, "if revoked != revokeNothing {\n", "if revoked != revokeNothing && revoked != revokeAccount {\n"},
	}},
	{"ending all sessions moves no marker", revocationRule, "", []edit{
		{editorFile, "if revoked != revokeNothing {\n", "if revoked != revokeNothing && !op.edit.Revoke {\n"},
	}},
	{"LDAP users have no marker", revocationRule, "", []edit{
		{"internal/users/userstore/directory_update.go", "return d.revoke(ctx, r, name, identity.Identity{Attributes: change.Attributes}.Revocation())", "return d.Lookup(ctx, r, name)"},
	}},
	{"logins ignore the marker", revocationRule, "", []edit{
		{loginFile, "return marker.Logins.After(seen) && marker.RevokesLogin(id.Mark(), seen)", "return seen.IsZero() && false"},
	}},
	{"links survive an email change in the directory", revocationRule, "", []edit{
		{loginFile, "return replaced || emailChanged ||", "return replaced || emailChanged && false ||"},
	}},
	{"a login outlives its invitation", invitationRule, "", []edit{
		{"actors/journey/invitation.go", "return errInvitation", "_ = errInvitation"},
	}},
	{"an invitation of support staff opens an account that has a role", invitationRule, "", []edit{
		{"actors/account/invitation.go", "(!invitation.BySupport ||", "(true ||"},
	}},
	{"cookies ignore the marker", revocationRule, "got a session from RememberMe", []edit{
		{"actors/effect/cookies.go", ", user.Revocation().RevokesToken(opened.Cookie.Seen):", ":"},
	}},
	{"grants ignore the marker", revocationRule, "token", []edit{
		{"cts/grant/binding.go", "|| marker.RevokesToken(seen)", "|| marker.RevokesToken(seen) && false"},
	}},

	{"logins need no second factor", strongestRule, "got a session", []edit{
		{enforceFile, "settings.MFA.Mode == realm.MFABuiltIn && (e.plan.builtIn || e.plan.runsModules)", "false"},
	}},
	{"journeys change an account with any login", strongestRule, "(changed|added|linked) .* with", []edit{
		{enforceFile, "if !required.Strongest {", "if true {"},
	}},
	{"REST calls change an account with any recent login", strongestRule, "(changed|added|removed|replaced|linked) .* with", []edit{
		{"http/api/account.go", "gap := account.Check(user, account.SessionMethods(caller), required)", "gap := account.Check(user, account.SessionMethods(caller), account.Requirement{Since: required.Since})"},
	}},
	{"the email address is not protected", strongestRule, "changed the email address", []edit{
		{"actors/account/diff.go", "return c.Password || c.Email ||", "return c.Password ||"},
	}},
	{"a phone is no second factor", strongestRule, "", []edit{
		{checkFile, "methods = append(methods, Push)", "continue"},
	}},
	{"any login is recent enough", strongestRule, "(changed|added|removed|replaced|linked) .* with", []edit{
		{checkFile, "if maxAge > 0 {", "if false {"},
	}},

	{"journeys ignore the policy", policyRule, "got a session", []edit{
		{enforceFile, " || account.PolicyRequiresMFA(settings, user)", ""},
	}},
	{"the policy ignores groups", policyRule, "", []edit{
		{"internal/realm/mfa.go", "|| slices.ContainsFunc(groups, m.includesGroup)", ""},
	}},
	{"the policy ignores roles", policyRule, "", []edit{
		{"internal/realm/mfa.go", "|| m.Role > User && role >= m.Role ||", "||"},
	}},
	{"account journeys act as a login", policyRule, "(got a session from (Add|Update)|without a session)", []edit{
		{enforceFile, "case e.plan.managesAccount:", "case false:"},
		{enforceFile, "isLogin := !e.plan.managesAccount && (", "isLogin := ("},
	}},
	{"authorization ignores the client's requirement", policyRule, `got a code for the client "mfa"`, []edit{
		{"actors/access/access.go", "MFA: account.Requirement{MFA: c.RequireMFA}, ", ""},
	}},
	{"the token endpoint ignores the policy", policyRule, "got tokens", []edit{
		{"actors/access/access.go", "|| account.PolicyRequiresMFA(", "|| req.Grant == nil && account.PolicyRequiresMFA("},
	}},
	{"acr_values replaces the client's journey", policyRule, "without the client's journey", []edit{
		{"actors/access/login.go", `if first == "" || first == last {`, "if true {"},
		{"http/oauth2/login.go", "f.client.Journey, f.validated.journey,", "f.validated.journey, f.client.Journey,"},
	}},

	{"codes are limited only by account lockout", guessRule, "wrong guesses in a row", []edit{
		{"internal/users/identity/permit.go", "Enabled: true, Failures: maxCodeFailures,", "Enabled: true, Failures: 100 * maxCodeFailures,"},
	}},
	{"a correct code clears the failures of all codes", guessRule, "", []edit{
		{codesFile, "\tif user.Locked(e.now()) {", "\tif e.UnlockCodes(ctx, r, user.Name) == nil && user.Locked(e.now()) {"},
	}},
	{"any login clears wrong passwords", guessRule, "correct guess for {password}", []edit{
		{"actors/journey/completion.go", "(used.Has(account.Password) && !used.Has(account.RememberMe) || ownCheck)", "(ownCheck || true)"},
	}},
	{"a wrong password counts only when its login ends", livenessRule, "could not complete", []edit{
		{"internal/users/userstore/lockout.go", "!pc.guess.Provisional {\n", "pc.realm == identity.PseudoRealm {\n"},
	}},
	{"a password reset leaves the lockout", livenessRule, "could not complete (ResetPassword|Login)", []edit{
		{editorFile, "change.Status = identity.Active", "change.Status = \"\""},
	}},

	{"an encrypted device counts as absent", unreadableRule, "", []edit{
		{checkFile, "case len(values) == 0:", "case len(values) == 0, len(factor.Devices(user, factor.Kind(name))) == 0:"},
		{"actors/nodes/mfa_storage.go", "if len(all) == 0 && len(user.Values(string(kind))) > 0 {", "if false {"},
	}},
	{"a device that an ACL hides counts as absent", unreadableRule, "", []edit{
		{"internal/users/ldap/unreadable.go", "e.user.Attributes[attribute] = []string{unreadableValue}", "delete(e.user.Attributes, attribute)"},
	}},
	{"only writable LDAP attributes are read", unreadableRule, "", []edit{
		{"internal/users/ldap/attributes.go", "slices.Concat(profileAttributes(), securityAttributes(), c.Attributes, writable)", "slices.Concat(profileAttributes(), c.Attributes, writable)"},
		{"internal/users/ldap/unreadable.go", "return len(e.user.Attributes[name]) > 0 })", "return len(e.user.Attributes[name]) > 0 || !containsFold(d.config.Attributes, name) })"},
	}},
}

// TestMutants runs the server without one mechanism at a time, and expects the default run of
// TestAttacker to fail for that reason. Without -mutants it only checks that each edit still applies.
func TestMutants(t *testing.T) {
	all := mutation.Mutants{}
	for _, m := range mutants {
		for _, e := range m.edits {
			all[m.name] = append(all[m.name], mutation.Edit{File: e.file, Text: e.text, Replacement: e.replacement})
		}
	}
	overlay := mutation.WriteOverlay(t, "../../../..", all)
	if !*runMutants {
		t.Skip("builds and runs mutated servers: use -mutants")
	}
	binary := overlay.Build(t)
	for _, m := range mutants {
		t.Run(m.name, func(t *testing.T) {
			violation := fmt.Sprintf(`violation of %q: .*%s`, m.rule, m.message)
			output, err := binary.Run(t, m.name, "-test.timeout", "15m", "-test.run", "^TestAttacker$", "-rounds", "3", "-until", violation)
			if err == nil {
				t.Fatal("TestAttacker passed")
			}
			want := regexp.MustCompile(violation + `.*\n.*-seed \d+`)
			found := want.Find(output)
			if found == nil {
				t.Fatalf("TestAttacker failed, but its output does not match %s:\n%s", want, output[:min(len(output), 4000)])
			}
			t.Logf("%s", found)
		})
	}
}
