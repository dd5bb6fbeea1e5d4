package nodes

import (
	"encoding/base64"
	"html"
	"strings"
	"time"

	"sojourn/actors/account"
	"sojourn/actors/callback"
	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// recoveryDisplay shows the codes that an earlier node has made, once.
type recoveryDisplay struct{}

func recoveryDisplayType() node.Type {
	return node.Type{
		Name:  "RecoveryCodeDisplayNode",
		Title: "Recovery Code Display Node",
		Help:  describeRecoveryDisplay(),
		Pure:  true,
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(keyRecovery, keyRecoveryFor)
			return recoveryDisplay{}, nil
		},
	}
}

func describeRecoveryDisplay() node.Help {
	return node.Help{
		Category: node.CategoryMFA,
		Purpose: "Shows the recovery codes that an earlier registration node has generated. " +
			"Recovery codes have 16 characters and are stored as hashes, so they can be shown only once. " +
			"If this login has generated no recovery codes, the node shows nothing.",
	}
}

func (recoveryDisplay) Process(c *node.Context) (node.Action, error) {
	codes, _ := c.State.Get(keyRecovery).([]any)
	if len(c.Answers) > 0 || len(codes) == 0 {
		return node.Goto(node.Next), nil
	}
	device := factor.NormalizeName(c.State.GetString(keyRecoveryFor))
	c.State.Remove(keyRecovery)
	c.State.Remove(keyRecoveryFor)
	return node.Ask{
		Callbacks:   []callback.Callback{callback.NewTextOutput(callback.Script, codesScript(codes, device))},
		Header:      codesHeader,
		Description: codesAdvice + " " + html.EscapeString(device) + ".",
	}, nil
}

// What is said about the codes, also by clients that do not run the script.
const (
	codesHeader = "Your recovery codes"
	codesAdvice = "Keep a copy of them: they are not shown again. Each is good for one login without your device"
)

// codesScript shows codes. Clients of AM read it without running it: a line of its own for
// each code, and the device's name as emphasis.
func codesScript(codes []any, device string) string {
	var lines strings.Builder
	for _, code := range codes {
		if code, ok := code.(string); ok {
			lines.WriteString("  \"" + letters(code) + "\\n\" +\n")
		}
	}
	name := strings.ReplaceAll(html.EscapeString(device), `\`, "&#92;")
	return `(function () {
var place = document.querySelector("fieldset");
var shown = document.createElement("div");
shown.innerHTML = "<h3>` + codesHeader + `</h3><pre>" +
` + lines.String() + `  "</pre><p>` + codesAdvice + ` <em>` + name + `</em>.</p>";
place.insertBefore(shown, place.firstChild);
})();
`
}

// letters is a code without what would end the text that it stands in.
func letters(code string) string {
	return strings.Map(func(r rune) rune {
		if r < '0' || r > 'z' || r == '\\' || r == '<' || r == '>' {
			return -1
		}
		return r
	}, code)
}

// recoveryCollector asks for a recovery code and uses it up. It accepts any code of the account,
// whichever type the node is configured with.
type recoveryCollector struct{}

func recoveryCollectorType() node.Type {
	return node.Type{
		Name:     "RecoveryCodeCollectorDecisionNode",
		Title:    "Recovery Code Collector Decision",
		Help:     describeRecoveryCollector(),
		Refusals: node.Refusals{node.False: {Reason: node.WrongCode, Text: "wrong recovery code"}},
		New: func(c *node.Config) (node.Node, error) {
			c.Inputs(node.KeyUsername, own(c.ID))
			c.Outcomes(node.True, node.False)
			c.String("recoveryCodeType", "Recovery Code Type", node.Default("OATH"), node.OneOf("OATH", "PUSH", "WEB_AUTHN"))
			return recoveryCollector{}, nil
		},
	}
}

func describeRecoveryCollector() node.Help {
	return node.Help{
		Category: node.CategoryMFA,
		Purpose: "Prompts for a recovery code and verifies it. Each code can be used once. " +
			"Recovery codes imported from PingAM work if PingAM stored them unencrypted.",
		Attributes: map[string]string{
			"recoveryCodeType": node.NoEffect + " The node accepts any recovery code of the account.",
		},
	}
}

func (n recoveryCollector) Process(c *node.Context) (node.Action, error) {
	code := ""
	if len(c.Answers) > 0 {
		var err error
		if code, err = c.Answer(0).Text(0); err != nil {
			return nil, err
		}
	}
	switch {
	case c.User() == "":
		return nil, errNobody
	case code == "":
		return n.ask(c)
	}
	c.State.Remove(own(c.ID))
	proven := node.Do(c, node.Prove{
		User: c.User(), Authenticator: identity.RecoveryAuthenticator, Proof: recoveryCode{identity.Secret(code), c.Now}, Lockout: c.Settings.Lockout,
	})
	right, err := acceptProof(c, proven, account.RecoveryCode)
	if right {
		identify(c, proven.Identity, proven.UniversalID)
	}
	return node.BoolOutcome(right), err
}

// recoveryCode is a recovery code that a user has entered.
type recoveryCode struct {
	Code identity.Secret
	At   time.Time
}

// Judge implements node.Proof.
func (p recoveryCode) Verify(who identity.Identity, attempt string) (right bool, change identity.Change, err error) {
	right, changed, err := factor.UseAccountRecoveryCode(who, string(p.Code), attempt)
	if len(changed) > 0 {
		change = identity.CompareAndSet{Seen: who.Fingerprint(p.At), At: p.At, Attributes: changed}
	}
	return right, change, err
}

// own is the key of a random name for the attempt. A member of release 0.3.0 needs it if it receives
// the answer.
func own(id tree.NodeID) string { return string(id) + ".passkey" }

func (recoveryCollector) ask(c *node.Context) (node.Action, error) {
	attempt, err := draw(c, 16, "an attempt ID")
	if err != nil {
		return nil, err
	}
	c.State.PutShared(own(c.ID), base64.RawURLEncoding.EncodeToString(attempt))
	return node.Ask{Callbacks: []callback.Callback{callback.NewName("Recovery Code", "")}}, nil
}
