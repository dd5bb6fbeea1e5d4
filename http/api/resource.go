package api

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strings"

	"sojourn/http/wire"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// ResourceName returns the last path segment, which names the resource that the request addresses.
func ResourceName(r *Request) string { return r.Path[len(r.Path)-1] }

// ResourceType is the _type object with which PingAM describes the kind of a resource.
type ResourceType struct {
	ID         string `json:"_id"`
	Name       string `json:"name"`
	Collection bool   `json:"collection"`
}

// WithMeta returns a JSON object with the metadata fields _id and _rev at the front, replacing any
// existing values. It also sets _type if resourceType is not nil.
func WithMeta(object json.RawMessage, id, rev string, resourceType any) (json.RawMessage, error) {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(object, &fields); err != nil {
		return nil, err
	}
	delete(fields, "_id")
	delete(fields, "_rev")
	if resourceType != nil {
		raw, err := amjson.Marshal(resourceType)
		if err != nil {
			return nil, err
		}
		fields["_type"] = raw
	}
	rest, err := amjson.Marshal(fields)
	if err != nil {
		return nil, err
	}
	b := wire.AppendString([]byte(`{"_id":`), id)
	b = wire.AppendString(append(b, `,"_rev":`...), rev)
	if len(fields) == 0 {
		return append(b, '}'), nil
	}
	return append(append(b, ','), rest[1:]...), nil
}

// WithoutMeta prepares a JSON object for storage by removing the generated fields _id, _rev and
// _outcomes. It also removes _type unless keepType is set.
func WithoutMeta(object json.RawMessage, keepType bool) (json.RawMessage, error) {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(object, &fields); err != nil {
		return nil, err
	}
	return amjson.MarshalWithoutMetadata(fields, keepType)
}

// ParsePrecondition parses the request's If-Match and If-None-Match headers. Only one of them may
// be present, and If-None-Match must be "*".
func ParsePrecondition(r *Request) (realm.Precondition, error) {
	match, noneMatch := r.HTTP.Header.Get("If-Match"), r.HTTP.Header.Get("If-None-Match")
	switch {
	case match != "" && noneMatch != "":
		return realm.Precondition{}, Error{Status: http.StatusPreconditionFailed, Message: "Send either If-Match or If-None-Match, not both"}
	case noneMatch != "" && noneMatch != "*":
		return realm.Precondition{}, BadRequest("If-None-Match can only be *")
	}
	return realm.Precondition{IfMatch: strings.Trim(match, `"`), IfNoneMatch: noneMatch != ""}, nil
}

// MatchesRevision reports whether an existing resource with revision rev satisfies the
// precondition. An empty precondition always matches.
func MatchesRevision(p realm.Precondition, rev string) bool {
	return !p.IfNoneMatch && (p.IfMatch == "" || p.IfMatch == "*" || p.IfMatch == rev)
}

// SetETag sets the response's ETag header to a resource's revision.
func SetETag(r *Request, rev string) { r.Writer.Header()["Etag"] = []string{`"` + rev + `"`} }

// WriteJSON sends v as JSON with status 200.
func WriteJSON(r *Request, v any) error {
	body, err := amjson.Marshal(v)
	if err != nil {
		return err
	}
	return r.WriteOK(append(r.Buf[:0], body...))
}

// WriteResource sends a resource's JSON body with status 200 and its revision as the ETag.
func WriteResource(r *Request, body []byte, rev string) error {
	SetETag(r, rev)
	return r.WriteOK(append(r.Buf[:0], body...))
}

// WriteSaved responds to a successful write with the saved resource: 201 with a Location header if
// it was created, and 200 otherwise. The location is the request's path, followed by id if id is
// not empty.
func WriteSaved(r *Request, body []byte, rev string, created bool, id string) error {
	if !created {
		return WriteResource(r, body, rev)
	}
	SetETag(r, rev)
	path := r.HTTP.URL.EscapedPath()
	if id != "" {
		path = strings.TrimSuffix(path, "/") + "/" + strings.ReplaceAll(url.QueryEscape(id), "+", "%20")
	}
	r.Writer.Header()["Location"] = []string{path}
	r.Buf = append(r.Buf[:0], body...)
	r.Write(http.StatusCreated, r.Buf)
	return nil
}

// WriteSuccess sends {"success":true}, the response of operations that have no result.
func WriteSuccess(r *Request) error { return r.WriteOK(append(r.Buf[:0], `{"success":true}`...)) }
