package nodes

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/actors/tree"
	"sojourn/cts/session"
	"sojourn/internal/users/identity"
)

// This file has the nodes that package chain needs in addition to those of ordinary journeys.

// State keys of a chain.
const (
	keyChainUser    = "chainUser"    // the user of the first module that has passed
	keyKeptUsername = "keptUsername" // the credentials for later modules, which PingAM calls shared state
	keyKeptPassword = "keptPassword"
	keyRejectedBy   = "keptPasswordRejectedBy" // the password stores that have rejected those credentials
)

const outcomeOtherUser tree.Outcome = "otherUser"

const chainNodeHelp = " The journeys of authentication chains use this node."

// moduleCredentials is the node that shows the password screen of a module.
type moduleCredentials struct {
	stage string
	step  int
	keep  bool
}

func moduleCredentialsType() node.Type {
	return node.Type{
		Name:  "ModuleCredentialsNode",
		Title: "Module Credentials",
		Help: node.Help{
			Category: node.CategoryInput,
			Purpose:  "Prompts for a username and password as a PingAM authentication module does, and accepts empty answers." + chainNodeHelp,
			Attributes: map[string]string{
				"stage": "The step's `stage`, such as `DataStore1`.",
				"step":  "A number for the header, which distinguishes the page from an earlier one.",
				"keep":  "Keeps the answers for a later Kept Credentials node.",
			},
		},
		Pure: true,
		New: func(c *node.Config) (node.Node, error) {
			c.Always(fact.AnyUser, fact.Sets(node.KeyUsername), fact.Replaces(attributeUserName))
			return moduleCredentials{stage: c.String("stage", "Stage"), step: c.Int("step", "Step Number"), keep: c.Bool("keep", "Keep Credentials")}, nil
		},
	}
}

func (n moduleCredentials) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) == 0 {
		header := c.Localize(map[string]string{"en": "Sign in", "de": "Anmelden", "fr": "Connexion", "es": "Iniciar sesión", "ar": "تسجيل الدخول"}, "")
		if n.step > 0 {
			header += fmt.Sprintf(" (%d)", n.step)
		}
		return node.Ask{Callbacks: []callback.Callback{callback.NewName("User Name:", ""), callback.NewPassword("Password:")}, Header: header, Stage: n.stage}, nil
	}
	name, nameErr := c.Answer(0).Text(0)
	password, passwordErr := c.Answer(1).Text(0)
	if err := cmp.Or(nameErr, passwordErr); err != nil {
		return nil, err
	}
	enterCredentials(c, name, password)
	if n.keep {
		c.State.PutTransient(keyKeptUsername, name)
		c.State.PutTransient(keyKeptPassword, password)
		c.State.Remove(keyRejectedBy)
	}
	return node.Goto(node.Next), nil
}

func enterCredentials(c *node.Context, name, password string) {
	enterUsername(c, name)
	c.State.PutTransient(node.KeyPassword, password)
}

// keptCredentials is the node that enters the credentials of an earlier module again.
type keptCredentials struct{ store string }

func keptCredentialsType() node.Type {
	return node.Type{
		Name:  "KeptCredentialsNode",
		Title: "Kept Credentials",
		Help: node.Help{
			Category:   node.CategoryInput,
			Purpose:    "Enters the username and password that a Module Credentials node has kept, without a prompt." + chainNodeHelp,
			Attributes: map[string]string{"passwordStore": "A name for what will check the password."},
			Outcomes: map[string]string{
				"true":  "The credentials are ready for the check.",
				"false": "None were kept, or the same password store has rejected them. Checking them again would count twice toward lockout.",
			},
		},
		Pure:     true,
		Refusals: node.Refusals{node.False: {Reason: node.WrongPassword, Text: "an earlier module has rejected the same password"}},
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(keyKeptUsername, keyKeptPassword, keyRejectedBy)
			c.Outcomes(node.True, node.False)
			c.On(node.True, fact.AnyUser, fact.Sets(node.KeyUsername), fact.Replaces(attributeUserName))
			return keptCredentials{store: c.String("passwordStore", "Password Store")}, nil
		},
	}
}

