package journeys

import (
	"encoding/json"
	"html/template"
	"net/http"
	"slices"
	"strconv"

	"sojourn/actors/diagram"
	"sojourn/http/client"
	"sojourn/http/console/ui"
	"sojourn/http/journeytest"
	"sojourn/http/logbook"
	"sojourn/http/page/form"
)

const tryPath = "/journeys/try"

// maxCallForms limits the HTTP calls whose responses can be set. Each form carries the whole state.
const maxCallForms = 10

// tryState is the state of a test login. Each form of the page carries it in the field "state", so
// that no member stores anything.
type tryState struct {
	journeytest.Attempt

	// User names the test user whose name and password the login page has filled in.
	User string `json:"user,omitempty"`
}

// tryView is the data of the page that runs a journey in the sandbox.
type tryView struct {
	*view

	Trial *journeytest.Trial
	// State is the tryState as JSON, and User is its user.
	State, User string
	SVG         template.HTML
	// Page is nil unless the login waits for the user.
	Page *loginPage
	// Visits lists the completed nodes, including those of inner journeys.
	Visits   []tryVisit
	Calls    []journeytest.Call
	SaveForm ui.Form
	// IsSaveRejected is true if SaveForm shows an error, and therefore has the focus.
	IsSaveRejected bool
}

// tryVisit is a completed node. InnerJourney is empty for a node of the journey itself.
type tryVisit struct {
	visit

	InnerJourney string
}

// tryJourney applies the submitted action to a test login, replays the login, and shows it.
func (s screen) tryJourney(r *ui.Request) error {
	v, err := s.loadView(r, tryPath)
	if err != nil {
		return err
	}
	state, alert, err := readTryState(r)
	if err != nil {
		return err
	}
	subject, tests, err := v.fetchSubject()
	if err != nil {
		return err
	}
	trial, err := s.sandbox.Try(r.Context(), subject, state.Attempt)
	if err != nil {
		return explainBusy(err)
	}
	state.Attempt = trial.Attempt
	data, err := s.newTryView(v, trial, state)
	if err != nil {
		return err
	}
	page := ui.Page{Title: "Try " + v.Name + " – Journeys", Template: "journey-try", Data: data, Width: ui.Full, Alert: alert}
	switch {
	case trial.Rejected != "":
		page.Alert = "A step was not applied: " + trial.Rejected + "."
	case r.Field("do") == "save":
		err := v.saveTrial(trial, tests)
		if err == nil {
			return r.Redirect(v.URL(testsPath), ui.Notice{Text: "The login was saved as a test."})
		}
		page.Status, data.IsSaveRejected = data.SaveForm.Reject(r, err), true
		if data.Page != nil {
			data.Page.clearFocus()
		}
	}
	return r.Render(page)
}

// fetchSubject fetches what the sandbox needs to try the shown journey.
func (v *view) fetchSubject() (subject journeytest.Subject, tests storedTests, err error) {
	r := v.request
	if tests, err = v.fetchTests(); err != nil {
		return subject, tests, err
	}
	subject = journeytest.Subject{Realm: r.Realm, Tests: tests.text}
	if subject.Journeys, err = v.fetchRunnable(); err == nil {
		subject.Settings, err = r.Client.SettingsInForce(r.Context(), r.RealmPath())
	}
	return subject, tests, err
}

// readTryState returns the state of the test login after the submitted form. alert explains why the
// form had no effect.
func readTryState(r *ui.Request) (state tryState, alert string, err error) {
	invalid := ui.Invalid("", "The form data is invalid. Open the page again.")
	if !r.IsPost() {
		return state, "", nil
	}
	if json.Unmarshal([]byte(r.Field("state")), &state) != nil {
		return state, "", invalid
	}
	switch action := r.Field("do"); {
	case r.Field("fill") != "":
		state.User = r.RawField("fill")
	case r.Field("signIn") != "":
		state.User, state.SignedIn, state.Actions = r.RawField("signIn"), r.RawField("signIn"), nil
	case action == "signOut":
		state.SignedIn, state.Actions = "", nil
	case action == "restart":
		state.Actions = nil
	case action == "back":
		state.keepActions(len(state.Actions) - 1)
	case action == "respond":
		alert = state.setResponse(r)
	case action == "answer":
		answers, err := form.ParseAnswers(r.Raw.HTTP.PostForm)
		if err != nil {
			return state, "", invalid
		}
		if answers.PasswordMismatch {
			return state, "The two passwords differ.", nil
		}
		state.Actions = append(state.Actions, journeytest.Action{Answers: listAnswers(answers), Shortcut: r.Field("shortcut")})
	}
	return state, alert, nil
}

