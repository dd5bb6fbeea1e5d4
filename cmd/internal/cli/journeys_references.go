package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"sojourn/actors/script"
	"sojourn/actors/script/judge"
	"sojourn/actors/tree"
	"sojourn/http/client"
)

// Kinds of problems with what a journey's nodes name.
const (
	kindScript  tree.Kind = "script"           // it does not parse, or names what is not there; warning
	kindMissing tree.Kind = "missing-document" // a script or an email template that is nowhere; warning
)

// beside is what a realm has beside its trees. Nil: nobody has looked.
type beside struct {
	scripts   map[string]tree.Script
	templates map[string]bool
}

// fetchBeside reads the scripts of a realm and the names of its templates; nil from a member of the
// first release, which does not tell all of that.
func fetchBeside(ctx context.Context, c *client.Client, name string) (*beside, error) {
	has := &beside{map[string]tree.Script{}, map[string]bool{}}
	scripts, err := c.Scripts(ctx, name)
	if client.IsStatus(err, http.StatusNotFound) {
		return nil, nil //nolint:nilnil // as said above
	}
	if err != nil {
		return nil, fmt.Errorf("read the scripts of the realm: %w", err)
	}
	for _, raw := range scripts {
		s, err := tree.DecodeScript(raw)
		if err != nil {
			return nil, fmt.Errorf("parse a stored script: %w", err)
		}
		has.scripts[s.ID] = s
	}
	templates, err := c.EmailTemplates(ctx, name)
	if client.IsStatus(err, http.StatusNotFound) {
		return nil, nil //nolint:nilnil // as said above
	}
	if err != nil {
		return nil, fmt.Errorf("read the email templates of the realm: %w", err)
	}
	for _, raw := range templates {
		var t struct {
			ID string `json:"_id"`
		}
		if err := json.Unmarshal(raw, &t); err != nil {
			return nil, fmt.Errorf("parse a stored email template: %w", err)
		}
		has.templates[t.ID] = true
	}
	return has, nil
}

// scriptFaults are the faults of the scripts that came with an export, by what nodes run.
func scriptFaults(ctx context.Context, export tree.Export, has *beside) (map[string][]*script.Error, error) {
	own := map[string]tree.Script{}
	for _, j := range export.Journeys {
		maps.Copy(own, j.AllScripts())
	}
	all := maps.Clone(own)
	if has != nil {
		maps.Copy(all, has.scripts)
		maps.Copy(all, own)
	}
	others := slices.Collect(maps.Values(all))
	faults := map[string][]*script.Error{}
	for id, s := range own {
		found, err := judge.NewInProcess().Check(ctx, s, others)
		if err != nil {
			return nil, err
		}
		faults[id] = found
	}
	return faults, nil
}

// judgeNamed judges what the nodes of a journey name beside it: its scripts by their faults, and where a
// realm was looked at, also whether what did not come with the journey is there.
func judgeNamed(j tree.Journey, faults map[string][]*script.Error, has *beside) (found tree.Report) {
	names := namesOf(j)
	problem := func(id tree.NodeID, kind tree.Kind, format string, args ...any) {
		found = append(found, tree.Problem{
			Severity: tree.Warning, Kind: kind, Tree: j.Tree.Name, Node: id, DisplayName: names[id], Text: fmt.Sprintf(format, args...),
		})
	}
	came := j.AllScripts()
	for _, id := range slices.Sorted(maps.Keys(j.Nodes)) {
		name := j.Nodes[id].ScriptKey()
		if name == "" {
			continue
		}
		s, there := came[name]
		switch _, stock := script.Builtin(name); {
		case there && strings.EqualFold(s.Language, "GROOVY") && len(faults[name]) > 0:
			problem(id, kindScript, "logins fail at this node, because its script %q is in Groovy: rewrite it in JavaScript", s.Name)
		case there && len(faults[name]) > 0:
			problem(id, kindScript, "its script %q cannot run as written: %s", s.Name, strings.Join(faultsOf(s, faults[name]), "; "))
		case there, stock, has == nil, tree.IsDesignerType(name): // without its definition such a node is refused
		default:
			if _, there := has.scripts[name]; !there {
				problem(id, kindMissing, "logins fail at this node, because its script %s is neither in the file nor in the realm: import the script", name)
			}
		}
	}
	if has != nil {
		for _, name := range j.EmailTemplateNames() {
			if _, came := j.EmailTemplates[name]; !came && !has.templates[name] {
				problem("", kindMissing, "the email template %q is neither in the file nor in the realm: import the template", name)
			}
		}
	}
	return found
}

// namesOf are those that people have given to a journey's nodes, in pages as well.
func namesOf(j tree.Journey) map[tree.NodeID]string {
	names := map[tree.NodeID]string{}
	for id, vertex := range j.Tree.Nodes {
		names[id] = vertex.DisplayName
		children, _ := tree.Children(j.Nodes[id]) // a page that cannot be read is named already
		for _, child := range children {
			names[child.ID] = child.DisplayName
		}
	}
	return names
}

// faultsOf are the texts of a script's faults. Those of a library that it loads name that.
func faultsOf(s tree.Script, faults []*script.Error) []string {
	texts := make([]string, len(faults))
	for i, fault := range faults {
		switch {
		case fault.Script != s.Name:
			texts[i] = fault.Error()
		case fault.Line > 0:
			texts[i] = fmt.Sprintf("line %d: %s", fault.Line, fault.Text)
		default:
			texts[i] = fault.Text
		}
	}
	return texts
}
