package nodes

import (
	"encoding/base64"
	"encoding/json"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/actors/tree"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// State keys that the authenticator app nodes share with other nodes. keyOATHRecoveryEnabled records
// whether the pending device gets recovery codes. keyMFAMethod names the kind of second factor that the
// user lacks.
const (
	keyOATHRecoveryEnabled = "oathEnableRecoveryCode"
	keyMFAMethod           = "mfaMethod"
)

// Outcomes of the OATH nodes. The Push Registration node also uses the first two.
const (
	mfaSuccess        tree.Outcome = "successOutcome"
	mfaFailure        tree.Outcome = "failureOutcome"
	oathNotRegistered tree.Outcome = "notRegisteredOutcome"
	oathRecoveryCode  tree.Outcome = "recoveryCodeOutcome"
)

// maxOTPWindow caps the configurable HOTP look-ahead window and TOTP time-step window, which
// determine how many codes are compared with the one entered.
const maxOTPWindow = 1000

// oathVerifier is the node that prompts for a TOTP or HOTP code from the user's authenticator app
// and verifies it. Each code can be used once. An unknown user gets the same outcome as a user
// without an app.
type oathVerifier struct {
	policy            factor.OTPPolicy
	allowRecoveryCode bool
	// storedOnly makes the node ignore an authenticator app that this login is enrolling but has
	// not stored yet.
	storedOnly bool
}

// oathVerifierType returns the OATH Token Verifier node type, which prompts for a TOTP or HOTP code
// from the user's authenticator app and verifies it.
func oathVerifierType() node.Type {
	return node.Type{
		Name:     "OathTokenVerifierNode",
		Title:    "OATH Token Verifier",
		Help:     describeOATHVerifier(),
		Refusals: node.Refusals{mfaFailure: {Reason: node.WrongCode, Text: "wrong authenticator app code"}},
		New: func(c *node.Config) (node.Node, error) {
			n := oathVerifier{policy: factor.OTPPolicy{
				HOTP:        c.String("algorithm", "OATH Algorithm", node.Default("TOTP"), node.OneOf("TOTP", "HOTP")) == "HOTP",
				LookAhead:   min(c.Int("hotpWindowSize", "HOTP Window Size", node.Default(100), node.AtLeast(1)), maxOTPWindow),
				Period:      int64(c.Int("totpTimeInterval", "TOTP Time Step Interval", node.Default(30), node.AtLeast(1))),
				WindowSteps: int64(min(c.Int("totpTimeSteps", "TOTP Time Steps", node.Default(2), node.AtLeast(1)), maxOTPWindow)),
				Hash:        readTOTPHash(c),
				MaxDrift:    int64(c.Int("maximumAllowedClockDrift", "TOTP Maximum Allowed Clock Drift", node.Default(5), node.AtLeast(1))),
			}}
			n.allowRecoveryCode = c.Bool("isRecoveryCodeAllowed", "Allow recovery codes")
			c.Inputs(node.KeyUsername, node.KeyPendingOATHDevice)
			c.Outcomes(mfaSuccess, mfaFailure, oathNotRegistered)
			if n.allowRecoveryCode {
				c.Outcomes(oathRecoveryCode)
			}
			c.On(mfaSuccess, fact.UnlessNewApp, fact.Has(fact.TOTP), fact.Proves(fact.TOTP), fact.Identifies)
			c.On(mfaFailure, fact.UnlessNewApp, fact.Has(fact.TOTP))
			c.On(oathRecoveryCode, fact.UnlessNewApp, fact.Has(fact.TOTP))
			c.On(oathNotRegistered, fact.Lacks(fact.TOTP))
			return n, nil
		},
	}
}

func describeOATHVerifier() node.Help {
	return node.Help{
		Category: node.CategoryMFA,
		Purpose: "Prompts for a code from the user's authenticator app (TOTP or HOTP) and verifies it. " +
			"Each code can be used once, and the number of wrong codes per account is limited.",
		Attributes: map[string]string{
			"algorithm":                oathAlgorithmHelp,
			"hotpWindowSize":           "How many HOTP codes ahead of the stored counter are accepted, capped at 1000.",
			"totpTimeInterval":         totpIntervalHelp,
			"totpTimeSteps":            "How many time steps before and after the expected one are accepted, capped at 1000.",
			"totpHashAlgorithm":        totpHashHelp,
			"maximumAllowedClockDrift": "How far the app's clock may drift from the server's, in time steps.",
			"isRecoveryCodeAllowed":    "Offers to use a recovery code instead, and adds the outcome `recoveryCodeOutcome`.",
		},
		Outcomes: map[string]string{
			"successOutcome":       "The code is correct.",
			"failureOutcome":       "The code is wrong or has already been used.",
			"notRegisteredOutcome": "The user has no authenticator app, or does not exist.",
			"recoveryCodeOutcome":  "The user chose to enter a recovery code. Requires `isRecoveryCodeAllowed`.",
		},
	}
}

func readTOTPHash(c *node.Config) factor.Hash {
	return factor.Hash(c.String("totpHashAlgorithm", "TOTP Hash Algorithm", node.Default(string(factor.SHA1)),
		node.OneOf(string(factor.SHA1), string(factor.SHA256), string(factor.SHA512))))
}

// Process prompts for a code from the user's authenticator app, verifies it, and takes the success
// or failure outcome. There are separate outcomes for a user who has no app and for one who chooses
// to enter a recovery code.
func (n oathVerifier) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) > 0 {
		return n.verifyCode(c)
	}
	if c.User() == "" {
		return nil, errNoUser
	}
	if _, isPending := pendingOATHDevice(c); isPending && !n.storedOnly {
		return n.buildPrompt(), nil
	}
	switch devices, err := readDevices(node.Do(c, node.Lookup{User: c.User()}).Identity, factor.OATH); {
	case err != nil:
		return nil, err
	case len(devices) > 0:
		return n.buildPrompt(), nil
	}
	c.State.PutShared(keyMFAMethod, "oath")
	return node.Goto(oathNotRegistered), nil
}

