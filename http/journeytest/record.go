package journeytest

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"sojourn/actors/callback"
	"sojourn/internal/realm"
)

const (
	// propertyUserID is the session property that names the user.
	propertyUserID = "UserId"
	// maxRecordedPromptBytes excludes long prompts, which are often reworded, from recorded cases.
	maxRecordedPromptBytes = 60
)

// errCaseNameTaken means that a test file has a different case with the same name.
var errCaseNameTaken = errors.New("another test has this name: choose a different one")

// describeCallbacks returns the expectation that a page has these callbacks.
func describeCallbacks(callbacks []callback.Callback) []expectedCallback {
	expected := make([]expectedCallback, len(callbacks))
	for i, c := range callbacks {
		expected[i].callbackType = string(c.Type)
		if prompt := callbackPrompt(c); c.Interactive() && len(prompt) <= maxRecordedPromptBytes {
			expected[i].prompt = prompt
		}
	}
	return expected
}

// recordExpectations makes the recorded case expect the last reply and the captured emails.
func (t *Trial) recordExpectations(d *localDriver, last reply) {
	c := &t.recorded
	c.wantEmails = d.sandbox.sentEmails
	switch {
	case last.suspended:
		c.wantEnd.result = resultSuspended
	case last.result == "":
		c.steps = append(c.steps, step{wantCallbacks: describeCallbacks(last.callbacks)})
	case last.cause != nil:
		c.wantEnd.result = resultError
	case last.result == resultFailure:
		c.wantEnd = expectedEnd{resultFailure, last.message}
	default:
		c.wantEnd.result = resultSuccess
		if t.End.User != "" {
			c.wantSession = map[string]string{propertyUserID: t.End.User}
		}
	}
}

// AppendCase returns the subject's test file with the login as a new case, and with the default
// users that the file lacks. Comments are retained. If the file already has this case, it is
// returned unchanged.
func (t *Trial) AppendCase(name string) (string, error) {
	if t.Stopped != "" {
		return "", errors.New("a login that was stopped cannot be saved as a test")
	}
	text := t.subject.Tests
	if text == "" {
		text = newFileText(t.subject.Realm, t.recorded.journey)
	} else if _, err := ParseFile([]byte(text)); err != nil {
		return "", fmt.Errorf("the test file is invalid: %w", err)
	}
	text, err := editFile(text, func(root *yaml.Node) error { return t.addToFile(root, name) })
	if err != nil {
		return "", err
	}
	f, err := ParseFile([]byte(text))
	if err != nil {
		return "", fmt.Errorf("the login cannot be written as a test: %w", err)
	}
	added := f.Cases[len(f.Cases)-1]
	first := f.Cases[slices.IndexFunc(f.Cases, func(c Case) bool { return c.Name == added.Name })]
	if first.Line == added.Line {
		return text, nil
	}
	if first.Line = added.Line; !reflect.DeepEqual(first, added) {
		return "", errCaseNameTaken
	}
	return t.subject.Tests, nil
}

// newFileText returns a test file without users and cases.
func newFileText(r realm.Name, journey string) string {
	_, journeysFile := FileNames(journey)
	text := fmt.Sprintf("journeys: %s\njourney: %q\n", journeysFile, journey)
	if r != realm.Root {
		text += fmt.Sprintf("realm: %q\n", r)
	}
	return text + "\nusers: {}\n\ncases: []\n"
}

// addToFile adds the new users and the recorded case to the top-level mapping of a test file.
func (t *Trial) addToFile(root *yaml.Node, name string) error {
	users, err := findOrAddCollection(root, "users", yaml.MappingNode)
	if err != nil {
		return err
	}
	for _, user := range sortedKeys(t.newUsers) {
		spec := &yaml.Node{}
		if err := spec.Encode(t.newUsers[user].toYAML()); err != nil {
			return err
		}
		spec.Style = yaml.FlowStyle
		users.Content = append(users.Content, newString(user), spec)
	}
	cases, err := findOrAddCollection(root, "cases", yaml.SequenceNode)
	if err != nil {
		return err
	}
	recorded := t.recorded.toYAML()
	if recorded.Name = name; recorded.Journey == t.file.defaultJourney {
		recorded.Journey = ""
	}
	added := &yaml.Node{}
	if err := added.Encode(recorded); err != nil {
		return err
	}
	if len(cases.Content) > 0 {
		added.HeadComment = blankLine
	}
	cases.Content = append(cases.Content, added)
	return nil
}

