package journeys

import (
	"maps"
	"slices"
	"strings"

	"sojourn/actors/draft"
	"sojourn/actors/tree"
	"sojourn/http/client"
	"sojourn/http/console/ui"
	"sojourn/http/manage/journeys"
)

// createJourney asks for the name and the starting point of a new journey. When the form is sent, it stores a
// draft and opens the editor. The parameter "source" selects the journey to copy.
func (s screen) createJourney(r *ui.Request) error {
	index, err := journeys.FetchIndex(r.Context(), r.Client, r.RealmPath(), client.JourneyIndexQuery{})
	if err != nil {
		return err
	}
	dialog := newCreateDialog(r, index)
	if !r.IsPost() {
		return r.RenderDialog(dialog, nil)
	}
	name := r.Field("name")
	if err := checkNewName(name, index); err != nil {
		return r.RenderDialog(dialog, err)
	}
	j, warnings, err := s.buildFirstVersion(r, index, name, r.RawField("source"))
	if err == nil {
		err = s.storeFirstDraft(r, j)
	}
	if err != nil {
		return r.RenderDialog(dialog, err)
	}
	return r.Redirect(r.URL(diagramPath, "name", name, "draft", "1"), ui.Notice{Text: "The draft was created. No login uses it until you publish it.", Warnings: warnings})
}

func newCreateDialog(r *ui.Request, index journeys.Index) ui.Dialog {
	source := ui.Field{
		Type: ui.Select, Name: "source", Label: "Starting point", Value: r.Query("source"), Options: []ui.Option{{Label: "Login with username and password"}},
		Help: "A copy has its own nodes and scripts, and calls the same inner journeys. Secrets, such as an LDAP bind password, are not copied.",
	}
	for _, name := range slices.Sorted(maps.Keys(index.Stored)) {
		source.Options = append(source.Options, ui.Option{Value: name, Label: "Copy of " + name})
	}
	return ui.Dialog{
		Title: "New journey",
		Intro: "The journey starts as a draft. The realm's MFA policy decides whether it asks for a second factor without a node for that.",
		Form: ui.Form{Submit: "Create draft", Cancel: r.URL(listPath), Fields: []ui.Field{
			{Name: "name", Label: "Name", Required: true, Help: "Applications and login URLs refer to the journey by this name. You cannot change it later."},
			source,
		}},
	}
}

// checkNewName returns an error for the form unless a new journey in index can have the name.
func checkNewName(name string, index journeys.Index) error {
	switch err := tree.CheckName(name); {
	case err != nil:
		return ui.Invalid("name", err.Error())
	case strings.Contains(name, trailSeparator) || name == "." || name == "..":
		return ui.Invalid("name", "The name is part of URLs, so it cannot contain a slash, or be one or two dots.")
	case index.Has(name):
		return ui.Invalid("name", "A journey with this name already exists. Choose another name.")
	}
	return nil
}

// buildFirstVersion returns a copy of the journey source or, if source is empty, a password login.
func (s screen) buildFirstVersion(r *ui.Request, index journeys.Index, name, source string) (j tree.Journey, warnings []string, err error) {
	if source == "" {
		j, err = draft.NewPasswordLogin(name, s.types, s.random)
		return j, nil, err
	}
	content, err := index.FetchJourneys(r.Context(), r.Client, source)
	if err != nil {
		return j, nil, err
	}
	original, exists := content.Journey(source)
	if !exists {
		return j, nil, ui.Invalid("source", "The journey to copy has been deleted. Choose another starting point.")
	}
	j, secrets, err := draft.Copy(original, name, s.types, s.random)
	if len(secrets) > 0 {
		warnings = []string{"These secrets were not copied, so enter them again: " + ui.List(secrets) + "."}
	}
	return j, warnings, err
}

// storeFirstDraft stores j as the draft of a journey that is not published. It replaces only a draft without changes,
// which a deleted journey can leave behind.
func (s screen) storeFirstDraft(r *ui.Request, j tree.Journey) error {
	d := &openDraft{Draft: draft.New(j.Tree.Name, tree.Journey{}, "")}
	switch stored, err := s.loadStoredDraft(r, j.Tree.Name); {
	case err != nil:
		return err
	case stored != nil && stored.HasChanges():
		return ui.Invalid("name", "A draft with this name already exists. Open it from the list of journeys, or choose another name.")
	case stored != nil:
		d.Rev = stored.Rev
	}
	if err := d.Commit("Create the journey", j); err != nil {
		return err
	}
	return (&view{summary: &summary{Tree: j.Tree}, Draft: d, request: r}).saveDraft()
}
