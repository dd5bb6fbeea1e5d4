package realm

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"
)

// Webhook is an HTTP request that reports the end of a session, or that delivers a message such as
// an SMS. In its URL, body and headers, "${name}" is replaced with a session property or a field of
// the message.
type Webhook struct {
	// Method is GET, POST or PUT.
	Method string
	// URL is the http or https URL that the webhook calls. Each "${name}" in it is replaced with a
	// session property or a field of the message being delivered. To prevent SSRF, the scheme and
	// host cannot contain variables.
	URL string
	// Body is the body of the webhook's HTTP request. Each "${name}" in it is replaced with a
	// session property or a field of the message being delivered, and the rest is sent unchanged.
	Body string
	// Headers are sent in addition to the standard request headers.
	Headers map[string]string
}

// Limits on a webhook's definition.
const (
	maxWebhookURLBytes    = 2 << 10
	maxWebhookBodyBytes   = 64 << 10
	maxWebhookHeaders     = 32
	maxWebhookHeaderBytes = 4 << 10 // for one header's name and value together
	maxWebhookNameBytes   = 128
)

// CheckWebhookName returns an error if name is not a valid webhook name. Names cannot contain "|",
// because a session stores its webhook names in one property, separated by "|".
func CheckWebhookName(name string) error {
	if name == "" || len(name) > maxWebhookNameBytes || strings.ContainsFunc(name, func(c rune) bool { return c < ' ' || c == '|' || c == '/' || c == 0x7f }) {
		return &SettingError{Attribute: "_id", Detail: fmt.Sprintf("the name must have 1 to %d bytes and must not contain \"|\" or \"/\"", maxWebhookNameBytes)}
	}
	return nil
}

// CheckWebhookHost returns an error unless host is one host name or IP address, with an optional port.
func CheckWebhookHost(host string) error {
	if host == "" || strings.ContainsAny(host, "/*@ ") {
		return fmt.Errorf("%.300q is not a host such as hooks.example.com or hooks.example.com:8080", host)
	}
	return nil
}

// DecodeWebhook parses and validates a document of KindWebhook. It ignores unknown fields. Every
// error is a *SettingError.
func DecodeWebhook(raw json.RawMessage) (Webhook, error) {
	var w struct {
		Method  string            `json:"method"`
		URL     string            `json:"url"`
		Body    string            `json:"body"`
		Headers map[string]string `json:"headers"`
	}
	if err := json.Unmarshal(raw, &w); err != nil {
		return Webhook{}, &SettingError{Attribute: "webhook", Detail: "url, body and method must be strings, and headers must be an object of strings"}
	}
	if w.Method = cmp.Or(w.Method, "POST"); !slices.Contains([]string{"GET", "POST", "PUT"}, w.Method) {
		return Webhook{}, &SettingError{Attribute: "method", Detail: "must be GET, POST or PUT"}
	}
	if err := checkWebhookURL(w.URL); err != nil {
		return Webhook{}, err
	}
	if len(w.Body) > maxWebhookBodyBytes {
		return Webhook{}, &SettingError{Attribute: "body", Detail: fmt.Sprintf("longer than %d bytes", maxWebhookBodyBytes)}
	}
	if len(w.Headers) > maxWebhookHeaders {
		return Webhook{}, &SettingError{Attribute: "headers", Detail: fmt.Sprintf("more than %d headers", maxWebhookHeaders)}
	}
	for name, value := range w.Headers {
		if err := checkWebhookHeader(name, value); err != nil {
			return Webhook{}, err
		}
	}
	return Webhook{Method: w.Method, URL: w.URL, Body: w.Body, Headers: w.Headers}, nil
}

// checkWebhookURL returns an error unless rawURL is an http or https URL with a fixed host that all
// URL parsers read in the same way.
func checkWebhookURL(rawURL string) error {
	invalid := func(detail string) error { return &SettingError{Attribute: "url", Detail: detail} }
	if len(rawURL) > maxWebhookURLBytes {
		return invalid(fmt.Sprintf("longer than %d bytes", maxWebhookURLBytes))
	}
	if strings.ContainsFunc(rawURL, func(c rune) bool { return c <= ' ' || c == '\\' || c == 0x7f }) {
		return invalid("contains a space, a backslash or a control character")
	}
	u, err := url.Parse(rawURL)
	switch {
	case err != nil:
		return invalid("not a URL")
	case u.Scheme != "http" && u.Scheme != "https":
		return invalid("the scheme must be http or https")
	case u.Hostname() == "" || u.User != nil || u.Fragment != "" || strings.Contains(u.Host, "$"):
		return invalid("the URL needs a host without variables, and must not have a user or a fragment")
	}
	return nil
}

// checkWebhookHeader returns a *SettingError if a webhook's custom HTTP header is malformed, too
// long, or one that the HTTP connection sets itself.
func checkWebhookHeader(name, value string) error {
	invalid := func(detail string) error { return &SettingError{Attribute: "headers", Detail: detail} }
	switch lowerName := strings.ToLower(name); {
	case name != "" && !httpguts.ValidHeaderFieldName(name):
		return invalid("invalid HTTP header name")
	case name == "" || len(name)+len(value) > maxWebhookHeaderBytes:
		return invalid(fmt.Sprintf("a header has an empty name or is longer than %d bytes", maxWebhookHeaderBytes))
	case isForbiddenHeader(lowerName):
		return invalid(lowerName + " is set by the HTTP connection and cannot be configured")
	case strings.ContainsFunc(value, func(c rune) bool { return c < ' ' && c != '\t' || c == 0x7f }):
		return invalid("control character in the value of " + lowerName)
	}
	return nil
}

// isForbiddenHeader reports whether a lowercase header name controls the connection or the
// request's framing. Webhooks cannot set such headers.
func isForbiddenHeader(lowerName string) bool {
	switch lowerName {
	case "host", "content-length", "transfer-encoding", "connection", "keep-alive", "upgrade", "te", "trailer", "expect":
		return true
	}
	return strings.HasPrefix(lowerName, "proxy-")
}
