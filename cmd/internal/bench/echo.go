package bench

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"sync"

	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
)

// Where the echo server does a chore before it echoes.
const (
	hashPath  = "/hash"
	loginPath = "/login"
)

// Chore is work that a server cannot do without, and nothing around it.
type Chore func(ctx context.Context) error

// EchoHandler is the yardstick: it decodes a JSON body of any shape, encodes it again,
// and does nothing else. Below /hash and /login it does a chore first, so that the
// difference is what that costs in a process that serves.
func EchoHandler(hash, login Chore) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var v any
		if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxAnswer)).Decode(&v); err != nil {
			http.Error(w, "body is not JSON", http.StatusBadRequest)
			return
		}
		var err error
		switch r.URL.Path {
		case hashPath:
			err = hash(r.Context())
		case loginPath:
			err = login(r.Context())
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(v) // the client is gone; it will notice
	})
}

// Verify is the chore of verifying a password.
func Verify(a password.Argon2, h identity.Hash, secret identity.Secret) (Chore, error) {
	verification, err := password.Prepare(h, secret)
	if err != nil {
		return nil, fmt.Errorf("prepare the hash: %w", err)
	}
	return func(ctx context.Context) error {
		ok, err := verification.Run(ctx, a)
		if err == nil && !ok {
			err = errors.New("the hash does not match its password")
		}
		return err
	}, nil
}

// flushSize is what one Flush appends, in bytes: about what one login adds to a
// member's log.
const flushSize = 512

// Flush is the chore of appending to f and flushing that to the disk, one after the
// other.
func Flush(f *os.File) Chore {
	block := bytes.Repeat([]byte{'x'}, flushSize)
	var turn sync.Mutex
	return func(context.Context) error {
		turn.Lock()
		defer turn.Unlock()
		if _, err := f.Write(block); err != nil {
			return err
		}
		return f.Sync()
	}
}

// Then does one chore after the other.
func (c Chore) Then(next Chore) Chore {
	return func(ctx context.Context) error {
		if err := c(ctx); err != nil {
			return err
		}
		return next(ctx)
	}
}
