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

// nodeHandler returns the handler for a realm's journey nodes. A node's URL includes its type,
// which must match the stored node.
func (c Config) nodeHandler() documentHandler {
	return documentHandler{Config: c, kind: realm.KindNode, render: c.renderNode, parse: c.parseNode}
}

func (c Config) getNode(r *api.Request) error {
	d, err := c.findNodeDocument(r)
	return c.nodeHandler().writeDocument(r, d, err)
}

// deleteNode deletes the journey node that the URL names, and responds with the deleted node.
func (c Config) deleteNode(r *api.Request) error {
	if _, err := c.findNodeDocument(r); err != nil {
		return err
	}
	return c.nodeHandler().remove(r)
}

// nodeTypeFromPath returns the node type in the request's URL, which is the path segment after
// "nodes".
func nodeTypeFromPath(r *api.Request) string { return r.Path[3] }

// renderNode converts a stored node to PingAM's JSON format, including its outcomes. Secrets are
// omitted unless the request asks for them.
func (c Config) renderNode(r *api.Request, d realm.Document) (json.RawMessage, error) {
	n, err := tree.DecodeNode(d.Body)
	if err != nil {
		return nil, err
	}
	n.ID = tree.NodeID(d.ID)
	description, err := c.describeNode(r, n)
	if err != nil {
		return nil, err
	}
	if n, err = c.discloseNode(r, n); err != nil {
		return nil, err
	}
	raw, err := tree.EncodeNodeForAPI(n, description)
	if err != nil {
		return nil, err
	}
	return api.WithMeta(raw, d.ID, d.Rev, nil)
}

// describeNode returns a node's description, including its outcomes. A page node, which shows
// several child nodes on one page, has the outcomes of its last child, so that child is loaded from
// the store.
func (c Config) describeNode(r *api.Request, n tree.Config) (tree.Description, error) {
	set := tree.Set{Realm: r.Realm, Nodes: map[tree.NodeID]tree.Config{}}
	if tree.BaseType(n.Type) == tree.PageType {
		if children, err := tree.Children(n); err == nil && len(children) > 0 {
			last := children[len(children)-1].ID
			child, err := c.loadNode(r, string(last))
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

// loadNode reads and decodes the node with the given ID from the request's realm.
func (c Config) loadNode(r *api.Request, id string) (tree.Config, error) {
	d, err := c.documents.Document(r.Context(), realm.KindNode, r.Realm, id)
	if err != nil {
		return tree.Config{}, err
	}
	n, err := tree.DecodeNode(d.Body)
	n.ID = tree.NodeID(id)
	return n, err
}

// findNodeDocument returns the stored node that the URL names. A node whose type differs from the
// type in the URL counts as not found.
func (c Config) findNodeDocument(r *api.Request) (realm.Document, error) {
	d, err := c.documents.Document(r.Context(), realm.KindNode, r.Realm, api.ResourceName(r))
	if err == nil && storedNodeType(d) != tree.BaseType(nodeTypeFromPath(r)) {
		err = realm.ErrNoDocument
	}
	if errors.Is(err, realm.ErrNoDocument) {
		if _, known := c.NodeTypes.Type(nodeTypeFromPath(r)); !known {
			return d, nodeTypeNotFound(r)
		}
	}
	return d, err
}

func nodeTypeNotFound(r *api.Request) error { return api.NotFound(strings.Join(r.Path[3:], "/")) }

// storedNodeType returns the type name of a stored node, without the "product-" prefix of newer
// PingAM exports. It returns "" if the document cannot be decoded.
func storedNodeType(d realm.Document) string {
	n, err := tree.DecodeNode(d.Body)
	if err != nil {
		return ""
	}
	return tree.BaseType(n.Type)
}

// listNodesOfType responds with the realm's journey nodes of the type that the URL names.
func (c Config) listNodesOfType(r *api.Request) error {
	if _, known := c.NodeTypes.Type(nodeTypeFromPath(r)); !known {
		return nodeTypeNotFound(r)
	}
	return c.listNodes(r, tree.BaseType(nodeTypeFromPath(r)))
}

func (c Config) listAllNodes(r *api.Request) error { return c.listNodes(r, "") }

// listNodes responds with the realm's nodes of one type, or with all nodes if typeName is empty.
func (c Config) listNodes(r *api.Request, typeName string) error {
	documents, err := c.documents.Documents(r.Context(), realm.KindNode, r.Realm)
	if err != nil {
		return err
	}
	var bodies [][]byte
	for _, d := range documents {
		if typeName != "" && storedNodeType(d) != typeName {
			continue
		}
		body, err := c.renderNode(r, d)
		if err != nil {
			return err
		}
		bodies = append(bodies, body)
	}
	if r.HTTP.Method == http.MethodPost {
		return api.WriteResults(r, bodies)
	}
	return api.WriteList(r, bodies)
}

// parseNode validates the request body as a node of the type in the URL, and returns the document
// to store. Attributes that the type does not define are kept without validation.
func (c Config) parseNode(r *api.Request, id string) (realm.Document, error) {
	body, err := r.Body()
	if err != nil {
		return realm.Document{}, err
	}
	typeName := nodeTypeFromPath(r)
	nodeType, ok := c.NodeTypes.Type(typeName)
	if !ok {
		return realm.Document{}, nodeTypeNotFound(r)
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
	n.ID, n.Type = tree.NodeID(id), typeName
	stored, err := tree.EncodeNode(n, nodeType.Title)
	return realm.Document{Kind: realm.KindNode, Realm: r.Realm, ID: id, Body: stored}, err
}

// listNodeOutcomes responds with the outcomes that a node would have with the configuration in the
// request body.
func (c Config) listNodeOutcomes(r *api.Request) error {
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
	if _, known := c.NodeTypes.Type(nodeTypeFromPath(r)); !known {
		return nodeTypeNotFound(r)
	}
	n.Type = nodeTypeFromPath(r)
	description, err := c.describeNode(r, n)
	if err != nil {
		return err
	}
	raw, err := tree.EncodeNodeForAPI(n, description)
	if err != nil {
		return err
	}
	var rendered struct {
		Outcomes json.RawMessage `json:"_outcomes"`
	}
	if err := json.Unmarshal(raw, &rendered); err != nil {
		return err
	}
	return r.WriteOK(append(r.Buf[:0], rendered.Outcomes...))
}

// listNodeVersions responds with the versions of a node type. Every type currently has only version
// 1.0.
func (c Config) listNodeVersions(r *api.Request) error {
	if _, known := c.NodeTypes.Type(nodeTypeFromPath(r)); !known {
		return nodeTypeNotFound(r)
	}
	return r.WriteOK(append(r.Buf[:0], `[{"version":"1.0","changelog":""}]`...))
}

type (
	schemaItems struct {
		Type string `json:"type"`
	}
	schemaPatterns map[string]schemaItems
	schemaOptions  struct {
		Titles []string `json:"enum_titles"`
	}
)
