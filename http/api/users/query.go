package users

import (
	"cmp"
	"maps"
	"strings"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/session"
	"sojourn/http/api"
	"sojourn/http/service/users"
	"sojourn/http/wire"
	"sojourn/internal/filter"
	"sojourn/internal/realm"
	"sojourn/internal/users/factor"
	"sojourn/internal/users/identity"
)

// toWireUser converts a user to its REST API representation and computes its revision. The password
// hash and device secrets are never included.
func toWireUser(r *api.Request, user identity.Identity) wire.User {
	admin, attributes := user.IsAdmin(), maps.Clone(user.Profile())
	maps.DeleteFunc(attributes, func(name string, _ []string) bool { return factor.HoldsSharedSecrets(name) })
	u := wire.User{Name: user.Name, Realm: string(user.Realm), Attributes: attributes, Status: string(user.Status), Admin: &admin}
	u.Status = cmp.Or(u.Status, string(identity.Active))
	if role := user.Role(r.Settings.Roles); role > realm.User {
		u.Role = role.String()
	}
	if r.Now.Before(user.Failures.Until) {
		u.LockedUntil = user.Failures.Until.UTC().Format("2006-01-02T15:04:05Z")
	}
	u.Rev = wire.Rev(wire.AppendUser(nil, u))
	if strings.Contains(r.Query.Get("_fields"), wire.FieldStableID) { // set after hashing, so that the revision does not depend on _fields
		u.StableID = user.StableID()
	}
	return u
}

func writeUser(r *api.Request, user identity.Identity, created bool, id string) error {
	u := toWireUser(r, user)
	return api.WriteSaved(r, api.AppendSelectedFields(r, nil, wire.AppendUser(nil, u)), u.Rev, created, id)
}

// describeUser returns a user as a caller with the given role may read it. It adds the account's state,
// which is not part of the revision, if the request's _fields parameter names it.
func describeUser(r *api.Request, user identity.Identity, role realm.Role) wire.User {
	u := toWireUser(r, redactForRole(user, role))
	u.Account = describeAccount(r, user)
	return u
}

// describeAccount returns the state of a user's account, or nil unless the request's _fields parameter
// names it.
func describeAccount(r *api.Request, user identity.Identity) *wire.AccountState {
	if !strings.Contains(r.Query.Get("_fields"), wire.FieldAccount) {
		return nil
	}
	state := &wire.AccountState{
		HasPassword: user.HasPassword(), Invitable: account.IsInvitable(user, r.Settings.Lockout), LockedOut: user.LockedOut(r.Settings.Lockout),
		LDAP: user.InDirectory, Expired: user.Directory.AccountExpired, PasswordExpired: user.Directory.PasswordExpired, PasswordReadOnly: user.Directory.PasswordReadOnly,
	}
	if invitation, pending := account.PendingInvitation(user, r.Settings, r.Now); pending {
		state.Invitation = new(describeInvitation(user, invitation))
	}
	return state
}

// writeUserWithLocks responds with a user and the lockouts of the user's one-time codes. These
// lockouts are stored separately from the user and are not part of the revision.
func (c Config) writeUserWithLocks(r *api.Request, user identity.Identity, role realm.Role) error {
	locks, err := c.Service.Users.CodeLocks(r.Context(), r.Realm, user.Name, r.Now)
	if err != nil {
		return err
	}
	u := describeUser(r, user, role)
	u.CodeLocks = make(map[string]string, len(locks))
	for authenticator, until := range locks {
		u.CodeLocks[string(authenticator)] = until.UTC().Format(time.RFC3339)
	}
	return api.WriteResource(r, api.AppendSelectedFields(r, nil, wire.AppendUser(nil, u)), u.Rev)
}

// queryUsers responds with one page of the users that match the request's filter, in name order.
func (c Config) queryUsers(r *api.Request) error {
	if r.Query.Get(paramSearch) != "" {
		return c.searchUsers(r)
	}
	queryFilter, err := api.ParseQueryFilter(r)
	if err != nil {
		return err
	}
	role, err := r.AuthorizeOnUser(session.Principal{Realm: r.Realm}, realm.Reader)
	if err != nil {
		return err
	}
	if err := c.normalizeUsernames(r, queryFilter); err != nil {
		return err
	}
	size, last, err := api.ParsePaging(r, maxUserPageSize)
	if err != nil {
		return err
	}
	selects, isSelective, err := parseSelection(r)
	if err != nil {
		return err
	}
	batch := size
	if isSelective {
		batch = maxUserPageSize
	}
	var found []identity.Identity
	after, cookie := string(last), ""
	for examined := 0; len(found) < size; examined += batch {
		if isSelective && examined >= maxExaminedUsers {
			cookie = api.PageCookie([]byte(after))
			break
		}
		candidates, err := c.Service.Candidates(r.Context(), r.Realm, queryFilter, after, batch)
		if err != nil {
			return err
		}
		for _, i := range candidates {
			after = i.Name
			if selects(i) && queryFilter.Matches(filterRecord(redactForRole(i, role))) { // redact before filtering, so that filters cannot probe hidden attributes
				found = append(found, i)
			}
			if len(found) == size {
				cookie = api.PageCookie([]byte(after))
				break
			}
		}
		if len(candidates) < batch {
			break
		}
	}
	return writeUserPage(r, found, role, cookie)
}

// writeUserPage responds with one page of query results, redacted for the caller's role.
func writeUserPage(r *api.Request, users []identity.Identity, role realm.Role, cookie string) error {
	return r.WriteOK(wire.AppendPage(r.Buf[:0], len(users), cookie, func(b []byte, i int) []byte {
		return api.AppendSelectedFields(r, b, wire.AppendUser(nil, describeUser(r, users[i], role)))
	}))
}

// normalizeUsernames replaces each username that f compares for equality with its normalized form.
func (c Config) normalizeUsernames(r *api.Request, f filter.Filter) (err error) {
	filter.Walk(f, func(part filter.Filter) {
		if eq, ok := part.(*filter.Comparison); ok && err == nil && eq.Op == "eq" && filter.IsUsernameField(eq.Attribute) {
			eq.Value, err = users.ResolveName(r.Context(), c.Service.Identity, r.Realm, eq.Value)
			if key := identity.Key(eq.Value); identity.SameAddress(key, eq.Value) {
				eq.Value = key
			}
		}
	})
	return err
}

// filterRecord adapts a user to filter.Record, for evaluating query filters.
type filterRecord identity.Identity

// Values returns the values of a user's field for a query filter to match. The username is also
// returned in normalized forms. Attributes that hold second-factor secrets yield nothing, so that
// filters cannot probe them.
func (rec filterRecord) Values(field string) []string {
	switch {
	case filter.IsUsernameField(field):
		return []string{rec.Name, identity.Key(rec.Name), identity.Key(identity.StripInvisible(rec.Name))}
	case field == identity.AttributeID && !rec.InDirectory:
		return []string{identity.Identity(rec).StableID()}
	case factor.HoldsSharedSecrets(field):
		return nil
	case field != "inetUserStatus":
		return rec.Attributes[field]
	}
	return []string{string(cmp.Or(rec.Status, identity.Active))}
}

// Has implements filter.Record.
func (rec filterRecord) Has(field string) bool {
	return len(rec.Values(field))+len(rec.Attributes[field]) > 0
}
