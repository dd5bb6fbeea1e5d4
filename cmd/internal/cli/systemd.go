package cli

import (
	"context"
	"fmt"
	"net"
	"strconv"

	"sojourn/cmd/internal/cli/command"
)

// envNotifySocket is the environment variable in which systemd passes its notification socket to a
// service with Type=notify.
const envNotifySocket = "NOTIFY_SOCKET"

// envRestartExitStatus is the environment variable in which a service manager can name the exit code for
// failures that a restart may fix. Without it, they exit with 1 like an invalid configuration.
const envRestartExitStatus = "RESTART_EXIT_STATUS"

// markRestartable gives a failure of the server the exit code in envRestartExitStatus, if that is set.
func markRestartable(env command.Env, err error) error {
	code, _ := strconv.ParseUint(env.Getenv(envRestartExitStatus), 10, 7)
	if err == nil || code == 0 {
		return err
	}
	return command.WithExitCode(int(code), err)
}

// State messages that the server sends to systemd. The protocol is described in sd_notify(3).
const (
	systemdStarting = "STATUS=Starting; in a cluster, waiting for the other members"
	systemdReady    = "READY=1\nSTATUS=Serving requests"
	systemdStandby  = "READY=1\nSTATUS=Standby member; serves requests only after a promotion"
	systemdStopping = "STOPPING=1\nSTATUS=Shutting down; handing over to the other members"
)

// notifySystemd sends a state message to systemd's notification socket, which is a file path or "@"
// followed by an abstract socket name. It does nothing if socket is empty.
func notifySystemd(ctx context.Context, socket, state string) error {
	if socket == "" {
		return nil
	}
	conn, err := new(net.Dialer).DialContext(ctx, "unixgram", socket)
	if err != nil {
		return fmt.Errorf("notify systemd: %w", err)
	}
	defer conn.Close() //nolint:errcheck // the result of Write already shows whether the datagram was sent
	if _, err := conn.Write([]byte(state)); err != nil {
		return fmt.Errorf("notify systemd: %w", err)
	}
	return nil
}
