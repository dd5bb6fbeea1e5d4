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

// echoServer is the yardstick's process; bench starts it.
func echoServer(env command.Env) *cobra.Command {
	return &cobra.Command{
		Use: "echo-server", Short: "Run the echo server that bench uses as its baseline", Hidden: true, Args: command.Wants(),
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			ctx := cmd.Context()
			log, err := os.CreateTemp("", "sojourn-echo-")
			if err != nil {
				return fmt.Errorf("create file to flush: %w", err)
			}
			defer func() { err = errors.Join(err, log.Close(), os.Remove(log.Name())) }()
			handler, err := echoHandler(log)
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
			if err := json.NewEncoder(env.Stdout).Encode(fleet.Line{Event: "ready", HTTP: l.Addr().String()}); err != nil {
				return fmt.Errorf("write ready line: %w", err)
			}
			if err := s.Serve(l); !errors.Is(err, http.ErrServerClosed) {
				return fmt.Errorf("serve: %w", err)
			}
			return nil
		},
	}
}

// echoHandler has the chores of a login, whose writes go to log.
func echoHandler(log *os.File) (http.Handler, error) {
	cheap, secret, err := CheapHash()
	if err != nil {
		return nil, err
	}
	hash, err := Verify(password.StandardArgon2{}, cheap, secret)
	if err != nil {
		return nil, err
	}
	usual, err := password.Hash(secret, password.DefaultParams(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("create the default hash: %w", err)
	}
	argon2, err := Argon2("")
	if err != nil {
		return nil, err
	}
	login, err := Verify(argon2, usual, secret)
	if err != nil {
		return nil, err
	}
	return EchoHandler(hash, login.Then(Flush(log))), nil
}
