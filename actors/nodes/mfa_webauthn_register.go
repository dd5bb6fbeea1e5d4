package nodes

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/actors/tree"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/passkey"
)

// outcomeDeviceLimit is the outcome for a user who already has the maximum number of devices.
const outcomeDeviceLimit tree.Outcome = "exceedDeviceLimit"

// webAuthnRegistration is the node that registers a passkey or security key in the user's account.
type webAuthnRegistration struct {
	webAuthnConfig
	relyingPartyName, attachment              string
	algorithms                                []int
	excludeCredentials, generateRecoveryCodes bool
	exposeAttestation, postponeStorage        bool
	displayNameKey                            string
	maxDevices                                int
}

// webAuthnRegistrationType returns the WebAuthn Registration node type, which registers a passkey
// or security key for the user.
func webAuthnRegistrationType() node.Type {
	return node.Type{
		Name:     "WebAuthnRegistrationNode",
		Title:    "WebAuthn Registration Node",
		Help:     describeWebAuthnRegistration(),
		Refusals: node.Refusals{outcomeFailure: {Reason: node.NoPasskey}, outcomeClientError: {Reason: node.NoPasskey}},
		New:      newWebAuthnRegistration,
	}
}

func describeWebAuthnRegistration() node.Help {
	return node.Help{
		Category: node.CategoryMFA,
		Purpose:  "Registers a passkey or security key (WebAuthn, FIDO2) for the user. Attestation certificates are not verified.",
		Attributes: node.MergeMaps(describeWebAuthnAttributes(), map[string]string{
			"relyingPartyName":      "The service name that the browser shows. The realm's `pages.name` replaces the server's host name.",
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

// newWebAuthnRegistration builds a WebAuthn Registration node from its configuration. It rejects
// configurations that require attestation, FIDO certification or an unsupported algorithm.
func newWebAuthnRegistration(c *node.Config) (node.Node, error) {
	n := webAuthnRegistration{relyingPartyName: c.String("relyingPartyName", "Relying party", node.Default("ForgeRock"))}
	attestation := c.String("attestationPreference", "Preferred mode of attestation", node.Default("NONE"), node.OneOf("NONE", "INDIRECT", "DIRECT"))
	algorithms := c.StringList("acceptedSigningAlgorithms", "Accepted signing algorithms", node.Default([]string{"ES256", "RS256"}), node.Required)
	attachment := c.String(
		"authenticatorAttachment", "Authentication attachment", node.Default("UNSPECIFIED"), node.OneOf("UNSPECIFIED", "PLATFORM", "CROSS_PLATFORM"),
	)
	n.attachment = map[string]string{"PLATFORM": "platform", "CROSS_PLATFORM": "cross-platform"}[attachment]
	c.String("trustStoreAlias", "Trust store alias", node.Default("trustalias"))
	c.Bool("enforceRevocationCheck", "Enforce revocation check")
	c.Bool("validateFidoU2fAaguid", "FIDO U2F AAGUID validation", node.Default(true))
	certificationLevel := c.String("fidoCertificationLevel", "FIDO certification level", node.Default("OFF"))
	n.excludeCredentials = c.Bool("excludeCredentials", "Limit registrations")
	n.generateRecoveryCodes = c.Bool("generateRecoveryCodes", "Generate recovery codes", node.Default(true))
	n.exposeAttestation = c.Bool("storeAttestationDataInTransientState", "Store data in transient state")
	n.postponeStorage = c.Bool("postponeDeviceProfileStorage", "Store device data in transient state")
	n.displayNameKey = c.String("displayNameSharedState", "Shared state attribute for display name")
	n.maxDevices = c.Int("maxSavedDevices", "Maximum saved devices")
	n.webAuthnConfig = readWebAuthnConfig(c)
	c.Inputs(node.KeyUsername, keyWebAuthnChallenge, keyWebAuthnExtensions, n.displayNameKey)
	c.Outcomes(outcomeUnsupported, outcomeSuccess, outcomeFailure, outcomeClientError)
	if n.maxDevices > 0 && !n.postponeStorage {
		c.Outcomes(outcomeDeviceLimit)
	}
	if n.postponeStorage {
		c.Always(fact.MayIdentify)
	} else {
		declareEnrollment(c, outcomeSuccess, fact.Passkey|fact.UserVerification|fact.RecoveryCode)
	}
	if attestation != "NONE" {
		return nil, fmt.Errorf("attestationPreference: %s is not supported, because attestation is not verified: use NONE", attestation)
	}
	if certificationLevel != "OFF" {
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

// Process asks the browser to create a passkey, verifies the response and registers the passkey for
// the user. The main outcomes are "success" and "failure". A user who already has the maximum
// number of passkeys gets "exceedDeviceLimit" and no prompt.
func (n webAuthnRegistration) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) > 0 {
		return n.registerCredential(c)
	}
	if c.User() == "" {
		return nil, errNoUser
	}
	found := node.Do(c, node.Lookup{User: c.User(), BeforeChange: true})
	if !found.OK && !n.postponeStorage {
		return nil, errNoUser
	}
	devices := factor.Devices(found.Identity, factor.WebAuthn)
	if n.isAtDeviceLimit(devices) {
		return node.Goto(outcomeDeviceLimit), nil
	}
	return n.requestCredential(c, devices)
}

func (n webAuthnRegistration) isAtDeviceLimit(devices []factor.Device) bool {
	return n.maxDevices > 0 && !n.postponeStorage && len(devices) >= n.maxDevices
}

// requestCredential prompts the browser to create a new WebAuthn credential. devices are the user's
// existing passkeys, which the node can exclude from being registered again.
func (n webAuthnRegistration) requestCredential(c *node.Context, devices []factor.Device) (node.Action, error) {
	options, err := n.newCeremonyOptions(c, "webauthn_registration")
	if err != nil {
		return nil, err
	}
	selection := map[string]any{"userVerification": n.userVerification}
	if n.attachment != "" {
		selection["authenticatorAttachment"] = n.attachment
	}
	if n.requireResidentKey {
		selection["requireResidentKey"], selection["residentKey"] = true, "required"
	}
	algorithms, jsSources := make([]any, len(n.algorithms)), make([]string, len(n.algorithms))
	for i, algorithm := range n.algorithms {
		algorithms[i] = map[string]any{"type": "public-key", "alg": algorithm}
		jsSources[i] = fmt.Sprintf(`{ "type": "public-key", "alg": %d }`, algorithm)
	}
	if n.relyingPartyID != "" {
		options["relyingPartyId"] = "id: " + jsonLiteral(n.relyingPartyID) + ","
	}
	if !n.excludeCredentials {
		devices = nil
	}
	user := c.User()
	options["userName"], options["displayName"], options["userId"] = user, cmp.Or(c.State.GetString(n.displayNameKey), user), passkey.UserHandle(user)
	options["relyingPartyName"] = siteName(c, n.relyingPartyName)
	options["attestationPreference"] = "none"
	options["_authenticatorSelection"], options["authenticatorSelection"] = selection, jsonLiteral(selection)
	options["_pubKeyCredParams"], options["pubKeyCredParams"] = algorithms, "[ "+strings.Join(jsSources, ", ")+" ]"
	options["_excludeCredentials"], options["excludeCredentials"] = credentialDescriptors(devices)
	return n.buildPrompt(options, n.registrationScript(options)), nil
}

// registerCredential verifies the new WebAuthn credential that the browser submitted, and stores it
// as a device of the user. If n.postponeStorage is set, it leaves the device in transient state for
// a later node to store.
func (n webAuthnRegistration) registerCredential(c *node.Context) (node.Action, error) {
	response, err := parseWebAuthnResponse(c)
	if err != nil {
		return nil, err
	}
	if outcome := browserErrorOutcome(c, response); outcome != "" {
		return finishCeremony(c, outcome), nil
	}
	var found node.UserResult
	if !n.postponeStorage {
		found = node.Do(c, node.Lookup{User: c.User()})
	}
	relyingParty := n.relyingParty(c)
	credential, err := relyingParty.Register(response, c.State.GetString(keyWebAuthnChallenge), n.algorithms)
	if err != nil {
		setWebAuthnFailureReason(c, response, relyingParty)
		return finishCeremony(c, outcomeFailure), nil
	}
	device, err := newDevice(c, credential.Name)
	if err != nil {
		return nil, err
	}
	device.CredentialID, device.Key, device.SignCount = credential.ID, credential.Key, credential.SignCount
	if n.generateRecoveryCodes {
		if err := issueRecoveryCodes(c, &device); err != nil {
			return nil, err
		}
	}
	outcome := outcomeSuccess
	if n.postponeStorage {
		c.State.PutTransient(node.KeyPendingPasskey, jsonLiteral(device))
	} else if outcome, err = storeDevice(c, found, device, factor.WebAuthn, n.maxDevices); err != nil {
		return nil, err
	}
	if n.exposeAttestation && outcome == outcomeSuccess { // make the attestation data available to later nodes and scripts
		c.State.PutTransient("webauthnData", response.RawData())
		c.State.PutTransient("webauthnAttestationType", credential.Attestation)
		c.State.PutTransient("webauthnDeviceAaguid", credential.AAGUID)
	}
	return finishCeremony(c, outcome), nil
}
