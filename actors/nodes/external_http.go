package nodes

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/textproto"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/ohler55/ojg/jp"

	"sojourn/actors/node"
	"sojourn/actors/node/fact"
	"sojourn/actors/script"
	"sojourn/actors/tree"
)

// maxHTTPTimeout caps how long the HTTP Client node waits for a response. It is shorter than the
// timeout of the login request, so the journey can still handle the failure.
const maxHTTPTimeout = 8 * time.Second

// Outcomes that the HTTP Client node has in addition to the configured ones.
const (
	outcomeNoMatch    tree.Outcome = "NOMATCHRESPONSE"
	outcomeNoResponse tree.Outcome = "ERROR"
)

// httpClientNode is the node that sends an HTTP request built from login state values, saves parts
// of the response in shared state, and chooses an outcome from the response.
type httpClientNode struct {
	method, url, body  string
	format             bodyFormat
	query, headers     map[string]string
	basicAuth          string // "user:password" for HTTP Basic authentication, or empty
	clientCertPEM      string // certificate and private key for mutual TLS, or empty
	timeout            time.Duration
	statusOutcomes     []string // HTTP status codes or classes that are outcomes, such as "200" and "4xx"
	statusKey, bodyKey string   // shared state keys that receive the response's status code and body
	statePaths         map[string]jp.Expr
	outcomePaths       map[string]jp.Expr
}

func httpClientType() node.Type {
	return node.Type{Name: "RESTNode", Title: "HTTP Client", Help: describeHTTPClient(), CustomOutcomes: true, New: newHTTPClientNode}
}

func describeHTTPClient() node.Help {
	return node.Help{
		Category: node.CategoryExternal,
		Purpose: "Sends an HTTP request to an external REST API, and chooses an outcome from the response. " +
			"In the URL, query, headers and body, `${name}` inserts the value `name` from the login's state. " +
			"To insert part of a JSON value, add a path, as in `${name.$.items[0]}`. " +
			"Inserted values are escaped for their position. " +
			"If a cluster member fails during the HTTP call, Sojourn resends the request only if it is safe to repeat, such as a GET.",
		Attributes: map[string]string{
			"restURL":            "The URL to call. The server setting `scripts.hosts` must list its host.",
			"requestMode":        "The HTTP method.",
			"queryParamsMap":     "The query parameters, by name.",
			"headersMap":         "The request headers, by name.",
			"basicAuthnUsername": "The username for HTTP Basic authentication.",
			"basicAuthnPassword": "The password for HTTP Basic authentication.",
			"basicAuthn":         "Enables HTTP Basic authentication.",
			"payload": "The request body. A body that consists of only one variable is sent without escaping. " +
				"GET and HEAD requests have no body.",
			"bodyType": "The body's format, which sets the `Content-Type` and how inserted values are escaped. " +
				"With `CUSTOM`, set `Content-Type` in `headersMap`.",
			"timeout":          "How long to wait for the response, in seconds, capped at 8.",
			"responseCodes":    "The status codes that become outcomes, such as `200` or `4xx`. An exact code takes precedence over a class.",
			"statusCodeReturn": "The shared state key that receives the status code.",
			"bodyReturn":       "The shared state key that receives the response body.",
			"jpToSSMapper": "Copies parts of a JSON response into shared state. " +
				"Each key is a state key, and each value is a JSONPath expression. Functions such as `.length()` are not supported.",
			"jpToOutcomeMapper": "Chooses an outcome from a JSON response. Each key is an outcome, and each value is a JSONPath expression. " +
				"The first match in alphabetical order wins, and takes precedence over `responseCodes`.",
			"deleteRequestBody": "Sends `payload` with a DELETE request.",
			"publicCert":        "The client certificate for mutual TLS, in PEM format.",
			"privateKey":        "The private key for mutual TLS, in PEM format.",
			"usemTLS":           "Enables mutual TLS with `publicCert` and `privateKey`.",
			"disableCertChecks": "Must be false. Server certificates are always verified.",
		},
		Outcomes: map[string]string{
			"NOMATCHRESPONSE": "The response matches neither `jpToOutcomeMapper` nor `responseCodes`.",
			"ERROR":           "No response was received.",
		},
		Example: []string{
			"restURL: https://api.example.com/users/${username}",
			`responseCodes: ["200"]`,
			`then: {"200": Next, else: failure}`,
		},
	}
}

