package api

import (
	"sojourn/internal/filter"
)

// maxFilterBytes limits the length of _queryFilter, and with it the cost of matching one resource.
const maxFilterBytes = 4 << 10

// ParseQueryFilter parses the _queryFilter parameter. It also accepts _queryId=*, which older
// clients send to list everything.
func ParseQueryFilter(r *Request) (filter.Filter, error) {
	expr, found := r.Query.Lookup("_queryFilter")
	if !found && (r.Query.Get("_queryId") == "*" || r.Query.Get("_queryID") == "*") {
		return filter.Constant(true), nil
	}
	if !found {
		return nil, BadRequest("The _queryFilter parameter is missing: use _queryFilter=true to list everything")
	}
	if len(expr) > maxFilterBytes {
		return nil, BadRequest("The _queryFilter is too long")
	}
	f, err := filter.Parse(expr)
	if err != nil {
		return nil, BadRequest("The _queryFilter is invalid: " + Shorten(expr) + " (" + err.Error() + ")")
	}
	return f, nil
}
