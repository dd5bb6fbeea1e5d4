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

// WriteList sends the JSON objects in bodies that match the request's _queryFilter, as a single
// page of results. The filter can refer only to top-level fields.
func WriteList(r *Request, bodies [][]byte) error {
	queryFilter, err := ParseQueryFilter(r)
	if err != nil {
		return err
	}
	return WriteMatching(r, bodies, queryFilter)
}

// WriteMatching is like WriteList, with the given filter.
func WriteMatching(r *Request, bodies [][]byte, queryFilter filter.Filter) error {
	if queryFilter != filter.Constant(true) {
		bodies = slices.DeleteFunc(bodies, func(body []byte) bool {
			var fields jsonFields
			return json.Unmarshal(body, &fields) != nil || !queryFilter.Matches(fields)
		})
	}
	return r.WriteOK(wire.AppendPage(r.Buf[:0], len(bodies), "", func(b []byte, i int) []byte { return append(b, bodies[i]...) }))
}

// jsonFields holds the top-level fields of a JSON object, for matching against a query filter.
type jsonFields map[string]json.RawMessage

// Values returns the values of the named JSON field for a query filter to match. A string yields
// one value, a string array its elements, and any other field its raw JSON.
func (m jsonFields) Values(name string) []string {
	var list []string
	if json.Unmarshal(m[name], &list) == nil {
		return list
	}
	var value string
	if json.Unmarshal(m[name], &value) == nil {
		return []string{value}
	}
	return []string{string(m[name])}
}

// Has implements filter.Record.
func (m jsonFields) Has(name string) bool { _, has := m[name]; return has }

// WriteResults sends bodies as {"result":[...]} without paging fields, which is the response format
// of actions that return a list.
func WriteResults(r *Request, bodies [][]byte) error {
	b := append(r.Buf[:0], `{"result":[`...)
	b = append(b, bytes.Join(bodies, []byte(","))...)
	return r.WriteOK(append(b, `]}`...))
}

// ErrPageCookie is the 400 error for a malformed _pagedResultsCookie parameter.
var ErrPageCookie = BadRequest("The _pagedResultsCookie is invalid: use the pagedResultsCookie of the previous response")

// ParsePaging parses the _pageSize and _pagedResultsCookie parameters. It returns the page size,
// capped at maxSize, and the key of the previous page's last item, which is empty for the first
// page.
func ParsePaging(r *Request, maxSize int) (size int, after []byte, err error) {
	size = maxSize
	if value := r.Query.Get("_pageSize"); value != "" {
		if size, err = strconv.Atoi(value); err != nil || size < 1 {
			return 0, nil, BadRequest("The _pageSize must be a positive integer")
		}
	}
	after, err = base64.RawURLEncoding.DecodeString(r.Query.Get("_pagedResultsCookie"))
	if err != nil {
		return 0, nil, ErrPageCookie
	}
	return max(min(size, maxSize), 1), after, nil
}

// PageCookie encodes the key of a page's last item as the pagedResultsCookie, the cursor with which
// a client requests the next page.
func PageCookie(last []byte) string { return base64.RawURLEncoding.EncodeToString(last) }

// AppendSelectedFields appends a JSON resource to b, reduced to the fields listed in the _fields
// parameter plus _id and _rev. Without that parameter, it appends the whole resource.
func AppendSelectedFields(r *Request, b, resource []byte) []byte {
	fields := []string{"_id", "_rev"}
	for name := range strings.SplitSeq(r.Query.Get("_fields"), ",") {
		if name = strings.TrimPrefix(strings.TrimSpace(name), "/"); name != "" {
			fields = append(fields, name)
		}
	}
	if len(fields) == 2 || slices.Contains(fields, "*") {
		return append(b, resource...)
	}
	start := len(b)
	err := wire.Members(resource, func(name, value []byte) error {
		if slices.Contains(fields, string(name)) {
			b = append(wire.AppendString(append(b, ','), string(name)), ':')
			b = append(b, value...)
		}
		return nil
	})
	if err != nil || len(b) == start {
		return append(b[:start], resource...)
	}
	b[start] = '{'
	return append(b, '}')
}
