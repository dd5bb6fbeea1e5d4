package admin

import (
	"context"
	"io"
	"net/http"
	"time"

	"sojourn/http/api"
)

// Backups exports and imports the whole replicated store.
type Backups interface {
	Backup(ctx context.Context, w io.Writer) error
	// Restore replaces all data with a backup. After an error, the store is either unchanged or
	// marked as incomplete. A truncated backup, or one from another cluster, results in an
	// *api.InvalidError.
	Restore(ctx context.Context, r io.Reader) error
}

// downloadBackup streams a backup of the whole store to the client. If an error occurs after the
// first byte, it aborts the connection so that the client notices the failure.
func (c Cluster) downloadBackup(r *api.Request) error {
	w := &lazyHeaderWriter{r: r}
	err := c.Backups.Backup(r.Context(), w)
	switch {
	case err == nil:
		w.writeHeaderOnce()
		return nil
	case !w.headerWritten:
		return err
	}
	r.Logger().Error("backup was interrupted: run it again", "err", err)
	panic(http.ErrAbortHandler)
}

// lazyHeaderWriter delays the response header until the first byte of a backup, so that an early
// failure can still be sent as an HTTP error.
type lazyHeaderWriter struct {
	r             *api.Request
	headerWritten bool
}

// writeHeaderOnce writes the 200 response header for a backup download, unless it has already been
// written.
func (w *lazyHeaderWriter) writeHeaderOnce() {
	if w.headerWritten {
		return
	}
	w.headerWritten = true
	w.r.Writer.Header().Set("Cache-Control", "no-store")
	w.r.Writer.Header().Set("Content-Type", "application/octet-stream")
	w.r.Writer.Header().Set("Content-Disposition", `attachment; filename="sojourn-`+w.r.Now.UTC().Format(time.DateOnly)+`.backup"`)
	w.r.Writer.Header().Set("X-Content-Type-Options", "nosniff")
	w.r.Writer.WriteHeader(http.StatusOK)
}

func (w *lazyHeaderWriter) Write(p []byte) (int, error) {
	w.writeHeaderOnce()
	return w.r.Writer.Write(p)
}

// restoreBackup replaces the whole store with the backup in the request body.
func (c Cluster) restoreBackup(r *api.Request) error {
	if err := c.Backups.Restore(r.Context(), r.HTTP.Body); err != nil {
		return err
	}
	return api.WriteSuccess(r)
}
