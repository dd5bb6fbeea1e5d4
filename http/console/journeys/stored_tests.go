package journeys

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"sojourn/actors/tree"
	"sojourn/http/client"
	"sojourn/http/console/ui"
	"sojourn/http/journeytest"
	"sojourn/internal/textfile"
	"sojourn/internal/unavailable"
)

const (
	testsPath         = "/journeys/tests"
	testsDownloadPath = "/journeys/tests/download"
)

// storedTests is the test file of a journey. Both fields are empty if the journey has none.
type storedTests struct{ text, rev string }

func (v *view) fetchTests() (tests storedTests, err error) {
	r := v.request
	tests.text, tests.rev, err = r.Client.JourneyTests(r.Context(), r.RealmPath(), v.Name)
	if client.IsStatus(err, http.StatusNotFound) {
		return storedTests{}, nil
	}
	return tests, err
}

// replaceTests replaces the test file that was read as current. An empty text deletes it.
func (v *view) replaceTests(current storedTests, text string) (err error) {
	switch r := v.request; text {
	case current.text:
	case "":
		err = r.Client.DeleteJourneyTests(r.Context(), r.RealmPath(), v.Name, current.rev)
	default:
		_, err = r.Client.PutJourneyTests(r.Context(), r.RealmPath(), v.Name, current.rev, text)
	}
	return err
}

// fetchRunnable returns the shown journey with everything that the sandbox needs to run it.
func (v *view) fetchRunnable() ([]tree.Journey, error) {
	if v.runnable == nil {
		r := v.request
		j := v.journey
		if v.Draft != nil {
			j = v.Draft.JourneyToPublish()
		}
		stored, err := v.index.FetchDependencies(r.Context(), r.Client, j)
		if err != nil {
			return nil, err
		}
		v.runnable = stored.Bundle(j)
		v.set = v.set.WithExport(tree.Export{Journeys: v.runnable})
	}
	return v.runnable, nil
}

// explainBusy replaces the error of a sandbox without a free slot. The general message for status
// 503 would say that a change may have been saved.
func explainBusy(err error) error {
	if _, isBusy := errors.AsType[*unavailable.Error](err); isBusy {
		return &ui.Error{
			Status: http.StatusServiceUnavailable, Title: "This is not available right now",
			Message: "The server is busy with other journey tests. Reload the page in a moment.",
		}
	}
	return err
}

// testReport is the result of a journey's stored tests, and the data of the template "journey-test-report".
// Results is empty if the journey has no tests, or if Problem is set.
type testReport struct {
	journeytest.Report

	// Problem explains why the test file cannot be run.
	Problem        string
	Passed, Failed int
	// SignsIn is true if, in a test that has passed, the journey signs in a user who had no session.
	SignsIn bool
	TryURL  string
}

// runStoredTests runs the stored tests against the shown journey.
func (s screen) runStoredTests(v *view) (testReport, error) {
	tests, err := v.fetchTests()
	if err != nil {
		return testReport{}, err
	}
	return s.runTests(v, tests.text)
}

func (s screen) runTests(v *view, text string) (testReport, error) {
	report := testReport{TryURL: v.URL(tryPath)}
	if text == "" {
		return report, nil
	}
	f, err := journeytest.ParseFile([]byte(text))
	if err != nil {
		report.Problem = explainFileError(text, err)
		return report, nil
	}
	runnable, err := v.fetchRunnable()
	if err != nil {
		return report, err
	}
	report.Report, err = s.sandbox.RunFile(v.request.Context(), f, runnable)
	if _, isBusy := errors.AsType[*unavailable.Error](err); isBusy {
		return report, explainBusy(err)
	} else if err != nil {
		report.Problem = err.Error()
	}
	for _, result := range report.Results {
		if len(result.Failures) > 0 {
			for i, failure := range result.Failures {
				result.Failures[i] = nameNodes(failure, runnable)
			}
			report.Failed++
			continue
		}
		report.Passed++
		report.SignsIn = report.SignsIn || result.SignsIn && result.Journey == v.Name
	}
	return report, nil
}

// explainFileError returns the message of a parse error, and quotes the line of text that it refers to.
func explainFileError(text string, err error) string {
	lines := strings.Split(text, "\n")
	if located, ok := errors.AsType[*textfile.YAMLError](err); ok && located.Line > 0 && located.Line <= len(lines) {
		return fmt.Sprintf("line %d (%.60s): %s", located.Line, strings.TrimSpace(lines[located.Line-1]), located.Message)
	}
	return err.Error()
}

