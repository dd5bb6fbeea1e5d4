package nodes

import (
	"cmp"
	"strings"
	"unicode/utf8"

	"sojourn/actors/account"
	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/actors/tree"
	"sojourn/internal/users/identity"
)

// Outcomes of the Identity Store Decision and LDAP Decision nodes.
const (
	storeTrue      tree.Outcome = "TRUE"
	storeFalse     tree.Outcome = "FALSE"
	storeLocked    tree.Outcome = "LOCKED"
	storeCancelled tree.Outcome = "CANCELLED"
	storeExpired   tree.Outcome = "EXPIRED"
)

// identityStoreDecision is the node that verifies the username and password, with separate outcomes
// for locked accounts and expired passwords. If the password must be changed, the node prompts for
// a new one.
type identityStoreDecision struct {
	passwordVerifier

	minLength                 int
	useUniversalID, mixedCase bool
}

// passwordVerifier checks passwords for an identityStoreDecision, against either the realm's user
// store or an LDAP directory.
type passwordVerifier interface {
	// verifyPassword checks the user's password. If newPassword is not empty, it also changes the
	// password to newPassword.
	verifyPassword(c *node.Context, username, password, newPassword string) (passwordResult, error)
}

// passwordResult is the result of a password check or change. The name and universalID fields are
// reliable only if verdict is identity.Match. newPasswordRejected means that the old password was
// correct but the new one was not accepted.
type passwordResult struct {
	verdict             identity.Verdict
	newPasswordRejected bool
	name, universalID   string
	violation           identity.PasswordPolicyError // why the new password was rejected, if that is known
	readOnly            bool                         // the store cannot change the user's password
}

// realmPasswordVerifier verifies passwords against the realm's user store.
type realmPasswordVerifier struct{}

// verifyPassword checks the password against the realm's user store, applying account lockout. If
// newPassword is not empty, it also changes the password.
func (realmPasswordVerifier) verifyPassword(c *node.Context, username, password, newPassword string) (passwordResult, error) {
	if newPassword == "" {
		result := node.Do(c, node.Authenticate{User: username, Password: identity.Secret(password), Lockout: c.Settings.Lockout, AllowEmail: true})
		if result.Verdict == identity.Match || result.Verdict == identity.Expired {
			useAccountName(c, result.Identity.Name)
		}
		return passwordResult{verdict: result.Verdict, name: result.Identity.Name, universalID: result.UniversalID, readOnly: result.Identity.Directory.PasswordReadOnly}, nil
	}
	result := node.Do(c, node.ChangePassword{
		User: username, Old: identity.Secret(password), New: identity.Secret(newPassword), Lockout: c.Settings.Lockout,
	})
	return passwordResult{result.Verdict, result.NewPasswordRejected, result.Identity.Name, result.UniversalID, result.Violation, false}, nil
}

// identityStoreDecisionType returns the Identity Store Decision node type, which verifies the
// collected username and password, with separate outcomes for locked accounts and expired
// passwords.
func identityStoreDecisionType() node.Type {
	return node.Type{
		Name:  "IdentityStoreDecisionNode",
		Title: "Identity Store Decision",
		Help:  describeIdentityStoreDecision(),
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(node.KeyUsername, node.KeyPassword)
			c.Outcomes(storeTrue, storeFalse, storeLocked, storeCancelled, storeExpired)
			c.On(storeTrue, fact.EnteredUser, fact.Proves(fact.Password), fact.Identifies)
			return identityStoreDecision{
				passwordVerifier: realmPasswordVerifier{},
				minLength:        c.Int("minimumPasswordLength", "Minimum Password Length", node.Default(8)),
				useUniversalID:   c.Bool("useUniversalIdForUsername", "Username as Universal Identifier"),
				mixedCase:        c.Bool("mixedCaseForPasswordChangeMessages", "Use mixed case for password change messages"),
			}, nil
		},
	}
}

func describeIdentityStoreDecision() node.Help {
	return node.Help{
		Category: node.CategoryAccounts,
		Purpose: "Verifies the collected username and password against the realm's user store, with separate outcomes for locked accounts and expired passwords. " +
			emailLoginHelp + "If the password must be changed, the node prompts for a new one.",
		Attributes: map[string]string{
			"minimumPasswordLength":              minimumChangedPasswordHelp,
			"useUniversalIdForUsername":          "After a successful check, replaces `username` in shared state with the user's universal ID.",
			"mixedCaseForPasswordChangeMessages": mixedCaseHelp,
		},
		Outcomes: describePasswordOutcomes(),
	}
}

