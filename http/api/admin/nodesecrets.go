package admin

import (
	"encoding/json"
	"log/slog"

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
	d, created, err := c.updateDocument(r, sent, func(stored json.RawMessage) (json.RawMessage, error) {
		body, _, err := c.keepNodeSecrets(r.Logger(), sent, stored)
		return body, err
	})
	if err != nil {
		return err
	}
	return c.nodeHandler().writeSaved(r, d, created, "")
}

// keepNodeSecrets returns the body of the node document d, with the secret attributes that it omits
// copied from the node's stored version. It logs and returns the names of the stored secrets that
// cannot be carried over.
func (c Config) keepNodeSecrets(log *slog.Logger, d realm.Document, stored json.RawMessage) (body json.RawMessage, dropped []string, err error) {
	body, dropped, err = c.NodeTypes.KeepDocumentSecrets(d.Body, stored)
	if len(dropped) > 0 {
		log.Warn("removed a stored secret from a node: set it again if the node needs it", "reason", node.DroppedSecretReason, "node", d.ID, "attributes", dropped)
	}
	return body, dropped, err
}
