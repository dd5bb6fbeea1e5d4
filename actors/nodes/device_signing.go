package nodes

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"slices"

	"github.com/go-jose/go-jose/v4"

	"sojourn/actors/account"
	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// Outcomes and state keys of the Device Signing Verifier node.
const (
	outcomeNoBoundDevice tree.Outcome = "noDeviceRegistered"
	outcomeKeyNotFound   tree.Outcome = "keyNotFound"

	keySignedJWT      = "DeviceSigningVerifierNode.JWT"
	keySigningFailure = "DeviceSigningVerifierNode.FAILURE"
)

// deviceSigning is the node that authenticates a user by a signature from a key that the Device
// Binding node registered. If no username has been collected, the signed token's subject identifies
// the user.
type deviceSigning struct {
	deviceKeyConfig

	dataKey string // state key of the value that the device must sign; if empty, it signs a random challenge
}

// deviceSigningType returns the Device Signing Verifier node type, which authenticates a user by a
// signature from a mobile device that is bound to the account.
func deviceSigningType() node.Type {
	return node.Type{
		Name:     "DeviceSigningVerifierNode",
		Title:    "Device Signing Verifier",
		Help:     describeDeviceSigning(),
		Refusals: node.Refusals{outcomeFailure: {Text: "the app's signature is not valid"}, outcomeNoBoundDevice: {Text: "the user has no bound device"}, outcomeKeyNotFound: {Text: "the user has not bound this device"}},
		New: func(c *node.Config) (node.Node, error) {
			n := deviceSigning{}
			useChallenge := c.Bool("challenge", "Challenge", node.Default(true))
			dataKey := c.String("sharedStateAttribute", "Shared State Attribute")
			c.Inputs(node.KeyUsername, challengeKey(c.ID))
			if !useChallenge {
				n.dataKey = dataKey
				c.Inputs(dataKey)
			}
			n.deviceKeyConfig = readDeviceKeyConfig(c, "Unsupported", "Abort", "Timeout", "ClientNotRegistered")
			c.Bool("captureFailure", "Capture Failure")
			c.Outcomes(outcomeSuccess, outcomeFailure, outcomeNoBoundDevice, outcomeKeyNotFound)
			c.Outcomes(toOutcomes(n.errorOutcomes)...)
			c.On(outcomeSuccess, fact.CredentialOwner, fact.Proves(fact.DeviceKey), fact.Identifies, fact.Sets(node.KeyUsername))
			if !useChallenge && dataKey == "" {
				return nil, errors.New("sharedStateAttribute: a value is required if challenge is false")
			}
			return n, nil
		},
	}
}

func describeDeviceSigning() node.Help {
	return node.Help{
		Category: node.CategoryDevices,
		Purpose: "Authenticates the user with a signature from a device that was registered by the Device Binding node. " +
			"If no username has been collected, the token that the device has signed identifies the user.",
		Attributes: node.MergeMaps(describeDeviceKeyAttributes(), map[string]string{
			"challenge":            "Has the app sign a random, single-use challenge. If false, the app signs the value of `sharedStateAttribute`.",
			"sharedStateAttribute": "The state key of the value to sign. Required if `challenge` is false.",
			"captureFailure":       node.NoEffect + " The reason for an invalid signature is always stored in shared state as `DeviceSigningVerifierNode.FAILURE`.",
		}),
		Outcomes: map[string]string{
			"success":             "The signature is valid.",
			"failure":             "The signature is invalid, or the user is unknown or disabled.",
			"noDeviceRegistered":  "The user has no bound device.",
			"keyNotFound":         "The signing key does not belong to any of the user's bound devices.",
			"Unsupported":         "The app reports that the device does not support the operation.",
			"Abort":               "The app reports that the user cancelled.",
			"Timeout":             "The app reports that the user did not respond in time.",
			"ClientNotRegistered": "The app reports that it has no key for the user.",
		},
		Example: []string{"applicationIds: [com.example.app]"},
	}
}

