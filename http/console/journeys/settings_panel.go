package journeys

import (
	"slices"
	"strconv"
	"time"

	"sojourn/actors/diagram"
	"sojourn/actors/draft"
	"sojourn/actors/tree"
	"sojourn/http/console/ui"
)

const configureJourneyAction = "journey"

// settingsPanel is the side panel of a draft in which no node is selected.
type settingsPanel struct {
	Form panelForm
	// Changed holds the nodes that the draft has added, changed or connected differently.
	Changed []*diagram.Node
}

// setting is a form field for a setting of a journey, with a pointer to the setting.
type setting[T any] struct {
	name, label, help string
	value             *T
}

func listFlags(t *tree.Tree) []setting[bool] {
	return []setting[bool]{
		{"enabled", "Enabled", "A disabled journey refuses all logins.", &t.Enabled},
		{"innerOnly", "Inner only", "The journey runs only when another journey calls it.", &t.InnerOnly},
		{"mustRun", "Always run", "The journey also runs for users who are already signed in.", &t.MustRun},
		{"noSession", "No session", "A successful login does not sign the user in.", &t.NoSession},
	}
}

func listTimeouts(t *tree.Tree) []setting[time.Duration] {
	const help = "In minutes. Leave it empty to use the realm's setting."
	return []setting[time.Duration]{
		{"loginTimeout", "Login timeout", help, &t.MaxDuration},
		{"sessionLifetime", "Session lifetime", help, &t.MaxSession},
		{"idleTimeout", "Session idle timeout", help, &t.MaxIdle},
	}
}

func formatMinutes(d time.Duration) string {
	if d <= 0 {
		return ""
	}
	return strconv.FormatInt(int64(d/time.Minute), 10)
}

func newSettingsPanel(v *view) *settingsPanel {
	p := &settingsPanel{Form: panelForm{
		action: configureJourneyAction,
		Next:   []ui.Field{newTargetField("start", &v.Diagram.Start, listTargets(v.Diagram))},
		Shown:  []ui.Field{{Type: ui.TextArea, Name: "description", Label: "Description", Value: v.Description, Rows: 2}},
	}}
	for _, flag := range listFlags(v.Tree) {
		p.Form.Collapsed = append(p.Form.Collapsed, ui.Field{Type: ui.Checkbox, Name: flag.name, Label: flag.label, Help: flag.help, Checked: *flag.value})
	}
	for _, timeout := range listTimeouts(v.Tree) {
		p.Form.Collapsed = append(p.Form.Collapsed, ui.Field{Type: ui.Integer, Name: timeout.name, Label: timeout.label, Help: timeout.help, Value: formatMinutes(*timeout.value)})
	}
	isChanged := func(port *diagram.Port) bool { return slices.Contains(port.Marks, diagram.Changed) }
	for _, n := range v.Diagram.Nodes {
		if slices.Contains(n.Marks, diagram.Changed) || slices.ContainsFunc(n.Ports, isChanged) {
			p.Changed = append(p.Changed, n)
		}
	}
	return p
}

// configureJourney applies the form of the settings panel.
func (e *edit) configureJourney() (label string, err error) {
	r := e.request
	e.Tree.Description = r.RawField("description")
	for _, flag := range listFlags(e.Tree) {
		*flag.value = r.Checked(flag.name)
	}
	for _, timeout := range listTimeouts(e.Tree) {
		if text := r.Field(timeout.name); text != formatMinutes(*timeout.value) {
			const maxMinutesBits = 26 // more than a century
			minutes, err := strconv.ParseUint("0"+text, 10, maxMinutesBits)
			if err != nil {
				return "", ui.Invalid(timeout.name, "Enter a whole number of minutes, or leave the field empty.")
			}
			*timeout.value = time.Duration(minutes) * time.Minute //nolint:gosec // limited by maxMinutesBits
		}
	}
	if start := tree.NodeID(r.RawField("start")); start != e.Tree.Entry {
		err = e.Connect(draft.Outlet{}, start)
	}
	return "Edit the journey's settings", err
}
