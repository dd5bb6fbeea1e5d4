package journeytest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"sojourn/actors/callback"
	"sojourn/actors/script"
	"sojourn/actors/script/machine"
	"sojourn/actors/shortform"
	"sojourn/actors/tree"
	"sojourn/http/wire"
	"sojourn/internal/realm"
	"sojourn/internal/unavailable"
)

// newSubject returns a journey named T with the given nodes, which are YAML in flow style.
func newSubject(t *testing.T, nodes string) Subject {
	t.Helper()
	subject, err := parseSubject(nodes)
	if err != nil {
		t.Fatal(err)
	}
	return subject
}

func parseSubject(nodes string) (Subject, error) {
	raw, _, err := shortform.Expand([]byte("journeys: {T: {nodes: {" + nodes + "}}}"))
	if err != nil {
		return Subject{}, err
	}
	export, err := tree.DecodeExport(raw)
	return Subject{Realm: realm.Root, Journeys: export.Journeys}, errors.Join(err, export.Err())
}

const (
	signInNodes   = `Sign in: {type: PageNode, nodes: [UsernameCollectorNode, PasswordCollectorNode], then: Check}, `
	passwordNodes = signInNodes + `Check: {type: DataStoreDecisionNode, then: {true: success, false: failure}}`
)

func scriptNode(source, then string) string {
	return fmt.Sprintf(`Script: {type: ScriptedDecisionNode, script: %q, outcomes: [done], then: %s}`, source+"; action.goTo('done')", then)
}

func signIn(name, password string) Action {
	return Action{Answers: []callback.Answer{{Type: callback.Name, Values: []any{name}}, {Type: callback.Password, Values: []any{password}}}}
}

func startTrial(t *testing.T, subject Subject, attempt Attempt) *Trial {
	t.Helper()
	limits := machine.DefaultLimits()
	limits.Time = time.Minute // the CPU time of the whole process counts, including that of parallel tests
	trial, err := NewRunner(limits.Run, time.Hour).Try(t.Context(), subject, attempt)
	if err != nil {
		t.Fatal(err)
	}
	return trial
}

// record saves the trial as a case, checks that all cases of the file pass, and returns the file.
func record(t *testing.T, trial *Trial, name string) string {
	t.Helper()
	text, err := trial.AppendCase(name)
	if err != nil {
		t.Fatal(err)
	}
	f, err := ParseFile([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	s, err := New(f, tree.Export{Journeys: trial.subject.Journeys})
	if err != nil {
		t.Fatal(err)
	}
	for i := range f.Cases {
		if result, err := s.Run(t.Context(), &f.Cases[i]); err != nil || len(result.Failures) > 0 {
			t.Errorf("%s: %v, %q in\n%s", result.Name, err, result.Failures, text)
		}
	}
	return text
}

func expectText(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing in\n%s", part, text)
		}
	}
}

func TestAppendingRetainsCommentsAndAnchors(t *testing.T) {
	subject := newSubject(t, passwordNodes)
	subject.Tests = `# Tests of T
journey: T # the default
users: {plain: Other-1} # ours

# The cases
cases:
  - name: first
    steps: &steps
      - [plain, Other-1] # correct

  # The second
  - name: second
    steps: *steps
# The end
`
	trial := startTrial(t, subject, Attempt{Actions: []Action{signIn("plain", "Other-1")}})
	text := record(t, trial, "true")
	expectText(t, text, "# Tests of T\njourney: T # the default\nusers: # ours\n  plain: Other-1\n  locked: {", "\n\n# The cases\n", "# The end\n", `
  - name: first
    steps: &steps
      - [plain, Other-1] # correct

  # The second
  - name: second
    steps: *steps

  - name: "true"
    settings: {}
    steps:
      - ask: [{NameCallback: User Name}, {PasswordCallback: Password}]
        answer: [plain, Other-1]
    mails: []
    end: success
    session: {UserId: plain}
`)

	subject.Tests = text
	if again := record(t, startTrial(t, subject, trial.Attempt), "true"); again != text {
		t.Errorf("saving the same case again changed the file to\n%s", again)
	}
	if _, err := startTrial(t, subject, Attempt{}).AppendCase("true"); !errors.Is(err, errCaseNameTaken) {
		t.Errorf("a different case with the same name: %v", err)
	}
	text, err := SetJourneysFile(text, "T.json")
	if err != nil {
		t.Fatal(err)
	}
	expectText(t, text, "journeys: T.json\n", "# Tests of T\n", "\n\n  # The second\n")
}

