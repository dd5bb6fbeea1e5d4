package client

import (
	"bytes"
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"sojourn/http/wire"
)

// importBatch imports one batch of lines, with retries. A failed attempt may have created some
// users, which the next attempt finds as existing. The server's error response lists their lines,
// so importBatch sends these lines separately and counts them as created.
func (c *Client) importBatch(ctx context.Context, realm string, lines []byte, overwrite bool) (wire.ImportReport, error) {
	var report wire.ImportReport
	isNew, uncertain := map[int]bool{}, false
	err := c.cfg.Retry.Do(ctx, func() (err error) {
		var ofNew wire.ImportReport
		others := lines
		if len(isNew) > 0 {
			if ofNew, err = c.postImport(ctx, realm, selectLines(lines, isNew, true), overwrite); err != nil {
				return err
			}
			ofNew.Created, ofNew.Replaced, ofNew.Existing = ofNew.Created+ofNew.Replaced+ofNew.Existing, 0, 0
			others = selectLines(lines, isNew, false)
		}
		if report, err = c.postImport(ctx, realm, others, overwrite); err != nil {
			uncertain = !recordNewLines(err, isNew) || uncertain
			return err
		}
		mergeImportReport(&report, ofNew, 1)
		return nil
	})
	if uncertain {
		report.Uncertain = report.Existing + report.Replaced
	}
	slices.SortStableFunc(report.Errors, func(a, b wire.ImportError) int { return a.Line - b.Line })
	return report, err
}

// selectLines returns a copy of lines in which only the lines whose number has the value want in
// marked are not empty. Line numbers stay the same.
func selectLines(lines []byte, marked map[int]bool, want bool) []byte {
	selected, number := make([]byte, 0, len(lines)), 0
	for line := range bytes.Lines(lines) {
		if number++; marked[number] != want {
			line = []byte{'\n'}
		}
		selected = append(selected, line...)
	}
	return selected
}

// recordNewLines adds the lines that err lists in wire.DetailNewLines to isNew. It reports whether
// err has that list, which a broken connection and servers before 0.4.0 do not provide.
func recordNewLines(err error, isNew map[int]bool) bool {
	e, ok := errors.AsType[*Error](err)
	if !ok {
		return false
	}
	for _, entry := range e.Detail {
		if list, isText := entry.Value.(string); isText && entry.Name == wire.DetailNewLines {
			for field := range strings.SplitSeq(list, ",") {
				if number, err := strconv.Atoi(field); err == nil {
					isNew[number] = true
				}
			}
			return true
		}
	}
	return false
}

func (c *Client) postImport(ctx context.Context, realm string, lines []byte, overwrite bool) (wire.ImportReport, error) {
	query := url.Values{"_action": {"import"}}
	if overwrite {
		query.Set("overwrite", "true")
	}
	return doJSON[wire.ImportReport](ctx, c, request{
		method: http.MethodPost, path: realmPath(realm) + "/users", query: query, version: usersVersion, admin: true,
		body: lines, contentType: "application/x-ndjson",
	})
}
