package bench

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/chaos/fleet"
	"sojourn/cmd/internal/cli/command"
	"sojourn/internal/users/password"
)

// echoServerCommand returns the hidden command that runs the baseline echo server. The benchmark
// starts it as a separate process.
func echoServerCommand(env command.Env) *cobra.Command {
	return &cobra.Command{
		Use: "echo-server", Short: "Run the echo server that bench uses as its baseline", Hidden: true, Args: command.RequireArgs(),
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			ctx := cmd.Context()
			logFile, err := os.CreateTemp("", "sojourn-echo-")
			if err != nil {
				return fmt.Errorf("create file to flush: %w", err)
			}
			defer func() { err = errors.Join(err, logFile.Close(), os.Remove(logFile.Name())) }()
			handler, err := newBaselineHandler(logFile)
			if err != nil {
				return err
			}
			var listen net.ListenConfig
			l, err := listen.Listen(ctx, "tcp", "127.0.0.1:0")
			if err != nil {
				return fmt.Errorf("listen: %w", err)
			}
			s := &http.Server{Handler: handler, ReadHeaderTimeout: 5 * time.Second}
			stop := context.AfterFunc(ctx, func() { _ = s.Close() })
			defer stop()
			if err := json.NewEncoder(env.Stdout).Encode(fleet.StatusEvent{Event: "ready", HTTP: l.Addr().String()}); err != nil {
				return fmt.Errorf("write ready line: %w", err)
			}
			if err := s.Serve(l); !errors.Is(err, http.ErrServerClosed) {
				return fmt.Errorf("serve: %w", err)
			}
			return nil
		},
	}
}

// newBaselineHandler returns the echo server's handler. Its hash task verifies a bcrypt hash. Its
// login task verifies the default argon2 hash, and then appends to logFile and syncs it.
func newBaselineHandler(logFile *os.File) (http.Handler, error) {
	bcryptHash, secret, err := BcryptHash()
	if err != nil {
		return nil, err
	}
	hash, err := VerifyPasswordTask(password.StandardArgon2{}, bcryptHash, secret)
	if err != nil {
		return nil, err
	}
	defaultHash, err := password.Hash(secret, password.DefaultParams(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("create the default hash: %w", err)
	}
	argon2, err := NewArgon2("")
	if err != nil {
		return nil, err
	}
	login, err := VerifyPasswordTask(argon2, defaultHash, secret)
	if err != nil {
		return nil, err
	}
	return EchoHandler(hash, login.Then(FsyncTask(logFile))), nil
}
