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

// ErrTooMany says that the directory shows the service account no more users at a time.
var ErrTooMany = errors.New("the LDAP directory's size limit was exceeded")

const pageSize = 500 // entries that the directory is asked for at a time

// Users lists at most limit users in order of their keys, from the first after the one
// named after. All whom f fits are among them, and perhaps others. Directories have no
// order of their own: each call reads all that match, and keeps no more than it returns.
func (d *Repository) Users(ctx context.Context, r realm.Name, f filter.Filter, after string, limit int) ([]identity.Identity, error) {
	var found []entry
	err := d.search.withRetry(ctx, func(c *conn) error {
		found = nil
		page := ldap.NewControlPaging(pageSize)
		request := ldap.NewSearchRequest(d.config.BaseDN, d.config.scope(), ldap.NeverDerefAliases,
			0, int(d.config.Timeout/time.Second)+1, false, "(&"+d.config.Filter+d.config.narrow(f)+")", d.config.wanted(), []ldap.Control{page})
		for {
			var result *ldap.SearchResult
			err := c.do(ctx, d.config.Timeout, func() (err error) {
				result, err = c.Search(request)
				return err
			})
			if err != nil {
				return err
			}
			for _, e := range d.config.readAll(r, result.Entries) {
				if identity.Key(e.who.Name) > identity.Key(after) {
					found = append(found, e)
				}
			}
			slices.SortStableFunc(found, func(a, b entry) int { return cmp.Compare(identity.Key(a.who.Name), identity.Key(b.who.Name)) })
			found = slices.Clip(found[:min(limit, len(found))])
			next, ok := ldap.FindControl(result.Controls, ldap.ControlTypePaging).(*ldap.ControlPaging)
			if !ok || len(next.Cookie) == 0 {
				return d.markUnreadable(ctx, c, found)
			}
			page.SetCookie(next.Cookie)
		}
	})
	switch {
	case ldap.IsErrorWithCode(err, ldap.LDAPResultSizeLimitExceeded):
		return nil, ErrTooMany
	case err != nil:
		return nil, fmt.Errorf("list users: %w", unavailable(err))
	}
	var users []identity.Identity
	for _, e := range found {
		users = append(users, e.who)
	}
	return users, nil
}

// narrow is a filter of the directory's that fits whomever f fits.
func (c Config) narrow(f filter.Filter) string {
	const anybody = "(objectClass=*)"
	join := func(sign string, parts []filter.Filter) string {
		var b strings.Builder
		for _, part := range parts {
			b.WriteString(c.narrow(part))
		}
		return "(" + sign + b.String() + ")"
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
		if name := attribute(string(f)); c.holds(name) {
			return "(" + name + "=*)"
		}
	case *filter.Comparison:
		name, value := attribute(f.Attribute), ldap.EscapeFilter(f.Value)
		if !c.holds(name) || f.IsNumber || value == "" {
			return anybody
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
	return anybody
}

// Unread is an attribute that a filter names and users are not read with, empty for none:
// nobody would be found by it.
func (d *Repository) Unread(f filter.Filter) string {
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

// Attributes are those that users are read with.
func (d *Repository) Attributes() []string { return d.config.Attributes }

// holds reports whether users have an attribute as the directory has it.
func (c Config) holds(name string) bool { return attributeName(name) && c.shown(name) }
