package nodes

import (
	"cmp"
	"crypto/subtle"
	"fmt"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// maxOTPDigits is the length of the longest one-time password.
const maxOTPDigits = 64

// oneTimePasswordGenerator is the node that generates a random numeric one-time password. A retried
// step generates a different code, and only the code in the committed login state is valid.
type oneTimePasswordGenerator struct{ length int }

// oneTimePasswordGeneratorType returns the HOTP Generator node type, which generates a random
// numeric one-time password for later nodes to send and verify.
func oneTimePasswordGeneratorType() node.Type {
	return node.Type{
		Name:  "OneTimePasswordGeneratorNode",
		Title: "HOTP Generator",
		Help:  describeOneTimePasswordGenerator(),
		New: func(c *node.Config) (node.Node, error) {
			n := oneTimePasswordGenerator{c.Int("length", "One Time Password Length", node.Default(8), node.AtLeast(node.MinOTPDigits))}
			c.Always(fact.GeneratesCode)
			if n.length > maxOTPDigits {
				return nil, fmt.Errorf("length: %d is more than %d", n.length, maxOTPDigits)
			}
			return n, nil
		},
	}
}

// describeOneTimePasswordGenerator returns the reference documentation of the HOTP Generator node
// type.
func describeOneTimePasswordGenerator() node.Help {
	return node.Help{
		Category: node.CategoryMFA,
		Purpose: "Generates a random numeric one-time password (OTP) and stores it in transient state as `oneTimePassword`. " +
			"Send it with an OTP Email Sender or OTP SMS Sender node, and verify it with an OTP Collector Decision node.",
		Attributes: map[string]string{
			"length": "The number of digits, at most 64.",
		},
	}
}

// Process generates a random numeric one-time password, saves it and the current time in transient
// state, and continues. It replaces any earlier code of this login.
func (n oneTimePasswordGenerator) Process(c *node.Context) (node.Action, error) {
	c.State.ForgetOTP()
	c.State.Remove(keyOTPFailures)
	if err := c.State.ReplaceOTP(c.Rand, n.length); err != nil {
		return nil, err
	}
	c.State.PutTransient(node.KeyOTPTime, float64(c.Now.Unix()))
	return node.Goto(node.Next), nil
}

// oneTimePasswordCollector is the node that prompts for the generated one-time password and
// verifies it. A code is valid for lifetime and can be used once. It authenticates the user only if
// it was sent to the account's stored email address or phone number.
//
// Only one submission per step is ever committed and gets a response, so a Retry Limit Decision
// after this node counts each attempt exactly once.
type oneTimePasswordCollector struct{ lifetime time.Duration }

// oneTimePasswordCollectorType returns the OTP Collector Decision node type, which prompts for the
// one-time password that was sent to the user and verifies it.
func oneTimePasswordCollectorType() node.Type {
	return node.Type{
		Name:     "OneTimePasswordCollectorDecisionNode",
		Title:    "OTP Collector Decision",
		Help:     describeOneTimePasswordCollector(),
		Pure:     true,
		Refusals: node.Refusals{node.False: {Reason: node.WrongCode, Text: "wrong one-time password"}},
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(node.KeyOTP, node.KeyOTPTime, node.KeyUsername, node.KeyOTPDelivery, node.KeyOTPUser, node.KeyOTPAddress, keyOTPFailures)
			c.Outcomes(node.True, node.False)
			c.On(node.True, fact.VerifiesCode)
			return oneTimePasswordCollector{c.Minutes("passwordExpiryTime", "One Time Password Validity Length", node.Default(5))}, nil
		},
	}
}

func describeOneTimePasswordCollector() node.Help {
	return node.Help{
		Category: node.CategoryMFA,
		Purpose: "Prompts for the one-time password from the HOTP Generator node and verifies it. " +
			"Each code can be used once, and the number of wrong codes is limited. " +
			"A one-time password counts as an authentication factor only if it was sent to the email address or phone number stored in the user's profile.",
		Attributes: map[string]string{
			"passwordExpiryTime": "How long the code is valid after it was generated, in minutes.",
		},
	}
}

