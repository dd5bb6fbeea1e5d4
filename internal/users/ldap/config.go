package ldap

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"

	"sojourn/internal/users/identity"
)

// Config configures a Repository.
type Config struct {
	// ActiveDirectory makes every operation fail unless the server is a domain controller. It is
	// only a safeguard: the Repository always recognizes Active Directory by its root DSE.
	ActiveDirectory bool
	// Servers lists the URLs of the directory's replicas, such as "ldap://host:389" or
	// "ldaps://host:636". The first server that responds is used until it fails. Required.
	Servers []string
	// StartTLS upgrades ldap:// connections to TLS before anything else is sent.
	StartTLS bool
	// TLS configures server verification. Nil means the system's CA certificates and TLS 1.2 or
	// newer. Unless ServerName is set, each certificate is checked against the host in the server's
	// URL. InsecureSkipVerify is rejected.
	TLS *tls.Config
	// Plaintext allows ldap:// URLs without StartTLS, which send passwords unencrypted.
	Plaintext bool

	// BindDN is the service account that searches for users and updates Writable attributes. For
	// Active Directory, it can also be user@domain or DOMAIN\user. Empty means anonymous access.
	BindDN string
	// BindPassword returns the service account's password. It is called for each new connection, so
	// the password can be rotated without a restart. Required if BindDN is set.
	BindPassword func() (string, error)

	// Dial opens a TCP connection to a server. Nil means net.Dialer.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)

	// BaseDN is the search base for user entries. Required.
	BaseDN string
	// Scope is the LDAP search scope below BaseDN.
	Scope identity.Scope
	// Filter is the LDAP filter that selects user entries. Default "(objectClass=person)".
	Filter string
	// NameAttribute is the attribute that holds the username. Default "uid".
	NameAttribute string
	// LoginAttributes are matched against the entered username if NameAttribute matches no
	// entry. If the name matches several entries, the login fails. Default none.
	LoginAttributes []string
	// Attributes are read into identities in addition to the defaults: cn, sn, givenName, mail,
	// telephoneNumber, preferredLanguage, groups, authenticators, identity provider links and the
	// Writable attributes. "*" means all user attributes. userPassword is never read.
	Attributes []string
	// IgnoredAttributes lists LDAP attributes that are never read and always count as absent.
	// Without this, a second-factor attribute that an ACL hides from the service account makes
	// logins fail.
	IgnoredAttributes []string
	// NestedGroups specifies whether memberOf also lists the groups that a user has through other
	// groups.
	NestedGroups Nesting
	// ShortGroupNames replaces the distinguished names of groups with short names where these are
	// unique. Outside Active Directory, that applies only to the direct children of GroupBaseDN. In
	// Active Directory, GroupBaseDN is optional and limits short names to its subtree.
	ShortGroupNames bool
	GroupBaseDN     string
	// StatusAttribute disables an account if it has any value other than "Active". An absent
	// attribute means active. nsAccountLock "true" disables the account regardless of this
	// attribute. Default "inetUserStatus".
	StatusAttribute string
	// LockoutDuration is the directory's pwdLockoutDuration: how long an account stays locked after
	// its pwdAccountLockedTime. Zero means until it is unlocked.
	LockoutDuration time.Duration
	// Writable lists the attributes that Update may change. Default none. Including userPassword
	// allows password changes. To allow disabling and enabling accounts, include the attribute that
	// the directory uses for that: StatusAttribute, nsAccountLock, userAccountControl or
	// pwdAccountLockedTime. The last one also allows clearing the directory's own lockouts, as
	// lockoutTime does in Active Directory.
	Writable []string

	// DecoyDN is the DN for a dummy bind that is made if a username is unknown, so that response
	// times do not reveal which users exist. If it is a real entry with a random password, the LDAP
	// server also spends the usual time on hashing. Default "cn=decoy" below BaseDN, which need not
	// exist.
	DecoyDN string

	// Connections is the size of each of the two connection pools: one for the service account and
	// one for user binds. Default 8.
	Connections int
	// Queue limits the requests that wait for a connection in each pool. Further requests fail with
	// identity.ErrOverloaded. Default 256.
	Queue int
	// ConnectTimeout limits connecting to one server, including the TLS handshake and the service
	// account's bind. Default 5 s.
	ConnectTimeout time.Duration
	// Timeout limits each LDAP operation, and the wait for a free connection. Default 10 s.
	Timeout time.Duration
	// IdleTimeout is how long an unused connection stays available for reuse. Default 1 minute.
	IdleTimeout time.Duration

	// Log receives warnings about unreadable attributes. Default: none are logged.
	Log *slog.Logger
}

