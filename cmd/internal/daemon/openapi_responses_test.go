package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/getkin/kin-openapi/openapi3"
)

// exchange is a request and its expected status. The files in testdata/openapi run in order against
// one member, and have this format:
//
//	CALLER METHOD PATH STATUS
//	  header NAME: VALUE
//	  body LINE
//	  capture VARIABLE REGEXP
//	  press BUTTON
//
// CALLER is anonymous, operator, or user for the session in the variable "token". A capture stores
// the first group of REGEXP, which is matched against the Location header and the response body.
// ${VARIABLE} is replaced everywhere; "user" and "password" are those of the demo user.
//
// The CALLER browser sends that session as a cookie, and the body as a form. For press, see fillForm.
type exchange struct {
	position                     string
	caller, method, path, status string
	headers, body, captures      []string
	button                       string
}

func readExchanges(t *testing.T, dir string) (all []exchange) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join("testdata", dir, "*.txt"))
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for i, line := range strings.Split(string(text), "\n") {
			position, fields := fmt.Sprintf("%s:%d", file, i+1), strings.Fields(line)
			keyword, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
			switch last := len(all) - 1; {
			case keyword == "" || keyword == "#":
			case keyword == "header":
				all[last].headers = append(all[last].headers, rest)
			case keyword == "body":
				all[last].body = append(all[last].body, rest)
			case keyword == "press":
				all[last].button = rest
			case keyword == "capture":
				all[last].captures = append(all[last].captures, rest)
			case len(fields) == 4 && slices.Contains([]string{"anonymous", "user", "browser", "operator"}, keyword):
				all = append(all, exchange{position: position, caller: keyword, method: fields[1], path: fields[2], status: fields[3]})
			default:
				t.Fatalf("%s: invalid line", position)
			}
		}
	}
	return all
}

// runExchanges validates each exchange against the document, and requires one for each route.
func runExchanges(t *testing.T, m *member, doc *openapi3.T) {
	t.Helper()
	for _, schema := range doc.Components.Schemas {
		forbidUnknownFields(schema.Value)
	}
	described, untested := listDescribedRoutes(doc), listDescribedRoutes(doc)
	variables := map[string]string{"user": m.demo.User, "password": m.demo.Password}
	for _, e := range readExchanges(t, "openapi") {
		got := sendRequest(t, m, e, variables)
		if strconv.Itoa(got.status) != e.status {
			t.Fatalf("%s: status %d, want %s: %.500s", e.position, got.status, e.status, got.body)
		}
		capture(t, e, got, variables)
		path := findPath(doc, strings.TrimPrefix(got.request.URL.Path, m.config.HTTP.Path))
		r := route{e.method, path, got.request.URL.Query().Get("_action")}
		if _, ok := described[r]; !ok {
			t.Errorf("%s: openapi.yaml does not describe this request", e.position)
			continue
		}
		delete(untested, r)
		item := doc.Paths.Value(path)
		if err := validateResponse(item.GetOperation(r.method), r.action, got); err != nil {
			t.Errorf("%s: response to %s: %v", e.position, r, err)
		}
		if got.status >= http.StatusBadRequest {
			continue // the request may be invalid on purpose
		}
		if err := validateRequest(item.GetOperation(r.method), r.action, got); err != nil {
			t.Errorf("%s: request %s: %v", e.position, r, err)
		}
	}
	for r := range untested {
		t.Errorf("testdata/openapi has no request for %s", r)
	}
}

// forbidUnknownFields makes an object schema strict unless it specifies additionalProperties, so
// that an undocumented field fails the test. The published schemas stay open for later releases.
func forbidUnknownFields(s *openapi3.Schema) {
	if len(s.Properties) > 0 && s.AdditionalProperties.Has == nil && s.AdditionalProperties.Schema == nil {
		s.AdditionalProperties.Has = new(false)
	}
}

// recording is a request that was sent, and its response.
type recording struct {
	request     *http.Request
	requestBody string
	status      int
	header      http.Header
	body        string
}

// sendRequest sends the request of an exchange.
func sendRequest(t *testing.T, m *member, e exchange, variables map[string]string) recording {
	t.Helper()
	got, err := e.send(t.Context(), http.DefaultTransport, m, variables)
	if err != nil {
		t.Fatalf("%s: %v", e.position, err)
	}
	return got
}

