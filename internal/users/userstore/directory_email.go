package userstore

import (
	"context"
	"maps"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// storeUnverifiedEmail writes the list of unverified email addresses, if attributes contains one,
// to the user's record in the embedded store, because LDAP schemas have no attribute for it. It
// returns the remaining attributes.
func (d Directory) storeUnverifiedEmail(ctx context.Context, r realm.Name, name string, attributes map[string][]string) (map[string][]string, error) {
	addresses, ok := attributes[identity.AttributeUnverifiedEmail]
	if !ok {
		return attributes, nil
	}
	others := maps.Clone(attributes)
	delete(others, identity.AttributeUnverifiedEmail)
	_, err := d.Local.updateAuxiliary(ctx, ldapUserKey(r, name), setUnverifiedEmail(addresses))
	return others, err
}

func setUnverifiedEmail(addresses []string) identity.Change {
	return identity.SetAttributes{Attributes: map[string][]string{identity.AttributeUnverifiedEmail: addresses}}
}
