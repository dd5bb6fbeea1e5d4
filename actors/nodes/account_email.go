package nodes

import (
	"errors"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/actors/tree"
	"sojourn/internal/mail"
	"sojourn/internal/users/identity"
)

// keyLinkRecipient is the state key for the name of the user to whose stored email address the link
// was sent.
const keyLinkRecipient = "emailLinkRecipient"

// defaultSuspendMessage is shown to the user if the node has no message configured.
const defaultSuspendMessage = "An email has been sent to the address you entered. Click the link in that email to proceed."

// emailSuspend is the node that emails a magic link and suspends the login until the link is
// opened. To prevent account enumeration, it shows the same message whether or not the recipient
// exists.
type emailSuspend struct {
	template, addressAttribute, identityAttribute string
	useStoredAddress                              bool
	message                                       map[string]string
	duration                                      time.Duration
}

// emailSuspendType returns the Email Suspend node type, which emails a magic link and suspends the
// login until the link is opened.
func emailSuspendType() node.Type {
	return node.Type{
		Name:     "EmailSuspendNode",
		Title:    "Email Suspend Node",
		Help:     describeEmailSuspend(),
		Suspends: true,
		New: func(c *node.Config) (node.Node, error) {
			n := emailSuspend{
				template:          c.String("emailTemplateName", "Email Template Name", node.Default("registration"), node.Required),
				addressAttribute:  c.SendsTo(account.ByEmail, c.String("emailAttribute", "Email Attribute", node.Default("mail"), node.Required)),
				message:           c.StringMap("emailSuspendMessage", "Email Suspend Message", node.Default(map[string]string{"en": defaultSuspendMessage})),
				useStoredAddress:  c.Bool("objectLookup", "Object Lookup"),
				identityAttribute: readIdentityAttribute(c, "userName"),
				duration:          c.Minutes("suspendDuration", "Suspend Duration (minutes)"),
			}
			c.Inputs(keyLinkRecipient, keySharedRecipients)
			if n.useStoredAddress {
				c.Always(fact.FoundBy(n.identityAttribute), fact.Proves(fact.EmailLink), fact.MayIdentify)
			} else {
				c.Always(fact.AddressIn(n.addressAttribute), fact.Proves(fact.EmailLink))
			}
			if n.duration < 0 {
				return nil, errors.New("suspendDuration: must not be negative")
			}
			return n, nil
		},
	}
}

func describeEmailSuspend() node.Help {
	return node.Help{
		Category: node.CategoryAccounts,
		Purpose: "Sends an email with a link (a magic link) and suspends the login until the link is opened. " +
			"Use it to verify an email address or to reset a password. " +
			"The user sees the same message whether or not the account and its email address exist. " + templateSyntaxHelp,
		Attributes: map[string]string{
			"emailTemplateName":   "The name of the email template. In the template, `{{object.resumeURI}}` is the link, and `{{object.expiresIn}}` says how long it is valid.",
			"emailAttribute":      "The attribute that contains the recipient's email address.",
			"emailSuspendMessage": "The message shown while the login is suspended, by locale.",
			"objectLookup": "Sends the email to the address stored in the user's profile. " +
				"If false, the email goes to the address that the journey has collected, as in a registration.",
			"identityAttribute": "The attribute used to find the user if `objectLookup` is true.",
			"suspendDuration": "How long the link is valid, in minutes. 0 uses the realm setting `trees.suspendedAuthenticationTimeout`, or at least 60 in a built-in journey. " +
				"In other journeys, the link expires at the latest when the login times out, or after that setting if it exceeds the timeout. Negative values are rejected.",
		},
	}
}

