package doctor

import "sojourn/cmd/internal/config"

// CheckPublicURL warns if a cluster member has no http.publicURL. OpenID Connect applications need
// one URL for the cluster, whichever member handles their requests.
func CheckPublicURL(c config.Config) Finding {
	const check = "applications"
	switch {
	case c.HTTP.PublicURL != "":
		return newFinding(check, "applications reach this server at %s", c.HTTP.PublicURL)
	case c.Cluster.Addr != "":
		return newFinding(check, "OpenID Connect is unavailable, because a cluster needs one public URL").withRemedy(Warning, "set http.publicURL to the same value on all members, or set the URL in the admin console and pass --server to check it")
	}
	return newFinding(check, "http.publicURL is not set, so applications use this server's listen address")
}
