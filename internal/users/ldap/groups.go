package ldap

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/go-ldap/ldap/v3"
	"golang.org/x/text/unicode/norm"

	"sojourn/internal/users/identity"
)

// Nesting specifies whether nested groups are resolved, so that users also get the parent groups of
// their groups.
type Nesting int

// The choices for nested groups.
const (
	NestedInActiveDirectory Nesting = iota // only in Active Directory, where it takes a fixed number of searches
	NestedAlways
	NestedNever
)

const (
	memberOfAttribute = "memberOf"
	// maxNestedGroups limits the groups that are followed for one user. Beyond the limit, reading the
	// user fails, because a missing group could exempt the user from a rule such as required MFA.
	maxNestedGroups = 2000
)

// resolvesNesting reports whether users also get the parent groups of their groups.
func (c Config) resolvesNesting(dom domain) bool {
	return !containsFold(c.IgnoredAttributes, memberOfAttribute) &&
		(c.NestedGroups == NestedAlways || c.NestedGroups == NestedInActiveDirectory && dom.isActiveDirectory())
}

// groupResolver completes the groups of the users of one request. It remembers what it has read, so
// that a list of users reads each group once. Nothing is cached between requests, so a change in
// the directory applies at once.
type groupResolver struct {
	*Repository
	conn   *conn
	domain domain

	parents      map[string][]string // the memberOf values of each group, by lowercase DN
	dnBySID      map[string]string   // "" for a SID that is no group of the domain
	accountNames map[string]string   // the sAMAccountName of each group, by lowercase DN
}

func (d *Repository) newGroupResolver(c *conn, dom domain) *groupResolver {
	return &groupResolver{Repository: d, conn: c, domain: dom, parents: map[string][]string{}, dnBySID: map[string]string{}, accountNames: map[string]string{}}
}

// withGroups returns the entry with its nested groups and short group names, as configured. If err
// is not nil, it returns the entry and err unchanged.
func (d *Repository) withGroups(ctx context.Context, e entry, err error) (entry, error) {
	if err != nil || !d.config.resolvesNesting(e.domain) && !d.config.ShortGroupNames {
		return e, err
	}
	err = d.servicePool.doWithRetry(ctx, func(c *conn) error { return d.newGroupResolver(c, e.domain).resolve(ctx, &e) })
	if err != nil {
		return entry{}, fmt.Errorf("read the groups of %q: %w", e.user.Name, wrapUnavailable(err))
	}
	return e, nil
}

// resolve adds the nested groups to an entry's memberOf and shortens the group names, as
// configured. It changes the entry only if it succeeds.
func (g *groupResolver) resolve(ctx context.Context, e *entry) error {
	groups := map[string][]string{}
	for _, attribute := range []string{identity.AttributeMemberOf, memberOfAttribute} {
		groups[attribute] = e.user.Attributes[attribute]
	}
	if g.config.resolvesNesting(g.domain) {
		nested, err := g.readNested(ctx, *e)
		if err != nil {
			return err
		}
		groups[memberOfAttribute] = sortedSet(slices.Concat(groups[memberOfAttribute], nested))
	}
	var shortened []string
	if g.config.ShortGroupNames {
		if err := g.readAccountNames(ctx, groups[memberOfAttribute]); err != nil {
			return err
		}
		for attribute, dns := range groups {
			names := slices.Clone(dns)
			for i, dn := range dns {
				if name := g.config.shortGroupName(g.domain, dn, g.accountNames[strings.ToLower(dn)]); name != "" {
					names[i], shortened = name, append(shortened, dn)
				}
			}
			groups[attribute] = sortedSet(names)
		}
	}
	e.user = identity.Apply(e.user, identity.SetAttributes{Attributes: groups})
	e.user.Directory.GroupDNs = sortedSet(shortened)
	return nil
}

