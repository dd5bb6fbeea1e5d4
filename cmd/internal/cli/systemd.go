package cli

import (
	"context"
	"fmt"
	"net"
)

// envNotifySocket is the environment variable in which systemd passes its notification socket to a
// service with Type=notify.
const envNotifySocket = "NOTIFY_SOCKET"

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
