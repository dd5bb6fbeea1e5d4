package journeys

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"sojourn/actors/script"
	"sojourn/actors/tree"
	"sojourn/http/journeyhistory"
)

// Kinds of warnings about the scripts and email templates that a journey's nodes refer to.
const kindInvalidScript tree.Kind = "script" // a script has a syntax error or uses something that does not exist

// KindMissingDocument is the kind of the problem that a script or email template is in neither the file nor the realm.
const KindMissingDocument tree.Kind = "missing-document"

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
				problem(id, KindMissingDocument, "logins fail at this node, because its script %s is neither in the file nor in the realm: import the script", name)
			}
		}
	}
	if resources != nil {
		for _, name := range j.EmailTemplateNames() {
			if _, exported := j.EmailTemplates[name]; !exported && resources.Templates[name] == nil {
				problem("", KindMissingDocument, "the email template %q is neither in the file nor in the realm: import the template", name)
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
