package journeys

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"sojourn/actors/shortform"
	"sojourn/actors/tree"
	"sojourn/http/console/ui"
	"sojourn/http/manage/journeys"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

const (
	scriptedDecisionType = "ScriptedDecisionNode"
	scriptAttribute      = "script"
	// newScriptOption is the choice in a node's list of scripts that creates a script.
	newScriptOption = "new"
)

// offerScripts turns the control of a script attribute into a choice among the realm's scripts and the draft's.
func (v *view) offerScripts(c *attributeControl) error {
	if err := v.ensureIndex(); err != nil {
		return v.request.Explain(err)
	}
	scripts := map[string]string{}
	for _, s := range v.index.Scripts {
		scripts[s.ID] = s.Name
	}
	for id, s := range v.journey.Scripts {
		scripts[id] = s.Name
	}
	c.Type, c.Help, c.isDefault = ui.Select, "", false
	for id, name := range scripts {
		c.Options = append(c.Options, ui.Option{Value: id, Label: name})
	}
	slices.SortFunc(c.Options, func(a, b ui.Option) int { return cmp.Or(cmp.Compare(a.Label, b.Label), cmp.Compare(a.Value, b.Value)) })
	first := []ui.Option{{Label: "None"}, {Value: newScriptOption, Label: "New script"}}
	if _, exists := scripts[c.shown]; c.shown == realm.Unset {
		first[0].Value = realm.Unset
	} else if !exists && c.shown != "" {
		first = append(first, ui.Option{Value: c.shown, Label: "Built-in or missing script " + c.shown})
	}
	c.Options = append(first, c.Options...)
	return nil
}

// findScript returns the script of a node from the draft or else from the realm, or nil if neither has it.
func (v *view) findScript(config tree.Config) (*tree.Script, error) {
	id := config.ScriptID()
	if s, isInDraft := v.journey.Scripts[id]; isInDraft {
		return &s, nil
	}
	if !tree.IsScriptID(id) {
		return nil, nil //nolint:nilnil // most nodes have no script
	}
	return journeys.FetchScript(v.request.Context(), v.request.Client, v.request.RealmPath(), id)
}

// selectScript returns the value of the script attribute for a choice, for the selected node of the given type. It
// does not copy a script of the realm into the draft, because publishing would then overwrite a newer version.
func (e *edit) selectScript(typeName, choice string) (json.RawMessage, error) {
	if choice == "" {
		return amjson.Marshal(realm.Unset)
	}
	if choice == newScriptOption {
		return e.addScript(typeName, "// The node runs this script.\n")
	}
	published := e.view.Draft.Published().Scripts
	if _, isInDraft := e.Scripts[choice]; !isInDraft && published[choice].ID != "" {
		e.Scripts[choice] = published[choice]
	}
	return amjson.Marshal(choice)
}

// addScript creates a script for the selected node, and returns its ID as JSON.
func (e *edit) addScript(typeName, text string) (json.RawMessage, error) {
	id, err := e.NewID()
	if err != nil {
		return nil, err
	}
	e.Scripts[id] = shortform.NewScript(id, fmt.Sprintf("%s - %s", e.Tree.Name, e.findName(e.selected)), typeName, text)
	return amjson.Marshal(id)
}

// initializeScriptedDecision gives the selected node two outcomes, and a script that chooses the second.
func (e *edit) initializeScriptedDecision() error {
	id, err := e.addScript(scriptedDecisionType, "// Choose one of the node's outcomes.\naction.goTo(\"false\");\n")
	if err != nil {
		return err
	}
	return e.Configure(e.selected, map[string]json.RawMessage{scriptAttribute: id, "outcomes": json.RawMessage(`["true","false"]`)})
}

// scriptView is the data of the page that edits the script of a node.
type scriptView struct {
	Journey, Node string
	Form          ui.Form
	IsLegacy      bool
	Bindings      []binding
}

// editScript shows the script of the selected node, and stores it in the draft when the form is sent.
func (s screen) editScript(r *ui.Request) error {
	v, err := s.loadEditor(r)
	if err != nil {
		return err
	}
	e := s.newEdit(v)
	script, err := v.findScript(e.Nodes[e.selected])
	if err != nil {
		return err
	}
	if script == nil {
		return ui.NotFound("The node has no script", "The draft may have changed. Open its diagram again.")
	}
	page := ui.Page{Title: script.Name + " – Journeys", Template: "journey-script"}
	form := ui.Form{Submit: "Apply to the draft", Cancel: v.NodeURL(e.selected), Fields: []ui.Field{
		{Name: "title", Label: "Name", Value: script.Name, Required: true},
		{Type: ui.TextArea, Name: "source", Label: "Source code", Value: script.Text, Code: true, Rows: 24},
		{Type: ui.Hidden, Name: "rev", Value: v.Draft.Token()},
	}}
	if err = form.Merge(r); err == nil && r.IsPost() {
		if err = e.changeScript(*script); err == nil {
			return r.Redirect(form.Cancel, ui.Notice{})
		}
	}
	if err != nil {
		page.Status = form.Reject(r, err)
	}
	isLegacy := string(script.Attributes["evaluatorVersion"]) != `"2.0"`
	page.Data = scriptView{Journey: v.Name, Node: e.findName(e.selected), Form: form, IsLegacy: isLegacy, Bindings: listBindings(isLegacy)}
	return r.Render(page)
}

// changeScript stores the submitted name and source code of a script in the draft.
func (e *edit) changeScript(script tree.Script) error {
	if err := e.view.checkRevision(); err != nil {
		return err
	}
	if script.Name = e.request.Field("title"); script.Name == "" {
		return ui.Invalid("title", "Enter a name.")
	}
	// A browser changes all line endings, which alone is no edit.
	if source := e.request.RawField("source"); source != strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(script.Text) {
		script.Text = source
		if err := checkSyntax(e.request, script, "source"); err != nil {
			return err
		}
	}
	e.Scripts[script.ID] = script
	if err := e.commit(func() (string, error) { return "Edit the script of " + e.findName(e.selected), nil }); err != nil {
		return err
	}
	return e.view.saveDraft()
}

// checkSyntax returns an error for a form field if the script does not compile.
func checkSyntax(r *ui.Request, s tree.Script, field string) error {
	syntaxErr, err := journeys.FindSyntaxError(r.Context(), r.Client, r.RealmPath(), s)
	if syntaxErr != nil {
		return ui.Invalid(field, "Nothing was applied, because a script does not compile: "+syntaxErr.Error())
	}
	return err
}

// checkChangedScripts returns an error if a script that j adds to the draft or changes does not compile.
func (v *view) checkChangedScripts(j tree.Journey) error {
	for _, id := range slices.Sorted(maps.Keys(j.Scripts)) {
		if j.Scripts[id].Text != v.journey.Scripts[id].Text {
			if err := checkSyntax(v.request, j.Scripts[id], ""); err != nil {
				return err
			}
		}
	}
	return nil
}
