package api

import (
	"sojourn/internal/filter"
)

// maxFilter bounds a _queryFilter, in bytes, and so what it costs to judge one resource.
const maxFilter = 4 << 10

// ReadFilter reads the _queryFilter parameter, or _queryId=* of older clients.
func ReadFilter(r *Request) (filter.Filter, error) {
	text, given := r.Query.Find("_queryFilter")
	if !given && (r.Query.Get("_queryId") == "*" || r.Query.Get("_queryID") == "*") {
		return filter.Constant(true), nil
	}
	if !given {
		return nil, BadRequest("The _queryFilter parameter is missing: use _queryFilter=true to list everything")
	}
	if len(text) > maxFilter {
		return nil, BadRequest("The _queryFilter is too long")
	}
	f, err := filter.Parse(text)
	if err != nil {
		return nil, BadRequest("The _queryFilter is invalid: " + Shorten(text) + " (" + err.Error() + ")")
	}
	return f, nil
}
