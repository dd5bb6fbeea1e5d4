package ldap

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/go-ldap/ldap/v3"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Repository provides the users of one LDAP directory. It returns the same users for every realm,
// so the caller decides which realms use it.
type Repository struct {
	config      Config
	servicePool *pool // connections bound as the service account
	bindPool    *pool // connections for user binds; each stays bound as its last user

	ambiguous   atomic.Uint64
	schema      atomic.Pointer[schemaInfo]
	domain      atomic.Pointer[cachedDomain]
	lastWarning atomic.Int64 // time of the last warning from warnUnreadable, in Unix nanoseconds
}

// Metrics holds the gauges and counters of a Repository.
type Metrics struct {
	Busy      int    // connections in use
	Waiting   int    // requests waiting for a connection
	Refused   uint64 // requests rejected because no connection became free
	Opened    uint64 // connections opened so far
	Failed    uint64 // failed connection attempts
	Ambiguous uint64 // logins rejected because several entries matched the username
}

var _ identity.DirectoryRepository = (*Repository)(nil)

// New returns a Repository, or an error that lists all problems in the configuration. It does not
// connect to the directory. The caller must call Close.
func New(c Config) (*Repository, error) {
	c = c.withDefaults()
	if err := c.check(); err != nil {
		return nil, fmt.Errorf("ldap: %w", err)
	}
	return &Repository{config: c, servicePool: newPool(c, true), bindPool: newPool(c, false)}, nil
}

// Unavailable returns a Repository whose operations all fail with identity.ErrUnavailable.
func Unavailable() *Repository {
	c := Config{}.withDefaults()
	d := &Repository{config: c, servicePool: newPool(c, true), bindPool: newPool(c, false)}
	d.Close()
	return d
}

// Close waits for operations in progress and closes all connections. Later calls fail with
// identity.ErrUnavailable.
func (d *Repository) Close() {
	d.servicePool.close()
	d.bindPool.close()
}

// Metrics returns the totals for both connection pools.
func (d *Repository) Metrics() Metrics {
	m := Metrics{Ambiguous: d.ambiguous.Load()}
	for _, p := range []*pool{d.servicePool, d.bindPool} {
		m.Busy += len(p.slots)
		m.Waiting += int(p.waiting.Load())
		m.Refused += p.refused.Load()
		m.Opened += p.dialer.opened.Load()
		m.Failed += p.dialer.failed.Load()
	}
	return m
}

// Lookup finds a user by username, by a logon name of Active Directory, or by a login attribute.
func (d *Repository) Lookup(ctx context.Context, r realm.Name, name string) (identity.Identity, error) {
	e, err := d.find(ctx, r, name)
	e, err = d.withGroups(ctx, e, err)
	return e.user, err
}

// Search finds the single user whose attribute has the value. A search by userPassword always
// returns identity.ErrNotFound.
func (d *Repository) Search(ctx context.Context, r realm.Name, attribute, value string) (identity.Identity, error) {
	if !isValidAttributeName(attribute) || isPasswordAttribute(attribute) || value == "" {
		return identity.Identity{}, fmt.Errorf("search by %q: %w", attribute, identity.ErrNotFound)
	}
	if attribute == identity.AttributeID {
		return d.findByID(ctx, r, value)
	}
	e, err := d.findOne(ctx, func(c *conn, dom domain) (entry, error) {
		return d.searchOne(ctx, c, dom, r, equalityFilter(attribute, value))
	})
	e, err = d.withGroups(ctx, e, err)
	return e.user, err
}

// equalityFilter returns an LDAP filter that matches an attribute value, which it escapes. The
// filter also matches the value without invisible characters, because not every directory ignores
// them.
func equalityFilter(attribute, value string) string {
	filter := "(" + attribute + "=" + ldap.EscapeFilter(value) + ")"
	if stripped := identity.StripInvisible(value); stripped != value {
		filter = "(|" + filter + "(" + attribute + "=" + ldap.EscapeFilter(stripped) + "))"
	}
	return filter
}

// searchOne returns the single user entry that matches an LDAP filter, or identity.ErrNotFound or
// identity.ErrAmbiguous.
func (d *Repository) searchOne(ctx context.Context, c *conn, dom domain, r realm.Name, filter string) (entry, error) {
	const sizeLimit = 2 // two results are enough to detect an ambiguous match
	results, err := d.searchEntries(ctx, c, d.config.BaseDN, d.config.searchScope(), sizeLimit, dom.userFilter(d.config, filter), d.config.searchAttributes(dom)...)
	switch {
	case ldap.IsErrorWithCode(err, ldap.LDAPResultSizeLimitExceeded), len(results) > 1:
		return entry{}, identity.ErrAmbiguous
	case err != nil:
		return entry{}, err
	case len(results) == 0:
		return entry{}, identity.ErrNotFound
	}
	if err := d.completeRanges(ctx, c, results[0]); err != nil {
		return entry{}, err
	}
	return d.config.parseEntry(dom, r, results[0], time.Now())
}

// findOne calls search on a connection of the service account, and marks the attributes that an ACL
// hides in the entry that it returns.
func (d *Repository) findOne(ctx context.Context, search func(*conn, domain) (entry, error)) (entry, error) {
	var found entry
	err := d.servicePool.doWithRetry(ctx, func(c *conn) error {
		dom, err := d.loadDomain(ctx, c)
		if err != nil {
			return err
		}
		if found, err = search(c, dom); err != nil {
			return err
		}
		return d.markUnreadable(ctx, c, []entry{found})
	})
	switch {
	case errors.Is(err, identity.ErrAmbiguous), errors.Is(err, identity.ErrNotFound):
		return entry{}, err
	case err != nil:
		return entry{}, fmt.Errorf("search: %w", wrapUnavailable(err))
	}
	return found, nil
}

// searchEntries runs one search for at most limit entries; 0 means no limit. If the server stops
// early, it returns the entries received so far together with the error.
func (d *Repository) searchEntries(ctx context.Context, c *conn, base string, scope, limit int, filter string, attributes ...string) ([]*ldap.Entry, error) {
	request := ldap.NewSearchRequest(base, scope, ldap.NeverDerefAliases,
		limit, int(d.config.Timeout/time.Second)+1, false, filter, attributes, nil)
	var entries []*ldap.Entry
	err := c.do(ctx, d.config.Timeout, func() error {
		result, err := c.Search(request)
		if result != nil {
			entries = result.Entries
		}
		return err
	})
	return entries, err
}

// wrapUnavailable wraps an LDAP result code in identity.ErrUnavailable, because an error such as a
// missing search base or denied access says nothing about the user. Other errors are returned
// unchanged.
func wrapUnavailable(err error) error {
	if isServerResult(err) {
		return fmt.Errorf("%w: %w", identity.ErrUnavailable, err)
	}
	return err
}
