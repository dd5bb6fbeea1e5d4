package journeys

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"sojourn/actors/script"
	"sojourn/actors/tree"
	"sojourn/http/client"
	"sojourn/http/journeyhistory"
)

// FindSyntaxError has the server compile a script and the libraries that it loads, and returns the first syntax
// error or nil. It ignores the other problems that the server finds, because a login may never reach their line.
func FindSyntaxError(ctx context.Context, c *client.Client, realmPath string, s tree.Script) (*script.Error, error) {
	if s.Text == "" { // the server does not accept it for validation
		return &script.Error{Script: s.Name, Text: "the script is empty"}, nil
	}
	body, err := tree.EncodeScript(s)
	if err != nil {
		return nil, err
	}
	problems, err := c.ValidateScript(ctx, realmPath, body)
	if err != nil {
		return nil, fmt.Errorf("compile the script %q: %w", s.Name, err)
	}
	for _, p := range problems {
		if strings.Contains(p.Message, "SyntaxError") {
			return &script.Error{Script: s.Name, Line: p.Line, Text: p.Message}, nil
		}
	}
	return nil, nil //nolint:nilnil // the script compiles
}

// validateSyntax returns an error for each node of j whose script does not compile. j must include its scripts.
func validateSyntax(ctx context.Context, c *client.Client, realmPath string, j tree.Journey) (report tree.Report, err error) {
	syntaxErrs := map[string]*script.Error{}
	for key, s := range j.AllScripts() {
		if syntaxErrs[key], err = FindSyntaxError(ctx, c, realmPath, s); err != nil {
			return nil, err
		}
	}
	names := journeyhistory.NodeNames(j)
	for _, id := range slices.Sorted(maps.Keys(j.Nodes)) {
		if syntaxErr := syntaxErrs[j.Nodes[id].ScriptKey()]; syntaxErr != nil {
			report = append(report, tree.Problem{Severity: tree.Error, Kind: kindInvalidScript, Tree: j.Tree.Name, Node: id, DisplayName: names[id], Text: syntaxErr.Error()})
		}
	}
	return report, nil
}