// buildPrompt returns the prompt for an authenticator app code, with a button for using a recovery
// code if the node allows that.
func (n oathVerifier) buildPrompt() node.Ask {
	options := []string{"Submit"}
	if n.allowRecoveryCode {
		options = append(options, "Use Recovery Code")
	}
	return node.Ask{Callbacks: []callback.Callback{
		callback.NewName("Enter verification code", ""), callback.NewConfirmation(callback.Information, options, 0, 0),
	}}
}

// verifyCode checks the submitted TOTP or HOTP code against the device being enrolled, if any, and
// otherwise against the user's stored devices. Attempts against stored devices count toward the
// limit on wrong codes.
func (n oathVerifier) verifyCode(c *node.Context) (node.Action, error) {
	code, err := c.Answer(0).Text(0)
	if err != nil {
		return nil, err
	}
	chosen, err := c.Answer(1).Int(0)
	switch {
	case err != nil:
		return nil, err
	case chosen == 1 && n.allowRecoveryCode:
		return node.Goto(oathRecoveryCode), nil
	case code == "":
		return n.buildPrompt(), nil
	}
	if device, isPending := pendingOATHDevice(c); isPending && !n.storedOnly { // during enrollment, check the code against the secret that the user was just shown
		valid, _ := device.UseCode(code, "", n.policy, c.Now)
		return n.outcomeFor(valid), putPendingOATHDevice(c, device)
	}
	result := node.Do(c, node.VerifyProof{
		User: c.User(), Authenticator: identity.TOTPAuthenticator, Proof: oathCodeProof{identity.Secret(code), n.policy, c.Now}, Lockout: c.Settings.Lockout,
	})
	valid, err := applyProofResult(c, result, account.TOTP)
	if valid {
		setIdentifiedUser(c, result.Identity, result.UniversalID)
	}
	return n.outcomeFor(valid), err
}

// outcomeFor returns the node's success outcome for a valid code, and its failure outcome
// otherwise.
func (oathVerifier) outcomeFor(valid bool) node.Goto {
	if valid {
		return node.Goto(mfaSuccess)
	}
	return node.Goto(mfaFailure)
}

// oathCodeProof is a node.Proof that holds a TOTP or HOTP code entered by the user.
type oathCodeProof struct {
	Code   identity.Secret
	Policy factor.OTPPolicy
	At     time.Time
}

// Verify reports whether the entered code is valid for one of the user's authenticator apps. It
// also returns the account change that marks the code as used. It implements node.Proof.
func (p oathCodeProof) Verify(user identity.Identity, attemptID string) (check node.ProofCheck, err error) {
	for _, device := range factor.Devices(user, factor.OATH) {
		valid, changed := device.UseCode(string(p.Code), attemptID, p.Policy, p.At)
		if changed {
			check.Change, err = device.StoreChange(user, factor.OATH, p.At)
		}
		if valid {
			return node.ProofCheck{Valid: true, Device: device.Tag(), Change: check.Change}, err
		}
	}
	return node.ProofCheck{}, nil
}

// pendingOATHDevice returns the authenticator app that an earlier node of this login has enrolled
// but not stored yet. ok is false if there is none.
func pendingOATHDevice(c *node.Context) (device factor.Device, ok bool) {
	encoded, err := base64.StdEncoding.DecodeString(c.State.GetString(node.KeyPendingOATHDevice))
	if err != nil || json.Unmarshal(encoded, &device) != nil {
		return device, false
	}
	return device, device.UUID != ""
}

// putPendingOATHDevice saves a newly enrolled authenticator app in transient state, which keeps its
// secret out of page scripts and logs.
func putPendingOATHDevice(c *node.Context, device factor.Device) error {
	encoded, err := json.Marshal(device)
	if err != nil {
		return err
	}
	c.State.PutTransient(node.KeyPendingOATHDevice, base64.StdEncoding.EncodeToString(encoded))
	return nil
}
