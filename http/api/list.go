package api

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"sojourn/http/wire"
	"sojourn/internal/filter"
)

// AnswerList answers with those of bodies that fulfil the request's filter. A field
// is a member at the top of a body.
func AnswerList(r *Request, bodies [][]byte) error {
	wanted, err := ReadFilter(r)
	if err != nil {
		return err
	}
	if wanted != filter.Constant(true) {
		bodies = slices.DeleteFunc(bodies, func(body []byte) bool {
			var members members
			return json.Unmarshal(body, &members) != nil || !wanted.Matches(members)
		})
	}
	return r.Answer(wire.AppendPage(r.Buf[:0], len(bodies), "", func(b []byte, i int) []byte { return append(b, bodies[i]...) }))
}

// members are those at the top of a body.
type members map[string]json.RawMessage

// Values implements filter.Record: a member's own text, or those in its list.
func (m members) Values(name string) []string {
	var list []string
	if json.Unmarshal(m[name], &list) == nil {
		return list
	}
	var text string
	if json.Unmarshal(m[name], &text) == nil {
		return []string{text}
	}
	return []string{string(m[name])}
}

// Has implements filter.Record.
func (m members) Has(name string) bool { _, has := m[name]; return has }

// AnswerResults answers an action that lists: the list, without a page around it.
func AnswerResults(r *Request, bodies [][]byte) error {
	b := append(r.Buf[:0], `{"result":[`...)
	b = append(b, bytes.Join(bodies, []byte(","))...)
	return r.Answer(append(b, `]}`...))
}

// ErrPageCookie refuses a _pagedResultsCookie that no page has given.
var ErrPageCookie = BadRequest("The _pagedResultsCookie is invalid: use the pagedResultsCookie of the previous response")

// ReadPage reads _pageSize, at most as many as are allowed, and _pagedResultsCookie:
// what the page before ended with, nil for the first.
func ReadPage(r *Request, most int) (size int, after []byte, err error) {
	size = most
	if text := r.Query.Get("_pageSize"); text != "" {
		if size, err = strconv.Atoi(text); err != nil || size < 1 {
			return 0, nil, BadRequest("The _pageSize must be a positive integer")
		}
	}
	after, err = base64.RawURLEncoding.DecodeString(r.Query.Get("_pagedResultsCookie"))
	if err != nil {
		return 0, nil, ErrPageCookie
	}
	return max(min(size, most), 1), after, nil
}

// PageCookie asks for the page after one that ended with last.
func PageCookie(last []byte) string { return base64.RawURLEncoding.EncodeToString(last) }

// AppendSelected appends of a resource what the _fields parameter names, everything
// without one. The _id and the _rev always stay.
func AppendSelected(r *Request, b, resource []byte) []byte {
	wanted := []string{"_id", "_rev"}
	for name := range strings.SplitSeq(r.Query.Get("_fields"), ",") {
		if name = strings.TrimPrefix(strings.TrimSpace(name), "/"); name != "" {
			wanted = append(wanted, name)
		}
	}
	if len(wanted) == 2 || slices.Contains(wanted, "*") {
		return append(b, resource...)
	}
	begin := len(b)
	err := wire.Members(resource, func(name, value []byte) error {
		if slices.Contains(wanted, string(name)) {
			b = append(wire.AppendString(append(b, ','), string(name)), ':')
			b = append(b, value...)
		}
		return nil
	})
	if err != nil || len(b) == begin {
		return append(b[:begin], resource...)
	}
	b[begin] = '{'
	return append(b, '}')
}
