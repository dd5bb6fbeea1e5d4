package page

import (
	"net/http"
	"slices"

	"sojourn/http/api"
	"sojourn/http/wire"
)

// apiVersion is the Accept-API-Version value that the pages send by default.
const apiVersion = "protocol=1.0,resource=2.1"

// postAPI sends a POST request to the REST API with the browser's credentials. path must be
// URL-escaped. Cookies that the API sets are passed on to the browser.
func (p *Pages) postAPI(v *view, path, query, version string, body []byte) *api.InternalResponse {
	return p.callAPI(v, http.MethodPost, path, query, version, body)
}

// callAPI calls the REST API in-process with the browser's credentials and language. path must be
// URL-escaped. Cookies that the API sets are passed on to the browser.
func (p *Pages) callAPI(v *view, method, path, query, version string, body []byte) *api.InternalResponse {
	resp := v.r.CallAPI(p.API, api.InternalRequest{
		Method: method, Path: path, Query: query, Version: version, Language: preferredLanguages(v.r.HTTP), Body: body,
	})
	v.cookies = slices.Concat(v.cookies, resp.Header()["Set-Cookie"])
	return resp
}

// authenticate submits body to the authenticate endpoint, or starts a new login if body is nil. It
// returns the decoded reply and the raw response.
func (p *Pages) authenticate(v *view, body []byte) (wire.Reply, *api.InternalResponse) {
	resp := p.postAPI(v, "authenticate", v.apiQuery(), apiVersion, body)
	return decodeAuthReply(resp), resp
}

// decodeAuthReply decodes a response of the authenticate endpoint. An unexpected response becomes a
// failure that has only the HTTP status.
func decodeAuthReply(resp *api.InternalResponse) wire.Reply {
	reply, err := wire.DecodeReply(resp.Body.Bytes())
	if err != nil || resp.Status != http.StatusOK && reply.Failure == nil {
		return wire.Reply{Failure: &wire.Failure{Code: resp.Status}}
	}
	return reply
}
