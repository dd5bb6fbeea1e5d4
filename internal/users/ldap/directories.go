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

	"sojourn/internal/cache"
	"sojourn/internal/users/identity"
)

// Limits for LDAP directories that are configured in journey nodes.
const (
	maxDirectories       = 64
	maxConnections       = 4           // per pool; a directory has one pool for searches and one for user binds
	directoryIdleTimeout = time.Minute // an unused directory's connections are closed after this time
	maxTimeout           = 30 * time.Second
)

// Directories is a bounded cache of connections to the LDAP directories that journey nodes specify.
// It opens a Repository on first use and closes it after a minute without use, for example after
// the journey is deleted.
type Directories struct {
	config DirectoriesConfig

	mu     sync.Mutex
	open   cache.Map[identity.Directory, *cachedRepository]
	closed bool
}

// DirectoriesConfig configures Directories.
type DirectoriesConfig struct {
	// Allowlist restricts the LDAP servers that a journey node's configuration may name, and opens
	// the connections to them. Required.
	Allowlist HostAllowlist
	// TLS configures how the certificates of all LDAP servers that journey nodes name are verified.
	// Nil means the system's CA certificates, as for Config.TLS.
	TLS *tls.Config
}

// HostAllowlist restricts the servers that journey nodes can connect to, as protection against
// server-side request forgery (SSRF).
type HostAllowlist interface {
	// AllowsHost reports whether the allowlist matches a host, possibly by a pattern.
	AllowsHost(host, port string) bool
	// ListsHostByName reports whether the allowlist contains the exact host name, and not only a
	// matching pattern. Only such a host may receive passwords over unencrypted LDAP.
	ListsHostByName(host, port string) bool
	DialContext(ctx context.Context, network, address string) (net.Conn, error)
}

type cachedRepository struct {
	*Repository

	refs      int // number of calls that are using the repository
	idleTimer *time.Timer
}

// NewDirectories returns an empty cache without connecting to any server. The caller must call
// Close.
func NewDirectories(c DirectoriesConfig) *Directories {
	return &Directories{config: c}
}

// WithRepository passes the cached repository for an LDAP directory to the callback use, after
// creating the repository if necessary. It returns an *identity.DirectoryError if the settings are
// invalid or a host is not allowed.
func (d *Directories) WithRepository(directory identity.Directory, use func(identity.DirectoryRepository) error) error {
	cached, err := d.acquire(directory)
	if err != nil {
		return err
	}
	defer d.release(directory, cached)
	return use(cached.Repository)
}

// acquire returns the cached repository for a directory, creating it if needed, and increments its
// reference count. It returns identity.ErrOverloaded if the cache is full and all entries are in
// use.
func (d *Directories) acquire(directory identity.Directory) (*cachedRepository, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return nil, fmt.Errorf("%w: closed", identity.ErrUnavailable)
	}
	cached := d.open[directory]
	if cached == nil {
		if len(d.open) == maxDirectories && !d.evictIdle() {
			return nil, identity.ErrOverloaded
		}
		c, err := d.buildConfig(directory)
		if err != nil {
			return nil, err
		}
		r, err := New(c)
		if err != nil {
			return nil, &identity.DirectoryError{Message: err.Error()}
		}
		cached = &cachedRepository{Repository: r}
		d.open.Put(directory, cached, maxDirectories)
	}
	if cached.refs++; cached.idleTimer != nil {
		cached.idleTimer.Stop()
	}
	return cached, nil
}

// evictIdle closes one cached repository that is not in use, and reports whether it found one. d.mu
// must be held.
func (d *Directories) evictIdle() bool {
	cached, ok := d.open.Evict(func(r *cachedRepository) bool { return r.refs == 0 })
	if ok {
		cached.idleTimer.Stop()
		cached.Close()
	}
	return ok
}

// release decrements a repository's reference count, and starts its idle timer when the count
// reaches zero.
func (d *Directories) release(directory identity.Directory, cached *cachedRepository) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if cached.refs--; cached.refs == 0 && !d.closed {
		cached.idleTimer = time.AfterFunc(directoryIdleTimeout, func() { d.closeIfIdle(directory, cached) })
	}
}

// closeIfIdle removes a repository from the cache and closes it, unless it is in use again.
func (d *Directories) closeIfIdle(directory identity.Directory, cached *cachedRepository) {
	d.mu.Lock()
	idle := cached.refs == 0 && d.open[directory] == cached
	if idle {
		delete(d.open, directory)
	}
	d.mu.Unlock()
	if idle {
		cached.Close()
	}
}

// Close waits for operations in progress and closes all connections.
func (d *Directories) Close() {
	d.mu.Lock()
	d.closed = true
	open := d.open
	d.open = nil
	for _, cached := range open {
		if cached.idleTimer != nil {
			cached.idleTimer.Stop()
		}
	}
	d.mu.Unlock()
	for _, cached := range open {
		cached.Close()
	}
}

// buildConfig converts the LDAP settings of a journey node to a Config. It returns an
// *identity.DirectoryError if they are invalid or a server is not on the operator's allowlist. A
// server without TLS must be on that list by its exact name, not only by a pattern.
func (d *Directories) buildConfig(directory identity.Directory) (Config, error) {
	reject := func(format string, args ...any) (Config, error) {
		return Config{}, &identity.DirectoryError{Message: fmt.Sprintf(format, args...)}
	}
	if directory.BindDN != "" && directory.BindPassword == "" {
		return reject("the password of %.200s is missing", directory.BindDN)
	}
	timeout := min(cmp.Or(directory.Timeout, 10*time.Second), maxTimeout)
	c := Config{
		Servers: strings.Fields(directory.Servers), StartTLS: directory.StartTLS, Plaintext: true, TLS: d.config.TLS, Dial: d.config.Allowlist.DialContext,
		BindDN: directory.BindDN, BindPassword: func() (string, error) { return string(directory.BindPassword), nil },
		BaseDN: directory.BaseDN, Scope: directory.Scope, Filter: cmp.Or(directory.Filter, "(objectClass=*)"),
		NameAttribute: directory.NameAttribute, LoginAttributes: strings.Fields(directory.LoginAttributes), Writable: []string{passwordAttribute},
		IgnoredAttributes: securityAttributes(), // a node's own directory is only used for passwords, not for second factors
		NestedGroups:      NestedNever,
		Connections:       maxConnections, Timeout: timeout, ConnectTimeout: min(timeout, 5*time.Second),
	}
	if err := c.Check(); err != nil {
		return reject("%v", err)
	}
	for _, server := range c.Servers {
		hostPort, _, encrypted := parseServerURL(server)
		host, port, err := net.SplitHostPort(hostPort)
		switch {
		case err != nil:
			return reject("%v", err)
		case !d.config.Allowlist.AllowsHost(host, port):
			return reject("%.200s is not allowed: add it to scripts.hosts", hostPort)
		case !encrypted && !directory.StartTLS && !d.config.Allowlist.ListsHostByName(host, port):
			return reject("%.200s would receive passwords unencrypted: use LDAPS or START_TLS, or add its exact host name to scripts.hosts", hostPort)
		}
	}
	return c, nil
}
