package cli

import (
	"context"
	"fmt"
	"net"
)

// systemdVariable names the socket in the environment of a service of type "notify".
const systemdVariable = "NOTIFY_SOCKET"

// What a member has to say. The protocol is described in sd_notify(3).
const (
	systemdWaiting = "STATUS=Starting; in a cluster, waiting for the other members"
	systemdReady   = "READY=1\nSTATUS=Serving requests"
	systemdLeaving = "STOPPING=1\nSTATUS=Shutting down; handing over to the other members"
)

// notifySystemd sends state to the socket, the value of systemdVariable: a path, or "@" and the
// name of an abstract one. Without a socket nobody wants to know.
func notifySystemd(ctx context.Context, socket, state string) error {
	if socket == "" {
		return nil
	}
	conn, err := new(net.Dialer).DialContext(ctx, "unixgram", socket)
	if err != nil {
		return fmt.Errorf("notify systemd: %w", err)
	}
	defer conn.Close() //nolint:errcheck // a datagram was sent, or was not
	if _, err := conn.Write([]byte(state)); err != nil {
		return fmt.Errorf("notify systemd: %w", err)
	}
	return nil
}
