package record

import (
	"sojourn/internal/realm"
)

// PutDocument stores a document as a whole, under the revision it carries.
type PutDocument struct{ Document realm.Document }

func (PutDocument) op() Op { return OpPutDocument }

func (c PutDocument) pass(f *form) Command {
	f.document(&c.Document)
	return c
}

func (c PutDocument) apply(a *applier) Result {
	d := c.Document
	key := DocumentKey(d.Kind, d.Realm, d.ID)
	f := write([]byte{documentVersion})
	f.document(&d)
	value, err := f.Bytes(), f.Err()
	if a.check(err) {
		return Result{}
	}
	old, existed := a.Get(key)
	if existed {
		a.Replace(key, old, value)
	} else {
		a.Insert(key, value)
	}
	a.report(DocumentChanged{Kind: d.Kind, Realm: d.Realm})
	return Result{Existed: existed}
}

// DeleteDocument removes a document.
type DeleteDocument struct {
	Kind  realm.DocumentKind
	Realm realm.Name
	ID    string
}

func (DeleteDocument) op() Op { return OpDeleteDocument }

func (c DeleteDocument) pass(f *form) Command {
	f.Serialize((*string)(&c.Kind), (*string)(&c.Realm), &c.ID)
	return c
}

func (c DeleteDocument) apply(a *applier) Result {
	key := DocumentKey(c.Kind, c.Realm, c.ID)
	old, ok := a.Get(key)
	if ok {
		a.Remove(key, old)
		a.report(DocumentChanged{Kind: c.Kind, Realm: c.Realm})
	}
	return Result{Existed: ok}
}