func TestTypedTextStaysText(t *testing.T) {
	subject := newSubject(t, passwordNodes)
	for i, text := range []string{"~", "null", " a: [b] #", "0123", "line\n\n  \nbreak", "{use: app}", "<<"} {
		trial := startTrial(t, subject, Attempt{Actions: []Action{signIn(text, "x")}})
		subject.Tests = record(t, trial, fmt.Sprint(i, text))
		f, _ := ParseFile([]byte(subject.Tests))
		if got := f.Cases[i].steps[0].answers[0].literal; got != text {
			t.Errorf("%q was recorded as %q", text, got)
		}
	}
}

func TestTrialUsesAndRecordsTheRealmsSettings(t *testing.T) {
	subject := newSubject(t, signInNodes+`Check: {type: DataStoreDecisionNode, then: {true: success, false: Sign in}}`)
	attempt := Attempt{Actions: []Action{signIn("plain", "a"), signIn("plain", "b"), signIn("plain", defaultPassword)}}
	if end := startTrial(t, subject, attempt).End; end == nil || !end.Success {
		t.Fatalf("with default settings: %+v", end)
	}
	subject.Settings = []wire.SettingInForce{
		{Document: "authentication", Setting: "accountlockout.loginFailureCount", Value: json.RawMessage("2"), Origin: "global"},
		{Document: "authentication", Setting: "accountlockout.loginFailureLockoutMode", Value: json.RawMessage("true"), Origin: "realm"},
		{Document: "sojourn", Setting: "pages.name", Value: json.RawMessage(`"Acme"`), Origin: "realm"},
	}
	trial := startTrial(t, subject, attempt)
	if trial.End != nil && trial.End.Success {
		t.Error("the user was not locked out")
	}
	expectText(t, record(t, trial, "lockout"), "settings: {authentication: {accountlockout: {loginFailureCount: 2, loginFailureLockoutMode: true}}}\n")
}

func TestActionsThatNoLongerFitAreDropped(t *testing.T) {
	subject := newSubject(t, passwordNodes)
	for name, actions := range map[string][]Action{
		"other callbacks":  {{Answers: signIn("a", "b").Answers[:1]}},
		"missing inputs":   {{Answers: []callback.Answer{{Type: callback.Name}, {Type: callback.Password}}}},
		"unknown shortcut": {{Shortcut: "Use the passkey"}, {}},
		"after the end":    {signIn("a", "b"), {}},
	} {
		trial := startTrial(t, subject, Attempt{Actions: actions})
		if trial.Rejected == "" || (len(trial.Attempt.Actions) == 1) != (name == "after the end") {
			t.Errorf("%s: %q, with %d actions", name, trial.Rejected, len(trial.Attempt.Actions))
		}
		record(t, trial, name)
	}
}

func TestHTTPCallsGetTheChosenResponse(t *testing.T) {
	subject := newSubject(t, scriptNode(`var r = httpClient.send('https://api.example.com/risk', {method: 'GET'}).get(); nodeState.putShared('risk', r.status + r.text())`, "failure"))
	trial := startTrial(t, subject, Attempt{})
	if want := []Call{{Request: "GET https://api.example.com/risk"}}; !slices.Equal(trial.Calls, want) {
		t.Fatalf("calls are %+v", trial.Calls)
	}
	expectText(t, record(t, trial, "down"), "down: true")
	trial = startTrial(t, subject, Attempt{Responses: map[string]Response{trial.Calls[0].Request: {201, `{"a":1}`}}})
	if !slices.Contains(trial.State, StateValue{"risk", `"201{\"a\":1}"`}) {
		t.Errorf("state is %v", trial.State)
	}
	expectText(t, record(t, trial, "up"), "status: 201")
}

