package users

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"sojourn/actors/account"
	"sojourn/cts/session"
	"sojourn/http/service"
	"sojourn/http/wire"
	"sojourn/internal/filter"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
	"sojourn/internal/users/password"
)

// MaxAttributes limits the attributes of a submitted user.
const MaxAttributes = 200

// Caller is the author of a Request (api.Request).
type Caller interface {
	// PlainActor returns the author of a change that is authorized already, and Actor that of an edit of the named user.
	PlainActor() account.Actor
	Actor(name string) (account.Actor, error)
	RequireRecentLogin() error
}

// Request changes the users of one realm on behalf of one caller. It is safe for concurrent use.
type Request struct {
	*Service

	Realm    realm.Name
	Settings *realm.Settings
	Now      time.Time
	Caller   Caller

	scanOnce   sync.Once
	derivedIDs map[string]string // the result of readDerivedIDs
	scanErr    error
}

// Precondition returns an error unless the caller expects this state of a user. If mustLast is true, the write
// fails with realm.ErrConflict if the user changes before it.
type Precondition func(stored identity.Identity) (mustLast bool, err error)

// ResolveName returns the username without invisible characters, which users may paste by
// accident. If an existing user's name does contain those characters, that name is returned
// instead. The result need not belong to an existing user.
func ResolveName(ctx context.Context, find func(context.Context, realm.Name, string) (identity.Identity, error), realmName realm.Name, name string) (string, error) {
	cleaned := identity.StripInvisible(name)
	if cleaned == name {
		return cleaned, nil
	}
	found, err := find(ctx, realmName, name)
	if errors.Is(err, identity.ErrNotFound) {
		return cleaned, nil
	}
	return found.Name, err
}

// Decode decodes a submitted user, and checks its status, attributes and field combinations. It does not check the
// username or the password policy.
func Decode(data []byte) (u wire.User, err error) {
	if err := u.UnmarshalJSON(data); err != nil {
		return u, err
	}
	switch {
	case u.Password != "" && u.Hash != "":
		return u, service.Invalid("", "Send either userpassword or _hash, not both")
	case u.Status != "" && u.Status != string(identity.Active) && u.Status != string(identity.Inactive):
		return u, &service.FieldError{Field: "inetUserStatus", Problem: "must be Active or Inactive"}
	case len(u.Attributes) > MaxAttributes:
		return u, service.Invalid("", "Too many attributes")
	}
	for _, rule := range [...]struct {
		name   string
		values []string
	}{{identity.AttributeReset, []string{"TRUE", "FALSE"}}, {identity.AttributeRole, []string{realm.Support.String(), realm.Reader.String()}}} {
		for name, values := range u.Attributes {
			if !strings.EqualFold(name, rule.name) {
				continue
			}
			known := func(value string) bool {
				return slices.ContainsFunc(rule.values, func(candidate string) bool { return strings.EqualFold(candidate, value) })
			}
			if name != rule.name || len(values) > 1 || len(values) == 1 && !known(values[0]) {
				return u, &service.FieldError{Field: rule.name, Problem: "must be " + strings.Join(rule.values, " or ") + ", and the attribute name is case-sensitive"}
			}
		}
	}
	return u, nil
}

// extractID returns the user ID in u's attributes, or "" if there is none. It also removes from u
// the attributes that only the server may write, such as the ID and the creation time.
func extractID(u *wire.User) (string, error) {
	var ids []string
	u.Attributes = maps.Clone(u.Attributes)
	for name, values := range u.Attributes {
		if strings.EqualFold(name, identity.AttributeID) {
			ids = append(ids, values...)
		}
		if identity.IsSystemAttribute(name) {
			delete(u.Attributes, name)
		}
	}
	switch {
	case len(ids) == 0:
		return "", nil
	case len(ids) > 1:
		return "", &service.FieldError{Field: identity.AttributeID, Problem: "a user must have exactly one ID"}
	}
	return ids[0], nil
}

// passwordHash returns the hash to store for the password or precomputed hash in u, or "" if u has
// neither. The realm's password policy can be enforced only for a plaintext password.
func (r *Request) passwordHash(ctx context.Context, name string, u wire.User) (identity.Hash, error) {
	if u.Hash != "" {
		return password.Canonical(identity.Hash(u.Hash))
	}
	if u.Password == "" {
		return "", nil
	}
	if err := identity.CheckNewPassword(identity.Secret(u.Password), name, r.Settings.Passwords); err != nil {
		return "", err
	}
	return r.Hash(ctx, identity.Secret(u.Password))
}

