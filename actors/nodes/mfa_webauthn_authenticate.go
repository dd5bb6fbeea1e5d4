package nodes

import (
	"sojourn/actors/account"
	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/passkey"
)

// Further outcomes of an authentication.
const (
	noDevice   tree.Outcome = "noDevice"
	recovery   tree.Outcome = "recoveryCode"
	miscounted tree.Outcome = "successSignCountMismatch"
)

// authentication has a registered device sign. Where the user's name is on the device it says
// who logs in. A user without devices and an unknown one have the same outcome.
type authentication struct {
	ceremony
	recovers, counts bool
}

func authenticationType() node.Type {
	return node.Type{
		Name:  "WebAuthnAuthenticationNode",
		Title: "WebAuthn Authentication Node",
		Help:  describeAuthentication(),
		Refusals: node.Refusals{
			failed: {Reason: node.NoPasskey, Text: "the passkey was not accepted"},
			faulty: {Reason: node.NoPasskey},
		},
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(node.KeyUsername, keyChallenge, keyExtensions)
			n := authentication{
				ceremony: ceremonyOf(c),
				recovers: c.Bool("isRecoveryCodeAllowed", "Allow recovery code"),
				counts:   c.Bool("detectSignCountMismatch", "Detect sign count mismatch"),
			}
			c.Outcomes(unsupported, noDevice, passed, failed, faulty)
			if n.recovers {
				c.Outcomes(recovery)
			}
			if n.counts {
				c.Outcomes(miscounted)
			}
			return n, nil
		},
	}
}

func describeAuthentication() node.Help {
	return node.Help{
		Category: node.CategoryMFA,
		Purpose: "Authenticates the user with a passkey or security key (WebAuthn, FIDO2). " +
			"An earlier node must collect the username, unless `requiresResidentKey` is true.",
		Attributes: node.MergeMaps(describeCeremonyAttributes(), map[string]string{
			"isRecoveryCodeAllowed":   "Offers to use a recovery code instead, and adds the outcome `recoveryCode`.",
			"detectSignCountMismatch": "Adds the outcome `successSignCountMismatch`, to detect cloned authenticators.",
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

func (n authentication) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) > 0 {
		return n.judge(c)
	}
	if n.resident {
		return n.challenge(c, nil)
	}
	if c.User() == "" {
		return nil, errNobody
	}
	devices, err := devicesOf(node.Do(c, node.Lookup{User: c.User()}).Identity, factor.WebAuthn)
	if err != nil {
		return nil, err
	}
	if len(devices) == 0 {
		return node.Goto(noDevice), nil
	}
	return n.challenge(c, devices)
}

// challenge asks for a signature by one of the devices, or by any.
func (n authentication) challenge(c *node.Context, devices []factor.Device) (node.Action, error) {
	data, err := n.data(c, "webauthn_authentication")
	if err != nil {
		return nil, err
	}
	if n.domain != "" {
		data["relyingPartyId"] = "rpId: " + literal(n.domain) + ","
	}
	values, pieces := credentials(devices)
	if pieces != "" {
		pieces = "allowCredentials: [" + pieces + "]"
	}
	data["userVerification"], data["_allowCredentials"], data["allowCredentials"] = n.verification, values, pieces
	var more []callback.Callback
	if n.recovers {
		more = append(more, callback.NewConfirmation(callback.Information, []string{"Use Recovery Code"}, 0, nothingChosen))
	}
	return n.ask(data, n.authenticationScript(data), more...), nil
}

// nothingChosen is the answer to a confirmation of which no option was taken.
const nothingChosen = 100

// judge looks at what was signed.
func (n authentication) judge(c *node.Context) (node.Action, error) {
	if n.recovers {
		chosen, err := c.Answer(len(c.Asked) - 1).Int(0)
		if err != nil {
			return nil, err
		}
		if chosen == 0 {
			return leave(c, recovery), nil
		}
	}
	answer, err := posted(c)
	if err != nil {
		return nil, err
	}
	if outcome := refused(c, answer); outcome != "" {
		return leave(c, outcome), nil
	}
	credential, handle := answer.ClaimedCredential()
	user := c.User()
	if n.resident && handle != "" {
		user = passkey.UsernameFromHandle(handle)
	}
	if user == "" || c.Ending.User != "" && !identity.SameName(user, c.Ending.User) {
		return leave(c, failed), nil
	}
	found := node.Do(c, node.Lookup{User: user})
	device, _ := factor.FindByCredential(factor.Devices(found.Identity, factor.WebAuthn), credential)
	party := n.party(c)
	count, err := party.Authenticate(answer, c.State.GetString(keyChallenge), device)
	if err != nil {
		explain(c, answer, party)
		return leave(c, failed), nil
	}
	if answer.UserVerified() {
		c.Verified(found.Identity.Name, account.Passkey)
	} else {
		c.Verified(found.Identity.Name, account.SecurityKey)
	}
	return n.accept(c, found, device, count)
}

// accept notes who has signed, and how often the device has: a login does not fail because
// that cannot be noted.
func (n authentication) accept(c *node.Context, found node.UserResult, device factor.Device, count uint32) (node.Action, error) {
	outcome := passed
	if n.counts && count <= device.SignCount && device.SignCount > 0 {
		outcome = miscounted
	}
	identify(c, found.Identity, found.UniversalID)
	c.State.PutShared(node.KeyUsername, found.Identity.Name)
	c.State.PutShared(keyDeviceUUID, device.UUID)
	c.State.PutShared(keyDeviceName, device.Name)
	device.SignCount, device.LastAccess = max(count, device.SignCount), c.Now.UnixMilli()
	change, err := device.StoreChange(found.Identity, factor.WebAuthn, c.Now)
	if err != nil {
		return nil, err
	}
	node.Do(c, node.Update{User: found.Identity.Name, Change: change, Optional: true})
	return leave(c, outcome), nil
}
