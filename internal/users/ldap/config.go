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
	"slices"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"

	"sojourn/internal/users/identity"
)

// Config sets up a Repository.
type Config struct {
	// Servers are URLs, "ldap://host:389" or "ldaps://host:636", all of one
	// directory. The first that answers is used until it fails. Required.
	Servers []string
	// StartTLS turns ldap connections into TLS before anything else is sent.
	StartTLS bool
	// TLS verifies the servers; nil means the system's roots and TLS 1.2 or
	// newer. Each server's name is checked against its URL, unless ServerName
	// is set. A configuration that skips verification is refused.
	TLS *tls.Config
	// Plaintext allows ldap URLs without StartTLS, which send passwords in
	// clear.
	Plaintext bool

	// BindDN is the service account that searches, and writes what is
	// Writable. Empty means anonymous.
	BindDN string
	// BindPassword reads the service account's password, for each new connection,
	// so that it can be changed without a restart. Required with BindDN.
	BindPassword func() (string, error)

	// Dial connects to a server; nil: as the system does.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)

	// BaseDN is the entry below which users are. Required.
	BaseDN string
	// Scope says how far below.
	Scope identity.Scope
	// Filter limits which entries are users. Default "(objectClass=person)".
	Filter string
	// NameAttribute gives a user's name. Default "uid".
	NameAttribute string
	// LoginAttributes are compared with the name that a user types, beside
	// NameAttribute. A name that two entries have opens neither. Default none.
	LoginAttributes []string
	// Attributes are read into identities in addition to the defaults: cn, sn, givenName, mail,
	// telephoneNumber, preferredLanguage, groups, authenticators, identity provider links and what is Writable.
	// "*" means all user attributes. userPassword is never read.
	Attributes []string
	// IgnoredAttributes are never read, so they count as absent even if the ACL hides them.
	IgnoredAttributes []string
	// StatusAttribute holds "Active" or anything else for an account that may
	// not log in. Default "inetUserStatus". An absent one means active, and
	// nsAccountLock "true" inactive, whatever it says.
	StatusAttribute string
	// LockoutDuration is the directory's pwdLockoutDuration: how long an account
	// is locked after its pwdAccountLockedTime. Zero means until it is reset.
	LockoutDuration time.Duration
	// Writable are the attributes that Update may change. SetStatus needs the one
	// by which the directory closes accounts: StatusAttribute, nsAccountLock,
	// pwdAccountLockedTime, which also ends the directory's own locks, or
	// userAccountControl. With userPassword, owners may change their passwords.
	// Default none.
	Writable []string

	// DecoyDN is bound for names that nobody has, so that they cost the
	// directory's round trip too. An entry with a password that nobody knows
	// makes the directory hash as well. Default "cn=decoy" below BaseDN, which
	// need not exist.
	DecoyDN string

	// Connections bounds those for searches and changes, and again those for
	// binds as users. Default 8.
	Connections int
	// Queue bounds how many requests wait for a connection, for each of the two
	// kinds. Default 256; more are identity.ErrOverloaded.
	Queue int
	// ConnectTimeout is for one server: connecting, TLS and the service
	// account's bind. Default 5 s.
	ConnectTimeout time.Duration
	// Timeout is for one operation, and for waiting for a connection. Default
	// 10 s.
	Timeout time.Duration
	// IdleTimeout is how long an unused connection is kept. Default 1 minute.
	IdleTimeout time.Duration

	// Log receives warnings about unreadable attributes. Default: none are logged.
	Log *slog.Logger
}

// passwordAttribute is never read, searched or written as an attribute.
const passwordAttribute = "userPassword"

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
	if !contains(c.LoginAttributes, c.NameAttribute) {
		c.LoginAttributes = append([]string{c.NameAttribute}, c.LoginAttributes...)
	}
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

