package admin

import (
	"cmp"
	"context"
	"net/http"
	"net/url"

	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// testPublicURL checks that the URL in the request's body leads to this cluster.
func (c Config) testPublicURL(r *api.Request) error {
	body, err := prepareTest(r, c.Service, realm.KindPublicURL)
	if err != nil {
		return err
	}
	origin := c.Service.Process.WithPublicURL(body).PublicOrigin
	if err := c.ProbeURL(r.Context(), origin); err != nil {
		return api.Error{Status: http.StatusBadGateway, Message: "This server cannot reach itself at " + origin + ": " + err.Error()}
	}
	return api.WriteJSON(r, realm.PublicURL{URL: origin})
}

// URLProber returns an error for the caller of the API unless an origin leads to this cluster.
type URLProber func(ctx context.Context, origin string) error

// getProof responds to the request of a URLProber.
func (c Cluster) getProof(r *api.Request) error {
	proof, err := c.Prove(r.Query.Get("challenge"))
	if err != nil {
		return err
	}
	return api.WriteJSON(r, wire.ClusterProof{Proof: proof})
}

// findPublicURLRisk checks that the caller could sign in again at the current URL, and that passkeys keep working.
func (c lockoutCheck) findPublicURLRisk() (string, error) {
	before := c.before.Deployment
	after := c.after.Deployment
	const issuer = " Applications and identity providers that have the old URL stop working"
	switch caller := callerOrigin(c.r); {
	case after.PublicOrigin == before.PublicOrigin:
		return "", nil
	case after.PublicOrigin == "":
		return "Without a public URL, links in emails may not work." + issuer, nil
	case before.PublicOrigin != "" && before.PublicHost() != after.PublicHost():
		return "Passkeys that were created at " + before.PublicHost() + " stop working, so their users need another way to sign in." + issuer, nil
	case caller != after.PublicOrigin:
		return "You are using " + caller + ", where signing in may stop working. Everyone must use " + after.PublicOrigin + ", where passkeys from another host do not work", nil
	case before.PublicOrigin != "":
		return "The issuer of all tokens changes." + issuer, nil
	}
	return "", nil
}

// callerOrigin returns the origin at which the caller reaches this server. It prefers that of the browser's page,
// because a proxy hides the scheme, and can replace the host.
func callerOrigin(r *api.Request) string {
	direct := url.URL{Scheme: "http", Host: r.HTTP.Host}
	if r.HTTP.TLS != nil {
		direct.Scheme = "https"
	}
	page, err := url.Parse(cmp.Or(r.HTTP.Referer(), direct.String()))
	if err != nil {
		page = &direct
	}
	origin, _ := wire.ParseOrigin(page.Scheme + "://" + page.Host) // an invalid one matches no public URL
	return origin
}
