package nodes_test

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sojourn/actors/node"
	"sojourn/actors/nodes"
	"sojourn/actors/tree"
)

func decodeNodeOfType(t *testing.T, typeName, attributes string) tree.Config {
	t.Helper()
	c, err := tree.DecodeNode([]byte("{" + attributes + "}"))
	if err != nil {
		t.Fatal(err)
	}
	c.Type = typeName
	return c
}

func containsText(t *testing.T, c tree.Config, text string) bool {
	t.Helper()
	raw, err := json.Marshal(c.Attributes)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Contains(string(raw), text)
}

// An attribute that is named like a secret is declared as one, with a destination that exists.
func TestSecretAttributesAreDeclared(t *testing.T) {
	namedLikeSecret := regexp.MustCompile(`(?i)(password|secret|token|(api|private|signing)key)$`)
	notSecret := []string{"HaveIBeenPwnedPasswordNode.password"} // the name of a state key, not a secret
	for _, typ := range nodes.Builtin().Types() {
		properties := typ.Properties()
		for _, p := range properties {
			name := typ.Name + "." + p.Name
			if p.Type == "string" && namedLikeSecret.MatchString(p.Name) && !p.Secret && !slices.Contains(notSecret, name) {
				t.Errorf("%s is not declared with node.Secret", name)
			}
			for _, destination := range p.Destination {
				if !slices.ContainsFunc(properties, func(other node.Property) bool { return other.Name == destination }) {
					t.Errorf("%s: its type has no attribute %s", name, destination)
				}
			}
		}
	}
}

// An export omits each secret, and importing it restores the secret.
func TestOmitSecrets(t *testing.T) {
	types := nodes.Builtin()
	for _, tc := range []struct {
		typeName, attributes string
		secret               bool
	}{
		{"LdapDecisionNode", `"adminPassword":"s3cret"`, true},
		{"product-LdapDecisionNode", `"adminPassword":"&{esv.a|s3cret}"`, true},
		{"LdapDecisionNode", `"adminPassword":{"$string":"s3cret"}`, true},
		{"LdapDecisionNode", `"adminPassword-encrypted":"s3cret"`, true},
		{"OneTimePasswordSmsSenderNode", `"password":"s3cret"`, true},
		{"SetPersistentCookieNode", `"hmacSigningKey":"s3cret"`, true},
		{"RESTNode", `"headersMap":{"Accept":"a","Authorization":"Bearer s3cret"}`, true},
		{"RESTNode", `"queryParamsMap":{"api_key":"s3cret"}`, true},
		{"ReCaptchaNode", `"secretKey":"s3cret"`, true},
		{"product-CaptchaNode", `"secretKey":"s3cret"`, true},
		{"UnknownNode", `"secretKey":"s3cret"`, true},
		{"designer-abc", `"clientSecret":"s3cret"`, true},

		{"LdapDecisionNode", `"adminPassword":"&{esv.s3cret}"`, false},
		{"LdapDecisionNode", `"adminPassword":{"$string":"&{esv.s3cret}"}`, false},
		{"HaveIBeenPwnedPasswordNode", `"password":"s3cret"`, false},
		{"RESTNode", `"headersMap":{"Accept":"s3cret"}`, false},
		{"RESTNode", `"headersMap":{"Authorization":"Bearer {{s3cret}}"}`, false},
		{"designer-abc", `"passwordAttribute":"s3cret"`, false},
	} {
		stored := decodeNodeOfType(t, tc.typeName, tc.attributes)
		exported, omitted := types.OmitSecrets(stored)
		if containsText(t, exported, "s3cret") == tc.secret || (len(omitted) == 1) != tc.secret || !containsText(t, stored, "s3cret") {
			t.Errorf("%s %s: exported as %s, omitted %q", tc.typeName, tc.attributes, exported.Attributes, omitted)
		}
		if imported, dropped := types.KeepSecrets(exported, stored); !containsText(t, imported, "s3cret") || len(dropped) > 0 {
			t.Errorf("%s %s: imported as %s, dropped %q", tc.typeName, tc.attributes, imported.Attributes, dropped)
		}
	}
}

