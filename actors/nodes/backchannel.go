package nodes

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/actors/transaction"
	"sojourn/actors/tree"
)

// The state keys of the backchannel nodes, as in PingAM.
const (
	keyBackchannelID         = "backchannel-transaction"
	keyBackchannelURL        = "backchannel-redirectUri"
	keyBackchannelData       = "backchannel-data"
	keyBackchannelProperties = "backchannel-sessionProperties"
)

// Outcomes of the backchannel nodes.
const (
	backchannelCreated    tree.Outcome = "created"
	backchannelUnknown    tree.Outcome = "unknown"
	backchannelError      tree.Outcome = "error"
	backchannelPending    tree.Outcome = "pending"
	backchannelInProgress tree.Outcome = "inprogress"
)

// maxBackchannelSeconds limits how long a transaction can wait for its approval.
const maxBackchannelSeconds = 24 * 60 * 60

// failBackchannel takes the outcome "error", with a reason for the operator.
func failBackchannel(c *node.Context, format string, args ...any) (node.Action, error) {
	c.Reason = fmt.Sprintf(format, args...)
	return node.Goto(backchannelError), nil
}

// backchannelInit is the node that creates a transaction for a user to approve in another login.
type backchannelInit struct {
	tree, subjectKey, dataKey string // subjectKey is empty if any user may approve
	urlType, customURL        string
	lifetime                  time.Duration
	allowRetry                bool
}

// backchannelInitType returns the Backchannel Initialize node type.
func backchannelInitType() node.Type {
	return node.Type{
		Name:     "BackChannelInitNode",
		Title:    "Backchannel Initialize",
		Help:     describeBackchannelInit(),
		Inert:    true,
		Refusals: node.Refusals{backchannelUnknown: {Reason: node.NoSuchUser, Text: "no such user"}},
		New: func(c *node.Config) (node.Node, error) {
			n := backchannelInit{tree: c.String("tree", "Journey", node.Required)}
			subjectType := c.String("idType", "Subject Type", node.Default("USER"), node.OneOf("USER", "AGENT", "NONE"))
			n.subjectKey = cmp.Or(c.String("usernameKey", "Subject Name Key", node.Default(node.KeyUsername)), node.KeyUsername)
			n.dataKey = c.String("dataKey", "Data Object Key")
			n.urlType = c.String("redirectUrlType", "Redirect URL Type", node.Default("GET"), node.OneOf("GET", "POST", "CUSTOM", "NONE"))
			n.customURL = c.String("customRedirectUrl", "Custom Redirect URL")
			seconds := c.Int("timeout", "Max Time (Seconds)", node.AtLeast(0))
			n.allowRetry = c.Bool("allowRetry", "Allow Retry", node.Default(true))
			c.Inputs(n.subjectKey, cmp.Or(n.dataKey, n.subjectKey))
			c.Outcomes(backchannelCreated, backchannelUnknown, backchannelError)
			if subjectType == "NONE" {
				n.subjectKey = ""
			}
			if seconds > maxBackchannelSeconds {
				return nil, fmt.Errorf("timeout: the maximum is %d seconds", maxBackchannelSeconds)
			}
			n.lifetime = cmp.Or(time.Duration(seconds)*time.Second, transaction.Lifetime)
			if u, err := url.Parse(n.customURL); n.urlType == "CUSTOM" && (err != nil || u.Scheme == "") {
				return nil, errors.New("customRedirectUrl: an absolute URL is required when redirectUrlType is CUSTOM")
			}
			return n, nil
		},
	}
}

