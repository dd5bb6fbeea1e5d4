package nodes

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/internal/users/identity"
)

type passwordCollector struct{}

// passwordCollectorType returns the Password Collector node type, which prompts for a password that
// a later node verifies.
func passwordCollectorType() node.Type {
	return node.Type{
		Name:  "PasswordCollectorNode",
		Title: "Password Collector",
		Help:  describePasswordCollector(),
		Inert: true,
		Pure:  true,
		New:   func(*node.Config) (node.Node, error) { return passwordCollector{}, nil },
	}
}

func describePasswordCollector() node.Help {
	return node.Help{
		Category: node.CategoryInput,
		Purpose: "Prompts for a password and stores it in transient state as `password`. " +
			"A later node, such as Data Store Decision, verifies the password.",
	}
}

// Process prompts until the user enters a password, saves it in transient state for a later node to
// verify, and continues.
func (passwordCollector) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) > 0 {
		password, err := c.Answers[0].Text(0)
		if err != nil {
			return nil, err
		}
		if password != "" {
			c.State.PutTransient(node.KeyPassword, password)
			return node.Goto(node.Next), nil
		}
	}
	return node.Ask{Callbacks: []callback.Callback{callback.NewPassword("Password")}}, nil
}

type createPassword struct{ minLength int }

// createPasswordType returns the Create Password node type, which prompts for a new password twice
// and checks it against the realm's password policy.
func createPasswordType() node.Type {
	return node.Type{
		Name:  "CreatePasswordNode",
		Title: "Create Password",
		Help:  describeCreatePassword(),
		Inert: true,
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			return createPassword{c.Int("minPasswordLength", "Minimum Password Length", node.Default(8))}, nil
		},
	}
}

func describeCreatePassword() node.Help {
	return node.Help{
		Category: node.CategoryInput,
		Purpose: "Prompts for a new password twice, and checks it against the realm's password policy. " +
			"A later node, such as Create Object or Patch Object, stores it.",
		Attributes: map[string]string{
			"minPasswordLength": "The minimum password length, in characters. The realm setting `passwords.minimumLength` applies if it is higher.",
		},
	}
}

// Process prompts for a new password twice, until both entries match and meet the password policy.
// It saves the password in transient state, for a later node to store in the account.
func (n createPassword) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) == 0 {
		return n.buildPrompt(""), nil
	}
	password, err := c.Answer(0).Text(0)
	if err != nil {
		return nil, err
	}
	confirmed, err := c.Answer(1).Text(0)
	if err != nil {
		return nil, err
	}
	rules := c.Settings.Passwords
	minLength := max(n.minLength, rules.MinLength)
	switch {
	case strings.TrimSpace(password) == "", utf8.RuneCountInString(password) < minLength:
		return n.buildPrompt(fmt.Sprintf("The password needs at least %d characters.", minLength)), nil
	case rules.RejectCommon && identity.IsCommonPassword(identity.Secret(password), c.State.GetString(node.KeyUsername)):
		return n.buildPrompt("This password is one of those that are guessed first. Choose another one."), nil
	case password != confirmed:
		return n.buildPrompt("The passwords do not match."), nil
	}
	c.State.PutTransientAttribute(node.KeyPassword, password) // Create Object and Patch Object read the password from this attribute
	c.State.PutTransient(node.KeyPassword, password)
	return node.Goto(node.Next), nil
}

// buildPrompt returns the form that asks for a new password twice. It includes errorMessage if that
// is not empty.
func (n createPassword) buildPrompt(errorMessage string) node.Ask {
	callbacks := []callback.Callback{
		callback.NewPassword("Create a password"),
		callback.NewPassword("Confirm password"),
	}
	if errorMessage != "" {
		callbacks = append(callbacks, callback.NewTextOutput(callback.ErrorText, errorMessage))
	}
	return node.Ask{Callbacks: callbacks}
}

// validatedPassword is the Platform Password node, which prompts for a password and collects it as
// a profile attribute. If validate is set, it accepts only a password that meets the password
// policy.
type validatedPassword struct {
	attribute string
	validate  bool
}

// validatedPasswordType returns the Platform Password node type, which prompts for a password and
// can check it against the realm's password policy.
func validatedPasswordType() node.Type {
	return node.Type{
		Name:  "ValidatedPasswordNode",
		Title: "Platform Password",
		Help:  describeValidatedPassword(),
		Inert: true,
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			return validatedPassword{
				validate:  c.Bool("validateInput", "Validate Password"),
				attribute: c.String("passwordAttribute", "Password Attribute", node.Default(node.KeyPassword)),
			}, nil
		},
	}
}

// describeValidatedPassword returns the reference documentation of the Platform Password node type.
func describeValidatedPassword() node.Help {
	return node.Help{
		Category: node.CategoryInput,
		Purpose:  "Prompts for a password, either for a login or as a new password that a Create Object or Patch Object node stores.",
		Attributes: map[string]string{
			"validateInput": "Prompts again until the password meets the realm's password policy and has at least 8 characters. " +
				"Enable it for new passwords only.",
			"passwordAttribute": "The object attribute under which the password is collected.",
		},
	}
}

// Process prompts for a password, saves it in transient state and continues. If validation is
// enabled, it prompts again when the password violates a policy or the client requests only
// validation.
func (n validatedPassword) Process(c *node.Context) (node.Action, error) {
	policies := passwordPolicies(n.attribute, c.State.GetString(node.KeyUsername), c.Settings.Passwords)
	if len(c.Answers) == 0 {
		return n.buildPrompt(policies, nil), nil
	}
	password, err := c.Answer(0).Text(0)
	if err != nil {
		return nil, err
	}
	if n.validate {
		validateOnly, err := c.Answer(0).Bool(1)
		if err != nil {
			return nil, err
		}
		if violations := policies.Violations(password); len(violations) > 0 || validateOnly {
			return n.buildPrompt(policies, violations), nil
		}
	}
	c.State.PutTransientAttribute(n.attribute, password)
	c.State.PutTransient(node.KeyPassword, password)
	return node.Goto(node.Next), nil
}

// CollectsNewPassword implements node.PasswordCollector.
func (n validatedPassword) CollectsNewPassword() bool { return n.validate }

// buildPrompt returns the password prompt. If validation is enabled, the prompt includes the
// password policies and the violations of the previous attempt.
func (n validatedPassword) buildPrompt(policies policySet, violations []string) node.Ask {
	if n.validate {
		return node.Ask{Callbacks: []callback.Callback{
			callback.NewCreatePassword("Password", policies.Description, violations),
		}}
	}
	return node.Ask{Callbacks: []callback.Callback{callback.NewPassword("Password")}}
}