// Process prompts for the one-time password that an earlier node generated. It takes the outcome
// "true" if the code is correct and has not expired, and "false" otherwise. A correct code is
// discarded, so that it cannot be used again.
func (n oneTimePasswordCollector) Process(c *node.Context) (node.Action, error) {
	code := ""
	if len(c.Answers) > 0 {
		var err error
		if code, err = c.Answer(0).Text(0); err != nil {
			return nil, err
		}
	}
	if code == "" {
		return oneTimePasswordPrompt(), nil
	}
	valid, err := n.verifyCode(c, code)
	if valid {
		// Release 0.4.0 did not record the address.
		if to := cmp.Or(c.State.GetString(node.KeyOTPAddress), collectedEmail(c, identity.AttributeEmail)); otpWentTo(c, pseudoUsernameForAddress(to), account.EmailCode) {
			c.VerifiedEmail = to
		}
		c.State.ForgetOTP()
		c.State.Remove(keyOTPFailures)
	}
	return node.BoolOutcome(valid), err
}

func oneTimePasswordPrompt() node.Ask {
	return node.Ask{Callbacks: []callback.Callback{callback.NewPassword("One Time Password")}}
}

// keyOTPFailures is the state key that counts wrong entries of the one-time password.
const keyOTPFailures = "oneTimePasswordFailures"

// verifyCode checks an entered one-time password, with brute-force protection. Wrong attempts are
// limited per account and, with the same threshold, per generated code. The second limit also
// applies if there is no account yet.
func (n oneTimePasswordCollector) verifyCode(c *node.Context, code string) (valid bool, err error) {
	failures := int(c.State.GetNumber(keyOTPFailures))
	if failures >= identity.CodePolicy(c.Settings.Lockout).Failures {
		return false, errTooManyAttempts
	}
	if valid = n.matchesGeneratedCode(c, code); !valid {
		c.State.PutShared(keyOTPFailures, failures+1)
	}
	user := otpOwner(c)
	if user == "" {
		return valid, nil
	}
	prove := node.VerifyProof{User: user, Authenticator: identity.OtherCodeAuthenticator, Proof: otpProof{valid}, Lockout: c.Settings.Lockout}
	method := account.EmailCode
	switch {
	case otpWentTo(c, user, account.EmailCode):
		prove.Authenticator = identity.EmailAuthenticator
	case otpWentTo(c, user, account.SMSCode):
		prove.Authenticator, method = identity.SMSAuthenticator, account.SMSCode
	}
	result := node.Do(c, prove)
	switch {
	case prove.Authenticator != identity.OtherCodeAuthenticator:
		return applyProofResult(c, result, method)
	case result.Identity.Name == "" && valid: // the account does not exist yet, as during self-registration
	case result.Verdict == identity.Locked:
		return false, errTooManyAttempts
	}
	return valid, nil
}

// otpProof is a node.Proof for a one-time password that the node has already compared. The
// result counts only if the account's limit on wrong attempts has not been reached.
type otpProof struct{ Matched bool }

// Verify returns the stored result of the one-time password comparison, and no account change. It
// implements node.Proof.
func (p otpProof) Verify(identity.Identity, string) (node.ProofCheck, error) {
	return node.ProofCheck{Valid: p.Matched}, nil
}

// matchesGeneratedCode reports whether code equals the login's one-time password and that password
// has not expired. It uses a constant-time comparison.
func (n oneTimePasswordCollector) matchesGeneratedCode(c *node.Context, code string) bool {
	want := c.State.GetString(node.KeyOTP)
	same := subtle.ConstantTimeCompare([]byte(factor.NormalizeCode(code)), []byte(factor.NormalizeCode(want))) == 1
	if want == "" || !c.State.Has(node.KeyOTPTime) {
		return false
	}
	generatedAt := time.Unix(int64(c.State.GetNumber(node.KeyOTPTime)), 0)
	return same && c.Now.Before(generatedAt.Add(n.lifetime))
}