func (n keptCredentials) Process(c *node.Context) (node.Action, error) {
	rejectedBy, _ := c.State.Get(keyRejectedBy).([]any)
	if !c.State.Has(keyKeptPassword) || slices.Contains(rejectedBy, any(n.store)) {
		return node.Goto(node.False), nil
	}
	enterCredentials(c, c.State.GetString(keyKeptUsername), c.State.GetString(keyKeptPassword))
	return node.Goto(node.True), nil
}

// moduleResult is the node that follows a module, and binds the chain to one user.
type moduleResult struct {
	module, store string
	passed        bool
	level         int
}

func moduleResultType() node.Type {
	return node.Type{
		Name:  "ModuleResultNode",
		Title: "Module Result",
		Help: node.Help{
			Category: node.CategoryFlow,
			Purpose: "Records that an authentication module has passed or failed, and hides that from the next prompt. " +
				"The first module that passes determines the user." + chainNodeHelp,
			Attributes: map[string]string{
				"module":              "The module's name. If it has passed, it is added to the session property `AuthType`.",
				"passed":              "Whether the module has passed.",
				"authenticationLevel": "The authentication level that the login has at least if the module has passed.",
				"passwordStore":       "A name for what has rejected the password. See Kept Credentials.",
			},
			Outcomes: map[string]string{
				"outcome":   "The result is recorded.",
				"otherUser": "The module has identified another user than an earlier one.",
			},
		},
		Pure:     true,
		Refusals: node.Refusals{outcomeOtherUser: {Text: "two modules have verified different users"}}, // no outcome has a reason for the client
		New: func(c *node.Config) (node.Node, error) {
			n := moduleResult{
				module: c.String("module", "Module"),
				passed: c.Bool("passed", "Passed"),
				level:  c.Int("authenticationLevel", "Authentication Level"),
				store:  c.String("passwordStore", "Password Store"),
			}
			c.Inputs(node.KeyUsername, node.KeyAuthLevel, keyChainUser)
			if n.store != "" {
				c.Inputs(node.KeyPassword, keyKeptUsername, keyKeptPassword, keyRejectedBy)
			}
			c.Outcomes(node.Next, outcomeOtherUser)
			c.Always()
			if n.passed {
				c.On(node.Next, fact.Identifies)
			}
			c.On(node.Next, fact.Maybe, fact.Sets(node.KeyUsername))
			return n, nil
		},
	}
}

func (n moduleResult) Process(c *node.Context) (node.Action, error) {
	if !n.passed && n.store != "" && usedKeptCredentials(c) {
		rejectedBy, _ := c.State.Get(keyRejectedBy).([]any)
		c.State.PutShared(keyRejectedBy, append(slices.Clip(rejectedBy), n.store))
	}
	c.State.Remove(node.KeyPassword)
	c.State.Remove(node.KeyPendingOATHDevice)
	user := cmp.Or(c.Ending.User, c.State.GetString(node.KeyUsername))
	first := c.State.GetString(keyChainUser)
	switch {
	case first != "" && !identity.SameName(first, user):
		return node.Goto(outcomeOtherUser), nil
	case n.passed && user == "":
		return nil, errNoUser
	case n.passed:
		n.recordPass(c, user)
	case first == "":
		return node.Goto(node.Next), nil
	}
	c.State.PutShared(node.KeyUsername, user) // a failed module may have left another name
	return node.Goto(node.Next), nil
}

func usedKeptCredentials(c *node.Context) bool {
	return c.State.GetString(node.KeyUsername) == c.State.GetString(keyKeptUsername) && c.State.GetString(node.KeyPassword) == c.State.GetString(keyKeptPassword)
}

func (n moduleResult) recordPass(c *node.Context, user string) {
	c.Ending.User = user
	c.State.PutShared(keyChainUser, user)
	c.State.PutShared(node.KeyAuthLevel, max(int(c.State.GetNumber(node.KeyAuthLevel)), n.level))
	modules := strings.FieldsFunc(c.Ending.Properties[session.PropertyModules], func(r rune) bool { return r == '|' })
	if !slices.Contains(modules, n.module) {
		c.Ending.SetProperty(session.PropertyModules, strings.Join(append(modules, n.module), "|"))
	}
}

