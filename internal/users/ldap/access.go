package ldap

import (
	"context"
	"fmt"
	"slices"

	"sojourn/internal/realm"
)

// accessSampleSize limits how many users CheckAccess examines.
const accessSampleSize = 100

// Access describes the service account's access to users' authenticators and stable IDs.
type Access struct {
	// Users is the number of LDAP user entries that were examined to test the service account's
	// access rights. WithoutID is how many of them have no permanent ID, such as entryUUID, that
	// the service account can read.
	Users, WithoutID int
	// WithoutState is how many of them are in Active Directory and do not show whether they are
	// disabled or expired, or when their password changed.
	WithoutState int
	// SchemaKnown is false if the LDAP server does not reveal its schema. In that case, an
	// attribute that an ACL hides cannot be told apart from one that is absent.
	SchemaKnown bool
	// Unreadable lists the second-factor attributes that the ACL hides from the service account for
	// at least one examined user.
	Unreadable []string
	// ReadOnly lists the LDAP attributes for second factors that Sojourn can read but will not
	// update, because Config.Writable omits them. Only attributes that the server's schema defines
	// are listed.
	ReadOnly []string
}

// CheckAccess reports which of the LDAP attributes that hold second factors the service account
// cannot read or is not configured to write, based on a sample of users. It does not write to the
// directory.
func (d *Repository) CheckAccess(ctx context.Context, r realm.Name) (Access, error) {
	var schema schemaInfo
	var users []entry
	err := d.servicePool.doWithRetry(ctx, func(c *conn) error {
		dom, err := d.loadDomain(ctx, c)
		if err != nil {
			return err
		}
		results, err := d.searchEntries(ctx, c, d.config.BaseDN, d.config.searchScope(), accessSampleSize, dom.userFilter(d.config, ""), d.config.searchAttributes(dom)...)
		if isTransient(err) { // other errors, such as a size limit or denied access, only shrink the sample
			return err
		}
		if users, err = d.parseEntries(ctx, c, dom, r, results); err != nil {
			return err
		}
		if schema, err = d.loadSchema(ctx, c); err != nil {
			return err
		}
		return d.markUnreadable(ctx, c, users)
	})
	if err != nil {
		return Access{}, fmt.Errorf("examine users: %w", wrapUnavailable(err))
	}
	access := Access{Users: len(users), SchemaKnown: schema.known}
	for _, e := range users {
		if e.user.AccountID() == "" {
			access.WithoutID++
		}
		if !e.showsState() {
			access.WithoutState++
		}
	}
	for _, name := range schema.defined {
		switch {
		case slices.ContainsFunc(users, func(e entry) bool { return containsFold(e.unreadableAttributes(), name) }):
			access.Unreadable = append(access.Unreadable, name)
		case !containsFold(d.config.Writable, name):
			access.ReadOnly = append(access.ReadOnly, name)
		}
	}
	return access, nil
}
