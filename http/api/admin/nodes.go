package admin

import (
	"encoding/json"
	"errors"
	"net/http"
	"strings"

	"github.com/google/uuid"

	"sojourn/actors/tree"
	"sojourn/http/api"
	"sojourn/internal/realm"
)

// nodes are those of a realm. Their paths name a type as well, which must be theirs.
func (c Config) nodes() documents {
	return documents{Config: c, kind: realm.KindNode, show: c.showNode, read: c.newNode}
}

func (c Config) readNode(r *api.Request) error {
	d, err := c.nodeDocument(r)
	return c.nodes().shown(r, d, err)
}

func (c Config) deleteNode(r *api.Request) error {
	p, err := api.Precondition(r)
	if err != nil {
		return err
	}
	if _, err := c.nodeDocument(r); err != nil {
		return err
	}
	d, err := c.Documents.DeleteDocument(r.Context(), realm.KindNode, r.Realm, api.ResourceName(r), p)
	return c.nodes().shown(r, d, err)
}

// typeOf is the type that the path names: the part after "nodes".
func typeOf(r *api.Request) string { return r.Path[3] }

// showNode is a stored node as AM shows it, its outcomes included. Those of a
// page are those of its last child, which is looked up.
func (c Config) showNode(r *api.Request, d realm.Document) (json.RawMessage, error) {
	n, err := tree.DecodeNode(d.Body)
	if err != nil {
		return nil, err
	}
	n.ID = tree.NodeID(d.ID)
	description, err := c.describeNode(r, n)
	if err != nil {
		return nil, err
	}
	if !includesSecrets(r) {
		n, _ = c.NodeTypes.OmitSecrets(n)
	}
	raw, err := tree.EncodeNodeForAPI(n, description)
	if err != nil {
		return nil, err
	}
	return api.WithMeta(raw, d.ID, d.Rev, nil)
}

func (c Config) describeNode(r *api.Request, n tree.Config) (tree.Description, error) {
	set := tree.Set{Realm: r.Realm, Nodes: map[tree.NodeID]tree.Config{}}
	if tree.BaseType(n.Type) == tree.PageType {
		if children, err := tree.Children(n); err == nil && len(children) > 0 {
			last := children[len(children)-1].ID
			child, err := c.storedNode(r, string(last))
			if err != nil && !errors.Is(err, realm.ErrNoDocument) {
				return tree.Description{}, err
			}
			if err == nil {
				set.Nodes[last] = child
			}
		}
	}
	description, _ := set.Describe(n, c.NodeTypes)
	return description, nil
}

func (c Config) storedNode(r *api.Request, id string) (tree.Config, error) {
	d, err := c.Documents.Document(r.Context(), realm.KindNode, r.Realm, id)
	if err != nil {
		return tree.Config{}, err
	}
	n, err := tree.DecodeNode(d.Body)
	n.ID = tree.NodeID(id)
	return n, err
}

// nodeDocument finds the node that the path names, of the type that it names.
func (c Config) nodeDocument(r *api.Request) (realm.Document, error) {
	d, err := c.Documents.Document(r.Context(), realm.KindNode, r.Realm, api.ResourceName(r))
	if err == nil && typeOfNode(d) != tree.BaseType(typeOf(r)) {
		err = realm.ErrNoDocument
	}
	if errors.Is(err, realm.ErrNoDocument) {
		if _, known := c.NodeTypes.Type(typeOf(r)); !known {
			return d, noNodeType(r)
		}
	}
	return d, err
}

func noNodeType(r *api.Request) error { return api.NotFound(strings.Join(r.Path[3:], "/")) }

func typeOfNode(d realm.Document) string {
	n, err := tree.DecodeNode(d.Body)
	if err != nil {
		return ""
	}
	return tree.BaseType(n.Type)
}

func (c Config) nodesOfType(r *api.Request) error {
	if _, known := c.NodeTypes.Type(typeOf(r)); !known {
		return noNodeType(r)
	}
	return c.listNodes(r, tree.BaseType(typeOf(r)))
}

func (c Config) allNodes(r *api.Request) error { return c.listNodes(r, "") }

func (c Config) listNodes(r *api.Request, kind string) error {
	documents, err := c.Documents.Documents(r.Context(), realm.KindNode, r.Realm)
	if err != nil {
		return err
	}
	var bodies [][]byte
	for _, d := range documents {
		if kind != "" && typeOfNode(d) != kind {
			continue
		}
		body, err := c.showNode(r, d)
		if err != nil {
			return err
		}
		bodies = append(bodies, body)
	}
	if r.HTTP.Method == http.MethodPost {
		return api.AnswerResults(r, bodies)
	}
	return api.AnswerList(r, bodies)
}

// newNode reads a request's body as a node of the path's type. Attributes that the
// type does not have are kept; what it has must be sound.
func (c Config) newNode(r *api.Request, id string) (realm.Document, error) {
	body, err := r.Body()
	if err != nil {
		return realm.Document{}, err
	}
	kind := typeOf(r)
	known, ok := c.NodeTypes.Type(kind)
	if !ok {
		return realm.Document{}, noNodeType(r)
	}
	n, err := tree.DecodeNode(body)
	if err != nil {
		return realm.Document{}, definitionError(err)
	}
	switch {
	case id != "":
	case n.ID != "":
		id = string(n.ID)
	default:
		id = uuid.NewString()
	}
	if !tree.IsUUID(tree.NodeID(id)) {
		return realm.Document{}, api.BadRequest("The node's id must be a UUID")
	}
	if len(r.Path) == 6 {
		n.Version = r.Path[4]
	}
	n.ID, n.Type = tree.NodeID(id), kind
	if d, _ := c.NodeTypes.Describe(n); len(d.Errors) > 0 {
		attribute, detail, _ := strings.Cut(d.Errors[0], ": ")
		return realm.Document{}, api.InvalidAttribute(attribute, detail)
	}
	raw, err := tree.EncodeNode(n, known.Title)
	if err != nil {
		return realm.Document{}, err
	}
	stored, err := api.WithoutMeta(raw, true)
	return realm.Document{Kind: realm.KindNode, Realm: r.Realm, ID: id, Body: stored}, err
}

func (c Config) nodeOutcomes(r *api.Request) error {
	body, err := r.Body()
	if err != nil {
		return err
	}
	if len(body) == 0 {
		body = []byte("{}")
	}
	n, err := tree.DecodeNode(body)
	if err != nil {
		return definitionError(err)
	}
	if _, known := c.NodeTypes.Type(typeOf(r)); !known {
		return noNodeType(r)
	}
	n.Type = typeOf(r)
	description, err := c.describeNode(r, n)
	if err != nil {
		return err
	}
	raw, err := tree.EncodeNodeForAPI(n, description)
	if err != nil {
		return err
	}
	var shown struct {
		Outcomes json.RawMessage `json:"_outcomes"`
	}
	if err := json.Unmarshal(raw, &shown); err != nil {
		return err
	}
	return r.Answer(append(r.Buf[:0], shown.Outcomes...))
}

// nodeVersions tells the versions that a type has: one, so far.
func (c Config) nodeVersions(r *api.Request) error {
	if _, known := c.NodeTypes.Type(typeOf(r)); !known {
		return noNodeType(r)
	}
	return r.Answer(append(r.Buf[:0], `[{"version":"1.0","changelog":""}]`...))
}

type (
	items struct {
		Type string `json:"type"`
	}
	patterns map[string]items
	options  struct {
		Titles []string `json:"enum_titles"`
	}
)