// readNested returns the distinguished names of the groups that a user has through other groups. It
// may include the direct groups.
func (g *groupResolver) readNested(ctx context.Context, e entry) ([]string, error) {
	if g.domain.isActiveDirectory() {
		if groups, err := g.readTokenGroups(ctx, e.dn); err != nil || len(groups) > 0 {
			return groups, err
		}
	}
	return walkGroups(e.user.Groups(), func(dn string) ([]string, error) { return g.readParents(ctx, dn) })
}

// walkGroups returns the groups that contain a user's direct groups, at any depth. The direct groups
// are not included. It visits each group once, so cycles are harmless.
func walkGroups(direct []string, parentsOf func(dn string) ([]string, error)) ([]string, error) {
	queue, seen := slices.Clone(direct), map[string]bool{}
	for _, dn := range direct {
		seen[strings.ToLower(dn)] = true
	}
	for i := 0; i < len(queue); i++ {
		if len(queue) > maxNestedGroups {
			return nil, fmt.Errorf("%w: the user is in more than %d groups: remove some, or set nestedGroups to false", identity.ErrUnavailable, maxNestedGroups)
		}
		parents, err := parentsOf(queue[i])
		if err != nil {
			return nil, err
		}
		for _, dn := range parents {
			if key := strings.ToLower(dn); !seen[key] {
				seen[key], queue = true, append(queue, dn)
			}
		}
	}
	return queue[len(direct):], nil
}

// readParents returns the groups of which a group is a direct member. A group that the service
// account cannot read, or that is on another server, has none.
func (g *groupResolver) readParents(ctx context.Context, dn string) ([]string, error) {
	key := strings.ToLower(dn)
	if parents, ok := g.parents[key]; ok || !isDN(dn) {
		return parents, nil
	}
	filter := anyEntryFilter
	if g.domain.isActiveDirectory() {
		filter = securityGroupFilter
	}
	group, err := g.readEntry(ctx, g.conn, dn, filter, memberOfAttribute, identity.AttributeMemberOf)
	if err == nil {
		err = g.completeRanges(ctx, g.conn, group)
	}
	if err != nil {
		return nil, err
	}
	g.parents[key] = slices.Concat(group.GetEqualFoldAttributeValues(memberOfAttribute), group.GetEqualFoldAttributeValues(identity.AttributeMemberOf))
	return g.parents[key], nil
}

// shortGroupName returns the short name of a group, or "" if the group keeps its distinguished
// name. A short name can carry a role, so it is used only where the directory guarantees that no
// other group has it: in Active Directory it is the group's accountName (sAMAccountName), which is
// unique in the domain. Elsewhere it is the cn of a direct child of Config.GroupBaseDN.
func (c Config) shortGroupName(dom domain, dn, accountName string) string {
	group, err := ldap.ParseDN(dn)
	base, baseErr := ldap.ParseDN(c.GroupBaseDN)
	if err != nil || baseErr != nil || !base.AncestorOfFold(group) {
		return ""
	}
	var name string
	switch first := group.RDNs[0].Attributes; {
	case dom.isActiveDirectory():
		if dom.contains(dn) {
			name = accountName
		}
	case len(base.RDNs) > 0 && len(group.RDNs) == len(base.RDNs)+1 && len(first) == 1 && strings.EqualFold(first[0].Type, "cn"):
		name = first[0].Value
	}
	// A name with "=" could pose as a distinguished name. A name that is not normalized could equal
	// another name in Sojourn's comparisons, although the directory distinguishes the two.
	if identity.CheckGroupName(name) != nil || strings.Contains(name, "=") || !norm.NFKC.IsNormalString(name) ||
		strings.Join(strings.Fields(identity.StripInvisible(name)), " ") != name {
		return ""
	}
	return name
}

// isDN reports whether s is a distinguished name that is not empty.
func isDN(s string) bool {
	dn, err := ldap.ParseDN(s)
	return err == nil && len(dn.RDNs) > 0
}

// sortedSet sorts values and removes the duplicates.
func sortedSet(values []string) []string {
	slices.Sort(values)
	return slices.Compact(values)
}
