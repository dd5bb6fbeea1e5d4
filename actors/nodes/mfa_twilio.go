package nodes

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/script"
	"sojourn/actors/tree"
)

// Twilio's nodes for its service Verify, which makes a code, sends it and judges it. Their first generation has no
// identifierSharedState, and no outcome for errors.

const (
	// keyVerification has where a code that was sent is judged, and the login for that: the node that asks for it is
	// told neither.
	keyVerification = "twilioVerification"
	// keyRecipient is where the number or address stands unless a node says otherwise.
	keyRecipient = "userIdentifier"

	twilioTime               = 8 * time.Second
	twilioError tree.Outcome = "error"
)

// twilio is what its nodes have in common.
type twilio struct {
	key   string
	newer bool
}

func twilioOf(c *node.Config) twilio {
	key := c.String("identifierSharedState", "Identifier Shared State")
	return twilio{cmp.Or(key, keyRecipient), key != ""}
}

// post returns the status of a verification, which is empty for one that is not there any more.
func (twilio) post(c *node.Context, address, login string, form url.Values) (status string, err error) {
	got := node.Do(c, node.CallServer{Time: twilioTime, Once: true, Request: script.Request{
		Method: "POST", URL: address, Body: form.Encode(),
		Headers: map[string][]string{"Authorization": {"Basic " + login}, "Content-Type": {"application/x-www-form-urlencoded"}},
	}})
	var said struct {
		Status any `json:"status"`
		Code   int `json:"code"`
	}
	unread := json.Unmarshal([]byte(got.Answer.Body), &said)
	status, _ = said.Status.(string)
	switch {
	case got.Fault != "":
		return "", fmt.Errorf("call Twilio: %s", got.Fault)
	case form.Has("Code") && (got.Answer.Status == 404 || got.Answer.Status == 429): // used, old, or tried too often
		return "", nil
	case got.Answer.Status/100 != 2 || unread != nil:
		return "", fmt.Errorf("call Twilio: HTTP status %d, Twilio error %d", got.Answer.Status, said.Code)
	}
	return status, nil
}

func (n twilio) fail(c *node.Context, err error) (node.Action, error) {
	if !n.newer {
		return nil, err
	}
	c.Reason = err.Error()
	return node.Goto(twilioError), nil
}

// twilioSender has a code sent.
type twilioSender struct {
	twilio

	service, login, channel string
	asks                    bool
}

func twilioSenderType() node.Type {
	return node.Type{
		Name:  "VerifyAuthSenderNode",
		Title: "Twilio Verify Sender",
		Help:  describeTwilioSender(),
		New: func(c *node.Config) (node.Node, error) {
			login := c.String("accountSID", "Account SID", node.Required) + ":" + c.String("authToken", "Authentication Token", node.Secret("url"))
			n := twilioSender{
				service: strings.TrimSuffix(c.String("url", "Services", node.Default("https://verify.twilio.com/v2/Services")), "/") + "/" +
					url.PathEscape(c.String("serviceSID", "Service SID", node.Required)),
				login:   base64.StdEncoding.EncodeToString([]byte(login)),
				channel: strings.ToLower(c.String("channel", "Channel", node.Default("SMS"), node.OneOf("SMS", "CALL", "EMAIL", "WHATSAPP"))),
				asks:    c.Bool("requestIdentifier", "Request Identifier"),
				twilio:  twilioOf(c),
			}
			if c.Inputs(n.key); n.newer {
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
			"The server setting `scripts.hosts` must list `verify.twilio.com`.",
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

func (n twilioSender) Process(c *node.Context) (node.Action, error) {
	to, prompt := c.State.GetString(n.key), "Telephone Number"
	if to == "" && len(c.Answers) > 0 {
		var err error
		if to, err = c.Answer(0).Text(0); err != nil {
			return nil, err
		}
	}
	if n.channel == "email" {
		to, prompt = strings.TrimSpace(to), "Email Address"
	} else if to = strings.Map(digit, to); to != "" {
		to = "+" + to
	}
	switch {
	case to == "" && n.asks:
		return node.Ask{Callbacks: []callback.Callback{callback.NewName(prompt, "")}}, nil
	case to == "":
		return n.fail(c, fmt.Errorf("%w: %s", node.ErrMissingInput, n.key))
	}
	if _, err := n.post(c, n.service+"/Verifications", n.login, url.Values{"To": {to}, "Channel": {n.channel}}); err != nil {
		return n.fail(c, err)
	}
	c.State.PutShared(n.key, to)
	c.State.PutTransient(keyVerification, n.login+" "+n.service)
	if n.newer {
		return node.Goto(node.True), nil
	}
	return node.Goto(node.Next), nil
}

func digit(r rune) rune {
	if r < '0' || r > '9' {
		return -1
	}
	return r
}

// twilioCollector asks for the code.
type twilioCollector struct {
	twilio

	hidden bool
}

func twilioCollectorType() node.Type {
	return node.Type{
		Name:     "VerifyAuthCollectorDecisionNode",
		Title:    "Twilio Verify Collector Decision",
		Help:     describeTwilioCollector(),
		Refusals: node.Refusals{node.False: {Reason: node.WrongCode, Text: "Twilio rejected the code"}},
		New: func(c *node.Config) (node.Node, error) {
			n := twilioCollector{hidden: c.Bool("hideCode", "Hide Code", node.Default(true)), twilio: twilioOf(c)}
			c.Inputs(n.key, keyVerification)
			if c.Outcomes(node.True, node.False); n.newer {
				c.Outcomes(twilioError)
			}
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

func (n twilioCollector) Process(c *node.Context) (node.Action, error) {
	login, service, sent := strings.Cut(c.State.GetString(keyVerification), " ")
	if !sent {
		return n.fail(c, fmt.Errorf("%w: %s", node.ErrMissingInput, keyVerification))
	}
	code := ""
	if len(c.Answers) > 0 {
		var err error
		if code, err = c.Answer(0).Text(0); err != nil {
			return nil, err
		}
	}
	switch code = strings.Join(strings.Fields(code), ""); {
	case code == "" && n.hidden:
		return node.Ask{Callbacks: []callback.Callback{callback.NewPassword("One Time Password")}}, nil
	case code == "":
		return node.Ask{Callbacks: []callback.Callback{callback.NewName("One Time Password", "")}}, nil
	case len(code) < 4 || len(code) > 10: // which Twilio would call an error
		return node.Goto(node.False), nil
	}
	status, err := n.post(c, service+"/VerificationCheck", login, url.Values{"To": {c.State.GetString(n.key)}, "Code": {code}})
	if err != nil {
		return n.fail(c, err)
	}
	return node.BoolOutcome(status == "approved"), nil
}

// twilioRecipient takes the number or address from the user's account.
type twilioRecipient struct{ attribute, key string }

func twilioRecipientType() node.Type {
	return node.Type{
		Name:  "VerifyAuthIdentifierNode",
		Title: "Twilio Verify Identifier",
		Help:  describeTwilioRecipient(),
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(node.KeyUsername)
			c.Outcomes(node.True, node.False, twilioError)
			return twilioRecipient{c.String("identifierAttribute", "Identifier Attribute", node.Default("telephoneNumber")), twilioOf(c).key}, nil
		},
	}
}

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

func (n twilioRecipient) Process(c *node.Context) (node.Action, error) {
	found := node.Do(c, node.Lookup{User: c.User()})
	to := firstOf(found.Identity, n.attribute)
	if !found.OK {
		return node.Goto(twilioError), nil
	}
	c.State.PutShared(n.key, to)
	return node.BoolOutcome(to != ""), nil
}
