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

// WebAuthn options are sent to clients in two forms: JSON values under keys that start with "_",
// and fragments of JavaScript source that older versions of PingAM's SDKs look for.

// newCeremonyOptions returns the WebAuthn options that registration and authentication both send to
// the browser. It generates a new challenge and saves it in shared state.
func (n webAuthnConfig) newCeremonyOptions(c *node.Context, action string) (map[string]any, error) {
	random, err := newWebAuthnChallenge(c)
	if err != nil {
		return nil, err
	}
	challenge := base64.StdEncoding.EncodeToString(random)
	c.State.PutShared(keyWebAuthnChallenge, challenge)
	options := map[string]any{
		"_type": "WebAuthn", "_action": action, "challenge": challenge, "timeout": strconv.Itoa(n.timeoutSeconds * 1000),
		"_relyingPartyId": n.relyingPartyID, "relyingPartyId": "", "supportsJsonResponse": true, "extensions": map[string]any{},
	}
	if extensions, ok := c.State.Get(keyWebAuthnExtensions).(map[string]any); ok {
		options["extensions"] = extensions
	}
	return options, nil
}

// newWebAuthnChallenge returns the bytes of a WebAuthn challenge. On a login's first page it uses the
// login's nonce, so that the server need not store the login.
func newWebAuthnChallenge(c *node.Context) ([]byte, error) {
	if c.Nonces != nil {
		if nonce := c.Nonces.StartNonce(); nonce != nil {
			return nonce, nil
		}
	}
	return randomBytes(c, 32, "a challenge")
}

// credentialDescriptors returns the devices' credential IDs for WebAuthn's allowCredentials or
// excludeCredentials option, both as JSON values and as JavaScript source.
func credentialDescriptors(devices []factor.Device) (descriptors []any, jsSource string) {
	descriptors = []any{}
	var sources []string
	for _, d := range devices {
		id, err := base64.RawURLEncoding.DecodeString(d.CredentialID)
		if err != nil || len(id) == 0 {
			continue
		}
		signed := make([]any, len(id))
		for i, b := range id {
			signed[i] = int(int8(b)) //nolint:gosec // PingAM sends bytes as signed integers
		}
		descriptors = append(descriptors, map[string]any{"type": "public-key", "id": signed})
		sources = append(sources, `{ "type": "public-key", "id": new Int8Array([`+passkey.FormatByteList(id)+`]).buffer }`)
	}
	return descriptors, strings.Join(sources, ",")
}

// jsonLiteral returns value encoded as JSON, which is also a valid JavaScript literal. It returns
// "null" if value cannot be encoded.
func jsonLiteral(value any) string {
	encoded, err := json.Marshal(value)
	if err != nil {
		return "null"
	}
	return string(encoded)
}

// scriptContextLine returns the JavaScript line "var scriptContext = {...}", from which newer SDKs
// and Sojourn's login page read the string-valued WebAuthn options. Brackets in the values are
// escaped, so that older SDKs do not mistake them for part of the script. The line has no trailing
// semicolon, because clients would parse it as part of the object.
func scriptContextLine(options map[string]any) string {
	stringOptions := map[string]string{}
	for name, value := range options {
		if s, ok := value.(string); ok {
			stringOptions[name] = s
		}
	}
	line := strings.NewReplacer("[", `\u005b`, "]", `\u005d`).Replace(jsonLiteral(stringOptions))
	inner := strings.NewReplacer("{", `\u007b`, "}", `\u007d`).Replace(line[1 : len(line)-1])
	return "var scriptContext = {" + inner + "}\n"
}

// challengeBufferJS returns a JavaScript expression that evaluates to the WebAuthn challenge in
// options, as an ArrayBuffer.
func challengeBufferJS(options map[string]any) string {
	encoded, _ := options["challenge"].(string)
	raw, _ := base64.StdEncoding.DecodeString(encoded)
	return "new Int8Array([" + passkey.FormatByteList(raw) + "]).buffer"
}

// PingAM's SDKs do not run the scripts below, but extract values from the source by field name. The
// list of credentials must therefore contain the last square bracket of each script.

// registrationScript returns JavaScript that creates a WebAuthn credential with
// navigator.credentials.create and submits the result.
func (n webAuthnConfig) registrationScript(options map[string]any) string {
	rpID := ""
	if n.relyingPartyID != "" {
		rpID = "id: " + jsonLiteral(n.relyingPartyID) + ", "
	}
	return scriptContextLine(options) + `void function () {
var options = {
  challenge: ` + challengeBufferJS(options) + `,
  rp: { ` + rpID + `name: ` + jsonLiteral(options["relyingPartyName"]) + ` },
  user: {
    id: Uint8Array.from(` + jsonLiteral(options["userId"]) + `, function (c) { return c.charCodeAt(0); }),
    name: ` + jsonLiteral(options["userName"]) + `,
    displayName: ` + jsonLiteral(options["displayName"]) + `
  },
  attestation: ` + jsonLiteral(options["attestationPreference"]) + `,
  timeout: ` + strconv.Itoa(n.timeoutSeconds*1000) + `,
  authenticatorSelection: ` + jsonLiteral(options["_authenticatorSelection"]) + `,
  pubKeyCredParams: ` + fmt.Sprint(options["pubKeyCredParams"]) + `,
  excludeCredentials: [` + fmt.Sprint(options["excludeCredentials"]) + `]
};
var made = navigator.credentials && navigator.credentials.create({ publicKey: options }).then(function (made) {
  return text(made.response.clientDataJSON) + "::" + bytes(made.response.attestationObject) + "::" + made.id;
});
` + submitOutcomeScript
}

// authenticationScript returns JavaScript that requests a WebAuthn assertion with
// navigator.credentials.get and submits the result.
func (n webAuthnConfig) authenticationScript(options map[string]any) string {
	rpID, allowed := "", ""
	if n.relyingPartyID != "" {
		rpID = ",\n  rpId: " + jsonLiteral(n.relyingPartyID)
	}
	if list := fmt.Sprint(options["allowCredentials"]); list != "" {
		allowed = ",\n  " + list
	}
	return scriptContextLine(options) + `void function () {
var options = {
  challenge: ` + challengeBufferJS(options) + `,
  timeout: ` + strconv.Itoa(n.timeoutSeconds*1000) + `,
  userVerification: ` + jsonLiteral(n.userVerification) + rpID + allowed + `
};
var made = navigator.credentials && navigator.credentials.get({ publicKey: options }).then(function (used) {
  var signed = used.response;
  return text(signed.clientDataJSON) + "::" + bytes(signed.authenticatorData) + "::" + bytes(signed.signature) + "::" + used.id +
    (signed.userHandle ? "::" + text(signed.userHandle) : "");
});
` + submitOutcomeScript
}

// submitOutcomeScript is the common end of both WebAuthn scripts. It waits for the promise in the
// variable "made" and submits its result or error.
const submitOutcomeScript = `function text(buffer) { return new TextDecoder().decode(buffer); }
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

// hideSubmitButtonScript hides the button that submits the WebAuthn result. It first creates the
// button if the page has none.
const hideSubmitButtonScript = `(function () {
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
