package groups

import (
	"strings"

	"sojourn/http/api"
	"sojourn/http/service/groups"
	"sojourn/http/wire"
	"sojourn/internal/amjson"
	"sojourn/internal/filter"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// maxPageSize limits the groups or group members in one page of query results.
const maxPageSize = 500

// toWireGroup converts a group to its REST API representation, without the list of its users.
func toWireGroup(r *api.Request, g groups.Group) wire.Group {
	w := wire.Group{
		Name: g.Name, Rev: g.Rev, Username: g.Name, Realm: string(r.Realm), CommonName: []string{g.Name},
		Description: g.Description, StableID: g.ID, MemberCount: g.Members,
	}
	if role := r.Settings.Roles.HighestRole([]string{g.Name}); role > realm.User {
		w.Role = role.String()
	}
	if g.Removal != nil {
		w.Deleting, w.RenamingTo = g.Removal.NewName == "", g.Removal.NewName
	}
	return w
}

func (c Config) readGroup(r *api.Request) error { return c.writeGroup(r, r.Path[0], false, "") }

// writeGroup responds with the stored group; see api.WriteSaved for created and location. A large group
// is sent without the list of its users, because a client might write a truncated list back.
func (c Config) writeGroup(r *api.Request, name string, created bool, location string) error {
	g, err := c.Groups.Get(r.Context(), r.Realm, name)
	if err != nil {
		return err
	}
	w := toWireGroup(r, g)
	fields := r.Query.Get("_fields")
	if g.Members <= groups.MaxListed && (fields == "" || strings.Contains(fields, "*") || strings.Contains(fields, "members")) {
		members, err := c.Groups.Members(r.Context(), r.Realm, name, "", groups.MaxListed)
		if err != nil {
			return err
		}
		w.Members = &wire.GroupMembers{Names: make([]string, len(members))}
		for n, user := range members {
			w.Members.Names[n] = user.Name
		}
	}
	body, err := amjson.Marshal(w)
	if err != nil {
		return err
	}
	return api.WriteSaved(r, api.AppendSelectedFields(r, nil, body), g.Rev, created, location)
}

// queryGroups responds with one page of the groups that match the request's filter, in name order.
func (c Config) queryGroups(r *api.Request) error {
	queryFilter, err := api.ParseQueryFilter(r)
	if err != nil {
		return err
	}
	size, after, err := api.ParsePaging(r, maxPageSize)
	if err != nil {
		return err
	}
	found, err := c.Groups.List(r.Context(), r.Realm, string(after), size+1, func(g groups.Group) bool { return queryFilter.Matches(filterRecord(g)) })
	if err != nil {
		return err
	}
	cookie := ""
	if len(found) > size {
		found, cookie = found[:size], api.PageCookie([]byte(realm.GroupKey(found[size-1].Name)))
	}
	page := make([]wire.Group, len(found))
	for n, g := range found {
		page[n] = toWireGroup(r, g)
	}
	return writePage(r, page, cookie)
}

// filterRecord adapts a group to filter.Record.
type filterRecord groups.Group

// Values implements filter.Record.
func (g filterRecord) Values(field string) []string {
	switch field {
	case "_id", "username", "cn":
		return []string{g.Name}
	case "description":
		return []string{g.Description}
	case "_stableId":
		return []string{g.ID}
	}
	return nil
}

// Has implements filter.Record.
func (g filterRecord) Has(field string) bool {
	values := g.Values(field)
	return len(values) > 0 && values[0] != ""
}

// queryMembers responds with one page of the users in a group, in name order.
func (c Config) queryMembers(r *api.Request) error {
	if queryFilter, err := api.ParseQueryFilter(r); err != nil {
		return err
	} else if queryFilter != filter.Constant(true) {
		return api.BadRequest("Members cannot be filtered: use _queryFilter=true, or query the users endpoint")
	}
	size, after, err := api.ParsePaging(r, maxPageSize)
	if err != nil {
		return err
	}
	group := r.Path[0]
	members, err := c.Groups.Members(r.Context(), r.Realm, group, string(after), size+1)
	if err != nil {
		return err
	}
	cookie := ""
	if len(members) > size {
		members, cookie = members[:size], api.PageCookie([]byte(members[size-1].Name))
	}
	page := make([]wire.Membership, len(members))
	for n, user := range members {
		page[n] = wire.Membership{
			ID: user.Name, Username: user.Name, Group: group, Providers: user.GroupProviders(group),
			FullName: user.FullName(), Email: user.FirstValue(identity.AttributeEmail),
		}
	}
	return writePage(r, page, cookie)
}

// writePage responds with one page of query results.
func writePage[T any](r *api.Request, results []T, cookie string) (err error) {
	bodies := make([][]byte, len(results))
	for n, result := range results {
		if bodies[n], err = amjson.Marshal(result); err != nil {
			return err
		}
	}
	return r.WriteOK(wire.AppendPage(r.Buf[:0], len(bodies), cookie, func(b []byte, n int) []byte { return api.AppendSelectedFields(r, b, bodies[n]) }))
}
