package journeys

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"sojourn/actors/shortform"
	"sojourn/actors/tree"
	"sojourn/http/client"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
	"sojourn/internal/textencoding"
)

// kindAttachment is the kind of the warning that a journey also stores something that belongs to the realm.
const kindAttachment tree.Kind = "attachment"

// ParseFile parses a file of journeys that refers to no other file: a JSON export, or Sojourn's YAML, in UTF-8 or
// UTF-16. wanted selects the realm if the file has several.
func ParseFile(data []byte, wanted realm.Name) (tree.Export, error) {
	text, err := textencoding.Decode(data)
	if err != nil {
		return tree.Export{}, err
	}
	switch expanded, isYAML, err := shortform.Expand(text); {
	case err != nil:
		return tree.Export{}, err
	case isYAML:
		text = expanded
	case !bytes.HasPrefix(bytes.TrimSpace(text), []byte("{")):
		return tree.Export{}, errors.New(`it is neither a JSON export nor YAML with the key "journeys"`)
	}
	var files tree.Files
	if err := files.Add(tree.File{Text: text}); err != nil {
		return tree.Export{}, err
	}
	return files.Export(wanted)
}

// Normalize returns j in the form in which the server would export it, so that the two can be compared.
func Normalize(j tree.Journey) (tree.Journey, error) {
	encoded, err := encodeJourney(j)
	if err != nil {
		return j, err
	}
	return tree.DecodeJourney(encoded)
}

// SuggestReplacements returns a copy of a report on j, in which the errors about unsupported node types say what to use.
func SuggestReplacements(j tree.Journey, report tree.Report) tree.Report {
	report = slices.Clone(report)
	for i, p := range report {
		if p.Kind == tree.KindUnknownType {
			report[i].Text += shortform.SuggestReplacement(cmp.Or(tree.BaseType(j.Tree.Nodes[p.Node].Type), tree.BaseType(j.Nodes[p.Node].Type)))
		}
	}
	return report
}

// FetchResourcesOf fetches what the realm has in place of the scripts, templates and identity providers in export.
func (x Index) FetchResourcesOf(ctx context.Context, c *client.Client, export tree.Export) (Content, error) {
	all := tree.Journey{Tree: &tree.Tree{}, Nodes: map[tree.NodeID]tree.Config{}, Scripts: map[string]tree.Script{}}
	for _, j := range export.Journeys {
		maps.Copy(all.Nodes, j.Nodes)
		maps.Copy(all.Scripts, j.Scripts)
	}
	s := newSurroundings(c, x.Realm)
	err := s.addResources(ctx, x, all)
	return s.Content, err
}

// OmitStored returns j without the libraries and email templates that the realm already has with the same content, and
// without the identity providers that it has, because an import never replaces one. It also returns their names.
func (c Content) OmitStored(j tree.Journey) (_ tree.Journey, providers []string) {
	used := j.ScriptIDs()
	j.Scripts = maps.Clone(j.Scripts)
	maps.DeleteFunc(j.Scripts, func(id string, s tree.Script) bool { return !slices.Contains(used, id) && c.hasScript(id, s) })
	j.EmailTemplates = maps.Clone(j.EmailTemplates)
	maps.DeleteFunc(j.EmailTemplates, func(name string, template json.RawMessage) bool { return isSameDocument(c.Templates[name], template) })
	j.Providers = maps.Clone(j.Providers)
	for _, name := range slices.Sorted(maps.Keys(j.Providers)) {
		if c.Providers[name] != nil {
			providers = append(providers, name)
			delete(j.Providers, name)
		}
	}
	return j, providers
}

// isSameDocument reports whether two JSON objects are equal, apart from their metadata.
func isSameDocument(a, b json.RawMessage) bool {
	var values [2]any
	for i, raw := range []json.RawMessage{a, b} {
		fields, err := amjson.Object(raw)
		if err == nil {
			raw, err = amjson.MarshalWithoutMetadata(fields, false)
		}
		if err != nil || json.Unmarshal(raw, &values[i]) != nil {
			return false
		}
	}
	return reflect.DeepEqual(values[0], values[1])
}

// validateAttachments warns about each library, email template and identity provider that storing j would change.
func validateAttachments(stored Content, j tree.Journey) (report tree.Report) {
	j, _ = stored.OmitStored(j)
	warn := func(exists bool, what string) {
		verb := "adds"
		if exists {
			verb = "replaces"
		}
		report = append(report, tree.Problem{Severity: tree.Warning, Kind: kindAttachment, Tree: j.Tree.Name, Text: "publishing also " + verb + " the " + what})
	}
	used := j.ScriptIDs()
	for _, id := range slices.Sorted(maps.Keys(j.Scripts)) {
		if !slices.Contains(used, id) {
			warn(stored.Scripts[id].ID != "", fmt.Sprintf("script %q", j.Scripts[id].Name))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(j.EmailTemplates)) {
		warn(stored.Templates[name] != nil, fmt.Sprintf("email template %q", name))
	}
	for _, d := range j.ProviderDocuments(stored.Set.Realm) {
		warn(false, fmt.Sprintf("identity provider %q, with which users can then sign in", d.ID))
	}
	return report
}
