package nodes

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/passkey"
)

// exceeded is the outcome for a user who has as many devices as are allowed.
const exceeded tree.Outcome = "exceedDeviceLimit"

// registration has an authenticator make a credential and keeps it with the user.
type registration struct {
	ceremony
	site, attachment string
	algorithms       []int
	exclude, codes   bool
	tell, postponed  bool
	displayName      string
	most             int
}

func registrationType() node.Type {
	return node.Type{
		Name:     "WebAuthnRegistrationNode",
		Title:    "WebAuthn Registration Node",
		Help:     describeRegistration(),
		Refusals: node.Refusals{failed: {Reason: node.NoPasskey}, faulty: {Reason: node.NoPasskey}},
		New:      newRegistration,
	}
}

func describeRegistration() node.Help {
	return node.Help{
		Category: node.CategoryMFA,
		Purpose:  "Registers a passkey or security key (WebAuthn, FIDO2) for the user. Attestation certificates are not verified. " + deviceStorageHelp,
		Attributes: node.MergeMaps(describeCeremonyAttributes(), map[string]string{
			"relyingPartyName":      "The service name that the browser shows.",
			"attestationPreference": "Must be `NONE`. PingAM's values `INDIRECT` and `DIRECT` are rejected, because attestation is not verified.",
			"acceptedSigningAlgorithms": "The accepted signature algorithms, in order of preference. " +
				"Each is one of `ES256`, `ES384`, `ES512`, `RS256`, `RS384`, `RS512`, `RS1` and `EdDSA` (or `EDDSA`).",
			"authenticatorAttachment":              "The kind of authenticator to request: built into the device (`PLATFORM`), external (`CROSS_PLATFORM`), or either (`UNSPECIFIED`).",
			"trustStoreAlias":                      node.NoEffect,
			"enforceRevocationCheck":               node.NoEffect,
			"validateFidoU2fAaguid":                node.NoEffect,
			"fidoCertificationLevel":               "Must be `OFF`. FIDO certification levels are not checked.",
			"excludeCredentials":                   "Prevents the user from registering the same authenticator twice.",
			"generateRecoveryCodes":                recoveryCodesHelp,
			"storeAttestationDataInTransientState": "Stores `webauthnData`, `webauthnAttestationType` and `webauthnDeviceAaguid` in transient state, for later scripts.",
			"postponeDeviceProfileStorage": "Leaves the passkey in transient state, for a later WebAuthn Device Storage Node to store. " +
				"Use it if the account does not exist yet.",
			"displayNameSharedState": "The state key that contains the user's display name for the passkey. If empty, the username is used.",
			"maxSavedDevices":        "The maximum number of passkeys per user. 0 means no limit. Ignored if `postponeDeviceProfileStorage` is true.",
		}),
		Outcomes: map[string]string{
			"unsupported":       "The browser does not support WebAuthn.",
			"success":           "The passkey was stored or left for WebAuthn Device Storage Node.",
			"failure":           "The passkey was not accepted or could not be stored.",
			"error":             "The browser reported an error, for example because the user cancelled.",
			"exceedDeviceLimit": "The user already has `maxSavedDevices` passkeys. Requires a limit above 0.",
		},
		Example: []string{"relyingPartyName: Example", "then: {success: Next, else: failure}"},
	}
}

func newRegistration(c *node.Config) (node.Node, error) {
	n := registration{site: c.String("relyingPartyName", "Relying party", node.Default("ForgeRock"))}
	attestation := c.String("attestationPreference", "Preferred mode of attestation", node.Default("NONE"), node.OneOf("NONE", "INDIRECT", "DIRECT"))
	algorithms := c.StringList("acceptedSigningAlgorithms", "Accepted signing algorithms", node.Default([]string{"ES256", "RS256"}), node.Required)
	attachment := c.String(
		"authenticatorAttachment", "Authentication attachment", node.Default("UNSPECIFIED"), node.OneOf("UNSPECIFIED", "PLATFORM", "CROSS_PLATFORM"),
	)
	n.attachment = map[string]string{"PLATFORM": "platform", "CROSS_PLATFORM": "cross-platform"}[attachment]
	c.String("trustStoreAlias", "Trust store alias", node.Default("trustalias"))
	c.Bool("enforceRevocationCheck", "Enforce revocation check")
	c.Bool("validateFidoU2fAaguid", "FIDO U2F AAGUID validation", node.Default(true))
	certified := c.String("fidoCertificationLevel", "FIDO certification level", node.Default("OFF"))
	n.exclude = c.Bool("excludeCredentials", "Limit registrations")
	n.codes = c.Bool("generateRecoveryCodes", "Generate recovery codes", node.Default(true))
	n.tell = c.Bool("storeAttestationDataInTransientState", "Store data in transient state")
	n.postponed = c.Bool("postponeDeviceProfileStorage", "Store device data in transient state")
	n.displayName = c.String("displayNameSharedState", "Shared state attribute for display name")
	n.most = c.Int("maxSavedDevices", "Maximum saved devices")
	n.ceremony = ceremonyOf(c)
	c.Inputs(node.KeyUsername, keyChallenge, keyExtensions, n.displayName)
	c.Outcomes(unsupported, passed, failed, faulty)
	if n.most > 0 && !n.postponed {
		c.Outcomes(exceeded)
	}
	if attestation != "NONE" {
		return nil, fmt.Errorf("attestationPreference: %s is not supported, because attestation is not verified: use NONE", attestation)
	}
	if certified != "OFF" {
		return nil, errors.New("fidoCertificationLevel: authenticator certificates are not checked: use OFF")
	}
	for _, name := range algorithms {
		algorithm, ok := passkey.Algorithm(name)
		if !ok {
			return nil, fmt.Errorf("acceptedSigningAlgorithms: %.40q is not supported: use ES256, ES384, ES512, RS256, RS384, RS512, RS1 or EdDSA", name)
		}
		n.algorithms = append(n.algorithms, algorithm)
	}
	return n, nil
}

