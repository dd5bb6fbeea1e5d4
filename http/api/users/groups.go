package users

import (
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/amjson"
	"sojourn/internal/realm"
)

// listGroups responds with the groups of a user, who may be in an LDAP directory.
func (c Config) listGroups(r *api.Request) error {
	name, _, err := authorizeTargetUser(r, realm.Reader)
	if err != nil {
		return err
	}
	user, err := c.Service.Identity(r.Context(), r.Realm, name)
	if err != nil {
		return err
	}
	var bodies [][]byte
	for _, group := range user.Groups() {
		body, err := amjson.Marshal(wire.Membership{ID: group, Username: user.Name, Group: group, Providers: user.GroupProviders(group)})
		if err != nil {
			return err
		}
		bodies = append(bodies, body)
	}
	return api.WriteList(r, bodies)
}
