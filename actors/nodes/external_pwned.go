package nodes

import (
	"crypto/sha1" //nolint:gosec // the Have I Been Pwned range API looks up passwords by SHA-1 hash
	"fmt"
	"strconv"
	"strings"
	"time"

	"sojourn/actors/node"
	"sojourn/actors/script"
)

// pwnedTimeout is the timeout for a request to the Have I Been Pwned service.
const pwnedTimeout = 3 * time.Second

// pwnedPassword is the node that asks Have I Been Pwned how often a password appears in data
// breaches. The service receives only the first 5 of the 40 hex digits of the password's SHA-1 hash
// (k-anonymity). If the service does not respond, the password is accepted (fail open).
type pwnedPassword struct {
	url, userAgent, apiKey      string
	passwordKey, breachCountKey string // login state keys for the password to check and for the resulting breach count
	threshold                   int
}

// pwnedPasswordType returns the Have I Been Pwned Password node type, which checks whether the
// collected password appears in known data breaches.
func pwnedPasswordType() node.Type {
	return node.Type{
		Name:     "HaveIBeenPwnedPasswordNode",
		Title:    "Have I Been Pwned Password",
		Help:     describePwnedPassword(),
		Inert:    true,
		Refusals: node.Refusals{node.True: {Reason: node.PasswordRejected, Text: "the password appears in known data breaches"}},
		New: func(c *node.Config) (node.Node, error) {
			n := pwnedPassword{
				url:            c.String("url", "Range API", node.Default("https://api.pwnedpasswords.com/range/"), node.Required),
				userAgent:      c.String("userAgent", "User Agent", node.Default("ForgeRock")),
				apiKey:         c.String("apiKey", "API Key", node.Default("apiKey"), node.Secret("url")),
				passwordKey:    c.String("password", "Password", node.Default(node.KeyPassword), node.Required),
				threshold:      c.Int("threshold", "Threshold"),
				breachCountKey: c.String("breaches", "Breaches", node.Default("breaches")),
			}
			c.Inputs(n.passwordKey)
			c.Outcomes(node.True, node.False)
			return n, nil
		},
	}
}

func describePwnedPassword() node.Help {
	return node.Help{
		Category: node.CategoryExternal,
		Purpose: "Checks whether the collected password appears in known data breaches, using the Have I Been Pwned range API. " +
			"Only the first five hexadecimal digits of the password's SHA-1 hash are sent.",
		Attributes: map[string]string{
			"url":       "The URL of the range API: the public service or your mirror. The server setting `scripts.hosts` must list its host.",
			"userAgent": "The `User-Agent` header of the request.",
			"apiKey":    "The `Hibp-Api-Key` header of the request.",
			"password":  "The state key that contains the password to check.",
			"threshold": "The number of times that a password may appear in breaches and still be accepted.",
			"breaches": "The shared state key that receives the number of appearances, or 0 if the password is accepted. " +
				"If empty, nothing is stored.",
		},
		Outcomes: map[string]string{
			"true": "The password appears more than `threshold` times, or no password was collected.",
			"false": "The password is accepted. " +
				"This is also the outcome if the service fails or does not respond within 3 seconds, which the log and `sojourn logins` report.",
		},
		Example: []string{"then: {true: failure, false: Next}"},
	}
}

// Process asks Have I Been Pwned how often the collected password appears in data breaches. It
// takes the outcome "true" if the count exceeds the threshold or no password was collected.
// Otherwise, even if the service fails, it takes "false".
func (n pwnedPassword) Process(c *node.Context) (node.Action, error) {
	password := c.State.GetString(n.passwordKey)
	if password == "" {
		return node.Goto(node.True), nil // treat a missing password as breached, like the published PingAM node
	}
	hash := fmt.Sprintf("%X", sha1.Sum([]byte(password))) //nolint:gosec // the Have I Been Pwned API identifies passwords by SHA-1 hash
	result := node.Do(c, node.SendHTTPRequest{Anonymous: true, Timeout: pwnedTimeout, Request: script.Request{
		Method: "GET", URL: strings.TrimSuffix(n.url, "/") + "/" + hash[:5],
		// Request a padded response, so that its size does not reveal which hash prefix was
		// queried.
		Headers: map[string][]string{"User-Agent": {n.userAgent}, "Hibp-Api-Key": {n.apiKey}, "Add-Padding": {"true"}},
	}})
	count := 0
	if result.Response.Status == 200 {
		count = parseBreachCount(result.Response.Body, hash[5:])
	} else {
		c.Reason = "the password was not checked for data breaches: the request to the service failed"
	}
	if count <= n.threshold {
		count = 0
	}
	if n.breachCountKey != "" {
		c.State.PutShared(n.breachCountKey, float64(count))
	}
	return node.BoolOutcome(count > n.threshold), nil
}

// parseBreachCount returns the count for hashSuffix in a Have I Been Pwned range response, which
// consists of "SUFFIX:COUNT" lines. It returns 0 if the suffix is not listed.
func parseBreachCount(body, hashSuffix string) int {
	for line := range strings.Lines(body) {
		if hash, count, _ := strings.Cut(strings.TrimSpace(line), ":"); strings.EqualFold(hash, hashSuffix) {
			n, _ := strconv.Atoi(count)
			return n
		}
	}
	return 0
}
