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
	"sojourn/actors/script"
	"sojourn/actors/tree"
)

// restTime is how long a journey waits for another server at most. It is less than a request may
// take, so that the journey can go on.
const restTime = 8 * time.Second

// Outcomes of RESTNode besides those that it is told of.
const (
	anyResponse tree.Outcome = "NOMATCHRESPONSE"
	noResponse  tree.Outcome = "ERROR"
)

// rest calls another server with values of the state, keeps parts of the answer there, and goes
// on by it.
type rest struct {
	method, url, body  string
	kind               bodyKind
	query, headers     map[string]string
	login              string // "user:password" for Basic, empty for none
	certificate        string // with its key, to show; empty for none
	time               time.Duration
	codes              []string // outcomes by the status, such as 200 and 4xx
	statusKey, bodyKey string   // of the state
	parts              map[string]jp.Expr
	outcomes           map[string]jp.Expr
}

func restType() node.Type {
	return node.Type{Name: "RESTNode", Title: "HTTP Client", Help: describeRest(), CustomOutcomes: true, New: newREST}
}

func describeRest() node.Help {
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

func newREST(c *node.Config) (node.Node, error) {
	n := rest{
		url:       c.String("restURL", "Rest URL", node.Required),
		method:    c.String("requestMode", "Request Method", node.Default("GET"), node.OneOf("GET", "POST", "PUT", "DELETE", "PATCH", "HEAD")),
		query:     c.StringMap("queryParamsMap", "Query Parameters", node.Secret("restURL")),
		headers:   c.StringMap("headersMap", "Headers", node.Secret("restURL")),
		login:     basicLogin(c),
		body:      c.String("payload", "Body Content"),
		kind:      bodyKind(c.String("bodyType", "Body Content Encoding", node.Default("JSON"), node.OneOf("XWWWFORMURLENCODED", "JSON", "XML", "PLAIN", "CUSTOM"))),
		time:      min(time.Duration(c.Int("timeout", "Timeout (seconds)", node.Default(30), node.AtLeast(1)))*time.Second, restTime),
		codes:     c.StringList("responseCodes", "Response Codes"),
		statusKey: c.String("statusCodeReturn", "Status Code Shared State Variable"),
		bodyKey:   c.String("bodyReturn", "Returned Body Shared State Variable"),
	}
	parts, outcomes := c.StringMap("jpToSSMapper", "JSON Response Handler"), c.StringMap("jpToOutcomeMapper", "JSON Response Outcome Handler")
	bodyless := n.method == "GET" || n.method == "HEAD" || n.method == "DELETE"
	if sent := c.Bool("deleteRequestBody", "Send Body with DELETE") && n.method == "DELETE"; bodyless && !sent {
		n.body = ""
	}
	certificate, key := c.String("publicCert", "mTLS Public Certificate"), c.String("privateKey", "mTLS Private Key", node.Secret("restURL"))
	if c.Bool("usemTLS", "Use mTLS") { // exports have both also where they are not used
		n.certificate = certificate + "\n" + key
	}
	anyCertificate := c.Bool("disableCertChecks", "Disable Certificate Checks")
	c.Outcomes(outcomesOf(slices.Concat(n.codes, slices.Sorted(maps.Keys(outcomes))))...)
	c.Outcomes(anyResponse, noResponse)
	for _, text := range slices.Concat([]string{n.url, n.body, n.login, n.certificate}, slices.Collect(maps.Values(n.query)), slices.Collect(maps.Values(n.headers))) {
		c.Inputs(variablesOf(text)...)
	}

	if anyCertificate {
		return nil, errors.New("disableCertChecks: certificates are always checked: set it to false")
	}
	var err error
	if n.parts, err = pathsOf(parts); err != nil {
		return nil, fmt.Errorf("jpToSSMapper: %w", err)
	}
	if n.outcomes, err = pathsOf(outcomes); err != nil {
		return nil, fmt.Errorf("jpToOutcomeMapper: %w", err)
	}
	return n, nil
}

// inLines puts PEM back into lines that came as one, as variables often do.
func inLines(pem string) string {
	return regexp.MustCompile(`(-----(BEGIN|END) [A-Z ]+-----)|\s+`).ReplaceAllStringFunc(pem, func(part string) string {
		if strings.TrimSpace(part) == "" {
			return "\n"
		}
		return part
	})
}

func basicLogin(c *node.Config) string {
	user, password := c.String("basicAuthnUsername", `HTTP "Basic" Username`), c.String("basicAuthnPassword", `HTTP "Basic" Password`, node.Secret("restURL"))
	if !c.Bool("basicAuthn", `Use HTTP "Basic" Authentication`) {
		return ""
	}
	return user + ":" + password
}

// pathsOf reads JSONPaths. Those of AM's nodes often have a dot before a bracket.
func pathsOf(texts map[string]string) (map[string]jp.Expr, error) {
	paths := map[string]jp.Expr{}
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		path, err := jp.ParseString(strings.ReplaceAll(texts[name], ".[", "["))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		paths[name] = path
	}
	return paths, nil
}

