package ldap

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/go-ldap/ldap/v3"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// Update makes SetStatus, SetAttributes and a Matched of both where all attributes
// concerned are Writable, in one modification. Everything else that would change the
// identity is identity.ErrReadOnly, as is a directory that does not allow it.
func (d *Repository) Update(ctx context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	e, err := d.find(ctx, r, name)
	if err != nil {
		return identity.Identity{}, err
	}
	matched, exact := c.(identity.Matched)
	if exact && !matched.Holds(e.who) {
		return identity.Identity{}, realm.ErrConflict
	}
	if reflect.DeepEqual(identity.Apply(e.who, c), e.who) {
		return e.who, nil
	}
	request := ldap.NewModifyRequest(e.dn, nil)
	var written []string
	replace := func(attribute string, values []string) {
		written = append(written, attribute)
		request.Replace(attribute, values)
	}
	switch c := c.(type) {
	case identity.SetStatus:
		d.config.turn(e, c.Status, replace)
	case identity.SetAttributes:
		for attribute, values := range c.Attributes {
			replace(attribute, values)
			e.clearVariants(request, attribute)
		}
	case identity.Matched:
		if c.Hash != "" {
			return identity.Identity{}, fmt.Errorf("cannot store a password hash (%T) in an LDAP directory: %w", c, identity.ErrReadOnly)
		}
		if c.Status != "" {
			d.config.turn(e, c.Status, replace)
		}
		for attribute, values := range c.Attributes {
			written = append(written, attribute)
			e.exchange(request, attribute, values)
		}
	default:
		return identity.Identity{}, fmt.Errorf("cannot apply %T in an LDAP directory: %w", c, identity.ErrReadOnly)
	}
	for _, attribute := range written {
		if !contains(d.config.Writable, attribute) || strings.EqualFold(attribute, passwordAttribute) {
			return identity.Identity{}, fmt.Errorf("attribute %q: %w", attribute, identity.ErrReadOnly)
		}
		if contains(e.unreadableAttributes(), attribute) {
			return identity.Identity{}, fmt.Errorf("attribute %q cannot be read, so it is not overwritten: %w", attribute, identity.ErrReadOnly)
		}
	}
	err = d.search.with(ctx, func(conn *conn) error {
		return conn.do(ctx, d.config.Timeout, func() error { return conn.Modify(request) })
	})
	if exact && ldap.IsErrorAnyOf(err, ldap.LDAPResultNoSuchAttribute, ldap.LDAPResultAttributeOrValueExists) {
		return identity.Identity{}, realm.ErrConflict
	}
	if err := writeError("modify an entry", err); err != nil {
		return identity.Identity{}, err
	}
	return d.Lookup(ctx, r, e.who.Name)
}

// exchange takes away the values that are to go and adds the new ones. A directory refuses
// that as a whole when somebody else has taken away one of them.
func (e entry) exchange(request *ldap.ModifyRequest, attribute string, to []string) {
	without := func(all, others []string) []string {
		return slices.DeleteFunc(slices.Clone(all), func(value string) bool { return slices.Contains(others, value) })
	}
	for _, stored := range e.raw.Attributes {
		if gone := without(stored.Values, to); len(gone) > 0 && canonicalName(stored.Name) == attribute {
			request.Delete(stored.Name, gone)
		}
	}
	if added := without(to, e.who.Attributes[attribute]); len(added) > 0 {
		request.Add(attribute, added)
	}
}

// clearVariants removes the values that the entry stores under the attribute's name with options.
// They are read as values of the attribute, but replacing the attribute leaves them in place.
func (e entry) clearVariants(request *ldap.ModifyRequest, attribute string) {
	for _, stored := range e.raw.Attributes {
		if strings.Contains(stored.Name, ";") && canonicalName(stored.Name) == attribute {
			request.Replace(stored.Name, nil)
		}
	}
}

// Create is always identity.ErrReadOnly: where in a directory an entry belongs, and what
// it must have, is the directory's to say.
func (d *Repository) Create(context.Context, identity.Identity, identity.Secret) (identity.Identity, error) {
	return identity.Identity{}, fmt.Errorf("create an entry: %w", identity.ErrReadOnly)
}

// writeError makes of a result code what callers branch on. A referral comes
// from a copy that takes no writes. What the schema forbids stays an error of
// its own: trying again does not help.
func writeError(doing string, err error) error {
	switch {
	case err == nil:
		return nil
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultInsufficientAccessRights, ldap.LDAPResultUnwillingToPerform,
		ldap.LDAPResultReferral, ldap.LDAPResultProtocolError):
		return fmt.Errorf("%s: %w: %w", doing, identity.ErrReadOnly, err)
	case ldap.IsErrorWithCode(err, ldap.LDAPResultNoSuchObject):
		return fmt.Errorf("%s: %w", doing, identity.ErrNotFound)
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultObjectClassViolation, ldap.LDAPResultConstraintViolation,
		ldap.LDAPResultInvalidAttributeSyntax, ldap.LDAPResultUndefinedAttributeType):
		return fmt.Errorf("%s: %w: %w", doing, identity.ErrValue, err)
	}
	return fmt.Errorf("%s: %w", doing, unavailable(err))
}
