package journeytest

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"sojourn/actors/callback"
	"sojourn/actors/journey"
	"sojourn/actors/node"
	"sojourn/actors/script"
	"sojourn/actors/tree"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// Limits of an interactive login.
const (
	maxActions     = 50
	maxStateValues = 200 // that are displayed
)

// Subject is a journey to try, with its surroundings.
type Subject struct {
	Realm realm.Name
	// Journeys holds the inner journeys, followed by the journey under test.
	Journeys []tree.Journey
	// Settings are the realm's settings.
	Settings []wire.SettingInForce
	// Tests is the journey's test file, or empty. The login uses the file's users, variables and secrets.
	Tests string
}

func (s *Subject) tree() *tree.Tree { return s.Journeys[len(s.Journeys)-1].Tree }

// Attempt is everything that a person has done in an interactive login. The sandbox is
// deterministic, so replaying an Attempt restores the login.
type Attempt struct {
	// SignedIn names the test user who has a session at the start, if any.
	SignedIn string   `json:"signedIn,omitempty"`
	Actions  []Action `json:"actions,omitempty"`
	// Responses holds the responses to HTTP calls by Call.Request. Other calls find the server down.
	Responses map[string]Response `json:"responses,omitempty"`
}

// Action is a person's response to one page.
type Action struct {
	// Answers has an answer for each callback, or is empty to submit the defaults.
	Answers []callback.Answer `json:"answers,omitempty"`
	// Shortcut is one of Trial.Shortcuts, or empty.
	Shortcut string `json:"shortcut,omitempty"`
}

// Response is the mock response to an HTTP call. The status zero means that the server is down.
type Response struct {
	Status int    `json:"status,omitempty"`
	Body   string `json:"body,omitempty"`
}

// Trial is the state of an interactive login after an Attempt.
type Trial struct {
	// Attempt has the actions that were applied. If one did not fit its page, Rejected gives the
	// reason, and that action and all later ones are dropped.
	Attempt  Attempt
	Rejected string
	Users    []User

	// Page is the page that waits for the user, or nil. WaitingAt is the node of the journey that shows
	// it, or that has called the inner journey that does.
	Page      *wire.Step
	WaitingAt tree.NodeID
	// Shortcuts names the user actions that can be simulated now, such as entering the current TOTP code.
	Shortcuts []string
	// End is set once the login has ended.
	End *End
	// Stopped explains why the sandbox could not continue, if neither Page nor End is set.
	Stopped string

	Path   []journey.Visit
	State  []StateValue
	Emails []Email
	Calls  []Call
	Log    []string

	subject Subject
	file    File
	// newUsers are the default users that the subject's test file lacks.
	newUsers map[string]userSpec
	// recorded is the test case that repeats the login and expects what happened.
	recorded Case
}

// End is the result of an interactive login.
type End struct {
	Success bool
	// User is the user who has signed in, and Message is what the user sees after a failure.
	User, Message string
	// Error is set if an error, not an outcome, caused the failure.
	Error string
}

// StateValue is an entry of the node state. Value is JSON.
type StateValue struct{ Key, Value string }

// Email is a captured email or text message.
type Email struct{ To, Subject, Body string }

// Call is an HTTP call of a script or node, with the response that the sandbox gave.
type Call struct {
	Response

	// Request is the method and the URL.
	Request string
	// AfterActions is the number of actions that led to the call.
	AfterActions int
}

// Try replays an attempt in the sandbox.
func (r *Runner) Try(ctx context.Context, subject Subject, attempt Attempt) (trial *Trial, err error) {
	err = r.runWithinLimits(ctx, func(ctx context.Context) error {
		if trial, err = r.replay(ctx, subject, attempt); err != nil || trial.Rejected == "" {
			return err
		}
		rejected := trial.Rejected // replay again, because the rejected action may have had effects
		if trial, err = r.replay(ctx, subject, trial.Attempt); err == nil {
			trial.Rejected = rejected
		}
		return err
	})
	return trial, err
}

