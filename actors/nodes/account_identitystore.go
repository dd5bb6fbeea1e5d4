package nodes

import (
	"cmp"
	"strings"
	"unicode/utf8"

	"sojourn/actors/account"
	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/users/identity"
)

// Outcomes of an Identity Store Decision.
const (
	storeTrue      tree.Outcome = "TRUE"
	storeFalse     tree.Outcome = "FALSE"
	storeLocked    tree.Outcome = "LOCKED"
	storeCancelled tree.Outcome = "CANCELLED"
	storeExpired   tree.Outcome = "EXPIRED"
)

// identityStoreDecision checks username and password, tells locked and expired
// accounts apart, and lets a user whose password must be renewed do so.
type identityStoreDecision struct {
	passwords

	minLength                int
	universalName, mixedCase bool
}

// passwords are where an Identity Store Decision, or one like it, has them checked.
type passwords interface {
	// check has a password checked, and replaced where there is a next one.
	check(c *node.Context, user, password, next string) (checked, error)
}

// checked is what came of it. The rest comes with a Match alone; refused is a right password whose
// successor is not accepted.
type checked struct {
	verdict           identity.Verdict
	refused           bool
	name, universalID string
}

// ofRealm are the passwords of the realm's users.
type ofRealm struct{}

func (ofRealm) check(c *node.Context, user, password, next string) (checked, error) {
	if next == "" {
		said := node.Do(c, node.Authenticate{User: user, Password: identity.Secret(password), Lockout: c.Settings.Lockout})
		return checked{verdict: said.Verdict, name: said.Identity.Name, universalID: said.UniversalID}, nil
	}
	said := node.Do(c, node.ChangePassword{
		User: user, Old: identity.Secret(password), New: identity.Secret(next), Lockout: c.Settings.Lockout,
	})
	return checked{said.Verdict, said.Refused, said.Identity.Name, said.UniversalID}, nil
}

func identityStoreDecisionType() node.Type {
	return node.Type{
		Name:  "IdentityStoreDecisionNode",
		Title: "Identity Store Decision",
		Help:  describeIdentityStoreDecision(),
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(node.KeyUsername, node.KeyPassword)
			c.Outcomes(storeTrue, storeFalse, storeLocked, storeCancelled, storeExpired)
			return identityStoreDecision{
				passwords:     ofRealm{},
				minLength:     c.Int("minimumPasswordLength", "Minimum Password Length", node.Default(8)),
				universalName: c.Bool("useUniversalIdForUsername", "Username as Universal Identifier"),
				mixedCase:     c.Bool("mixedCaseForPasswordChangeMessages", "Use mixed case for password change messages"),
			}, nil
		},
	}
}

func describeIdentityStoreDecision() node.Help {
	return node.Help{
		Category: node.CategoryAccounts,
		Purpose: "Verifies the collected username and password against the realm's user store, with separate outcomes for locked accounts and expired passwords. " +
			"If the password must be changed, the node prompts for a new one.",
		Attributes: map[string]string{
			"minimumPasswordLength":              minimumChangedPasswordHelp,
			"useUniversalIdForUsername":          "After a successful check, replaces `username` in shared state with the user's universal ID.",
			"mixedCaseForPasswordChangeMessages": mixedCaseHelp,
		},
		Outcomes: describePasswordOutcomes(),
	}
}

func (n identityStoreDecision) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) > 0 {
		return n.change(c)
	}
	if !c.State.Has(node.KeyPassword) {
		return nil, node.ErrMissingInput
	}
	user, password := c.State.GetString(node.KeyUsername), c.State.GetString(node.KeyPassword)
	if strings.TrimSpace(user) == "" || strings.TrimSpace(password) == "" {
		return node.Goto(storeFalse), nil
	}
	said, err := n.check(c, user, password, "")
	if err != nil {
		return nil, err
	}
	switch said.verdict {
	case identity.Match:
		return n.identified(c, said), nil
	case identity.Locked, identity.MatchButLocked:
		return node.Goto(storeLocked), nil
	case identity.Expired:
		name := cmp.Or(said.name, user)
		c.Verified(name, account.Password)
		node.Do(c, node.Lookup{User: name, BeforeChange: true})
		return n.ask(callback.Information, "Password must be reset."), nil
	case identity.Mismatch, identity.Passwordless, identity.Unknown:
	}
	return node.Goto(storeFalse), nil
}

func (n identityStoreDecision) identified(c *node.Context, who checked) node.Action {
	identify(c, identity.Identity{Name: who.name}, who.universalID)
	c.Verified(who.name, account.Password)
	if n.universalName {
		c.State.PutShared(node.KeyUsername, who.universalID)
	}
	return node.Goto(storeTrue)
}

// ask shows the password change dialogue. Its confirmation is of AM's kind: 2,
// an error, whatever the text's kind is.
func (n identityStoreDecision) ask(kind callback.MessageKind, message string) node.Action {
	if !n.mixedCase {
		message = strings.ToUpper(message)
	}
	return node.Ask{Callbacks: []callback.Callback{
		callback.NewTextOutput(kind, message),
		callback.NewPassword("Old Password"),
		callback.NewPassword("New Password"),
		callback.NewPassword("Confirm Password"),
		callback.NewConfirmation(callback.ErrorText, []string{"SUBMIT", "CANCEL"}, 1, 0),
	}}
}

func (n identityStoreDecision) change(c *node.Context) (node.Action, error) {
	pressed, err := c.Answer(4).Index(0, 2)
	if err != nil {
		return nil, err
	}
	if pressed == 1 {
		return node.Goto(storeCancelled), nil
	}
	var old, renewed, confirmed string
	for i, into := range []*string{&old, &renewed, &confirmed} {
		if *into, err = c.Answer(i + 1).Text(0); err != nil {
			return nil, err
		}
	}
	user := c.State.GetString(node.KeyUsername)
	switch {
	case renewed == "" || utf8.RuneCountInString(renewed) < n.minLength:
		return n.ask(callback.ErrorText, "New password is too short."), nil
	case renewed != confirmed:
		return n.ask(callback.ErrorText, "The password and the confirm password do not match."), nil
	case renewed == old:
		return n.ask(callback.ErrorText, "The password must be different. Try again."), nil
	case strings.EqualFold(renewed, user):
		return n.ask(callback.ErrorText, "Username and password must be different. Try again."), nil
	}
	changed, err := n.check(c, user, old, renewed)
	switch {
	case err != nil:
		return nil, err
	case changed.refused:
		return n.ask(callback.ErrorText, "New password does not meet the password policy requirements."), nil
	case changed.verdict == identity.Match:
		c.State.PutTransient(node.KeyPassword, renewed)
		return n.identified(c, changed), nil
	case changed.verdict == identity.Locked, changed.verdict == identity.MatchButLocked:
		return node.Goto(storeLocked), nil
	case changed.verdict == identity.Expired:
		return node.Goto(storeExpired), nil
	}
	return n.ask(callback.ErrorText, "The password you entered is invalid."), nil
}
