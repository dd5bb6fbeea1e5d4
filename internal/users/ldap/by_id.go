package ldap

import (
	"context"
	"slices"
	"strings"

	"github.com/go-ldap/ldap/v3"
	"github.com/google/uuid"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// findByID returns the user whose entry has the given stable ID, in whichever attribute the
// directory stores it.
func (d *Repository) findByID(ctx context.Context, r realm.Name, id string) (identity.Identity, error) {
	var alternatives strings.Builder
	for _, attribute := range idAttributes() {
		if attribute != guidAttribute {
			alternatives.WriteString(equalityFilter(attribute, id))
		} else if guid, err := uuid.Parse(id); err == nil {
			alternatives.WriteString("(" + attribute + "=" + ldap.EscapeFilter(encodeGUID(guid)) + ")")
		}
	}
	e, err := d.findOne(ctx, func(c *conn, dom domain) (entry, error) {
		return d.searchOne(ctx, c, dom, r, "(|"+alternatives.String()+")")
	})
	if err == nil && !strings.EqualFold(e.user.AccountID(), id) { // the match is an ordinary attribute that was copied from another directory
		return identity.Identity{}, identity.ErrNotFound
	}
	e, err = d.withGroups(ctx, e, err)
	return e.user, err
}

// encodeGUID returns a GUID in the binary form of objectGUID. It is the inverse of formatGUID.
func encodeGUID(id uuid.UUID) string {
	slices.Reverse(id[0:4])
	slices.Reverse(id[4:6])
	slices.Reverse(id[6:8])
	return string(id[:])
}
