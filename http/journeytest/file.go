package journeytest

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"sojourn/internal/realm"
	"sojourn/internal/textfile"
)

// File is a parsed file of journey test cases.
type File struct {
	// Journeys lists the paths of the files or directories that define the journeys under test,
	// relative to the test file.
	Journeys []string
	Realm    realm.Name
	Cases    []Case

	defaultJourney     string
	users              map[string]userSpec
	providers          []string
	variables, secrets map[string]string
	// onGap, if set, is called when a login needs something that only a server has.
	onGap func(gap string)
}

// Case is one test case: a single login and its expected results. Anything that the case does not
// specify is not checked.
type Case struct {
	Name string
	Line int

	journey      string
	signedInUser string // name of the user who already has a session when the case starts
	readOnly     bool   // the user store rejects all writes
	forceStart   bool   // start the journey even if it is disabled or inner-only
	settings     settingsSpec
	headers      map[string]textfile.StringList
	parameters   map[string]textfile.StringList
	steps        []step
	wantEnd      expectedEnd
	wantSession  map[string]string
	wantState    map[string]jsonValue
	calls        []httpCall
	wantEmails   []email // emails that the login must send; nil skips the check
	wantUsers    map[string]userSpec
}

// jsonValue is a YAML value, converted to the Go types that encoding/json decodes to.
type jsonValue struct{ any }

// UnmarshalYAML decodes any YAML value into the Go types that encoding/json produces, such as
// float64 for numbers, so that it can be compared with decoded JSON.
func (v *jsonValue) UnmarshalYAML(n *yaml.Node) error {
	plain, err := textfile.ToJSONValue(n)
	if err != nil {
		return err
	}
	data, err := json.Marshal(plain) // the JSON round trip makes numbers float64, like those that they are compared with
	if err != nil {
		return err
	}
	return json.Unmarshal(data, &v.any)
}

// step is one request that the client sends in a test case.
type step struct {
	resume         bool
	inOtherBrowser bool               // resume the login in another browser, which has no session
	wantCallbacks  []expectedCallback // nil accepts any callbacks
	wantHeader     string
	answers        []answer // nil if the step specifies no answers
	// providerClaims and phoneAction specify what the simulated user does outside the login page in
	// this test step, before the answers are sent. providerClaims holds the claims that an external
	// identity provider returns, or "deny" if it rejects the sign-in. phoneAction is what the user
	// does in a push authenticator app, such as scan or approve.
	providerClaims jsonValue
	phoneAction    string
}

func (s *step) hasOutOfBandAction() bool { return s.phoneAction != "" || s.providerClaims.any != nil }

// expectedCallback describes a callback that a step expects. An empty prompt matches any prompt.
type expectedCallback struct{ callbackType, prompt string }

// answer specifies the value to submit for one callback.
type answer struct {
	target      string // type, prompt or attribute name of the callback; empty selects the callback by position
	keepDefault bool   // submit the callback's default value unchanged
	stateKey    string // submit the value that the journey's state has under this key
	device      string // submit the answer of this simulated device
	literal     string
	otherInputs []string // values of the callback's inputs after the first
}

// answerWithInputs returns the answer that submits values to a callback's inputs, in order.
func answerWithInputs(values []string) answer {
	if len(values) == 0 {
		return answer{keepDefault: true}
	}
	return answer{literal: values[0], otherInputs: values[1:]}
}

// expectedEnd is the expected result of a test case. The zero value means that the case specifies
// none.
type expectedEnd struct {
	result  string
	message string // expected failure or error message; empty matches any message
}

// These are the results that a test case can expect.
const (
	resultSuccess   = "success"
	resultFailure   = "failure"
	resultError     = "error" // the login failed with an error instead of reaching the Failure node
	resultSuspended = "suspended"
)

// httpCall is an HTTP request that a script is expected to make, with the response to return.
type httpCall struct {
	request     string // method and URL, such as "POST https://api.example.com/check"
	wantBody    jsonValue
	status      int
	headers     map[string]textfile.StringList
	body        jsonValue
	unreachable bool
}

// email is an email that was sent or is expected. In an expected email, empty fields match
// anything.
type email struct{ template, to, subject, body string }