// Process asks the mobile app to sign a challenge with a key that is bound to the user's account,
// and verifies the signature. The outcome is "success", "failure", "noDeviceRegistered",
// "keyNotFound", or the name of an error that the app reported.
func (n deviceSigning) Process(c *node.Context) (node.Action, error) {
	var jws, clientError string
	if len(c.Answers) > 0 {
		var err error
		if jws, err = c.Answer(0).Text(0); err != nil {
			return nil, err
		}
		if clientError, err = c.Answer(0).Text(1); err != nil {
			return nil, err
		}
	}
	switch {
	case jws != "":
		return n.verifySignature(c, jws)
	case clientError != "":
		return n.handleClientError(c, clientError), nil
	}
	user := ""
	if c.User() != "" {
		found := node.Do(c, node.Lookup{User: c.User()})
		switch {
		case !found.OK:
			return n.failWithReason(c, "INVALID_USER"), nil
		case len(factor.Devices(found.Identity, factor.Bound)) == 0:
			return node.Goto(outcomeNoBoundDevice), nil
		}
		if user = found.UniversalID; len(factor.DeviceIDs(found.Identity, factor.Bound)) > 0 {
			user = boundUniversalID(found, factor.DeviceIDs(found.Identity, factor.Bound)[0])
		}
	}
	challenge, err := c.State.GetString(n.dataKey), error(nil)
	if n.dataKey == "" {
		challenge, err = newChallenge(c, 32, base64.StdEncoding)
	}
	if err != nil || challenge == "" {
		return nil, errors.Join(err, node.ErrMissingInput)
	}
	return node.Ask{Callbacks: []callback.Callback{callback.NewDeviceSigning(user, challenge, n.localizedPrompt(c))}}, nil
}

// verifySignature checks the claims of the token that the mobile app submitted, and its signature
// against the user's bound device keys. On success, it records the user as authenticated.
func (n deviceSigning) verifySignature(c *node.Context, jws string) (node.Action, error) {
	token, challenge, ok := parseChallengeResponse(c, jws)
	if n.dataKey != "" {
		challenge = c.State.GetString(n.dataKey)
	}
	if !ok {
		return n.failWithReason(c, "INVALID_SUBJECT"), nil
	}
	keyID := token.jws.Signatures[0].Header.KeyID
	var found node.UserResult
	if c.User() != "" {
		found = node.Do(c, node.Lookup{User: c.User()})
	} else {
		name, _, _ := realm.ParseUniversalID(token.claims.Subject)
		found = findDeviceOwner(c, factor.Bound, name, keyID)
	}
	devices := factor.Devices(found.Identity, factor.Bound)
	deviceUUID := findDeviceByKeyID(devices, keyID)
	i := slices.IndexFunc(devices, func(d factor.Device) bool { return deviceUUID != "" && d.UUID == deviceUUID })
	switch {
	case !found.OK:
		return n.failWithReason(c, "INVALID_USER"), nil
	case found.Identity.Status == identity.Inactive:
		return n.failWithReason(c, "NOT_ACTIVE_USER"), nil
	case !realm.IsSameUser(boundUniversalID(found, keyID), token.claims.Subject):
		return n.failWithReason(c, "INVALID_SUBJECT"), nil
	case len(devices) == 0:
		return node.Goto(outcomeNoBoundDevice), nil
	case i < 0:
		return node.Goto(outcomeKeyNotFound), nil
	case !n.hasValidClaims(c, token, challenge):
		return n.failWithReason(c, "INVALID_CLAIM"), nil
	}
	var key jose.JSONWebKey
	if json.Unmarshal([]byte(jsonLiteral(devices[i].Key)), &key) != nil || !token.isSignedBy(key) {
		return n.failWithReason(c, "INVALID_SIGNATURE"), nil
	}
	if err := recordDeviceUse(c, found.Identity, factor.Bound, devices[i]); err != nil {
		return nil, err
	}
	setIdentifiedUser(c, found.Identity, found.UniversalID)
	c.VerifiedDevice(found.Identity.Name, account.DeviceKey, devices[i].Tag())
	c.State.PutShared(node.KeyUsername, found.Identity.Name)
	c.State.PutTransient(keySignedJWT, jws)
	return node.Goto(outcomeSuccess), nil
}

// boundUniversalID returns the universal ID under which a mobile app stores its key. It has the name
// that the user had when the key was bound.
func boundUniversalID(found node.UserResult, keyID string) string {
	return realm.RenameUniversalID(found.UniversalID, factor.RegisteredName(found.Identity, keyID))
}

func (deviceSigning) failWithReason(c *node.Context, reason string) node.Action {
	c.State.PutShared(keySigningFailure, reason)
	return node.Goto(outcomeFailure)
}
