package nodes

import (
	"cmp"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"fmt"
	"io"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// Limits on the length of a one-time password.
const (
	minOTPDigits = 6
	maxOTPDigits = 64
)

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
			n := oneTimePasswordGenerator{c.Int("length", "One Time Password Length", node.Default(8), node.AtLeast(minOTPDigits))}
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
	code, err := randomDigits(c.Rand, n.length)
	if err != nil {
		return nil, fmt.Errorf("generate a one-time password: %w", err)
	}
	c.State.Remove(node.KeyOTPDelivery)
	c.State.Remove(keyOTPFailures)
	c.State.PutTransient(node.KeyOTP, code)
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
			c.Inputs(node.KeyOTP, node.KeyOTPTime, node.KeyUsername, node.KeyOTPDelivery, keyOTPFailures)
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
		return node.Ask{Callbacks: []callback.Callback{callback.NewPassword("One Time Password")}}, nil
	}
	valid, err := n.verifyCode(c, code)
	if valid {
		collected, _ := c.State.Attribute(identity.AttributeEmail).(string)
		if to := cmp.Or(c.State.GetString(node.KeyEmail), collected); c.State.GetString(node.KeyOTPDelivery) == otpDeliveryTag(pseudoUsernameForAddress(to), account.EmailCode) {
			c.VerifiedEmail = to
		}
		c.State.Remove(node.KeyOTPDelivery)
		c.State.Remove(keyOTPFailures)
		c.State.Remove(node.KeyOTP)
		c.State.Remove(node.KeyOTPTime)
	}
	return node.BoolOutcome(valid), err
}

// keyOTPFailures is the state key that counts wrong entries of the one-time password.
const keyOTPFailures = "oneTimePasswordFailures"

// prepareOTPDelivery records to whom the login's one-time password is about to be sent, and returns it.
// stored is true if the address is in the account of the login's user. A code that has already gone to
// someone else is replaced, because it could not prove who has received it.
func prepareOTPDelivery(c *node.Context, address string, stored bool, method account.Method) (string, error) {
	recipient := pseudoUsernameForAddress(address)
	if stored {
		c.DefaultToSessionUser() // or else the user would change unnoticed with the next request's session
		recipient = c.User()
	}
	code := c.State.GetString(node.KeyOTP)
	earlier := c.State.GetString(node.KeyOTPDelivery)
	wentTo := func(name string) bool {
		return earlier == otpDeliveryTag(name, account.EmailCode) || earlier == otpDeliveryTag(name, account.SMSCode)
	}
	switch {
	case earlier == "", wentTo(pseudoUsernameForAddress("")), wentTo(recipient):
	case address == "": // nothing is sent, so the earlier delivery stands
		return code, nil
	default:
		var err error
		if code, err = randomDigits(c.Rand, max(len(code), minOTPDigits)); err != nil {
			return "", fmt.Errorf("generate a one-time password: %w", err)
		}
		c.State.PutTransient(node.KeyOTP, code)
	}
	c.State.PutTransient(node.KeyOTPDelivery, otpDeliveryTag(recipient, method))
	return code, nil
}

// otpDeliveryTag returns a hash that records to which user and by which method a one-time password
// was sent. The hash has a fixed length, so the size of a login state stored on the client reveals
// nothing about the account.
func otpDeliveryTag(username string, method account.Method) string {
	sum := sha256.Sum256([]byte(method.String() + " " + identity.Key(username)))
	return hex.EncodeToString(sum[:8])
}

// pseudoUsernameForAddress returns the name to pass to otpDeliveryTag if a code was sent to an
// address that is not stored in an account. The name cannot collide with a real username.
func pseudoUsernameForAddress(address string) string {
	return "\x00" + hex.EncodeToString([]byte(address))
}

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
	if c.User() == "" {
		return valid, nil
	}
	prove := node.VerifyProof{User: c.User(), Authenticator: identity.OtherCodeAuthenticator, Proof: otpProof{valid}, Lockout: c.Settings.Lockout}
	method := account.EmailCode
	switch c.State.GetString(node.KeyOTPDelivery) {
	case otpDeliveryTag(c.User(), account.EmailCode):
		prove.Authenticator = identity.EmailAuthenticator
	case otpDeliveryTag(c.User(), account.SMSCode):
		prove.Authenticator, method = identity.SMSAuthenticator, account.SMSCode
	}
	result := node.Do(c, prove)
	switch {
	case result.Identity.Name == "" && valid: // the account does not exist yet, as during self-registration
		return true, nil
	case result.Verdict == identity.Locked:
		return false, errTooManyAttempts
	case prove.Authenticator == identity.OtherCodeAuthenticator:
		return valid, nil
	}
	return applyProofResult(c, result, method)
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

// randomDigits returns n uniformly distributed decimal digits. It uses rejection sampling to avoid
// modulo bias.
func randomDigits(random io.Reader, n int) (string, error) {
	const unbiasedLimit = 256 / 10 * 10
	code := make([]byte, 0, n)
	var buf [64]byte
	for len(code) < n {
		batch := buf[:min(n-len(code), len(buf))]
		if _, err := io.ReadFull(random, batch); err != nil {
			return "", err
		}
		for _, b := range batch {
			if b < unbiasedLimit {
				code = append(code, '0'+b%10)
			}
		}
	}
	return string(code), nil
}
