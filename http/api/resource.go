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

// ResourceName is the last part of the path: the name of what a request is about.
func ResourceName(r *Request) string { return r.Path[len(r.Path)-1] }

// ResourceType is what AM says about the kind of a thing.
type ResourceType struct {
	ID         string `json:"_id"`
	Name       string `json:"name"`
	Collection bool   `json:"collection"`
}

// WithMeta writes an object with _id and _rev in front and, when kind is not
// nil, _type behind; those that it has itself are left out.
func WithMeta(object json.RawMessage, id, rev string, kind any) (json.RawMessage, error) {
	var members map[string]json.RawMessage
	if err := json.Unmarshal(object, &members); err != nil {
		return nil, err
	}
	delete(members, "_id")
	delete(members, "_rev")
	if kind != nil {
		raw, err := amjson.Marshal(kind)
		if err != nil {
			return nil, err
		}
		members["_type"] = raw
	}
	rest, err := amjson.Marshal(members)
	if err != nil {
		return nil, err
	}
	b := wire.AppendString([]byte(`{"_id":`), id)
	b = wire.AppendString(append(b, `,"_rev":`...), rev)
	if len(members) == 0 {
		return append(b, '}'), nil
	}
	return append(append(b, ','), rest[1:]...), nil
}

// WithoutMeta is an object as it is stored: see amjson.Bare.
func WithoutMeta(object json.RawMessage, keepType bool) (json.RawMessage, error) {
	var members map[string]json.RawMessage
	if err := json.Unmarshal(object, &members); err != nil {
		return nil, err
	}
	return amjson.MarshalWithoutMetadata(members, keepType)
}

// Precondition reads If-Match and If-None-Match.
func Precondition(r *Request) (realm.Precondition, error) {
	match, noneMatch := r.HTTP.Header.Get("If-Match"), r.HTTP.Header.Get("If-None-Match")
	switch {
	case match != "" && noneMatch != "":
		return realm.Precondition{}, Error{Status: http.StatusPreconditionFailed, Message: "Send either If-Match or If-None-Match, not both"}
	case noneMatch != "" && noneMatch != "*":
		return realm.Precondition{}, BadRequest("If-None-Match can only be *")
	}
	return realm.Precondition{IfMatch: strings.Trim(match, `"`), IfNoneMatch: noneMatch != ""}, nil
}

// Matches reports whether a thing of this revision is the one that a precondition
// wants, if any.
func Matches(p realm.Precondition, rev string) bool {
	return !p.IfNoneMatch && (p.IfMatch == "" || p.IfMatch == "*" || p.IfMatch == rev)
}

// ETag tells the revision of the answer to come.
func ETag(r *Request, rev string) { r.Writer.Header()["Etag"] = []string{`"` + rev + `"`} }

// AnswerJSON answers with a value.
func AnswerJSON(r *Request, v any) error {
	body, err := amjson.Marshal(v)
	if err != nil {
		return err
	}
	return r.Answer(append(r.Buf[:0], body...))
}

// Show answers with a document's body.
func Show(r *Request, body []byte, rev string) error {
	ETag(r, rev)
	return r.Answer(append(r.Buf[:0], body...))
}

// Written answers a write: 201 with the place of what is new, else 200. id is
// the last part of the path that the new thing has below this request's.
func Written(r *Request, body []byte, rev string, made bool, id string) error {
	if !made {
		return Show(r, body, rev)
	}
	ETag(r, rev)
	path := r.HTTP.URL.EscapedPath()
	if id != "" {
		path = strings.TrimSuffix(path, "/") + "/" + strings.ReplaceAll(url.QueryEscape(id), "+", "%20")
	}
	r.Writer.Header()["Location"] = []string{path}
	r.Buf = append(r.Buf[:0], body...)
	r.Write(http.StatusCreated, r.Buf)
	return nil
}

// Success answers what was done and has nothing to show.
func Success(r *Request) error { return r.Answer(append(r.Buf[:0], `{"success":true}`...)) }
