package catalog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"sojourn/actors/node"
	"sojourn/actors/script"
	"sojourn/actors/tree"
	"sojourn/internal/realm"
)

// A script's source code is embedded in its node when the tree is loaded. The source code is
// therefore part of the journey version, and a login keeps the script that it started with on every
// member.

// runsScript reports whether the node's type runs a script and therefore needs an embedded program.
func (c *Catalog) runsScript(config tree.Config) bool {
	t, ok := c.types.Type(config.Type)
	return ok && slices.ContainsFunc(t.Properties(), func(p node.Property) bool { return p.Name == script.ProgramAttribute })
}

// embedScript turns the script def into a runnable program and stores it in the attributes of the
// node that runs it. If found is false or the script is unsupported, it stores an error message
// instead. libraries maps the realm's library scripts to their source code, and is needed only if
// the script loads any.
func embedScript(config *tree.Config, def script.Definition, found bool, libraries map[string]string) error {
	resolved := script.Resolved{Fault: fmt.Sprintf("script %.80q not found", config.ScriptID())}
	if found {
		p, err := script.NewProgram(def, libraries)
		if resolved = (script.Resolved{Program: p}); err != nil {
			resolved.Fault = fmt.Sprintf("%q: %v", def.Name, err)
		}
	}
	raw, err := resolved.Encode()
	if err != nil {
		return fmt.Errorf("attach the script to node %s: %w", config.ID, err)
	}
	config.Attributes[script.ProgramAttribute] = raw
	return nil
}

// decodeScript decodes a stored script document.
func decodeScript(d realm.Document) (script.Definition, error) {
	s, err := tree.DecodeScript(d.Body)
	if err != nil {
		return script.Definition{}, err
	}
	return ScriptDefinition(s), nil
}

// ScriptDefinition extracts the fields that are needed to run a script from an exported or stored
// script.
func ScriptDefinition(s tree.Script) script.Definition {
	attribute := func(name string) (value string) {
		_ = json.Unmarshal(s.Attributes[name], &value) // older exports lack the attribute, which leaves the value empty
		return value
	}
	return script.Definition{Name: s.Name, Language: s.Language, Text: s.Text, Context: attribute("context"), Evaluator: attribute("evaluatorVersion")}
}

// IsLibrary reports whether a script is a library that other scripts can load with require().
func IsLibrary(s script.Definition) bool { return strings.EqualFold(s.Context, "LIBRARY") }

// readLibraries returns the source code of a realm's library scripts, keyed by name.
func (c *Catalog) readLibraries(ctx context.Context, r realm.Name) (map[string]string, error) {
	documents, err := c.documents.Documents(ctx, realm.KindScript, r)
	if err != nil {
		return nil, err
	}
	all := map[string]string{}
	for _, d := range documents {
		if s, err := decodeScript(d); err == nil && IsLibrary(s) {
			all[s.Name] = s.Text
		}
	}
	return all, nil
}

// embedScripts embeds each script in the node that runs it, for a tree that has just been read. If
// a script may require libraries, the tree is marked to be reread after any change to the realm's
// trees, nodes or scripts, because a library may have changed.
func (c *Catalog) embedScripts(ctx context.Context, r realm.Name, compiled *compiledTree) error {
	var libraries map[string]string
	for id, config := range compiled.set.Nodes {
		if !c.runsScript(config) {
			continue
		}
		name := config.ScriptID()
		s, found, err := c.readNodeScript(ctx, r, name, compiled)
		if err != nil {
			return err
		}
		if found && script.MayRequireLibraries(s.Text) && !compiled.usesLibraries {
			compiled.usesLibraries = true
			if libraries, err = c.readLibraries(ctx, r); err != nil {
				return err
			}
		}
		if err := embedScript(&config, s, found, libraries); err != nil {
			return err
		}
		compiled.set.Nodes[id] = config
	}
	return nil
}

// LoadScript reads one of the realm's stored scripts and returns its program, or nil if the realm
// has no script with that ID.
func (c *Catalog) LoadScript(ctx context.Context, r realm.Name, id string) (*script.Program, error) {
	d, err := c.documents.Document(ctx, realm.KindScript, r, id)
	if errors.Is(err, realm.ErrNoDocument) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	s, err := decodeScript(d)
	if err != nil {
		return nil, fmt.Errorf("read the script %s: %w", id, err)
	}
	var libraries map[string]string
	if script.MayRequireLibraries(s.Text) {
		if libraries, err = c.readLibraries(ctx, r); err != nil {
			return nil, err
		}
	}
	p, err := script.NewProgram(s, libraries)
	if err != nil {
		return nil, &script.Error{Script: s.Name, Text: err.Error()}
	}
	return p, nil
}

// readNodeScript returns the realm's script with the given ID, or else the built-in script with
// that ID. It records the script document as a dependency of compiled.
func (c *Catalog) readNodeScript(ctx context.Context, r realm.Name, id string, compiled *compiledTree) (s script.Definition, found bool, err error) {
	s, found = script.Builtin(id)
	if id == "" || id == realm.Unset {
		return s, false, nil
	}
	var d realm.Document
	if compiled.isDerived { // only a built-in journey can have scripts
		d, err = c.BuiltIn(realm.KindScript, r, id)
	} else {
		d, err = c.documents.Document(ctx, realm.KindScript, r, id)
		compiled.dependencies = append(compiled.dependencies, dependency{realm.KindScript, id, d.Rev})
	}
	if errors.Is(err, realm.ErrNoDocument) {
		return s, found, nil
	}
	if err != nil {
		return s, false, err
	}
	if s, err = decodeScript(d); err != nil {
		c.logger.Error("cannot read a stored script: import it again", "realm", r, "script", id, "err", err)
		return s, false, nil
	}
	return s, true, nil
}