// NewUser validates a submitted user and builds the identity to store, with its password
// hashed. A role or a chosen ID requires a recent login.
func (r *Request) NewUser(ctx context.Context, u wire.User) (identity.Identity, error) {
	name, err := ResolveName(ctx, r.Identity, r.Realm, u.Name)
	if err != nil {
		return identity.Identity{}, err
	}
	if err := identity.CheckName(name); err != nil {
		return identity.Identity{}, err
	}
	hash, err := r.passwordHash(ctx, name, u)
	if err != nil {
		return identity.Identity{}, err
	}
	id, err := extractID(&u)
	if err != nil {
		return identity.Identity{}, err
	}
	maps.DeleteFunc(u.Attributes, func(_ string, values []string) bool { return len(values) == 0 }) // an empty list means "no such attribute", as it does in an update
	user := identity.Identity{Realm: r.Realm, Name: name, Attributes: u.Attributes, Hash: hash, Status: identity.Status(u.Status)}
	user.Status = cmp.Or(user.Status, identity.Active)
	if id != "" {
		if err := identity.CheckID(id); err != nil {
			return identity.Identity{}, &service.FieldError{Field: identity.AttributeID, Problem: err.Error()}
		}
		user = user.WithID(id, r.Now)
	}
	user = user.WithAdmin(u.Admin != nil && *u.Admin)
	if user.Role(r.Settings.Roles) > realm.User || id != "" { // with the ID of a deleted user, applications take the account for that user's
		return user, r.Caller.RequireRecentLogin()
	}
	return user, nil
}

// Create commits the write of a user from NewUser. It returns identity.ErrNameTaken if the name is in use.
func (r *Request) Create(ctx context.Context, w account.Write) error {
	if err := r.checkNew(ctx, w.After); err != nil {
		return err
	}
	return r.commit(ctx, w)
}

// checkNew returns a conflict error if the ID or an identity provider link of a new user already
// belongs to another user. The store checks that too, but knows neither an LDAP directory nor computed IDs.
func (r *Request) checkNew(ctx context.Context, user identity.Identity) error {
	id := strings.ToLower(user.AccountID())
	if identity.MayBeDerived(id) && id != user.DerivedID() { // derived IDs are not stored, so an attribute search would miss them
		r.scanOnce.Do(func() { r.derivedIDs, r.scanErr = r.readDerivedIDs(ctx) })
		if r.scanErr != nil {
			return r.scanErr
		}
		if r.derivedIDs[id] != "" {
			return realm.Taken("ID", id, "user "+r.derivedIDs[id])
		}
	}
	return r.checkClaims(ctx, identity.Identity{Name: user.Name}, user)
}

