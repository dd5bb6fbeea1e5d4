package ldap

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"sojourn/internal/users/identity"
)

// Limits of directories that trees name.
const (
	maxDirectories = 64
	maxConnections = 4           // of each kind
	unusedFor      = time.Minute // until a directory's connections end
	mostTimeout    = 30 * time.Second
)

// Directories are those that trees name. Each has a Repository while it is asked, which ends when nobody
// has asked for a minute, as when its tree is gone.
type Directories struct {
	config DirectoriesConfig

	mu     sync.Mutex
	open   map[identity.Directory]*named
	closed bool
}

// DirectoriesConfig sets up Directories.
type DirectoriesConfig struct {
	// Others leads to the servers that may be asked. Required.
	Others Others
	// TLS is that of Config.
	TLS *tls.Config
}

// Others connects to servers that are not the operator's choice, but may be asked.
type Others interface {
	// Covers reports whether the operator lists a host, Names whether by its own name.
	Covers(host, port string) bool
	Names(host, port string) bool
	DialContext(ctx context.Context, network, address string) (net.Conn, error)
}

type named struct {
	*Repository

	asked  int // by how many now
	ending *time.Timer
}

// NewDirectories connects to none. Close them when done.
func NewDirectories(c DirectoriesConfig) *Directories {
	return &Directories{config: c, open: map[identity.Directory]*named{}}
}

// Ask calls f with a directory's users. A *identity.DirectoryError says why that is not asked.
func (d *Directories) Ask(to identity.Directory, f func(identity.DirectoryRepository) error) error {
	n, err := d.enter(to)
	if err != nil {
		return err
	}
	defer d.leave(to, n)
	return f(n.Repository)
}

func (d *Directories) enter(to identity.Directory) (*named, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return nil, fmt.Errorf("%w: closed", identity.ErrUnavailable)
	}
	n := d.open[to]
	if n == nil {
		if len(d.open) == maxDirectories && !d.makeRoom() {
			return nil, identity.ErrOverloaded
		}
		c, err := d.settings(to)
		if err != nil {
			return nil, err
		}
		r, err := New(c)
		if err != nil {
			return nil, &identity.DirectoryError{Text: err.Error()}
		}
		n = &named{Repository: r}
		d.open[to] = n
	}
	if n.asked++; n.ending != nil {
		n.ending.Stop()
	}
	return n, nil
}

// makeRoom closes a directory that nobody asks now, if there is one.
func (d *Directories) makeRoom() bool {
	for of, n := range d.open {
		if n.asked == 0 {
			n.ending.Stop()
			delete(d.open, of)
			n.Close()
			return true
		}
	}
	return false
}

func (d *Directories) leave(to identity.Directory, n *named) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if n.asked--; n.asked == 0 && !d.closed {
		n.ending = time.AfterFunc(unusedFor, func() { d.end(to, n) })
	}
}

// end closes a directory, unless somebody asks it again.
func (d *Directories) end(to identity.Directory, n *named) {
	d.mu.Lock()
	over := n.asked == 0 && d.open[to] == n
	if over {
		delete(d.open, to)
	}
	d.mu.Unlock()
	if over {
		n.Close()
	}
}

// Close waits for what is under way and hangs up.
func (d *Directories) Close() {
	d.mu.Lock()
	d.closed = true
	open := d.open
	d.open = nil
	for _, n := range open {
		if n.ending != nil {
			n.ending.Stop()
		}
	}
	d.mu.Unlock()
	for _, n := range open {
		n.Close()
	}
}

// settings are those of a directory that the operator lets be asked.
func (d *Directories) settings(to identity.Directory) (Config, error) {
	refuse := func(format string, args ...any) (Config, error) {
		return Config{}, &identity.DirectoryError{Text: fmt.Sprintf(format, args...)}
	}
	if to.BindDN != "" && to.BindPassword == "" {
		return refuse("the password of %.200s is missing", to.BindDN)
	}
	timeout := min(cmp.Or(to.Timeout, 10*time.Second), mostTimeout)
	c := Config{
		Servers: strings.Fields(to.Servers), StartTLS: to.StartTLS, Plaintext: true, TLS: d.config.TLS, Dial: d.config.Others.DialContext,
		BindDN: to.BindDN, BindPassword: func() (string, error) { return string(to.BindPassword), nil },
		BaseDN: to.BaseDN, Scope: to.Scope, Filter: cmp.Or(to.Filter, "(objectClass=*)"),
		NameAttribute: to.NameAttribute, LoginAttributes: strings.Fields(to.LoginAttributes), Writable: []string{passwordAttribute},
		IgnoredAttributes: securityAttributes(), // a node only checks passwords here
		Connections:       maxConnections, Timeout: timeout, ConnectTimeout: min(timeout, 5*time.Second),
	}
	if err := c.withDefaults().check(); err != nil {
		return refuse("%v", err)
	}
	for _, server := range c.Servers {
		at, _, encrypted := address(server)
		host, port, err := net.SplitHostPort(at)
		switch {
		case err != nil:
			return refuse("%v", err)
		case !d.config.Others.Covers(host, port):
			return refuse("%.200s is not allowed: add it to scripts.hosts", at)
		case !encrypted && !to.StartTLS && !d.config.Others.Names(host, port):
			return refuse("%.200s would receive passwords unencrypted: use LDAPS or START_TLS, or add its exact host name to scripts.hosts", at)
		}
	}
	return c, nil
}