func (u userSpec) toYAML() map[string]any {
	attributes := map[string]any{}
	for name, values := range u {
		if attributes[name] = values; len(values) == 1 {
			attributes[name] = values[0]
		}
	}
	return attributes
}

// caseYAML is a recorded test case in the format of the file.
type caseYAML struct {
	Name       string            `yaml:"name"`
	Journey    string            `yaml:"journey,omitempty"`
	ForceStart bool              `yaml:"forceStart,omitempty"`
	SignedIn   string            `yaml:"signedIn,omitempty"`
	Settings   map[string]any    `yaml:"settings,flow"`
	Steps      []any             `yaml:"steps,omitempty"`
	Calls      []any             `yaml:"calls,omitempty"`
	Emails     []any             `yaml:"mails,flow"`
	End        any               `yaml:"end,flow,omitempty"`
	Session    map[string]string `yaml:"session,flow,omitempty"`
}

func (c *Case) toYAML() caseYAML {
	out := caseYAML{Journey: c.journey, ForceStart: c.forceStart, SignedIn: c.signedInUser, Settings: c.settings, Session: c.wantSession}
	for i := range c.steps {
		out.Steps = append(out.Steps, c.steps[i].toYAML())
	}
	for _, call := range c.calls {
		response := map[string]any{"status": call.status, "body": call.body.any}
		if call.unreachable {
			response = map[string]any{"down": true}
		}
		out.Calls = append(out.Calls, map[string]any{call.request: response})
	}
	for _, m := range c.wantEmails {
		expected := map[string]string{"to": m.to}
		if m.template != "" {
			expected["template"] = m.template
		}
		out.Emails = append(out.Emails, expected)
	}
	if c.wantEnd.message != "" {
		out.End = map[string]string{c.wantEnd.result: c.wantEnd.message}
	} else if c.wantEnd.result != "" {
		out.End = c.wantEnd.result
	}
	return out
}

// stepYAML is a recorded step in the format of the file.
type stepYAML struct {
	Ask      []any  `yaml:"ask,flow"`
	Provider any    `yaml:"provider,flow,omitempty"`
	Phone    string `yaml:"phone,omitempty"`
	Answer   any    `yaml:"answer,flow,omitempty"`
}

func (s *step) toYAML() any {
	switch {
	case s.inOtherBrowser:
		return "resume elsewhere"
	case s.resume:
		return "resume"
	}
	out := stepYAML{Provider: s.providerClaims.any, Phone: s.phoneAction}
	for _, c := range s.wantCallbacks {
		if c.prompt == "" {
			out.Ask = append(out.Ask, c.callbackType)
		} else {
			out.Ask = append(out.Ask, map[string]string{c.callbackType: c.prompt})
		}
	}
	if s.answers != nil {
		answers := []any{}
		for _, a := range s.answers {
			answers = append(answers, a.toYAML())
		}
		for len(answers) > 0 && answers[len(answers)-1] == nil { // omitted answers keep their defaults too
			answers = answers[:len(answers)-1]
		}
		out.Answer = answers
	}
	return out
}

func (a answer) toYAML() any {
	switch {
	case a.keepDefault:
		return nil
	case a.stateKey != "":
		return map[string]string{"state": a.stateKey}
	case a.device != "":
		return map[string]string{"use": a.device}
	case len(a.otherInputs) > 0:
		return append([]string{a.literal}, a.otherInputs...)
	}
	return a.literal
}

// FileNames returns portable names for the test file of a journey and for the file that defines the journey.
func FileNames(journey string) (tests, journeys string) {
	base := strings.Map(func(r rune) rune {
		if 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' {
			return r
		}
		return '_'
	}, journey)
	return base + ".test.yaml", base + ".journeys.json"
}
