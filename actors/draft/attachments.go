package draft

import (
	"encoding/json"
	"maps"

	"sojourn/actors/tree"
)

// An imported journey can bring attachments: email templates, identity providers, and scripts that none of its nodes
// runs, such as libraries. They belong to the realm, so the editor does not change them, but they are published with
// the draft.

func (k key) isAttachment() bool {
	kind, _ := k.split()
	return kind == libraryKind || kind == templateKind || kind == providerKind
}

// withAttachmentsOf adds the attachments of source to p, and returns p.
func (p parts) withAttachmentsOf(source parts) parts {
	for k, part := range source {
		if k.isAttachment() {
			p[k] = part
		}
	}
	return p
}

// Import is like Commit, and also replaces the draft's attachments with those of j.
func (d *Draft) Import(label string, j tree.Journey) error {
	next := splitJourney(j)
	for id, s := range j.Scripts {
		if next[newKey(scriptKind, id)] == nil {
			next[newKey(libraryKind, id)] = clonePart(s)
		}
	}
	for name, template := range j.EmailTemplates {
		next[newKey(templateKind, name)] = template
	}
	for name, provider := range j.Providers {
		next[newKey(providerKind, name)] = provider
	}
	return d.commitParts(label, next)
}

// Attachments returns a journey without a tree, which has only the draft's attachments.
func (d *Draft) Attachments() tree.Journey {
	j := tree.Journey{Scripts: map[string]tree.Script{}, EmailTemplates: map[string]json.RawMessage{}, Providers: map[string]json.RawMessage{}}
	for k, part := range d.current {
		raw, _ := part.(json.RawMessage)
		switch kind, id := k.split(); kind {
		case libraryKind:
			j.Scripts[id], _ = clonePart(part).(tree.Script)
		case templateKind:
			j.EmailTemplates[id] = raw
		case providerKind:
			j.Providers[id] = raw
		default:
		}
	}
	return j
}

// JourneyToPublish is like Journey, and includes the attachments.
func (d *Draft) JourneyToPublish() tree.Journey {
	j := d.Attachments()
	edited := d.Journey()
	j.Tree = edited.Tree
	j.Nodes = edited.Nodes
	maps.Copy(j.Scripts, edited.Scripts)
	return j
}
