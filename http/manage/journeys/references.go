package journeys

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"sojourn/actors/script"
	"sojourn/actors/tree"
	"sojourn/http/client"
	"sojourn/http/journeyhistory"
)

// Kinds of warnings about the scripts and email templates that a journey's nodes refer to.
const (
	kindInvalidScript   tree.Kind = "script"           // a script has a syntax error or uses something that does not exist
	kindMissingDocument tree.Kind = "missing-document" // a script or email template is in neither the file nor the realm
)

// Resources holds the scripts and the email template names that a realm stores. A nil
// *Resources means that they are unknown.
type Resources struct {
	Scripts   map[string]tree.Script
	templates map[string]bool
}

// FetchResources fetches a realm's scripts and the names of its email templates. It returns
// nil and no error if the server runs release 0.1.0, which cannot list all of them.
func FetchResources(ctx context.Context, c *client.Client, realmPath string) (*Resources, error) {
	resources := &Resources{map[string]tree.Script{}, map[string]bool{}}
	scripts, err := c.Scripts(ctx, realmPath)
	if client.IsStatus(err, http.StatusNotFound) {
		return nil, nil //nolint:nilnil // nil means that the server is too old to list its scripts
	}
	if err != nil {
		return nil, fmt.Errorf("read the scripts of the realm: %w", err)
	}
	for _, raw := range scripts {
		s, err := tree.DecodeScript(raw)
		if err != nil {
			return nil, fmt.Errorf("parse a stored script: %w", err)
		}
		resources.Scripts[s.ID] = s
	}
	templates, err := c.EmailTemplates(ctx, realmPath)
	if client.IsStatus(err, http.StatusNotFound) {
		return nil, nil //nolint:nilnil // nil means that the server is too old to list its email templates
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
		resources.templates[t.ID] = true
	}
	return resources, nil
}

// ValidateReferences checks the scripts and email templates that the nodes of journey j refer to.
// It warns about each node whose script has errors in scriptErrs. If the target realm's resources
// are known (not nil), it also warns about scripts and templates that are neither imported with j
// nor in the realm.
func ValidateReferences(j tree.Journey, scriptErrs map[string][]*script.Error, resources *Resources) (report tree.Report) {
	names := journeyhistory.NodeNames(j)
	problem := func(id tree.NodeID, kind tree.Kind, format string, args ...any) {
		report = append(report, tree.Problem{
			Severity: tree.Warning, Kind: kind, Tree: j.Tree.Name, Node: id, DisplayName: names[id], Text: fmt.Sprintf(format, args...),
		})
	}
	exported := j.AllScripts()
	for _, id := range slices.Sorted(maps.Keys(j.Nodes)) {
		name := j.Nodes[id].ScriptKey()
		if name == "" {
			continue
		}
		s, exists := exported[name]
		switch _, stock := script.Builtin(name); {
		case exists && strings.EqualFold(s.Language, "GROOVY") && len(scriptErrs[name]) > 0:
			problem(id, kindInvalidScript, "logins fail at this node, because its script %q is in Groovy: rewrite it in JavaScript", s.Name)
		case exists && len(scriptErrs[name]) > 0:
			problem(id, kindInvalidScript, "its script %q cannot run as written: %s", s.Name, strings.Join(formatScriptErrors(s, scriptErrs[name]), "; "))
		case exists, stock, resources == nil, tree.IsDesignerType(name): // a missing Node Designer type is already reported as an error
		default:
			if _, exists := resources.Scripts[name]; !exists {
				problem(id, kindMissingDocument, "logins fail at this node, because its script %s is neither in the file nor in the realm: import the script", name)
			}
		}
	}
	if resources != nil {
		for _, name := range j.EmailTemplateNames() {
			if _, exported := j.EmailTemplates[name]; !exported && !resources.templates[name] {
				problem("", kindMissingDocument, "the email template %q is neither in the file nor in the realm: import the template", name)
			}
		}
	}
	return report
}

// formatScriptErrors returns a message for each error of script s. An error in a library that s
// loads includes the library's name.
func formatScriptErrors(s tree.Script, scriptErrs []*script.Error) []string {
	messages := make([]string, len(scriptErrs))
	for i, scriptErr := range scriptErrs {
		switch {
		case scriptErr.Script != s.Name:
			messages[i] = scriptErr.Error()
		case scriptErr.Line > 0:
			messages[i] = fmt.Sprintf("line %d: %s", scriptErr.Line, scriptErr.Text)
		default:
			messages[i] = scriptErr.Text
		}
	}
	return messages
}