// Process emails a magic link and suspends the login. When the link is opened, it records the user
// or the email address as verified and continues. An unknown recipient gets no email but sees the
// same message, which prevents account enumeration.
func (n emailSuspend) Process(c *node.Context) (node.Action, error) {
	if shared := toStrings(c.State.Get(keySharedRecipients)); len(shared) > 0 && (c.Resumed || len(c.Answers) > 0) {
		return resumeSharedAddress(c, shared)
	}
	c.State.Remove(keySharedRecipients)
	recipient := c.State.GetString(keyLinkRecipient)
	c.State.Remove(keyLinkRecipient)
	if c.Resumed {
		if recipient == "" && n.useStoredAddress {
			recipient = n.findUnrecordedRecipient(c)
		}
		if recipient != "" {
			c.Verified(recipient, account.EmailLink)
		}
		if !n.useStoredAddress {
			c.VerifiedEmail, _ = n.collectedRecipient(c)
		}
		return node.Goto(node.Next), nil
	}
	suspend := node.Suspend{Message: c.Localize(n.message, defaultSuspendMessage), Duration: n.duration}
	address, values := n.collectedRecipient(c)
	if n.useStoredAddress {
		user, err := findUser(c, n.identityAttribute)
		if err != nil {
			return suspend, n.sendToSharedAddress(c) // an unknown user gets the same page, which prevents account enumeration
		}
		address, values = emailRecipient(user, n.addressAttribute)
		c.State.PutTransient(keyLinkRecipient, user.Name)
	} else if n.isIdentifiedUsersAddress(c, address) {
		c.State.PutTransient(keyLinkRecipient, c.Ending.User)
	}
	if address == "" {
		return suspend, nil
	}
	link, err := c.ResumeURI()
	if err != nil {
		return nil, err
	}
	values[mail.LinkVariable] = mail.Secret(link)
	sent := node.Do(c, node.SendMail{To: address, Template: n.template, Locales: c.Request.Locales, Values: values, LinkLifetime: c.LinkLifetime(n.duration)})
	return suspend, mailError(sent)
}

// isIdentifiedUsersAddress reports whether a collected address is the one in the account of the user whom
// an earlier node has identified, so that the link authenticates that user.
func (n emailSuspend) isIdentifiedUsersAddress(c *node.Context, address string) bool {
	return c.Ending.User != "" && identity.SameMailbox(address, firstAttributeValue(node.Do(c, node.Lookup{User: c.Ending.User}).Identity, n.addressAttribute))
}

// findUnrecordedRecipient looks up the user to whom a magic link was emailed, and returns the
// username. It is needed for logins that release 0.3.0 suspended, because that release did not
// record the recipient. It returns "" if the user is not found or is not the login's user.
func (n emailSuspend) findUnrecordedRecipient(c *node.Context) string {
	user, err := findUser(c, n.identityAttribute)
	if err != nil || !identity.SameName(user.Name, c.User()) {
		return ""
	}
	return user.Name
}

// collectedRecipient returns the email address and the email template values from the attributes
// collected during the login, omitting secrets. The recipient need not have an account yet.
func (n emailSuspend) collectedRecipient(c *node.Context) (address string, templateValues map[string]any) {
	address, _ = c.State.Attribute(n.addressAttribute).(string)
	attributes, _ := c.State.Get(node.KeyAttributes).(map[string]any)
	templateValues = map[string]any{}
	for name, value := range attributes {
		if !isSecretAttribute(name) {
			templateValues[name] = value
		}
	}
	return address, templateValues
}

// emailRecipient returns the email address stored in the given attribute of user, and the profile
// values that an email template may use. Secret attributes are omitted.
func emailRecipient(user identity.Identity, attribute string) (address string, templateValues map[string]any) {
	templateValues = map[string]any{"userName": user.Name, node.KeyObjectID: user.Name}
	for name, attributeValues := range user.Attributes {
		switch {
		case isSecretAttribute(name):
		case len(attributeValues) == 1:
			templateValues[name] = attributeValues[0]
		default:
			templateValues[name] = toAnySlice(attributeValues)
		}
	}
	if addresses := userAttributeValues(user, attribute); len(addresses) > 0 {
		address = addresses[0]
	}
	return address, templateValues
}

// mailError returns an error if result reports that the email could not be sent, and nil otherwise.
func mailError(result node.MailSent) error {
	if result.ErrorMessage == "" {
		return nil
	}
	return errors.New("cannot send email: " + result.ErrorMessage)
}

