package wire

import (
	"encoding/json"
	"hash/fnv"
	"strconv"
)

// Page is the envelope of every list response, as defined by CREST (PingAM's Common REST
// conventions).
type Page struct {
	Result []json.RawMessage `json:"result"`
	// ResultCount is the number of results in this page.
	ResultCount int `json:"resultCount"`
	// PagedResultsCookie is the cursor with which a client requests the next page. It is nil on the
	// last page.
	PagedResultsCookie *string `json:"pagedResultsCookie"`
	// TotalPagedResultsPolicy specifies how a query's total number of results was counted.
	// The server does not count totals, so it is always "NONE", and the response's total and
	// remaining counts are always -1.
	TotalPagedResultsPolicy string `json:"totalPagedResultsPolicy"`
	TotalPagedResults       int    `json:"totalPagedResults"`
	RemainingPagedResults   int    `json:"remainingPagedResults"`
}

// AppendPage appends a JSON list response with n results to b, and calls appendResult for each
// result. cookie is the cursor for the next page, and is empty on the last page.
func AppendPage(b []byte, n int, cookie string, appendResult func(b []byte, i int) []byte) []byte {
	b = append(b, `{"result":[`...)
	for i := range n {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendResult(b, i)
	}
	b = append(b, `],"resultCount":`...)
	b = strconv.AppendInt(b, int64(n), 10)
	b = append(b, `,"pagedResultsCookie":`...)
	if cookie == "" {
		b = append(b, "null"...)
	} else {
		b = AppendString(b, cookie)
	}
	return append(b, `,"totalPagedResultsPolicy":"NONE","totalPagedResults":-1,"remainingPagedResults":-1}`...)
}

// Rev computes the _rev (revision) of a resource that has no stored revision. The result is a hash
// of content, formatted as a decimal number like PingAM's revisions.
func Rev(content []byte) string {
	h := fnv.New64a()
	_, _ = h.Write(content)
	return strconv.FormatUint(h.Sum64()>>1, 10)
}