// MinimumLevel implements node.LevelRaiser.
func (n moduleResult) MinimumLevel() int {
	if !n.passed {
		return 0
	}
	return n.level
}

// chainFailureType returns the node type that gives a failed chain the same reason, whichever of its modules has failed.
func chainFailureType() node.Type {
	return node.Type{
		Name:  "ChainFailureNode",
		Title: "Chain Failure",
		Help: node.Help{
			Category: node.CategoryFlow,
			Purpose:  "Makes the login page report a wrong username or password, whichever module has failed." + chainNodeHelp,
		},
		Inert:    true,
		Pure:     true,
		Refusals: node.Refusals{node.Next: {Reason: node.WrongPassword}},
		New: func(*node.Config) (node.Node, error) {
			return node.Func(func(c *node.Context) {
				c.Reason = "a required module has failed, no module has passed, or two modules have verified different users"
			}), nil
		},
	}
}

// sessionUserDecision is the node that lets a second factor run on its own, for a user who is signed in.
type sessionUserDecision struct{}

func sessionUserDecisionType() node.Type {
	return node.Type{
		Name:  "SessionUserDecisionNode",
		Title: "Session User Decision",
		Help: node.Help{
			Category: node.CategoryFlow,
			Purpose:  "Identifies the user of the request's session. The outcome is `false` if there is no session." + chainNodeHelp,
		},
		Refusals: node.Refusals{node.False: {Text: "no earlier module has passed, and the request has no session"}},
		New: func(c *node.Config) (node.Node, error) {
			c.Outcomes(node.True, node.False)
			c.On(node.True, fact.SessionUser, fact.Identifies, fact.Sets(node.KeyUsername))
			return sessionUserDecision{}, nil
		},
	}
}

func (sessionUserDecision) Process(c *node.Context) (node.Action, error) {
	user := c.Request.Session[node.PropertyUser]
	if user != "" {
		c.Ending.User = user
		c.State.PutShared(node.KeyUsername, user)
	}
	return node.BoolOutcome(user != ""), nil
}

// decoyCode is the node that prompts for a code and refuses it, without any effect on the account.
type decoyCode struct{ prompt node.Ask }

func decoyCodeType() node.Type {
	return node.Type{
		Name:  "DecoyCodeNode",
		Title: "Decoy Code",
		Help: node.Help{
			Category: node.CategoryMFA,
			Purpose:  "Prompts for a code and refuses every answer, so that a login does not reveal that an earlier password was wrong." + chainNodeHelp,
			Attributes: map[string]string{"prompt": "Which node to imitate: OTP Collector Decision, OATH Token Verifier or Recovery Code Collector Decision. " +
				"`AUTHENTICATOR_APP` adds the outcome `recoveryCodeOutcome`."},
			Outcomes: map[string]string{"false": "The user has entered a code."},
		},
		Inert:    true,
		Pure:     true,
		Refusals: node.Refusals{node.False: {Reason: node.WrongCode, Text: "no code was expected, because an earlier module has failed"}},
		New: func(c *node.Config) (node.Node, error) {
			c.Outcomes(node.False)
			switch c.String("prompt", "Prompt", node.Default("ONE_TIME_PASSWORD"), node.OneOf("ONE_TIME_PASSWORD", "AUTHENTICATOR_APP", "RECOVERY_CODE")) {
			case "AUTHENTICATOR_APP":
				c.Outcomes(oathRecoveryCode)
				return decoyCode{prompt: oathVerifier{allowRecoveryCode: true}.buildPrompt()}, nil
			case "RECOVERY_CODE":
				return decoyCode{prompt: recoveryCodePrompt()}, nil
			}
			return decoyCode{prompt: oneTimePasswordPrompt()}, nil
		},
	}
}

func (n decoyCode) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) == 0 {
		return n.prompt, nil
	}
	code, err := c.Answer(0).Text(0)
	chosen := 0
	if err == nil && len(c.Answers) > 1 {
		chosen, err = c.Answer(1).Int(0)
	}
	switch {
	case err != nil:
		return nil, err
	case chosen == 1:
		return node.Goto(oathRecoveryCode), nil
	case code == "":
		return n.prompt, nil
	}
	c.RefusedCode = true
	return node.Goto(node.False), nil
}