// A stored secret is kept only for the server that it was stored for.
func TestKeepSecretsOnlyForTheSameDestination(t *testing.T) {
	const (
		kept = iota
		dropped
		replaced
	)
	types := nodes.Builtin()
	for _, group := range []struct {
		typeName, stored string
		imports          map[string]int
	}{
		{"LdapDecisionNode", `"primaryServers":["a:636","b:636"],"ldapConnectionMode":"LDAPS","adminPassword":"s3cret"`, map[string]int{
			`"primaryServers":["b:636"],"ldapConnectionMode":"LDAPS","adminDn":"cn=x"`:           kept,
			`"primaryServers":["a:636","c:636"],"ldapConnectionMode":"LDAPS"`:                    dropped,
			`"primaryServers":"a:636","secondaryServers":["c:636"],"ldapConnectionMode":"LDAPS"`: dropped,
			`"primaryServers":{"$list":"&{esv.a}"},"ldapConnectionMode":"LDAPS"`:                 dropped,
			`"primaryServers":["a:636"]`: dropped, // without TLS
			`"primaryServers":["a:636"],"ldapConnectionMode":"LDAPS","adminPassword":""`:    replaced,
			`"primaryServers":["a:636"],"ldapConnectionMode":"LDAPS","adminPassword":"new"`: replaced,
		}},
		{"OneTimePasswordSmtpSenderNode", `"hostName":"a","hostPort":465,"password":"s3cret"`, map[string]int{
			`"hostName":"a","hostPort":"465","sslOption":"SSL","password":null`: kept,
			`"hostName":"b","hostPort":465`:                                     dropped,
			`"hostName":"a","hostPort":466`:                                     dropped,
		}},
		{"VerifyAuthSenderNode", `"authToken":"s3cret"`, map[string]int{
			`"url":"https://verify.twilio.com/v3"`: kept,
			`"url":"https://other.example/v2"`:     dropped,
		}},
		{"RESTNode", `"restURL":"https://a.example/{{id}}","headersMap":{"X-Api-Key":"s3cret"}`, map[string]int{
			`"restURL":"https://A.example/v2","headersMap":{"X-Api-Key":null,"B":"c"}`: kept,
			`"restURL":"http://a.example/","headersMap":{"X-Api-Key":null}`:            dropped,
			`"restURL":"https://a.example{{rest}}","headersMap":{"X-Api-Key":null}`:    dropped,
			`"restURL":"https://a.example@b.example","headersMap":{"X-Api-Key":null}`:  dropped,
			`"restURL":"https://a.example/","headersMap":{}`:                           replaced,
		}},
		{"designer-abc", `"endpoint":"a","apiKey":"s3cret"`, map[string]int{
			`"endpoint":"a","apiKey":null`: kept,
			`"endpoint":"b","apiKey":null`: dropped,
			`"endpoint":"a"`:               replaced,
		}},
	} {
		for attributes, want := range group.imports {
			got, names := types.KeepSecrets(decodeNodeOfType(t, group.typeName, attributes), decodeNodeOfType(t, group.typeName, group.stored))
			if containsText(t, got, "s3cret") != (want == kept) || (len(names) > 0) != (want == dropped) {
				t.Errorf("%s %s: imported as %s, dropped %q", group.typeName, attributes, got.Attributes, names)
			}
		}
	}
	stored := decodeNodeOfType(t, "SocialGoogleNode", `"clientSecret":"s3cret"`)
	if got, _ := types.KeepSecrets(decodeNodeOfType(t, "SocialFacebookNode", ""), stored); containsText(t, got, "s3cret") {
		t.Error("a node of another type got the secret")
	}
}
