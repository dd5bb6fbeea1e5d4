package journeytest

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// documentStore is an in-memory replacement for the replicated store. It holds the configuration
// documents of one realm.
type documentStore map[documentKey]realm.Document

type documentKey struct {
	kind realm.DocumentKind
	id   string
}

// newDocumentStore returns an in-memory configuration store that holds the realm of f and the
// exported journeys, with their nodes, scripts and identity providers.
func newDocumentStore(f *File, export tree.Export, types tree.Types) (documentStore, error) {
	r := f.Realm
	d := documentStore{{realm.KindRealm, string(r)}: {Kind: realm.KindRealm, ID: string(r), Body: []byte("{}")}}
	for _, j := range export.Journeys {
		j = withTestSecrets(j)
		if slices.ContainsFunc(f.Cases, func(c Case) bool { return c.forceStart && c.journey == j.Tree.Name }) {
			startable := *j.Tree
			startable.Enabled, startable.InnerOnly = true, false
			j.Tree = &startable
		}
		all, err := j.Documents(r, types)
		if err != nil {
			return nil, fmt.Errorf("journey %q: %w", j.Tree.Name, err)
		}
		for _, doc := range append(all, j.ProviderDocuments(r)...) {
			doc.Rev = "1"
			d[documentKey{doc.Kind, doc.ID}] = doc
		}
	}
	return d, nil
}

// withTestSecrets returns a copy of j that runs without the secrets that exports omit. A CAPTCHA
// node without a secret key gets a dummy one. Identity providers lose their client secrets, which
// the simulated providers do not need, and which may be placeholders without a value.
func withTestSecrets(j tree.Journey) tree.Journey {
	j.Nodes, j.Providers = maps.Clone(j.Nodes), maps.Clone(j.Providers)
	for id, c := range j.Nodes {
		const attribute = "secretKey"
		secret := c.Attributes[attribute]
		isCaptcha := strings.HasSuffix(tree.BaseType(c.Type), "CaptchaNode")
		if isCaptcha && c.Attributes != nil && (amjson.IsAbsent(secret) || node.HasPlaceholder(string(secret))) {
			c.Attributes = maps.Clone(c.Attributes)
			c.Attributes[attribute] = json.RawMessage(`"test-secret"`)
			j.Nodes[id] = c
		}
	}
	for name, raw := range j.Providers {
		if fields, err := amjson.Object(raw); err == nil {
			delete(fields, realm.ProviderSecretAttribute)
			j.Providers[name], _ = amjson.Marshal(fields) // cannot fail, because the fields were decoded from JSON
		}
	}
	return j
}

// Documents returns all configuration documents of one kind, such as journeys or scripts. It
// ignores the realm, because a test has only one.
func (d documentStore) Documents(_ context.Context, kind realm.DocumentKind, _ realm.Name) ([]realm.Document, error) {
	var all []realm.Document
	for key, doc := range d {
		if key.kind == kind {
			all = append(all, doc)
		}
	}
	return all, nil
}

func (d documentStore) Document(_ context.Context, kind realm.DocumentKind, _ realm.Name, id string) (realm.Document, error) {
	doc, ok := d[documentKey{kind, id}]
	if !ok {
		return doc, realm.ErrNoDocument
	}
	return doc, nil
}

func (d documentStore) PutDocument(_ context.Context, doc realm.Document, _ realm.Precondition) (realm.Document, bool, error) {
	d[documentKey{doc.Kind, doc.ID}] = doc
	return doc, true, nil
}

func (d documentStore) DeleteDocument(_ context.Context, kind realm.DocumentKind, _ realm.Name, id string, _ realm.Precondition) (realm.Document, error) {
	deleted := d[documentKey{kind, id}]
	delete(d, documentKey{kind, id})
	return deleted, nil
}

func (d documentStore) ViewDocuments(ctx context.Context, read func(get realm.DocumentGetter) error) error {
	return read(func(kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
		return d.Document(ctx, kind, r, id)
	})
}
