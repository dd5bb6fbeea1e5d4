package nodes

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/internal/users/identity"
)

// otpRecipient is where a one-time password is sent.
type otpRecipient struct {
	// to is the email address or phone number, or empty if there is none.
	to string
	// user is the name under which the sender looked for an account, and collected the email address that
	// the journey has collected. Both are recorded whichever receives the code, so that the size of a login
	// state on the client reveals nothing about the account.
	user, collected string
	// stored is true if to is in the account of user.
	stored bool
}

// prepareOTPDelivery records to whom the login's one-time password is about to be sent, and returns it.
// A code that has already gone to someone else is replaced, because it could not prove who has received it.
func prepareOTPDelivery(c *node.Context, r otpRecipient, method account.Method) (string, error) {
	name := pseudoUsernameForAddress(r.to)
	if r.stored {
		c.DefaultToSessionUser() // or else the user would change unnoticed with the next request's session
		name = r.user
	}
	code := c.State.GetString(node.KeyOTP)
	switch {
	case !c.State.Has(node.KeyOTPDelivery), otpReached(c, pseudoUsernameForAddress("")), otpReached(c, name):
	case r.to == "": // nothing is sent, so the earlier delivery stands
		return code, nil
	default:
		if err := c.State.ReplaceOTP(c.Rand, len(code)); err != nil {
			return "", err
		}
	}
	c.State.PutTransient(node.KeyOTPDelivery, otpDeliveryTag(name, method))
	c.State.Remove(node.KeyOTPUser)
	c.State.Remove(node.KeyOTPAddress)
	if r.user != "" {
		c.State.PutTransient(node.KeyOTPUser, r.user)
	}
	if r.collected != "" {
		c.State.PutTransient(node.KeyOTPAddress, r.collected)
	}
	return c.State.GetString(node.KeyOTP), nil
}

// otpOwner returns the user whose account received the one-time password. If none did, it returns the user
// against whom wrong entries count, or "".
func otpOwner(c *node.Context) string {
	if recorded := c.State.GetString(node.KeyOTPUser); c.User() == "" || otpReached(c, recorded) {
		return recorded
	}
	return c.User()
}

// otpWentTo reports whether the one-time password was sent to the named user by the given method.
func otpWentTo(c *node.Context, name string, method account.Method) bool {
	return c.State.GetString(node.KeyOTPDelivery) == otpDeliveryTag(name, method)
}

// otpReached is like otpWentTo, for any method.
func otpReached(c *node.Context, name string) bool {
	return otpWentTo(c, name, account.EmailCode) || otpWentTo(c, name, account.SMSCode)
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

// collectedEmail returns the email address that an earlier node has set, or else the collected value of
// the attribute.
func collectedEmail(c *node.Context, attribute string) string {
	collected, _ := c.State.Attribute(attribute).(string)
	return cmp.Or(c.State.GetString(node.KeyEmail), collected)
}