func (c Config) withDefaults() Config {
	c.Filter = cmp.Or(c.Filter, "(objectClass=person)")
	c.NameAttribute = cmp.Or(c.NameAttribute, "uid")
	c.StatusAttribute = cmp.Or(c.StatusAttribute, "inetUserStatus")
	c.DecoyDN = cmp.Or(c.DecoyDN, "cn=decoy,"+c.BaseDN)
	c.Connections = cmp.Or(c.Connections, 8)
	c.Queue = cmp.Or(c.Queue, 256)
	c.ConnectTimeout = cmp.Or(c.ConnectTimeout, 5*time.Second)
	c.Timeout = cmp.Or(c.Timeout, 10*time.Second)
	c.IdleTimeout = cmp.Or(c.IdleTimeout, time.Minute)
	c.Attributes = c.attributesToRead()
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.Dial == nil {
		c.Dial = new(net.Dialer).DialContext
	}
	if c.TLS == nil {
		c.TLS = &tls.Config{MinVersion: tls.VersionTLS12}
	}
	return c
}

// Check returns the error that New would return.
func (c Config) Check() error { return c.withDefaults().check() }

// check validates the configuration and returns all its errors, joined.
func (c Config) check() error {
	var errs []error
	addError := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }

	if len(c.Servers) == 0 {
		addError("at least one server is required")
	}
	for _, server := range c.Servers {
		u, err := url.Parse(server)
		switch {
		case err != nil || u.Hostname() == "" || u.Scheme != "ldap" && u.Scheme != "ldaps":
			addError("server %q: expected ldap://host:port or ldaps://host:port", server)
		case u.User != nil || u.Path != "" || u.RawQuery != "":
			addError("server %q: the URL must not have a user, a path or a query", server)
		case u.Scheme == "ldaps" && c.StartTLS:
			addError("server %q: ldaps:// already uses TLS, so use startTLS only with ldap://", server)
		case u.Scheme == "ldap" && !c.StartTLS && !c.Plaintext:
			addError("server %q would receive passwords unencrypted: use ldaps://, set startTLS, or allow it with plaintext", server)
		}
	}
	if c.TLS.InsecureSkipVerify {
		addError("TLS certificate verification must not be disabled: add the server's CA to RootCAs instead")
	}
	errs = append(errs, c.checkDNs()...)
	if _, err := ldap.CompileFilter(c.Filter); err != nil {
		addError("filter %q: %w", c.Filter, err)
	}
	errs = append(errs, c.checkAttributeNames()...)
	if slices.ContainsFunc(slices.Concat([]string{c.NameAttribute}, c.LoginAttributes, c.Attributes), isPasswordAttribute) {
		addError("%s or %s must not be used as a search or profile attribute", passwordAttribute, unicodePasswordAttribute)
	}
	if (c.ShortGroupNames || c.NestedGroups == NestedAlways) && slices.ContainsFunc(c.Writable, identity.IsGroupAttribute) {
		addError("groups cannot be writable together with nested groups or short group names, because Sojourn would write the computed values")
	}
	if containsFold(c.Writable, c.NameAttribute) {
		addError("%s holds the user name and cannot be writable", c.NameAttribute)
	}
	switch {
	case c.BindDN == "":
	case c.BindPassword == nil:
		addError("the bind password for %q is required", c.BindDN)
	default:
		if _, err := c.BindPassword(); err != nil {
			addError("read the bind password: %w", err)
		}
	}
	if c.Connections < 0 || c.Queue < 0 || c.ConnectTimeout < 0 || c.Timeout < 0 || c.IdleTimeout < 0 || c.LockoutDuration < 0 {
		addError("limits and timeouts must not be negative")
	}
	return errors.Join(errs...)
}

