package admin

import (
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/realm"
)

// maxCountedUsers limits the work of counting a realm's users.
const maxCountedUsers = 1000

// getRealmContents responds with what the deletion of the realm in the URL would delete.
func (c Config) getRealmContents(r *api.Request) error {
	d, err := c.findRealmDocument(r)
	if err != nil {
		return err
	}
	name := realm.Name(d.ID)
	users, err := c.Users.Identities(r.Context(), name, "", maxCountedUsers+1)
	if err != nil {
		return err
	}
	contents := wire.RealmContents{Users: min(len(users), maxCountedUsers), MoreUsers: len(users) > maxCountedUsers, Documents: map[string]int{}}
	for _, kind := range c.Service.Kinds.OfRealms() {
		documents, err := c.documents.Documents(r.Context(), kind, name)
		if err != nil {
			return err
		}
		contents.Documents[string(kind)] = len(documents)
	}
	if contents.Subrealms, err = c.listSubrealms(r, name); err != nil {
		return err
	}
	return api.WriteJSON(r, contents)
}

// listSubrealms returns the paths of all realms below a realm. The list is not nil.
func (c Config) listSubrealms(r *api.Request, parent realm.Name) ([]string, error) {
	all, err := c.documents.Documents(r.Context(), realm.KindRealm, realm.Root)
	paths := []string{}
	for _, d := range all {
		if name := realm.Name(d.ID); name != parent && name.IsWithin(parent) {
			paths = append(paths, d.ID)
		}
	}
	return paths, err
}
