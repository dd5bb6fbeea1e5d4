package nodes

import (
	"fmt"
	"html"
	"strings"

	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/actors/tree"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// missingFactorKind returns the kind of second factor that an earlier node found the user to lack.
// It returns an error if no node has recorded one.
func missingFactorKind(c *node.Context) (factor.Kind, error) {
	kind, ok := map[string]factor.Kind{"oath": factor.OATH, "push": factor.Push, "webauthn": factor.WebAuthn}[c.State.GetString(keyMFAMethod)]
	if !ok {
		return "", fmt.Errorf("%s: %w", keyMFAMethod, node.ErrMissingInput)
	}
	return kind, nil
}

// registrationOptions is the node that asks a user without a second factor whether to register a
// device, get the app, skip or opt out.
type registrationOptions struct {
	message map[string]string
	options []registrationOption
}

type registrationOption struct {
	labels       map[string]string
	defaultLabel string
	outcome      tree.Outcome
}

// registrationOptionsType returns the MFA Registration Options node type, which asks a user without
// a second factor whether to register one.
func registrationOptionsType() node.Type {
	return node.Type{
		Name:  "MultiFactorRegistrationOptionsNode",
		Title: "MFA Registration Options",
		Help:  describeRegistrationOptions(),
		Inert: true,
		New: func(c *node.Config) (node.Node, error) {
			mandatory := c.Bool("mandatory", "Remove 'skip' option")
			offerApp := c.Bool("getApp", "Display Get Authenticator App", node.Default(true))
			n := registrationOptions{message: c.StringMap("message", "Message")}
			for _, option := range []struct {
				offered           bool
				name, title, text string
				leads             tree.Outcome
			}{
				{true, "registerDeviceLabel", "Register Device", "Register device", "registerOutcome"},
				{offerApp, "getAppLabel", "Get Authenticator App", "Get the app", "getAppOutcome"},
				{!mandatory, "skipStepLabel", "Skip this Step", "Not now", "skipOutcome"},
				{!mandatory, "optOutLabel", "Opt-out", "Go without it", "optOutOutcome"},
			} {
				labels := c.StringMap(option.name, option.title)
				if option.offered {
					n.options = append(n.options, registrationOption{labels, option.text, option.leads})
					c.Outcomes(option.leads)
				}
			}
			c.Inputs(node.KeyUsername, keyMFAMethod)
			return n, nil
		},
	}
}

func describeRegistrationOptions() node.Help {
	return node.Help{
		Category: node.CategoryMFA,
		Purpose: "Asks a user without a second factor whether to register a device, get the app, skip or opt out. " +
			"Place it after the \"not registered\" outcome of OATH Token Verifier or Push Sender. " +
			"As in PingAM, users who have opted out of MFA are asked to register again at their next login. " +
			"To skip them, first check with an Attribute Value Decision node whether `oath2faEnabled` is `1`.",
		Attributes: map[string]string{
			"mandatory":           "Removes the options to skip and to opt out.",
			"getApp":              "Offers the option to get an authenticator app.",
			"message":             "The message shown above the options, by locale.",
			"registerDeviceLabel": "The label of the register option, by locale.",
			"getAppLabel":         "The label of the option to get the app, by locale.",
			"skipStepLabel":       "The label of the skip option, by locale.",
			"optOutLabel":         "The label of the opt-out option, by locale.",
		},
		Outcomes: map[string]string{
			"registerOutcome": "The user wants to register a device.",
			"getAppOutcome":   "The user wants to get an authenticator app. Requires `getApp`.",
			"skipOutcome":     "The user wants to skip registration this time. Absent if `mandatory` is true.",
			"optOutOutcome":   "The user wants to opt out. Absent if `mandatory` is true.",
		},
		Example: []string{"mandatory: true", "then: {registerOutcome: Register, getAppOutcome: Get the app}"},
	}
}

// Process asks a user without a second factor whether to register a device, get the app, skip or
// opt out, and takes the matching outcome.
func (n registrationOptions) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) > 0 {
		chosen, err := c.Answer(1).Index(0, len(n.options))
		if err != nil {
			return nil, err
		}
		return node.Goto(n.options[chosen].outcome), nil
	}
	if c.User() == "" {
		return nil, errNoUser
	}
	if _, err := missingFactorKind(c); err != nil {
		return nil, err
	}
	labels := make([]string, len(n.options))
	for i, option := range n.options {
		labels[i] = c.Localize(option.labels, option.defaultLabel)
	}
	return node.Ask{Callbacks: []callback.Callback{
		callback.NewTextOutput(callback.Information, c.Localize(n.message, "Protect your account by a second step when you sign in")),
		callback.NewConfirmation(callback.Information, labels, 0, 0),
	}}, nil
}

// optOut is the node that records that the user declines a second factor. As in PingAM, it records
// nothing for a user whose registered devices have all been removed.
type optOut struct{}

