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

// URL paths at which the echo server runs a Task before it responds.
const (
	hashPath  = "/hash"
	loginPath = "/login"
)

// Task is a unit of work that any login server must do, such as verifying a password hash, without
// any other overhead.
type Task func(ctx context.Context) error

// EchoHandler returns the handler of the server that Sojourn is compared with, which only decodes a
// JSON body and sends it back. Before responding, it runs hashTask for the path /hash and loginTask
// for /login. The difference from a plain echo is then the task's cost in a running HTTP server.
func EchoHandler(hashTask, loginTask Task) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var v any
		if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxBodyBytes)).Decode(&v); err != nil {
			http.Error(w, "body is not JSON", http.StatusBadRequest)
			return
		}
		var err error
		switch r.URL.Path {
		case hashPath:
			err = hashTask(r.Context())
		case loginPath:
			err = loginTask(r.Context())
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(v) // a write fails only if the client has disconnected
	})
}

// VerifyPasswordTask returns a Task that verifies the password secret against hash, and fails if
// they do not match.
func VerifyPasswordTask(hasher password.Argon2, hash identity.Hash, secret identity.Secret) (Task, error) {
	verification, err := password.Prepare(hash, secret)
	if err != nil {
		return nil, fmt.Errorf("prepare the hash: %w", err)
	}
	return func(ctx context.Context) error {
		ok, err := verification.Run(ctx, hasher)
		if err == nil && !ok {
			err = errors.New("the hash does not match its password")
		}
		return err
	}, nil
}

// fsyncBytes is how many bytes one run of FsyncTask appends. It is about what one login adds to a
// member's raft log.
const fsyncBytes = 512

// FsyncTask returns a Task that appends fsyncBytes bytes to f and syncs the file to disk.
// Concurrent runs are serialized.
func FsyncTask(f *os.File) Task {
	block := bytes.Repeat([]byte{'x'}, fsyncBytes)
	var mu sync.Mutex
	return func(context.Context) error {
		mu.Lock()
		defer mu.Unlock()
		if _, err := f.Write(block); err != nil {
			return err
		}
		return f.Sync()
	}
}

// Then returns a Task that runs t and, if t succeeds, next.
func (t Task) Then(next Task) Task {
	return func(ctx context.Context) error {
		if err := t(ctx); err != nil {
			return err
		}
		return next(ctx)
	}
}
