package journeys

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"sojourn/actors/diagram"
	"sojourn/actors/draft"
	"sojourn/actors/tree"
	"sojourn/http/console/ui"
)

const configureNodeAction = "node"

// maxOpenAttributes is the number of attributes up to which the panel also shows those with their default value.
const maxOpenAttributes = 4

// nodePanel is the side panel that edits a node.
type nodePanel struct {
	diagram.Label

	// Box is the node itself or, if IsOnPage is true, its page.
	Box              *diagram.Node
	IsOnPage, IsPage bool
	Form             panelForm
	// Script is the node's script, unless that is built in or missing.
	Script *tree.Script
	// Undeclared names the attributes that the node's type does not declare, which the form leaves as they are.
	Undeclared []string
}

// newNodePanel returns the panel for a node, which is box or a node on its page.
func (s screen) newNodePanel(v *view, box *diagram.Node, label diagram.Label) (_ *nodePanel, err error) {
	config := v.journey.Nodes[label.ID]
	p := &nodePanel{Label: label, Box: box, IsOnPage: box.ID != label.ID, IsPage: label.Type != nil && label.Type.Name == tree.PageType}
	p.Form = panelForm{action: configureNodeAction, General: []ui.Field{{Name: "title", Label: "Name", Value: label.Name, Required: true}}}
	if p.Script, err = v.findScript(config); err != nil {
		return nil, err
	}
	if !p.IsOnPage {
		targets := listTargets(v.Diagram)
		for i, port := range box.Ports {
			p.Form.Next = append(p.Form.Next, newTargetField(nameTargetField(i), port, targets))
		}
	}
	controls, undeclared := s.listControls(label, config), maps.Clone(config.Attributes)
	for _, c := range controls {
		delete(undeclared, c.property.Name)
		if err := v.addSuggestions(&c); err != nil {
			return nil, err
		}
		section := &p.Form.Shown
		if c.isDefault && len(controls) > maxOpenAttributes {
			section = &p.Form.Collapsed
		}
		if *section = append(*section, c.Field); c.notation == asSecret && c.hasSecret() {
			*section = append(*section, c.newRemovalField())
		} else if c.notation == asLocalized {
			*section = append(*section, c.translations)
		}
	}
	if p.IsPage {
		delete(undeclared, "nodes")
	}
	p.Undeclared = slices.Sorted(maps.Keys(undeclared))
	return p, nil
}

// listControls returns a control for each attribute that a node's type declares, except the nodes of a page.
func (s screen) listControls(label diagram.Label, config tree.Config) (controls []attributeControl) {
	if label.Type == nil {
		return nil
	}
	visible, _ := s.types.OmitSecrets(config)
	properties, _ := s.types.Schema(label.Type.Name)
	for _, p := range properties {
		if label.Type.Name != tree.PageType || p.Name != "nodes" {
			controls = append(controls, newAttributeControl(p, label.Type.Help.Attributes[p.Name], config.Attributes[p.Name], visible.Attributes[p.Name]))
		}
	}
	return controls
}

// addSuggestions lists the realm's scripts, journeys or email templates as choices in the form field c, if its
// attribute names one of those.
func (v *view) addSuggestions(c *attributeControl) error {
	r := v.request
	var listed []json.RawMessage
	var err error
	switch {
	case c.notation != asText:
	case c.property.Name == scriptAttribute:
		return v.offerScripts(c)
	case c.property.Name == "tree":
		err = v.ensureIndex()
		c.Options = toOptions(slices.Sorted(maps.Keys(v.index.Stored)))
		c.isDefault = false
	case c.property.Name == "emailTemplateName":
		listed, err = r.Client.EmailTemplates(r.Context(), r.RealmPath())
	}
	for _, raw := range listed {
		var object struct {
			ID string `json:"_id"`
		}
		if json.Unmarshal(raw, &object) == nil {
			c.Options, c.isDefault = append(c.Options, ui.Option{Value: strings.TrimPrefix(object.ID, "emailTemplate/")}), false
		}
	}
	return err
}

func nameTargetField(port int) string { return "next-" + strconv.Itoa(port) }

// listTargets returns everything that an outcome can lead to. Nodes that have the same name are numbered.
func listTargets(d *diagram.Diagram) []ui.Option {
	var nodes []ui.Option
	count := map[string]int{}
	for _, n := range d.Nodes {
		label := n.Name
		if count[n.Name]++; count[n.Name] > 1 {
			label += " (" + strconv.Itoa(count[n.Name]) + ")"
		}
		nodes = append(nodes, ui.Option{Value: string(n.ID), Label: label})
	}
	slices.SortStableFunc(nodes, func(a, b ui.Option) int { return strings.Compare(strings.ToLower(a.Label), strings.ToLower(b.Label)) })
	return append([]ui.Option{{Label: "Not connected"}, {Value: string(tree.Success), Label: "Success"}, {Value: string(tree.Failure), Label: "Failure"}}, nodes...)
}

// newTargetField returns the drop-down list that selects the next node after an outcome, which port represents.
func newTargetField(name string, port *diagram.Port, targets []ui.Option) ui.Field {
	field := ui.Field{Type: ui.Select, Name: name, Label: port.Name, Value: string(port.Target), Options: targets, Dependent: true} // attributes can change the outcomes
	if !slices.ContainsFunc(targets, func(o ui.Option) bool { return o.Value == field.Value }) {
		field.Options = append([]ui.Option{{Value: field.Value, Label: "Missing node"}}, targets...)
	}
	return field
}

// configureNode applies the form of the node panel. It changes only what the viewer has changed in the form.
func (e *edit) configureNode() (label string, err error) {
	r := e.request
	box, shown := findNode(diagram.New(e.Tree, e.view.set, e.Types), e.selected)
	if box == nil {
		return "", draft.ErrNoNode
	}
	if name := r.Field("title"); name == "" {
		return "", ui.Invalid("title", "Enter a name.")
	} else if name != strings.TrimSpace(shown.Name) {
		if err := e.Rename(shown.ID, name); err != nil {
			return "", err
		}
	}
	// Connections come first, because the form has the outcomes from before the attributes change.
	for i, port := range box.Ports {
		if target := tree.NodeID(r.RawField(nameTargetField(i))); box.ID == shown.ID && target != port.Target {
			if err := e.Connect(draft.Outlet{Node: box.ID, Outcome: port.Outcome}, target); err != nil {
				return "", ui.Invalid(nameTargetField(i), err.Error())
			}
		}
	}
	return "Edit " + e.findName(shown.ID), e.configureAttributes(shown)
}

// configureAttributes applies the submitted attributes of a node.
func (e *edit) configureAttributes(label diagram.Label) error {
	values := map[string]json.RawMessage{}
	for _, c := range e.screen.listControls(label, e.Nodes[label.ID]) {
		value, isChanged, err := c.readValue(e.request)
		if err == nil && isChanged && c.property.Name == scriptAttribute {
			value, err = e.selectScript(label.Type.Name, e.request.Field(c.Name))
		}
		if err != nil {
			return err
		}
		if isChanged {
			values[c.property.Name] = value
		}
	}
	if _, isConfigured := e.Nodes[label.ID]; len(values) == 0 && (isConfigured || label.Type == nil) {
		return nil
	}
	return e.Configure(label.ID, values)
}
