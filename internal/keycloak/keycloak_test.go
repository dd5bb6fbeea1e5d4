package keycloak

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"sojourn/internal/realm/settings"
	"sojourn/internal/users/identity"
)

func readSample(t testing.TB) string {
	text, err := os.ReadFile("testdata/shop-realm.json")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// translate translates the first realm in the files.
func translate(groups identity.GroupMapping, files ...string) (Plan, error) {
	var export Export
	for i, text := range files {
		if err := export.AddFile(fmt.Sprint(i), strings.NewReader(text)); err != nil {
			return Plan{}, err
		}
	}
	if len(export.Realms) == 0 {
		return Plan{}, errNotExport
	}
	return Translate(export.Realms[0], groups)
}

func TestTranslate(t *testing.T) {
	plan, err := translate(identity.GroupMapping{"alumni": {"former"}}, readSample(t), `{"realm":"shop","users":[{"username":"a","requiredActions":["CONFIGURE_TOTP"]}]}`)
	if err != nil {
		t.Fatal(err)
	}
	var facts []string
	for _, s := range plan.Settings {
		facts = append(facts, fmt.Sprintf("%s=%v", s.Path, s.Value))
		body, _ := json.Marshal(map[string]any{s.Path: s.Value})
		if _, found, _, err := settings.Normalize(s.Document, false, body); err != nil || len(found) != 1 {
			t.Errorf("%s of %s is not a setting: %v", s.Path, s.Document, err)
		}
	}
	for _, d := range plan.Clients {
		body, _ := json.Marshal(d.Body)
		c, err := settings.DecodeAPIClient(d.Name, body)
		if err != nil {
			t.Fatalf("client %s: %v", d.Name, err)
		}
		facts = append(facts, fmt.Sprintf("%s public=%t disabled=%t mfa=%t %v %v %v", c.ID, c.Public, c.Disabled, c.RequireMFA, c.RedirectURIs, c.PostLogoutRedirectURIs, c.Origins))
	}
	for _, d := range plan.Providers {
		facts = append(facts, fmt.Sprint(d.Name, " ", d.Body["enabled"], d.Body["allowedDomains"], d.Body["issuer"]))
	}
	facts = append(facts, fmt.Sprint(plan.Groups), fmt.Sprint(plan.Journeys), fmt.Sprint(len(plan.Clients), len(plan.Providers)))
	for _, want := range []string{
		"dynamic.maxIdleTime=30", "dynamic.maxSessionTime=600", "coreOAuth2Config.accessTokenLifetime=300", "accountlockout.loginFailureCount=10", "accountlockout.lockoutDuration=2",
		"passwords.minimumLength=12", "mfa.mode=enrolled", "mfa.groups=[mfa-required]",
		"wiki public=false disabled=false mfa=false [https://wiki.example.com/oauth/callback] [https://wiki.example.com/ https://wiki.example.com/oauth/callback] []",
		"spa public=true disabled=false mfa=false [https://spa.example.com/] [] [https://spa.example.com]",
		"payroll public=false disabled=true mfa=true [https://payroll.example.com/cb] [] []",
		"google true [example.com] <nil>", "partner false <nil>https://sso.example.org/realms/p",
		"[{staff } {staff/berlin } {former Former staff}]", "[login authenticator-app passkey forgotten-password remember-me providers]", "4 2",
	} {
		if !slices.Contains(facts, want) {
			t.Errorf("missing %q in\n%s", want, strings.Join(facts, "\n"))
		}
	}
}

func TestReport(t *testing.T) {
	plan, err := translate(nil, strings.Replace(readSample(t), `"notBefore"`, `"futureSetting": 7, "notBefore"`, 1))
	if err != nil {
		t.Fatal(err)
	}
	report := strings.Join(slices.Concat(plan.LeftOut, plan.Warnings), "\n")
	for _, want := range []string{
		"futureSetting", "loginTheme", "buyer", "roles of client wiki: editor", "group /staff/berlin: realmRoles", "password rules: digits", "protocol saml", "identity provider adfs",
		"https://wiki.example.com/preview/*", "password grant", "backchannel.logout.url", "mappers of client wiki: department", "client billing has no credentials",
		"client payroll is disabled", "partner is disabled", "payroll login", "SMTP", "rsa-generated", "has no users",
	} {
		if !strings.Contains(report, want) {
			t.Errorf("the report does not mention %q", want)
		}
	}
	if t.Failed() || strings.Contains(report, "-secret-") || strings.Contains(report, "view-profile") {
		t.Errorf("report:\n%s", report)
	}
}

func TestReportOmitsRealmName(t *testing.T) {
	plan, err := translate(nil, `{"realm":"shop","enabled":true}`)
	if err != nil || slices.ContainsFunc(plan.LeftOut, func(line string) bool { return strings.HasSuffix(line, ": realm") }) {
		t.Errorf("left out: %q, %v", plan.LeftOut, err)
	}
}

func TestMandatoryMFA(t *testing.T) {
	plan, err := translate(nil, strings.Replace(readSample(t), `"CONDITIONAL"`, `"REQUIRED"`, 1))
	if err != nil || !slices.ContainsFunc(plan.Settings, func(s Setting) bool { return s.Path == "mfa.mode" && s.Value == "always" }) {
		t.Errorf("got the settings %v, %v; want mfa.mode=always", plan.Settings, err)
	}
}

func TestInvalidExports(t *testing.T) {
	for text, says := range map[string]string{
		``:                              "ends too early",
		`{"realm":"a","users":[{`:       "ends too early",
		`{"username":"a"}`:              "not a Keycloak export",
		`[7]`:                           "not a Keycloak export",
		`{"realm":"a","id":"1"} {}`:     "not a Keycloak export",
		`{"realm":"a",}`:                "invalid JSON",
		`{"realm":"a","users":[{}]}`:    "only users",
		`{"realm":"a","enabled":false}`: "disabled in Keycloak",
		`[{"realm":"a","id":"1"},{"realm":"a","id":"2"}]`: "twice",
	} {
		if _, err := translate(nil, text); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%s: %v, want %q", text, err, says)
		}
	}
}

func FuzzTranslate(f *testing.F) {
	f.Add(readSample(f))
	f.Add(`[{"realm":"a","clients":[7,{"clientId":"x","redirectUris":["+"]}],"groups":{},"authenticationFlows":[{"alias":"browser","authenticationExecutions":[{"flowAlias":"browser"}]}]}]`)
	f.Fuzz(func(t *testing.T, text string) {
		plan, _ := translate(nil, text)
		if _, err := json.Marshal(plan); err != nil {
			t.Fatal(err)
		}
	})
}
