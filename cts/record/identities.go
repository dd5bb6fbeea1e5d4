package record

import (
	"sojourn/internal/realm"
	"sojourn/internal/users/identity"
)

// PutIdentity stores an identity as a whole.
type PutIdentity struct{ Identity identity.Identity }

func (PutIdentity) op() Op { return OpPutIdentity }

func (c PutIdentity) pass(f *form) Command {
	f.identity(&c.Identity)
	return c
}

func (c PutIdentity) apply(a *applier) Result {
	key := IdentityKey(c.Identity.Realm, c.Identity.Name)
	value, err := AppendIdentity([]byte{identityVersion}, c.Identity)
	if a.check(err) {
		return Result{}
	}
	old, existed := a.Get(key)
	var before map[string][]byte
	if existed {
		was, err := DecodeIdentity(old)
		if a.check(err) {
			return Result{}
		}
		before = attributeKeys(was)
		a.Replace(key, old, value)
	} else {
		a.Insert(key, value)
	}
	after := attributeKeys(c.Identity)
	for text, key := range before {
		if _, stays := after[text]; !stays {
			a.Remove(key, []byte{present})
		}
	}
	for text, key := range after {
		if _, was := before[text]; !was {
			a.Insert(key, []byte{present})
		}
	}
	a.report(IdentityChanged{Key: key})
	return Result{Existed: existed}
}

// ChangeIdentity stores an identity as a whole, once: under a key that is
// remembered it changes nothing.
type ChangeIdentity struct {
	Key    [16]byte
	Minute uint64 // in which the key may be forgotten
	// Kept is remembered with the key, for whoever asks again.
	Kept     []byte
	Identity identity.Identity
}

func (ChangeIdentity) op() Op { return OpChangeIdentity }

func (c ChangeIdentity) pass(f *form) Command {
	f.SerializeBytes(c.Key[:])
	f.SerializeUint64(&c.Minute)
	f.bytes("the stored result of a change", &c.Kept, MaxKept)
	f.identity(&c.Identity)
	return c
}

func (c ChangeIdentity) apply(a *applier) Result {
	key := ChangeKey(c.Minute, c.Key)
	if _, made := a.Get(key); made {
		return Result{Existed: true}
	}
	a.Insert(key, append([]byte{changeVersion}, c.Kept...))
	PutIdentity{Identity: c.Identity}.apply(a)
	return Result{}
}

// DeleteIdentity removes an identity.
type DeleteIdentity struct {
	Realm realm.Name
	Name  string
}

func (DeleteIdentity) op() Op { return OpDeleteIdentity }

func (c DeleteIdentity) pass(f *form) Command {
	f.Serialize((*string)(&c.Realm), &c.Name)
	return c
}

func (c DeleteIdentity) apply(a *applier) Result {
	key := IdentityKey(c.Realm, c.Name)
	old, ok := a.Get(key)
	if !ok {
		return Result{}
	}
	was, err := DecodeIdentity(old)
	if a.check(err) {
		return Result{}
	}
	a.Remove(key, old)
	for _, key := range attributeKeys(was) {
		a.Remove(key, []byte{present})
	}
	a.report(IdentityChanged{Key: key})
	return Result{Existed: true}
}

// attributeKeys are the index keys of an identity, each once.
func attributeKeys(i identity.Identity) map[string][]byte {
	keys := map[string][]byte{}
	for name, values := range i.Attributes {
		if !Indexed(name) {
			continue
		}
		for _, value := range values {
			key := append(AttributePrefix(i.Realm, name, value), identity.Key(i.Name)...)
			keys[string(key)] = key
		}
	}
	return keys
}
