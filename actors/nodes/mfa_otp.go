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
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// Bounds of a one-time password's length, in digits.
const (
	minOTP = 6
	maxOTP = 64
)

// oneTimePasswordGenerator draws a random code of decimal digits. A step that
// is run again draws another one; the one in the state that is committed counts.
type oneTimePasswordGenerator struct{ length int }

func oneTimePasswordGeneratorType() node.Type {
	return node.Type{
		Name:  "OneTimePasswordGeneratorNode",
		Title: "HOTP Generator",
		Help:  describeOneTimePasswordGenerator(),
		New: func(c *node.Config) (node.Node, error) {
			n := oneTimePasswordGenerator{c.Int("length", "One Time Password Length", node.Default(8), node.AtLeast(minOTP))}
			if n.length > maxOTP {
				return nil, fmt.Errorf("length: %d is more than %d", n.length, maxOTP)
			}
			return n, nil
		},
	}
}

func describeOneTimePasswordGenerator() node.Help {
	return node.Help{
		Category: node.CategoryMFA,
		Purpose: "Generates a random numeric one-time password (OTP) and stores it in transient state as `oneTimePassword`. " +
			"Send the one-time password with an OTP Email Sender or OTP SMS Sender node, and verify it with an OTP Collector Decision node.",
		Attributes: map[string]string{
			"length": "The number of digits, at most 64.",
		},
	}
}

func (n oneTimePasswordGenerator) Process(c *node.Context) (node.Action, error) {
	code, err := digits(c.Rand, n.length)
	if err != nil {
		return nil, fmt.Errorf("generate a one-time password: %w", err)
	}
	c.State.Remove(keyOTPDelivery)
	c.State.Remove(keyOTPFailures)
	c.State.PutTransient(node.KeyOTP, code)
	c.State.PutTransient(node.KeyOTPTime, float64(c.Now.Unix()))
	return node.Goto(node.Next), nil
}

// oneTimePasswordCollector asks for the code that was generated and compares.
// A code counts until its age reaches the limit; a right one is used up. An
// attempt is an answer to a step, of which one is ever committed and answered;
// a Retry Limit Decision after this node counts it once. A code authenticates the user only if it was
// sent to the account's stored address or number.
type oneTimePasswordCollector struct{ lifetime time.Duration }

func oneTimePasswordCollectorType() node.Type {
	return node.Type{
		Name:     "OneTimePasswordCollectorDecisionNode",
		Title:    "OTP Collector Decision",
		Help:     describeOneTimePasswordCollector(),
		Pure:     true,
		Refusals: node.Refusals{node.False: {Reason: node.WrongCode, Text: "wrong one-time password"}},
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(node.KeyOTP, node.KeyOTPTime, node.KeyUsername, keyOTPDelivery, keyOTPFailures)
			c.Outcomes(node.True, node.False)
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
	right, err := n.verify(c, code)
	if right {
		collected, _ := c.State.Attribute(identity.AttributeEmail).(string)
		if to := cmp.Or(c.State.GetString(node.KeyEmail), collected); c.State.GetString(keyOTPDelivery) == deliveryOf(addressRecipient(to), account.EmailCode) {
			c.VerifiedEmail = to
		}
		c.State.Remove(keyOTPDelivery)
		c.State.Remove(keyOTPFailures)
		c.State.Remove(node.KeyOTP)
		c.State.Remove(node.KeyOTPTime)
	}
	return node.BoolOutcome(right), err
}

// Keys of the state for a one-time password. keyOTPDelivery holds deliveryOf the user and the method,
// if it was sent to the user's stored address or number. keyOTPFailures counts wrong entries.
const (
	keyOTPDelivery = "oneTimePasswordDelivery"
	keyOTPFailures = "oneTimePasswordFailures"
)

// deliveryOf has the same length for every user and method, so that the size of a client-side journey
// reveals nothing about the account.
func deliveryOf(user string, m account.Method) string {
	sum := sha256.Sum256([]byte(m.String() + " " + identity.Key(user)))
	return hex.EncodeToString(sum[:8])
}

// addressRecipient stands for the user in deliveryOf, if a code was sent to an address that is not stored.
// No user has such a name.
func addressRecipient(address string) string { return "\x00" + hex.EncodeToString([]byte(address)) }

// verify checks a code within two limits: that of the user's account, and the same number for this one
// code, which also holds if there is no account yet.
func (n oneTimePasswordCollector) verify(c *node.Context, code string) (right bool, err error) {
	failures := int(c.State.GetNumber(keyOTPFailures))
	if failures >= identity.CodePolicy(c.Settings.Lockout).Failures {
		return false, errTooManyAttempts
	}
	if right = n.matches(c, code); !right {
		c.State.PutShared(keyOTPFailures, failures+1)
	}
	if c.User() == "" {
		return right, nil
	}
	prove := node.Prove{User: c.User(), Authenticator: identity.OtherCodeAuthenticator, Proof: comparedCode{right}, Lockout: c.Settings.Lockout}
	method := account.EmailCode
	switch c.State.GetString(keyOTPDelivery) {
	case deliveryOf(c.User(), account.EmailCode):
		prove.Authenticator = identity.EmailAuthenticator
	case deliveryOf(c.User(), account.SMSCode):
		prove.Authenticator, method = identity.SMSAuthenticator, account.SMSCode
	}
	proven := node.Do(c, prove)
	switch {
	case proven.Identity.Name == "" && right: // a registration
		return true, nil
	case proven.Verdict == identity.Locked:
		return false, errTooManyAttempts
	case prove.Authenticator == identity.OtherCodeAuthenticator:
		return right, nil
	}
	return acceptProof(c, proven, method)
}

// comparedCode is a code that the node has compared already. The result is used only within the limit.
type comparedCode struct{ Right bool }

// Judge implements node.Proof.
func (p comparedCode) Verify(identity.Identity, string) (bool, identity.Change, error) {
	return p.Right, nil, nil
}

func (n oneTimePasswordCollector) matches(c *node.Context, code string) bool {
	want := c.State.GetString(node.KeyOTP)
	same := subtle.ConstantTimeCompare([]byte(factor.NormalizeCode(code)), []byte(factor.NormalizeCode(want))) == 1
	if want == "" || !c.State.Has(node.KeyOTPTime) {
		return false
	}
	made := time.Unix(int64(c.State.GetNumber(node.KeyOTPTime)), 0)
	return same && c.Now.Before(made.Add(n.lifetime))
}

// digits draws n decimal digits, each as likely as any other: the bytes that
// would favour some digits are thrown away.
func digits(random io.Reader, n int) (string, error) {
	const fair = 256 / 10 * 10
	code := make([]byte, 0, n)
	var drawn [64]byte
	for len(code) < n {
		batch := drawn[:min(n-len(code), len(drawn))]
		if _, err := io.ReadFull(random, batch); err != nil {
			return "", err
		}
		for _, b := range batch {
			if b < fair {
				code = append(code, '0'+b%10)
			}
		}
	}
	return string(code), nil
}
