package journeytest

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"sojourn/actors/node"
	"sojourn/actors/shortform"
	"sojourn/actors/tree"
	"sojourn/cts/clientside"
	"sojourn/cts/session"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

const (
	attackerName = "eve"
	victimName   = "ann"
	unusedName   = "zed" // has no account, and the attacker reads its email

	providerName    = "provider"
	secretsTemplate = "secrets"
	phoneAttribute  = "telephoneNumber"
	backupAttribute = "backupMail" // not a standard attribute, but the realm sends links to it
)

func emailOf(name string) string    { return name + "@example.com" }
func phoneOf(name string) string    { return fmt.Sprintf("+1555%d@sms.example.com", name[0]) }
func passwordOf(name string) string { return fmt.Sprintf("correct-horse-%x", name) }
func answerOf(name string) string   { return "answer-of-" + name }

var authenticatorKinds = []factor.Kind{factor.OATH, factor.WebAuthn, factor.Push, factor.Bound}

// randomRealm is the configuration that all random journeys share.
const randomRealm = `
journeys:
  Remember:
    nodes:
      Name: {type: ZeroPageLoginNode, then: {true: Check, false: failure}}
      Check: {type: DataStoreDecisionNode, then: {true: Cookie, false: Link}}
      Link: {type: EmailSuspendNode, emailTemplateName: secrets, emailAttribute: backupMail, then: failure}
      Cookie: {type: SetPersistentCookieNode, then: success}
emailTemplates:
  secrets:
    mimeType: text/plain
    subject: {en: Secrets}
    message: {en: "{{object.resumeURI}} code: {{object.oneTimePassword}}"}
`

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newRandomSuite(t *testing.T) *Suite {
	raw, _, err := shortform.Expand([]byte(randomRealm))
	must(t, err)
	export, err := tree.DecodeExport(raw)
	must(t, err)
	suite, err := New(File{Realm: "/", providers: []string{providerName}}, export)
	must(t, err)
	return suite
}

// testAccount is an account, with the session and the remember-me cookie of a login by password.
type testAccount struct {
	// variants holds the account without a second factor or phone number, with a phone number, and with everything.
	variants []identity.Identity
	session  map[string]string
	cookie   clientside.Content
}

func newTestAccount(t *testing.T, suite *Suite, name string) testAccount {
	d, err := newLocalDriver(t.Context(), suite, &Case{journey: "Remember"})
	must(t, err)
	var answer node.StoredAnswer
	answer.CustomText = "Question"
	answer.Hash = identity.Hash(answerOf(name))
	storedAnswer, err := json.Marshal(answer)
	must(t, err)
	plain, err := identity.Identity{Realm: "/", Name: name, Status: identity.Active, Hash: identity.Hash(passwordOf(name)), Attributes: map[string][]string{
		identity.AttributeEmail:     {emailOf(name)},
		identity.AttributeQuestions: {string(storedAnswer)},
		identity.AttributeLinks:     {d.env.Settings.IdentityProviders.FindEnabled(providerName).LinkID(name)},
	}}.WithNewID(strings.NewReader(strings.Repeat(name, 16)), startTime().AddDate(-1, 0, 0))
	must(t, err)
	if name != victimName { // users can write anything into their profile
		plain.Attributes["cn"] = []string{victimName}
	}
	withPhone := identity.Apply(plain, identity.SetAttributes{Attributes: map[string][]string{phoneAttribute: {phoneOf(name)}, backupAttribute: {emailOf(name)}}})
	withAll := identity.Apply(withPhone, identity.SetAttributes{Attributes: newAuthenticators(t, name)})

	d.sandbox.users.byKey[name] = plain
	d.env.Request.Headers = map[string][]string{"X-Openam-Username": {name}, "X-Openam-Password": {passwordOf(name)}}
	end, err := d.start(t.Context())
	if err != nil || end.result != resultSuccess {
		t.Fatalf("%s cannot log in: %v, %v", name, end, err)
	}
	a := testAccount{variants: []identity.Identity{plain, withPhone, withAll}, session: map[string]string{}, cookie: d.sandbox.cookies[issuedCookie]}
	for _, property := range []string{node.PropertyUser, session.PropertyMethods, session.PropertyContextID, "authInstant"} {
		a.session[property] = end.sessionProperty(property)
	}
	return a
}

// newAuthenticators returns the attributes of an app, a passkey and a phone. The sandbox's devices fit only the
// attacker's.
func newAuthenticators(t *testing.T, name string) map[string][]string {
	attributes := map[string][]string{}
	for _, deviceName := range []string{deviceApp, devicePasskey, devicePhone} {
		kind, profile, err := newDeviceProfile(deviceName, name)
		must(t, err)
		var device factor.Device
		must(t, json.Unmarshal([]byte(profile), &device))
		if name == victimName {
			device.RecoveryCodes = []string{"recovery-code-of-" + name}
			if kind == factor.WebAuthn {
				device.CredentialID = base64.RawURLEncoding.EncodeToString([]byte(name))
			} else {
				device.Secret = factor.Secret(strings.Repeat("ab", 20)) // valid as hex and as base64
			}
		}
		encoded, err := json.Marshal(device)
		must(t, err)
		attributes[string(kind)] = []string{string(encoded)}
	}
	return attributes
}

// findChangedCredential names a credential that differs between two states of an account, or returns "". It does
// not use account.Diff, which is under test.
func findChangedCredential(before, after identity.Identity) string {
	if before.Hash != after.Hash {
		return "password"
	}
	for _, attribute := range []string{identity.AttributeEmail, phoneAttribute, backupAttribute, identity.AttributeQuestions, identity.AttributeLinks} {
		if !slices.Equal(before.Values(attribute), after.Values(attribute)) {
			return attribute
		}
	}
	for _, kind := range authenticatorKinds {
		if !slices.Equal(before.Values(string(kind)), after.Values(string(kind))) {
			return string(kind)
		}
	}
	return ""
}
