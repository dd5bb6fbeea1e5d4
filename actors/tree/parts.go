package tree

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

type partKey struct {
	kind realm.DocumentKind
	id   string
}

// part is a node, node type, script or email template that was exported separately from the trees
// that use it.
type part struct {
	file            string
	raw             json.RawMessage
	node            Config
	err             error   // why raw could not be parsed as a node
	script          *Script // the parsed script, cached on first use
	conflictingFile string  // another file that defines the same part differently
}

// addPart records a separately exported node, script or template. If two files define it
// differently, the conflict is reported only when a journey uses the part.
func (r *realmFiles) addPart(kind realm.DocumentKind, id string, p *part) {
	key := partKey{kind, id}
	if other := r.parts[key]; other != nil {
		if canonicalJSON(other.raw) != canonicalJSON(p.raw) {
			other.conflictingFile = p.file
		}
		return
	}
	r.parts[key] = p
}

// partIndex looks up the separately exported parts that a realm's journeys can use. The realm's
// parts take precedence over those that all realms share.
type partIndex struct {
	readFile                func(name string) ([]byte, error)
	realmParts, sharedParts map[partKey]*part
	libraries               map[string][]string // script IDs by script name, for resolving require() calls
}

// newPartIndex returns an index of a realm's separately exported nodes, scripts and templates, and
// of those that all realms share.
func newPartIndex(read func(name string) ([]byte, error), realmParts, sharedParts map[partKey]*part) partIndex {
	p := partIndex{read, realmParts, sharedParts, map[string][]string{}}
	for key, found := range realmParts {
		var script struct{ Name string }
		if key.kind == realm.KindScript && json.Unmarshal(found.raw, &script) == nil {
			p.libraries[script.Name] = append(p.libraries[script.Name], key.id)
		}
	}
	return p
}

// find returns the separately exported node, script or template with the given kind and ID, or nil
// if there is none. One that belongs to the realm takes precedence over one that all realms share.
func (p partIndex) find(kind realm.DocumentKind, id string) *part {
	key := partKey{kind, id}
	if found := p.realmParts[key]; found != nil {
		return found
	}
	return p.sharedParts[key]
}

// findValid returns the separately exported node, script or template with the given kind and ID, or
// nil if there is none. It returns an error if that item is malformed, too large or defined
// differently in two files.
func (p partIndex) findValid(kind realm.DocumentKind, id string) (*part, error) {
	found := p.find(kind, id)
	if found != nil && found.conflictingFile != "" {
		return nil, fmt.Errorf("%s %s is defined differently in %s and in %s", kind, id, found.file, found.conflictingFile)
	}
	if found != nil && found.err != nil {
		return nil, fmt.Errorf("%s: %w", found.file, found.err)
	}
	if found != nil && len(found.raw) > realm.MaxDocumentBytes {
		return nil, fmt.Errorf("%s: larger than %d bytes", found.file, realm.MaxDocumentBytes)
	}
	return found, nil
}

// addNodes adds the node configurations that the journey's tree and pages refer to and that were
// exported separately.
func (p partIndex) addNodes(j *Journey) error {
	add := func(id NodeID) error {
		if _, exists := j.Nodes[id]; exists {
			return nil
		}
		found, err := p.findValid(realm.KindNode, string(id))
		if err != nil || found == nil {
			return err
		}
		return j.addNode(found.node, found.raw)
	}
	for _, id := range slices.Sorted(maps.Keys(j.Tree.Nodes)) {
		if err := add(id); err != nil {
			return err
		}
		children, _ := Children(j.Nodes[id]) // ignore a malformed page here; Validate reports it
		for _, child := range children {
			if err := add(child.ID); err != nil {
				return err
			}
		}
	}
	return nil
}

// addScriptsAndTemplates adds the scripts and email templates that the journey refers to and that
// were exported separately. It also adds the library scripts that those scripts load.
func (p partIndex) addScriptsAndTemplates(j *Journey) error {
	for queue := j.ScriptIDs(); len(queue) > 0; queue = queue[1:] {
		id := queue[0]
		if _, exists := j.Scripts[id]; !exists {
			found, err := p.findValid(realm.KindScript, id)
			if err != nil {
				return err
			}
			if found == nil {
				continue
			}
			if found.script == nil {
				s, err := p.decodeScript(found.raw, found.file)
				if err != nil {
					return fmt.Errorf("script %s: %w", id, err)
				}
				s.ID = id
				found.script = &s
			}
			if found.script.Text == "" {
				continue
			}
			j.Scripts[id] = *found.script
			for _, name := range requiredLibraries(found.script.Text) {
				queue = append(queue, p.libraries[name]...)
			}
		}
	}
	for _, name := range j.EmailTemplateNames() {
		if _, exists := j.EmailTemplates[name]; exists {
			continue
		}
		found, err := p.findValid(realm.KindEmailTemplate, name)
		if err != nil {
			return err
		}
		if found == nil {
			continue
		}
		if j.EmailTemplates[name], err = p.inlineFileReferences(found); err != nil {
			return fmt.Errorf("email template %q: %w", name, err)
		}
	}
	return nil
}

