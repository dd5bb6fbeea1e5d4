package nodes

import (
	"cmp"

	"sojourn/actors/node"
)

// serverName returns the server's public host name, or "Account" if it has none. The built-in journeys
// configure the same with the placeholder "&{am.server.fqdn|Account}".
func serverName(c *node.Context) string {
	return cmp.Or(node.Do(c, node.ReadValue{Name: "am.server.fqdn"}), "Account")
}

// siteName returns the name under which a new authenticator lists the account. That is the configured one,
// unless it only names the server and the realm has a name for its pages.
func siteName(c *node.Context, configured string) string {
	if name := c.Settings.Theme.Name; name != "" && configured == serverName(c) {
		return name
	}
	return configured
}