// keepActions drops all but the first count actions.
func (s *tryState) keepActions(count int) { s.Actions = s.Actions[:max(0, min(count, len(s.Actions)))] }

// setResponse sets the submitted response to an HTTP call, and returns to the step that made the call.
func (s *tryState) setResponse(r *ui.Request) (alert string) {
	status, err := strconv.Atoi(r.Field("status"))
	if r.Field("status") != "" && (err != nil || status < 100 || status > 599) {
		return "The status must be a number from 100 to 599, or empty for a server that is down."
	}
	if s.Responses == nil {
		s.Responses = map[string]journeytest.Response{}
	}
	s.Responses[r.RawField("request")] = journeytest.Response{Status: status, Body: r.Field("body")}
	count, _ := strconv.Atoi(r.Field("after")) // an invalid number restarts the login
	s.keepActions(count)
	return ""
}

// saveTrial appends the login to the test file from which it was started.
func (v *view) saveTrial(trial *journeytest.Trial, tests storedTests) error {
	name := v.request.Field("name")
	if name == "" {
		return ui.Invalid("name", "Enter a name for the test.")
	}
	text, err := trial.AppendCase(name)
	if err != nil {
		return ui.Invalid("name", err.Error())
	}
	err = v.replaceTests(tests, text)
	if client.IsStatus(err, http.StatusPreconditionFailed) {
		return &ui.Error{Status: http.StatusPreconditionFailed, Field: "name", Message: "The test file was changed at the same moment. Save again."}
	}
	return err
}

func (s screen) newTryView(v *view, trial *journeytest.Trial, state tryState) (*tryView, error) {
	encoded, err := json.Marshal(state)
	if err != nil {
		return nil, err
	}
	t := &tryView{view: v, Trial: trial, State: string(encoded), User: state.User}
	t.SaveForm = ui.Form{Action: v.URL(tryPath), Submit: "Save as a test", Fields: []ui.Field{
		{Type: ui.Hidden, Name: "state", Value: t.State},
		{Type: ui.Hidden, Name: "do", Value: "save"},
		{Name: "name", Label: "Name of the test", Required: true, Help: "The test repeats these steps, with everything that you typed, and expects the same pages and result."},
	}}
	if trial.Page != nil {
		if t.Page, err = s.newLoginPage(trial); err != nil {
			return nil, err
		}
		if i := slices.IndexFunc(trial.Users, func(u journeytest.User) bool { return u.Name == state.User }); i >= 0 {
			t.Page.fillIn(trial.Users[i])
		}
	}
	for _, call := range trial.Calls {
		if len(t.Calls) < maxCallForms && !slices.ContainsFunc(t.Calls, func(c journeytest.Call) bool { return c.Request == call.Request }) {
			t.Calls = append(t.Calls, call)
		}
	}
	t.markPath()
	t.addVisits(s)
	return t, nil
}

// markPath draws the diagram with the login's path. It has no links, because following one would end the login.
func (t *tryView) markPath() {
	var completed []logbook.Node
	for _, n := range t.Trial.Path {
		if n.Tree == t.Name {
			completed = append(completed, logbook.Node{ID: string(n.Node), Outcome: string(n.Outcome)})
		}
	}
	var path loginPath
	path.Tree = t.Name
	path.mark(t.Diagram, completed)
	for _, n := range t.Diagram.Nodes {
		if n.URL, n.InnerURL = "", ""; n.ID == t.Trial.WaitingAt {
			n.Marks = append(n.Marks, diagram.Selected)
		}
	}
	t.SVG = template.HTML(t.Diagram.Element()) //nolint:gosec // package diagram escapes all text
}

// addVisits adds the completed nodes with the names that their diagrams show.
func (t *tryView) addVisits(s screen) {
	diagrams := map[string]*diagram.Diagram{t.Name: t.Diagram}
	for _, n := range t.Trial.Path {
		entry := tryVisit{visit: visit{n.Title(), string(n.Outcome), n.Found}}
		if inner := t.set.Trees[n.Tree]; inner != nil && diagrams[n.Tree] == nil {
			diagrams[n.Tree] = diagram.New(inner, t.set, s.types)
		}
		if d := diagrams[n.Tree]; d == nil { // the server has added a step, such as a second factor
			entry.InnerJourney = "a step that the server adds"
		} else if port := findPort(d.Node(n.Node), string(n.Outcome)); port != nil {
			entry.Outcome = port.Name
		}
		if n.Tree != t.Name && entry.InnerJourney == "" {
			entry.InnerJourney = n.Tree
		}
		t.Visits = append(t.Visits, entry)
	}
}
