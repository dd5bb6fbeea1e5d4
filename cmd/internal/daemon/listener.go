package daemon

import (
	"context"
	"fmt"
	"net"
	"strings"
	"time"

	"sojourn/actors/catalog"
)

// entrance is the port for clients. It belongs to one goroutine until it is served.
type entrance struct {
	net.Listener
	net    Net
	closed bool
}

func listen(network Net, addr string) (*entrance, error) {
	listener, err := network.Listen(addr)
	if err != nil {
		return nil, fmt.Errorf("listen on %s: %w", addr, err)
	}
	return &entrance{Listener: listener, net: network}, nil
}

// For how long a member that comes back to its cluster stays closed to clients at most,
// and when it opens if it does not see a majority of the others, multiplied by
// cluster.slow.
const (
	returnTime = time.Second
	meetTime   = returnTime / 2
)

// shut has clients refused, who then go to another member at once. A port that the
// kernel chose stays open: nobody knows it yet, and it might go to somebody else.
func (e *entrance) shut(configured string) error {
	if _, port, _ := net.SplitHostPort(configured); strings.Trim(port, "0") == "" {
		return nil
	}
	e.closed = true
	return e.Listener.Close()
}

func (e *entrance) open() error {
	if !e.closed {
		return nil
	}
	listener, err := e.net.Listen(e.Addr().String())
	if err != nil {
		return fmt.Errorf("listen on %s again: %w", e.Addr(), err)
	}
	e.Listener, e.closed = listener, false
	return nil
}

// Close closes the port, if it is open.
func (e *entrance) Close() error {
	if e.closed {
		return nil
	}
	e.closed = true
	return e.Listener.Close()
}

// enter makes the member known, and lets clients in. One that was started again in a
// cluster that can do without it does so once it answers, if that may be soon.
func (d *Daemon) enter(ctx context.Context, port *entrance, catalog *catalog.Catalog) error {
	_, voters := d.store.Cluster.ConfiguredStores()
	returns := len(voters) > 1
	if returns {
		if err := port.shut(d.config.HTTP.Addr); err != nil {
			return err
		}
	}
	if err := d.links.Join(ctx, d.Addr(), d.store.ID(), d.store.Cluster.Addresses()); err != nil {
		return err
	}
	d.rest = d.work(catalog)
	d.atEnd(surely(d.rest))
	if !returns {
		return nil
	}
	d.settle(ctx)
	return port.open()
}

// settle waits until this member answers, as long as that may be soon.
func (d *Daemon) settle(ctx context.Context) {
	slow := time.Duration(d.config.Cluster.Slow)
	ctx, cancel := context.WithTimeout(ctx, slow*returnTime)
	defer cancel()
	met := time.AfterFunc(slow*meetTime, func() {
		if d.lacksMajority() {
			cancel()
		}
	})
	defer met.Stop()
	if d.store.AwaitReady(ctx) != nil { // who comes now is told so
		return
	}
	select {
	case <-d.registry.Begun():
	case <-ctx.Done():
	}
}
