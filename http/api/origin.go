package api

import "net/http"

// PublicOrigin returns the origin of the public URL, or "" if there is none.
func (r *Request) PublicOrigin() string { return r.globalSettings().PublicOrigin }

// IsCrossOriginForm reports whether a page of another origin has sent a request that can change something. The public
// URL counts as this origin, because a proxy may have replaced the Host header.
func (r *Request) IsCrossOriginForm() bool {
	var csrf http.CrossOriginProtection
	return csrf.Check(r.HTTP) != nil && (r.PublicOrigin() == "" || r.HTTP.Header.Get("Origin") != r.PublicOrigin())
}
