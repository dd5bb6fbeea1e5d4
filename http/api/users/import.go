package users

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"sojourn/actors/callback"
	"sojourn/http/api"
	"sojourn/http/service"
	"sojourn/http/service/users"
	"sojourn/http/wire"
	"sojourn/internal/unavailable"
	"sojourn/internal/users/identity"
)

// Limits for user imports.
const (
	importConcurrency = 32 // users stored in parallel, so that their writes share disk flushes
	maxImportErrors   = 20 // failed lines that the response describes in detail
)

// importUsers creates users from a request body of JSON lines, one wire.User per line. An invalid
// line is counted and skipped. A store outage aborts the import, which is safe to repeat.
//
// Existing users are left unchanged unless the request has overwrite=true.
func (c Config) importUsers(r *api.Request) error {
	im := &importer{r: r, Import: users.Import{
		Request:             c.request(r),
		Overwrite:           r.Query.Get("overwrite") == "true",
		AllowDifferentID:    r.Query.Get("allowDifferentId") == "true",
		AllowAdministrators: r.Query.Get("allowAdministrators") == "true",
	}}
	im.report.Errors = []wire.ImportError{}
	group, ctx := errgroup.WithContext(r.AuditContext(r.Context()))
	group.SetLimit(importConcurrency)
	lines := bufio.NewScanner(r.HTTP.Body)
	lines.Buffer(make([]byte, 0, 4<<10), maxImportLineBytes)
	for lineNum := 1; lines.Scan() && ctx.Err() == nil; lineNum++ {
		line := lines.Bytes()
		if lineNum == 1 {
			line = bytes.TrimPrefix(line, []byte("\ufeff"))
		}
		line = bytes.TrimSpace(line)
		if len(line) == 0 {
			continue
		}
		line = bytes.Clone(line)
		group.Go(func() error { return im.importLine(ctx, lineNum, line) })
	}
	if err := group.Wait(); err != nil {
		return im.describeInterruption(err)
	}
	switch err := lines.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return api.ErrTooLarge
	case err != nil:
		return api.BodyError(err)
	}
	slices.SortFunc(im.report.Errors, func(a, b wire.ImportError) int { return a.Line - b.Line })
	return api.WriteJSON(r, im.report)
}

// importer holds the state of one import request.
type importer struct {
	users.Import

	r      *api.Request
	mu     sync.Mutex
	report wire.ImportReport
	// newLines lists the input line numbers of the users that this import has created, or may have.
	// If the import is interrupted, the error response includes them, so that a client that retries
	// can still count these users as created.
	newLines []string
}

// describeInterruption adds the lines of new users to the error response for err, so that a client
// that repeats the import can still count those users as created.
func (im *importer) describeInterruption(err error) error {
	apiErr, known := im.r.ToAPIError(err)
	if !known {
		return err
	}
	apiErr.Detail = append(slices.Clip(apiErr.Detail), callback.Entry{Name: wire.DetailNewLines, Value: strings.Join(im.newLines, ",")})
	return fmt.Errorf("%w (%w)", apiErr, err)
}

// importLine imports one line and records the result in the report. It returns an error only if the
// whole import must stop, because of an outage, overload or cancellation, or because the caller must
// log in again.
func (im *importer) importLine(ctx context.Context, lineNum int, line []byte) error {
	created, err := im.StoreLine(ctx, line)
	im.mu.Lock()
	defer im.mu.Unlock()
	if created {
		im.newLines = append(im.newLines, strconv.Itoa(lineNum))
	}
	var outage *unavailable.Error
	if errors.As(err, &outage) || errors.Is(err, identity.ErrUnavailable) ||
		errors.Is(err, identity.ErrOverloaded) || im.refusesCaller(ctx, err) || ctx.Err() != nil {
		return err
	}
	switch {
	case err != nil:
		im.report.Failed++
		if len(im.report.Errors) < maxImportErrors {
			im.report.Errors = append(im.report.Errors, wire.ImportError{Line: lineNum, Message: im.errorMessage(err)})
		}
	case created:
		im.report.Created++
	case im.Overwrite:
		im.report.Replaced++
	default:
		im.report.Existing++
	}
	return nil
}

// refusesCaller reports whether err is about the caller's login or role, and not about one line.
func (im *importer) refusesCaller(ctx context.Context, err error) bool {
	if err == nil {
		return false
	}
	apiErr, _ := im.r.ToAPIError(err)
	return apiErr.Status == http.StatusUnauthorized || wire.AsksForNewLogin(apiErr.Detail) || service.Reauthorize(ctx) != nil
}

// errorMessage returns the message to report for a failed line. Errors that have no API mapping get
// a generic message, so that internal details do not leak.
func (im *importer) errorMessage(err error) string {
	if syntax, ok := errors.AsType[*wire.SyntaxError](err); ok {
		return syntax.Error()
	}
	if errors.Is(err, identity.ErrOverwrite) {
		return err.Error()
	}
	apiErr, _ := im.r.ToAPIError(err)
	return cmp.Or(apiErr.Message, api.ReasonPhrase(apiErr.Status))
}
