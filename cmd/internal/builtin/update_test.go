package builtin

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"testing"

	"sojourn/actors/tree"
)

const (
	oldRelease = `
journeys:
  Outer:
    nodes:
      Mail: {type: EmailTemplateNode, emailTemplateName: welcome, then: {else: Decide}}
      Decide: {type: ScriptedDecisionNode, script: "action.goTo('true')", outcomes: ["true"], then: success}
emailTemplates:
  welcome: {subject: {en: Hello}, message: {en: Old text}}
`
	// newRelease changes the script and the template, and adds an inner journey.
	newRelease = `
journeys:
  Outer:
    nodes:
      Mail: {type: EmailTemplateNode, emailTemplateName: welcome, then: {else: Decide}}
      Decide: {type: ScriptedDecisionNode, script: "action.goTo('true') // new", outcomes: ["true"], then: Call}
      Call: {type: InnerTreeEvaluatorNode, tree: Inner, then: {true: success, false: failure}}
  Inner:
    nodes:
      Name: {type: UsernameCollectorNode, then: success}
  Unused:
    nodes:
      Name: {type: UsernameCollectorNode, then: success}
emailTemplates:
  welcome: {subject: {en: Hello}, message: {en: New text}}
`
	ownInner = `
journeys:
  Inner:
    nodes:
      Mine: {type: PasswordCollectorNode, then: success}
`
)

func decodeJourneys(t *testing.T, text string) []tree.Journey {
	t.Helper()
	export, err := Decode([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return export.Journeys
}

func TestPlanUpdate(t *testing.T) {
	c := Catalog{
		builtIn:  tree.Export{Journeys: decodeJourneys(t, newRelease)},
		versions: "\n" + strings.Join(listVersions(decodeJourneys(t, oldRelease)), ""),
	}
	edit := func(from, to string) []tree.Journey {
		return decodeJourneys(t, strings.Replace(oldRelease, from, to, 1))
	}
	moved := decodeJourneys(t, oldRelease)
	for _, vertex := range moved[0].Tree.Nodes {
		vertex.Extra["x"] = json.RawMessage("1")
	}
	renamed := decodeJourneys(t, oldRelease)
	renamed[0].Tree.Name = "Copy"
	const fullUpdate = "welcome outdated write; Inner missing write; Outer outdated write"
	for name, tc := range map[string]struct {
		stored []tree.Journey
		want   string
	}{
		"empty realm":        {nil, ""},
		"current":            {decodeJourneys(t, newRelease), "welcome current; Inner current; Outer current; Unused current"},
		"outdated":           {decodeJourneys(t, oldRelease), fullUpdate},
		"nodes moved":        {moved, fullUpdate},
		"template edited":    {edit("Old text", "Our text"), "welcome edited; Inner missing write; Outer outdated write"},
		"only template old":  {decodeJourneys(t, strings.Replace(newRelease, "New text", "Old text", 1)), "welcome outdated write; Inner current; Outer current; Unused current"},
		"script edited":      {edit("('true')", "('true');"), "Outer edited"},
		"node edited":        {edit(`outcomes: ["true"], then: success`, `outcomes: ["true"], inputs: [mail], then: success`), "Outer edited"},
		"connection edited":  {edit("then: success", "then: failure"), "Outer edited"},
		"disabled":           {edit("    nodes:", "    enabled: false\n    nodes:"), "Outer edited"},
		"inner name is used": {append(decodeJourneys(t, oldRelease), decodeJourneys(t, ownInner)...), "Inner edited; Outer outdated the new version calls Inner, which is edited"},
		"copy shares IDs":    {append(decodeJourneys(t, oldRelease), renamed...), "Outer outdated storing Outer would change nodes or scripts that journey Copy also uses"},
	} {
		t.Run(name, func(t *testing.T) {
			templates := map[string]json.RawMessage{}
			for _, j := range tc.stored {
				maps.Copy(templates, j.EmailTemplates)
			}
			var got []string
			for _, item := range c.PlanUpdate(tc.stored, templates) {
				action := item.Blocked
				if item.NeedsWrite() {
					action = "write"
				}
				got = append(got, strings.TrimSpace(fmt.Sprintln(item.Name, item.Status, action)))
				if len(item.Journey.EmailTemplates) > 0 {
					t.Errorf("storing %s would overwrite its email templates", item.Name)
				}
			}
			if got := strings.Join(got, "; "); got != tc.want {
				t.Errorf("got  %s\nwant %s", got, tc.want)
			}
		})
	}
}