// ParseFile parses a YAML file of journey test cases. Errors that have a line number are of type
// *textfile.YAMLError.
func ParseFile(data []byte) (File, error) {
	f := File{Realm: realm.Root}
	n, err := textfile.ParseYAML(data)
	if err == nil && n == nil {
		err = errors.New("the file is empty")
	}
	if err != nil {
		return f, err
	}
	var name string
	var journeys textfile.StringList
	err = textfile.DecodeFields(n, map[string]any{
		"journeys": &journeys, "realm": &name, "journey": &f.defaultJourney, "users": &f.users, "providers": &f.providers,
		"variables": &f.variables, "secrets": &f.secrets, "cases": &f.Cases,
	})
	if err != nil {
		return f, err
	}
	if f.Journeys = journeys; name != "" {
		if f.Realm, err = realm.Parse(name); err != nil {
			return f, err
		}
	}
	for i := range f.Cases {
		c := &f.Cases[i]
		if c.journey == "" {
			c.journey = f.defaultJourney
		}
		if c.journey == "" {
			return f, &textfile.YAMLError{Line: c.Line, Message: "journey is missing: set it in this case, or at the top of the file for all cases"}
		}
	}
	if len(f.Cases) == 0 {
		return f, textfile.NodeErrorf(n, "cases are missing")
	}
	return f, nil
}

// userSpec describes a test user by attribute name. It can include the keys "password", "status"
// and "devices".
type userSpec map[string]textfile.StringList

func (u userSpec) owns(device string) bool { return slices.Contains(u["devices"], device) }

// UnmarshalYAML decodes a test user, written either as only a password or as a mapping of
// attributes.
func (u *userSpec) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind == yaml.ScalarNode {
		*u = userSpec{"password": {n.Value}}
		return nil
	}
	pairs, err := textfile.MappingPairs(n)
	*u = userSpec{}
	for _, p := range pairs {
		var values textfile.StringList
		if err = p.Decode(&values); err != nil {
			return err
		}
		(*u)[p.Name()] = values
	}
	return err
}

// UnmarshalYAML decodes a test case and records its line number. The case must have a name.
func (c *Case) UnmarshalYAML(n *yaml.Node) error {
	c.Line = n.Line
	err := textfile.DecodeFields(n, map[string]any{
		"name": &c.Name, "journey": &c.journey, "signedIn": &c.signedInUser, "readOnly": &c.readOnly, "headers": &c.headers, "parameters": &c.parameters, "steps": &c.steps,
		"end": &c.wantEnd, "session": &c.wantSession, "state": &c.wantState, "calls": &c.calls, "mails": &c.wantEmails, "stored": &c.wantUsers,
		"forceStart": &c.forceStart, "settings": &c.settings,
	})
	if err == nil && c.Name == "" {
		err = textfile.NodeErrorf(n, "the case needs a name")
	}
	return err
}

// UnmarshalYAML decodes one step of a journey test case. A step is a list of answers, the string
// "resume" or "resume elsewhere" to continue a suspended login, or a mapping with the keys ask,
// answer, header, provider and phone.
func (s *step) UnmarshalYAML(n *yaml.Node) error {
	switch {
	case n.Kind == yaml.SequenceNode:
		return s.parseAnswers(n)
	case n.Kind == yaml.ScalarNode && (n.Value == "resume" || n.Value == "resume elsewhere"):
		s.resume, s.inOtherBrowser = true, n.Value != "resume"
		return nil
	case n.Kind != yaml.MappingNode:
		return textfile.NodeErrorf(n, `a step must be a list of answers, "resume", or a mapping with ask and answer, not %s`, textfile.DescribeNode(n))
	}
	var expected, answers yaml.Node
	err := textfile.DecodeFields(n, map[string]any{"ask": &expected, "answer": &answers, "header": &s.wantHeader, "provider": &s.providerClaims, "phone": &s.phoneAction})
	if _, isClaims := s.providerClaims.any.(map[string]any); err == nil && !isClaims && s.providerClaims.any != nil && s.providerClaims.any != actionDeny {
		err = textfile.NodeErrorf(n, "provider must be the user's claims, such as {sub: 1}, or %q", actionDeny)
	}
	if actions := []string{actionScan, actionApprove, actionDeny, actionWrongNumber, actionIgnore}; err == nil && s.phoneAction != "" && !slices.Contains(actions, s.phoneAction) {
		err = textfile.NodeErrorf(n, "phone must be one of %s, not %q", strings.Join(actions, ", "), s.phoneAction)
	}
	if s.hasOutOfBandAction() {
		s.answers = []answer{}
	}
	if err == nil && !expected.IsZero() {
		s.wantCallbacks, err = parseExpectedCallbacks(&expected)
	}
	if err == nil && !answers.IsZero() {
		err = s.parseAnswers(&answers)
	}
	return err
}

