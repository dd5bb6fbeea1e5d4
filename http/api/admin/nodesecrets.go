package admin

import (
	"encoding/json"
	"errors"

	"sojourn/actors/node"
	"sojourn/http/api"
	"sojourn/internal/realm"
)

// includesSecrets reports whether the request asks for nodes' secret attributes. By default they
// are returned as null, as in PingAM, so that exports by the frodo tool contain no secrets.
func includesSecrets(r *api.Request) bool { return r.Query.Get("includeSecrets") == "true" }

// putNode stores a node, and keeps the stored secrets that the request omits.
func (c Config) putNode(r *api.Request) error {
	sent, err := c.parseNode(r, api.ResourceName(r))
	if err != nil {
		return err
	}
	d, created, err := c.updateDocument(r, sent, func(stored json.RawMessage) (json.RawMessage, error) { return c.keepNodeSecrets(r, sent, stored) })
	if err != nil {
		return err
	}
	return c.nodeHandler().writeSaved(r, d, created, "")
}

// keepJourneySecrets copies stored secrets into the node documents that omit them, so that
// importing an export without secrets does not erase them. It modifies documents in place.
func (c Config) keepJourneySecrets(r *api.Request, documents []realm.Document) error {
	for i, d := range documents {
		if d.Kind != realm.KindNode {
			continue
		}
		stored, err := c.Documents.Document(r.Context(), d.Kind, d.Realm, d.ID)
		if errors.Is(err, realm.ErrNoDocument) {
			continue
		}
		if err != nil {
			return err
		}
		if documents[i].Body, err = c.keepNodeSecrets(r, d, stored.Body); err != nil {
			return err
		}
	}
	return nil
}

// keepNodeSecrets returns the body of the node document d, with the secret attributes that it omits
// copied from the node's stored version. It logs a warning if a stored secret cannot be carried
// over and is dropped.
func (c Config) keepNodeSecrets(r *api.Request, d realm.Document, stored json.RawMessage) (json.RawMessage, error) {
	body, dropped, err := c.NodeTypes.KeepDocumentSecrets(d.Body, stored)
	if len(dropped) > 0 {
		r.Logger().Warn("removed a stored secret from a node: set it again if the node needs it", "reason", node.DroppedSecretReason, "node", d.ID, "attributes", dropped)
	}
	return body, err
}