// emailTemplate is the node that sends a templated email to the user and continues without waiting.
// The template may include the login's one-time password.
type emailTemplate struct{ template, addressAttribute, identityAttribute string }

// Outcomes of EmailTemplateNode.
const (
	emailSent    tree.Outcome = "EMAIL_SENT"
	emailNotSent tree.Outcome = "EMAIL_NOT_SENT"
)

// emailTemplateType returns the Email Template node type, which sends a templated email to the user
// and continues without waiting.
func emailTemplateType() node.Type {
	return node.Type{
		Name:  "EmailTemplateNode",
		Title: "Email Template Node",
		Help:  describeEmailTemplate(),
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(node.KeyOTP, node.KeyOTPDelivery, node.KeyOTPAddress)
			c.Outcomes(emailSent, emailNotSent)
			n := emailTemplate{
				template:          c.String("emailTemplateName", "Email Template Name", node.Default("welcome"), node.Required),
				addressAttribute:  c.SendsTo(account.ByEmail, c.String("emailAttribute", "Email Attribute", node.Default("mail"), node.Required)),
				identityAttribute: readIdentityAttribute(c, "userName"),
			}
			c.On(emailSent, fact.IdentifiedOrFoundBy(n.identityAttribute), fact.SendsCode)
			return n, nil
		},
	}
}

func describeEmailTemplate() node.Help {
	return node.Help{
		Category: node.CategoryAccounts,
		Purpose:  "Sends an email to the address stored in the user's profile, and continues without waiting. " + templateSyntaxHelp,
		Attributes: map[string]string{
			"emailTemplateName": "The name of the email template. " +
				"In the template, `{{object.oneTimePassword}}` is the code from an earlier HOTP Generator.",
			"emailAttribute":    "The profile attribute that contains the recipient's email address.",
			"identityAttribute": identifiedAttributeHelp,
		},
		Outcomes: map[string]string{
			"EMAIL_SENT":     "The email was accepted for delivery.",
			"EMAIL_NOT_SENT": "The user was not found or has no valid email address.",
		},
	}
}

// Process sends the configured email template to the address in the user's profile, and takes the
// outcome EMAIL_SENT. It takes EMAIL_NOT_SENT if the user is unknown or has no valid email address.
func (n emailTemplate) Process(c *node.Context) (node.Action, error) {
	lookup, ok := buildIdentifiedUserLookup(c, n.identityAttribute)
	user, err := runUserLookup(c, lookup, ok)
	if err != nil {
		return node.Goto(emailNotSent), nil //nolint:nilerr // an unknown user is treated like a user without an email address
	}
	address, values := emailRecipient(user, n.addressAttribute)
	if address == "" {
		return node.Goto(emailNotSent), nil
	}
	if c.State.GetString(node.KeyOTP) != "" {
		code, err := n.prepareCode(c, otpRecipient{to: address, user: user.Name, stored: true}, lookup.IsUsername)
		if err != nil {
			return nil, err
		}
		values[node.KeyOTP] = mail.Secret(code)
	}
	sent := node.Do(c, node.SendMail{To: address, Template: n.template, Locales: c.Request.Locales, Values: values})
	if err := mailError(sent); err != nil || !sent.OK {
		return node.Goto(emailNotSent), err
	}
	return node.Goto(emailSent), nil
}

// prepareCode returns the one-time password for the template, or "" to withhold it. The template need not use
// it, so a code that another node has sent to a collected address stays valid. If the login has a user, the
// code is only for that user's account, or for the one that was found by the entered username.
func (emailTemplate) prepareCode(c *node.Context, r otpRecipient, foundByUsername bool) (string, error) {
	switch collected := c.State.GetString(node.KeyOTPAddress); {
	case otpReached(c, r.user), otpReached(c, pseudoUsernameForAddress(r.to)):
		return c.State.GetString(node.KeyOTP), nil
	case collected != "" && otpReached(c, pseudoUsernameForAddress(collected)):
	case c.User() == "", identity.SameName(r.user, c.User()), foundByUsername:
		return prepareOTPDelivery(c, r, account.EmailCode)
	}
	return "", nil
}
