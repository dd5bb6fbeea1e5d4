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

// Update applies SetStatus, SetAttributes, or a CompareAndSet of status and attributes, in one LDAP
// modify operation. It returns identity.ErrReadOnly for any other change that would have an effect,
// for attributes not in Config.Writable, and if the directory denies the write.
func (d *Repository) Update(ctx context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	e, err := d.find(ctx, r, name)
	if err != nil {
		return identity.Identity{}, err
	}
	cas, conditional := c.(identity.CompareAndSet)
	if conditional && !cas.Matches(e.user) {
		return identity.Identity{}, realm.ErrConflict
	}
	if reflect.DeepEqual(identity.Apply(e.user, c), e.user) {
		return e.user, nil
	}
	request := ldap.NewModifyRequest(e.dn, nil)
	var written []string
	replace := func(attribute string, values []string) {
		written = append(written, attribute)
		request.Replace(attribute, values)
	}
	switch c := c.(type) {
	case identity.SetStatus:
		d.config.writeStatus(e, c.Status, replace)
	case identity.SetAttributes:
		for attribute, values := range c.Attributes {
			replace(attribute, values)
			e.clearVariants(request, attribute)
		}
	case identity.CompareAndSet:
		if c.Hash != "" {
			return identity.Identity{}, fmt.Errorf("cannot store a password hash (%T) in an LDAP directory: %w", c, identity.ErrReadOnly)
		}
		if c.Status != "" {
			d.config.writeStatus(e, c.Status, replace)
		}
		for attribute, values := range c.Attributes {
			written = append(written, attribute)
			e.addValueDiff(request, attribute, values)
		}
	default:
		return identity.Identity{}, fmt.Errorf("cannot apply %T in an LDAP directory: %w", c, identity.ErrReadOnly)
	}
	for _, attribute := range written {
		if !containsFold(d.config.Writable, attribute) || strings.EqualFold(attribute, passwordAttribute) {
			return identity.Identity{}, fmt.Errorf("attribute %q: %w", attribute, identity.ErrReadOnly)
		}
		if containsFold(e.unreadableAttributes(), attribute) {
			return identity.Identity{}, fmt.Errorf("attribute %q cannot be read, so it is not overwritten: %w", attribute, identity.ErrReadOnly)
		}
	}
	err = d.servicePool.do(ctx, func(conn *conn) error {
		return conn.do(ctx, d.config.Timeout, func() error { return conn.Modify(request) })
	})
	if conditional && ldap.IsErrorAnyOf(err, ldap.LDAPResultNoSuchAttribute, ldap.LDAPResultAttributeOrValueExists) {
		return identity.Identity{}, realm.ErrConflict
	}
	if err := mapWriteError("modify an entry", err); err != nil {
		return identity.Identity{}, err
	}
	return d.Lookup(ctx, r, e.user.Name)
}

// addValueDiff adds to the request the deletions and additions that give the attribute the new
// values. Unlike a replace, this detects conflicts: the directory rejects the whole request if
// another client has already deleted one of the old values.
func (e entry) addValueDiff(request *ldap.ModifyRequest, attribute string, values []string) {
	without := func(all, others []string) []string {
		return slices.DeleteFunc(slices.Clone(all), func(value string) bool { return slices.Contains(others, value) })
	}
	for _, stored := range e.raw.Attributes {
		if removed := without(stored.Values, values); len(removed) > 0 && canonicalName(stored.Name) == attribute {
			request.Delete(stored.Name, removed)
		}
	}
	if added := without(values, e.user.Attributes[attribute]); len(added) > 0 {
		request.Add(attribute, added)
	}
}

// clearVariants adds modifications to the request that delete the attribute's variants with LDAP
// options, such as "oathDeviceProfiles;x-old". Sojourn reads their values as values of the
// attribute, but replacing only the attribute would leave them in place.
func (e entry) clearVariants(request *ldap.ModifyRequest, attribute string) {
	for _, stored := range e.raw.Attributes {
		if strings.Contains(stored.Name, ";") && canonicalName(stored.Name) == attribute {
			request.Replace(stored.Name, nil)
		}
	}
}

// Create always returns identity.ErrReadOnly, because the location and required attributes of a new
// entry depend on the directory.
func (d *Repository) Create(context.Context, identity.Identity, identity.Secret) (identity.Identity, error) {
	return identity.Identity{}, fmt.Errorf("create an entry: %w", identity.ErrReadOnly)
}

// mapWriteError converts the LDAP result code of a write to the matching error of package identity.
// A referral comes from a read-only replica, so it becomes ErrReadOnly. A schema violation becomes
// ErrInvalidValue, because a retry cannot succeed.
func mapWriteError(operation string, err error) error {
	switch {
	case err == nil:
		return nil
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultInsufficientAccessRights, ldap.LDAPResultUnwillingToPerform,
		ldap.LDAPResultReferral, ldap.LDAPResultProtocolError):
		return fmt.Errorf("%s: %w: %w", operation, identity.ErrReadOnly, err)
	case ldap.IsErrorWithCode(err, ldap.LDAPResultNoSuchObject):
		return fmt.Errorf("%s: %w", operation, identity.ErrNotFound)
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultObjectClassViolation, ldap.LDAPResultConstraintViolation,
		ldap.LDAPResultInvalidAttributeSyntax, ldap.LDAPResultUndefinedAttributeType):
		return fmt.Errorf("%s: %w: %w", operation, identity.ErrInvalidValue, err)
	}
	return fmt.Errorf("%s: %w", operation, wrapUnavailable(err))
}
