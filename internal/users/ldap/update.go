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

// RefusalError is an identity.ErrReadOnly that knows what the operator can do about it.
type RefusalError struct{ Remedy string }

func (e *RefusalError) Error() string { return identity.ErrReadOnly.Error() + ": " + e.Remedy }

func (e *RefusalError) Unwrap() error { return identity.ErrReadOnly }

// Update applies SetStatus, SetAttributes, or a CompareAndSet of status and attributes, in one LDAP
// modify operation. It returns identity.ErrReadOnly for any other change that would have an effect,
// for attributes not in Config.Writable, and if the directory denies the write.
func (d *Repository) Update(ctx context.Context, r realm.Name, name string, c identity.Change) (identity.Identity, error) {
	e, err := d.find(ctx, r, name)
	if e, err = d.withGroups(ctx, e, err); err != nil {
		return identity.Identity{}, err
	}
	cas, conditional := c.(identity.CompareAndSet)
	if conditional && !cas.Matches(e.user) {
		return identity.Identity{}, realm.ErrConflict
	}
	if !e.isChangedBy(c) {
		return e.user, nil
	}
	request, err := d.config.buildModifyRequest(e, c)
	if err != nil {
		return identity.Identity{}, err
	}
	if len(request.Changes) == 0 {
		return e.user, nil
	}
	err = d.servicePool.do(ctx, func(conn *conn) error {
		return conn.do(ctx, d.config.Timeout, func() error { return conn.Modify(request) })
	})
	if conditional && ldap.IsErrorAnyOf(err, ldap.LDAPResultNoSuchAttribute, ldap.LDAPResultAttributeOrValueExists) {
		// These codes mean a lost race only if the entry has changed. Active Directory also returns
		// noSuchAttribute for an attribute that its schema lacks, and then a retry cannot succeed.
		current, err := d.Lookup(ctx, r, e.user.Name)
		if err != nil {
			return identity.Identity{}, err
		}
		if !cas.Matches(current) {
			return identity.Identity{}, realm.ErrConflict
		}
	}
	if err := mapWriteError("modify an entry", err); err != nil {
		return identity.Identity{}, err
	}
	return d.Lookup(ctx, r, e.user.Name)
}

// isChangedBy reports whether a change has an effect on the entry. An expired account is already
// inactive, but must still be disabled, or extending it would enable it again.
func (e entry) isChangedBy(c identity.Change) bool {
	before := e.user
	if before.Directory.AccountExpired && intValue(e.raw, controlAttribute)&accountDisabled == 0 {
		before.Status = ""
	}
	return !reflect.DeepEqual(identity.Apply(before, c), before)
}

// buildModifyRequest translates a change to LDAP modifications. It returns identity.ErrReadOnly if
// the change must not or cannot be written.
func (c Config) buildModifyRequest(e entry, change identity.Change) (*ldap.ModifyRequest, error) {
	var status identity.Status
	var attributes map[string][]string
	_, conditional := change.(identity.CompareAndSet)
	switch change := change.(type) {
	case identity.SetStatus:
		status = change.Status
	case identity.SetAttributes:
		attributes = change.Attributes
	case identity.CompareAndSet:
		if change.Hash != "" {
			return nil, fmt.Errorf("cannot store a password hash (%T) in an LDAP directory: %w", change, identity.ErrReadOnly)
		}
		status, attributes = change.Status, change.Attributes
	default:
		return nil, fmt.Errorf("cannot apply %T in an LDAP directory: %w", change, identity.ErrReadOnly)
	}
	request := ldap.NewModifyRequest(e.dn, nil)
	if err := c.addStatusChange(request, e, status); err != nil {
		return nil, err
	}
	for attribute, values := range attributes {
		switch {
		case e.domain.isActiveDirectory() && attribute == identity.AttributeReset:
			if err := c.addMustChange(request, e, identity.Identity{Attributes: attributes}.MustChangePassword()); err != nil {
				return nil, err
			}
		case !containsFold(c.Writable, attribute) || isPasswordAttribute(attribute):
			return nil, fmt.Errorf("attribute %q: %w", attribute, identity.ErrReadOnly)
		case containsFold(e.unreadableAttributes(), attribute):
			return nil, fmt.Errorf("attribute %q cannot be read, so it is not overwritten: %w", attribute, identity.ErrReadOnly)
		case conditional:
			e.addValueDiff(request, attribute, values)
		default:
			request.Replace(attribute, values)
			e.clearVariants(request, attribute)
		}
	}
	return request, nil
}

// addStatusChange adds the modifications that enable and unlock, or disable, an account to the
// request. An empty status changes nothing.
func (c Config) addStatusChange(request *ldap.ModifyRequest, e entry, status identity.Status) (err error) {
	switch {
	case status == "":
		return nil
	case status == identity.Active && e.user.Directory.AccountExpired:
		return &RefusalError{"the account has expired, so change its expiry date (accountExpires) in Active Directory"}
	}
	c.writeStatus(e, status, func(attribute string, values []string) {
		request.Replace(attribute, values)
		switch {
		case containsFold(c.Writable, attribute):
		case e.domain.isActiveDirectory():
			err = &RefusalError{"make the change in Active Directory, or add " + attribute + ` to "writable" in the realm's "ldap" configuration and grant bindDN write access`}
		default:
			err = fmt.Errorf("attribute %q: %w", attribute, identity.ErrReadOnly)
		}
	})
	return err
}

// addMustChange adds the modification that sets or clears "User must change password at next logon"
// in Active Directory to the request. Setting the flag is part of a password reset. Clearing it
// makes a temporary password permanent, so pwdLastSet must be writable for that.
func (c Config) addMustChange(request *ldap.ModifyRequest, e entry, mustChange bool) error {
	switch {
	case mustChange == e.user.MustChangePassword():
		return nil
	case mustChange && intValue(e.raw, controlAttribute)&passwordNeverExpires != 0:
		return &RefusalError{`the account has the option "Password never expires", with which Active Directory does not force a password change`}
	case mustChange:
		request.Replace(passwordSetAttribute, []string{"0"})
		return c.checkPasswordWritable(e.domain)
	case !containsFold(c.Writable, passwordSetAttribute):
		return &RefusalError{`make the change in Active Directory, or add pwdLastSet to "writable" in the realm's "ldap" configuration`}
	}
	request.Replace(passwordSetAttribute, []string{"-1"}) // means now
	return nil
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
// A referral comes from a read-only replica, and noSuchAttribute from a schema without the
// attribute, so they become ErrReadOnly. A schema violation becomes ErrInvalidValue,
// because a retry cannot succeed.
func mapWriteError(operation string, err error) error {
	switch {
	case err == nil:
		return nil
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultInsufficientAccessRights, ldap.LDAPResultUnwillingToPerform,
		ldap.LDAPResultReferral, ldap.LDAPResultProtocolError, ldap.LDAPResultNoSuchAttribute):
		return fmt.Errorf("%s: %w: %w", operation, identity.ErrReadOnly, err)
	case ldap.IsErrorWithCode(err, ldap.LDAPResultNoSuchObject):
		return fmt.Errorf("%s: %w", operation, identity.ErrNotFound)
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultObjectClassViolation, ldap.LDAPResultConstraintViolation,
		ldap.LDAPResultInvalidAttributeSyntax, ldap.LDAPResultUndefinedAttributeType, ldap.LDAPResultAttributeOrValueExists):
		return fmt.Errorf("%s: %w: %w", operation, identity.ErrInvalidValue, err)
	}
	return fmt.Errorf("%s: %w", operation, wrapUnavailable(err))
}
