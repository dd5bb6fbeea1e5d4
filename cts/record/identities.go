package record

import (
	"slices"

	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// PutIdentity is the command that creates or replaces a user record.
type PutIdentity struct{ Identity identity.Identity }

func (PutIdentity) op() Op { return OpPutIdentity }

func (cmd PutIdentity) serialize(c *recordCodec) Command {
	c.serializeIdentity(&cmd.Identity)
	return cmd
}

// apply stores the user record and updates the index of users by attribute.
func (cmd PutIdentity) apply(a *applier) Result {
	key := IdentityKey(cmd.Identity.Realm, cmd.Identity.Name)
	value, err := AppendIdentity([]byte{identityVersion}, cmd.Identity)
	if a.failed(err) {
		return Result{}
	}
	old, existed := a.Get(key)
	var prev identity.Identity
	var before map[string][]byte
	if existed {
		if prev, err = DecodeIdentity(old); a.failed(err) {
			return Result{}
		}
		before = attributeIndexKeys(prev)
		a.Replace(key, old, value)
	} else {
		a.Insert(key, value)
	}
	after := attributeIndexKeys(cmd.Identity)
	for keyString, key := range before {
		if _, ok := after[keyString]; !ok {
			a.Remove(key, []byte{presenceMarker})
		}
	}
	for keyString, key := range after {
		if _, prev := before[keyString]; !prev {
			a.Insert(key, []byte{presenceMarker})
		}
	}
	a.reportIdentityChange(key, prev, cmd.Identity)
	return Result{Existed: existed}
}

// reportIdentityChange reports the effects of replacing the user before with after. The zero
// Identity stands for a user who does not exist.
func (a *applier) reportIdentityChange(key []byte, before, after identity.Identity) {
	a.report(IdentityChanged{Key: key})
	if oldGroups, newGroups := before.Groups(), after.Groups(); !slices.Equal(oldGroups, newGroups) {
		a.report(GroupsChanged{Key: key, Before: oldGroups, After: newGroups})
	}
	if oldTerms, newTerms := before.SearchTerms(), after.SearchTerms(); !slices.Equal(oldTerms, newTerms) {
		a.report(NamesChanged{Key: key, Before: oldTerms, After: newTerms})
	}
}

// ChangeIdentity is the command that replaces a user record at most once. If its idempotency key is
// already stored, the command has no effect.
type ChangeIdentity struct {
	IdempotencyKey [16]byte
	Minute         uint64 // Unix minute in which the idempotency key may be deleted
	// SavedResult is the encoded result of this change to a user. It is stored under the change's
	// idempotency key, so that a retry gets the same result.
	SavedResult []byte
	Identity    identity.Identity
}

func (ChangeIdentity) op() Op { return OpChangeIdentity }

// serialize encodes or decodes the command that replaces a user record at most once, depending on
// the direction of the codec c. It returns the command with any decoded fields set.
func (cmd ChangeIdentity) serialize(c *recordCodec) Command {
	c.SerializeBytes(cmd.IdempotencyKey[:])
	c.SerializeUint64(&cmd.Minute)
	c.serializeBoundedBytes("the stored result of a change", &cmd.SavedResult, MaxChangeResultBytes)
	c.serializeIdentity(&cmd.Identity)
	return cmd
}

// apply stores the updated user together with the change's idempotency key. If that key is already
// stored, it changes nothing and sets Result.Existed.
func (cmd ChangeIdentity) apply(a *applier) Result {
	key := ChangeKey(cmd.Minute, cmd.IdempotencyKey)
	if _, alreadyApplied := a.Get(key); alreadyApplied {
		return Result{Existed: true}
	}
	a.Insert(key, append([]byte{changeVersion}, cmd.SavedResult...))
	PutIdentity{Identity: cmd.Identity}.apply(a)
	return Result{}
}

// DeleteIdentity is the command that deletes a user record and its attribute index entries.
type DeleteIdentity struct {
	Realm realm.Name
	Name  string
}

func (DeleteIdentity) op() Op { return OpDeleteIdentity }

func (cmd DeleteIdentity) serialize(c *recordCodec) Command {
	c.Serialize((*string)(&cmd.Realm), &cmd.Name)
	return cmd
}

// apply deletes the user and the user's attribute index entries, and reports whether the user
// existed.
func (cmd DeleteIdentity) apply(a *applier) Result {
	key := IdentityKey(cmd.Realm, cmd.Name)
	old, ok := a.Get(key)
	if !ok {
		return Result{}
	}
	prev, err := DecodeIdentity(old)
	if a.failed(err) {
		return Result{}
	}
	a.Remove(key, old)
	for _, key := range attributeIndexKeys(prev) {
		a.Remove(key, []byte{presenceMarker})
	}
	a.reportIdentityChange(key, prev, identity.Identity{})
	return Result{Existed: true}
}

// attributeIndexKeys returns the database keys that index the user by attribute value. The result
// is a map so that it has no duplicates.
func attributeIndexKeys(user identity.Identity) map[string][]byte {
	keys := map[string][]byte{}
	for name, values := range user.Attributes {
		if !IsIndexedAttribute(name) {
			continue
		}
		for _, value := range values {
			key := append(AttributePrefix(user.Realm, name, value), identity.Key(user.Name)...)
			keys[string(key)] = key
		}
	}
	return keys
}
