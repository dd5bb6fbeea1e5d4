package cts

import (
	"context"
	"errors"
	"strconv"
	"sync/atomic"

	"sojourn/cts/internal/state"
	"sojourn/cts/record"
	"sojourn/internal/realm"
)

// Configuration is the documents by which realms are configured. Each has a revision, and
// what is written together is read together.
type Configuration struct {
	ground
	// revision is the last one given to a document here.
	revision atomic.Uint64
}

// Document returns a stored document, or realm.ErrNoDocument.
func (s *Configuration) Document(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
	if err := s.leases.AwaitLease(ctx); err != nil {
		return realm.Document{}, err
	}
	return s.document(kind, r, id)
}

// document is Document for whoever knows that this member is up to date.
func (s *Configuration) document(kind realm.DocumentKind, r realm.Name, id string) (found realm.Document, err error) {
	err = s.leases.LocalView(func(v state.View) error {
		found, err = documentIn(v, kind, r, id)
		return err
	})
	return found, err
}

func documentIn(v state.View, kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
	value, ok, err := v.Get(record.DocumentKey(kind, r, id))
	if err != nil {
		return realm.Document{}, err
	}
	if !ok {
		return realm.Document{}, realm.ErrNoDocument
	}
	return record.DecodeDocument(value)
}

// Together calls read, which gets documents as they all are at one instant.
func (s *Configuration) Together(ctx context.Context, read func(get realm.DocumentGetter) error) error {
	return s.leases.ConsistentView(ctx, func(v state.View) error {
		return read(func(kind realm.DocumentKind, r realm.Name, id string) (realm.Document, error) {
			return documentIn(v, kind, r, id)
		})
	})
}

// Documents returns a realm's documents of one kind in the order of their ids.
func (s *Configuration) Documents(ctx context.Context, kind realm.DocumentKind, r realm.Name) (found []realm.Document, err error) {
	err = s.leases.ConsistentView(ctx, func(v state.View) error {
		return v.Scan(record.DocumentsPrefix(kind, r), nil, func(_, value []byte) (bool, error) {
			one, err := record.DecodeDocument(value)
			if err == nil {
				found = append(found, one)
			}
			return true, err
		})
	})
	return found, err
}

// checkDocument refuses what would not fit.
func checkDocument(d realm.Document) error {
	if len(d.Body) > realm.MaxDocumentBytes {
		return record.TooLarge("a document", len(d.Body), realm.MaxDocumentBytes)
	}
	if d.ID == "" {
		return errors.New("a document ID is required")
	}
	return errors.Join(
		record.CheckName("a document ID", d.ID),
		record.CheckName("a realm name", string(d.Realm)),
		record.CheckName("a document kind", string(d.Kind)))
}

// PutDocument stores a document as a whole and returns it with its new
// revision. The precondition is met by what is stored in that instant, or the
// error is realm.ErrConflict. When it returns without an error, every member
// reads it.
func (s *Configuration) PutDocument(ctx context.Context, d realm.Document, p realm.Precondition) (
	stored realm.Document, created bool, err error,
) {
	result, err := s.actor.Write(ctx, record.StoreDocument{Document: d, Precondition: p})
	if err != nil {
		return stored, false, err
	}
	return *result.Document, !result.Existed, nil
}

// DeleteDocument removes a document and returns it: realm.ErrNoDocument when
// there is none, realm.ErrConflict when the precondition is not met.
func (s *Configuration) DeleteDocument(ctx context.Context, kind realm.DocumentKind, r realm.Name, id string, p realm.Precondition) (
	realm.Document, error,
) {
	result, err := s.actor.Write(ctx, record.RemoveDocument{Kind: kind, Realm: r, ID: id, Precondition: p})
	if err != nil {
		return realm.Document{}, err
	}
	return *result.Document, nil
}

// maxWriteBytes is how many bytes of documents are written in one step: what a member
// sends to the leader must fit into one message.
const maxWriteBytes = 3 << 20

