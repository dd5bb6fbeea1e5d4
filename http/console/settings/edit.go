package settings

import (
	"encoding/json"
	"net/http"
	"slices"

	"sojourn/http/client"
	"sojourn/http/console/groups"
	"sojourn/http/console/ui"
	"sojourn/internal/amjson"
	"sojourn/internal/realm/settings"
)

// The fields of a setting's forms, in addition to valueField.
const (
	revisionField = "revision"
	resetField    = "reset"
	confirmField  = "confirm" // the viewer accepts the risk of a lockout
)

// editView is the data of the template "setting".
type editView struct {
	setting

	Global bool
	// Save and Reset are nil if the page does not offer that action.
	Save, Reset *ui.Form
	// Risk explains how the submitted change could lock administrators out.
	Risk string
}

// editor handles a request for the page of one setting.
type editor struct {
	scope

	r       *ui.Request
	setting setting
	// revision is the revision of the document that stores the setting. It is read before the setting's
	// value, so it is never newer than that value.
	revision string
}

// edit shows one setting, and changes or resets it.
func (s scope) edit(r *ui.Request) error {
	e, err := s.newEditor(r)
	if err != nil {
		return err
	}
	view := e.view()
	if view.Save != nil {
		if err := view.Save.Merge(r); err != nil {
			return e.renderRefusal(view, err)
		}
	}
	if !r.IsPost() {
		return e.render(view, http.StatusOK)
	}
	value := json.RawMessage("null")
	if !r.Checked(resetField) {
		if value, err = e.setting.readValue(r, valueField); err != nil {
			return e.renderRefusal(view, err)
		}
	}
	patch := toMergePatch(e.setting.current.Value, value)
	if err := e.write(patch); err != nil && (!client.IsStatus(err, http.StatusPreconditionFailed) || !e.hasValue(value)) {
		return e.renderRefusal(view, err)
	}
	notice := ui.Notice{Text: e.setting.Path + " was saved.", Command: e.command(patch)}
	if r.Checked(resetField) {
		notice.Text = e.setting.Path + " was reset."
	}
	if !s.global && e.setting.AllowedValues == settings.GroupNames {
		notice.Warnings = groups.WarnOfMissing(r, toLines(value))
	}
	return r.Redirect(r.URL(s.path()), notice)
}

// newEditor loads the setting that the request's URL names.
func (s scope) newEditor(r *ui.Request) (editor, error) {
	e, service := editor{scope: s, r: r}, r.Query("service")
	notFound := ui.NotFound("This setting does not exist", "Check the URL, or search the list of settings.")
	if !slices.Contains(settings.GlobalDocumentIDs(), service) {
		return e, notFound
	}
	revision, err := s.loadRevision(r, service)
	if err != nil {
		return e, err
	}
	all, err := s.loadSettings(r)
	if err != nil {
		return e, err
	}
	found, exists := findSetting(all, service, r.Query("name"))
	if !exists {
		return e, notFound
	}
	e.setting, e.revision = found, revision
	return e, nil
}

// loadRevision returns the revision of one of the scope's settings documents.
func (s scope) loadRevision(r *ui.Request, document string) (string, error) {
	_, revision, err := r.Client.SettingsWithRevision(r.Context(), s.apiRealm(r), document)
	if client.IsStatus(err, http.StatusNotFound) && settings.IsOptional(document) {
		return "", ui.NotFound("OpenID Connect is not enabled in this realm", "Add an application to enable it. Then you can change its settings, such as token lifetimes.")
	}
	return revision, err
}

// toMergePatch returns the JSON merge patch (RFC 7396) that replaces current with value. A patch is
// merged into an object, so it needs null for each key that the new value lacks.
func toMergePatch(current, value json.RawMessage) json.RawMessage {
	var before, after map[string]json.RawMessage
	if json.Unmarshal(current, &before) != nil || json.Unmarshal(value, &after) != nil || after == nil {
		return value
	}
	for name, old := range before {
		if member, stays := after[name]; stays {
			after[name] = toMergePatch(old, member)
		} else {
			after[name] = json.RawMessage("null")
		}
	}
	patch, _ := amjson.Marshal(after) // cannot fail, because the members were decoded from JSON
	return patch
}