// testsView is the data of the Tests tab.
type testsView struct {
	*view

	// Report is nil if the tests could not be run.
	Report *testReport
	Form   ui.Form
	// Downloads is empty if there is no valid test file, and Command runs the downloaded files.
	Downloads []ui.Link
	Command   string
}

// editTests shows the results of the stored tests, and saves the test file.
func (s screen) editTests(r *ui.Request) error {
	v, err := s.loadView(r, testsPath)
	if err != nil {
		return err
	}
	tests, err := v.fetchTests()
	if err != nil {
		return err
	}
	data := &testsView{view: v, Form: newTestsForm(v, tests)}
	page := ui.Page{Title: "Tests of " + v.Name + " – Journeys", Template: "journey-tests", Data: data, Width: ui.Full}
	if err = data.Form.Merge(r); err == nil && r.IsPost() {
		if err = v.saveTestsForm(tests); err == nil {
			return r.Redirect(v.URL(testsPath), ui.Notice{Text: "The test file was saved."})
		}
	}
	if err != nil {
		page.Status = data.Form.Reject(r, err)
	}
	if report, err := s.runTests(v, tests.text); err != nil {
		page.Alert = "The tests could not be run. " + r.Explain(err).Message
	} else {
		data.Report = &report
		data.addDownloads()
	}
	return r.Render(page)
}

func newTestsForm(v *view, tests storedTests) ui.Form {
	return ui.Form{Action: v.URL(testsPath), Submit: "Save and run", Fields: []ui.Field{
		{Type: ui.Hidden, Name: "testsRev", Value: tests.rev},
		{
			Type: ui.TextArea, Name: "text", Label: "Test file (YAML)", Value: tests.text, Code: true, Rows: 24,
			Placeholder: fmt.Sprintf("journey: %q\nusers: {demo: Example-1}\ncases:\n  - name: accepts the password\n    steps:\n      - [demo, Example-1]", v.Name),
			Help:        "The draft and the published version share this file. Use only made-up passwords in it. Saving an empty file deletes all tests.",
		},
	}}
}

// saveTestsForm validates and stores the submitted test file, unless current has changed since the form was made.
func (v *view) saveTestsForm(current storedTests) error {
	r := v.request
	text := r.RawField("text")
	if strings.TrimSpace(text) == "" {
		text = ""
	} else if _, err := journeytest.ParseFile([]byte(text)); err != nil {
		return ui.Invalid("text", explainFileError(text, err))
	}
	if text != current.text && r.Field("testsRev") != current.rev {
		return &client.Error{Status: http.StatusPreconditionFailed}
	}
	return v.replaceTests(current, text)
}

func (t *testsView) addDownloads() {
	if len(t.Report.Results) == 0 {
		return
	}
	testsFile, journeysFile := journeytest.FileNames(t.Name)
	t.Downloads = []ui.Link{
		{Text: testsFile, URL: t.URL(testsDownloadPath)},
		{Text: journeysFile, URL: t.URL(testsDownloadPath, "file", "journeys")},
	}
	t.Command = ui.GlobalCommand("journeys", "test", testsFile)
}

// downloadTests responds with one of the two files that "sojourn journeys test" needs: the test file,
// or the shown journey with its dependencies.
func (s screen) downloadTests(r *ui.Request) error {
	v, err := s.loadView(r, testsDownloadPath)
	if err != nil {
		return err
	}
	testsFile, journeysFile := journeytest.FileNames(v.Name)
	if r.Query("file") == "journeys" {
		runnable, err := v.fetchRunnable()
		if err != nil {
			return err
		}
		export, err := tree.EncodeExport(runnable, tree.ExportMeta{}, s.types)
		if err == nil {
			sendFile(r, journeysFile, "application/json", export)
		}
		return err
	}
	tests, err := v.fetchTests()
	if err != nil {
		return err
	}
	if tests.text == "" {
		return ui.NotFound("The journey has no tests", "They may have been deleted.")
	}
	text, err := journeytest.SetJourneysFile(tests.text, journeysFile)
	if err != nil {
		return ui.Invalid("", "The test file is invalid: "+err.Error())
	}
	sendFile(r, testsFile, "application/yaml", []byte(text))
	return nil
}
