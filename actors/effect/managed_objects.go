package effect

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"sojourn/actors/account"
	"sojourn/actors/node"
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// createObject creates an account from the data that a login has collected. The account's ID is
// derived from the idempotency key, so a retried step recognizes the account that it already
// created.
func (e *Runner) createObject(ctx context.Context, inv Invocation, r realm.Name, o node.CreateObject) (node.UserResult, error) {
	var err error
	if o.Object, err = e.hashAnswers(ctx, o.Object); err != nil {
		return node.UserResult{}, err
	}
	id := inv.idempotencyKey("account", string(r), identity.Key(o.Name))
	user, err := identity.Identity{
		Realm: r, Name: o.Name, Attributes: maps.Clone(o.Attributes), Status: cmp.Or(o.Status, identity.Active),
	}.WithNewID(bytes.NewReader(id[:]), o.At)
	if err != nil {
		return node.UserResult{}, err
	}
	maps.DeleteFunc(user.Attributes, func(_ string, values []string) bool { return len(values) == 0 })
	user, err = e.createAccount(ctx, inv, user, o.Password)
	return e.toWriteResult(r, o.Object, user, err)
}

// patchObject updates an existing account with the data that a login has collected. It is
// idempotent.
func (e *Runner) patchObject(ctx context.Context, inv Invocation, r realm.Name, p node.PatchObject) (node.UserResult, error) {
	found, err := e.lookupUser(ctx, r, p.User)
	if err != nil || !found.OK {
		return found, err
	}
	user := found.Identity
	if p.Name != "" && !identity.SameName(p.Name, user.Name) {
		return node.UserResult{}, nil
	}
	if p.Object, err = e.hashAnswers(ctx, p.Object); err != nil {
		return node.UserResult{}, err
	}
	edit := account.Edit{Change: diffAccount(user, p.Object), Password: p.Password, NameFollowsEmail: p.NameFollowsEmail}
	if addresses := p.Attributes[identity.AttributeEmail]; slices.Contains(addresses, inv.VerifiedEmail) && !user.EmailVerified(inv.VerifiedEmail) {
		edit.Change.Attributes[identity.AttributeEmail] = addresses // even an unchanged address must be written, to record that it is verified
	}
	if edit.Password == "" && len(edit.Change.Changes()) == 0 {
		return found, nil
	}
	user, err = e.editAccount(ctx, inv, r, user.Name, edit)
	result, err := e.toWriteResult(r, p.Object, user, err)
	if result.OK && user.Name != found.Identity.Name {
		result.FormerName = found.Identity.Name
	}
	return result, err
}

// diffAccount returns the change that gives the user the attributes and status in o. It omits
// unchanged values, because an LDAP directory may forbid writing even those. The status Inactive is
// never omitted, because an interrupted earlier attempt may have stored it without revoking the
// user's sessions.
func diffAccount(user identity.Identity, o node.Object) identity.CompareAndSet {
	change := identity.CompareAndSet{Attributes: maps.Clone(o.Attributes)}
	maps.DeleteFunc(change.Attributes, func(name string, values []string) bool { return slices.Equal(values, user.Attributes[name]) })
	if o.Status == identity.Inactive || o.Status != cmp.Or(user.Status, identity.Active) {
		change.Status = o.Status
	}
	return change
}

// toWriteResult converts the result of creating or patching an account to a node.UserResult. A
// permanent rejection by the user store is not returned as an error, because a retry would not
// help. The store's error message is not logged, because it may quote attribute values.
func (e *Runner) toWriteResult(r realm.Name, o node.Object, user identity.Identity, err error) (node.UserResult, error) {
	for _, permanentErr := range []error{identity.ErrReadOnly, identity.ErrInvalidValue} {
		if errors.Is(err, permanentErr) {
			e.config.Logger.Warn("the user store rejected the data that a journey collected",
				"realm", r, "attributes", slices.Sorted(maps.Keys(o.Attributes)), "password", o.Password != "", "err", permanentErr)
			return node.UserResult{}, nil
		}
	}
	if violation, ok := errors.AsType[*identity.PasswordPolicyError](err); ok {
		return node.UserResult{Rejection: violation}, nil
	}
	for _, permanentErr := range []error{identity.ErrNameTaken, identity.ErrName, identity.ErrPassword} {
		if errors.Is(err, permanentErr) {
			return node.UserResult{Rejection: permanentErr}, nil
		}
	}
	return e.toFound(r, user, err)
}
