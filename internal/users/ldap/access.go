package ldap

import (
	"context"
	"fmt"
	"slices"

	"sojourn/internal/realm"
)

// accessSample limits how many users CheckAccess examines.
const accessSample = 100

// Access describes the service account's access to users' authenticators and stable IDs.
type Access struct {
	// Users is how many users were examined, and WithoutID how many of them show no stable ID.
	Users, WithoutID int
	// SchemaKnown is false if the server does not reveal which attributes it defines. Hidden
	// attributes cannot be detected then.
	SchemaKnown bool
	// Unreadable lists the authenticator attributes that are hidden for at least one of the users.
	Unreadable []string
	// ReadOnly lists the other authenticator attributes of the schema that are not Writable.
	ReadOnly []string
}

// CheckAccess examines the first users that the server returns. It changes nothing.
func (d *Repository) CheckAccess(ctx context.Context, r realm.Name) (Access, error) {
	var schema schemaInfo
	var users []entry
	err := d.search.withRetry(ctx, func(c *conn) error {
		results, err := d.searchEntries(ctx, c, d.config.BaseDN, d.config.scope(), accessSample, d.config.Filter, d.config.wanted()...)
		if isTransient(err) { // a size limit or a refusal to list users leaves a smaller sample
			return err
		}
		users = d.config.readAll(r, results)
		if schema, err = d.loadSchema(ctx, c); err != nil {
			return err
		}
		return d.markUnreadable(ctx, c, users)
	})
	if err != nil {
		return Access{}, fmt.Errorf("examine users: %w", unavailable(err))
	}
	access := Access{Users: len(users), SchemaKnown: schema.known}
	for _, e := range users {
		if e.who.Account() == "" {
			access.WithoutID++
		}
	}
	for _, name := range schema.defined {
		switch {
		case slices.ContainsFunc(users, func(e entry) bool { return contains(e.unreadableAttributes(), name) }):
			access.Unreadable = append(access.Unreadable, name)
		case !contains(d.config.Writable, name):
			access.ReadOnly = append(access.ReadOnly, name)
		}
	}
	return access, nil
}
