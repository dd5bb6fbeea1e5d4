package ui

import (
	"net/http"
	"slices"
)

// FieldType selects the control that a Field is shown as.
type FieldType string

// The field types. The zero value is a single line of text.
const (
	Text       FieldType = ""
	Email      FieldType = "email"
	URL        FieldType = "url"
	Password   FieldType = "password" // never filled in again
	Integer    FieldType = "number"
	Quantity   FieldType = "quantity" // a number with a unit from Options; Values holds both
	Color      FieldType = "color"
	File       FieldType = "file"
	Hidden     FieldType = "hidden"
	TextArea   FieldType = "textarea"
	Select     FieldType = "select"
	Radio      FieldType = "radio"
	Checkbox   FieldType = "checkbox"
	Checkboxes FieldType = "checkboxes"
	Heading    FieldType = "heading" // not a control: Label and Help introduce the following fields
)

// Field is one control of a form. The template "field" renders it.
type Field struct {
	Type        FieldType
	Name, Label string
	Help        string
	Placeholder string
	// Value is the text of the control, or the selected option of a Select or Radio field.
	Value string
	// Values are the selected options of a Checkboxes field.
	Values []string
	// Options are the choices of a Select, Radio or Checkboxes field, or suggestions for text.
	Options []Option
	// Accept lists the file types that a File field offers, such as "image/png,.csv".
	Accept   string
	Rows     int  // height of a TextArea, in lines
	Checked  bool // state of a Checkbox
	Code     bool // the value is shown in a monospace font
	Required bool
	Disabled bool
	// Secret makes a TextArea behave like a Password field.
	Secret bool
	// Dependent is true if the meaning of the value depends on other fields. Form.Merge then reports a change of
	// the field as a conflict if someone else has changed anything.
	Dependent bool
	Error     string
}

// IsSecret reports whether the field's value must never be sent back to the browser.
func (f Field) IsSecret() bool { return f.Type == Password || f.Secret }

// Option is one choice of a Field. An empty Label shows the Value.
type Option struct{ Value, Label, Help string }

// Has reports whether the option with the given value is selected.
func (f Field) Has(value string) bool {
	if f.Type == Checkboxes || f.Type == Quantity {
		return slices.Contains(f.Values, value)
	}
	return f.Value == value
}

// Form is a form that is sent with POST. The template "form" renders it.
type Form struct {
	// Action is the URL that the form is sent to. Empty means the current page.
	Action string
	Fields []Field
	// Submit is the label of the submit button. A form without a label is read-only.
	Submit string
	// Destructive is true if the action deletes or revokes something.
	Destructive bool
	// Cancel is the URL of the page that the viewer came from, or empty for no link.
	Cancel string
	// Error is the reason for a refusal that concerns no single field.
	Error string
}

// IsMultipart reports whether the form uploads a file.
func (f Form) IsMultipart() bool {
	return slices.ContainsFunc(f.Fields, func(field Field) bool { return field.Type == File })
}

// Fill replaces the form's values with the submitted ones, except secrets.
func (f *Form) Fill(r *Request) {
	f.Fields = slices.Clone(f.Fields)
	for i := range f.Fields {
		if field := &f.Fields[i]; !field.Disabled && !field.IsSecret() {
			field.Value = r.RawField(field.Name)
			field.Values = r.Fields(field.Name)
			field.Checked = r.Checked(field.Name)
		}
	}
}

// Reject prepares the form to be shown again after its submission failed with err: it fills in what
// the viewer has typed, except secrets, and adds the reason. It returns the page's HTTP status.
func (f *Form) Reject(r *Request, err error) int {
	problem := r.Explain(err)
	r.showsInput = true
	f.Fill(r)
	f.Error = problem.Message
	for i := range f.Fields {
		switch field := &f.Fields[i]; {
		case problem.Field != "" && field.Name == problem.Field && field.Type != Hidden:
			field.Error = problem.Message
			f.Error = ""
		case field.IsSecret() && r.RawField(field.Name) != "":
			field.Help = "Enter it again, because it is never sent back to the browser."
			field.Required = true
		}
	}
	return problem.Status
}

// acknowledgmentField is the name of the checkbox that Acknowledgment returns.
const acknowledgmentField = "acknowledged"

// Acknowledgment returns a checkbox that the viewer must check to accept a risk, such as losing access to
// the console.
func Acknowledgment(risk string) Field {
	return Field{Type: Checkbox, Name: acknowledgmentField, Label: "I understand that this affects my own access", Help: risk, Required: true}
}

// CheckAcknowledgment returns an error for the form unless the viewer has checked its Acknowledgment.
func (r *Request) CheckAcknowledgment() error {
	if r.Checked(acknowledgmentField) {
		return nil
	}
	return Invalid(acknowledgmentField, "Check this box to continue.")
}

// Dialog is a page that consists of one form: to add or edit an object, or to confirm an action.
type Dialog struct {
	Title string
	Intro string
	// Effects lists what a destructive action affects.
	Effects []string
	Form    Form
	// Commands are the command lines that are equivalent to the form.
	Commands []string
}

// RenderDialog responds with a dialog. If failure is not nil, the dialog shows the submitted values
// and the reason why they were refused.
func (r *Request) RenderDialog(dialog Dialog, failure error) error {
	status := http.StatusOK
	if failure != nil {
		status = dialog.Form.Reject(r, failure)
	}
	return r.Render(Page{Title: dialog.Title, Template: "dialog", Data: dialog, Status: status, Width: Narrow, Commands: dialog.Commands})
}
