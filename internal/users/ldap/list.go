package ldap

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"

	"sojourn/internal/filter"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// ErrTooMany means that a search matched more users than the directory's size limit allows for the
// service account.
var ErrTooMany = errors.New("the LDAP directory's size limit was exceeded")

const pageSize = 500 // entries per page of a paged search

// Users returns one page of users, ordered by normalized name (identity.Key): up to limit users
// whose names sort later than the argument after. The LDAP search may match more users than the
// filter f, so the caller must filter the result again. LDAP results are unordered, so each call
// reads all matching entries.
func (d *Repository) Users(ctx context.Context, r realm.Name, f filter.Filter, after string, limit int) ([]identity.Identity, error) {
	var found []entry
	err := d.servicePool.doWithRetry(ctx, func(c *conn) error {
		dom, err := d.loadDomain(ctx, c)
		if err != nil {
			return err
		}
		groups := d.newGroupResolver(c, dom)
		condition, err := groups.translateFilter(ctx, f)
		if err != nil {
			return err
		}
		if found, err = d.searchPage(ctx, c, dom, r, condition, after, limit); err != nil {
			return err
		}
		for i := range found {
			if err := groups.resolve(ctx, &found[i]); err != nil {
				return err
			}
		}
		return d.markUnreadable(ctx, c, found)
	})
	switch {
	case ldap.IsErrorWithCode(err, ldap.LDAPResultSizeLimitExceeded):
		return nil, ErrTooMany
	case err != nil:
		return nil, fmt.Errorf("list users: %w", wrapUnavailable(err))
	}
	var users []identity.Identity
	for _, e := range found {
		users = append(users, e.user)
	}
	return users, nil
}

// searchPage reads all users who match an LDAP filter with a paged search, and returns the first
// limit users whose names sort later than after.
func (d *Repository) searchPage(ctx context.Context, c *conn, dom domain, r realm.Name, condition, after string, limit int) ([]entry, error) {
	var found []entry
	page := ldap.NewControlPaging(pageSize)
	request := ldap.NewSearchRequest(d.config.BaseDN, d.config.searchScope(), ldap.NeverDerefAliases,
		0, int(d.config.Timeout/time.Second)+1, false, dom.userFilter(d.config, condition), d.config.searchAttributes(dom), []ldap.Control{page})
	for {
		var result *ldap.SearchResult
		err := c.do(ctx, d.config.Timeout, func() (err error) {
			result, err = c.Search(request)
			return err
		})
		if err != nil {
			return nil, err
		}
		entries, err := d.parseEntries(ctx, c, dom, r, result.Entries)
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			if identity.Key(e.user.Name) > identity.Key(after) {
				found = append(found, e)
			}
		}
		slices.SortStableFunc(found, func(a, b entry) int { return cmp.Compare(identity.Key(a.user.Name), identity.Key(b.user.Name)) })
		found = slices.Clip(found[:min(limit, len(found))])
		next, ok := ldap.FindControl(result.Controls, ldap.ControlTypePaging).(*ldap.ControlPaging)
		if !ok || len(next.Cookie) == 0 {
			return found, nil
		}
		page.SetCookie(next.Cookie)
	}
}

// translateFilter converts a query filter to an LDAP filter that matches at least the same users,
// also if their groups are nested or have short names.
func (g *groupResolver) translateFilter(ctx context.Context, f filter.Filter) (string, error) {
	if !g.config.resolvesNesting(g.domain) && !g.config.ShortGroupNames {
		return g.config.toLDAPFilter(f, nil), nil
	}
	var errs []error
	translated := g.config.toLDAPFilter(f, func(group string) string {
		members, err := g.memberFilter(ctx, group)
		errs = append(errs, err)
		return members
	})
	return translated, errors.Join(errs...)
}

// toLDAPFilter converts a query filter to an LDAP filter that matches at least the same users.
// Conditions that LDAP cannot evaluate match every entry. membersOf returns the filter for the
// members of a group, and is nil if users have exactly the groups that their entries list.
func (c Config) toLDAPFilter(f filter.Filter, membersOf func(group string) string) string {
	const matchAll = anyEntryFilter
	isComputed := func(name string) bool { return membersOf != nil && identity.IsGroupAttribute(name) }
	join := func(operator string, parts []filter.Filter) string {
		var b strings.Builder
		for _, part := range parts {
			b.WriteString(c.toLDAPFilter(part, membersOf))
		}
		return "(" + operator + b.String() + ")"
	}
	attribute := func(name string) string {
		if name == "_id" || name == "username" || name == "uid" {
			return c.NameAttribute
		}
		return name
	}
	switch f := f.(type) {
	case filter.AllOf:
		return join("&", f)
	case filter.AnyOf:
		return join("|", f)
	case filter.Present:
		if name := attribute(string(f)); c.isFilterable(name) && !isComputed(name) {
			return "(" + name + "=*)"
		}
	case *filter.Comparison:
		name, value := attribute(f.Attribute), ldap.EscapeFilter(f.Value)
		if !c.isFilterable(name) || f.IsNumber || value == "" || isComputed(name) && f.Op != "eq" {
			return matchAll
		}
		if isComputed(name) {
			return membersOf(f.Value)
		}
		switch f.Op {
		case "eq":
			return "(" + name + "=" + value + ")"
		case "co":
			return "(" + name + "=*" + value + "*)"
		case "sw":
			return "(" + name + "=" + value + "*)"
		}
	}
	return matchAll
}

// UnreadAttribute returns an attribute that the filter uses but that is not read from the
// directory, so no user could match it. It returns "" if there is no such attribute.
func (d *Repository) UnreadAttribute(f filter.Filter) string {
	for _, name := range filter.Attributes(f) {
		switch name {
		case "_id", "username", "uid", "inetUserStatus":
		default:
			if !slices.Contains(d.config.Attributes, name) && !slices.Contains(d.config.Attributes, "*") {
				return name
			}
		}
	}
	return ""
}

// Attributes returns the names of the LDAP attributes that are read into identities.
func (d *Repository) Attributes() []string { return d.config.Attributes }

// isFilterable reports whether an attribute can be used in an LDAP filter: its name is valid, and
// it is copied into identities.
func (c Config) isFilterable(name string) bool {
	return isValidAttributeName(name) && c.exposesAttribute(name)
}