// newHTTPClientNode builds an HTTP Client node from its configuration. It rejects invalid JSONPath
// expressions and configurations that disable certificate verification.
func newHTTPClientNode(c *node.Config) (node.Node, error) {
	n := httpClientNode{
		url:            c.String("restURL", "Rest URL", node.Required),
		method:         c.String("requestMode", "Request Method", node.Default("GET"), node.OneOf("GET", "POST", "PUT", "DELETE", "PATCH", "HEAD")),
		query:          c.StringMap("queryParamsMap", "Query Parameters", node.Secret("restURL")),
		headers:        c.StringMap("headersMap", "Headers", node.Secret("restURL")),
		basicAuth:      readBasicAuth(c),
		body:           c.String("payload", "Body Content"),
		format:         bodyFormat(c.String("bodyType", "Body Content Encoding", node.Default("JSON"), node.OneOf("XWWWFORMURLENCODED", "JSON", "XML", "PLAIN", "CUSTOM"))),
		timeout:        min(time.Duration(c.Int("timeout", "Timeout (seconds)", node.Default(30), node.AtLeast(1)))*time.Second, maxHTTPTimeout),
		statusOutcomes: c.StringList("responseCodes", "Response Codes"),
		statusKey:      c.String("statusCodeReturn", "Status Code Shared State Variable"),
		bodyKey:        c.String("bodyReturn", "Returned Body Shared State Variable"),
	}
	statePaths, outcomes := c.StringMap("jpToSSMapper", "JSON Response Handler"), c.StringMap("jpToOutcomeMapper", "JSON Response Outcome Handler")
	bodyless := n.method == "GET" || n.method == "HEAD" || n.method == "DELETE"
	if sent := c.Bool("deleteRequestBody", "Send Body with DELETE") && n.method == "DELETE"; bodyless && !sent {
		n.body = ""
	}
	certificate, key := c.String("publicCert", "mTLS Public Certificate"), c.String("privateKey", "mTLS Private Key", node.Secret("restURL"))
	if c.Bool("usemTLS", "Use mTLS") { // exported journeys contain a certificate and key even if mutual TLS is off
		n.clientCertPEM = certificate + "\n" + key
	}
	skipCertChecks := c.Bool("disableCertChecks", "Disable Certificate Checks")
	c.Outcomes(toOutcomes(slices.Concat(n.statusOutcomes, slices.Sorted(maps.Keys(outcomes))))...)
	c.Outcomes(outcomeNoMatch, outcomeNoResponse)
	c.Always(fact.RunsScript)
	for _, template := range slices.Concat([]string{n.url, n.body, n.basicAuth, n.clientCertPEM}, slices.Collect(maps.Values(n.query)), slices.Collect(maps.Values(n.headers))) {
		c.Inputs(referencedStateKeys(template)...)
	}

	if skipCertChecks {
		return nil, errors.New("disableCertChecks: certificates are always checked: set it to false")
	}
	var err error
	if n.statePaths, err = parseJSONPaths(statePaths); err != nil {
		return nil, fmt.Errorf("jpToSSMapper: %w", err)
	}
	if n.outcomePaths, err = parseJSONPaths(outcomes); err != nil {
		return nil, fmt.Errorf("jpToOutcomeMapper: %w", err)
	}
	return n, nil
}

// restorePEMLineBreaks replaces the whitespace outside the BEGIN and END markers of pem with line
// breaks. PEM data that is stored in a variable often arrives as a single line.
func restorePEMLineBreaks(pem string) string {
	return regexp.MustCompile(`(-----(BEGIN|END) [A-Z ]+-----)|\s+`).ReplaceAllStringFunc(pem, func(part string) string {
		if strings.TrimSpace(part) == "" {
			return "\n"
		}
		return part
	})
}

// readBasicAuth returns the node's HTTP Basic credentials as "user:password", or "" if Basic
// authentication is disabled.
func readBasicAuth(c *node.Config) string {
	user, password := c.String("basicAuthnUsername", `HTTP "Basic" Username`), c.String("basicAuthnPassword", `HTTP "Basic" Password`, node.Secret("restURL"))
	if !c.Bool("basicAuthn", `Use HTTP "Basic" Authentication`) {
		return ""
	}
	return user + ":" + password
}

// parseJSONPaths compiles a map of JSONPath expressions. It accepts a dot before a bracket, as in
// "$.[0]", which is common in PingAM configurations.
func parseJSONPaths(expressions map[string]string) (map[string]jp.Expr, error) {
	paths := map[string]jp.Expr{}
	for _, name := range slices.Sorted(maps.Keys(expressions)) {
		path, err := jp.ParseString(strings.ReplaceAll(expressions[name], ".[", "["))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		paths[name] = path
	}
	return paths, nil
}