func TestCaptchaWorksWithoutItsSecret(t *testing.T) {
	subject := newSubject(t, `Captcha: {type: CaptchaNode, siteKey: k, then: {true: Sign in, false: failure}}, `+passwordNodes)
	for shortcut, isSolved := range map[string]bool{"Solve the CAPTCHA": true, "Fail the CAPTCHA": false} {
		trial := startTrial(t, subject, Attempt{Actions: []Action{{Shortcut: shortcut}}})
		if (trial.Page != nil) != isSolved || !isSolved && (trial.End == nil || trial.End.Error != "") {
			t.Errorf("%s: %+v, %s", shortcut, trial.End, trial.Stopped)
		}
		record(t, trial, shortcut)
	}
}

func TestSecurityQuestionsTakeSeveralInputs(t *testing.T) {
	subject := newSubject(t, signInNodes+`Check: {type: KbaCreateNode, then: Store}, Store: {type: PatchObjectNode, then: {PATCHED: success, else: failure}}`)
	attempt := Attempt{SignedIn: "plain", Actions: []Action{signIn("plain", "x")}}
	var answers []callback.Answer
	for i, c := range startTrial(t, subject, attempt).Page.Callbacks {
		answers = append(answers, callback.Answer{Type: c.Type, Values: []any{fmt.Sprint("Question ", i), "Green"}})
	}
	attempt.Actions = append(attempt.Actions, Action{Answers: answers})
	trial := startTrial(t, subject, attempt)
	if trial.End == nil || !trial.End.Success {
		t.Errorf("%+v, %s, %s", trial.End, trial.Stopped, trial.Rejected)
	}
	expectText(t, record(t, trial, "questions"), "[Question 0, Green]")
}

func TestLoopsAndFloodsAreBounded(t *testing.T) {
	loop := newSubject(t, `Meter: {type: MeterNode, metricKey: m, then: Meter}`)
	if trial := startTrial(t, loop, Attempt{}); trial.Stopped != errTooManyEffects.Error() {
		t.Errorf("a loop of effects: %q, %+v", trial.Stopped, trial.End)
	} else if _, err := trial.AppendCase("loop"); err == nil {
		t.Error("a stopped login was saved")
	}
	pages := newSubject(t, `Name: {type: UsernameCollectorNode, then: Name}`)
	if trial := startTrial(t, pages, Attempt{Actions: make([]Action, 1000)}); len(trial.Attempt.Actions) != maxActions || trial.Rejected == "" {
		t.Errorf("a loop of pages has run %d steps", len(trial.Attempt.Actions))
	}
	flood := newSubject(t, scriptNode(`var s = 'x'.repeat(3000); for (var i = 0; i < 100; i++) logger.error(s); nodeState.putShared('big', s)`, "failure"))
	trial := startTrial(t, flood, Attempt{})
	if size := len(strings.Join(trial.Log, "\n")); size < maxLogBytes-1 || size > maxLogBytes || len(trial.State[0].Value) > maxTextBytes+len("…") {
		t.Errorf("the log has %d bytes, and the state is %v", size, trial.State)
	}
}

func TestRunnerLimitsTimeAndConcurrency(t *testing.T) {
	subject := newSubject(t, scriptNode("1", "success"))
	f, err := ParseFile([]byte("journey: T\ncases: [name: a, name: b]"))
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		runner := NewRunner(func(ctx context.Context, _ *script.Program, _ *script.Input, _ script.Host) (script.Result, error) {
			<-ctx.Done()
			<-release
			return script.Result{}, ctx.Err()
		}, time.Second)
		for range maxConcurrentRuns {
			go func() {
				report, err := runner.RunFile(t.Context(), f, subject.Journeys)
				if err != nil || report.Skipped != 1 || !strings.Contains(fmt.Sprint(report.Results), "time limit of 1s") {
					t.Errorf("%+v, %v", report, err)
				}
			}()
		}
		synctest.Wait()
		_, err := runner.Try(t.Context(), subject, Attempt{})
		if _, isBusy := errors.AsType[*unavailable.Error](err); !isBusy {
			t.Errorf("with all slots taken: %v", err)
		}
		close(release)
		synctest.Wait()
		if trial, err := runner.Try(t.Context(), subject, Attempt{}); err != nil || !strings.Contains(trial.Stopped, "time limit") {
			t.Errorf("with free slots: %+v, %v", trial, err)
		}
	})
}