// requiredLibraries returns the sorted names of the libraries that JavaScript code loads with
// require().
func requiredLibraries(code string) (names []string) {
	for _, after := range strings.Split(code, "require(")[1:] {
		after = strings.TrimSpace(after)
		if after == "" || !strings.Contains(`"'`, after[:1]) {
			continue
		}
		if name, _, ok := strings.Cut(after[1:], after[:1]); ok {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// decodeScript parses a script whose source code may be in a separate file. file is the path of the
// file that contains raw.
func (p partIndex) decodeScript(raw json.RawMessage, file string) (Script, error) {
	fields, err := amjson.Object(raw)
	if err != nil {
		return Script{}, err
	}
	text, isReference, err := p.resolveFileReference(fields["script"], file)
	if err != nil {
		return Script{}, err
	}
	if isReference {
		delete(fields, "script")
		if raw, err = amjson.Marshal(fields); err != nil {
			return Script{}, err
		}
	}
	if len(raw)+len(text) > realm.MaxDocumentBytes {
		return Script{}, fmt.Errorf("larger than %d bytes", realm.MaxDocumentBytes)
	}
	s, err := decodeScript(raw)
	if isReference {
		s.Text = text
	}
	if string(s.Attributes["evaluatorVersion"]) == `"V1_0"` { // PingAM's file-based configuration writes version 1.0 as "V1_0"
		s.Attributes["evaluatorVersion"] = json.RawMessage(`"1.0"`)
	}
	return s, err
}

// inlineFileReferences returns the JSON of an email template or node type, with each reference to a
// separate file replaced by that file's content.
func (p partIndex) inlineFileReferences(src *part) (json.RawMessage, error) {
	fields, err := amjson.Object(src.raw)
	if err != nil {
		return nil, err
	}
	changed := false
	inline := func(object map[string]json.RawMessage, name string) error {
		text, isReference, err := p.resolveFileReference(object[name], src.file)
		if err == nil && isReference {
			object[name], err = amjson.Marshal(text)
			changed = true
		}
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if err := inline(fields, name); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		languages, err := amjson.Object(fields[name])
		if err != nil {
			continue // the value is not an object of translations by language
		}
		for _, language := range slices.Sorted(maps.Keys(languages)) {
			if err := inline(languages, language); err != nil {
				return nil, fmt.Errorf("%s/%s: %w", name, language, err)
			}
		}
		if changed && languages != nil {
			if fields[name], err = amjson.Marshal(languages); err != nil {
				return nil, err
			}
		}
	}
	if !changed {
		return src.raw, nil
	}
	return amjson.Marshal(fields)
}

// resolveFileReference returns the content of the file that a JSON value refers to. isReference is
// false if the value has none of these forms, in which NAME is relative to the directory of file:
//   - "file://NAME" (frodo)
//   - {"file": NAME} (fr-config-manager), which tries the parent directory first
//   - {"$base64:encode": {"$inline": NAME}} (PingAM), where a string instead of the inner object is
//     the content itself
func (p partIndex) resolveFileReference(raw json.RawMessage, file string) (content string, isReference bool, err error) {
	dir := path.Dir(file)
	var name string
	if json.Unmarshal(raw, &name) == nil {
		const scheme = "file://"
		if len(name) < len(scheme) || !strings.EqualFold(name[:len(scheme)], scheme) {
			return "", false, nil
		}
		content, err = p.readReferencedFile(name[len(scheme):], dir)
		return content, true, err
	}
	fields, err := amjson.Object(raw)
	if err != nil || len(fields) != 1 {
		return "", false, nil //nolint:nilerr // the value is not a file reference; the caller validates it
	}
	if json.Unmarshal(fields["file"], &name) == nil {
		content, err = p.readReferencedFile(name, path.Dir(dir), dir)
		return content, true, err
	}
	inner := fields["$base64:encode"]
	if json.Unmarshal(inner, &content) == nil {
		return content, true, nil
	}
	if fields, err = amjson.Object(inner); err == nil && json.Unmarshal(fields["$inline"], &name) == nil {
		content, err = p.readReferencedFile(name, dir)
		return content, true, err
	}
	return "", false, nil
}

// readReferencedFile reads the named file from the first of dirs that contains it, and converts
// CRLF line endings to LF, as PingAM stores them. It rejects paths outside the import directory.
func (p partIndex) readReferencedFile(name string, dirs ...string) (string, error) {
	slashed := strings.ReplaceAll(name, `\`, "/")
	if p.readFile == nil {
		return "", fmt.Errorf("the contents are in the file %.200q, which was not included", name)
	}
	for _, dir := range dirs {
		full := path.Join(dir, slashed)
		if path.IsAbs(slashed) || !fs.ValidPath(full) {
			return "", fmt.Errorf("the file %.200q is outside the import directory: move it inside", name)
		}
		content, err := p.readFile(full)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return "", fmt.Errorf("file %.200q: %w", name, err)
		}
		return strings.ReplaceAll(string(content), "\r\n", "\n"), nil
	}
	return "", fmt.Errorf("file %.200q not found", name)
}
