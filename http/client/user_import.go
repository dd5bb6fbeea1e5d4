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

// ImportOptions specifies which existing users an import may change.
type ImportOptions struct {
	// Overwrite updates existing users. The other options have no effect without it.
	Overwrite bool
	// AllowDifferentID accepts an entry whose ID differs from that of the user with its name. A
	// different entryUUID replaces that account.
	AllowDifferentID bool
	// AllowAdministrators accepts new credentials and contact details for users who have a role.
	AllowAdministrators bool
}

// importBatch imports a batch of users, one JSON object per line, and retries after temporary
// failures. A retry would report the users that a failed attempt created as already existing. To
// keep the counts correct, it resends the lines that the server's error lists as new in a separate
// request, and counts them as created.
func (c *Client) importBatch(ctx context.Context, realm string, lines []byte, options ImportOptions) (wire.ImportReport, error) {
	var report wire.ImportReport
	isNew, uncertain := map[int]bool{}, false
	err := c.cfg.Retry.Do(ctx, func() (err error) {
		var ofNew wire.ImportReport
		others := lines
		if len(isNew) > 0 {
			if ofNew, err = c.postImport(ctx, realm, selectLines(lines, isNew, true), options); err != nil {
				return err
			}
			ofNew.Created, ofNew.Replaced, ofNew.Existing = ofNew.Created+ofNew.Replaced+ofNew.Existing, 0, 0
			others = selectLines(lines, isNew, false)
		}
		if report, err = c.postImport(ctx, realm, others, options); err != nil {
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

// selectLines returns a copy of the newline-separated input that keeps line n (counted from 1) only
// if marked[n] equals want. The other lines become empty lines, so that line numbers in the
// server's import report still match the input.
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

// recordNewLines reads, from the error of an interrupted import, the line numbers of the users that
// the server may already have created, and adds them to isNew. It returns false if the error has no
// such list, as after a broken connection or from a server older than 0.4.0.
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

// postImport sends one request that imports the users in lines, one JSON object per line, into a
// realm. It does not retry.
func (c *Client) postImport(ctx context.Context, realm string, lines []byte, options ImportOptions) (wire.ImportReport, error) {
	query := url.Values{"_action": {"import"}}
	if options.Overwrite {
		query.Set("overwrite", "true")
	}
	if options.AllowDifferentID {
		query.Set("allowDifferentId", "true")
	}
	if options.AllowAdministrators {
		query.Set("allowAdministrators", "true")
	}
	return doJSON[wire.ImportReport](ctx, c, request{
		method: http.MethodPost, path: realmPath(realm) + "/users", query: query, version: usersVersion, admin: true,
		body: lines, contentType: "application/x-ndjson",
	})
}