// parseExpectedCallbacks parses the "ask" key of a step: a callback type, a mapping from callback
// types to prompts, or a list of these.
func parseExpectedCallbacks(n *yaml.Node) ([]expectedCallback, error) {
	all := []expectedCallback{}
	switch n.Kind {
	case yaml.SequenceNode:
		for _, item := range n.Content {
			more, err := parseExpectedCallbacks(item)
			if err != nil {
				return nil, err
			}
			all = append(all, more...)
		}
	case yaml.MappingNode:
		pairs, err := textfile.MappingPairs(n)
		if err != nil {
			return nil, err
		}
		for _, p := range pairs {
			all = append(all, expectedCallback{p.Name(), p.Value.Value})
		}
	case yaml.DocumentNode, yaml.AliasNode, yaml.ScalarNode:
		all = append(all, expectedCallback{callbackType: n.Value})
	}
	return all, nil
}

// parseAnswers sets s.answers from a single answer, a list of answers in callback order, or a
// mapping from callbacks to answers.
func (s *step) parseAnswers(n *yaml.Node) error {
	s.answers = []answer{}
	if n.Kind != yaml.MappingNode {
		list := []*yaml.Node{n}
		if n.Kind == yaml.SequenceNode {
			list = n.Content
		}
		for _, item := range list {
			a, err := parseAnswer(item)
			if err != nil {
				return err
			}
			s.answers = append(s.answers, a)
		}
		return nil
	}
	pairs, err := textfile.MappingPairs(n)
	for _, p := range pairs {
		a, answerErr := parseAnswer(p.Value)
		if err == nil {
			err = answerErr
		}
		a.target = p.Name()
		s.answers = append(s.answers, a)
	}
	return err
}

// parseAnswer parses a test's answer to one callback: a literal string, null to keep the default,
// {state: KEY} for a value from the node state, {use: DEVICE} for a simulated device's response, or a
// list of strings for a callback with several inputs.
func parseAnswer(n *yaml.Node) (answer, error) {
	var a answer
	switch n.Kind {
	case yaml.MappingNode:
		return a, textfile.DecodeFields(n, map[string]any{"state": &a.stateKey, "use": &a.device})
	case yaml.ScalarNode:
		a.literal, a.keepDefault = n.Value, n.ShortTag() == "!!null"
		return a, nil
	case yaml.SequenceNode:
		var values textfile.StringList
		if err := values.UnmarshalYAML(n); err != nil || len(values) > 0 {
			return answerWithInputs(values), err
		}
	case yaml.DocumentNode, yaml.AliasNode:
	}
	return a, textfile.NodeErrorf(n, "an answer must be a string, a list of strings, {state: KEY} or {use: DEVICE}, not %s", textfile.DescribeNode(n))
}

// UnmarshalYAML decodes how a test case expects the login to end: a result such as "success", or a
// mapping from "failure" or "error" to the expected message.
func (e *expectedEnd) UnmarshalYAML(n *yaml.Node) error {
	e.result = n.Value
	if n.Kind == yaml.MappingNode {
		e.result = resultFailure
		if len(n.Content) > 0 && n.Content[0].Value == resultError {
			e.result = resultError
		}
		return textfile.DecodeFields(n, map[string]any{e.result: &e.message})
	}
	if e.result != resultSuccess && e.result != resultFailure && e.result != resultError && e.result != resultSuspended {
		return textfile.NodeErrorf(n, "the expected result must be success, failure, error or suspended, not %s", textfile.DescribeNode(n))
	}
	return nil
}

// UnmarshalYAML decodes an HTTP request that a test case expects a script to send, such as "GET
// https://…". The request is either a plain string or the only key of a mapping whose value
// describes the mock response. The default status is 200.
func (c *httpCall) UnmarshalYAML(n *yaml.Node) error {
	c.status, c.request = 200, n.Value
	if n.Kind == yaml.MappingNode {
		pairs, err := textfile.MappingPairs(n)
		if err != nil {
			return err
		}
		if len(pairs) != 1 {
			return textfile.NodeErrorf(n, "write a call like this: POST https://api.example.com/check: {status: 200}")
		}
		c.request = pairs[0].Name()
		err = textfile.DecodeFields(pairs[0].Value, map[string]any{"status": &c.status, "headers": &c.headers, "body": &c.body, "sent": &c.wantBody, "down": &c.unreachable})
		if err != nil {
			return err
		}
	}
	if method, url, ok := strings.Cut(c.request, " "); !ok || method != strings.ToUpper(method) || url == "" {
		return textfile.NodeErrorf(n, "a call must be a method and a URL, such as GET https://api.example.com/, not %s", textfile.DescribeNode(n))
	}
	return nil
}

// UnmarshalYAML decodes an expected email from the keys template, to, subject and text.
func (m *email) UnmarshalYAML(n *yaml.Node) error {
	return textfile.DecodeFields(n, map[string]any{"template": &m.template, "to": &m.to, "subject": &m.subject, "text": &m.body})
}
