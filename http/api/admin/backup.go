package admin

import (
	"context"
	"io"
	"net/http"

	"sojourn/http/api"
)

// Backups carries the whole token store out and in.
type Backups interface {
	Backup(ctx context.Context, w io.Writer) error
	// Restore replaces everything by a backup. After an error the store is as
	// it was, or says itself that it is incomplete. What is no whole backup of
	// this cluster is an *api.InvalidError.
	Restore(ctx context.Context, r io.Reader) error
}

// backup streams the whole store to the operator. Once bytes are out, an
// error can only be told by cutting the connection.
func (c Cluster) backup(r *api.Request) error {
	w := &firstByte{r: r}
	err := c.Backups.Backup(r.Context(), w)
	switch {
	case err == nil:
		w.begin()
		return nil
	case !w.begun:
		return err
	}
	r.Logger().Error("backup was interrupted: run it again", "err", err)
	panic(http.ErrAbortHandler)
}

// firstByte writes the header of a backup with its first byte.
type firstByte struct {
	r     *api.Request
	begun bool
}

func (f *firstByte) begin() {
	if f.begun {
		return
	}
	f.begun = true
	f.r.Writer.Header().Set("Cache-Control", "no-store")
	f.r.Writer.Header().Set("Content-Type", "application/octet-stream")
	f.r.Writer.Header().Set("X-Content-Type-Options", "nosniff")
	f.r.Writer.WriteHeader(http.StatusOK)
}

func (f *firstByte) Write(p []byte) (int, error) {
	f.begin()
	return f.r.Writer.Write(p)
}

func (c Cluster) restore(r *api.Request) error {
	if err := c.Backups.Restore(r.Context(), r.HTTP.Body); err != nil {
		return err
	}
	return api.Success(r)
}
