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

// part is a node, a script or an email template that lies beside the trees.
type part struct {
	file   string
	raw    json.RawMessage
	node   Config
	err    error   // why it is no node
	script *Script // once it is read
	rival  string  // another file that defines it otherwise
}

// addPart keeps a part. One that two files define in two ways is refused when a
// journey needs it.
func (r *files) addPart(kind realm.DocumentKind, id string, p *part) {
	key := partKey{kind, id}
	if other := r.parts[key]; other != nil {
		if canonical(other.raw) != canonical(p.raw) {
			other.rival = p.file
		}
		return
	}
	r.parts[key] = p
}

// parts are what lies beside the journeys of a realm: its own first, then what belongs
// to all realms.
type parts struct {
	read        func(name string) ([]byte, error)
	own, common map[partKey]*part
	libraries   map[string][]string // ids of scripts by their names
}

func newParts(read func(name string) ([]byte, error), own, common map[partKey]*part) parts {
	p := parts{read, own, common, map[string][]string{}}
	for key, found := range own {
		var script struct{ Name string }
		if key.kind == realm.KindScript && json.Unmarshal(found.raw, &script) == nil {
			p.libraries[script.Name] = append(p.libraries[script.Name], key.id)
		}
	}
	return p
}

func (p parts) find(kind realm.DocumentKind, id string) *part {
	key := partKey{kind, id}
	if found := p.own[key]; found != nil {
		return found
	}
	return p.common[key]
}

// use is find for what a journey needs; nil when it is not there.
func (p parts) use(kind realm.DocumentKind, id string) (*part, error) {
	found := p.find(kind, id)
	if found != nil && found.rival != "" {
		return nil, fmt.Errorf("%s %s is defined differently in %s and in %s", kind, id, found.file, found.rival)
	}
	if found != nil && found.err != nil {
		return nil, fmt.Errorf("%s: %w", found.file, found.err)
	}
	if found != nil && len(found.raw) > realm.MaxDocumentBytes {
		return nil, fmt.Errorf("%s: larger than %d bytes", found.file, realm.MaxDocumentBytes)
	}
	return found, nil
}

// addNodes adds the nodes that the journey's tree and its pages name and that did not
// come with it.
func (p parts) addNodes(j *Journey) error {
	add := func(id NodeID) error {
		if _, there := j.Nodes[id]; there {
			return nil
		}
		found, err := p.use(realm.KindNode, string(id))
		if err != nil || found == nil {
			return err
		}
		return j.addNode(found.node, found.raw)
	}
	for _, id := range slices.Sorted(maps.Keys(j.Tree.Nodes)) {
		if err := add(id); err != nil {
			return err
		}
		children, _ := Children(j.Nodes[id]) // Validate names a page that cannot be read
		for _, child := range children {
			if err := add(child.ID); err != nil {
				return err
			}
		}
	}
	return nil
}

// addTexts adds the scripts and email templates that the journey's nodes name and that
// did not come with it, with the libraries that these scripts load.
func (p parts) addTexts(j *Journey) error {
	for wanted := j.ScriptIDs(); len(wanted) > 0; wanted = wanted[1:] {
		id := wanted[0]
		if _, there := j.Scripts[id]; !there {
			found, err := p.use(realm.KindScript, id)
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
			for _, name := range required(found.script.Text) {
				wanted = append(wanted, p.libraries[name]...)
			}
		}
	}
	for _, name := range j.EmailTemplateNames() {
		if _, there := j.EmailTemplates[name]; there {
			continue
		}
		found, err := p.use(realm.KindEmailTemplate, name)
		if err != nil {
			return err
		}
		if found == nil {
			continue
		}
		if j.EmailTemplates[name], err = p.template(found); err != nil {
			return fmt.Errorf("email template %q: %w", name, err)
		}
	}
	return nil
}

