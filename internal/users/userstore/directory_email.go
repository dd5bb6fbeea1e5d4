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
	record, err := d.markerRecord(ctx, r, name)
	if err != nil {
		return nil, err
	}
	others := maps.Clone(attributes)
	delete(others, identity.AttributeUnverifiedEmail)
	_, err = d.Local.users.UpdateIdentity(ctx, identity.PseudoRealm, record.Name, setUnverifiedEmail(addresses))
	return others, err
}

func setUnverifiedEmail(addresses []string) identity.Change {
	return identity.SetAttributes{Attributes: map[string][]string{identity.AttributeUnverifiedEmail: addresses}}
}
