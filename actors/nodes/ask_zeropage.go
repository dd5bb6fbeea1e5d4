package nodes

import (
	"fmt"
	"mime"
	"net/textproto"
	"slices"

	"sojourn/actors/node"
	"sojourn/actors/node/fact"
)

// zeroPageLogin is the node that reads the username and password from request headers. The values
// may contain RFC 2047 encoded words in UTF-8, ISO-8859-1 or US-ASCII. A value that cannot be
// decoded is used unchanged.
type zeroPageLogin struct {
	usernameHeader, passwordHeader string
	allowAnyReferer                bool
	allowedReferers                []string
}

// zeroPageLoginType returns the Zero Page Login Collector node type, which reads the username and
// password from HTTP headers, so that a client can log in with one request.
func zeroPageLoginType() node.Type {
	return node.Type{
		Name:  "ZeroPageLoginNode",
		Title: "Zero Page Login Collector",
		Help:  describeZeroPageLogin(),
		New: func(c *node.Config) (node.Node, error) {
			c.Outcomes(node.True, node.False)
			c.On(node.True, fact.AnyUser, fact.Sets(node.KeyUsername))
			return zeroPageLogin{
				usernameHeader:  textproto.CanonicalMIMEHeaderKey(c.String("usernameHeader", "Username Header name", node.Default("X-OpenAM-Username"))),
				passwordHeader:  textproto.CanonicalMIMEHeaderKey(c.String("passwordHeader", "Password Header name", node.Default("X-OpenAM-Password"))),
				allowAnyReferer: c.Bool("allowWithoutReferer", "Allow without referer", node.Default(true)),
				allowedReferers: c.StringList("referrerWhiteList", "Referer Whitelist"),
			}, nil
		},
	}
}

func describeZeroPageLogin() node.Help {
	return node.Help{
		Category: node.CategoryInput,
		Purpose: "Reads the username and password from HTTP request headers, so that a client can log in with one request. " +
			"Header values may use RFC 2047 encoding. A later node verifies the credentials.",
		Attributes: map[string]string{
			"usernameHeader":      "The name of the header that contains the username.",
			"passwordHeader":      "The name of the header that contains the password.",
			"allowWithoutReferer": "Accepts requests with any `Referer` header, or none. If false, the header must be in `referrerWhiteList`.",
			"referrerWhiteList":   "The accepted `Referer` values, compared by exact match. Used only if `allowWithoutReferer` is false.",
		},
		Outcomes: map[string]string{
			"true":  "The request has at least one of the two headers.",
			"false": "The request has neither header, or its `Referer` is not accepted.",
		},
	}
}

// Process copies the username and password from the request's headers into the login state, and
// takes the outcome "true". It takes "false" if both headers are missing or the Referer is not
// allowed.
func (n zeroPageLogin) Process(c *node.Context) (node.Action, error) {
	names, passwords := c.Request.Headers[n.usernameHeader], c.Request.Headers[n.passwordHeader]
	if len(names)+len(passwords) == 0 || !n.isRefererAllowed(c.Request.Headers["Referer"]) {
		return node.Goto(node.False), nil
	}
	if len(names) > 1 || len(passwords) > 1 {
		return nil, fmt.Errorf("the request has %d %s and %d %s headers, one of each is allowed",
			len(names), n.usernameHeader, len(passwords), n.passwordHeader)
	}
	for _, name := range names {
		c.State.PutShared(node.KeyUsername, decodeRFC2047(name))
		c.NameEntered = true
	}
	for _, password := range passwords {
		c.State.PutTransient(node.KeyPassword, decodeRFC2047(password))
	}
	return node.Goto(node.True), nil
}

// isRefererAllowed reports whether the request's Referer header is acceptable. As in PingAM, the
// allowlist applies only if the node also rejects requests without a Referer.
func (n zeroPageLogin) isRefererAllowed(referers []string) bool {
	return n.allowAnyReferer || slices.ContainsFunc(referers, func(r string) bool {
		return slices.Contains(n.allowedReferers, r)
	})
}

// decodeRFC2047 decodes the MIME encoded words (RFC 2047) in a header value. It returns value
// unchanged if decoding fails.
func decodeRFC2047(value string) string {
	var decoder mime.WordDecoder
	decoded, err := decoder.DecodeHeader(value)
	if err != nil {
		return value
	}
	return decoded
}
