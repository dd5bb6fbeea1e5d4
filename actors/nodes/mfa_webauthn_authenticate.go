package nodes

import (
	"strings"

	"sojourn/actors/account"
	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/actors/tree"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/passkey"
)

// Outcomes that only the WebAuthn Authentication node has.
const (
	outcomeNoDevice          tree.Outcome = "noDevice"
	outcomeRecoveryCode      tree.Outcome = "recoveryCode"
	outcomeSignCountMismatch tree.Outcome = "successSignCountMismatch"
)

// webAuthnAuthentication is the node that authenticates a user with a passkey or security key. With
// discoverable credentials, the credential identifies the user. An unknown user gets the same
// outcome as a user without a passkey.
type webAuthnAuthentication struct {
	webAuthnConfig
	allowRecoveryCode, detectSignCountMismatch bool
	mediation                                  string // in lowercase, as the browser expects it
}

// webAuthnAuthenticationType returns the WebAuthn Authentication node type, which authenticates the
// user with a passkey or security key.
func webAuthnAuthenticationType() node.Type {
	return node.Type{
		Name:  "WebAuthnAuthenticationNode",
		Title: "WebAuthn Authentication Node",
		Help:  describeWebAuthnAuthentication(),
		Pure:  true,
		Refusals: node.Refusals{
			outcomeFailure:     {Reason: node.NoPasskey, Text: "the passkey was not accepted"},
			outcomeClientError: {Reason: node.NoPasskey},
		},
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(node.KeyUsername, keyWebAuthnChallenge, keyWebAuthnExtensions)
			n := webAuthnAuthentication{
				webAuthnConfig:          readWebAuthnConfig(c),
				allowRecoveryCode:       c.Bool("isRecoveryCodeAllowed", "Allow recovery code"),
				detectSignCountMismatch: c.Bool("detectSignCountMismatch", "Detect sign count mismatch"),
				mediation: strings.ToLower(c.String("mediation", "Mediation", node.Default("DEFAULT"),
					node.OneOf("DEFAULT", "SILENT", "OPTIONAL", "CONDITIONAL", "REQUIRED"))),
			}
			if !n.requireResidentKey { // the node looks up the user's passkeys
				c.MarkImpure()
			}
			c.Outcomes(outcomeUnsupported, outcomeNoDevice, outcomeSuccess, outcomeFailure, outcomeClientError)
			if n.allowRecoveryCode {
				c.Outcomes(outcomeRecoveryCode)
			}
			if n.detectSignCountMismatch {
				c.Outcomes(outcomeSignCountMismatch)
			}
			n.declareFacts(c)
			return n, nil
		},
	}
}

func describeWebAuthnAuthentication() node.Help {
	return node.Help{
		Category: node.CategoryMFA,
		Purpose: "Authenticates the user with a passkey or security key (WebAuthn, FIDO2). " +
			"An earlier node must collect the username, unless `requiresResidentKey` is true.",
		Attributes: node.MergeMaps(describeWebAuthnAttributes(), map[string]string{
			"isRecoveryCodeAllowed":   "Offers to use a recovery code instead, and adds the outcome `recoveryCode`.",
			"detectSignCountMismatch": "Adds the outcome `successSignCountMismatch`, to detect cloned authenticators.",
			"mediation": "How an SDK asks the browser for the passkey. `CONDITIONAL` selects passkey autofill, and needs `requiresResidentKey`. " +
				"SDKs read it only if `asScript` is false. Sojourn's login page offers autofill without it.",
		}),
		Outcomes: map[string]string{
			"unsupported":  "The browser does not support WebAuthn.",
			"noDevice":     "The user has no passkey, or does not exist.",
			"success":      "The signature is valid.",
			"failure":      "The signature, the origin or the passkey was not accepted.",
			"error":        "The browser reported an error, for example because the user cancelled.",
			"recoveryCode": "The user chose to enter a recovery code. Requires `isRecoveryCodeAllowed`.",
			"successSignCountMismatch": "The signature is valid, but the authenticator's signature counter did not increase. " +
				"Requires `detectSignCountMismatch`.",
		},
		Example: []string{"then: {success: Next, else: failure}"},
	}
}

// Process asks the browser to sign a challenge with a passkey, and verifies the response. The main
// outcomes are "success" and "failure". If the node does not use discoverable credentials, a user
// without a passkey gets "noDevice" and no prompt.
func (n webAuthnAuthentication) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) > 0 {
		return n.verifyAssertion(c)
	}
	if n.requireResidentKey {
		return n.requestAssertion(c, nil)
	}
	if c.User() == "" {
		return nil, errNoUser
	}
	devices, err := readDevices(node.Do(c, node.Lookup{User: c.User()}).Identity, factor.WebAuthn)
	if err != nil {
		return nil, err
	}
	if len(devices) == 0 {
		return node.Goto(outcomeNoDevice), nil
	}
	return n.requestAssertion(c, devices)
}

