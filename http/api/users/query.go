package users

import (
	"cmp"
	"maps"
	"strings"
	"time"

	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/filter"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// showUser is a user as the API shows it: never its hash.
func showUser(r *api.Request, i identity.Identity) wire.User {
	admin, attributes := i.IsAdmin(), maps.Clone(i.Profile())
	maps.DeleteFunc(attributes, func(name string, _ []string) bool { return factor.HoldsSharedSecrets(name) })
	u := wire.User{Name: i.Name, Realm: string(i.Realm), Attributes: attributes, Status: string(i.Status), Admin: &admin}
	u.Status = cmp.Or(u.Status, string(identity.Active))
	if role := i.Role(r.Settings.Roles); role > realm.User {
		u.Role = role.String()
	}
	if r.Now.Before(i.Failures.Until) {
		u.LockedUntil = i.Failures.Until.UTC().Format("2006-01-02T15:04:05Z")
	}
	u.Rev = wire.Rev(wire.AppendUser(nil, u))
	if strings.Contains(r.Query.Get("_fields"), wire.FieldStableID) { // the revision does not depend on _fields
		u.StableID = i.StableID()
	}
	return u
}

func answerUser(r *api.Request, i identity.Identity, made bool, id string) error {
	u := showUser(r, i)
	return api.WriteSaved(r, api.AppendSelectedFields(r, nil, wire.AppendUser(nil, u)), u.Rev, made, id)
}

// answerUserWithLocks responds with a user and the locks of the user's one-time codes. The locks are
// stored apart from the user, and are not part of the revision.
func (c Config) answerUserWithLocks(r *api.Request, who identity.Identity) error {
	locks, err := c.Store.CodeLocks(r.Context(), r.Realm, who.Name, r.Now)
	if err != nil {
		return err
	}
	u := showUser(r, who)
	u.CodeLocks = make(map[string]string, len(locks))
	for authenticator, until := range locks {
		u.CodeLocks[string(authenticator)] = until.UTC().Format(time.RFC3339)
	}
	return api.WriteResource(r, api.AppendSelectedFields(r, nil, wire.AppendUser(nil, u)), u.Rev)
}

// query lists users in order of their names, a page at a time.
func (c Config) query(r *api.Request) error {
	wanted, err := api.ParseQueryFilter(r)
	if err != nil {
		return err
	}
	filter.Walk(wanted, func(part filter.Filter) {
		if c, ok := part.(*filter.Comparison); ok && c.Op == "eq" && isUserName(c.Attribute) {
			c.Value = identity.Key(identity.StripInvisible(c.Value))
		}
	})
	as, err := r.AuthorizeOnUser(session.Principal{Realm: r.Realm}, realm.Reader)
	if err != nil {
		return err
	}
	size, last, err := api.ParsePaging(r, maxUserPage)
	if err != nil {
		return err
	}
	var found []identity.Identity
	after, cookie := string(last), ""
	for len(found) < size {
		some, err := c.Store.Candidates(r.Context(), r.Realm, wanted, after, size)
		if err != nil {
			return err
		}
		for _, i := range some {
			after = i.Name
			i = seen(i, as) // nor does a filter tell what is hidden
			if wanted.Matches(filterable(i)) {
				found = append(found, i)
			}
			if len(found) == size {
				cookie = api.PageCookie([]byte(after))
				break
			}
		}
		if len(some) < size {
			break
		}
	}
	return r.WriteOK(wire.AppendPage(r.Buf[:0], len(found), cookie, func(b []byte, i int) []byte {
		return api.AppendSelectedFields(r, b, wire.AppendUser(nil, showUser(r, found[i])))
	}))
}

func isUserName(field string) bool { return field == "_id" || field == "username" || field == "uid" }

// filterable is a user as filters see one.
type filterable identity.Identity

// Values implements filter.Record.
func (a filterable) Values(field string) []string {
	switch {
	case isUserName(field):
		return []string{a.Name, identity.Key(a.Name), identity.Key(identity.StripInvisible(a.Name))}
	case field == identity.AttributeID && !a.InDirectory:
		return []string{identity.Identity(a).StableID()}
	case factor.HoldsSharedSecrets(field):
		return nil
	case field != "inetUserStatus":
		return a.Attributes[field]
	}
	return []string{string(cmp.Or(a.Status, identity.Active))}
}

// Has implements filter.Record.
func (a filterable) Has(field string) bool { return len(a.Values(field))+len(a.Attributes[field]) > 0 }
