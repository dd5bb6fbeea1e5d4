package doctor

import (
	"context"
	"errors"
	"net"
	"syscall"
)

// Port looks whether a member can listen on an address, which a setting names: with packets
// for UDP as well.
func Port(ctx context.Context, setting, address string, packets bool) Finding {
	const check = "ports"
	switch err := listen(ctx, address, packets); {
	case errors.Is(err, syscall.EACCES):
		return well(check, "%s: %v", setting, err).but(Fault, "choose a port above 1023, or allow the binary to bind lower ports (CAP_NET_BIND_SERVICE)")
	case err != nil:
		return well(check, "%s: %v", setting, err).but(Fault, "stop the process that uses the port, or choose another local address; if this member is already running, pass its URL with --server")
	}
	return well(check, "%s: %s is free", setting, address)
}

func listen(ctx context.Context, address string, packets bool) error {
	var config net.ListenConfig
	listener, err := config.Listen(ctx, "tcp", address)
	if err != nil {
		return err
	}
	if !packets {
		return listener.Close()
	}
	socket, err := config.ListenPacket(ctx, "udp", listener.Addr().String())
	if err == nil {
		err = socket.Close()
	}
	return errors.Join(err, listener.Close())
}

// Neighbour looks whether another member can be reached at its address.
func Neighbour(ctx context.Context, dial Dial, address string) Finding {
	const check = "members"
	c, err := dial(ctx, "tcp", address)
	if err == nil {
		err = c.Close()
	}
	if err != nil {
		return well(check, "%v", err).but(Warning, "start that member, or open this port between the members for TCP and UDP")
	}
	return well(check, "%s is reachable", address)
}
