package page

import (
	"net/http"
	"slices"

	"sojourn/http/api"
	"sojourn/http/wire"
)

// version is what pages understand of the API.
const version = "protocol=1.0,resource=2.1"

// post asks the API in the visitor's name, at a path that is escaped. Cookies that it sets go to the visitor.
func (p *Pages) post(v *view, path, query, version string, body []byte) *api.InternalResponse {
	return p.ask(v, http.MethodPost, path, query, version, body)
}

func (p *Pages) ask(v *view, method, path, query, version string, body []byte) *api.InternalResponse {
	out := v.r.CallAPI(p.API, api.InternalRequest{
		Method: method, Path: path, Query: query, Version: version, Language: languages(v.r.HTTP), Body: body,
	})
	v.cookies = slices.Concat(v.cookies, out.Header()["Set-Cookie"])
	return out
}

// journey sends answers to a journey, or begins one without any.
func (p *Pages) journey(v *view, body []byte) (wire.Reply, *api.InternalResponse) {
	out := p.post(v, "authenticate", v.query(), version, body)
	return read(out), out
}

// read is what the API has answered to a journey. Whatever is no answer of a journey's is
// a failure with its status.
func read(out *api.InternalResponse) wire.Reply {
	answer, err := wire.DecodeReply(out.Body.Bytes())
	if err != nil || out.Status != http.StatusOK && answer.Failure == nil {
		return wire.Reply{Failure: &wire.Failure{Code: out.Status}}
	}
	return answer
}