// required are the names of the libraries that a script loads.
func required(text string) (names []string) {
	for _, after := range strings.Split(text, "require(")[1:] {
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

// decodeScript reads a script whose text may lie in a file of its own.
func (p parts) decodeScript(raw json.RawMessage, file string) (Script, error) {
	members, err := amjson.Object(raw)
	if err != nil {
		return Script{}, err
	}
	text, apart, err := p.text(members["script"], file)
	if err != nil {
		return Script{}, err
	}
	if apart {
		delete(members, "script")
		if raw, err = amjson.Marshal(members); err != nil {
			return Script{}, err
		}
	}
	if len(raw)+len(text) > realm.MaxDocumentBytes {
		return Script{}, fmt.Errorf("larger than %d bytes", realm.MaxDocumentBytes)
	}
	s, err := decodeScript(raw)
	if apart {
		s.Text = text
	}
	if string(s.Attributes["evaluatorVersion"]) == `"V1_0"` { // as file-based configurations write it
		s.Attributes["evaluatorVersion"] = json.RawMessage(`"1.0"`)
	}
	return s, err
}

// template is an email template, or a type of nodes, with its texts, which may lie in files of
// their own.
func (p parts) template(from *part) (json.RawMessage, error) {
	members, err := amjson.Object(from.raw)
	if err != nil {
		return nil, err
	}
	changed := false
	put := func(to map[string]json.RawMessage, name string) error {
		text, apart, err := p.text(to[name], from.file)
		if err == nil && apart {
			to[name], err = amjson.Marshal(text)
			changed = true
		}
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(members)) {
		if err := put(members, name); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		languages, err := amjson.Object(members[name])
		if err != nil {
			continue // a text, a flag
		}
		for _, language := range slices.Sorted(maps.Keys(languages)) {
			if err := put(languages, language); err != nil {
				return nil, fmt.Errorf("%s/%s: %w", name, language, err)
			}
		}
		if changed && languages != nil {
			if members[name], err = amjson.Marshal(languages); err != nil {
				return nil, err
			}
		}
	}
	if !changed {
		return from.raw, nil
	}
	return amjson.Marshal(members)
}

// text reads a text that lies in a file of its own, as "file://NAME" beside the file
// (frodo), {"file": NAME} there or a folder above (fr-config-manager), or
// {"$base64:encode": {"$inline": NAME}} (AM). Apart is false for any other value.
func (p parts) text(raw json.RawMessage, file string) (text string, apart bool, err error) {
	dir := path.Dir(file)
	var name string
	if json.Unmarshal(raw, &name) == nil {
		const scheme = "file://"
		if len(name) < len(scheme) || !strings.EqualFold(name[:len(scheme)], scheme) {
			return "", false, nil
		}
		text, err = p.other(name[len(scheme):], dir)
		return text, true, err
	}
	members, err := amjson.Object(raw)
	if err != nil || len(members) != 1 {
		return "", false, nil //nolint:nilerr // decodeScript says what it wants
	}
	if json.Unmarshal(members["file"], &name) == nil {
		text, err = p.other(name, path.Dir(dir), dir)
		return text, true, err
	}
	inner := members["$base64:encode"]
	if json.Unmarshal(inner, &text) == nil {
		return text, true, nil
	}
	if members, err = amjson.Object(inner); err == nil && json.Unmarshal(members["$inline"], &name) == nil {
		text, err = p.other(name, dir)
		return text, true, err
	}
	return "", false, nil
}

// other reads a file by its path from the first of the folders that has it, with the
// line ends that AM stores.
func (p parts) other(name string, dirs ...string) (string, error) {
	slashed := strings.ReplaceAll(name, `\`, "/")
	if p.read == nil {
		return "", fmt.Errorf("the contents are in the file %.200q, which was not included", name)
	}
	for _, dir := range dirs {
		full := path.Join(dir, slashed)
		if path.IsAbs(slashed) || !fs.ValidPath(full) {
			return "", fmt.Errorf("the file %.200q is outside the import directory: move it inside", name)
		}
		text, err := p.read(full)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return "", fmt.Errorf("file %.200q: %w", name, err)
		}
		return strings.ReplaceAll(string(text), "\r\n", "\n"), nil
	}
	return "", fmt.Errorf("file %.200q not found", name)
}
