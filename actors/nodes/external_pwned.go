package nodes

import (
	"crypto/sha1" //nolint:gosec // the service knows passwords by it
	"fmt"
	"strconv"
	"strings"
	"time"

	"sojourn/actors/node"
	"sojourn/actors/script"
)

// pwnedTime is how long a journey waits for the service.
const pwnedTime = 3 * time.Second

// pwnedPassword asks in how many data breaches a password was seen. The service learns the first
// five of the forty digits of its hash. Where it does not answer, no breach is known.
type pwnedPassword struct {
	url, agent, apiKey string
	password, breaches string // keys of the state
	threshold          int
}

func pwnedPasswordType() node.Type {
	return node.Type{
		Name:     "HaveIBeenPwnedPasswordNode",
		Title:    "Have I Been Pwned Password",
		Help:     describePwnedPassword(),
		Refusals: node.Refusals{node.True: {Reason: node.PasswordRejected, Text: "the password appears in known data breaches"}},
		New: func(c *node.Config) (node.Node, error) {
			n := pwnedPassword{
				url:       c.String("url", "Range API", node.Default("https://api.pwnedpasswords.com/range/"), node.Required),
				agent:     c.String("userAgent", "User Agent", node.Default("ForgeRock")),
				apiKey:    c.String("apiKey", "API Key", node.Default("apiKey"), node.Secret("url")),
				password:  c.String("password", "Password", node.Default(node.KeyPassword), node.Required),
				threshold: c.Int("threshold", "Threshold"),
				breaches:  c.String("breaches", "Breaches", node.Default("breaches")),
			}
			c.Inputs(n.password)
			c.Outcomes(node.True, node.False)
			return n, nil
		},
	}
}

func describePwnedPassword() node.Help {
	return node.Help{
		Category: node.CategoryExternal,
		Purpose: "Checks whether the collected password appears in known data breaches, using the Have I Been Pwned range API. " +
			"Only the first five hexadecimal digits of the password's SHA-1 hash are sent to Have I Been Pwned.",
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

func (n pwnedPassword) Process(c *node.Context) (node.Action, error) {
	password := c.State.GetString(n.password)
	if password == "" {
		return node.Goto(node.True), nil // as the published node has it
	}
	hash := fmt.Sprintf("%X", sha1.Sum([]byte(password))) //nolint:gosec // see its import
	got := node.Do(c, node.CallServer{Time: pwnedTime, Request: script.Request{
		Method: "GET", URL: strings.TrimSuffix(n.url, "/") + "/" + hash[:5],
		// With padding the size of the answer does not tell what was asked.
		Headers: map[string][]string{"User-Agent": {n.agent}, "Hibp-Api-Key": {n.apiKey}, "Add-Padding": {"true"}},
	}})
	count := 0
	if got.Answer.Status == 200 {
		count = breachesOf(got.Answer.Body, hash[5:])
	} else {
		c.Reason = "the password was not checked for data breaches: the request to the service failed"
	}
	if count <= n.threshold {
		count = 0
	}
	if n.breaches != "" {
		c.State.PutShared(n.breaches, float64(count))
	}
	return node.BoolOutcome(count > n.threshold), nil
}

// breachesOf reads lines of "the rest of a hash:how often it was seen".
func breachesOf(lines, rest string) int {
	for line := range strings.Lines(lines) {
		if hash, count, _ := strings.Cut(strings.TrimSpace(line), ":"); strings.EqualFold(hash, rest) {
			n, _ := strconv.Atoi(count)
			return n
		}
	}
	return 0
}
