package nodes

import (
	"errors"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/mail"
	"sojourn/internal/users/identity"
)

// resumeURI is what templates call the link that resumes a journey.
const resumeURI = "resumeURI"

// keyLinkRecipient names the user to whose stored address the link was sent.
const keyLinkRecipient = "emailLinkRecipient"

// defaultSuspendMessage is what a client is shown when the node does not say.
const defaultSuspendMessage = "An email has been sent to the address you entered. Click the link in that email to proceed."

// emailSuspend mails a link and stops the journey until it is opened. What it
// shows does not tell whether there was anybody to write to.
type emailSuspend struct {
	template, addressAttribute, identityAttribute string
	fromStore                                     bool
	message                                       map[string]string
	duration                                      time.Duration
}

func emailSuspendType() node.Type {
	return node.Type{
		Name:     "EmailSuspendNode",
		Title:    "Email Suspend Node",
		Help:     describeEmailSuspend(),
		Suspends: true,
		New: func(c *node.Config) (node.Node, error) {
			n := emailSuspend{
				template:          c.String("emailTemplateName", "Email Template Name", node.Default("registration"), node.Required),
				addressAttribute:  c.String("emailAttribute", "Email Attribute", node.Default("mail"), node.Required),
				message:           c.StringMap("emailSuspendMessage", "Email Suspend Message", node.Default(map[string]string{"en": defaultSuspendMessage})),
				fromStore:         c.Bool("objectLookup", "Object Lookup"),
				identityAttribute: identityAttribute(c, "userName"),
				duration:          c.Minutes("suspendDuration", "Suspend Duration (minutes)"),
			}
			c.Inputs(keyLinkRecipient)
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
			"Use the Email Suspend Node to verify an email address or to reset a password. " +
			"The user sees the same message whether or not the account and its email address exist. " + templateSyntaxHelp,
		Attributes: map[string]string{
			"emailTemplateName":   "The name of the email template. In the template, `{{object.resumeURI}}` is the link.",
			"emailAttribute":      "The attribute that contains the recipient's email address.",
			"emailSuspendMessage": "The message shown while the login is suspended, by locale.",
			"objectLookup": "Sends the email to the address stored in the user's profile. " +
				"If false, the email goes to the address that the journey has collected, as in a registration.",
			"identityAttribute": "The attribute used to find the user if `objectLookup` is true.",
			"suspendDuration": "How long the link is valid, in minutes. 0 uses the realm setting `trees.suspendedAuthenticationTimeout`. " +
				"Negative values are rejected.",
		},
	}
}

func (n emailSuspend) Process(c *node.Context) (node.Action, error) {
	recipient := c.State.GetString(keyLinkRecipient)
	c.State.Remove(keyLinkRecipient)
	if c.Resumed {
		if recipient == "" && n.fromStore {
			recipient = n.findUnrecordedRecipient(c)
		}
		if recipient != "" {
			c.Verified(recipient, account.EmailLink)
		}
		if !n.fromStore {
			c.VerifiedEmail, _ = n.collected(c)
		}
		return node.Goto(node.Next), nil
	}
	wait := node.Suspend{Message: c.Localize(n.message, defaultSuspendMessage), Duration: n.duration}
	address, values := n.collected(c)
	if n.fromStore {
		who, err := findUser(c, n.identityAttribute)
		if err != nil {
			return wait, nil //nolint:nilerr // nobody is told that there is none
		}
		address, values = addressee(who, n.addressAttribute)
		c.State.PutTransient(keyLinkRecipient, who.Name)
	}
	if address == "" {
		return wait, nil
	}
	link, err := c.ResumeURI()
	if err != nil {
		return nil, err
	}
	values[resumeURI] = mail.Secret(link)
	sent := node.Do(c, node.SendMail{To: address, Template: n.template, Locales: c.Request.Locales, Values: values})
	return wait, fault(sent)
}

// findUnrecordedRecipient returns the recipient of a link that release 0.3.0 sent, which did not record
// one. It returns no name if the search now finds another user than the journey's.
func (n emailSuspend) findUnrecordedRecipient(c *node.Context) string {
	who, err := findUser(c, n.identityAttribute)
	if err != nil || !identity.SameName(who.Name, c.User()) {
		return ""
	}
	return who.Name
}

// collected is what the journey knows of somebody who may not have an account
// yet.
func (n emailSuspend) collected(c *node.Context) (address string, values map[string]any) {
	address, _ = c.State.Attribute(n.addressAttribute).(string)
	known, _ := c.State.Get(node.KeyAttributes).(map[string]any)
	values = map[string]any{}
	for name, value := range known {
		if !isSecret(name) {
			values[name] = value
		}
	}
	return address, values
}

// addressee is where to write to a user, and what a template may say of it.
func addressee(who identity.Identity, attribute string) (address string, values map[string]any) {
	values = map[string]any{"userName": who.Name, node.KeyObjectID: who.Name}
	for name, all := range who.Attributes {
		switch {
		case isSecret(name):
		case len(all) == 1:
			values[name] = all[0]
		default:
			values[name] = listOf(all)
		}
	}
	if found := valuesOf(who, attribute); len(found) > 0 {
		address = found[0]
	}
	return address, values
}

// fault is the error of a mail that could not be sent at all.
func fault(m node.MailSent) error {
	if m.Fault == "" {
		return nil
	}
	return errors.New("cannot send email: " + m.Fault)
}

// emailTemplate mails a text and goes on. The text may have the journey's one-time password.
type emailTemplate struct{ template, addressAttribute, identityAttribute string }

// Outcomes of EmailTemplateNode.
const (
	emailSent    tree.Outcome = "EMAIL_SENT"
	emailNotSent tree.Outcome = "EMAIL_NOT_SENT"
)

func emailTemplateType() node.Type {
	return node.Type{
		Name:  "EmailTemplateNode",
		Title: "Email Template Node",
		Help:  describeEmailTemplate(),
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(node.KeyOTP)
			c.Outcomes(emailSent, emailNotSent)
			return emailTemplate{
				template:          c.String("emailTemplateName", "Email Template Name", node.Default("welcome"), node.Required),
				addressAttribute:  c.String("emailAttribute", "Email Attribute", node.Default("mail"), node.Required),
				identityAttribute: identityAttribute(c, "userName"),
			}, nil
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

func (n emailTemplate) Process(c *node.Context) (node.Action, error) {
	who, err := findIdentified(c, n.identityAttribute)
	if err != nil {
		return node.Goto(emailNotSent), nil //nolint:nilerr // as to nobody
	}
	address, values := addressee(who, n.addressAttribute)
	if address == "" {
		return node.Goto(emailNotSent), nil
	}
	if code := c.State.GetString(node.KeyOTP); code != "" {
		values[node.KeyOTP] = mail.Secret(code)
	}
	sent := node.Do(c, node.SendMail{To: address, Template: n.template, Locales: c.Request.Locales, Values: values})
	if err := fault(sent); err != nil || !sent.OK {
		return node.Goto(emailNotSent), err
	}
	return node.Goto(emailSent), nil
}