// optOutType returns the Opt-out Multi-Factor Authentication node type, which records in the user's
// profile that the user declines a second factor.
func optOutType() node.Type {
	return node.Type{
		Name:  "OptOutMultiFactorAuthenticationNode",
		Title: "Opt-out Multi-Factor Authentication",
		Help:  describeOptOut(),
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(node.KeyUsername, keyMFAMethod)
			c.Always(fact.MayIdentify, fact.Changes)
			return optOut{}, nil
		},
	}
}

func describeOptOut() node.Help {
	return node.Help{
		Category: node.CategoryMFA,
		Purpose: "Records in the user's profile that the user has opted out of a second factor. " +
			"For authenticator apps, `oath2faEnabled` becomes `1`. Place the node after MFA Registration Options. " +
			"As in PingAM, the MFA opt-out is not recorded for a user whose registered devices have all been removed.",
	}
}

// Process records in the user's profile that the user declines the kind of second factor that an
// earlier node found missing, and continues. As in PingAM, it records nothing if the user once
// registered devices of that kind and all have been removed.
func (optOut) Process(c *node.Context) (node.Action, error) {
	kind, err := missingFactorKind(c)
	if err != nil {
		return nil, err
	}
	if c.User() == "" {
		return nil, errNoUser
	}
	found := node.Do(c, node.Lookup{User: c.User()})
	if !found.OK {
		return nil, errNoUser
	}
	if chosen := firstAttributeValue(found.Identity, kind.ChoiceAttribute()); chosen != factor.Declined && (chosen != factor.Chosen || len(factor.Devices(found.Identity, kind)) > 0) {
		node.Do(c, node.Update{User: found.Identity.Name, Change: identity.SetAttributes{Attributes: map[string][]string{kind.ChoiceAttribute(): {factor.Declined}}}})
	}
	return node.Goto(node.Next), nil
}

// appLinks is the node that shows links to download an authenticator app.
type appLinks struct {
	message, continueLabel map[string]string
	appleURL, googleURL    string
}

// appLinksType returns the Get Authenticator App node type, which shows app store links for
// downloading an authenticator app.
func appLinksType() node.Type {
	return node.Type{
		Name:  "GetAuthenticatorAppNode",
		Title: "Get Authenticator App",
		Help:  describeAppLinks(),
		Inert: true,
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			return appLinks{
				message:       c.StringMap("message", "Get App Authenticator Message"),
				continueLabel: c.StringMap("continueLabel", "Continue Label"),
				appleURL:      c.String("appleLink", "Apple App Store URL", node.Default("https://itunes.apple.com/app/forgerock-authenticator/id1038442926")),
				googleURL:     c.String("googleLink", "Google Play URL", node.Default("https://play.google.com/store/apps/details?id=com.forgerock.authenticator")),
			}, nil
		},
	}
}

// describeAppLinks returns the reference documentation of the Get Authenticator App node type.
func describeAppLinks() node.Help {
	return node.Help{
		Category: node.CategoryMFA,
		Purpose:  "Shows links to download an authenticator app from the App Store and Google Play.",
		Attributes: map[string]string{
			"message":       "The message, by locale. `{{appleLink}}` and `{{googleLink}}` are replaced with the links.",
			"continueLabel": "The label of the continue button, by locale.",
			"appleLink":     "The URL of the app in the App Store.",
			"googleLink":    "The URL of the app in Google Play.",
		},
	}
}

// Process shows app store links for downloading an authenticator app, and continues when the user
// presses the button.
func (n appLinks) Process(c *node.Context) (node.Action, error) {
	if len(c.Answers) > 0 {
		return node.Goto(node.Next), nil
	}
	return node.Ask{Callbacks: []callback.Callback{
		callback.NewTextOutput(callback.Script, showHTMLScript(n.messageHTML(c))),
		callback.NewConfirmation(callback.Information, []string{c.Localize(n.continueLabel, "Continue")}, 0, 0),
	}}, nil
}

// messageHTML returns the localized message with the app store links filled in. A message that uses
// {{appleLabel}} or {{googleLabel}} supplies its own anchor tags, so it gets plain URLs instead of
// HTML links.
func (n appLinks) messageHTML(c *node.Context) string {
	const apple, google = "App Store", "Google Play"
	message := c.Localize(n.message, "Get an authenticator app: {{appleLink}} {{googleLink}}")
	if strings.Contains(message, "{{appleLabel}}") || strings.Contains(message, "{{googleLabel}}") {
		return strings.NewReplacer("{{appleLabel}}", apple, "{{googleLabel}}", google,
			"{{appleLink}}", html.EscapeString(n.appleURL), "{{googleLink}}", html.EscapeString(n.googleURL)).Replace(message)
	}
	return strings.NewReplacer("{{appleLink}}", htmlLink(n.appleURL, apple), "{{googleLink}}", htmlLink(n.googleURL, google)).Replace(message)
}

func htmlLink(url, label string) string {
	return `<a target="_blank" href="` + html.EscapeString(url) + `">` + label + `</a>`
}

// showHTMLScript returns JavaScript that inserts markup into the login page. Sojourn's own login
// pages extract the markup without running the script.
func showHTMLScript(markup string) string {
	return `document.getElementById("callback_0").innerHTML = ` + jsonLiteral(markup) + ";\n"
}
