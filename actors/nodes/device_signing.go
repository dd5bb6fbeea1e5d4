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
	"sojourn/actors/tree"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// Outcomes and keys of a Device Signing Verifier.
const (
	noBound     tree.Outcome = "noDeviceRegistered"
	keyNotFound tree.Outcome = "keyNotFound"

	keySigned  = "DeviceSigningVerifierNode.JWT"
	keyFailure = "DeviceSigningVerifierNode.FAILURE"
)

// deviceSigning lets in who signs with a key that Device Binding has kept. Without a name the token says
// whose it is.
type deviceSigning struct {
	appKey

	data string // the state key of what is signed, empty for a challenge
}

func deviceSigningType() node.Type {
	return node.Type{
		Name:     "DeviceSigningVerifierNode",
		Title:    "Device Signing Verifier",
		Help:     describeDeviceSigning(),
		Refusals: node.Refusals{failed: {Text: "the app's signature is not valid"}, noBound: {Text: "the user has no bound device"}, keyNotFound: {Text: "the user has not bound this device"}},
		New: func(c *node.Config) (node.Node, error) {
			n := deviceSigning{}
			drawn := c.Bool("challenge", "Challenge", node.Default(true))
			data := c.String("sharedStateAttribute", "Shared State Attribute")
			c.Inputs(node.KeyUsername, challengeKey(c.ID))
			if !drawn {
				n.data = data
				c.Inputs(data)
			}
			n.appKey = appKeyOf(c, "Unsupported", "Abort", "Timeout", "ClientNotRegistered")
			c.Bool("captureFailure", "Capture Failure")
			c.Outcomes(passed, failed, noBound, keyNotFound)
			c.Outcomes(outcomesOf(n.errors)...)
			if !drawn && data == "" {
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
		Attributes: node.MergeMaps(describeAppKeyAttributes(), map[string]string{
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

func (n deviceSigning) Process(c *node.Context) (node.Action, error) {
	var signed, fault string
	if len(c.Answers) > 0 {
		var err error
		if signed, err = c.Answer(0).Text(0); err != nil {
			return nil, err
		}
		if fault, err = c.Answer(0).Text(1); err != nil {
			return nil, err
		}
	}
	switch {
	case signed != "":
		return n.verify(c, signed)
	case fault != "":
		return n.fault(c, fault), nil
	}
	user := ""
	if c.User() != "" {
		found := node.Do(c, node.Lookup{User: c.User()})
		switch {
		case !found.OK:
			return n.refuse(c, "INVALID_USER"), nil
		case len(factor.Devices(found.Identity, factor.Bound)) == 0:
			return node.Goto(noBound), nil
		}
		user = found.UniversalID
	}
	challenge, err := c.State.GetString(n.data), error(nil)
	if n.data == "" {
		challenge, err = newChallenge(c, 32, base64.StdEncoding)
	}
	if err != nil || challenge == "" {
		return nil, errors.Join(err, node.ErrMissingInput)
	}
	return node.Ask{Callbacks: []callback.Callback{callback.NewDeviceSigning(user, challenge, n.prompt(c))}}, nil
}

func (n deviceSigning) verify(c *node.Context, signed string) (node.Action, error) {
	token, challenge, read := signedAnswer(c, signed)
	if n.data != "" {
		challenge = c.State.GetString(n.data)
	}
	if !read {
		return n.refuse(c, "INVALID_SUBJECT"), nil
	}
	name := c.User()
	if name == "" {
		name, _, _ = realm.ParseUniversalID(token.said.Subject)
	}
	found := node.Do(c, node.Lookup{User: name})
	devices := factor.Devices(found.Identity, factor.Bound)
	own := boundAt(devices, token.signed.Signatures[0].Header.KeyID)
	at := slices.IndexFunc(devices, func(d factor.Device) bool { return own != "" && d.UUID == own })
	switch {
	case !found.OK:
		return n.refuse(c, "INVALID_USER"), nil
	case found.Identity.Status == identity.Inactive:
		return n.refuse(c, "NOT_ACTIVE_USER"), nil
	case !realm.IsSameUser(found.UniversalID, token.said.Subject):
		return n.refuse(c, "INVALID_SUBJECT"), nil
	case len(devices) == 0:
		return node.Goto(noBound), nil
	case at < 0:
		return node.Goto(keyNotFound), nil
	case !n.signs(c, token, challenge):
		return n.refuse(c, "INVALID_CLAIM"), nil
	}
	var key jose.JSONWebKey
	if json.Unmarshal([]byte(literal(devices[at].Key)), &key) != nil || !token.isBy(key) {
		return n.refuse(c, "INVALID_SIGNATURE"), nil
	}
	if err := noteUse(c, found.Identity, factor.Bound, devices[at]); err != nil {
		return nil, err
	}
	identify(c, found.Identity, found.UniversalID)
	c.Verified(found.Identity.Name, account.DeviceKey)
	c.State.PutShared(node.KeyUsername, found.Identity.Name)
	c.State.PutTransient(keySigned, signed)
	return node.Goto(passed), nil
}

func (deviceSigning) refuse(c *node.Context, why string) node.Action {
	c.State.PutShared(keyFailure, why)
	return node.Goto(failed)
}
