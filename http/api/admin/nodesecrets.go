package admin

import (
	"encoding/json"
	"log/slog"

	"sojourn/actors/node"
	"sojourn/actors/tree"
	"sojourn/http/api"
	"sojourn/internal/realm"
)

// discloseNode returns n as the caller may read it. Unless the request has includeSecrets=true, secret
// attributes are null, as in PingAM, so that exports by the frodo tool contain no secrets.
func (c Config) discloseNode(r *api.Request, n tree.Config) (tree.Config, error) {
	public, secrets := c.NodeTypes.OmitSecrets(n)
	switch {
	case r.Query.Get("includeSecrets") != "true":
		return public, nil
	case len(secrets) == 0:
		return n, nil
	}
	return n, authorizeNodeSecrets(r)
}

// authorizeNodeSecrets requires a recent login for a response with the secrets of nodes. The console is
// exempt, because it reads them to compare journeys, and never shows them.
func authorizeNodeSecrets(r *api.Request) error {
	if _, inProcess := r.Writer.(*api.InternalResponse); inProcess {
		return nil
	}
	return r.RequireRecentLogin()
}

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
