package doctor

import (
	"context"
	"errors"
	"net"
	"syscall"
)

// CheckPort reports whether a member could listen on address with TCP and, if alsoUDP is true, with
// UDP. key is the configuration key that specifies the address.
func CheckPort(ctx context.Context, key, address string, alsoUDP bool) Finding {
	const check = "ports"
	switch err := tryListen(ctx, address, alsoUDP); {
	case errors.Is(err, syscall.EACCES):
		return newFinding(check, "%s: %v", key, err).withRemedy(Failure, "choose a port above 1023, or allow the binary to bind lower ports (CAP_NET_BIND_SERVICE)")
	case err != nil:
		return newFinding(check, "%s: %v", key, err).withRemedy(Failure, "stop the process that uses the port, or choose another local address; if this member is already running, pass its URL with --server")
	}
	return newFinding(check, "%s: %s is free", key, address)
}

// tryListen briefly listens on address with TCP and, if alsoUDP is true, with UDP, to test that the
// port is available.
func tryListen(ctx context.Context, address string, alsoUDP bool) error {
	var config net.ListenConfig
	listener, err := config.Listen(ctx, "tcp", address)
	if err != nil {
		return err
	}
	if !alsoUDP {
		return listener.Close()
	}
	socket, err := config.ListenPacket(ctx, "udp", listener.Addr().String())
	if err == nil {
		err = socket.Close()
	}
	return errors.Join(err, listener.Close())
}

// CheckPeer reports whether another member accepts TCP connections at its cluster address.
func CheckPeer(ctx context.Context, dial DialFunc, address string) Finding {
	const check = "members"
	c, err := dial(ctx, "tcp", address)
	if err == nil {
		err = c.Close()
	}
	if err != nil {
		return newFinding(check, "%v", err).withRemedy(Warning, "start that member, or open this port between the members for TCP and UDP")
	}
	return newFinding(check, "%s is reachable", address)
}