func describeBackchannelInit() node.Help {
	return node.Help{
		Category: node.CategoryFlow,
		Purpose: "Starts backchannel authentication: a separate login, often on another device, in which a user approves this one. " +
			"Puts the transaction's ID in the shared state key `backchannel-transaction`, and the URL to send to the user in `backchannel-redirectUri`.",
		Attributes: map[string]string{
			"tree":              "The journey that the user must complete.",
			"idType":            "`USER` and `AGENT` require the user in `usernameKey` to approve. With `NONE`, any user may approve.",
			"usernameKey":       "The state key that holds the username or account ID of the user who must approve.",
			"dataKey":           "The state key of an optional object of up to 16 KiB. The other login's shared state starts with its values, except `realm` and `authLevel`.",
			"redirectUrlType":   "`GET` links to the login page, `POST` to `/json/authenticate` and `CUSTOM` to `customRedirectUrl`. `NONE` creates no URL.",
			"customRedirectUrl": "The URL to which the transaction's query parameters are added, such as an app link.",
			"timeout":           "The seconds for which the transaction is valid, up to one day. 0 means 10 minutes.",
			"allowRetry":        "Keeps the transaction open after a failed login.",
		},
		Outcomes: map[string]string{
			"created": "The transaction was created.",
			"unknown": "The user does not exist.",
			"error":   "The data is invalid, or the URL cannot be built.",
		},
		Example: []string{"tree: Approve"},
	}
}

// Process creates the transaction, and puts its ID and URL into the shared state.
func (n backchannelInit) Process(c *node.Context) (node.Action, error) {
	request := transaction.Request{Tree: n.tree, Retry: n.allowRetry, DataIsState: true}
	if n.subjectKey != "" {
		if request.Subject = c.State.GetString(n.subjectKey); request.Subject == "" {
			return node.Goto(backchannelUnknown), nil // an empty subject would let any user approve
		}
	}
	var data any
	var err error
	if n.dataKey != "" {
		data = c.State.Get(n.dataKey)
	}
	if data != nil {
		request.Data, err = json.Marshal(data)
	}
	if err = cmp.Or(err, request.Validate()); err != nil {
		return failBackchannel(c, "%v", err)
	}
	started := node.Do(c, node.StartTransaction{Request: request, Lifetime: n.lifetime})
	switch {
	case started.UnknownUser:
		return node.Goto(backchannelUnknown), nil
	case started.ID == transaction.ID{}:
		return failBackchannel(c, "%s", started.ErrorMessage)
	}
	if n.urlType != "NONE" {
		startURL, err := n.buildURL(c, started)
		if err != nil {
			return failBackchannel(c, "%v", err)
		}
		c.State.PutShared(keyBackchannelURL, startURL)
	}
	c.State.PutShared(keyBackchannelID, started.ID.String())
	if _, inShared := c.State.Shared[n.dataKey]; data != nil && inShared { // transient data may be secret, and stays out of the shared state
		c.State.PutShared(keyBackchannelData, data)
	}
	return node.Goto(backchannelCreated), nil
}

// buildURL returns the URL at which the user starts the approval login.
func (n backchannelInit) buildURL(c *node.Context, started node.TransactionStarted) (string, error) {
	base := n.customURL
	switch root, hasPage := strings.CutSuffix(strings.TrimSuffix(started.LoginPage, "/"), "/XUI"); {
	case n.urlType == "CUSTOM":
	case n.urlType == "GET" && cmp.Or(c.Settings.LoginPage, started.LoginPage) != "":
		base = cmp.Or(c.Settings.LoginPage, started.LoginPage)
	case hasPage:
		base = root + "/json/authenticate"
	default:
		return "", errors.New("cannot create the URL for backchannel authentication: set http.publicURL")
	}
	return started.ID.StartURL(base, c.Realm)
}

// backchannelStatus is the node that reads the state of a transaction.
type backchannelStatus struct {
	recordProperties bool
	updatesKey       string // empty if the updates are not recorded
}

// backchannelStatusType returns the Backchannel Status node type.
func backchannelStatusType() node.Type {
	return node.Type{
		Name:  "BackChannelStatusNode",
		Title: "Backchannel Status",
		Help:  describeBackchannelStatus(),
		Refusals: node.Refusals{
			outcomeFailure:     {Reason: node.Denied, Text: "the backchannel login failed"},
			backchannelUnknown: {Reason: node.Denied, Text: "the backchannel transaction has expired"},
		},
		New: func(c *node.Config) (node.Node, error) {
			n := backchannelStatus{recordProperties: c.Bool("recordData", "Record Journey Session Info")}
			recordUpdates := c.Bool("recordTransactionData", "Record Transaction Data")
			if key := c.String("transactionDataKey", "Transaction Data Key"); recordUpdates {
				n.updatesKey = cmp.Or(key, "backchannel-updates")
			}
			c.Inputs(keyBackchannelID)
			c.Outcomes(backchannelPending, backchannelInProgress, outcomeSuccess, outcomeFailure, backchannelError, backchannelUnknown)
			c.On(outcomeSuccess, fact.AsksService)
			return n, nil
		},
	}
}

