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

// createObject makes an account whose id is that of the effect: a step that is run again
// finds its own account, and no other.
func (e *Runner) createObject(ctx context.Context, once Once, r realm.Name, o node.CreateObject) (node.UserResult, error) {
	var err error
	if o.Object, err = e.withAnswers(ctx, o.Object); err != nil {
		return node.UserResult{}, err
	}
	id := once.mark("account", string(r), identity.Key(o.Name))
	who, err := identity.Identity{
		Realm: r, Name: o.Name, Attributes: maps.Clone(o.Attributes), Status: cmp.Or(o.Status, identity.Active),
	}.WithNewID(bytes.NewReader(id[:]), o.At)
	if err != nil {
		return node.UserResult{}, err
	}
	maps.DeleteFunc(who.Attributes, func(_ string, values []string) bool { return len(values) == 0 })
	who, err = e.create(ctx, once, who, o.Password)
	return e.taken(r, o.Object, who, err)
}

// patchObject stores what a journey has collected. Repeating it leaves the same account.
func (e *Runner) patchObject(ctx context.Context, once Once, r realm.Name, p node.PatchObject) (node.UserResult, error) {
	found, err := e.lookup(ctx, r, p.User)
	if err != nil || !found.OK {
		return found, err
	}
	who := found.Identity
	if p.Name != "" && !identity.SameName(p.Name, who.Name) {
		return node.UserResult{}, nil
	}
	if p.Object, err = e.withAnswers(ctx, p.Object); err != nil {
		return node.UserResult{}, err
	}
	edit := account.Edit{Change: changesTo(who, p.Object), Password: p.Password}
	if edit.Password == "" && len(edit.Change.Changes()) == 0 {
		return found, nil
	}
	who, err = e.edit(ctx, once, r, who.Name, edit)
	return e.taken(r, p.Object, who, err)
}

// changesTo leaves out what is so already: a directory may forbid to write even that. A step that is
// run again repeats the status Inactive, because it may not have ended the user's sessions.
func changesTo(who identity.Identity, o node.Object) identity.CompareAndSet {
	change := identity.CompareAndSet{Attributes: maps.Clone(o.Attributes)}
	maps.DeleteFunc(change.Attributes, func(name string, values []string) bool { return slices.Equal(values, who.Attributes[name]) })
	if o.Status == identity.Inactive || o.Status != cmp.Or(who.Status, identity.Active) {
		change.Status = o.Status
	}
	return change
}

// taken makes a result of what a store said to an object. What it will never take is no
// reason to ask the client to try again. The log has no word of the store's, which may
// quote values.
func (e *Runner) taken(r realm.Name, o node.Object, who identity.Identity, err error) (node.UserResult, error) {
	for _, never := range []error{identity.ErrReadOnly, identity.ErrInvalidValue} {
		if errors.Is(err, never) {
			e.config.Logger.Warn("the user store rejected the data that a journey collected",
				"realm", r, "attributes", slices.Sorted(maps.Keys(o.Attributes)), "password", o.Password != "", "err", never)
			return node.UserResult{}, nil
		}
	}
	for _, never := range []error{identity.ErrNameTaken, identity.ErrName, identity.ErrPassword} {
		if errors.Is(err, never) {
			return node.UserResult{Refused: never}, nil
		}
	}
	return e.found(r, who, err)
}
