package daemon

import (
	"context"
	"fmt"
	"net"
	"strings"
	"time"

	"sojourn/actors/catalog"
)

// reopenableListener is the HTTP listener, which can be closed during startup and bound again
// later. It is not safe for concurrent use until the HTTP server takes it over.
type reopenableListener struct {
	net.Listener
	net    Net
	closed bool
}

// newReopenableListener listens on addr and returns a listener whose port can be closed temporarily
// and bound again.
func newReopenableListener(network Net, addr string) (*reopenableListener, error) {
	listener, err := network.Listen(addr)
	if err != nil {
		return nil, fmt.Errorf("listen on %s: %w", addr, err)
	}
	return &reopenableListener{Listener: listener, net: network}, nil
}

// A restarted member keeps its HTTP port closed for at most rejoinTimeout. It opens the port after
// quorumDiscoveryTimeout if it sees no quorum by then. Both are multiplied by the cluster.slow
// setting.
const (
	rejoinTimeout          = time.Second
	quorumDiscoveryTimeout = rejoinTimeout / 2
)

// suspend closes the port until reopen is called, so that clients fail over to another member
// immediately. It does nothing if the configured port is 0: no client knows that port yet, and
// another process could take it.
func (l *reopenableListener) suspend(configuredAddr string) error {
	if _, port, _ := net.SplitHostPort(configuredAddr); strings.Trim(port, "0") == "" {
		return nil
	}
	l.closed = true
	return l.Listener.Close()
}

// reopen binds the listener's address again after suspend. It does nothing if the listener is open.
func (l *reopenableListener) reopen() error {
	if !l.closed {
		return nil
	}
	listener, err := l.net.Listen(l.Addr().String())
	if err != nil {
		return fmt.Errorf("listen on %s again: %w", l.Addr(), err)
	}
	l.Listener, l.closed = listener, false
	return nil
}

// Close closes the listener, unless it is already closed.
func (l *reopenableListener) Close() error {
	if l.closed {
		return nil
	}
	l.closed = true
	return l.Listener.Close()
}

// joinCluster announces this member to the cluster and starts the background tasks. If the member
// is rejoining a cluster with several voters, joinCluster keeps the HTTP port closed until the
// member is ready or a short timeout expires.
func (d *Daemon) joinCluster(ctx context.Context, listener *reopenableListener, catalog *catalog.Catalog) error {
	_, voters := d.store.Cluster.ConfiguredStores()
	isRejoin := len(voters) > 1
	if isRejoin {
		if err := listener.suspend(d.config.HTTP.Addr); err != nil {
			return err
		}
	}
	if err := d.links.Join(ctx, d.Addr(), d.store.ID(), d.store.Cluster.Addresses()); err != nil {
		return err
	}
	d.stopBackground = d.startBackgroundTasks(catalog)
	d.addCleanup(withNilError(d.stopBackground))
	if !isRejoin {
		return nil
	}
	d.waitForRejoin(ctx)
	return listener.reopen()
}

// waitForRejoin waits until a restarted member can serve logins: its replicated store is ready, and
// has recorded this process as the member's current one. It gives up after rejoinTimeout, or
// earlier if no quorum is visible.
func (d *Daemon) waitForRejoin(ctx context.Context) {
	slow := time.Duration(d.config.Cluster.TimeoutFactor)
	ctx, cancel := context.WithTimeout(ctx, slow*rejoinTimeout)
	defer cancel()
	quorumCheck := time.AfterFunc(slow*quorumDiscoveryTimeout, func() {
		if d.lacksQuorum() {
			cancel()
		}
	})
	defer quorumCheck.Stop()
	if d.store.AwaitReady(ctx) != nil { // not ready in time: clients will get 503 once the port opens
		return
	}
	select {
	case <-d.registry.Registered():
	case <-ctx.Done():
	}
}