// requestAssertion prompts the browser to sign a new WebAuthn challenge with one of devices. If
// devices is empty, the browser may use any discoverable credential.
func (n webAuthnAuthentication) requestAssertion(c *node.Context, devices []factor.Device) (node.Action, error) {
	options, err := n.newCeremonyOptions(c, "webauthn_authentication")
	if err != nil {
		return nil, err
	}
	if n.relyingPartyID != "" {
		options["relyingPartyId"] = "rpId: " + jsonLiteral(n.relyingPartyID) + ","
	}
	descriptors, jsSource := credentialDescriptors(devices)
	if jsSource != "" {
		jsSource = "allowCredentials: [" + jsSource + "]"
	}
	options["userVerification"], options["_allowCredentials"], options["allowCredentials"] = n.userVerification, descriptors, jsSource
	if n.mediation != "" && n.mediation != "default" {
		options["mediation"] = n.mediation
	}
	var extraCallbacks []callback.Callback
	if n.allowRecoveryCode {
		extraCallbacks = append(extraCallbacks, callback.NewConfirmation(callback.Information, []string{"Use Recovery Code"}, 0, noOptionChosen))
	}
	return n.buildPrompt(options, n.authenticationScript(options), extraCallbacks...), nil
}

// noOptionChosen is the default answer of a confirmation callback. A client returns it unchanged if
// the user pressed no button.
const noOptionChosen = 100

// verifyAssertion verifies the WebAuthn assertion that the browser submitted, and returns the
// node's outcome. It also handles browser errors and the user's choice to enter a recovery code
// instead.
func (n webAuthnAuthentication) verifyAssertion(c *node.Context) (node.Action, error) {
	if n.allowRecoveryCode {
		chosen, err := c.Answer(len(c.Asked) - 1).Int(0)
		if err != nil {
			return nil, err
		}
		if chosen == 0 {
			return finishCeremony(c, outcomeRecoveryCode), nil
		}
	}
	response, err := parseWebAuthnResponse(c)
	if err != nil {
		return nil, err
	}
	if outcome := browserErrorOutcome(c, response); outcome != "" {
		return finishCeremony(c, outcome), nil
	}
	credential, handle := response.ClaimedCredential()
	found, ok := n.findCredentialOwner(c, credential, handle)
	if !ok {
		return finishCeremony(c, outcomeFailure), nil
	}
	device, _ := factor.FindByCredential(factor.Devices(found.Identity, factor.WebAuthn), credential)
	relyingParty := n.relyingParty(c)
	signCount, err := relyingParty.Authenticate(response, c.State.GetString(keyWebAuthnChallenge), device)
	if err != nil {
		setWebAuthnFailureReason(c, response, relyingParty)
		return finishCeremony(c, outcomeFailure), nil
	}
	if response.UserVerified() {
		c.VerifiedDevice(found.Identity.Name, account.Passkey, device.Tag())
	} else {
		c.VerifiedDevice(found.Identity.Name, account.SecurityKey, device.Tag())
	}
	return n.acceptAssertion(c, found, device, signCount)
}

// findCredentialOwner returns the account against which to verify an assertion. It returns false if no
// user is known, or if a discoverable credential's user handle names another user than the login's.
func (n webAuthnAuthentication) findCredentialOwner(c *node.Context, credential, handle string) (found node.UserResult, ok bool) {
	name, fromHandle := c.User(), n.requireResidentKey && handle != ""
	if fromHandle {
		name = passkey.UsernameFromHandle(handle)
		if name == "" && identity.CheckID(handle) == nil { // the handle of a passkey that was imported from Keycloak is the user's ID
			name = node.Do(c, node.Lookup{Attribute: identity.AttributeID, Value: handle}).Identity.Name
		}
	}
	switch {
	case name == "":
		return found, false
	case fromHandle && c.Ending.User == "":
		return findDeviceOwner(c, factor.WebAuthn, name, credential), true
	}
	found = node.Do(c, node.Lookup{User: c.User()})
	return found, identity.SameName(name, c.User()) || identity.SameName(name, factor.RegisteredName(found.Identity, credential))
}

// acceptAssertion identifies the user after a valid WebAuthn assertion, checks the signature
// counter for a cloned authenticator, and stores the new counter. The login continues even if the
// user store rejects that update.
func (n webAuthnAuthentication) acceptAssertion(c *node.Context, user node.UserResult, device factor.Device, signCount uint32) (node.Action, error) {
	outcome := outcomeSuccess
	if n.detectSignCountMismatch && signCount <= device.SignCount && device.SignCount > 0 {
		outcome = outcomeSignCountMismatch
	}
	setIdentifiedUser(c, user.Identity, user.UniversalID)
	c.State.PutShared(node.KeyUsername, user.Identity.Name)
	c.State.PutShared(keyDeviceUUID, device.UUID)
	c.State.PutShared(keyDeviceName, device.Name)
	device.SignCount, device.LastAccess = max(signCount, device.SignCount), c.Now.UnixMilli()
	change, err := device.StoreChange(user.Identity, factor.WebAuthn, c.Now)
	if err != nil {
		return nil, err
	}
	node.Do(c, node.Update{User: user.Identity.Name, Change: change, Optional: true})
	return finishCeremony(c, outcome), nil
}

func (n webAuthnAuthentication) declareFacts(c *node.Config) {
	owner := fact.CurrentUser
	if n.requireResidentKey {
		owner = fact.CredentialOwner
	}
	proved := fact.Passkey
	if n.userVerification == "required" {
		proved |= fact.UserVerification
	}
	for _, outcome := range []tree.Outcome{outcomeSuccess, outcomeSignCountMismatch} {
		c.On(outcome, owner, fact.Has(fact.Passkey), fact.Proves(proved), fact.Identifies, fact.Sets(node.KeyUsername))
	}
	c.On(outcomeNoDevice, fact.Lacks(fact.Passkey))
}
