package tree

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// ExportMeta describes the origin of an export. Empty fields are omitted from the file.
type ExportMeta struct {
	Origin, OriginVersion string // base URL and PingAM version of the exporting server
	ExportedBy            string
	Date                  time.Time
	Tool, ToolVersion     string
}

// EncodeExport returns journeys in the multi-journey format of "frodo journey export", which both
// frodo and DecodeExport can import. types supplies the titles and outcomes of the nodes.
func EncodeExport(journeys []Journey, meta ExportMeta, types Types) ([]byte, error) {
	trees := make(map[string]json.RawMessage, len(journeys))
	for _, j := range journeys {
		raw, err := j.encode(types)
		if err != nil {
			return nil, fmt.Errorf("export journey %q: %w", j.Tree.Name, err)
		}
		trees[j.Tree.Name] = raw
	}
	return amjson.Marshal(map[string]any{"meta": meta.toDocument(), "trees": trees})
}

// toDocument returns the "meta" object of an export file, without empty fields.
func (m ExportMeta) toDocument() map[string]string {
	doc := map[string]string{
		"origin":            m.Origin,
		"originAmVersion":   m.OriginVersion,
		"exportedBy":        m.ExportedBy,
		"exportTool":        m.Tool,
		"exportToolVersion": m.ToolVersion,
	}
	if !m.Date.IsZero() {
		doc["exportDate"] = m.Date.UTC().Format("2006-01-02T15:04:05.000Z")
	}
	maps.DeleteFunc(doc, func(_, value string) bool { return value == "" })
	return doc
}

// encode returns one journey with its nodes, scripts, email templates and identity providers, in
// the export format of frodo, a command-line tool for PingAM.
func (j Journey) encode(types Types) (json.RawMessage, error) {
	definition, err := j.Tree.Encode()
	if err != nil {
		return nil, err
	}
	set := Set{Nodes: j.Nodes}
	nodes, inner, designs := map[NodeID]json.RawMessage{}, map[NodeID]json.RawMessage{}, map[string]json.RawMessage{}
	for id, c := range j.Nodes {
		d, _ := set.Describe(c, types)
		raw, err := EncodeNodeForAPI(extractTypeDefinition(c, designs), d)
		if err != nil {
			return nil, err
		}
		if _, ok := j.Tree.Nodes[id]; ok {
			nodes[id] = raw
		} else {
			inner[id] = raw
		}
	}
	scripts := make(map[string]json.RawMessage, len(j.Scripts))
	for id, s := range j.Scripts {
		if scripts[id], err = ExportScript(s); err != nil {
			return nil, err
		}
	}
	templates, err := j.encodeEmailTemplates()
	if err != nil {
		return nil, err
	}
	providers, err := j.encodeProviders()
	if err != nil {
		return nil, err
	}
	emptyObject := map[string]any{}
	doc := map[string]any{
		"tree":       json.RawMessage(definition),
		"nodes":      nodes,
		"innerNodes": inner,
		"scripts":    scripts,

		"emailTemplates": templates,
		providersSection: providers,
		// The importer of frodo, a command-line tool for PingAM, expects the following sections to
		// exist, even if they are empty.
		"circlesOfTrust": emptyObject,
		"saml2Entities":  emptyObject,
		"themes":         []any{},
	}
	if len(designs) > 0 {
		doc["nodeTypes"] = designs
	}
	return amjson.Marshal(doc)
}

// Journey returns the named tree together with its node configurations, or false if there is no
// such tree. A Set holds no scripts or email templates, so the caller must add those.
func (s *Set) Journey(name string) (j Journey, ok bool) {
	t, ok := s.Trees[name]
	if !ok {
		return Journey{}, false
	}
	j = Journey{Tree: t, Nodes: map[NodeID]Config{}, Scripts: map[string]Script{}, EmailTemplates: map[string]json.RawMessage{}}
	add := func(id NodeID) Config {
		c, ok := s.Nodes[id]
		if ok {
			j.Nodes[id] = c
		}
		return c
	}
	for id := range t.Nodes {
		children, _ := Children(add(id)) // a malformed page is exported without its children
		for _, child := range children {
			add(child.ID)
		}
	}
	return j, true
}

// WithExport returns a copy of the set in which the export's trees and nodes are added or replaced.
// Validate the copy to check an import before storing it.
func (s *Set) WithExport(e Export) *Set {
	out := &Set{Realm: s.Realm, Trees: map[string]*Tree{}, Nodes: map[NodeID]Config{}}
	maps.Copy(out.Trees, s.Trees)
	maps.Copy(out.Nodes, s.Nodes)
	for _, j := range e.Journeys {
		out.Trees[j.Tree.Name] = j.Tree
		maps.Copy(out.Nodes, j.Nodes)
	}
	return out
}

// Documents returns the documents that store the journey in realm r. Dependencies come first and
// the tree last. Scripts retain the author fields of the imported file.
func (j Journey) Documents(r realm.Name, types Types) ([]realm.Document, error) {
	var docs []realm.Document
	add := func(kind realm.DocumentKind, id string, raw []byte, err error) error {
		if err == nil {
			raw, err = stripMetadata(kind, raw)
		}
		if err == nil && len(raw) > realm.MaxDocumentBytes {
			err = fmt.Errorf("larger than %d bytes", realm.MaxDocumentBytes)
		}
		if err != nil {
			return fmt.Errorf("%s %s: %w", kind, id, err)
		}
		docs = append(docs, realm.Document{Kind: kind, Realm: r, ID: id, Body: raw})
		return nil
	}
	for _, id := range slices.Sorted(maps.Keys(j.Scripts)) {
		raw, err := EncodeScript(j.Scripts[id])
		if err := add(realm.KindScript, id, raw, err); err != nil {
			return nil, err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(j.EmailTemplates)) {
		if err := add(realm.KindEmailTemplate, name, j.EmailTemplates[name], nil); err != nil {
			return nil, err
		}
	}
	for _, id := range slices.Sorted(maps.Keys(j.Nodes)) {
		d, _ := types.Describe(j.Nodes[id])
		raw, err := EncodeNode(j.Nodes[id], d.Title)
		if err := add(realm.KindNode, string(id), raw, err); err != nil {
			return nil, err
		}
	}
	raw, err := j.Tree.Encode()
	return docs, add(realm.KindTree, j.Tree.Name, raw, err)
}

// stripMetadata removes the JSON fields that the store or the REST API manages, such as _rev, from
// a document.
func stripMetadata(kind realm.DocumentKind, raw []byte) ([]byte, error) {
	fields, err := amjson.Object(raw)
	if err != nil {
		return nil, err
	}
	return amjson.MarshalWithoutMetadata(fields, kind == realm.KindNode)
}
