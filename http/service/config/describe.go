package config

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"maps"
	"net/url"
	"slices"

	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/http/changelog"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// DescribeDeletion returns the history entries for deleting the given documents of a realm that is
// itself being deleted, and therefore needs no journey versions.
func (s *Service) DescribeDeletion(ctx context.Context, stored []realm.Document) []realm.DocumentWrite {
	writes := make([]Write, len(stored))
	for i, d := range stored {
		writes[i] = Write{Kind: d.Kind, Realm: d.Realm, ID: d.ID, Before: d.Body}
	}
	return s.entriesFor(ctx, writes)
}

// maxCompared is the size of the largest batch whose differences are recorded. For a larger one, such as
// a restore, the history only names the objects.
const maxCompared = 500

// entriesFor returns the history entries for writes, which are none if nothing changes.
func (s *Service) entriesFor(ctx context.Context, writes []Write) (entries []realm.DocumentWrite) {
	byRealm := map[realm.Name][]changelog.Object{}
	for _, w := range writes {
		if kind := s.Kinds.Of(w.Kind); kind.Name != "" && !bytes.Equal(w.Before, w.After) {
			object := kind.describe(w, s.NodeTypes, len(writes) <= maxCompared)
			owner := w.owner()
			if kind.NamesHosts && owner != realm.Root { // the administrators of a realm can read its history
				object.Name = string(owner)
				owner = realm.Root
			}
			byRealm[owner] = append(byRealm[owner], object)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byRealm)) {
		entries = append(entries, s.History.NewEntries(s.Origin(ctx), name, byRealm[name])...)
	}
	return entries
}

// describe returns the change history's description of the write w. If compare is true, the description
// includes the changed fields.
func (k Kind) describe(w Write, types *node.Registry, compare bool) changelog.Object {
	object := changelog.Object{Kind: string(w.Kind), ID: w.ID, Operation: changelog.Modified, Incomplete: !compare}
	latest := w.After
	switch {
	case w.Before == nil:
		object.Operation = changelog.Created
	case w.After == nil:
		object.Operation = changelog.Deleted
		latest = w.Before
	}
	if k.DisplayName != nil && k.DisplayName(latest) != w.ID {
		object.Name = k.DisplayName(latest)
	}
	if !compare {
		return object
	}
	var secrets []string
	if k.Secrets != nil {
		secrets = slices.Concat(k.Secrets(w.Before, types), k.Secrets(w.After, types))
	}
	if k.Readable != nil {
		w.Before = k.Readable(w.Before)
		w.After = k.Readable(w.After)
	}
	object.Fields = changelog.Compare(w.Before, w.After, secrets)
	return object
}

func readNodeType(body []byte) string {
	n, _ := tree.DecodeNode(body) // an invalid node has no type
	return n.Type
}

func readName(body []byte) string {
	fields, _ := amjson.Object(body) // an invalid document has no name
	name, _ := amjson.String(fields["name"])
	return name
}

func listNodeSecrets(body []byte, types *node.Registry) []string {
	n, _ := tree.DecodeNode(body) // an invalid node has no attributes
	_, secrets := types.OmitSecrets(n)
	return secrets
}

func fixedSecrets(paths ...string) func([]byte, *node.Registry) []string {
	return func([]byte, *node.Registry) []string { return paths }
}

// withPlainSource decodes a script's source from base64.
func withPlainSource(body []byte) json.RawMessage {
	return deriveField(body, "script", "script", func(encoded string) (string, bool) {
		source, err := base64.StdEncoding.DecodeString(encoded)
		return string(source), err == nil
	})
}

// withHost adds a webhook's host, because its full URL can contain a secret and is not shown.
func withHost(body []byte) json.RawMessage {
	return deriveField(body, "url", "host", func(target string) (string, bool) {
		u, err := url.Parse(target)
		if err != nil {
			return "", false
		}
		return u.Host, true
	})
}

// deriveField returns body with the field named to set from the text in the field named from. It returns body
// unchanged if there is no such text, or derive rejects it.
func deriveField(body []byte, from, to string, derive func(string) (string, bool)) json.RawMessage {
	var fields map[string]any
	_ = json.Unmarshal(body, &fields) // an invalid document has no fields
	text, isText := fields[from].(string)
	derived, ok := derive(text)
	if !isText || !ok {
		return body
	}
	fields[to] = derived
	encoded, _ := amjson.Marshal(fields) // cannot fail, because the fields were decoded from JSON
	return encoded
}