// checkClaims returns realm.ErrTaken if another user has an ID or a link that after has and before lacks.
func (r *Request) checkClaims(ctx context.Context, before, after identity.Identity) error {
	for _, claim := range identity.NewClaims(before, after, 0) {
		err := claim.Check(before.Name, func(attribute, value string) (identity.Identity, error) {
			return r.Users.Search(ctx, r.Realm, attribute, value)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// readDerivedIDs scans the realm for users who have no stored ID, such as those created by release
// 0.1.0. It returns a map from the ID that is computed for each of them to the username.
func (r *Request) readDerivedIDs(ctx context.Context) (map[string]string, error) {
	const pageSize = 2000
	names := map[string]string{}
	for after := ""; ; {
		page, err := r.Candidates(ctx, r.Realm, filter.Constant(true), after, pageSize)
		if err != nil || len(page) == 0 {
			return names, err
		}
		for _, user := range page {
			if user.AccountID() == "" {
				names[user.StableID()] = user.Name
			}
		}
		after = page[len(page)-1].Name
	}
}

// Reliance says how much of a stored user an update relies on. The write fails with realm.ErrConflict if that has
// changed since it was read.
type Reliance int

// The values of Reliance. Users can make an update that relies on everything fail, by editing their profile.
const (
	OnNothing   Reliance = iota
	OnAuthority          // identity.AuthorityPart
	OnEverything
)

// Update applies the fields set in u to the stored user and returns the result.
func (r *Request) Update(ctx context.Context, stored identity.Identity, u wire.User, relies Reliance) (identity.Identity, error) {
	edit := account.Edit{NameFollowsEmail: r.Settings.NameFollowsEmail()}
	if u.Password != "" {
		if err := identity.CheckNewPassword(identity.Secret(u.Password), stored.Name, r.Settings.Passwords); err != nil {
			return stored, err
		}
		edit.Password, u.Password = identity.Secret(u.Password), ""
	}
	var err error
	if edit.Change, err = r.buildChange(ctx, stored, u); err != nil {
		return stored, err
	}
	if edit.Change.Admin != nil && stored.InDirectory {
		return stored, &service.FieldError{Field: "_admin", Problem: "LDAP users become administrators through a group; set roles.administrators"}
	}
	demoted := u.Admin != nil && !*u.Admin
	if edit.Change.Admin != nil && !demoted || relies == OnEverything {
		edit.Change = edit.Change.IfUnchanged(stored, r.Now)
	} else if relies == OnAuthority {
		edit.Change = edit.Change.IfUnchangedIn(identity.AuthorityPart, stored, r.Now)
	}
	actor, err := r.Caller.Actor(stored.Name)
	if err != nil {
		return stored, err
	}
	if demoted { // sessions record administrator status, so a demotion must revoke them
		edit.Revoke, actor.Session = true, session.ID{}
	}
	if edit.Password == "" && len(edit.Change.Changes()) == 0 && edit.Change.Admin == nil && !demoted {
		return stored, nil
	}
	return r.Apply(ctx, r.Realm, stored.Name, edit, actor)
}

// buildChange converts the submitted user u to a change of the stored user. It rejects a different
// user ID, and identity provider links that belong to another user.
func (r *Request) buildChange(ctx context.Context, stored identity.Identity, u wire.User) (edit identity.CompareAndSet, err error) {
	id, err := extractID(&u)
	if err != nil {
		return edit, err
	}
	if id != "" && !strings.EqualFold(id, stored.StableID()) {
		return edit, &service.FieldError{Field: identity.AttributeID, Problem: "a user's ID cannot be changed"}
	}
	if err := r.checkClaims(ctx, stored, identity.Identity{Attributes: u.Attributes}); err != nil {
		return edit, err
	}
	hash, err := r.passwordHash(ctx, stored.Name, u)
	edit = identity.CompareAndSet{Hash: hash, Attributes: u.Attributes, Status: identity.Status(u.Status)}
	if u.Admin != nil && *u.Admin != stored.IsAdmin() {
		edit.Admin = u.Admin
	}
	return edit, err
}

// Rename gives a user another name, and returns the renamed user.
func (r *Request) Rename(ctx context.Context, name, newName string, check Precondition) (identity.Identity, error) {
	newName = identity.StripInvisible(newName)
	if err := identity.CheckName(newName); err != nil {
		return identity.Identity{}, err
	}
	stored, err := r.Identity(ctx, r.Realm, name)
	if err != nil {
		return stored, err
	}
	if stored.InDirectory {
		return stored, &service.ConflictError{Reason: "The user is stored in an LDAP directory: rename the user there"}
	}
	mustLast, err := check(stored)
	if err != nil {
		return stored, err
	}
	edit := account.Edit{Change: identity.CompareAndSet{Name: newName}}
	if mustLast {
		edit.Change = edit.Change.IfUnchanged(stored, r.Now)
	}
	actor, err := r.Caller.Actor(stored.Name)
	if err != nil {
		return stored, err
	}
	actor.SelfService = actor.Session != session.ID{}
	renamed, err := r.Apply(ctx, r.Realm, stored.Name, edit, actor)
	if errors.Is(err, identity.ErrNameTaken) {
		err = service.Taken(wire.FieldUsername, "Identity "+newName+" already exists: choose another name")
	}
	return renamed, err
}

// Delete deletes a user, revokes the user's sessions, and returns that user. Unless check says otherwise, the
// deletion is unconditional, so that users cannot prevent it by editing their profile.
func (r *Request) Delete(ctx context.Context, name string, check Precondition) (identity.Identity, error) {
	actor := r.Caller.PlainActor()
	stored, err := r.Identity(ctx, r.Realm, name)
	if errors.Is(err, identity.ErrNotFound) { // an interrupted deletion by release 0.4.0 may have left sessions
		cutoff := account.Deletion(identity.Identity{Realm: r.Realm, Name: name}, actor, r.Now).Cutoff
		return stored, cmp.Or(r.commit(ctx, account.Write{Cutoff: cutoff}), err)
	} else if err != nil {
		return stored, err
	}
	mustLast, err := check(stored)
	if err != nil {
		return stored, err
	}
	deletion := account.Deletion(stored, actor, r.Now)
	if !mustLast {
		deletion.User.IfUnchanged = nil
	}
	return stored, r.commit(ctx, deletion)
}
