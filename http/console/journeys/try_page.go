package journeys

import (
	"slices"

	"sojourn/actors/callback"
	"sojourn/actors/tree"
	"sojourn/http/journeytest"
	"sojourn/http/page/form"
	"sojourn/http/wire"
)

// loginPage is a page of a test login, with the fields that the real login page has.
type loginPage struct {
	form.Form

	Shortcuts []string
	// FocusesButton is true if the page has no field, so that its main button gets the focus.
	FocusesButton bool
}

// newLoginPage returns the page at which a test login waits.
func (s screen) newLoginPage(trial *journeytest.Trial) (*loginPage, error) {
	languages, err := s.loadLanguages()
	if err != nil {
		return nil, err
	}
	step := *trial.Page
	step.AuthID = "test"
	reply, err := wire.DecodeReply(wire.AppendStep(nil, step)) // package form expects the value types of decoded JSON
	if err != nil {
		return nil, err
	}
	p := &loginPage{Form: form.New(reply.Step, languages.Negotiate("en"), form.Answers{}), Shortcuts: trial.Shortcuts}
	if p.PollMillis > 0 {
		p.SubmitLabel = "Keep waiting"
	}
	p.chooseFocus()
	return p, nil
}

// chooseFocus focuses the first field with an error, or else the first field.
func (p *loginPage) chooseFocus() {
	isInput := func(f form.Field) bool {
		return slices.Contains([]string{form.AsText, form.AsPassword, form.AsSelect, form.AsRadio, form.AsCheckbox, form.AsDeviceProfile}, f.Widget)
	}
	p.clearFocus()
	first := slices.IndexFunc(p.Fields, func(f form.Field) bool { return isInput(f) && len(f.Errors) > 0 })
	if first < 0 {
		first = slices.IndexFunc(p.Fields, isInput)
	}
	if first < 0 && len(p.Shortcuts) == 0 && p.SubmitLabel == "" {
		first = slices.IndexFunc(p.Fields, func(f form.Field) bool {
			return f.Widget == form.AsButtons || f.Widget == form.AsProviders || f.IsLastConsent
		})
	}
	if p.FocusesButton = first < 0; first >= 0 {
		p.Fields[first].Focus = true
	}
}

func (p *loginPage) clearFocus() {
	p.FocusesButton = false
	for i := range p.Fields {
		p.Fields[i].Focus = false
	}
}

// fillIn fills in the user's name, current password and email address.
func (p *loginPage) fillIn(user journeytest.User) {
	values := map[string]string{"username": user.Name, "username webauthn": user.Name, "current-password": user.Password, "email": user.Email}
	for i, f := range p.Fields {
		if f.Value == "" {
			p.Fields[i].Value = values[f.Autocomplete]
		}
	}
}

// listAnswers returns the answer to each callback of a submitted login page.
func listAnswers(submitted form.Answers) (answers []callback.Answer) {
	for _, c := range submitted.FilledStep().Callbacks {
		answer := callback.Answer{Type: c.Type}
		for _, input := range c.Input {
			answer.Values = append(answer.Values, input.Value)
		}
		answers = append(answers, answer)
	}
	return answers
}

// pagePreview is the data of the template "journey-page-preview". If Page is nil, Missing explains why.
type pagePreview struct {
	Page    *loginPage
	Missing string
}

// previewNode returns the page that a node of the shown journey displays in the sandbox.
func (s screen) previewNode(v *view, id tree.NodeID) *pagePreview {
	subject, _, err := v.fetchSubject()
	var trial *journeytest.Trial
	if err == nil {
		trial, err = s.sandbox.Preview(v.request.Context(), subject, id)
		err = explainBusy(err)
	}
	preview := &pagePreview{Missing: "This node shows no page, or needs the results of earlier nodes. To see it in a login, use Try it."}
	if err == nil && trial.Page != nil {
		if preview.Page, err = s.newLoginPage(trial); err == nil {
			preview.Page.clearFocus()
		}
	}
	if err != nil {
		preview.Missing = v.request.Explain(err).Message
	}
	return preview
}
