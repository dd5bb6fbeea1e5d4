package record

import (
	"sojourn/internal/realm"
)

// PutDocument is the command that creates or replaces a configuration document. The leader has
// already set the document's revision.
type PutDocument struct{ Document realm.Document }

func (PutDocument) op() Op { return OpPutDocument }

func (cmd PutDocument) serialize(c *recordCodec) Command {
	c.serializeDocument(&cmd.Document)
	return cmd
}

// apply creates or replaces the configuration document, and reports whether it existed.
func (cmd PutDocument) apply(a *applier) Result {
	doc := cmd.Document
	key := DocumentKey(doc.Kind, doc.Realm, doc.ID)
	c := newEncoder([]byte{documentVersion})
	c.serializeDocument(&doc)
	value, err := c.Bytes(), c.Err()
	if a.failed(err) {
		return Result{}
	}
	old, existed := a.Get(key)
	if existed {
		a.Replace(key, old, value)
	} else {
		a.Insert(key, value)
	}
	a.report(DocumentChanged{Kind: doc.Kind, Realm: doc.Realm, ID: doc.ID})
	return Result{Existed: existed}
}

// DeleteDocument is the command that deletes a configuration document.
type DeleteDocument struct {
	Kind  realm.DocumentKind
	Realm realm.Name
	ID    string
}

func (DeleteDocument) op() Op { return OpDeleteDocument }

func (cmd DeleteDocument) serialize(c *recordCodec) Command {
	c.Serialize((*string)(&cmd.Kind), (*string)(&cmd.Realm), &cmd.ID)
	return cmd
}

// apply deletes the configuration document, and reports whether it existed.
func (cmd DeleteDocument) apply(a *applier) Result {
	key := DocumentKey(cmd.Kind, cmd.Realm, cmd.ID)
	old, ok := a.Get(key)
	if ok {
		a.Remove(key, old)
		a.report(DocumentChanged(cmd))
	}
	return Result{Existed: ok}
}