func (n rest) Process(c *node.Context) (node.Action, error) {
	request := script.Request{Method: n.method, URL: n.address(c.State), Body: n.kind.fill(n.body, c.State), Headers: map[string][]string{}, Certificate: inLines(fill(n.certificate, c.State, asItStands))}
	if n.body != "" {
		request.Headers["Content-Type"] = []string{n.kind.contentType()}
	}
	if n.login != "" {
		request.Headers["Authorization"] = []string{"Basic " + base64.StdEncoding.EncodeToString([]byte(fill(n.login, c.State, asItStands)))}
	}
	for name, value := range n.headers {
		request.Headers[textproto.CanonicalMIMEHeaderKey(name)] = []string{fill(value, c.State, inLine)}
	}
	got := node.Do(c, node.CallServer{Request: request, Time: n.time, Once: true})
	if got.Fault != "" {
		return node.Goto(noResponse), nil
	}
	if n.statusKey != "" {
		c.State.PutShared(n.statusKey, float64(got.Answer.Status))
	}
	if n.bodyKey != "" {
		c.State.PutShared(n.bodyKey, got.Answer.Body)
	}
	return node.Goto(n.judge(c.State, got.Answer)), nil
}

// address is the URL with its query. A value that stands for its beginning may be a whole one.
func (n rest) address(s *node.State) string {
	url := n.url
	var whole string
	if at := variable.FindStringIndex(url); at != nil && at[0] == 0 {
		whole, url = fill(url[:at[1]], s, asItStands), url[at[1]:]
	}
	whole += fillURL(url, s)
	sign := "?"
	if strings.Contains(whole, "?") {
		sign = "&"
	}
	for _, name := range slices.Sorted(maps.Keys(n.query)) {
		whole += sign + fillURL(name, s) + "=" + fillURL(n.query[name], s)
		sign = "&"
	}
	return strings.ReplaceAll(whole, " ", "%20")
}

// judge keeps what is wanted of an answer, and says how to go on: by what is in it, else by its
// status, the whole of it before its first digit.
func (n rest) judge(s *node.State, answer script.Response) tree.Outcome {
	var body any
	isJSON := json.Unmarshal([]byte(answer.Body), &body) == nil // else it has no parts
	for name, path := range n.parts {
		if found := partOf(body, path); found != nil && isJSON {
			s.PutShared(name, found)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(n.outcomes)) {
		if matches(body, n.outcomes[name]) {
			return tree.Outcome(name)
		}
	}
	status := fmt.Sprint(answer.Status)
	for _, code := range []string{status, status[:1] + "xx"} {
		if slices.Contains(n.codes, code) {
			return tree.Outcome(code)
		}
	}
	return anyResponse
}

// partOf is what a path leads to: one value, or the list of all where it may be several.
func partOf(body any, path jp.Expr) any {
	found := path.Get(body)
	switch {
	case !path.Normal():
		return append([]any{}, found...)
	case len(found) == 0:
		return nil
	}
	return found[0]
}

// matches reports whether a path leads to anything. A filter at its beginning judges the items of
// a list, and of an object itself.
func matches(body any, path jp.Expr) bool {
	if _, isObject := body.(map[string]any); isObject && len(path) > 1 {
		if _, filters := path[1].(*jp.Filter); filters {
			body = []any{body}
		}
	}
	return len(path.Get(body)) > 0
}

// bodyKind is the language of a body.
type bodyKind string

const (
	bodyForm   bodyKind = "XWWWFORMURLENCODED"
	bodyJSON   bodyKind = "JSON"
	bodyXML    bodyKind = "XML"
	bodyPlain  bodyKind = "PLAIN"
	bodyCustom bodyKind = "CUSTOM" // as a header says
)

func (k bodyKind) contentType() string {
	kinds := map[bodyKind]string{bodyForm: "application/x-www-form-urlencoded", bodyJSON: "application/json", bodyXML: "application/xml"}
	return cmp.Or(kinds[k], "text/plain")
}
