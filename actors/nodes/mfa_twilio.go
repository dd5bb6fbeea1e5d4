package nodes

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/actors/script"
	"sojourn/actors/tree"
)

// Constants for the nodes that use Twilio Verify, a service that generates, sends and verifies
// one-time codes. The first version of these nodes has no identifierSharedState attribute and no
// error outcome.

const (
	// defaultRecipientKey is the default state key for the phone number or email address to which
	// Twilio sends the code.
	defaultRecipientKey = "userIdentifier"

	twilioTimeout              = 8 * time.Second
	twilioError   tree.Outcome = "error"
)

// twilioConfig holds the settings that all Twilio Verify nodes share.
type twilioConfig struct {
	recipientKey    string
	hasErrorOutcome bool
}

func readTwilioConfig(c *node.Config) twilioConfig {
	key := c.String("identifierSharedState", "Identifier Shared State")
	return twilioConfig{cmp.Or(key, defaultRecipientKey), key != ""}
}

// postToTwilio sends form to a Twilio Verify endpoint with HTTP Basic credentials, and returns the
// verification's status, such as "approved". The status is "" if the verification no longer exists.
func (twilioConfig) postToTwilio(c *node.Context, endpoint, credentials string, form url.Values) (status string, err error) {
	result := node.Do(c, node.SendHTTPRequest{Timeout: twilioTimeout, RecordResponse: true, Request: script.Request{
		Method: "POST", URL: endpoint, Body: form.Encode(),
		Headers: map[string][]string{"Authorization": {"Basic " + credentials}, "Content-Type": {"application/x-www-form-urlencoded"}},
	}})
	var body struct {
		Status any `json:"status"`
		Code   int `json:"code"`
	}
	decodeErr := json.Unmarshal([]byte(result.Response.Body), &body)
	status, _ = body.Status.(string)
	switch {
	case result.ErrorMessage != "":
		return "", fmt.Errorf("call Twilio: %s", result.ErrorMessage)
	case form.Has("Code") && (result.Response.Status == 404 || result.Response.Status == 429): // the code was already used, has expired or had too many attempts
		return "", nil
	case result.Response.Status/100 != 2 || decodeErr != nil:
		return "", fmt.Errorf("call Twilio: HTTP status %d, Twilio error %d", result.Response.Status, body.Code)
	}
	return status, nil
}

// handleError takes the "error" outcome if the node has one. Otherwise it returns err, which ends
// the login.
func (n twilioConfig) handleError(c *node.Context, err error) (node.Action, error) {
	if !n.hasErrorOutcome {
		return nil, err
	}
	c.Reason = err.Error()
	return node.Goto(twilioError), nil
}

// twilioSender is the node that asks Twilio Verify to send a one-time code.
type twilioSender struct {
	twilioConfig

	serviceURL, credentials, channel string
	promptForRecipient               bool
}

// twilioSenderType returns the Twilio Verify Sender node type, which has Twilio send a one-time
// code by SMS, voice call, email or WhatsApp.
func twilioSenderType() node.Type {
	return node.Type{
		Name:  "VerifyAuthSenderNode",
		Title: "Twilio Verify Sender",
		Help:  describeTwilioSender(),
		Inert: true,
		New: func(c *node.Config) (node.Node, error) {
			credentials := c.String("accountSID", "Account SID", node.Required) + ":" + c.String("authToken", "Authentication Token", node.Secret("url"))
			n := twilioSender{
				serviceURL: strings.TrimSuffix(c.String("url", "Services", node.Default("https://verify.twilio.com/v2/Services")), "/") + "/" +
					url.PathEscape(c.String("serviceSID", "Service SID", node.Required)),
				credentials:        base64.StdEncoding.EncodeToString([]byte(credentials)),
				channel:            strings.ToLower(c.String("channel", "Channel", node.Default("SMS"), node.OneOf("SMS", "CALL", "EMAIL", "WHATSAPP"))),
				promptForRecipient: c.Bool("requestIdentifier", "Request Identifier"),
				twilioConfig:       readTwilioConfig(c),
			}
			if c.Inputs(n.recipientKey); n.hasErrorOutcome {
				c.Outcomes(node.True, twilioError)
			}
			return n, nil
		},
	}
}