func (c Config) check() error {
	var faults []error
	fault := func(format string, args ...any) { faults = append(faults, fmt.Errorf(format, args...)) }

	if len(c.Servers) == 0 {
		fault("at least one server is required")
	}
	for _, server := range c.Servers {
		u, err := url.Parse(server)
		switch {
		case err != nil || u.Hostname() == "" || u.Scheme != "ldap" && u.Scheme != "ldaps":
			fault("server %q: expected ldap://host:port or ldaps://host:port", server)
		case u.User != nil || u.Path != "" || u.RawQuery != "":
			fault("server %q: the URL must not have a user, a path or a query", server)
		case u.Scheme == "ldaps" && c.StartTLS:
			fault("server %q: ldaps:// already uses TLS, so use startTLS only with ldap://", server)
		case u.Scheme == "ldap" && !c.StartTLS && !c.Plaintext:
			fault("server %q would receive passwords unencrypted: use ldaps://, set startTLS, or allow it with plaintext", server)
		}
	}
	if c.TLS.InsecureSkipVerify {
		fault("TLS certificate verification must not be disabled: add the server's CA to RootCAs instead")
	}
	if _, err := ldap.ParseDN(c.BaseDN); err != nil || c.BaseDN == "" {
		fault("base DN %q is not a distinguished name", c.BaseDN)
	}
	for name, dn := range map[string]string{"bind DN": c.BindDN, "decoy DN": c.DecoyDN} {
		if _, err := ldap.ParseDN(dn); err != nil {
			fault("%s %q is not a distinguished name", name, dn)
		}
	}
	if _, err := ldap.CompileFilter(c.Filter); err != nil {
		fault("filter %q: %w", c.Filter, err)
	}
	faults = append(faults, c.checkAttributeNames()...)
	if contains(c.LoginAttributes, passwordAttribute) || contains(c.Attributes, passwordAttribute) {
		fault("%s must not be used as a search or profile attribute", passwordAttribute)
	}
	if contains(c.Writable, c.NameAttribute) {
		fault("%s holds the user name and cannot be writable", c.NameAttribute)
	}
	switch {
	case c.BindDN == "":
	case c.BindPassword == nil:
		fault("the bind password for %q is required", c.BindDN)
	default:
		if _, err := c.BindPassword(); err != nil {
			fault("read the bind password: %w", err)
		}
	}
	if c.Connections < 0 || c.Queue < 0 || c.ConnectTimeout < 0 || c.Timeout < 0 || c.IdleTimeout < 0 || c.LockoutDuration < 0 {
		fault("limits and timeouts must not be negative")
	}
	return errors.Join(faults...)
}

// checkAttributeNames returns the errors in the lists of attributes.
func (c Config) checkAttributeNames() (faults []error) {
	names := slices.Concat([]string{c.NameAttribute, c.StatusAttribute}, c.LoginAttributes, c.Writable, c.IgnoredAttributes)
	for _, name := range c.Attributes {
		if name != "*" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	for _, name := range names {
		if !attributeName(name) {
			faults = append(faults, fmt.Errorf("%q is not a valid attribute name", name))
		}
	}
	for _, name := range c.IgnoredAttributes {
		if contains(c.Writable, name) {
			faults = append(faults, fmt.Errorf("%s is both ignored and writable: remove it from one of the lists", name))
		}
	}
	return faults
}

func (c Config) scope() int {
	switch c.Scope {
	case identity.OneLevel:
		return ldap.ScopeSingleLevel
	case identity.Base:
		return ldap.ScopeBaseObject
	case identity.Subtree:
	}
	return ldap.ScopeWholeSubtree
}

// address is where to dial a server, and the name to verify.
func address(server string) (hostPort, host string, encrypted bool) {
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

// attributeName reports whether a text is an attribute's short name, without
// options.
func attributeName(name string) bool {
	for i, r := range name {
		letter := r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z'
		if !letter && (i == 0 || r != '-' && (r < '0' || r > '9')) {
			return false
		}
	}
	return name != ""
}

func contains(names []string, name string) bool {
	return slices.ContainsFunc(names, func(n string) bool { return strings.EqualFold(n, name) })
}
