package nodes

import (
	"encoding/base64"
	"encoding/json"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// Keys of the state that nodes for authenticator apps share with others: a device that is not
// stored yet, as JSON in base64, whether it is to have recovery codes, and of which sort
// somebody has no device.
const (
	keyApp      = "oathDeviceProfile"
	keyAppCodes = "oathEnableRecoveryCode"
	keyMethod   = "mfaMethod"
)

// Outcomes of nodes for authenticator apps.
const (
	succeeded    tree.Outcome = "successOutcome"
	unsuccessful tree.Outcome = "failureOutcome"
	unregistered tree.Outcome = "notRegisteredOutcome"
	byRecovery   tree.Outcome = "recoveryCodeOutcome"
)

// mostSteps bounds how many codes are tried for one that was typed.
const mostSteps = 1000

// tokenVerifier asks for a code of the user's authenticator app, which is good once. A user
// without an app and an unknown one have the same outcome.
type tokenVerifier struct {
	rule     factor.OTPPolicy
	recovers bool
	// storedOnly ignores an app that the journey has not stored yet.
	storedOnly bool
}

func tokenVerifierType() node.Type {
	return node.Type{
		Name:     "OathTokenVerifierNode",
		Title:    "OATH Token Verifier",
		Help:     describeTokenVerifier(),
		Refusals: node.Refusals{unsuccessful: {Reason: node.WrongCode, Text: "wrong authenticator app code"}},
		New: func(c *node.Config) (node.Node, error) {
			n := tokenVerifier{rule: factor.OTPPolicy{
				HOTP:        c.String("algorithm", "OATH Algorithm", node.Default("TOTP"), node.OneOf("TOTP", "HOTP")) == "HOTP",
				LookAhead:   min(c.Int("hotpWindowSize", "HOTP Window Size", node.Default(100), node.AtLeast(1)), mostSteps),
				Period:      int64(c.Int("totpTimeInterval", "TOTP Time Step Interval", node.Default(30), node.AtLeast(1))),
				WindowSteps: int64(min(c.Int("totpTimeSteps", "TOTP Time Steps", node.Default(2), node.AtLeast(1)), mostSteps)),
				Hash:        hashOf(c),
				MaxDrift:    int64(c.Int("maximumAllowedClockDrift", "TOTP Maximum Allowed Clock Drift", node.Default(5), node.AtLeast(1))),
			}}
			n.recovers = c.Bool("isRecoveryCodeAllowed", "Allow recovery codes")
			c.Inputs(node.KeyUsername, keyApp)
			c.Outcomes(succeeded, unsuccessful, unregistered)
			if n.recovers {
				c.Outcomes(byRecovery)
			}
			return n, nil
		},
	}
}

func describeTokenVerifier() node.Help {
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

func hashOf(c *node.Config) factor.Hash {
	return factor.Hash(c.String("totpHashAlgorithm", "TOTP Hash Algorithm", node.Default(string(factor.SHA1)),
		node.OneOf(string(factor.SHA1), string(factor.SHA256), string(factor.SHA512))))
}

func (n tokenVerifier) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) > 0 {
		return n.judge(c)
	}
	if c.User() == "" {
		return nil, errNobody
	}
	if _, unstored := appOf(c); unstored && !n.storedOnly {
		return n.ask(), nil
	}
	switch apps, err := devicesOf(node.Do(c, node.Lookup{User: c.User()}).Identity, factor.OATH); {
	case err != nil:
		return nil, err
	case len(apps) > 0:
		return n.ask(), nil
	}
	c.State.PutShared(keyMethod, "oath")
	return node.Goto(unregistered), nil
}

func (n tokenVerifier) ask() node.Ask {
	options := []string{"Submit"}
	if n.recovers {
		options = append(options, "Use Recovery Code")
	}
	return node.Ask{Callbacks: []callback.Callback{
		callback.NewName("Enter verification code", ""), callback.NewConfirmation(callback.Information, options, 0, 0),
	}}
}

func (n tokenVerifier) judge(c *node.Context) (node.Action, error) {
	code, err := c.Answer(0).Text(0)
	if err != nil {
		return nil, err
	}
	chosen, err := c.Answer(1).Int(0)
	switch {
	case err != nil:
		return nil, err
	case chosen == 1 && n.recovers:
		return node.Goto(byRecovery), nil
	case code == "":
		return n.ask(), nil
	}
	if app, unstored := appOf(c); unstored && !n.storedOnly { // by whoever has just been shown its secret
		right, _ := app.UseCode(code, "", n.rule, c.Now)
		return n.leave(right), putApp(c, app)
	}
	proven := node.Do(c, node.Prove{
		User: c.User(), Authenticator: identity.TOTPAuthenticator, Proof: appCode{identity.Secret(code), n.rule, c.Now}, Lockout: c.Settings.Lockout,
	})
	right, err := acceptProof(c, proven, account.TOTP)
	if right {
		identify(c, proven.Identity, proven.UniversalID)
	}
	return n.leave(right), err
}

func (tokenVerifier) leave(right bool) node.Goto {
	if right {
		return node.Goto(succeeded)
	}
	return node.Goto(unsuccessful)
}

// appCode is a code that somebody has read off an authenticator app.
type appCode struct {
	Code identity.Secret
	Rule factor.OTPPolicy
	At   time.Time
}

// Judge looks for the device that shows the code.
func (p appCode) Verify(who identity.Identity, attempt string) (right bool, change identity.Change, err error) {
	for _, device := range factor.Devices(who, factor.OATH) {
		right, changed := device.UseCode(string(p.Code), attempt, p.Rule, p.At)
		if changed {
			change, err = device.StoreChange(who, factor.OATH, p.At)
		}
		if right {
			return true, change, err
		}
	}
	return false, nil, nil
}

// appOf is the device that an earlier node has made and not stored.
func appOf(c *node.Context) (app factor.Device, ok bool) {
	text, err := base64.StdEncoding.DecodeString(c.State.GetString(keyApp))
	if err != nil || json.Unmarshal(text, &app) != nil {
		return app, false
	}
	return app, app.UUID != ""
}

// putApp keeps such a device where no script of a page and no log sees it.
func putApp(c *node.Context, app factor.Device) error {
	text, err := json.Marshal(app)
	if err != nil {
		return err
	}
	c.State.PutTransient(keyApp, base64.StdEncoding.EncodeToString(text))
	return nil
}