// write patches the setting with value, or resets it if value is null.
func (e editor) write(value json.RawMessage) error {
	if e.r.Field(revisionField) == "" {
		return ui.Invalid("", "The form is incomplete. Reload the page and try again")
	}
	input, err := amjson.Marshal(map[string]json.RawMessage{e.setting.Path: value})
	if err != nil {
		return err
	}
	patch, _, _, err := settings.Normalize(e.setting.Document, e.global, input)
	if err != nil {
		return ui.Invalid(valueField, err.Error())
	}
	change := e.r.Client.ChangeSettingsKeepingAccess
	if e.r.Checked(confirmField) {
		change = e.r.Client.ChangeSettingsIfMatch
	}
	return change(e.r.Context(), e.apiRealm(e.r), e.setting.Document, e.r.Field(revisionField), patch)
}

// hasValue reports whether writing value would change nothing, as when a form is sent twice.
func (e editor) hasValue(value json.RawMessage) bool {
	if string(value) == "null" {
		return !e.setting.IsOwn()
	}
	return e.setting.IsOwn() && equalJSON(value, e.setting.current.Value)
}

// command returns the command line that sets the setting to value.
func (e editor) command(value json.RawMessage) string {
	return ui.GlobalCommand("realms", "set", e.commandRealm(e.r), e.setting.Document, e.setting.assignment(value))
}

// view returns the page's data, with the forms that the viewer can use.
func (e editor) view() editView {
	view := editView{setting: e.setting, Global: e.global}
	revision := ui.Field{Type: ui.Hidden, Name: revisionField, Value: e.revision}
	if e.setting.IsInForce() {
		control := e.setting.control()
		view.Save = &ui.Form{Cancel: e.r.URL(e.path())}
		if control.Disabled = !e.r.CanConfigure(); !control.Disabled {
			view.Save.Submit = "Save"
			if e.setting.AllowedValues == settings.JourneyName {
				journeys, _ := listLoginJourneys(e.r, control.Value) // the suggestions are optional
				control.Options = toOptions(journeys)
			}
		}
		view.Save.Fields = []ui.Field{revision, control}
	}
	if e.r.CanConfigure() && (e.setting.IsOwn() || e.setting.Ignored) {
		view.Reset = &ui.Form{Fields: []ui.Field{revision, {Type: ui.Hidden, Name: resetField, Value: "true"}}, Submit: "Reset"}
	}
	return view
}

// renderRefusal shows the page again with what was typed, and the reason why it was not saved.
func (e editor) renderRefusal(view editView, err error) error {
	problem := *e.r.Explain(err)
	form := view.Save
	if e.r.Checked(resetField) && view.Reset != nil {
		form = view.Reset
	}
	if form == nil {
		return err
	}
	switch problem.Status {
	case http.StatusBadRequest:
		if cause := problem.Cause; cause.Field == e.setting.Path && cause.Problem != "" {
			problem = *e.r.Explain(ui.Invalid(valueField, cause.Problem))
		}
	case http.StatusUnprocessableEntity:
		view.Risk, problem.Message, form.Destructive = problem.Message, "", true
		form.Fields = append(form.Fields, ui.Field{Type: ui.Checkbox, Name: confirmField, Label: "I accept the risk", Required: true})
	}
	form.Reject(e.r, &problem)
	return e.render(view, problem.Status)
}

func (e editor) render(view editView, status int) error {
	page := ui.Page{Title: e.setting.Path, Template: "setting", Data: view, Status: status}
	shown := e.setting.current.Value
	if typed, err := e.setting.readValue(e.r, valueField); e.r.IsPost() && !e.r.Checked(resetField) && err == nil {
		shown = toMergePatch(shown, typed)
	}
	if e.setting.IsInForce() && len(shown) <= maxSingleLine {
		page.Commands = append(page.Commands, e.command(shown))
	}
	if view.Reset != nil {
		page.Commands = append(page.Commands, e.command(json.RawMessage("null")))
	}
	return e.r.Render(page)
}
