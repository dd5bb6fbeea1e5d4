package settings

import (
	"encoding/json"
	"net/http"
	"slices"

	"sojourn/http/console/groups"
	"sojourn/http/console/ui"
	"sojourn/internal/amjson"
	"sojourn/internal/realm/settings"
)

// formView is the data of the template "topic".
type formView struct {
	Global   bool
	Summary  string
	Settings []setting
	// Form has a field for each of Settings, in that order, and then the hidden fields.
	Form ui.Form
}

// editForm shows the form of a topic, and saves what the viewer has changed in it.
func (s scope) editForm(r *ui.Request) error {
	forms := settings.Forms()
	i := slices.IndexFunc(forms, func(form settings.Form) bool { return string(form.ID) == r.Query("name") })
	if i < 0 {
		return errNoTopic()
	}
	view, err := s.loadForm(r, forms[i])
	if err != nil {
		return err
	}
	if err = view.Form.Merge(r); err == nil && r.IsPost() {
		var notice ui.Notice
		if notice, err = s.saveForm(r, &view); err == nil {
			return r.Redirect(r.URL(s.formPath(), "name", string(forms[i].ID)), notice)
		}
	}
	status := http.StatusOK
	if err != nil {
		status = view.Form.Reject(r, err)
	}
	return r.Render(ui.Page{Title: forms[i].Title, Template: "topic", Data: view, Status: status})
}

func errNoTopic() error {
	return ui.NotFound("This topic does not exist", "Check the URL, or search the settings.")
}

// loadForm returns a form with the effective values of its settings.
func (s scope) loadForm(r *ui.Request, form settings.Form) (formView, error) {
	view := formView{Global: s.global, Summary: form.Summary, Form: ui.Form{Cancel: r.URL(s.path())}}
	definitions := s.definitions()
	first := slices.IndexFunc(definitions, func(d settings.Setting) bool { return d.Form == form.ID })
	if first < 0 {
		return view, errNoTopic()
	}
	revision, err := s.loadRevision(r, definitions[first].Document) // before the values, so that it is not newer than they are
	if err != nil {
		return view, err
	}
	all, err := s.loadSettings(r)
	if err != nil {
		return view, err
	}
	view.Settings = slices.DeleteFunc(all, func(s setting) bool { return s.Form != form.ID || !s.IsInForce() })
	for _, setting := range view.Settings {
		field, err := s.newField(r, setting)
		if err != nil {
			return view, err
		}
		field.Disabled = !r.CanConfigure()
		view.Form.Fields = append(view.Form.Fields, field)
	}
	view.Form.Fields = append(view.Form.Fields, ui.Field{Type: ui.Hidden, Name: revisionField, Value: revision})
	if r.CanConfigure() {
		view.Form.Submit = "Save"
	}
	return view, nil
}

// saveForm stores the changed fields in one request. The other settings stay inherited.
func (s scope) saveForm(r *ui.Request, view *formView) (ui.Notice, error) {
	if !r.CanConfigure() || r.Field(revisionField) == "" {
		return ui.Notice{}, ui.Invalid("", "The form is outdated. Reload the page and try again")
	}
	changes := map[string]json.RawMessage{}
	document := view.Settings[0].Document
	command := []string{"realms", "set", s.commandRealm(r), document}
	var groupNames []string
	for i, setting := range view.Settings {
		field := view.Form.Fields[i]
		if !field.IsChanged(r) {
			continue
		}
		value, err := setting.readField(r, field)
		if err != nil {
			return ui.Notice{}, err
		}
		if equalJSON(value, setting.current.Value) { // such as 2 hours instead of 120 minutes
			continue
		}
		changes[setting.Path] = value
		command = append(command, setting.assignment(value))
		if !s.global && setting.AllowedValues == settings.GroupNames {
			groupNames = append(groupNames, toLines(value)...)
		}
	}
	if len(changes) == 0 {
		return ui.Notice{Text: "The settings already have these values."}, nil
	}
	input, err := amjson.Marshal(changes)
	if err != nil {
		return ui.Notice{}, err
	}
	patch, _, _, err := settings.Normalize(document, s.global, input)
	if err != nil {
		return ui.Notice{}, err
	}
	if err := view.Form.SaveSettings(r, ui.SettingsPatch{Realm: s.apiRealm(r), Document: document, Revision: r.Field(revisionField), Body: patch}); err != nil {
		problem := r.Explain(err)
		if cause := problem.Cause; changes[cause.Field] != nil && cause.Problem != "" {
			return ui.Notice{}, ui.Invalid(cause.Field, cause.Problem)
		}
		return ui.Notice{}, problem
	}
	return ui.Notice{Text: "The settings were saved.", Command: ui.GlobalCommand(command...), Warnings: groups.WarnOfMissing(r, groupNames)}, nil
}