// logonName matches the forms user@domain and DOMAIN\user, which Active Directory accepts in a bind.
var logonName = regexp.MustCompile(`^[^@\\=]+[@\\][^@\\=]+$`)

// checkDNs returns an error for each invalid distinguished name.
func (c Config) checkDNs() (errs []error) {
	if !isDN(c.BaseDN) {
		errs = append(errs, fmt.Errorf("base DN %q is not a distinguished name", c.BaseDN))
	}
	if c.BindDN != "" && !isDN(c.BindDN) && !logonName.MatchString(c.BindDN) {
		errs = append(errs, fmt.Errorf("bind DN %q is not a distinguished name or a name such as sojourn@corp.example.com", c.BindDN))
	}
	if !isDN(c.DecoyDN) {
		errs = append(errs, fmt.Errorf("decoy DN %q is not a distinguished name", c.DecoyDN))
	}
	if c.GroupBaseDN != "" && !isDN(c.GroupBaseDN) {
		errs = append(errs, fmt.Errorf("group base DN %q is not a distinguished name", c.GroupBaseDN))
	}
	return errs
}

// checkAttributeNames returns an error for each invalid attribute name, and for each attribute that
// is both ignored and writable.
func (c Config) checkAttributeNames() (errs []error) {
	names := slices.Concat([]string{c.NameAttribute, c.StatusAttribute}, c.LoginAttributes, c.Writable, c.IgnoredAttributes)
	for _, name := range c.Attributes {
		if name != "*" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	for _, name := range names {
		if !isValidAttributeName(name) {
			errs = append(errs, fmt.Errorf("%q is not a valid attribute name", name))
		}
	}
	for _, name := range c.IgnoredAttributes {
		if containsFold(c.Writable, name) {
			errs = append(errs, fmt.Errorf("%s is both ignored and writable: remove it from one of the lists", name))
		}
	}
	return errs
}

func (c Config) searchScope() int {
	switch c.Scope {
	case identity.OneLevel:
		return ldap.ScopeSingleLevel
	case identity.Base:
		return ldap.ScopeBaseObject
	case identity.Subtree:
	}
	return ldap.ScopeWholeSubtree
}

// parseServerURL returns the address to dial, the host name for TLS verification, and whether the
// URL uses ldaps. It panics if the URL is invalid.
func parseServerURL(server string) (hostPort, host string, encrypted bool) {
	u, err := url.Parse(server)
	if err != nil {
		panic(fmt.Sprintf("server %q is invalid despite validation: %v", server, err))
	}
	port := u.Port()
	encrypted = u.Scheme == "ldaps"
	switch {
	case port != "":
	case encrypted:
		port = ldap.DefaultLdapsPort
	default:
		port = ldap.DefaultLdapPort
	}
	return net.JoinHostPort(u.Hostname(), port), u.Hostname(), encrypted
}

// isValidAttributeName reports whether name is a valid LDAP attribute name without options: a
// letter followed by letters, digits and hyphens.
func isValidAttributeName(name string) bool {
	for i, r := range name {
		letter := r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z'
		if !letter && (i == 0 || r != '-' && (r < '0' || r > '9')) {
			return false
		}
	}
	return name != ""
}

func containsFold(names []string, name string) bool {
	return slices.ContainsFunc(names, func(n string) bool { return strings.EqualFold(n, name) })
}
