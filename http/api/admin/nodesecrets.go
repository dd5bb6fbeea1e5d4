package admin

import (
	"sojourn/actors/tree"
	"sojourn/http/api"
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