func describeBackchannelStatus() node.Help {
	return node.Help{
		Category: node.CategoryFlow,
		Purpose: "Checks the transaction that a Backchannel Initialize node has created. Connect `pending` and `inprogress` to a Polling Wait node that leads back here. " +
			"An approval does not count as an authentication factor of this login.",
		Attributes: map[string]string{
			"recordData":            "After an approval, puts the session properties that the other login has set in the transient state key `backchannel-sessionProperties`.",
			"recordTransactionData": "Puts the data from the other login's Backchannel Notification nodes in the shared state.",
			"transactionDataKey":    "The state key for that data. If empty, it is `backchannel-updates`.",
		},
		Outcomes: map[string]string{
			"pending":    "The other login has not started.",
			"inprogress": "The other login has started, or has failed and may be repeated.",
			"success":    "The other login has succeeded.",
			"failure":    "The other login has failed, and may not be repeated.",
			"error":      "The state has no transaction ID.",
			"unknown":    "The transaction has expired.",
		},
	}
}

// Process takes the outcome that describes the transaction's state.
func (n backchannelStatus) Process(c *node.Context) (node.Action, error) {
	id, err := transaction.ParseID(c.State.GetString(keyBackchannelID))
	if err != nil {
		return failBackchannel(c, "%v: %s", node.ErrMissingInput, keyBackchannelID)
	}
	found := node.Do(c, node.FindTransaction{ID: id})
	if n.updatesKey != "" && found.Updates != nil {
		c.State.PutShared(n.updatesKey, found.Updates)
	}
	switch {
	case found.State == transaction.Created:
		return node.Goto(backchannelPending), nil
	case found.State == transaction.InProgress:
		return node.Goto(backchannelInProgress), nil
	case found.State != transaction.Completed:
		return node.Goto(backchannelUnknown), nil
	case found.Result != transaction.Approved:
		return node.Goto(outcomeFailure), nil
	}
	if n.recordProperties {
		properties := map[string]any{}
		for name, value := range found.Properties {
			properties[name] = value
		}
		c.State.PutTransient(keyBackchannelProperties, properties)
	}
	return node.Goto(outcomeSuccess), nil
}

// backchannelNotification is the node that reports data from an approval login to the login that
// waits for it.
type backchannelNotification struct{ dataKey string }

// backchannelNotificationType returns the Backchannel Notification node type.
func backchannelNotificationType() node.Type {
	return node.Type{
		Name:  "BackchannelNotificationNode",
		Title: "Backchannel Notification",
		Help: node.Help{
			Category:   node.CategoryFlow,
			Purpose:    "In the journey that a Backchannel Initialize node starts, adds data such as a progress message to the transaction. A Backchannel Status node can read that data.",
			Attributes: map[string]string{"dataKey": "The state key of an object. Its values replace earlier ones with the same names, up to a total of 16 KiB."},
			Outcomes: map[string]string{
				"success": "The data was added.",
				"error":   "The data is not an object or is too large, or this login has no open transaction.",
			},
			Example: []string{"dataKey: progress"},
		},
		Inert: true,
		New: func(c *node.Config) (node.Node, error) {
			n := backchannelNotification{dataKey: c.String("dataKey", "Data Object Key", node.Required)}
			c.Inputs(n.dataKey)
			c.Outcomes(outcomeSuccess, backchannelError)
			return n, nil
		},
	}
}

// Process adds the JSON object under the configured key of the login state to the transaction that the
// login approves.
func (n backchannelNotification) Process(c *node.Context) (node.Action, error) {
	updates, isObject := c.State.Get(n.dataKey).(map[string]any)
	if !isObject {
		return failBackchannel(c, "the state key %.80q does not hold an object", n.dataKey)
	}
	if message := node.Do(c, node.UpdateTransaction{Updates: updates}); message != "" {
		return failBackchannel(c, "%s", message)
	}
	return node.Goto(outcomeSuccess), nil
}