// replay starts a login and applies the attempt's actions until one is rejected.
func (r *Runner) replay(ctx context.Context, subject Subject, attempt Attempt) (*Trial, error) {
	t, err := newTrial(subject, attempt)
	if err != nil {
		return nil, err
	}
	d, current, err := t.start(ctx, r.runScript)
	for i := 0; err == nil && t.Rejected == "" && i < len(attempt.Actions); i++ {
		t.Attempt.Actions = attempt.Actions[:i+1]
		if current, t.Rejected, err = t.apply(ctx, d, current, attempt.Actions[i]); t.Rejected != "" {
			t.Attempt.Actions = attempt.Actions[:i]
		}
	}
	if d != nil {
		t.describeSandbox(d)
	}
	if err != nil {
		t.Stopped = r.explainStop(ctx, err)
		return t, nil
	}
	t.describeReply(d, current)
	t.recordExpectations(d, current)
	return t, nil
}

// newTrial returns a login that has not started, with its test users and settings.
func newTrial(subject Subject, attempt Attempt) (*Trial, error) {
	t := &Trial{subject: subject, Attempt: Attempt{SignedIn: attempt.SignedIn, Responses: attempt.Responses}}
	var err error
	if t.file, err = ParseFile([]byte(subject.Tests)); err != nil { // an invalid file must not prevent trying the journey
		t.file = File{Realm: subject.Realm, defaultJourney: subject.tree().Name}
	}
	t.addDefaultUsers()
	main := subject.tree()
	t.recorded = Case{journey: main.Name, signedInUser: attempt.SignedIn, forceStart: !main.Enabled || main.InnerOnly}
	t.recorded.settings, err = selectLoginSettings(subject.Settings)
	t.file.Cases = []Case{t.recorded}
	return t, err
}

// start runs the journey up to its first page. The driver is nil if the journey cannot be started.
func (t *Trial) start(ctx context.Context, runScript ScriptFunc) (*localDriver, reply, error) {
	suite, err := newSuite(t.file, tree.Export{Journeys: t.subject.Journeys}, runScript)
	if err != nil {
		return nil, reply{}, err
	}
	d, err := newLocalDriver(ctx, suite, &t.recorded)
	if err != nil {
		return nil, reply{}, err
	}
	d.sandbox.chooseResponse = t.respondTo
	first, err := d.start(ctx)
	return d, first, err
}

// apply runs an action as a step of a test case, and records that step. rejected is not empty if
// the action does not fit the current page.
func (t *Trial) apply(ctx context.Context, d *localDriver, current reply, a Action) (next reply, rejected string, err error) {
	const changed = "the journey has changed, so the login continues from the first page that differs"
	if len(t.recorded.steps) == maxActions {
		return current, fmt.Sprintf("a test login is limited to %d steps", maxActions), nil
	}
	if current.result != "" || len(a.Answers) > 0 && callback.Match(current.callbacks, a.Answers) != nil {
		return current, changed, nil
	}
	s := step{wantCallbacks: describeCallbacks(current.callbacks), answers: convertAnswers(current.callbacks, a.Answers)}
	if a.Shortcut != "" || current.suspended {
		shortcuts := d.listShortcuts(current)
		i := slices.IndexFunc(shortcuts, func(s shortcut) bool { return s.label == a.Shortcut })
		if i < 0 {
			return current, changed, nil
		}
		shortcuts[i].apply(&s)
	}
	d.referToSentCode(s.answers)
	t.recorded.steps = append(t.recorded.steps, s)
	return s.run(ctx, d, current, false)
}

// convertAnswers returns a test step's answers for a submitted page: one for each callback that has inputs.
func convertAnswers(callbacks []callback.Callback, submitted []callback.Answer) []answer {
	answers := []answer{}
	for i, c := range callbacks {
		switch {
		case !c.Interactive():
		case len(submitted) == 0:
			answers = append(answers, answer{keepDefault: true})
		default:
			answers = append(answers, convertAnswer(c, submitted[i].Values))
		}
	}
	return answers
}

