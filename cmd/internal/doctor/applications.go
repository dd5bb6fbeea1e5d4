package doctor

import "sojourn/cmd/internal/config"

// Applications looks whether those that log users in by OpenID Connect know the cluster by one
// address, whichever member they ask.
func Applications(c config.Config) Finding {
	const check = "applications"
	switch {
	case c.HTTP.PublicURL != "":
		return well(check, "applications reach this server at %s", c.HTTP.PublicURL)
	case c.Cluster.Addr != "":
		return well(check, "OpenID Connect is unavailable, because a cluster needs one public URL").but(Warning, "set http.publicURL to the same value on all members")
	}
	return well(check, "http.publicURL is not set, so applications use this server's listen address")
}
