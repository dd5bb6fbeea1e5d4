package nodes

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"sojourn/actors/node"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/passkey"
)

// What browsers are told has two forms: values, whose names begin with "_", and the pieces of
// a script that clients of older releases look for. See "WebAuthn" in AM's SDKs.

// data is what both ceremonies tell a browser, with a new challenge.
func (n ceremony) data(c *node.Context, action string) (map[string]any, error) {
	drawn, err := draw(c, 32, "a challenge")
	if err != nil {
		return nil, err
	}
	challenge := base64.StdEncoding.EncodeToString(drawn)
	c.State.PutShared(keyChallenge, challenge)
	data := map[string]any{
		"_type": "WebAuthn", "_action": action, "challenge": challenge, "timeout": strconv.Itoa(n.timeout * 1000),
		"_relyingPartyId": n.domain, "relyingPartyId": "", "supportsJsonResponse": true, "extensions": map[string]any{},
	}
	if wanted, ok := c.State.Get(keyExtensions).(map[string]any); ok {
		data["extensions"] = wanted
	}
	return data, nil
}

// credentials are the devices that a browser may use, or may not register again.
func credentials(all []factor.Device) (values []any, pieces string) {
	values = []any{}
	var texts []string
	for _, d := range all {
		id, err := base64.RawURLEncoding.DecodeString(d.CredentialID)
		if err != nil || len(id) == 0 {
			continue
		}
		signed := make([]any, len(id))
		for i, b := range id {
			signed[i] = int(int8(b)) //nolint:gosec // as AM writes bytes
		}
		values = append(values, map[string]any{"type": "public-key", "id": signed})
		texts = append(texts, `{ "type": "public-key", "id": new Int8Array([`+passkey.FormatByteList(id)+`]).buffer }`)
	}
	return values, strings.Join(texts, ",")
}

// literal is a value as it stands in a script.
func literal(value any) string {
	text, err := json.Marshal(value)
	if err != nil {
		return "null"
	}
	return string(text)
}

// context is the line of a script by which newer clients and this server's own page know it:
// the pieces alone, without a bracket that older clients could take for the script's. It has no
// semicolon, which would be read as part of it.
func context(data map[string]any) string {
	texts := map[string]string{}
	for name, value := range data {
		if text, ok := value.(string); ok {
			texts[name] = text
		}
	}
	line := strings.NewReplacer("[", `\u005b`, "]", `\u005d`).Replace(literal(texts))
	inner := strings.NewReplacer("{", `\u007b`, "}", `\u007d`).Replace(line[1 : len(line)-1])
	return "var scriptContext = {" + inner + "}\n"
}

// challengeBytes is the challenge as a script has it.
func challengeBytes(data map[string]any) string {
	text, _ := data["challenge"].(string)
	raw, _ := base64.StdEncoding.DecodeString(text)
	return "new Int8Array([" + passkey.FormatByteList(raw) + "]).buffer"
}

// Clients of AM read the scripts without running them, by the names of their fields. So the
// list of credentials has the last square bracket of each.

// registrationScript makes a credential.
func (n ceremony) registrationScript(data map[string]any) string {
	site := ""
	if n.domain != "" {
		site = "id: " + literal(n.domain) + ", "
	}
	return context(data) + `void function () {
var options = {
  challenge: ` + challengeBytes(data) + `,
  rp: { ` + site + `name: ` + literal(data["relyingPartyName"]) + ` },
  user: {
    id: Uint8Array.from(` + literal(data["userId"]) + `, function (c) { return c.charCodeAt(0); }),
    name: ` + literal(data["userName"]) + `,
    displayName: ` + literal(data["displayName"]) + `
  },
  attestation: ` + literal(data["attestationPreference"]) + `,
  timeout: ` + strconv.Itoa(n.timeout*1000) + `,
  authenticatorSelection: ` + literal(data["_authenticatorSelection"]) + `,
  pubKeyCredParams: ` + fmt.Sprint(data["pubKeyCredParams"]) + `,
  excludeCredentials: [` + fmt.Sprint(data["excludeCredentials"]) + `]
};
var made = navigator.credentials && navigator.credentials.create({ publicKey: options }).then(function (made) {
  return text(made.response.clientDataJSON) + "::" + bytes(made.response.attestationObject) + "::" + made.id;
});
` + postingScript
}

// authenticationScript has a credential sign.
func (n ceremony) authenticationScript(data map[string]any) string {
	site, allowed := "", ""
	if n.domain != "" {
		site = ",\n  rpId: " + literal(n.domain)
	}
	if list := fmt.Sprint(data["allowCredentials"]); list != "" {
		allowed = ",\n  " + list
	}
	return context(data) + `void function () {
var options = {
  challenge: ` + challengeBytes(data) + `,
  timeout: ` + strconv.Itoa(n.timeout*1000) + `,
  userVerification: ` + literal(n.verification) + site + allowed + `
};
var made = navigator.credentials && navigator.credentials.get({ publicKey: options }).then(function (used) {
  var signed = used.response;
  return text(signed.clientDataJSON) + "::" + bytes(signed.authenticatorData) + "::" + bytes(signed.signature) + "::" + used.id +
    (signed.userHandle ? "::" + text(signed.userHandle) : "");
});
` + postingScript
}

// postingScript ends a script that has made a promise of an outcome.
const postingScript = `function text(buffer) { return new TextDecoder().decode(buffer); }
function bytes(buffer) { return new Int8Array(buffer).toString(); }
function post(outcome) {
  document.getElementById("webAuthnOutcome").value = outcome;
  document.getElementById("loginButton_0").click();
}
Promise.resolve(made || "unsupported").then(post, function (error) {
  post(error.name === "NotSupportedError" ? "unsupported" : "ERROR::" + error.name + ":" + error.message);
});
}();
`

// waitingScript hides the button that the outcome is posted with, and makes one where the
// page has none.
const waitingScript = `(function () {
var button = document.getElementById("loginButton_0");
if (!button) {
  button = document.createElement("input");
  button.id = "loginButton_0";
  button.type = "submit";
  document.querySelector("fieldset").appendChild(button);
}
button.style.display = "none";
})();
`