func describeTwilioSender() node.Help {
	return node.Help{
		Category: node.CategoryExternal,
		Purpose: "Uses the Twilio Verify service to send a one-time code by SMS, voice call, email or WhatsApp. " +
			"The server setting `scripts.hosts` must list `verify.twilio.com`. Phone numbers should start with `+` and the country code.",
		Attributes: map[string]string{
			"accountSID": "The SID of your Twilio account.",
			"authToken":  "The auth token of your Twilio account. Use a placeholder such as `&{esv.twilio.token}`.",
			"url":        "The base URL of the Twilio Verify API.",
			"serviceSID": "The SID of your Twilio Verify service.",
			"channel":    "How the code is delivered.",
			"requestIdentifier": "Prompts for the phone number or email address if the state has none. " +
				"A code sent to an entered number does not prove that the user owns the account.",
			"identifierSharedState": twilioRecipientHelp,
		},
		Outcomes: map[string]string{
			"outcome": "The code was sent. This is the only outcome if `identifierSharedState` is empty.",
			"true":    "The code was sent. Requires `identifierSharedState`.",
			"error":   "There is no recipient, or the request to Twilio failed. Requires `identifierSharedState`.",
		},
		Example: []string{
			`accountSID: "&{esv.twilio.account}"`,
			`authToken: "&{esv.twilio.token}"`,
			`serviceSID: "&{esv.twilio.service}"`,
		},
	}
}

// Process has Twilio Verify send a one-time code to the phone number or email address in the login
// state, and continues. If there is no recipient, it can prompt for one. A failure takes the
// outcome "error" if the node has one, and otherwise ends the login.
func (n twilioSender) Process(c *node.Context) (node.Action, error) {
	to, prompt := c.State.GetString(n.recipientKey), "Telephone Number"
	if to == "" && len(c.Answers) > 0 {
		var err error
		if to, err = c.Answer(0).Text(0); err != nil {
			return nil, err
		}
	}
	if n.channel == "email" {
		to, prompt = strings.TrimSpace(to), "Email Address"
	} else {
		to = normalizePhoneNumber(to)
	}
	switch {
	case to == "" && n.promptForRecipient:
		return node.Ask{Callbacks: []callback.Callback{callback.NewName(prompt, "")}}, nil
	case to == "":
		return n.handleError(c, fmt.Errorf("%w: %s", node.ErrMissingInput, n.recipientKey))
	}
	if _, err := n.postToTwilio(c, n.serviceURL+"/Verifications", n.credentials, url.Values{"To": {to}, "Channel": {n.channel}}); err != nil {
		return n.handleError(c, err)
	}
	c.State.PutShared(n.recipientKey, to)
	c.State.PutTransient(node.KeyTwilioVerification, n.credentials+" "+n.serviceURL)
	if n.hasErrorOutcome {
		return node.Goto(node.True), nil
	}
	return node.Goto(node.Next), nil
}

// normalizePhoneNumber returns a number with a country code in E.164 format, and "" for text without
// digits. A number has a country code if it starts with "+", or if it is longer than the usual national
// number and starts with neither a trunk prefix nor a parenthesized area code. Any other number is
// returned unchanged, because a "+" before it would turn its area code into another country's code.
func normalizePhoneNumber(number string) string {
	const nationalDigits = 10
	number = strings.TrimSpace(number)
	digits := strings.Map(keepDigit, strings.ReplaceAll(number, "(0)", "")) // the trunk prefix in "+44 (0)20" is not dialed from abroad
	switch beforeDigits := number[:max(0, strings.IndexAny(number, "0123456789"))]; {
	case digits == "":
		return ""
	case strings.Contains(beforeDigits, "+"), beforeDigits == "" && len(digits) > nationalDigits && digits[0] != '0':
		return "+" + digits
	}
	return number
}

// keepDigit is a mapping function for strings.Map that drops all characters except ASCII digits.
func keepDigit(r rune) rune {
	if r < '0' || r > '9' {
		return -1
	}
	return r
}

// twilioCollector is the node that prompts for the one-time code and has Twilio verify it.
type twilioCollector struct {
	twilioConfig

	hideCode bool
}

// twilioCollectorType returns the Twilio Verify Collector Decision node type, which prompts for the
// one-time code that Twilio has sent and has Twilio verify it.
func twilioCollectorType() node.Type {
	return node.Type{
		Name:     "VerifyAuthCollectorDecisionNode",
		Title:    "Twilio Verify Collector Decision",
		Help:     describeTwilioCollector(),
		Refusals: node.Refusals{node.False: {Reason: node.WrongCode, Text: "Twilio rejected the code"}},
		New: func(c *node.Config) (node.Node, error) {
			n := twilioCollector{hideCode: c.Bool("hideCode", "Hide Code", node.Default(true)), twilioConfig: readTwilioConfig(c)}
			c.Inputs(n.recipientKey, node.KeyTwilioVerification)
			if c.Outcomes(node.True, node.False); n.hasErrorOutcome {
				c.Outcomes(twilioError)
			}
			c.On(node.True, fact.AsksService) // the recipient may not be the user
			return n, nil
		},
	}
}

