package ldap

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/go-ldap/ldap/v3"

	"sojourn/internal/users/identity"
)

// maxRangedValues limits the values that are read for one attribute.
const maxRangedValues = 100_000

// parseRange splits an attribute description such as "memberOf;range=0-1499". next is the index of
// the first value that is still missing, or zero if the range includes the last value. ok is false
// if the description has no valid range.
func parseRange(description string) (attribute string, next int, ok bool) {
	attribute, option, _ := strings.Cut(description, ";")
	bounds, isRange := strings.CutPrefix(strings.ToLower(option), "range=")
	_, last, _ := strings.Cut(bounds, "-")
	if isRange && last == "*" {
		return attribute, 0, true
	}
	n, err := strconv.ParseUint(last, 10, 30)
	if !isRange || err != nil {
		return "", 0, false
	}
	return attribute, int(n) + 1, true
}

// completeRanges reads the remaining values of the attributes that Active Directory returned only
// in part, by default those with more than 1,500 values, and restores their plain names.
func (d *Repository) completeRanges(ctx context.Context, c *conn, e *ldap.Entry) error {
	for _, stored := range e.Attributes {
		name, next, ok := parseRange(stored.Name)
		if !ok {
			continue
		}
		for stored.Name = name; next > 0; {
			values, after, err := d.readRange(ctx, c, e.DN, name, next)
			if err != nil {
				return err
			}
			if stored.Values = append(stored.Values, values...); len(stored.Values) > maxRangedValues || after != 0 && (after <= next || len(values) == 0) {
				return fmt.Errorf("%w: attribute %s has more than %d values, or the server repeats them", identity.ErrUnavailable, name, maxRangedValues)
			}
			next = after
		}
	}
	// The server may also have returned the plain name without values, which would hide the others.
	e.Attributes = slices.DeleteFunc(e.Attributes, func(a *ldap.EntryAttribute) bool { return len(a.Values) == 0 })
	return nil
}

// readRange returns the values of an attribute starting at the index in the argument first, and the
// index at which to continue, which is zero after the last value.
func (d *Repository) readRange(ctx context.Context, c *conn, dn, attribute string, first int) (values []string, next int, err error) {
	results, err := d.searchEntries(ctx, c, dn, ldap.ScopeBaseObject, 0, anyEntryFilter, fmt.Sprintf("%s;range=%d-*", attribute, first))
	if err != nil || len(results) == 0 {
		return nil, 0, err
	}
	for _, part := range results[0].Attributes {
		if name, next, ok := parseRange(part.Name); ok && strings.EqualFold(name, attribute) {
			return part.Values, next, nil
		}
	}
	return nil, 0, nil
}