// send sends the request of e to m, and does not follow redirects.
func (e exchange) send(ctx context.Context, transport http.RoundTripper, m *member, variables map[string]string) (recording, error) {
	expand := func(text string) string { return os.Expand(text, func(name string) string { return variables[name] }) }
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	sent := expand(strings.Join(e.body, "\n"))
	request, err := http.NewRequestWithContext(ctx, e.method, m.base+expand(e.path), strings.NewReader(sent))
	if err != nil {
		return recording{}, err
	}
	request.Close = true
	request.Header.Set("Content-Type", "application/json")
	switch e.caller {
	case "operator":
		request.Header.Set(m.operatorHeader()[0], m.operatorHeader()[1])
	case "browser":
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		request.Header.Set("Cookie", m.config.Cookie.Name+"="+variables["token"])
	case "user":
		request.Header.Set(m.config.Cookie.Name, variables["token"])
	}
	for _, line := range e.headers {
		name, value, _ := strings.Cut(expand(line), ": ")
		request.Header.Set(name, value)
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return recording{}, err
	}
	defer response.Body.Close()
	var body []byte
	if response.Header.Get("Content-Type") != "text/event-stream" { // which does not end
		body, err = io.ReadAll(response.Body)
	}
	return recording{request, sent, response.StatusCode, response.Header, string(body)}, err
}

// capture stores the captures of an exchange in variables.
func capture(t *testing.T, e exchange, got recording, variables map[string]string) {
	t.Helper()
	for _, line := range e.captures {
		name, pattern, _ := strings.Cut(line, " ")
		match := regexp.MustCompile(pattern).FindStringSubmatch(got.header.Get("Location") + got.body)
		if match == nil {
			t.Fatalf("%s: no %s in response %d: %.500s", e.position, name, got.status, got.body)
		}
		variables[name] = match[1]
	}
}

// findPath returns the path of the document that matches a request, or "". It prefers literal
// segments to parameters.
func findPath(doc *openapi3.T, requested string) string {
	segments := strings.Split(requested, "/")
	for _, path := range doc.Paths.InMatchingOrder() {
		if slices.EqualFunc(strings.Split(path, "/"), segments, func(want, got string) bool { return want == got || strings.HasPrefix(want, "{") }) {
			return path
		}
	}
	return ""
}

func validateRequest(operation *openapi3.Operation, action string, got recording) error {
	query := got.request.URL.Query()
	for _, p := range operation.Parameters {
		if p.Value.In == openapi3.ParameterInQuery && p.Value.Required && !query.Has(p.Value.Name) {
			return fmt.Errorf("the server does not require the parameter %s", p.Value.Name)
		}
	}
	for name := range query {
		if operation.Parameters.GetByInAndName(openapi3.ParameterInQuery, name) == nil {
			return fmt.Errorf("the parameter %s is not described", name)
		}
	}
	if got.requestBody == "" {
		return nil
	}
	if operation.RequestBody == nil {
		return errors.New("the body is not described")
	}
	return validateBody(operation.RequestBody.Value.Content, action, got.request.Header, got.requestBody)
}

// validateResponse requires an explicit description of the status: "default" does not count.
func validateResponse(operation *openapi3.Operation, action string, got recording) error {
	described := operation.Responses.Value(strconv.Itoa(got.status))
	if described == nil {
		return fmt.Errorf("status %d is not described", got.status)
	}
	for name, header := range described.Value.Headers {
		if header.Value.Required && got.header.Get(name) == "" {
			return fmt.Errorf("the header %s is missing", name)
		}
	}
	if got.body == "" && len(described.Value.Content) == 0 {
		return nil
	}
	return validateBody(described.Value.Content, action, got.header, got.body)
}

// validateBody checks the media type of a body, and the schema of a JSON body.
func validateBody(content openapi3.Content, action string, header http.Header, body string) error {
	mediaType, _, err := mime.ParseMediaType(header.Get("Content-Type"))
	if err != nil || content[mediaType] == nil {
		return fmt.Errorf("the content type %q is not described", header.Get("Content-Type"))
	}
	if mediaType != "application/json" {
		return nil
	}
	var value any
	if err := json.Unmarshal([]byte(body), &value); err != nil {
		return err
	}
	return selectSchema(content[mediaType].Schema.Value, action).VisitJSON(value, openapi3.EnableJSONSchema2020())
}

// selectSchema returns the alternative whose title lists the action, or else the whole schema.
func selectSchema(schema *openapi3.Schema, action string) *openapi3.Schema {
	for _, alternative := range schema.AnyOf {
		if action != "" && slices.Contains(strings.Split(alternative.Value.Title, ", "), action) {
			return alternative.Value
		}
	}
	return schema
}