// WriteDocuments makes writes in one step: everybody reads either none of them or
// all. existed says of each document whether it was there. Documents of more than 3 MiB are
// written one by one in their order, and some are when there is an error.
func (s *Configuration) WriteDocuments(ctx context.Context, writes []realm.DocumentWrite) (existed []bool, err error) {
	if len(writes) == 0 {
		return nil, nil
	}
	size := 0
	for _, w := range writes {
		size += len(w.Body) + len(w.ID) + len(w.Realm) + 64
	}
	if size <= maxWriteBytes && len(writes) <= record.MaxWrites {
		result, err := s.actor.Write(ctx, record.WriteDocuments{Writes: writes})
		return result.Found, err
	}
	for _, w := range writes {
		var there bool
		if w.Delete {
			_, err = s.DeleteDocument(ctx, w.Kind, w.Realm, w.ID, realm.Precondition{})
			there = err == nil
			if errors.Is(err, realm.ErrNoDocument) {
				err = nil
			}
		} else {
			_, there, err = s.PutDocument(ctx, w.Document, realm.Precondition{})
			there = !there // was it created?
		}
		if err != nil {
			return existed, err
		}
		existed = append(existed, there)
	}
	return existed, nil
}

func (s *Configuration) write(ctx context.Context, o record.WriteDocuments) (record.Outcome, error) {
	keys, more := make([][]byte, len(o.Writes)), steady
	for i, w := range o.Writes {
		if err := checkDocument(w.Document); err != nil {
			return record.Outcome{}, err
		}
		keys[i], more = record.DocumentKey(w.Kind, w.Realm, w.ID), more || !w.Delete
	}
	existed := make([]bool, len(o.Writes))
	put, err := s.actor.Change(ctx, more, func(uint64) ([]record.Command, error) {
		all := make([]record.Command, len(o.Writes))
		for i, w := range o.Writes {
			was, err := s.document(w.Kind, w.Realm, w.ID)
			if err != nil && !errors.Is(err, realm.ErrNoDocument) {
				return nil, err
			}
			existed[i] = err == nil
			if w.Delete {
				all[i] = record.DeleteDocument{Kind: w.Kind, Realm: w.Realm, ID: w.ID}
				continue
			}
			d := w.Document
			d.Rev = s.nextRev(was)
			all[i] = record.PutDocument{Document: d}
		}
		return all, nil
	}, keys...)
	if err == nil {
		err = s.leases.AwaitAppliedEverywhere(ctx, put.At)
	}
	return record.Outcome{Found: existed}, err
}

func (s *Configuration) put(ctx context.Context, o record.StoreDocument) (record.Outcome, error) {
	d, there := o.Document, false
	if err := checkDocument(d); err != nil {
		return record.Outcome{}, err
	}
	put, err := s.actor.Change(ctx, grows, func(uint64) ([]record.Command, error) {
		was, err := s.document(d.Kind, d.Realm, d.ID)
		there = err == nil
		switch p := o.Precondition; {
		case err != nil && !errors.Is(err, realm.ErrNoDocument):
			return nil, err
		case there && p.IfNoneMatch, p.IfMatch != "" && !matches(p.IfMatch, was, there):
			return nil, realm.ErrConflict
		}
		d.Rev = s.nextRev(was)
		return []record.Command{record.PutDocument{Document: d}}, nil
	}, record.DocumentKey(d.Kind, d.Realm, d.ID))
	if err == nil {
		err = s.leases.AwaitAppliedEverywhere(ctx, put.At)
	}
	return record.Outcome{Document: &d, Existed: there}, err
}

func (s *Configuration) delete(ctx context.Context, o record.RemoveDocument) (record.Outcome, error) {
	var was realm.Document
	gone, err := s.actor.Change(ctx, steady, func(uint64) (_ []record.Command, err error) {
		if was, err = s.document(o.Kind, o.Realm, o.ID); err != nil {
			return nil, err
		}
		if p := o.Precondition; p.IfMatch != "" && !matches(p.IfMatch, was, true) {
			return nil, realm.ErrConflict
		}
		return []record.Command{record.DeleteDocument{Kind: o.Kind, Realm: o.Realm, ID: o.ID}}, nil
	}, record.DocumentKey(o.Kind, o.Realm, o.ID))
	if err == nil {
		err = s.leases.AwaitAppliedEverywhere(ctx, gone.At)
	}
	return record.Outcome{Document: &was}, err
}

func matches(wanted string, was realm.Document, there bool) bool {
	return there && (wanted == "*" || wanted == was.Rev)
}

// nextRev is a revision that no document of this name has had: the time in
// microseconds, and in any case more than the last one, also when that document
// was deleted since.
func (s *Configuration) nextRev(was realm.Document) string {
	last, _ := strconv.ParseUint(was.Rev, 10, 64)     // 0 when there is none
	now := uint64(max(0, s.config.Now().UnixMicro())) //nolint:gosec // not negative
	for {
		given := s.revision.Load()
		next := max(last+1, given+1, now)
		if s.revision.CompareAndSwap(given, next) {
			return strconv.FormatUint(next, 10)
		}
	}
}