func describeTwilioCollector() node.Help {
	return node.Help{
		Category: node.CategoryExternal,
		Purpose:  "Prompts for the code that Twilio Verify Sender has sent, and has Twilio verify it.",
		Attributes: map[string]string{
			"hideCode":              "Masks the code as it is typed, like a password.",
			"identifierSharedState": twilioRecipientHelp,
		},
		Outcomes: map[string]string{
			"true":  "Twilio approved the code.",
			"false": "The code is wrong or has expired.",
			"error": "No code was sent, or the request to Twilio failed. Requires `identifierSharedState`.",
		},
	}
}

// Process prompts for the one-time code, and takes the outcome "true" if Twilio Verify approves it
// and "false" if not. A failed request takes the outcome "error" if the node has one, and otherwise
// ends the login.
func (n twilioCollector) Process(c *node.Context) (node.Action, error) {
	credentials, serviceURL, sent := strings.Cut(c.State.GetString(node.KeyTwilioVerification), " ")
	if !sent {
		return n.handleError(c, fmt.Errorf("%w: %s", node.ErrMissingInput, node.KeyTwilioVerification))
	}
	code := ""
	if len(c.Answers) > 0 {
		var err error
		if code, err = c.Answer(0).Text(0); err != nil {
			return nil, err
		}
	}
	switch code = strings.Join(strings.Fields(code), ""); {
	case code == "" && n.hideCode:
		return node.Ask{Callbacks: []callback.Callback{callback.NewPassword("One Time Password")}}, nil
	case code == "":
		return node.Ask{Callbacks: []callback.Callback{callback.NewName("One Time Password", "")}}, nil
	case len(code) < 4 || len(code) > 10: // Twilio would report a code of this length as an API error, not as a wrong code
		return node.Goto(node.False), nil
	}
	status, err := n.postToTwilio(c, serviceURL+"/VerificationCheck", credentials, url.Values{"To": {c.State.GetString(n.recipientKey)}, "Code": {code}})
	if err != nil {
		return n.handleError(c, err)
	}
	return node.BoolOutcome(status == "approved"), nil
}

// twilioRecipient is the node that copies the user's phone number or email address from the profile
// into shared state.
type twilioRecipient struct{ attribute, recipientKey string }

// twilioRecipientType returns the Twilio Verify Identifier node type, which reads the phone number
// or email address for a one-time code from the user's profile.
func twilioRecipientType() node.Type {
	return node.Type{
		Name:  "VerifyAuthIdentifierNode",
		Title: "Twilio Verify Identifier",
		Help:  describeTwilioRecipient(),
		Inert: true,
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(node.KeyUsername)
			c.Outcomes(node.True, node.False, twilioError)
			attribute := c.SendsTo(account.ByPhone, c.String("identifierAttribute", "Identifier Attribute", node.Default("telephoneNumber")))
			return twilioRecipient{attribute: attribute, recipientKey: readTwilioConfig(c).recipientKey}, nil
		},
	}
}

// describeTwilioRecipient returns the reference documentation of the Twilio Verify Identifier node
// type.
func describeTwilioRecipient() node.Help {
	return node.Help{
		Category: node.CategoryExternal,
		Purpose:  "Copies the user's phone number or email address from the profile into shared state, for Twilio Verify Sender.",
		Attributes: map[string]string{
			"identifierAttribute":   "The profile attribute that contains the phone number or email address.",
			"identifierSharedState": "The shared state key that receives the value. If empty, the key is `userIdentifier`.",
		},
		Outcomes: map[string]string{
			"true":  "The attribute has a value.",
			"false": "The attribute is empty.",
			"error": "The user was not found.",
		},
	}
}

// Process copies the user's phone number or email address from the profile into shared state, for
// the Twilio sender node. The outcome is "true" if there is a value, "false" if there is none, and
// "error" if the user is unknown.
func (n twilioRecipient) Process(c *node.Context) (node.Action, error) {
	found := node.Do(c, node.Lookup{User: c.User()})
	to := firstAttributeValue(found.Identity, n.attribute)
	if !found.OK {
		return node.Goto(twilioError), nil
	}
	c.State.PutShared(n.recipientKey, to)
	return node.BoolOutcome(to != ""), nil
}