// Process sends the configured HTTP request, filled in with values from the login state, and saves
// parts of the response in shared state. The response's body or status code selects the outcome.
// Without a response, the outcome is ERROR.
func (n httpClientNode) Process(c *node.Context) (node.Action, error) {
	request := script.Request{Method: n.method, URL: n.buildURL(c.State), Body: n.format.expandBody(n.body, c.State), Headers: map[string][]string{}, Certificate: restorePEMLineBreaks(expandTemplate(n.clientCertPEM, c.State, noEscape))}
	if n.body != "" {
		request.Headers["Content-Type"] = []string{n.format.contentType()}
	}
	if n.basicAuth != "" {
		request.Headers["Authorization"] = []string{"Basic " + base64.StdEncoding.EncodeToString([]byte(expandTemplate(n.basicAuth, c.State, noEscape)))}
	}
	for name, value := range n.headers {
		request.Headers[textproto.CanonicalMIMEHeaderKey(name)] = []string{expandTemplate(value, c.State, escapeHeaderValue)}
	}
	result := node.Do(c, node.SendHTTPRequest{Request: request, Timeout: n.timeout, RecordResponse: true})
	if result.ErrorMessage != "" {
		return node.Goto(outcomeNoResponse), nil
	}
	if n.statusKey != "" {
		c.State.PutShared(n.statusKey, float64(result.Response.Status))
	}
	if n.bodyKey != "" {
		c.State.PutShared(n.bodyKey, result.Response.Body)
	}
	return node.Goto(n.handleResponse(c.State, result.Response)), nil
}

// buildURL returns the request URL and query, with variables replaced by URL-escaped state values.
// A variable at the very start is not escaped, because it may hold a complete URL.
func (n httpClientNode) buildURL(state *node.State) string {
	url := n.url
	var result string
	if loc := variablePattern.FindStringIndex(url); loc != nil && loc[0] == 0 {
		result, url = expandTemplate(url[:loc[1]], state, noEscape), url[loc[1]:]
	}
	result += expandURLTemplate(url, state)
	separator := "?"
	if strings.Contains(result, "?") {
		separator = "&"
	}
	for _, name := range slices.Sorted(maps.Keys(n.query)) {
		result += separator + expandURLTemplate(name, state) + "=" + expandURLTemplate(n.query[name], state)
		separator = "&"
	}
	return strings.ReplaceAll(result, " ", "%20")
}

// handleResponse copies the configured parts of the JSON response into shared state, and returns
// the node's outcome. A JSONPath match takes precedence, then the exact status code, then the
// status class, such as "4xx".
func (n httpClientNode) handleResponse(state *node.State, resp script.Response) tree.Outcome {
	var body any
	isJSON := json.Unmarshal([]byte(resp.Body), &body) == nil // values are extracted only from a JSON response
	for name, path := range n.statePaths {
		if found := evalJSONPath(body, path); found != nil && isJSON {
			state.PutShared(name, found)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(n.outcomePaths)) {
		if matchesJSONPath(body, n.outcomePaths[name]) {
			return tree.Outcome(name)
		}
	}
	status := fmt.Sprint(resp.Status)
	for _, code := range []string{status, status[:1] + "xx"} {
		if slices.Contains(n.statusOutcomes, code) {
			return tree.Outcome(code)
		}
	}
	return outcomeNoMatch
}

// evalJSONPath returns the value that path selects in body, or nil if there is none. If path can
// select several values, as with a wildcard, it returns a list of all matches.
func evalJSONPath(body any, path jp.Expr) any {
	found := path.Get(body)
	switch {
	case !path.Normal():
		return append([]any{}, found...)
	case len(found) == 0:
		return nil
	}
	return found[0]
}

// matchesJSONPath reports whether path selects anything in body. If path starts with a filter, the
// filter applies to the items of a list, or to an object as a whole.
func matchesJSONPath(body any, path jp.Expr) bool {
	if _, isObject := body.(map[string]any); isObject && len(path) > 1 {
		if _, isFilter := path[1].(*jp.Filter); isFilter {
			body = []any{body}
		}
	}
	return len(path.Get(body)) > 0
}

// bodyFormat is the format of a request body. It determines the Content-Type and how inserted
// values are escaped.
type bodyFormat string

const (
	bodyForm   bodyFormat = "XWWWFORMURLENCODED"
	bodyJSON   bodyFormat = "JSON"
	bodyXML    bodyFormat = "XML"
	bodyPlain  bodyFormat = "PLAIN"
	bodyCustom bodyFormat = "CUSTOM" // the node's configured headers specify the Content-Type
)

func (f bodyFormat) contentType() string {
	contentTypes := map[bodyFormat]string{bodyForm: "application/x-www-form-urlencoded", bodyJSON: "application/json", bodyXML: "application/xml"}
	return cmp.Or(contentTypes[f], "text/plain")
}