func (n registration) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) > 0 {
		return n.register(c)
	}
	if c.User() == "" {
		return nil, errNobody
	}
	found := node.Do(c, node.Lookup{User: c.User(), BeforeChange: true})
	if !found.OK && !n.postponed {
		return nil, errNobody
	}
	devices := factor.Devices(found.Identity, factor.WebAuthn)
	if n.full(devices) {
		return node.Goto(exceeded), nil
	}
	return n.offer(c, devices)
}

func (n registration) full(devices []factor.Device) bool {
	return n.most > 0 && !n.postponed && len(devices) >= n.most
}

// offer asks for a new credential.
func (n registration) offer(c *node.Context, devices []factor.Device) (node.Action, error) {
	data, err := n.data(c, "webauthn_registration")
	if err != nil {
		return nil, err
	}
	selection := map[string]any{"userVerification": n.verification}
	if n.attachment != "" {
		selection["authenticatorAttachment"] = n.attachment
	}
	if n.resident {
		selection["requireResidentKey"], selection["residentKey"] = true, "required"
	}
	algorithms, pieces := make([]any, len(n.algorithms)), make([]string, len(n.algorithms))
	for i, algorithm := range n.algorithms {
		algorithms[i] = map[string]any{"type": "public-key", "alg": algorithm}
		pieces[i] = fmt.Sprintf(`{ "type": "public-key", "alg": %d }`, algorithm)
	}
	if n.domain != "" {
		data["relyingPartyId"] = "id: " + literal(n.domain) + ","
	}
	if !n.exclude {
		devices = nil
	}
	user := c.User()
	data["userName"], data["displayName"], data["userId"] = user, cmp.Or(c.State.GetString(n.displayName), user), passkey.UserHandle(user)
	data["relyingPartyName"], data["attestationPreference"] = n.site, "none"
	data["_authenticatorSelection"], data["authenticatorSelection"] = selection, literal(selection)
	data["_pubKeyCredParams"], data["pubKeyCredParams"] = algorithms, "[ "+strings.Join(pieces, ", ")+" ]"
	data["_excludeCredentials"], data["excludeCredentials"] = credentials(devices)
	return n.ask(data, n.registrationScript(data)), nil
}

// register takes the credential that was made, and makes a device of it that it stores, or leaves
// to a later node.
func (n registration) register(c *node.Context) (node.Action, error) {
	answer, err := posted(c)
	if err != nil {
		return nil, err
	}
	if outcome := refused(c, answer); outcome != "" {
		return leave(c, outcome), nil
	}
	var found node.UserResult
	if !n.postponed {
		found = node.Do(c, node.Lookup{User: c.User()})
	}
	party := n.party(c)
	made, err := party.Register(answer, c.State.GetString(keyChallenge), n.algorithms)
	if err != nil {
		explain(c, answer, party)
		return leave(c, failed), nil
	}
	device, err := newDevice(c, made.Name)
	if err != nil {
		return nil, err
	}
	device.CredentialID, device.Key, device.SignCount = made.ID, made.Key, made.SignCount
	if n.codes {
		if err := drawCodes(c, &device); err != nil {
			return nil, err
		}
	}
	outcome := passed
	if n.postponed {
		c.State.PutTransient(keyPasskey, literal(device))
	} else if outcome, err = storeDevice(c, found, device, factor.WebAuthn, n.most); err != nil {
		return nil, err
	}
	if n.tell && outcome == passed { // for later nodes that want to know
		c.State.PutTransient("webauthnData", answer.RawData())
		c.State.PutTransient("webauthnAttestationType", made.Attestation)
		c.State.PutTransient("webauthnDeviceAaguid", made.AAGUID)
	}
	return leave(c, outcome), nil
}
