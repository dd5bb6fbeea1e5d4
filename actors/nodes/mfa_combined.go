package nodes

import (
	"encoding/base64"
	"encoding/json"
	"errors"

	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/internal/users/factor"
)

// combinedRegistration is the node that registers one phone for push notifications and for TOTP or
// HOTP codes, with a single QR code.
type combinedRegistration struct {
	push     pushRegistration
	oath     oathRegistration
	policies string // JSON that the app evaluates, or empty
}

func combinedRegistrationType() node.Type {
	return node.Type{
		Name:     "CombinedMultiFactorRegistrationNode",
		Title:    "Combined MFA Registration",
		Help:     describeCombinedRegistration(),
		Refusals: pushRegistrationType().Refusals,
		New: func(c *node.Config) (node.Node, error) {
			n := combinedRegistration{push: readPushRegistration(c)}
			n.oath = readOATHRegistration(c, n.push.appRegistrationConfig)
			n.policies = c.String("policiesJson", "JSON Authenticator Policies")
			c.Inputs(node.KeyUsername, challengeKey(c.ID), node.KeyPendingOATHDevice)
			c.Outcomes(mfaSuccess, mfaFailure, pushRegistrationTimedOut)
			declareEnrollment(c, mfaSuccess, fact.TOTP|fact.Push|fact.RecoveryCode)
			if n.policies != "" && !json.Valid([]byte(n.policies)) {
				return nil, errors.New("policiesJson: must be valid JSON")
			}
			return n, nil
		},
	}
}

func describeCombinedRegistration() node.Help {
	help := describePushRegistration()
	help.Purpose = "Registers the user's phone for both push notifications and TOTP or HOTP codes with one QR code, and waits for the app to respond. " +
		"The app must read `mfauth://` URIs, as apps that use Ping's SDKs do."
	help.Attributes = node.MergeMaps(describeOATHRegistration().Attributes, help.Attributes)
	delete(help.Attributes, "postponeDeviceProfileStorage")
	help.Attributes["policiesJson"] = "Policies in JSON that the app enforces, such as a check for a tampered device. Sojourn only passes them to the app."
	help.Outcomes["successOutcome"] = "The phone was registered, or the user already has a phone or an authenticator app."
	return help
}

// Process shows the QR code, and makes the client poll until the phone responds. It then stores the
// phone and its code secret in one write.
func (n combinedRegistration) Process(c *node.Context) (node.Action, error) {
	messageID := c.State.GetString(challengeKey(c.ID))
	app, isPending := pendingOATHDevice(c)
	if c.Answers == nil || messageID == "" || !isPending {
		return n.startRegistration(c)
	}
	action, err := n.push.awaitPhone(c, messageID, app)
	if _, isWaiting := action.(node.Ask); !isWaiting {
		c.State.Remove(node.KeyPendingOATHDevice)
	}
	return action, err
}

// startRegistration generates both secrets and shows them as a QR code. As in PingAM, it succeeds
// without prompting if the user already has a device of either kind.
func (n combinedRegistration) startRegistration(c *node.Context) (node.Action, error) {
	found := node.Do(c, node.Lookup{User: c.User(), BeforeChange: true})
	if !found.OK {
		return nil, errNoUser
	}
	for _, kind := range []factor.Kind{factor.Push, factor.OATH} {
		if devices, err := readDevices(found.Identity, kind); err != nil {
			return nil, err
		} else if len(devices) > 0 {
			return node.Goto(mfaSuccess), nil
		}
	}
	params, err := n.push.challengePhone(c, found.Identity.Name)
	if err != nil {
		return nil, err
	}
	secret, err := n.oath.randomSecret(c) // the push challenge works once, so a new login needs a new scan anyway
	if err != nil {
		return nil, err
	}
	if err := n.oath.createPendingDevice(c, secret); err != nil {
		return nil, err
	}
	kind, codeParams := n.oath.codeParameters(secret, "") // the push parameters name the issuer, in base64url
	params = append(params, codeParams...)
	params = append(params, [2]string{"policies", base64.RawURLEncoding.EncodeToString([]byte(n.policies))})
	return n.push.promptForScan(c, "mfauth://"+kind, found.Identity, params)
}