// Process verifies the collected username and password, and takes the outcome TRUE, FALSE or
// LOCKED. If the password has expired, it prompts for a new one, which can also end in CANCELLED or
// EXPIRED. It takes EXPIRED at once if the store cannot change the password.
func (n identityStoreDecision) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) > 0 {
		return n.changePassword(c)
	}
	if !c.State.Has(node.KeyPassword) {
		return nil, node.ErrMissingInput
	}
	user, password := c.State.GetString(node.KeyUsername), c.State.GetString(node.KeyPassword)
	if strings.TrimSpace(user) == "" || strings.TrimSpace(password) == "" {
		return node.Goto(storeFalse), nil
	}
	result, err := n.verifyPassword(c, user, password, "")
	if err != nil {
		return nil, err
	}
	switch result.verdict {
	case identity.Match:
		return n.acceptUser(c, result), nil
	case identity.Locked, identity.MatchButLocked:
		return node.Goto(storeLocked), nil
	case identity.Expired:
		if result.readOnly {
			return node.Goto(storeExpired), nil
		}
		name := cmp.Or(result.name, user)
		c.Verified(name, account.Password)
		node.Do(c, node.Lookup{User: name, BeforeChange: true})
		return n.promptPasswordChange(callback.Information, "Password must be reset."), nil
	case identity.Mismatch, identity.Passwordless, identity.Unknown:
	}
	return node.Goto(storeFalse), nil
}

// acceptUser records that the user in result has authenticated with a password, and returns the
// outcome TRUE.
func (n identityStoreDecision) acceptUser(c *node.Context, result passwordResult) node.Action {
	setIdentifiedUser(c, identity.Identity{Name: result.name}, result.universalID)
	c.Verified(result.name, account.Password)
	if n.useUniversalID {
		c.State.PutShared(node.KeyUsername, result.universalID)
	}
	return node.Goto(storeTrue)
}

// promptPasswordChange returns the form for a forced password change, with message displayed above
// it. As in PingAM, the form's confirmation callback always has message type 2 (error), regardless
// of kind.
func (n identityStoreDecision) promptPasswordChange(kind callback.MessageKind, message string) node.Action {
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

// changePassword handles the submitted form of a forced password change. It prompts again if the
// old password is wrong or the new one is not acceptable.
func (n identityStoreDecision) changePassword(c *node.Context) (node.Action, error) {
	pressed, err := c.Answer(4).Index(0, 2)
	if err != nil {
		return nil, err
	}
	if pressed == 1 {
		return node.Goto(storeCancelled), nil
	}
	var oldPassword, newPassword, confirmed string
	for i, field := range []*string{&oldPassword, &newPassword, &confirmed} {
		if *field, err = c.Answer(i + 1).Text(0); err != nil {
			return nil, err
		}
	}
	user := c.State.GetString(node.KeyUsername)
	switch {
	case newPassword == "" || utf8.RuneCountInString(newPassword) < n.minLength:
		return n.promptPasswordChange(callback.ErrorText, "New password is too short."), nil
	case newPassword != confirmed:
		return n.promptPasswordChange(callback.ErrorText, "The password and the confirm password do not match."), nil
	case newPassword == oldPassword:
		return n.promptPasswordChange(callback.ErrorText, "The password must be different. Try again."), nil
	case strings.EqualFold(newPassword, user):
		return n.promptPasswordChange(callback.ErrorText, "Username and password must be different. Try again."), nil
	}
	result, err := n.verifyPassword(c, user, oldPassword, newPassword)
	switch {
	case err != nil:
		return nil, err
	case result.newPasswordRejected:
		return n.promptPasswordChange(callback.ErrorText, result.violation.Prompt()), nil
	case result.verdict == identity.Match:
		c.State.PutTransient(node.KeyPassword, newPassword)
		return n.acceptUser(c, result), nil
	case result.verdict == identity.Locked, result.verdict == identity.MatchButLocked:
		return node.Goto(storeLocked), nil
	case result.verdict == identity.Expired:
		return node.Goto(storeExpired), nil
	}
	return n.promptPasswordChange(callback.ErrorText, "The password you entered is invalid."), nil
}