// convertAnswer returns the shortest answer that submits values to c. It names an option by its
// text, which stays valid if the options are reordered.
func convertAnswer(c callback.Callback, values []any) answer {
	var texts []string
	changedInputs := 0
	for i, value := range values[:min(len(values), len(c.Input))] {
		if texts = append(texts, formatInput(value)); texts[i] != formatInput(c.Input[i].Value) {
			changedInputs = i + 1
		}
	}
	for _, option := range c.Options() {
		if selected, _ := parseCallbackValue(c, option.Text); selected == option.Value && slices.Index(texts, strconv.Itoa(option.Value)) == 0 {
			return answer{literal: option.Text}
		}
	}
	return answerWithInputs(texts[:changedInputs])
}

func formatInput(value any) string {
	switch v := value.(type) {
	case nil:
		return ""
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64)
	}
	return fmt.Sprint(value)
}

// referToSentCode replaces a typed one-time code with a reference to the state. The code itself
// changes with any edit that makes the journey use other random numbers.
func (d *localDriver) referToSentCode(answers []answer) {
	code := d.login.Values.GetString(node.KeyOTP)
	for i, a := range answers {
		if code != "" && a.literal == code {
			answers[i] = answer{stateKey: node.KeyOTP}
		}
	}
}

// respondTo chooses and records the response to an HTTP call.
func (t *Trial) respondTo(r script.Request) httpCall {
	request := r.Method + " " + r.URL
	response, isChosen := t.Attempt.Responses[request]
	if !isChosen {
		response = respondToCaptcha(r)
	}
	call := httpCall{request: request, status: response.Status, unreachable: response.Status == 0}
	isStructured := strings.HasPrefix(response.Body, "{") || strings.HasPrefix(response.Body, "[")
	if !isStructured || json.Unmarshal([]byte(response.Body), &call.body.any) != nil {
		call.body.any = response.Body
	}
	t.Calls = append(t.Calls, Call{Response: response, Request: request, AfterActions: len(t.Attempt.Actions)})
	t.recorded.calls = append(t.recorded.calls, call)
	return call
}

// describeSandbox sets the path, the state and everything that the sandbox has captured.
func (t *Trial) describeSandbox(d *localDriver) {
	t.Path, t.Log = d.visits, d.sandbox.logLines()
	for _, m := range d.sandbox.sentEmails {
		t.Emails = append(t.Emails, Email{m.to, m.subject, m.body})
	}
	state := &d.login.Values
	keys := slices.Concat(sortedKeys(state.Shared), sortedKeys(state.Secure), sortedKeys(state.Transient))
	slices.Sort(keys)
	keys = slices.Compact(keys)
	for _, key := range keys[:min(len(keys), maxStateValues)] {
		t.State = append(t.State, StateValue{truncate(key, maxTextBytes), truncate(formatValue(state.Get(key)), maxTextBytes)})
	}
}

// describeReply sets the current page or the result.
func (t *Trial) describeReply(d *localDriver, current reply) {
	if current.result == "" {
		asked := d.login.Asked
		t.Page = &wire.Step{Callbacks: asked.Callbacks, Header: asked.Header, Description: asked.Description, Stage: asked.Stage}
		t.WaitingAt = d.login.Frames[0].Node
		for _, s := range d.listShortcuts(current) {
			t.Shortcuts = append(t.Shortcuts, s.label)
		}
		return
	}
	t.End = &End{Success: current.result == resultSuccess, Message: current.message}
	if t.End.Success {
		t.End.User = current.sessionProperty(propertyUserID)
	}
	if current.cause != nil {
		t.End.Error = truncate(current.cause.Error(), maxTextBytes)
	}
}
