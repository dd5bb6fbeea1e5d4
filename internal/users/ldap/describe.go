package ldap

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/go-ldap/ldap/v3"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Description explains how a Repository interprets an LDAP directory and one of its users.
type Description struct {
	// ActiveDirectory is true if the server is a domain controller. DNSName and NetBIOSName are the
	// names of its domain, if the service account can read them.
	ActiveDirectory      bool
	DNSName, NetBIOSName string
	// NestedGroups is true if users also get the parent groups of their groups.
	NestedGroups bool
	// PasswordRefusal says why passwords cannot be changed. It is empty if the configuration allows it.
	PasswordRefusal string

	// User is the user with the requested name, and DN identifies that user's entry. Both are empty if
	// there is no such user or if the name is Ambiguous.
	User      identity.Identity
	DN        string
	Ambiguous bool
	// DirectGroups counts the groups that the user's entry lists itself.
	DirectGroups int
	// Excluded lists entries that have the name but are not users of the realm, because of the base
	// DN, the filter, the username attribute or their kind. It is set only if no user was found.
	Excluded []string
}

// Describe examines the directory and the user with the given name, which may be empty. It does not
// bind as the user and writes nothing.
func (d *Repository) Describe(ctx context.Context, r realm.Name, name string) (Description, error) {
	e, err := d.find(ctx, r, name)
	about := Description{Ambiguous: errors.Is(err, identity.ErrAmbiguous), DirectGroups: len(e.user.Groups())}
	isMissing := errors.Is(err, identity.ErrNotFound)
	if e, err = d.withGroups(ctx, e, err); err != nil && !isMissing && !about.Ambiguous {
		return Description{}, err
	}
	about.User, about.DN = e.user, e.dn
	err = d.servicePool.doWithRetry(ctx, func(c *conn) error {
		dom, err := d.loadDomain(ctx, c)
		if err != nil {
			return err
		}
		about.ActiveDirectory, about.DNSName, about.NetBIOSName = dom.isActiveDirectory(), dom.dnsName, dom.netBIOSName
		about.NestedGroups = d.config.resolvesNesting(dom)
		if refusal, ok := errors.AsType[*RefusalError](d.config.checkPasswordWritable(dom)); ok {
			about.PasswordRefusal = refusal.Remedy
		}
		if isMissing && name != "" {
			about.Excluded, err = d.findExcluded(ctx, c, dom, name)
		}
		return err
	})
	if err != nil {
		return Description{}, fmt.Errorf("examine the LDAP directory: %w", wrapUnavailable(err))
	}
	return about, nil
}

// findExcluded returns the DNs of a few entries that have the name in any usual attribute. It
// ignores the user filter, and in Active Directory also the base DN.
func (d *Repository) findExcluded(ctx context.Context, c *conn, dom domain, name string) ([]string, error) {
	const limit = 5
	base, filter := d.config.BaseDN, equalityFilter("uid", name)+equalityFilter("cn", name)+equalityFilter(identity.AttributeEmail, name)
	if dom.isActiveDirectory() {
		base, filter = dom.dn, filter+equalityFilter("sAMAccountName", name)
	}
	for _, rule := range d.config.nameRules(dom, name) {
		filter += rule.filter
	}
	entries, err := d.searchEntries(ctx, c, base, ldap.ScopeWholeSubtree, limit, "(|"+filter+")", noAttributes)
	if isTransient(err) {
		return nil, err
	}
	var dns []string
	for _, e := range entries {
		dns = append(dns, e.DN)
	}
	return dns, nil
}

// HoldsSecrets reports whether an attribute's values must not be displayed, such as the shared
// secrets of authenticator apps.
func HoldsSecrets(attribute string) bool {
	return containsFold(securityAttributes(), attribute) || strings.Contains(strings.ToLower(attribute), "password")
}
