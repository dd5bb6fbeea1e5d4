package oauth2

import (
	"cmp"
	"errors"
	"log/slog"
	"net/http"
	"net/url"

	"sojourn/cts/grant"
	"sojourn/http/api"
	"sojourn/http/wire"
)

// refusal is an answer that is no success, in the words of OAuth 2.0 (RFC 6749 section 5.2).
type refusal struct {
	status      int
	code, about string
}

func (f refusal) Error() string { return f.about }

// hintedError adds the next step to a refusal whose description is AM's and must not change.
// The response has the hint in the field error_hint.
type hintedError struct {
	cause refusal
	hint  string
}

func (e hintedError) Error() string { return e.cause.about }
func (e hintedError) Unwrap() error { return e.cause }

// Refusals that more than one endpoint gives. The texts are AM's.
var (
	errClient = refusal{http.StatusUnauthorized, "invalid_client", "Client authentication failed"}
	errGrant  = refused("invalid_grant", "The provided access grant is invalid, expired, or revoked.")
	errBearer = refusal{http.StatusUnauthorized, "invalid_token", "The access token provided is expired, revoked, malformed, or invalid for other reasons."}
)

func refused(code, about string) refusal { return refusal{http.StatusBadRequest, code, about} }

func invalid(about string) refusal { return refused("invalid_request", about) }

// explain puts an error into the words of OAuth 2.0.
func explain(r *api.Request, err error) refusal {
	if own, ok := errors.AsType[refusal](err); ok {
		return own
	}
	if errors.Is(err, grant.ErrInvalidToken) || errors.Is(err, grant.ErrAlreadyUsed) {
		return errGrant
	}
	e := r.PrepareError(err)
	f := refusal{e.Status, "invalid_request", cmp.Or(e.Message, api.ReasonPhrase(e.Status))}
	switch {
	case e.Status == http.StatusServiceUnavailable:
		f.code = "temporarily_unavailable"
	case e.Status >= http.StatusInternalServerError:
		f.code = "server_error"
	case e.Status == http.StatusNotFound:
		f.code = "not_found"
	}
	return f
}

// warn has the operator know why a client gets nowhere: whoever sets an application up has to find
// that. Anybody may ask so, and no more than one line a second is a warning.
func warn(r *api.Request, f refusal, client string, more ...slog.Attr) {
	more = append(more, slog.String("application", api.Shorten(client)), slog.String("why", f.about))
	r.Logger().LogAttrs(r.Context(), r.WarnLevel(), "refused a request from an OAuth client", more...)
}

// refuse tells an application of an error. Who has shown an Authorization header is told which
// is wanted; some clients show their user that in the place of the body.
func refuse(r *api.Request, err error) {
	f := explain(r, err)
	if f.status == http.StatusUnauthorized {
		scheme := "Basic"
		if f.code == errBearer.code {
			scheme = "Bearer"
		}
		if scheme == "Bearer" || len(r.HTTP.Header["Authorization"]) > 0 {
			r.Writer.Header()["Www-Authenticate"] = []string{scheme + ` realm="` + string(r.Realm) + `", error="` + f.code + `"`}
		}
	}
	r.Buf = append(wire.AppendString(append(r.Buf[:0], `{"error_description":`...), f.about), `,"error":"`...)
	r.Buf = append(append(r.Buf, f.code...), '"')
	if hinted, ok := errors.AsType[hintedError](err); ok {
		r.Buf = wire.AppendString(append(r.Buf, `,"error_hint":`...), hinted.hint)
	}
	r.Buf = append(r.Buf, '}')
	r.Write(f.status, r.Buf)
}

// show tells a person of an error, and sends them nowhere. sent are the request's parameters.
func (s *Server) show(r *api.Request, err error, sent url.Values) {
	told, own := errors.AsType[refusal](err)
	if !own {
		e, _ := r.ToAPIError(err)
		told = refusal{status: e.Status, about: cmp.Or(e.Message, api.ReasonPhrase(e.Status))}
	}
	if told.status < http.StatusInternalServerError {
		s.config.Pages.Fault(r, told.about)
		return
	}
	s.config.Pages.Busy(r, err, sent)
}
