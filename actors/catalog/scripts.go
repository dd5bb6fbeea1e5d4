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

// A node that runs a script gets its text when its tree is read. So the text is part of the
// tree's version: a journey goes on with the script that it began with, at every member.

// runsScript reports whether nodes of a type are given a program.
func (c *Catalog) runsScript(config tree.Config) bool {
	t, ok := c.types.Type(config.Type)
	return ok && slices.ContainsFunc(t.Properties(), func(p node.Property) bool { return p.Name == script.Attribute })
}

// withScript gives a node the script that it names. Where that may ask for others, libraries
// has all of its realm.
func withScript(config *tree.Config, stored script.Stored, found bool, libraries map[string]string) error {
	resolved := script.Resolved{Fault: fmt.Sprintf("script %.80q not found", scriptOf(*config))}
	if found {
		p, err := script.NewProgram(stored, libraries)
		if resolved = (script.Resolved{Program: p}); err != nil {
			resolved.Fault = fmt.Sprintf("%q: %v", stored.Name, err)
		}
	}
	raw, err := resolved.Encode()
	if err != nil {
		return fmt.Errorf("attach the script to node %s: %w", config.ID, err)
	}
	config.Attributes[script.Attribute] = raw
	return nil
}

// scriptOf is the id of the script that a node runs.
func scriptOf(config tree.Config) string {
	var id string
	_ = json.Unmarshal(config.Attributes["script"], &id) // no text is no id
	return id
}

// stored is what a document of a script says.
func stored(d realm.Document) (script.Stored, error) {
	s, err := tree.DecodeScript(d.Body)
	if err != nil {
		return script.Stored{}, err
	}
	return StoredScript(s), nil
}

// StoredScript is what a script of an export or a realm says that matters to its run.
func StoredScript(s tree.Script) script.Stored {
	text := func(name string) (value string) {
		_ = json.Unmarshal(s.Attributes[name], &value) // absent, as in older exports
		return value
	}
	return script.Stored{Name: s.Name, Language: s.Language, Text: s.Text, Context: text("context"), Evaluator: text("evaluatorVersion")}
}

// IsLibrary reports whether other scripts may ask for a script.
func IsLibrary(s script.Stored) bool { return strings.EqualFold(s.Context, "LIBRARY") }

// libraries are the texts of a realm's scripts that others may ask for, by name.
func (c *Catalog) libraries(ctx context.Context, r realm.Name) (map[string]string, error) {
	documents, err := c.documents.Documents(ctx, realm.KindScript, r)
	if err != nil {
		return nil, err
	}
	all := map[string]string{}
	for _, d := range documents {
		if s, err := stored(d); err == nil && IsLibrary(s) {
			all[s.Name] = s.Text
		}
	}
	return all, nil
}

// addScripts gives the nodes of a tree that was just read their scripts. A tree whose scripts
// ask for others is read anew after each change of its realm: it may be one of those.
func (c *Catalog) addScripts(ctx context.Context, r realm.Name, into *compiledTree) error {
	var libraries map[string]string
	for id, config := range into.set.Nodes {
		if !c.runsScript(config) {
			continue
		}
		name := scriptOf(config)
		s, found, err := c.script(ctx, r, name, into)
		if err != nil {
			return err
		}
		if found && script.Requires(s.Text) && !into.requires {
			into.requires = true
			if libraries, err = c.libraries(ctx, r); err != nil {
				return err
			}
		}
		if err := withScript(&config, s, found, libraries); err != nil {
			return err
		}
		into.set.Nodes[id] = config
	}
	return nil
}

// Script is what runs of a realm's own script, nil where it has none of that id.
func (c *Catalog) Script(ctx context.Context, r realm.Name, id string) (*script.Program, error) {
	d, err := c.documents.Document(ctx, realm.KindScript, r, id)
	if errors.Is(err, realm.ErrNoDocument) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	s, err := stored(d)
	if err != nil {
		return nil, fmt.Errorf("read the script %s: %w", id, err)
	}
	var libraries map[string]string
	if script.Requires(s.Text) {
		if libraries, err = c.libraries(ctx, r); err != nil {
			return nil, err
		}
	}
	p, err := script.NewProgram(s, libraries)
	if err != nil {
		return nil, &script.Error{Script: s.Name, Text: err.Error()}
	}
	return p, nil
}

// script is one of the realm's, or else of those that every AM has.
func (c *Catalog) script(ctx context.Context, r realm.Name, id string, into *compiledTree) (s script.Stored, found bool, err error) {
	s, found = script.Stock(id)
	if id == "" || id == realm.Unset {
		return s, false, nil
	}
	d, err := c.documents.Document(ctx, realm.KindScript, r, id)
	into.from = append(into.from, origin{realm.KindScript, id, d.Rev})
	if errors.Is(err, realm.ErrNoDocument) {
		return s, found, nil
	}
	if err != nil {
		return s, false, err
	}
	if s, err = stored(d); err != nil {
		c.logger.Error("cannot read a stored script: import it again", "realm", r, "script", id, "err", err)
		return s, false, nil
	}
	return s, true, nil
}
