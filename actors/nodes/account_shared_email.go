package nodes

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"sojourn/actors/account"
	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/internal/mail"
	"sojourn/internal/users/identity"
)

// If several accounts share an email address, the Email Suspend node sends one email for each account.
// All of these emails go to the same mailbox and resume the same login, so the mailbox's owner may
// continue as any of the accounts.

// keySharedRecipients is the state key for the accounts that were sent a link. Each value comes from
// sharedRecipient.
const keySharedRecipients = "emailLinkAccounts"

// parameterAccount is the link's query parameter that selects one of the accounts.
const parameterAccount = "account"

// sharedRecipient returns the user's name, followed by the account data that must still be the same
// when the emailed link is opened.
func sharedRecipient(user identity.Identity) string {
	return fmt.Sprintf("%s\n%s %d", user.Name, user.StableID(), user.Revocation().Logins.UnixMicro())
}

// sendToSharedAddress emails a link for each enabled account whose emails go to the address that the
// user entered. It sends nothing unless several accounts have that address.
func (n emailSuspend) sendToSharedAddress(c *node.Context) error {
	collected, _ := c.State.Attribute(identity.AttributeEmail).(string)
	entered := cmp.Or(collected, c.State.GetString(node.KeyUsername))
	if c.Ending.User != "" || !identity.MayBeEmail(entered) {
		return nil
	}
	shared, ok := errors.AsType[*identity.SharedEmailError](node.Do(c, node.Lookup{Attribute: identity.AttributeEmail, Value: entered}).Rejection)
	if !ok {
		return nil
	}
	link, err := c.ResumeURI()
	if err != nil {
		return err
	}
	var recipients []any
	for _, user := range shared.Accounts {
		address, values := emailRecipient(user, n.addressAttribute)
		if user.Disabled(c.Settings.Lockout) || !isSameMailbox(address, strings.TrimSpace(entered)) {
			continue
		}
		values[mail.LinkVariable] = mail.Secret(link + "&" + parameterAccount + "=" + url.QueryEscape(user.Name))
		sent := node.Do(c, node.SendMail{To: address, Template: n.template, Locales: c.Request.Locales, Values: values, LinkLifetime: c.LinkLifetime(n.duration)})
		if err := mailError(sent); err != nil {
			return err
		}
		recipients = append(recipients, sharedRecipient(user))
	}
	c.State.PutTransient(keySharedRecipients, recipients)
	return nil
}

// isSameMailbox reports whether two email addresses differ at most in the case of ASCII letters. A mail
// server may treat other letters that look alike as different mailboxes.
func isSameMailbox(a, b string) bool {
	lower := func(r rune) rune {
		if 'A' <= r && r <= 'Z' {
			return r + 'a' - 'A'
		}
		return r
	}
	return strings.Map(lower, a) == strings.Map(lower, b)
}

// resumeSharedAddress continues the login as the account that the opened link names. If the client did
// not forward the link's account parameter, it asks the user to choose among the recipients.
func resumeSharedAddress(c *node.Context, recipients []string) (node.Action, error) {
	names := make([]string, len(recipients))
	for i, recipient := range recipients {
		names[i], _, _ = strings.Cut(recipient, "\n")
	}
	chosen := slices.IndexFunc(names, func(name string) bool { return slices.Contains(c.Request.Parameters[parameterAccount], name) })
	if len(c.Answers) > 0 {
		var err error
		if chosen, err = c.Answer(0).Index(0, len(names)); err != nil {
			return nil, err
		}
	} else if chosen < 0 {
		return node.Ask{Callbacks: []callback.Callback{callback.NewChoice("User Name", names, 0)}}, nil
	}
	c.State.Remove(keySharedRecipients)
	found := node.Do(c, node.Lookup{User: names[chosen]})
	if !found.OK || sharedRecipient(found.Identity) != recipients[chosen] {
		return nil, node.Refusal{Reason: node.Revoked, Text: "the link was revoked: the account has changed since the email was sent"}
	}
	setIdentifiedUser(c, found.Identity, found.UniversalID)
	c.State.PutShared(node.KeyUsername, found.Identity.Name)
	c.State.PutSharedAttribute(attributeUserName, found.Identity.Name)
	c.Verified(found.Identity.Name, account.EmailLink)
	return node.Goto(node.Next), nil
}
