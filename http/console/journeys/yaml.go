package journeys

import (
	"net/http"
	"reflect"
	"strings"

	"sojourn/actors/shortform"
	"sojourn/actors/tree"
	"sojourn/http/console/ui"
)

const (
	yamlPath = "/journeys/yaml"
	// yamlField is the name of the text area.
	yamlField = "text"
)

// yamlView is the data of the page that shows a journey as YAML.
type yamlView struct {
	*view

	Text string
	// Unavailable is the reason why YAML cannot express the journey, if it cannot.
	Unavailable string
	Findings    []shortform.Finding
	// Rev identifies the revision of the draft that Text shows.
	Rev string
	// IsRejected is true if Text was submitted but not applied. If someone else has changed the draft, Current is
	// its YAML.
	IsRejected bool
	Current    string
}

// LineTones returns the tone of the most severe finding for each line of the text, or "".
func (y yamlView) LineTones() map[int]string {
	tones := map[int]string{}
	for i := range strings.Count(y.Text, "\n") + 1 {
		tones[i+1] = ""
	}
	for _, f := range y.Findings {
		if f.Severity == tree.Error {
			tones[f.Line] = "bad"
		} else if tones[f.Line] == "" {
			tones[f.Line] = "warn"
		}
	}
	return tones
}

// DownloadURL returns the URL of the journey as a file in the format "yaml" or "json".
func (v *view) DownloadURL(format string) string { return v.URL(downloadPath, "format", format) }

// renderYAML returns the shown journey as YAML, with the comments of the draft.
func (s screen) renderYAML(v *view) (shortform.Document, error) {
	earlier := ""
	if v.Draft != nil {
		earlier = v.Draft.YAML()
	}
	return shortform.Render(earlier, v.journey, s.types)
}

// loadYAMLSource loads the requested journey. For a draft it does not read the whole realm, because the page is
// loaded again after each edit.
func (s screen) loadYAMLSource(r *ui.Request) (*view, error) {
	if r.Query("draft") == "" {
		return s.loadView(r, yamlPath)
	}
	v, err := s.loadEditor(r)
	if err != nil {
		return nil, err
	}
	v.addNavigation(yamlPath)
	return v, v.loadInnerTrees()
}

// loadYAML loads the requested journey as YAML, with its problems.
func (s screen) loadYAML(r *ui.Request) (yamlView, error) {
	v, err := s.loadYAMLSource(r)
	if err != nil {
		return yamlView{}, err
	}
	page := yamlView{view: v}
	if v.Draft != nil {
		page.Rev = v.Draft.Token()
	}
	if document, err := s.renderYAML(v); err != nil {
		page.Unavailable = err.Error()
	} else {
		page.Text, page.Findings = document.Text, document.Locate(tree.Validate(v.set, v.Name, s.types))
	}
	return page, nil
}

// showYAML shows a journey as YAML, which can be edited in a draft.
func (s screen) showYAML(r *ui.Request) error {
	page, err := s.loadYAML(r)
	if err != nil {
		return err
	}
	return r.Render(ui.Page{Title: page.Name + " – Journeys", Template: "journey-yaml", Data: page, Width: ui.Full})
}

// applyYAML applies the submitted text to the draft, as one step.
func (s screen) applyYAML(r *ui.Request) error {
	if action := r.Field(actionField); action != "" {
		return s.undoOrRedoYAML(r, action)
	}
	v, err := s.loadEditor(r)
	if err == nil {
		err = s.commitYAML(v, r.RawField(yamlField))
	}
	if err != nil {
		return s.showRejectedYAML(r, err)
	}
	return r.Redirect(v.URL(yamlPath), ui.Notice{Text: "The YAML was applied to the draft."})
}

// undoOrRedoYAML runs the action "undo" or "redo", and returns to the YAML view.
func (s screen) undoOrRedoYAML(r *ui.Request, action string) error {
	v, err := s.loadEditor(r)
	if err == nil {
		err = s.newEdit(v).applyAndSave(action)
	}
	if err != nil {
		return err
	}
	return r.Redirect(v.URL(yamlPath), ui.Notice{})
}

// commitYAML applies text to the draft and stores it.
func (s screen) commitYAML(v *view, text string) error {
	j, err := shortform.Apply(text, v.journey, s.types, s.random)
	if err == nil && reflect.DeepEqual(j, v.journey) {
		if current, err := s.renderYAML(v); err == nil && current.Text == text { // nothing was edited, or the form was sent twice
			return nil
		}
	}
	if err := v.checkRevision(); err != nil {
		return err
	}
	if len(shortform.ListErrors(err)) > 0 {
		return err
	}
	if err := v.checkChangedScripts(j); err != nil {
		return err
	}
	var document shortform.Document
	if err == nil {
		document, err = shortform.Render(text, j, s.types) // removes any secret that was typed
	}
	if err == nil {
		err = v.Draft.CommitYAML("Edit the YAML", j, document.Text)
	}
	if err != nil {
		return toInvalidInput(err)
	}
	return v.saveDraft()
}

// showRejectedYAML shows the submitted text again, with the reason why it was not applied.
func (s screen) showRejectedYAML(r *ui.Request, failure error) error {
	findings := shortform.ListErrors(failure)
	if len(findings) > 0 {
		failure = ui.Invalid("", "The YAML was not applied, because it has errors. Correct them, and apply it again.")
	}
	problem := r.Explain(failure)
	page, err := s.loadYAML(r)
	if err != nil || page.Draft == nil { // the editor cannot be shown, but the text must not be lost
		return r.RenderDialog(ui.Dialog{Title: "The YAML was not applied", Form: ui.Form{Submit: "Apply again", Fields: []ui.Field{
			{Type: ui.TextArea, Name: yamlField, Label: "Your text", Rows: 20, Code: true}, {Type: ui.Hidden, Name: "rev"},
		}}}, problem)
	}
	alert := problem.Message
	if problem.Status == http.StatusPreconditionFailed {
		page.Current = page.Text
		alert = "The draft has changed since you opened this page, so your text was not applied. Compare it with the current draft. If you apply it again, it replaces the other changes."
	} else {
		page.Rev = r.Field("rev")
	}
	page.Text, page.Findings, page.IsRejected, page.Unavailable = r.RawField(yamlField), findings, true, ""
	return r.Render(ui.Page{Title: page.Name + " – Journeys", Template: "journey-yaml", Data: page, Width: ui.Full, Status: problem.Status, Alert: alert})
}

// ExportCommand returns the command line that exports the published journey as YAML.
func (y yamlView) ExportCommand() string {
	return y.request.CommandOn("journeys export", []string{y.Name}, "--format", "yaml")
}
